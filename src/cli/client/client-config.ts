/**
 * Reads the connection settings of a client from a flag and a Java client's properties file.
 * Reports configs that would silently make the connection less secure, or
 * fail later with an obscure error. Ignores unknown configs, as Java clients do.
 */
import { escapeMultilineText } from '../../basics/control-characters.ts';
import { DEFAULT_PORT } from '../../config/default-port.ts';
import { waitForMetadataPropagation } from '../../admin/change-propagation.ts';
import type { Environment } from '../../basics/environment.ts';
import type { Address } from '../../client/connections/broker-connection.ts';
import { type ClientConfig, KafkaClient } from '../../client/kafka-client.ts';
import { resolveConfigProviders } from '../../broker/settings/config-providers.ts';
import { readSettingsFile } from '../../broker/settings/properties-file.ts';
import type { SettingsSource } from '../../broker/settings/settings.ts';
import { splitCommaList } from '../../config/list.ts';
import { createListenerConfigReader } from '../../config/listener-configs.ts';
import { parseSystemProperties } from '../../security/java-options.ts';
import { loadTlsOptions, TlsConfigError } from '../../security/tls-configs.ts';
import { formatHostAndPort, parseAddress } from '../../basics/host-and-port.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { TlsCaller, TlsTerms } from '../../world/network.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { NodeRandom } from '../../world/node/node-random.ts';
import { getSecureContext } from '../../world/node/node-tls.ts';
import { type Properties, createConfigFailure, rejectCustomJavaClasses } from './client-file.ts';
import { getClientFiles, getClientNetwork } from './client-machine.ts';
import { EXIT_CODE, Failure } from './failure.ts';
import { IGNORED_CONNECTION_CONFIGS, warnAboutIgnoredConfigs } from './ignored-configs.ts';
import { warnAboutMisspeltConfigs } from './misspelt-names.ts';
import { warn as warnOfOutage } from '../framework/warn.ts';
import { createSaslLogin } from './sasl-login.ts';
import { valueFlag } from '../framework/flags.ts';
import type { ConfigWarningHandler } from '../../config/config-problem.ts';

export const CONNECTION_FLAGS = {
  'bootstrap-server': valueFlag('HOST:PORT', 'brokers, separated by commas', {
    defaultDescription:
      "`bootstrap.servers` in the file of `--command-config`, else `KAFKA_BOOTSTRAP_SERVERS`, else [this folder's broker](#this-folders-broker), else `localhost:9092`",
  }),
  'command-config': valueFlag(
    'FILE',
    'properties file of a Java client, for example with `security.protocol`',
    { defaultDescription: '`BLUMFELD_COMMAND_CONFIG`' },
  ),
};

export const DEFAULT_SERVERS = 'localhost:9092';
const DEFAULT_TIMEOUT_MS = 30_000;
const CONNECT_TIMEOUT_MS = 10_000;

const SECURITY_PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'];

/**
 * The TLS versions that Java still uses. Java accepts the names of older versions, but ignores
 * them.
 */
const TLS_VERSIONS = ['TLSv1.2', 'TLSv1.3'];
const JAVA_TLS_PROTOCOLS = ['SSLv2Hello', 'SSLv3', 'TLSv1', 'TLSv1.1', ...TLS_VERSIONS];

const CERTIFICATE_CHAIN_CONFIG = 'ssl.keystore.certificate.chain';
const TLS_CLASS_CONFIGS = ['ssl.engine.factory.class'];

const SECURITY_CONFIG_PATTERN = /^(?:ssl|sasl|security)\./;

export const warnOnStandardError = (warning: string): void =>
  void process.stderr.write(`Warning: ${escapeMultilineText(warning)}\n`);

/**
 * Reads a properties file, and warns about text that is probably parsed differently than its author
 * meant.
 */
