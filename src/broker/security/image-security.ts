/**
 * Derives security settings from the variables of container images: `KAFKA_OPTS` with a JAAS file,
 * the key stores and passwords in /etc/kafka/secrets (Apache Kafka, Confluent), and the users and
 * certificates of Bitnami's image.
 */
import type { Environment } from '../../basics/environment.ts';
import { splitCommaList } from '../../config/list.ts';
import { resolveListenerProtocols } from '../../config/listener-protocols.ts';
import { decodeTextFile } from '../../basics/file-text.ts';
import { splitShellWords } from '../../basics/shell-words.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { parseJaasSections } from '../../security/jaas.ts';
import {
  isSupportedSaslMechanism,
  formatJaasConfig,
  LOGIN_MODULES,
  selectLoginModule,
  toJaasUserOptions,
} from '../../security/login-modules.ts';
import { type Files, StorageFailure } from '../../world/files.ts';
import type { SettingsSource } from '../settings/settings.ts';

const SECRETS_DIRECTORY = '/etc/kafka/secrets';

const BITNAMI_CERTIFICATE_DIRECTORIES = [
  '/opt/bitnami/kafka/config/certs',
  '/bitnami/kafka/config/certs',
];

/** Compose files name this file without mounting it, and give the users in Bitnami's variables. */
const BITNAMI_JAAS_FILE = '/opt/bitnami/kafka/config/kafka_jaas.conf';

const BITNAMI_MECHANISMS = 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512';

const USER_VARIABLES = [
  'KAFKA_CLIENT_USERS',
  'KAFKA_CLIENT_PASSWORDS',
  'KAFKA_BROKER_USER',
  'KAFKA_BROKER_PASSWORD',
];

const STORE_LOCATION_VARIABLES = [
  ['KAFKA_SSL_KEYSTORE_FILENAME', 'ssl.keystore.location'],
  ['KAFKA_SSL_TRUSTSTORE_FILENAME', 'ssl.truststore.location'],
] as const;

const PASSWORD_FILE_VARIABLES = [
  ['KAFKA_SSL_KEYSTORE_CREDENTIALS', 'ssl.keystore.password'],
  ['KAFKA_SSL_KEY_CREDENTIALS', 'ssl.key.password'],
  ['KAFKA_SSL_TRUSTSTORE_CREDENTIALS', 'ssl.truststore.password'],
] as const;

const JAAS_FILE_PROPERTY = 'java.security.auth.login.config';

/**
 * Adds a source with the lowest precedence. Throws SettingsError, whose message names the variable.
 */
export function withContainerImageSecurity(
  sources: readonly SettingsSource[],
  environment: Environment,
  files: Files,
): readonly SettingsSource[] {
  const explicitSettings = new Map(sources.flatMap(({ values }) => [...values]));
  const protocols = resolveListenerProtocols(explicitSettings);
  const values = new Map<string, string>();
  const variables: VariableReader = {
    files,
    getVariable: (name) => readVariable(name, environment, files),
  };
  const systemProperties = parseSystemProperties(variables.getVariable('KAFKA_OPTS') ?? '');

  if ([...protocols.values()].some((protocol) => protocol.endsWith('SSL'))) {
    addSecrets(values, variables);
    const hasKeystore = [...explicitSettings.keys(), ...values.keys()].some((name) =>
      /(?:^|\.)ssl\.keystore\.(?:location|key)$/.test(name),
    );
    if (!hasKeystore) addBitnamiCertificates(values, variables);
  }

  const saslListeners = [...protocols]
    .filter(([, protocol]) => protocol.startsWith('SASL'))
    .map(([name]) => name.toLowerCase());
  if (saslListeners.length > 0) {
    addUsers(values, variables, saslListeners, explicitSettings);
    const file = systemProperties.get(JAAS_FILE_PROPERTY);
    const isReplacedByVariables =
      file === BITNAMI_JAAS_FILE && files.stat(file) === undefined && readUsers(variables).size > 0;
    if (file !== undefined && !isReplacedByVariables) {
      addJaasFile(values, files, file, saslListeners, explicitSettings);
    }
  }

  const unusedVariables =
    saslListeners.length > 0
      ? []
      : USER_VARIABLES.filter((name) => environment[name] || environment[`${name}_FILE`]);
  const warnings =
    unusedVariables.length === 0
      ? []
      : [
          `clients do not authenticate: no listener has SASL; without effect: ${unusedVariables.join(', ')}`,
        ];

  if (values.size + systemProperties.size + warnings.length === 0) return sources;
  // The values may be meant for another release, so unknown names only cause warnings.
  return [{ origin: 'environment', values, isFound: true, systemProperties, warnings }, ...sources];
}

