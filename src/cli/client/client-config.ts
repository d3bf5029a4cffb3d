/**
 * Reads the connection settings of a client from a flag, a Java client's properties file, or an environment variable. Reports
 * configs that would silently make the connection less secure, or fail later with an obscure error. Ignores unknown configs, as
 * Java clients do.
 */
import { escapeMultilineText } from '../../basics/control-characters.ts';
import { waitForPropagation } from '../../admin/shown-changes.ts';
import type { Environment } from '../../basics/environment.ts';
import type { Address } from '../../client/connections/broker-connection.ts';
import { type ClientConfig, KafkaClient } from '../../client/kafka-client.ts';
import { resolveConfigProviders } from '../../broker/settings/config-providers.ts';
import { readSettingsFile } from '../../broker/settings/properties-file.ts';
import type { SettingsSource } from '../../broker/settings/settings.ts';
import { listOfText } from '../../config/list.ts';
import { configsOfListener } from '../../config/listener-configs.ts';
import { termsOf as storedTermsOf, TlsConfigError } from '../../security/tls-configs.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { TlsCaller, TlsTerms } from '../../world/network.ts';
import { NodeClock } from '../../world/node-clock.ts';
import { NodeFiles } from '../../world/node-files.ts';
import { NodeNetwork } from '../../world/node-network.ts';
import { NodeRandom } from '../../world/node-random.ts';
import { contextOf } from '../../world/node-tls.ts';
import { type Properties, refused, requireOwnClasses } from './client-file.ts';
import { EXIT, Failure } from './failure.ts';
import { OF_CONNECTIONS, warnOfIgnored } from './ignored-configs.ts';
import { lenientReaderOf } from './java-configs.ts';
import { misspeltNames } from './misspelt-names.ts';
import { warn as warnOfOutage } from './output.ts';
import { JAAS_FILE, loginOf } from './sasl-login.ts';
import { single } from '../flags.ts';

export const CONNECTION_FLAGS = {
  'bootstrap-server': single('HOST:PORT', 'brokers, separated by commas', {
    otherwise: '`bootstrap.servers` in the file of `--command-config`, else `KAFKA_BOOTSTRAP_SERVERS`, else `localhost:9092`',
  }),
  'command-config': single('FILE', 'properties file of a Java client, for example with `security.protocol`'),
};

const DEFAULT_SERVERS = 'localhost:9092';
const DEFAULT_PORT = 9092;
const DEFAULT_TIMEOUT_MS = 30_000;
const CONNECT_TIMEOUT_MS = 10_000;

const PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'];

/** The TLS versions that Java still uses. Java accepts the names of older versions, but ignores them. */
const TLS_VERSIONS = ['TLSv1.2', 'TLSv1.3'];
const PROTOCOLS_OF_JAVA = ['SSLv2Hello', 'SSLv3', 'TLSv1', 'TLSv1.1', ...TLS_VERSIONS];

const CHAIN = 'ssl.keystore.certificate.chain';
const TLS_CLASSES = ['ssl.engine.factory.class'];

const SECURITY = /^(?:ssl|sasl|security)\./;

const warnOnStandardError = (warning: string): void => void process.stderr.write(`Warning: ${escapeMultilineText(warning)}\n`);

/** Reads a properties file, and warns about values that are not read as they were meant. */
export function propertiesIn(file: string | undefined, warn = warnOnStandardError): Properties {
  if (file === undefined) return new Map();
  const { values, warnings = [] } = readSettingsFile(new NodeFiles(), file);
  for (const warning of warnings) warn(warning);
  return values;
}

/** Throws a Failure that names the config. */
export function clientConfig(
  o: {
    readonly servers: string | undefined;
    readonly file: string | undefined;
    /** Additional properties. They override the file. */
    readonly properties?: Properties;
    /** An unusable timeout is an error, as in Apache Kafka's tools. */
    readonly refusesTimeouts?: boolean;
  },
  environment: Environment,
  warn: (warning: string) => void = warnOnStandardError,
): ClientConfig {
  const found = propertiesIn(o.file, warn);
  const where = o.file ?? 'property';
  const system = systemPropertiesOf(environment);
  const properties = provided(new Map([...found, ...(o.properties ?? [])]), where, environment, system);
  for (const warning of misspeltNames(properties.keys(), where)) warn(warning);
  warnOfIgnored(properties, OF_CONNECTIONS, warn);
  const protocol = properties.get('security.protocol')?.toUpperCase() ?? 'PLAINTEXT';
  if (!PROTOCOLS.includes(protocol))
    throw refused('security.protocol', where, `${protocol} is not one of ${PROTOCOLS.join(', ')}`);
  const servers = o.servers ?? properties.get('bootstrap.servers') ?? (environment['KAFKA_BOOTSTRAP_SERVERS'] || DEFAULT_SERVERS);
  const { count: ms } = lenientReaderOf(properties, warn);
  const timeout = (name: string): number | undefined => (o.refusesTimeouts === true ? msOf(properties, name, where) : ms(name));
  const brokers = addressesOf(servers);
  const hosts = brokers.map(({ host }) => host);
  return {
    clientId: properties.get('client.id') ?? 'blumfeld',
    brokers,
    connectTimeoutMs: timeout('socket.connection.setup.timeout.ms') ?? CONNECT_TIMEOUT_MS,
    requestTimeoutMs: timeout('request.timeout.ms') ?? DEFAULT_TIMEOUT_MS,
    maxIdleMs: properties.get('connections.max.idle.ms')?.startsWith('-') ? Infinity : ms('connections.max.idle.ms'),
    backoff: { firstMs: ms('retry.backoff.ms'), mostMs: ms('retry.backoff.max.ms') },
    reconnectBackoffMs: ms('reconnect.backoff.ms'),
    metadataMaxAgeMs: ms('metadata.max.age.ms'),
    tls: protocol.endsWith('SSL') ? tlsOf(properties, where) : undefined,
    login: protocol.startsWith('SASL')
      ? loginOf({ properties, where, environment, hosts, jaasFile: system.get(JAAS_FILE), warn, trust: termsOf })
      : undefined,
    timeoutMs: timeout('default.api.timeout.ms') ?? DEFAULT_TIMEOUT_MS,
    others: properties,
  };
}

