/**
 * Settings from environment variables, as the container images of Apache Kafka, Confluent
 * (`KAFKA_LOG_RETENTION_MS`), Bitnami (`KAFKA_CFG_LOG_RETENTION_MS`) and wurstmeister map them:
 * names become lower case, `_` becomes a dot, `__` becomes an underscore, and `___` becomes a
 * hyphen. `KAFKA_CREATE_TOPICS` lists topics to create.
 *
 * Variables that only the images, the JVM or linked services use are ignored. Commands in variables
 * are never run.
 */
import type { Environment } from '../../basics/environment.ts';
import { isKnownSetting, type SettingsSource, withoutListenerPrefix } from './settings.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { getOwnValue } from '../../basics/own-value.ts';
import {
  describeExtensions,
  describeIgnoredVariables,
  type ImageRules,
  selectImageRules,
} from './image-rules.ts';
import { asWritten, hasMeaningWhenEmpty, isPath, readVariableValue } from './variable-values.ts';

export interface TopicToCreate {
  readonly name: string;
  /** The number of partitions; -1 stands for `num.partitions`. */
  readonly partitions: number;
  /** The number of replicas; -1 stands for `default.replication.factor`. */
  readonly replicationFactor: number;
  readonly configs: Readonly<Record<string, string>>;
  /**
   * Whether a single broker creates the topic with one replica, regardless of `replicationFactor`.
   */
  readonly mayHaveFewerReplicas?: boolean;
  /** The path of the file with the topic's first records, which `library/seed/` writes. */
  readonly seed?: string | undefined;
  /** @internal Creates the error for a topic that is refused, with its place in a file. */
  readonly createError?: (reason: string) => SettingsError;
}

/**
 * Variables of images, scripts, the JVM and clients, which are no broker configs. A `*` matches any
 * suffix. Each name also matches with `_FILE` appended.
 */
const NON_SETTING_VARIABLES = [
  'KAFKA_BASE_DIR', 'KAFKA_BOOTSTRAP_SERVERS', 'KAFKA_BROKER_PASSWORD', 'KAFKA_BROKER_USER', 'KAFKA_CERTIFICATE_PASSWORD', 'KAFKA_CERTS_DIR',
  'KAFKA_CLASSPATH', 'KAFKA_CLIENT_LISTENER*',
  'KAFKA_CLIENT_PASSWORDS', 'KAFKA_CLIENT_USERS', 'KAFKA_CLUSTER_ID', 'KAFKA_CONF_DIR', 'KAFKA_CONF_FILE', 'KAFKA_CONTROLLER_PASSWORD', 'KAFKA_CONTROLLER_USER',
  'KAFKA_CREATE_TOPICS', 'KAFKA_CREATE_TOPICS_SEPARATOR', 'KAFKA_DAEMON_*', 'KAFKA_DATA_DIR', 'KAFKA_DATA_DIRS', 'KAFKA_DEBUG', 'KAFKA_ENABLE_KRAFT',
  'KAFKA_EXTRA_FLAGS', 'KAFKA_GC_LOG_OPTS', 'KAFKA_HEAP_OPTS', 'KAFKA_HOME', 'KAFKA_INITIAL_CONTROLLERS', 'KAFKA_INITSCRIPTS_DIR',
  'KAFKA_INTER_BROKER_PASSWORD', 'KAFKA_INTER_BROKER_USER', 'KAFKA_JDK_COMPATIBILITY_OPTS', 'KAFKA_JMX_*', 'KAFKA_JVM_*', 'KAFKA_KRAFT_BOOTSTRAP_SCRAM_USERS',
  'KAFKA_KRAFT_CLUSTER_ID', 'KAFKA_LOG', 'KAFKA_LOG4J*', 'KAFKA_MODE', 'KAFKA_MOUNTED_CONF_DIR', 'KAFKA_NATIVE_*', 'KAFKA_OPTS', 'KAFKA_PORT',
  'KAFKA_REST_PROPER_*', 'KAFKA_SKIP_KRAFT_STORAGE_INIT', 'KAFKA_SSL_KEYSTORE_CREDENTIALS', 'KAFKA_SSL_KEYSTORE_FILENAME', 'KAFKA_SSL_KEY_CREDENTIALS',
  'KAFKA_SSL_TRUSTSTORE_CREDENTIALS', 'KAFKA_SSL_TRUSTSTORE_FILENAME', 'KAFKA_TLS_*', 'KAFKA_TOOLS_LOG4J*', 'KAFKA_URL', 'KAFKA_VERSION', 'KAFKA_VOLUME_DIR',
  'KAFKA_ZOOKEEPER_BOOTSTRAP_SCRAM_USERS', 'KAFKA_ZOOKEEPER_PASSWORD', 'KAFKA_ZOOKEEPER_PROTOCOL', 'KAFKA_ZOOKEEPER_TLS_*', 'KAFKA_ZOOKEEPER_USER',
]; // biome-ignore format: a table reads better in rows