interface VariableReader {
  readonly files: Files;
  getVariable(name: string): string | undefined;
}

/**
 * As in Bitnami's image, `NAME_FILE` names a file with the value of `NAME`. Empty variables count
 * as not set.
 */
function readVariable(name: string, environment: Environment, files: Files): string | undefined {
  const file = environment[`${name}_FILE`];
  if (file) return readTrimmedFile(files, file, `${name}_FILE`);
  return environment[name] || undefined;
}

/** Reads the file without trailing newlines, as a shell does. */
function readTrimmedFile(files: Files, path: string, variable: string): string {
  try {
    return decodeTextFile(files.readFile(path)).replace(/\n+$/, '');
  } catch (error) {
    const code = error instanceof StorageFailure ? error.code : String(error);
    throw new SettingsError(`${variable} names ${path}, which cannot be read: ${code}`);
  }
}

/** Returns the `-D` options of a command line. */
function parseSystemProperties(options: string): Map<string, string> {
  return new Map(
    splitShellWords(options).flatMap((arg) => {
      const [, name, value = ''] = /^-D([^=]+)(?:=([\s\S]*))?$/.exec(arg) ?? [];
      return name === undefined ? [] : [[name, value] as const];
    }),
  );
}

function addSecrets(values: Map<string, string>, { files, getVariable }: VariableReader): void {
  for (const [name, setting] of STORE_LOCATION_VARIABLES) {
    const file = getVariable(name);
    if (file !== undefined) values.set(setting, `${SECRETS_DIRECTORY}/${file}`);
  }

  for (const [name, setting] of PASSWORD_FILE_VARIABLES) {
    const file = getVariable(name);
    if (file !== undefined) {
      values.set(setting, readTrimmedFile(files, `${SECRETS_DIRECTORY}/${file}`, name));
    }
  }
}

function addBitnamiCertificates(
  values: Map<string, string>,
  { files, getVariable }: VariableReader,
): void {
  const isPem = getVariable('KAFKA_TLS_TYPE')?.toUpperCase() === 'PEM';
  const extension = isPem ? 'pem' : 'jks';
  const folder = BITNAMI_CERTIFICATE_DIRECTORIES.find(
    (directory) => files.stat(`${directory}/kafka.keystore.${extension}`) !== undefined,
  );
  if (folder === undefined) return;

  const truststore =
    getVariable('KAFKA_TLS_TRUSTSTORE_FILE') ?? `${folder}/kafka.truststore.${extension}`;
  const password = getVariable('KAFKA_CERTIFICATE_PASSWORD');

  values.set('ssl.client.auth', getVariable('KAFKA_TLS_CLIENT_AUTH') ?? 'required');
  values.set('ssl.keystore.type', isPem ? 'PEM' : 'JKS');
  values.set('ssl.truststore.type', isPem ? 'PEM' : 'JKS');
  if (password !== undefined) values.set('ssl.key.password', password);

  if (isPem) {
    values.set(
      'ssl.keystore.key',
      readTrimmedFile(files, `${folder}/kafka.keystore.key`, 'KAFKA_TLS_TYPE=PEM'),
    );
    values.set(
      'ssl.keystore.certificate.chain',
      readTrimmedFile(files, `${folder}/kafka.keystore.pem`, 'KAFKA_TLS_TYPE=PEM'),
    );
    values.set(
      'ssl.truststore.certificates',
      readTrimmedFile(files, truststore, 'KAFKA_TLS_TYPE=PEM'),
    );
    return;
  }

  values.set('ssl.keystore.location', `${folder}/kafka.keystore.jks`);
  values.set('ssl.truststore.location', truststore);
  if (password === undefined) return;
  values.set('ssl.keystore.password', password);
  values.set('ssl.truststore.password', password);
}