export function readPropertiesFile(
  file: string | undefined,
  warn = warnOnStandardError,
): Properties {
  if (file === undefined) return new Map();

  const { values, warnings = [] } = readSettingsFile(getClientFiles(), file);
  for (const warning of warnings) warn(warning);

  // Refuse a JSON or PEM file, because any text parses as properties without an error.
  const [firstName = ''] = values.keys();
  if (/^(?:\{|\[(?:\{|$)|-----BEGIN)/.test(firstName)) {
    throw new Failure(
      `${file} is no properties file; write one NAME=VALUE in each line`,
      EXIT_CODE.usageError,
    );
  }
  return values;
}

export interface ConnectionSources {
  readonly servers: string | undefined;
  readonly file: string | undefined;
  /** Additional properties. They override the file. */
  readonly properties?: Properties | undefined;
}

export interface ClientProperties {
  readonly properties: Properties;
  /** What error messages call the place of the properties. */
  readonly sourceName: string;
  readonly systemProperties: Properties;
}

/**
 * Builds a client's settings from `sources` alone, as Java's clients do. Blumfeld's own commands call
 * `findTarget`, which also knows variables and folders.
 */
export function loadClientConfig(
  sources: ConnectionSources,
  environment: Environment,
  warn: ConfigWarningHandler = warnOnStandardError,
): ClientConfig {
  const given = readClientProperties(sources, environment, warn);
  const servers = sources.servers ?? given.properties.get('bootstrap.servers') ?? DEFAULT_SERVERS;
  return buildClientConfig(servers, given, environment);
}

export function readClientProperties(
  sources: ConnectionSources,
  environment: Environment,
  warn: ConfigWarningHandler = warnOnStandardError,
): ClientProperties {
  const fileProperties = readPropertiesFile(sources.file, warn);
  const sourceName = sources.file ?? 'property';
  // Read Java's system properties from KAFKA_OPTS, as the scripts of Apache Kafka's tools do.
  const systemProperties = parseSystemProperties(environment['KAFKA_OPTS'] ?? '');
  const properties = resolveAndTrimProperties(
    new Map([...fileProperties, ...(sources.properties ?? [])]),
    sourceName,
    environment,
    systemProperties,
  );

  warnAboutMisspeltConfigs(properties.keys(), sourceName, warn);
  warnAboutIgnoredConfigs(properties, IGNORED_CONNECTION_CONFIGS, warn);
  return { properties, sourceName, systemProperties };
}

/** For an invalid config, throws a Failure that names it. */
export function buildClientConfig(
  servers: string,
  { properties, sourceName, systemProperties }: ClientProperties,
  environment: Environment,
): ClientConfig {
  const protocol = properties.get('security.protocol')?.toUpperCase() ?? 'PLAINTEXT';
  if (!SECURITY_PROTOCOLS.includes(protocol)) {
    throw createConfigFailure(
      'security.protocol',
      sourceName,
      `${protocol} is not one of ${SECURITY_PROTOCOLS.join(', ')}`,
    );
  }

  const readMs = (name: string): number | undefined => readMsProperty(properties, name, sourceName);

  const brokers = parseBootstrapServers(servers);
  const hosts = brokers.map(({ host }) => host);
  return {
    clientId: properties.get('client.id') ?? 'blumfeld',
    brokers,
    connectTimeoutMs: readMs('socket.connection.setup.timeout.ms') ?? CONNECT_TIMEOUT_MS,
    requestTimeoutMs: readMs('request.timeout.ms') ?? DEFAULT_TIMEOUT_MS,
    maxIdleMs: properties.get('connections.max.idle.ms')?.startsWith('-')
      ? Infinity
      : readMs('connections.max.idle.ms'),
    backoff: {
      initialMs: readMs('retry.backoff.ms'),
      maxMs: readMs('retry.backoff.max.ms'),
    },
    reconnectBackoffMs: readMs('reconnect.backoff.ms'),
    metadataMaxAgeMs: readMs('metadata.max.age.ms'),
    tls: protocol.endsWith('SSL') ? buildTlsClientOptions(properties, sourceName) : undefined,
    login: protocol.startsWith('SASL')
      ? createSaslLogin({
          properties,
          sourceName,
          environment,
          hosts,
          systemProperties,
          loadTlsSettings: loadClientTlsSettings,
        })
      : undefined,
    timeoutMs: readMs('default.api.timeout.ms') ?? DEFAULT_TIMEOUT_MS,
    properties,
  };
}

/** Returns a client that uses the network and the clock of this machine. */
export const createKafkaClient = (config: ClientConfig): KafkaClient =>
  new KafkaClient(
    config,
    {
      network: getClientNetwork(),
      clock: new NodeClock(),
      random: new NodeRandom(),
      warn: warnOfOutage,
    },
    waitForMetadataPropagation,
  );

/**
 * Resolves the references to `config.providers`, as Java clients do. Also trims all values like
 * Java, because a blank after a password is easily overlooked.
 */
function resolveAndTrimProperties(
  properties: Properties,
  sourceName: string,
  environment: Environment,
  systemProperties: Properties,
): ReadonlyMap<string, string> {
  const source: SettingsSource = { origin: sourceName, values: properties, systemProperties };
  const [{ values } = source] = resolveConfigProviders(
    [source],
    environment,
    getClientFiles(),
    (setting, warning) => {
      // In a security config, an unresolved reference is an error, because its text would be sent
      // as the password.
      if (SECURITY_CONFIG_PATTERN.test(setting)) {
        throw new Failure(`${sourceName}: ${warning}`, EXIT_CODE.usageError);
      }
    },
  );

  return new Map(
    [...values].map(([name, value]) => [name, value.replaceAll(/^[\0- ]+|[\0- ]+$/g, '')]),
  );
}

export function parseBootstrapServers(servers: string): Address[] {
  const addresses = servers
    .split(',')
    .map((address) => address.trim())
    .filter((address) => address !== '');
  if (addresses.length === 0) {
    throw new Failure('The list of brokers is empty; write HOST:PORT', EXIT_CODE.usageError);
  }

  return addresses.map((address) => {
    const broker = parseAddress(address, DEFAULT_PORT);
    if (broker === undefined) {
      throw new Failure(
        `${address} is not a broker address; write HOST:PORT`,
        EXIT_CODE.usageError,
      );
    }

    return broker;
  });
}

/** Returns the addresses in one spelling, for comparisons. */
export const listBrokerAddresses = (servers: string): string[] =>
  parseBootstrapServers(servers).map((address) => formatHostAndPort(address).toLowerCase());

export function readMsProperty(
  properties: Properties,
  name: string,
  sourceName: string,
): number | undefined {
  const text = properties.get(name);
  if (text === undefined) return undefined;
  if (!/^\+?\d+$/.test(text)) {
    throw createConfigFailure(name, sourceName, 'is not a number of milliseconds');
  }
  return Number(text);
}

function buildTlsClientOptions(properties: Properties, sourceName: string): TlsCaller {
  rejectCustomJavaClasses(TLS_CLASS_CONFIGS, properties, sourceName);
  const tlsSettings = loadClientTlsSettings(properties, sourceName);
  validateTlsSettings(tlsSettings, sourceName);

  // As in Java, an empty ssl.endpoint.identification.algorithm disables the check of the host name.
  const checksHost = properties.get('ssl.endpoint.identification.algorithm') !== '';
  return { terms: tlsSettings, checksHost, isClient: true, failed: () => undefined };
}

/**
 * Loads the TLS settings from the `ssl.*` configs. If a keystore or truststore is given both as
 * text and as a file, uses the text.
 */
export function loadClientTlsSettings(properties: Properties, sourceName: string): TlsTerms {
  const protocols = parseEnabledTlsProtocols(properties, sourceName);

  const effectiveProperties = new Map(properties);
  if (effectiveProperties.has('ssl.truststore.certificates')) {
    effectiveProperties.delete('ssl.truststore.location');
  }
  if (effectiveProperties.has('ssl.keystore.key')) {
    const certificateChain = effectiveProperties.get(CERTIFICATE_CHAIN_CONFIG) ?? '';
    effectiveProperties.set(CERTIFICATE_CHAIN_CONFIG, certificateChain);
    effectiveProperties.delete('ssl.keystore.location');
  } else {
    effectiveProperties.delete(CERTIFICATE_CHAIN_CONFIG);
  }

  try {
    // Reuse the reader of a broker listener's TLS configs, with an empty listener name.
    const configReader = createListenerConfigReader({ explicit: () => effectiveProperties }, '');
    return { ...loadTlsOptions(configReader, getClientFiles()), protocols };
  } catch (error) {
    throw error instanceof TlsConfigError
      ? createConfigFailure(error.setting, sourceName, error.problem)
      : error;
  }
}

function validateTlsSettings(tlsSettings: TlsTerms, sourceName: string): void {
  try {
    getSecureContext(tlsSettings);
  } catch (error) {
    throw createConfigFailure(
      'ssl.keystore.location',
      sourceName,
      `cannot be used: ${getErrorMessage(error)}`,
    );
  }
}

function parseEnabledTlsProtocols(properties: Properties, sourceName: string): readonly string[] {
  const protocols = splitCommaList(properties.get('ssl.enabled.protocols') ?? '');
  const unknownProtocol = protocols.find((protocol) => !JAVA_TLS_PROTOCOLS.includes(protocol));
  if (unknownProtocol !== undefined) {
    throw createConfigFailure(
      'ssl.enabled.protocols',
      sourceName,
      `has ${unknownProtocol}; there are ${TLS_VERSIONS.join(', ')}`,
    );
  }

  const supportedProtocols = protocols.filter((protocol) => TLS_VERSIONS.includes(protocol));
  if (supportedProtocols.length === 0 && protocols.length > 0) {
    throw createConfigFailure(
      'ssl.enabled.protocols',
      sourceName,
      `has only ${protocols.join(', ')}; add ${TLS_VERSIONS.join(', ')}`,
    );
  }

  return supportedProtocols;
}