/**
 * Matches the variables that Kubernetes and Docker's `--link` set for a service named `kafka` or
 * `kafka-...`. Settings of config providers and listeners are excluded, because a provider or
 * listener named `env` would look like an `_ENV_` variable of `--link`.
 */
const SERVICE_LINK_PATTERN =
  /^KAFKA(?!_CONFIG_PROVIDERS_|_LISTENER_NAME_)(?:_\w+)?_(?:SERVICE_(?:HOST|PORT(?:_\w+)?)|PORT_\d+_(?:TCP|UDP|SCTP)(?:_(?:PROTO|PORT(?:_START|_END)?|ADDR))?|ENV_\w+)$/;

/**
 * Matches values such as `tcp://10.0.0.1:9092`, which Kubernetes and Docker's `--link` give to
 * `KAFKA_PORT` and `KAFKA_REST_PORT`. A variable with such a value sets no config.
 */
const SERVICE_URL_PATTERN = /^(?:tcp|udp|sctp):\/\//;

/** Aliases that the scripts of Bitnami's images define. */
const ALIASES: Readonly<Record<string, string>> = {
  'logs.dirs': 'log.dirs',
  'max.message.bytes': 'message.max.bytes',
  'segment.bytes': 'log.segment.bytes',
};

const BITNAMI_PREFIX = 'KAFKA_CFG_';

/** The only settings that Bitnami's scripts also accept without `CFG_`. */
const BITNAMI_ALIAS_SUFFIXES = [
  'ADVERTISED_LISTENERS', 'AUTO_CREATE_TOPICS_ENABLE', 'BROKER_ID', 'CONTROLLER_QUORUM_BOOTSTRAP_SERVERS', 'CONTROLLER_QUORUM_VOTERS',
  'DEFAULT_REPLICATION_FACTOR', 'DELETE_TOPIC_ENABLE', 'INTER_BROKER_LISTENER_NAME', 'LISTENERS', 'LISTENER_SECURITY_PROTOCOL_MAP',
  'LOGS_DIRS', 'LOG_DIRS', 'LOG_FLUSH_INTERVAL_MESSAGES', 'LOG_FLUSH_INTERVAL_MS', 'LOG_MESSAGE_FORMAT_VERSION', 'LOG_RETENTION_BYTES',
  'LOG_RETENTION_HOURS', 'LOG_SEGMENT_BYTES', 'MAX_MESSAGE_BYTES', 'MESSAGE_MAX_BYTES', 'NODE_ID', 'NUM_IO_THREADS', 'NUM_NETWORK_THREADS',
  'NUM_PARTITIONS', 'NUM_RECOVERY_THREADS_PER_DATA_DIR', 'OFFSETS_TOPIC_REPLICATION_FACTOR', 'PROCESS_ROLES', 'SEGMENT_BYTES',
  'SOCKET_RECEIVE_BUFFER_BYTES', 'SOCKET_REQUEST_MAX_BYTES', 'SOCKET_SEND_BUFFER_BYTES', 'SSL_ENDPOINT_IDENTIFICATION_ALGORITHM',
  'TRANSACTION_STATE_LOG_MIN_ISR', 'TRANSACTION_STATE_LOG_REPLICATION_FACTOR', 'ZOOKEEPER_CONNECT', 'ZOOKEEPER_CONNECTION_TIMEOUT_MS',
]; // biome-ignore format: a table reads better in rows