/** As in Bitnami's image, users may authenticate with any enabled mechanism. */
function addUsers(
  values: Map<string, string>,
  variables: VariableReader,
  listeners: readonly string[],
  explicitSettings: ReadonlyMap<string, string>,
): void {
  const users = readUsers(variables);
  const [firstUser] = users;
  if (firstUser === undefined) return;

  const enabledMechanisms = explicitSettings.get('sasl.enabled.mechanisms');
  if (enabledMechanisms === undefined) values.set('sasl.enabled.mechanisms', BITNAMI_MECHANISMS);

  for (const listener of listeners) {
    const variablePrefix = findNodeCredentialPrefix(listener, explicitSettings);
    const nodeCredentials =
      variablePrefix === undefined ? undefined : readCredentials(variablePrefix, variables);
    const [name, password] = nodeCredentials ?? firstUser;
    const login =
      variablePrefix === undefined
        ? []
        : [['username', name] as const, ['password', password] as const];

    for (const mechanism of splitCommaList(enabledMechanisms ?? BITNAMI_MECHANISMS)) {
      if (!isSupportedSaslMechanism(mechanism) || mechanism === 'OAUTHBEARER') continue;
      const text = formatJaasConfig(LOGIN_MODULES[mechanism], [
        ...login,
        ...toJaasUserOptions(users),
      ]);
      values.set(`listener.name.${listener}.${mechanism.toLowerCase()}.sasl.jaas.config`, text);
    }
  }
}

/** Returns passwords by user name. */
function readUsers(variables: VariableReader): ReadonlyMap<string, string> {
  const readList = (name: string): string[] =>
    (variables.getVariable(name) ?? '').split(/[,;\s]+/).filter(Boolean);

  const names = readList('KAFKA_CLIENT_USERS');
  const passwords = readList('KAFKA_CLIENT_PASSWORDS');
  if (names.length !== passwords.length) {
    throw new SettingsError(
      `KAFKA_CLIENT_USERS has ${names.length} names and KAFKA_CLIENT_PASSWORDS ${passwords.length} passwords; write one for each`,
    );
  }

  const logins = ['KAFKA_INTER_BROKER', 'KAFKA_CONTROLLER', 'KAFKA_BROKER'].map((variablePrefix) =>
    readCredentials(variablePrefix, variables),
  );
  return new Map([
    ...names.map((name, i) => [name, passwords[i] ?? ''] as const),
    ...logins.filter((login) => login !== undefined),
  ]);
}

function readCredentials(
  variablePrefix: string,
  { getVariable }: VariableReader,
): readonly [name: string, password: string] | undefined {
  const name = getVariable(`${variablePrefix}_USER`);
  const password = getVariable(`${variablePrefix}_PASSWORD`);
  return name === undefined || password === undefined ? undefined : [name, password];
}

/**
 * The prefix of the variables with the nodes' credentials; undefined if only clients use this
 * listener.
 */
function findNodeCredentialPrefix(
  listener: string,
  explicitSettings: ReadonlyMap<string, string>,
): string | undefined {
  const interBrokerListener =
    explicitSettings.get('inter.broker.listener.name') ??
    explicitSettings.get('security.inter.broker.protocol') ??
    'PLAINTEXT';
  if (interBrokerListener.trim().toLowerCase() === listener) return 'KAFKA_INTER_BROKER';

  const controllerListeners = splitCommaList(
    (explicitSettings.get('controller.listener.names') ?? '').toLowerCase(),
  );
  return controllerListeners.includes(listener) ? 'KAFKA_CONTROLLER' : undefined;
}

/**
 * Adds the settings of a JAAS file. A section `<listener>.KafkaServer` takes precedence over
 * `KafkaServer`.
 */
function addJaasFile(
  values: Map<string, string>,
  files: Files,
  file: string,
  listeners: readonly string[],
  explicitSettings: ReadonlyMap<string, string>,
): void {
  const sections = parseJaasSections(
    readTrimmedFile(files, file, `KAFKA_OPTS (${JAAS_FILE_PROPERTY})`),
    file,
  );

  for (const listener of listeners) {
    const modules = sections.get(`${listener}.KafkaServer`) ?? sections.get('KafkaServer');
    const enabledMechanisms =
      explicitSettings.get(`listener.name.${listener}.sasl.enabled.mechanisms`) ??
      explicitSettings.get('sasl.enabled.mechanisms');

    for (const mechanism of splitCommaList(enabledMechanisms ?? '')) {
      const name = `listener.name.${listener}.${mechanism.toLowerCase()}.sasl.jaas.config`;
      if (modules === undefined) {
        // SCRAM credentials are stored in the metadata, so SCRAM needs no section.
        if (explicitSettings.has(name) || values.has(name) || mechanism.startsWith('SCRAM')) {
          continue;
        }

        const sectionNames = [...sections.keys()].join(', ') || 'none';
        throw new SettingsError(
          `${file} (KAFKA_OPTS) has no section KafkaServer or ${listener}.KafkaServer, which ${mechanism} takes its users from; it has ${sectionNames}`,
        );
      }

      const module = selectLoginModule(mechanism, modules, `${file}, section KafkaServer`);
      if (module !== undefined) {
        values.set(name, formatJaasConfig(module.className, module.options));
      }
    }
  }
}
