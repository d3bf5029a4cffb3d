/**
 * Parses `--dependency`, which names the environment variable with the address of a service such as
 * a database. `prove` puts a TCP forwarder before that service, so that it can cut connections. The
 * application gets its usual value of the variable, such as a URL with a login, with only the host
 * and port replaced. Error messages never show that value, because it may contain a password.
 */
import type { Environment } from '../../basics/environment.ts';
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import type { NetworkAddress } from '../../prove/running/forwarder.ts';
import { HIDDEN_TEXT } from './passwords.ts';

const MAX_PORT = 65_535;

const DEFAULT_PORT_BY_SCHEME: ReadonlyMap<string, string> = new Map([
  ['postgres', '5432'],
  ['postgresql', '5432'],
  ['mysql', '3306'],
  ['mariadb', '3306'],
  ['sqlserver', '1433'],
  ['redis', '6379'],
  ['rediss', '6379'],
  ['valkey', '6379'],
  ['mongodb', '27017'],
  ['amqp', '5672'],
  ['http', '80'],
  ['https', '443'],
]);

const FLAG_PATTERN = /^([A-Za-z_][\w.]*)(?:,([A-Za-z_][\w.]*))?(?:=(.*))?$/s;
const ADDRESS_SOURCE = String.raw`(?<host>\[[\da-f:.]+\]|[\w.-]+)(?::(?<port>\d+))?`;

/**
 * The forms of connection strings. Each pattern captures the text before the address (`prefix`),
 * the host and the port.
 */
const ADDRESS_PATTERNS = [
  // The driver of MySQL for Go: user:password@tcp(host:port)/database
  String.raw`^(?<prefix>(?:.*@)?tcp\()${ADDRESS_SOURCE}(?=\))`,
  // A JDBC URL has its login after the address, so an @ there does not end a login.
  String.raw`^(?<prefix>jdbc:(?<scheme>\w+)[\w:]*:@?//)${ADDRESS_SOURCE}(?=$|[/?;])`,
  // In other URLs, the login ends at the last @ before the parameters, because people do not always
  // escape an @ in their password.
  String.raw`^(?<prefix>(?<scheme>\w+)[\w+:-]*://(?:(?:(?!\?\w+=).)*@)?)${ADDRESS_SOURCE}(?=(?:[/;][^@?]*)?(?:$|\?\w+=))`,
  String.raw`^(?<prefix>)${ADDRESS_SOURCE}(?=$|,\w+=)`,
].map((source) => new RegExp(source, 'i'));

/**
 * Match the host and port in strings of keywords, as libpq and ADO.NET write them: `host=db
 * port=5432`, `Host=db;Port=5432`.
 */
const HOST_KEYWORD_PATTERN = /(?<=(?:^|[\s;])(?:host|server)=)[\w.-]+(?=$|[\s;])/i;
const PORT_KEYWORD_PATTERN = /(?<=(?:^|[\s;])port=)\d+(?=$|[\s;])/i;

export interface DependencyOption {
  /**
   * The name of the dependency's variable, or the names for its host and its port, joined by a
   * comma.
   */
  readonly name: string;
  readonly serviceAddress: NetworkAddress;
  /** The variables with the service's real address, instead of that of the forwarder. */
  readonly directVariables: Environment;
  buildForwardedVariables(address: NetworkAddress): Environment;
}

interface AddressInValue {
  readonly host: string | undefined;
  readonly port: string | undefined;
  replaceAddress(address: NetworkAddress): string;
}

/**
 * Parses the values of `--dependency`. For an invalid one, throws an Error whose message is one
 * sentence.
 */
export function parseDependencies(
  texts: readonly string[],
  environment: Environment,
): DependencyOption[] {
  const dependencies = texts.map((text) => parseDependency(text.trim(), environment));
  const variables = dependencies.flatMap(({ name }) => name.split(','));
  const repeatedVariable = variables.find((name, index) => variables.indexOf(name) < index);
  if (repeatedVariable === undefined) return dependencies;
  throw new Error(
    `--dependency names ${repeatedVariable} twice; give each service its own variable`,
  );
}

function parseDependency(text: string, environment: Environment): DependencyOption {
  const [, variable, portVariable, givenValue] = FLAG_PATTERN.exec(text) ?? [];
  if (variable === undefined) {
    throw new Error(
      '--dependency must begin with the name of a variable, as in --dependency DATABASE_URL or --dependency REDIS=localhost:6379',
    );
  }

  const variables = portVariable === undefined ? [variable] : [variable, portVariable];
  const name = variables.join();
  const readVariable = (variableName: string): string => {
    const variableValue = environment[variableName]?.trim();
    if (variableValue) return variableValue;
    throw new Error(
      `--dependency ${name}: ${variableName} is not set; export it, or pass --dependency ${name}=HOST:PORT`,
    );
  };

  const value = givenValue ?? variables.map(readVariable).join(':');
  const { host, port, replaceAddress } = findAddress(value);
  if (host === undefined || !(Number(port) >= 1 && Number(port) <= MAX_PORT)) {
    throw new Error(
      `--dependency ${name}: its value must have one host and its TCP port, as in localhost:5432 or postgres://app@localhost:5432/shop; ` +
        'if they are in two variables, name both: --dependency PGHOST,PGPORT',
    );
  }

  const serviceAddress = { host: host.replaceAll(/[[\]]/g, ''), port: Number(port) };
  const buildVariables = (address: NetworkAddress): Environment =>
    portVariable === undefined
      ? { [variable]: replaceAddress(address) }
      : { [variable]: address.host, [portVariable]: String(address.port) };
  return {
    name,
    serviceAddress,
    directVariables:
      portVariable === undefined ? { [variable]: value } : buildVariables(serviceAddress),
    buildForwardedVariables: buildVariables,
  };
}

function findAddress(value: string): AddressInValue {
  if (/^\d+$/.test(value)) {
    return { host: 'localhost', port: value, replaceAddress: ({ port }) => String(port) };
  }

  const match = ADDRESS_PATTERNS.map((pattern) => pattern.exec(value)).find(Boolean);
  if (match?.groups === undefined) {
    return {
      host: HOST_KEYWORD_PATTERN.exec(value)?.[0],
      port: PORT_KEYWORD_PATTERN.exec(value)?.[0],
      replaceAddress: ({ host, port }) =>
        value.replace(HOST_KEYWORD_PATTERN, host).replace(PORT_KEYWORD_PATTERN, String(port)),
    };
  }

  const { prefix = '', scheme = '', host, port } = match.groups;
  return {
    // Refuse a `+srv` URL. Its client looks up other hosts in DNS, so replacing this one would not
    // forward the connections.
    host: prefix.includes('+srv://') ? undefined : host,
    port: port ?? DEFAULT_PORT_BY_SCHEME.get(scheme.toLowerCase()),
    replaceAddress: (address) =>
      `${prefix}${formatHostAndPort(address)}${value.slice(match[0].length)}`,
  };
}

/**
 * Prepares a value of `--dependency` for a printed command: replaces an address that may contain a
 * login with a placeholder. The address is not simply dropped: with only the name, the flag would
 * read the environment, and `--between` might empty another database.
 */
export function toPrintableDependencyFlag(text: string): string {
  const [name = '', ...valueParts] = text.split('=');
  return /@|=|\?/.test(valueParts.join('=')) ? `${name}=${HIDDEN_TEXT}` : text;
}