const CLIENT_AUTH_SETTING = 'ssl.client.auth';
const isRequired = ({ text }: SettingVariable): boolean => /required/i.test(text);

const SECURITY_SETTING_PATTERN =
  /^(?:(?:sasl|ssl|authorizer|allow\.everyone|listener\.security)\.|listeners$|super\.users$)/;

/**
 * Variables of wurstmeister's image whose value is a command, in addition to all variables named
 * `KAFKA_..._COMMAND`.
 */
const COMMAND_VARIABLES = ['BROKER_ID_COMMAND', 'HOSTNAME_COMMAND', 'PORT_COMMAND', 'RACK_COMMAND'];

function isNonSettingVariable(variable: string): boolean {
  const baseName = variable.replace(/_FILE$/, '');
  return (
    SERVICE_LINK_PATTERN.test(variable) ||
    variable.endsWith('_COMMAND') ||
    NON_SETTING_VARIABLES.some((name) =>
      name.endsWith('*')
        ? variable.startsWith(name.slice(0, -1))
        : variable === name || baseName === name,
    )
  );
}

/**
 * Returns the config that a variable sets by the rules of all images together; undefined if the
 * variable sets no config.
 */
export function envVariableToSettingName(variable: string): string | undefined {
  if (!variable.startsWith('KAFKA_')) return undefined;

  const isBitnami = variable.startsWith(BITNAMI_PREFIX);
  if (isBitnami ? variable.endsWith('_MECHANISMS_FILE') : isNonSettingVariable(variable)) {
    return undefined;
  }

  const name = toDottedName(variable.slice(isBitnami ? BITNAMI_PREFIX.length : 'KAFKA_'.length));
  if (name === '') return undefined;
  return getOwnValue(ALIASES, name) ?? withProtocolUnderscore(name);
}

const toDottedName = (suffix: string): string =>
  suffix.toLowerCase().replaceAll('_', '.').replaceAll('...', '-').replaceAll('..', '_');

/**
 * Turns `listener.name.sasl.ssl.` into `listener.name.sasl_ssl.`, and likewise for SASL_PLAINTEXT,
 * as Bitnami's scripts do.
 */
const withProtocolUnderscore = (name: string): string =>
  name.replace(/^(listener\.name\.sasl)\.(ssl|plaintext)\./, '$1_$2.');

/** Whether the scripts of the image itself derive this setting from the variable. */
function isReadByImage({ variable, name }: SettingVariable, rules: ImageRules): boolean {
  if (!rules.isBitnami) return toDottedName(variable.slice('KAFKA_'.length)) === name;
  if (!rules.readsVariables) return false;

  return variable.startsWith(BITNAMI_PREFIX)
    ? !variable.includes('__')
    : BITNAMI_ALIAS_SUFFIXES.includes(variable.slice('KAFKA_'.length));
}

/**
 * Turns the `KAFKA_` variables into a source of settings. As in Bitnami's images,
 * `KAFKA_NUM_PARTITIONS` overrides `KAFKA_CFG_NUM_PARTITIONS`. Throws SettingsError.
 */
