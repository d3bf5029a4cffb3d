/**
 * Derives security settings from the variables of container images: `KAFKA_OPTS` with a JAAS file, the key stores and passwords
 * in /etc/kafka/secrets (Apache Kafka, Confluent), and the users and certificates of Bitnami's image.
 */
import type { Environment } from '../../basics/environment.ts';
import { listOfText } from '../../config/list.ts';
import { listenerProtocols } from '../../config/listener-protocols.ts';
import { decodeTextFile } from '../../basics/file-text.ts';
import { splitShellWords } from '../../basics/shell-words.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { jaasSectionsOf } from '../../security/jaas.ts';
import { isMechanism, jaasConfigOf, LOGIN_MODULES, loginModuleFor, userOptions } from '../../security/login-modules.ts';
import { type Files, StorageFailure } from '../../world/files.ts';
import type { SettingsSource } from '../settings/settings.ts';

const SECRETS = '/etc/kafka/secrets';
const BITNAMI_CERTIFICATES = ['/opt/bitnami/kafka/config/certs', '/bitnami/kafka/config/certs'];
const BITNAMI_MECHANISMS = 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512';
const USERS = ['KAFKA_CLIENT_USERS', 'KAFKA_CLIENT_PASSWORDS', 'KAFKA_BROKER_USER', 'KAFKA_BROKER_PASSWORD'];
const JAAS_FILE = 'java.security.auth.login.config';

/** Adds a source with the lowest precedence. Throws SettingsError, whose message names the variable. */
export function withImageSecurity(
  sources: readonly SettingsSource[],
  environment: Environment,
  files: Files,
): readonly SettingsSource[] {
  const given = new Map(sources.flatMap(({ values }) => [...values]));
  const protocols = listenerProtocols(given);
  const values = new Map<string, string>();
  const variables: Variables = { files, valueOf: (name) => valueOf(name, environment, files) };
  const systemProperties = propertiesOf(variables.valueOf('KAFKA_OPTS') ?? '');
  if ([...protocols.values()].some((protocol) => protocol.endsWith('SSL'))) {
    addSecrets(values, variables);
    const hasKeystore = [...given.keys(), ...values.keys()].some((name) => /(?:^|\.)ssl\.keystore\.(?:location|key)$/.test(name));
    if (!hasKeystore) addBitnamiCertificates(values, variables);
  }
  const listeners = [...protocols].filter(([, protocol]) => protocol.startsWith('SASL')).map(([name]) => name.toLowerCase());
  if (listeners.length > 0) {
    addUsers(values, variables, listeners, given);
    const file = systemProperties.get(JAAS_FILE);
    if (file !== undefined) addJaasFile(values, files, file, listeners, given);
  }
  const idle = listeners.length > 0 ? [] : USERS.filter((name) => environment[name] || environment[`${name}_FILE`]);
  const warnings =
    idle.length === 0 ? [] : [`clients do not authenticate: no listener has SASL; without effect: ${idle.join(', ')}`];
  if (values.size + systemProperties.size + warnings.length === 0) return sources;
  return [{ origin: 'environment', values, isFound: true, systemProperties, warnings }, ...sources];
}

interface Variables {
  readonly files: Files;
  valueOf(name: string): string | undefined;
}

/** As in Bitnami's image, `NAME_FILE` names a file with the value of `NAME`. Empty variables count as not set. */
function valueOf(name: string, environment: Environment, files: Files): string | undefined {
  const file = environment[`${name}_FILE`];
  if (file) return contentOf(files, file, `${name}_FILE`);
  return environment[name] || undefined;
}

/** Reads the file without trailing newlines, as a shell does. */
function contentOf(files: Files, path: string, variable: string): string {
  try {
    return decodeTextFile(files.readFile(path)).replace(/\n+$/, '');
  } catch (error) {
    const code = error instanceof StorageFailure ? error.code : String(error);
    throw new SettingsError(`${variable} names ${path}, which cannot be read: ${code}`);
  }
}

/** Returns the `-D` options of a command line. */
function propertiesOf(options: string): Map<string, string> {
  return new Map(
    splitShellWords(options).flatMap((word) => {
      const [, name, value = ''] = /^-D([^=]+)(?:=([\s\S]*))?$/.exec(word) ?? [];
      return name === undefined ? [] : [[name, value] as const];
    }),
  );
}

function addSecrets(values: Map<string, string>, { files, valueOf: variable }: Variables): void {
  for (const [name, setting] of [
    ['KAFKA_SSL_KEYSTORE_FILENAME', 'ssl.keystore.location'],
    ['KAFKA_SSL_TRUSTSTORE_FILENAME', 'ssl.truststore.location'],
  ] as const) {
    const file = variable(name);
    if (file !== undefined) values.set(setting, `${SECRETS}/${file}`);
  }
  for (const [name, setting] of [
    ['KAFKA_SSL_KEYSTORE_CREDENTIALS', 'ssl.keystore.password'],
    ['KAFKA_SSL_KEY_CREDENTIALS', 'ssl.key.password'],
    ['KAFKA_SSL_TRUSTSTORE_CREDENTIALS', 'ssl.truststore.password'],
  ] as const) {
    const file = variable(name);
    if (file !== undefined) values.set(setting, contentOf(files, `${SECRETS}/${file}`, name));
  }
}