/** Returns a client that uses the network and the clock of this machine. */
export const clientOf = (config: ClientConfig): KafkaClient =>
  new KafkaClient(
    config,
    { network: new NodeNetwork(), clock: new NodeClock(), random: new NodeRandom(), warn: warnOfOutage },
    waitForPropagation,
  );

/** The system properties in KAFKA_OPTS, which the scripts of Apache Kafka's tools pass to Java. */
function systemPropertiesOf(environment: Environment): Properties {
  const options = (environment['KAFKA_OPTS'] ?? '').matchAll(/-D([^=\s]+)=(\S*)/g);
  return new Map([...options].map(([, name = '', value = '']) => [name, value]));
}

/**
 * Resolves the references to `config.providers`, as Java clients do. Also trims all values like Java, because a blank after a
 * password is easily overlooked.
 */
function provided(
  properties: Properties,
  where: string,
  environment: Environment,
  systemProperties: Properties,
): ReadonlyMap<string, string> {
  const source: SettingsSource = { origin: where, values: properties, systemProperties };
  const [{ values } = source] = resolveConfigProviders([source], environment, new NodeFiles(), (setting, warning) => {
    // An unresolved reference would be sent as the password.
    if (SECURITY.test(setting)) throw new Failure(`${where}: ${warning}`, EXIT.misused);
  });
  return new Map([...values].map(([name, value]) => [name, value.replaceAll(/^[\0- ]+|[\0- ]+$/g, '')]));
}

export function addressesOf(servers: string): Address[] {
  const parts = servers
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '');
  if (parts.length === 0) throw new Failure('The list of brokers is empty; write HOST:PORT', EXIT.misused);
  return parts.map((part) => {
    const [, inBrackets, plain = inBrackets, port = DEFAULT_PORT] =
      /^(?:[A-Z][\w-]*:\/\/)?(?:\[([^\]]+)\]|([^\s:/[\]]+))(?::(\d+))?$/i.exec(part) ?? [];
    if (plain === undefined || !(Number(port) >= 1 && Number(port) <= 65535))
      throw new Failure(`${part} is not a broker address; write HOST:PORT`, EXIT.misused);
    return { host: plain, port: Number(port) };
  });
}

export function msOf(properties: Properties, name: string, where: string): number | undefined {
  const text = properties.get(name);
  if (text === undefined) return undefined;
  if (!/^\d+$/.test(text)) throw refused(name, where, 'is not a number of milliseconds');
  return Number(text);
}

function tlsOf(properties: Properties, where: string): TlsCaller {
  requireOwnClasses(TLS_CLASSES, properties, where);
  const terms = termsOf(properties, where);
  requireUsable(terms, where);
  // As in Java, an empty ssl.endpoint.identification.algorithm disables the check of the host name.
  const checksHost = properties.get('ssl.endpoint.identification.algorithm') !== '';
  return { terms, checksHost, isClient: true, failed: () => undefined };
}

/** If a store is given both as text and as a file, uses the text. */
function termsOf(properties: Properties, where: string): TlsTerms {
  const protocols = protocolsOf(properties, where);
  const used = new Map(properties);
  if (used.has('ssl.truststore.certificates')) used.delete('ssl.truststore.location');
  if (used.has('ssl.keystore.key')) used.set(CHAIN, used.get(CHAIN) ?? '').delete('ssl.keystore.location');
  else used.delete(CHAIN);
  try {
    return { ...storedTermsOf(configsOfListener({ explicit: () => used }, ''), new NodeFiles()), protocols };
  } catch (error) {
    throw error instanceof TlsConfigError ? refused(error.setting, where, error.problem) : error;
  }
}

function requireUsable(terms: TlsTerms, where: string): void {
  try {
    contextOf(terms);
  } catch (error) {
    throw refused('ssl.keystore.location', where, `cannot be used: ${getErrorMessage(error)}`);
  }
}

function protocolsOf(properties: Properties, where: string): readonly string[] {
  const protocols = listOfText(properties.get('ssl.enabled.protocols') ?? '');
  const unknown = protocols.find((protocol) => !PROTOCOLS_OF_JAVA.includes(protocol));
  if (unknown !== undefined)
    throw refused('ssl.enabled.protocols', where, `has ${unknown}; there are ${TLS_VERSIONS.join(', ')}`);
  const usable = protocols.filter((protocol) => TLS_VERSIONS.includes(protocol));
  if (usable.length === 0 && protocols.length > 0)
    throw refused('ssl.enabled.protocols', where, `has only ${protocols.join(', ')}; add ${TLS_VERSIONS.join(', ')}`);
  return usable;
}