export function readEnvironmentSettings(
  environment: Environment,
  rules = selectImageRules(environment),
): SettingsSource {
  const values = new Map<string, string>();
  const variableBySetting = new Map<string, string>();
  const warnings = collectCommandWarnings(environment);
  const extensionVariables: string[] = [];
  const ignoredVariables: string[] = [];

  const settingVariables = listSettingVariables(environment);
  const ownVariables = new Set(settingVariables.filter((one) => isReadByImage(one, rules)));
  const ownNames = new Set([...ownVariables].map(({ name }) => name));
  const demandsCertificates = [...ownVariables].some(
    (one) => one.name === CLIENT_AUTH_SETTING && isRequired(one),
  );

  for (const settingVariable of settingVariables) {
    const { variable, name } = settingVariable;
    if (!ownVariables.has(settingVariable)) {
      // The image would ignore this variable. Blumfeld applies it anyway if `allowsExtensions` is
      // set, and then warns if it is a security setting. It stays ignored if it would override a
      // security setting that the image reads, or lift a demand for client certificates.
      const isSecuritySetting = SECURITY_SETTING_PATTERN.test(withoutListenerPrefix(name));
      const liftsDemand =
        demandsCertificates &&
        withoutListenerPrefix(name) === CLIENT_AUTH_SETTING &&
        !isRequired(settingVariable);
      if (!rules.allowsExtensions || liftsDemand || (isSecuritySetting && ownNames.has(name))) {
        ignoredVariables.push(variable);
        continue;
      }
      if (isSecuritySetting) extensionVariables.push(variable);
    }

    // Escapes are resolved only for known settings. A variable with an unknown name may belong to
    // an application and have any text, so it only causes a warning about its name.
    const text = toWrittenText(settingVariable, rules);
    const result = isKnownSetting(name) ? readVariableValue(name, text, variable) : asWritten(text);
    for (const [setting, value] of [[name, result.value] as const, ...result.furtherSettings]) {
      values.set(setting, value);
      variableBySetting.set(setting, variable);
    }
    warnings.push(...result.warnings);
  }

  // Bitnami's image passes `KAFKA_EXTRA_FLAGS` to the server as one argument, so it can hold only
  // one `--override`.
  const [, name, value] =
    /^--override=([^=]+)=(.*)$/.exec(environment['KAFKA_EXTRA_FLAGS'] ?? '') ?? [];
  if (rules.isBitnami && name !== undefined && value !== undefined) values.set(name, value);

  return {
    origin: 'environment',
    values,
    written: variableBySetting,
    // The variables may have been written for an older Kafka release, so unknown names only cause
    // warnings.
    isFound: true,
    warnings: [
      ...warnings,
      ...describeExtensions(extensionVariables, rules),
      ...describeIgnoredVariables(ignoredVariables, rules),
    ],
  };
}

/**
 * Returns the text that the image's scripts would write into the properties file. Bitnami's scripts
 * pass each value through sed, which turns two backslashes into one.
 */
function toWrittenText({ name, text }: SettingVariable, { isBitnami }: ImageRules): string {
  return withoutCommands(isBitnami && !isPath(name, text) ? text.replaceAll('\\\\', '\\') : text);
}

interface SettingVariable {
  readonly variable: string;
  readonly name: string;
  readonly text: string;
}

/**
 * Returns the variables that set configs, in rising precedence: empty ones, those with
 * `KAFKA_CFG_`, and then the others.
 */
function listSettingVariables(environment: Environment): readonly SettingVariable[] {
  const settingVariables = Object.keys(environment)
    .filter((variable) => variable.startsWith('KAFKA_'))
    .sort()
    .flatMap((variable) => {
      const text = environment[variable];
      if (text === undefined || SERVICE_URL_PATTERN.test(text)) return [];

      const name =
        envVariableToSettingName(variable) ?? mapLegacyPortVariable(variable, text, environment);
      const counts = name !== undefined && (text.trim() !== '' || hasMeaningWhenEmpty(name));
      return counts ? [{ variable, name, text }] : [];
    });

  const rank = ({ variable, text }: SettingVariable): number => {
    if (text.trim() === '') return 0;
    return variable.startsWith(BITNAMI_PREFIX) ? 1 : 2;
  };
  return settingVariables.sort((a, b) => rank(a) - rank(b));
}

/**
 * Maps `KAFKA_PORT` to the old setting `port`, but only if `KAFKA_ZOOKEEPER_CONNECT` is set.
 * Without that, the variable usually tells an application the address of its broker.
 */
function mapLegacyPortVariable(
  variable: string,
  value: string,
  environment: Environment,
): string | undefined {
  const isPort =
    variable === 'KAFKA_PORT' &&
    /^\d+$/.test(value) &&
    environment['KAFKA_ZOOKEEPER_CONNECT'] !== undefined;
  return isPort ? 'port' : undefined;
}