function addBitnamiCertificates(values: Map<string, string>, { files, valueOf: variable }: Variables): void {
  const isPem = variable('KAFKA_TLS_TYPE')?.toUpperCase() === 'PEM';
  const ending = isPem ? 'pem' : 'jks';
  const folder = BITNAMI_CERTIFICATES.find((one) => files.stat(`${one}/kafka.keystore.${ending}`) !== undefined);
  if (folder === undefined) return;
  const truststore = variable('KAFKA_TLS_TRUSTSTORE_FILE') ?? `${folder}/kafka.truststore.${ending}`;
  const password = variable('KAFKA_CERTIFICATE_PASSWORD');
  values.set('ssl.client.auth', variable('KAFKA_TLS_CLIENT_AUTH') ?? 'required');
  values.set('ssl.keystore.type', isPem ? 'PEM' : 'JKS');
  values.set('ssl.truststore.type', isPem ? 'PEM' : 'JKS');
  if (password !== undefined) values.set('ssl.key.password', password);
  if (isPem) {
    values.set('ssl.keystore.key', contentOf(files, `${folder}/kafka.keystore.key`, 'KAFKA_TLS_TYPE=PEM'));
    values.set('ssl.keystore.certificate.chain', contentOf(files, `${folder}/kafka.keystore.pem`, 'KAFKA_TLS_TYPE=PEM'));
    values.set('ssl.truststore.certificates', contentOf(files, truststore, 'KAFKA_TLS_TYPE=PEM'));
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
  variables: Variables,
  listeners: readonly string[],
  given: ReadonlyMap<string, string>,
): void {
  const users = usersOf(variables);
  const [first] = users;
  if (first === undefined) return;
  const enabled = given.get('sasl.enabled.mechanisms');
  if (enabled === undefined) values.set('sasl.enabled.mechanisms', BITNAMI_MECHANISMS);
  for (const listener of listeners) {
    const owner = nodesAt(listener, given);
    const [name, password] = (owner === undefined ? undefined : loginOf(owner, variables)) ?? first;
    const login = owner === undefined ? [] : [['username', name] as const, ['password', password] as const];
    for (const mechanism of listOfText(enabled ?? BITNAMI_MECHANISMS)) {
      if (!isMechanism(mechanism) || mechanism === 'OAUTHBEARER') continue;
      const text = jaasConfigOf(LOGIN_MODULES[mechanism], [...login, ...userOptions(users)]);
      values.set(`listener.name.${listener}.${mechanism.toLowerCase()}.sasl.jaas.config`, text);
    }
  }
}

/** Returns passwords by user name. */
function usersOf(variables: Variables): ReadonlyMap<string, string> {
  const [names, passwords] = ['KAFKA_CLIENT_USERS', 'KAFKA_CLIENT_PASSWORDS'].map((name) => {
    return (variables.valueOf(name) ?? '').split(/[,;\s]+/).filter(Boolean);
  }) as [string[], string[]];
  if (names.length !== passwords.length)
    throw new SettingsError(
      `KAFKA_CLIENT_USERS has ${names.length} names and KAFKA_CLIENT_PASSWORDS ${passwords.length} passwords; write one for each`,
    );
  const logins = ['KAFKA_INTER_BROKER', 'KAFKA_CONTROLLER', 'KAFKA_BROKER'].map((owner) => loginOf(owner, variables));
  return new Map([...names.map((name, i) => [name, passwords[i] ?? ''] as const), ...logins.filter((one) => one !== undefined)]);
}

function loginOf(owner: string, { valueOf: variable }: Variables): readonly [name: string, password: string] | undefined {
  const [name, password] = [variable(`${owner}_USER`), variable(`${owner}_PASSWORD`)];
  return name === undefined || password === undefined ? undefined : [name, password];
}

/** The prefix of the variables with the nodes' credentials; undefined if only clients use this listener. */
function nodesAt(listener: string, given: ReadonlyMap<string, string>): string | undefined {
  const ofBrokers = given.get('inter.broker.listener.name') ?? given.get('security.inter.broker.protocol') ?? 'PLAINTEXT';
  if (ofBrokers.trim().toLowerCase() === listener) return 'KAFKA_INTER_BROKER';
  const ofControllers = listOfText((given.get('controller.listener.names') ?? '').toLowerCase());
  return ofControllers.includes(listener) ? 'KAFKA_CONTROLLER' : undefined;
}

/** Adds the settings of a JAAS file. A section `<listener>.KafkaServer` takes precedence over `KafkaServer`. */
function addJaasFile(
  values: Map<string, string>,
  files: Files,
  file: string,
  listeners: readonly string[],
  given: ReadonlyMap<string, string>,
): void {
  const sections = jaasSectionsOf(contentOf(files, file, `KAFKA_OPTS (${JAAS_FILE})`), file);
  for (const listener of listeners) {
    const modules = sections.get(`${listener}.KafkaServer`) ?? sections.get('KafkaServer');
    const enabled = given.get(`listener.name.${listener}.sasl.enabled.mechanisms`) ?? given.get('sasl.enabled.mechanisms');
    for (const mechanism of listOfText(enabled ?? '')) {
      const name = `listener.name.${listener}.${mechanism.toLowerCase()}.sasl.jaas.config`;
      if (modules === undefined) {
        // SCRAM credentials are stored in the metadata, so SCRAM needs no section.
        if (given.has(name) || values.has(name) || mechanism.startsWith('SCRAM')) continue;
        throw new SettingsError(
          `${file} (KAFKA_OPTS) has no section KafkaServer or ${listener}.KafkaServer, which ${mechanism} takes its users from; it has ${[...sections.keys()].join(', ') || 'none'}`,
        );
      }
      const module = loginModuleFor(mechanism, modules, `${file}, section KafkaServer`);
      if (module !== undefined) values.set(name, jaasConfigOf(module.className, module.options));
    }
  }
}
