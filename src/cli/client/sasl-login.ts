/** Reads the SASL mechanism and the login module from a client's properties file. */
import type { Login } from '../../client/connections/login.ts';
import { decodeTextFile } from '../../basics/file-text.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { type JaasModule, jaasModuleOf, jaasSectionsOf } from '../../security/jaas.ts';
import { IAM } from '../../security/login-modules.ts';
import { plainAnswers, scramAnswers } from '../../security/sasl-client.ts';
import { NodeRandom } from '../../world/node-random.ts';
import { contentOf, type Properties, refused, requireOwnClasses } from './client-file.ts';
import { EXIT, Failure } from './failure.ts';
import { IAM_HANDLER, iamLogin, type IamSource } from './iam-login.ts';
import { bearerLogin, type TrustOf } from './oauth-login.ts';

interface LoginSource extends IamSource {
  readonly properties: Properties;
  /** The JAAS file in KAFKA_OPTS. */
  readonly jaasFile: string | undefined;
  readonly warn: (warning: string) => void;
  readonly trust: TrustOf;
}

export const JAAS_FILE = 'java.security.auth.login.config';
const JAAS_SECTION = 'KafkaClient';

const HASHES = { 'SCRAM-SHA-256': 'sha256', 'SCRAM-SHA-512': 'sha512' } as const;
const BEARER = 'OAUTHBEARER';
const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', BEARER, IAM] as const;
type Mechanism = (typeof MECHANISMS)[number];

const LOGIN_HANDLER = 'sasl.login.callback.handler.class';
const CLASSES = ['sasl.client.callback.handler.class', LOGIN_HANDLER, 'sasl.login.class'];
const NONCE_BYTES = 18;

export function loginOf(login: LoginSource): Login {
  const { properties, where } = login;
  const mechanism = (properties.get('sasl.mechanism') ?? 'GSSAPI') as Mechanism;
  if (!MECHANISMS.includes(mechanism))
    throw refused('sasl.mechanism', where, `${mechanism} is not supported; there are ${MECHANISMS.join(', ')}`);
  const otherClasses = CLASSES.filter((name) => !IAM_HANDLER.test(properties.get(name) ?? ''));
  if (mechanism === IAM || (mechanism === BEARER && !otherClasses.includes(LOGIN_HANDLER))) {
    requireOwnClasses(otherClasses, properties, where);
    const hasModule = properties.has('sasl.jaas.config') || login.jaasFile !== undefined;
    return iamLogin(mechanism, hasModule ? loginModule(login).options : new Map(), login);
  }
  requireOwnClasses(CLASSES, properties, where);
  const { options } = loginModule(login);
  if (mechanism === BEARER) return { mechanism, begin: bearerLogin({ properties, where, options, trust: login.trust }) };
  const of = (name: string): string => {
    const value = options.get(name);
    if (value === undefined)
      throw refused('sasl.jaas.config', where, `has no ${name}; write ... required username="..." password="...";`);
    return value;
  };
  const user = { username: of('username'), password: of('password') };
  if (mechanism === 'PLAIN') return { mechanism, begin: () => plainAnswers(user) };
  const isToken = options.get('tokenauth')?.toLowerCase() === 'true';
  const nonce = (): string => new NodeRandom().bytes(NONCE_BYTES).toString('base64url');
  return { mechanism, begin: () => scramAnswers(HASHES[mechanism], { ...user, isToken }, nonce()) };
}

/** Reads the login module from `sasl.jaas.config`, or from the section KafkaClient of the JAAS file. */
function loginModule({ properties, where, jaasFile, warn }: LoginSource): Pick<JaasModule, 'options'> {
  const text = properties.get('sasl.jaas.config');
  if (text !== undefined) return typedModule(text, `sasl.jaas.config (${where})`, warn);
  if (jaasFile === undefined)
    throw refused('sasl.jaas.config', where, 'is missing; write ... required username="..." password="...";');
  const content = decodeTextFile(contentOf(jaasFile, `KAFKA_OPTS (${JAAS_FILE})`));
  const [module] = jaasSectionsOf(content, jaasFile).get(JAAS_SECTION) ?? [];
  if (module === undefined) throw new Failure(`${jaasFile} has no login module in a section ${JAAS_SECTION}`, EXIT.misused);
  return module;
}

const OPTION = /(?<![\w.])(\w+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|([^\s;"]+))/g;

/** Also accepts text that Java rejects, for example without the final `;`, as long as the text contains a user and a password. */
function typedModule(text: string, origin: string, warn: LoginSource['warn']): Pick<JaasModule, 'options'> {
  try {
    return jaasModuleOf(text, origin);
  } catch (error) {
    if (!(error instanceof SettingsError)) throw error;
    const found = [...text.matchAll(OPTION)].map(([, name = '', double, single, plain = '']): [string, string] => [
      name,
      (double ?? single)?.replaceAll(/\\(.)/g, '$1') ?? plain,
    ]);
    const options = new Map(found.toReversed());
    if (!options.has('username') || !options.has('password')) throw error;
    warn(`${error.message}. Java clients reject this`);
    return { options };
  }
}