/**
 * Removes the placeholders for the output of commands in wurstmeister's image. The broker then
 * advertises the address to which a client connected.
 */
function withoutCommands(value: string): string {
  return value.replaceAll('_{HOSTNAME_COMMAND}', '').replaceAll('_{PORT_COMMAND}', '0');
}

function collectCommandWarnings(environment: Environment): string[] {
  const warnings: string[] = [];
  const commands = Object.keys(environment).filter(
    (name) =>
      environment[name] !== '' &&
      (COMMAND_VARIABLES.includes(name) || /^KAFKA_\w+_COMMAND$/.test(name)),
  );

  if (commands.length > 0) {
    warnings.push(
      `commands in variables are not run: ${commands.join(', ')}; set their output instead`,
    );
  }
  return warnings;
}

/**
 * Parses a list such as `a:1:1,b:3:1:compact`: name, partitions, replicas and cleanup policy of
 * each topic. If the last field contains `=`, it is a list of configs instead, such as
 * `retention.ms=1000`.
 */
export function parseTopicsFromEnvironment(environment: Environment): TopicToCreate[] {
  const text = environment['KAFKA_CREATE_TOPICS'];
  // `true` and `false` name no topic, since applications often use a variable of this name as a
  // flag.
  if (text === undefined || /^\s*(?:true|false)?\s*$/i.test(text)) return [];

  // Each character is a separator, as in a shell's IFS.
  const separators = (environment['KAFKA_CREATE_TOPICS_SEPARATOR'] || ',\n').replaceAll(
    '\\n',
    '\n',
  );
  const escapedSeparators = separators.replaceAll(/[\]\\^-]/g, '\\$&');

  return text
    .split(new RegExp(`[${escapedSeparators}]`))
    .map((part) => part.trim())
    .filter((part) => part !== '')
    .map((part) => ({
      ...parseTopicSpec(part, 'KAFKA_CREATE_TOPICS'),
      mayHaveFewerReplicas: true,
    }));
}

/**
 * Parses `name[:partitions[:replicas[:policy or configs]]]`. Throws SettingsError, whose message
 * names `origin`.
 */
export function parseTopicSpec(text: string, origin: string): TopicToCreate {
  const [name = '', partitions, replicas, ...policy] = text.split(':').map((part) => part.trim());
  if (name === '') {
    throw new SettingsError(
      `${origin}: '${text}' has no topic name; write name[:partitions[:replicas[:cleanup policy]]]`,
    );
  }

  return {
    name,
    partitions: parseCount(partitions, text, origin, 'partitions', MAX_PARTITIONS),
    replicationFactor: parseCount(replicas, text, origin, 'replicas', MAX_REPLICAS),
    configs: parseTopicConfigs(policy.join(':'), text, origin),
  };
}

/** The largest numbers that fit into a CreateTopics request. */
export const MAX_PARTITIONS = 0x7fff_ffff;
export const MAX_REPLICAS = 0x7fff;

function parseCount(
  text: string | undefined,
  topicSpec: string,
  origin: string,
  fieldName: string,
  max: number,
): number {
  if (text === undefined || text === '' || text === '-1') return -1;

  const count = /^\d+$/.test(text) ? Number(text) : 0;
  if (count < 1 || count > max) {
    throw new SettingsError(
      `${origin}: '${text}' in '${topicSpec}' is not a valid number of ${fieldName}; write 1 to ${max}`,
    );
  }
  return count;
}

function parseTopicConfigs(
  text: string,
  topicSpec: string,
  origin: string,
): Record<string, string> {
  if (text === '') return {};
  if (!text.includes('=')) return { 'cleanup.policy': text };

  const configs: Record<string, string> = {};
  for (const part of text.split(/[;\s]+/)) {
    const separatorIndex = part.indexOf('=');
    if (separatorIndex < 1) {
      throw new SettingsError(
        `${origin}: '${part}' in '${topicSpec}' is not a config; write name=value`,
      );
    }
    configs[part.slice(0, separatorIndex)] = part.slice(separatorIndex + 1);
  }
  return configs;
}
