/**
 * The environment variables with which commands and fixtures tell an application how to reach its
 * broker.
 */
import type { Environment } from '../basics/environment.ts';
import { namesOtherMachine } from '../basics/other-machine.ts';
import { selectLoginMechanism } from '../wire/scram-names.ts';
import type { Broker } from './broker.ts';

export const BOOTSTRAP_SERVERS_VARIABLE = 'KAFKA_BOOTSTRAP_SERVERS';

/** These describe the connection to the brokers of KAFKA_BOOTSTRAP_SERVERS. */
export const LOGIN_VARIABLES = {
  securityProtocol: 'KAFKA_SECURITY_PROTOCOL',
  caFile: 'KAFKA_SSL_CA_LOCATION',
  mechanism: 'KAFKA_SASL_MECHANISM',
  user: 'KAFKA_SASL_USERNAME',
  password: 'KAFKA_SASL_PASSWORD',
} as const;

export const REGISTRY_VARIABLES = [
  'SCHEMA_REGISTRY_URL',
  'BLUMFELD_SCHEMA_REGISTRY',
  'SPRING_KAFKA_PROPERTIES_SCHEMA_REGISTRY_URL',
] as const;

export type KafkaAddresses = Pick<Broker, 'bootstrapServers'> &
  Partial<Pick<Broker, 'ca' | 'caFile' | 'controlUrl' | 'controlToken' | 'schemaRegistryUrl'>>;

/** The variables in which applications and Blumfeld's commands commonly find each server. */
const KNOWN_VARIABLES_BY_ADDRESS = [
  [
    'bootstrapServers',
    [
      BOOTSTRAP_SERVERS_VARIABLE,
      'KAFKA_BOOTSTRAP_SERVER',
      'KAFKA_BROKERS',
      'KAFKA_BROKER',
      'BOOTSTRAP_SERVERS',
      'SPRING_KAFKA_BOOTSTRAP_SERVERS',
    ],
  ],
  ['schemaRegistryUrl', REGISTRY_VARIABLES],
  ['controlUrl', ['BLUMFELD_CONTROL']],
] as const;

export const isVariableName = (name: string): boolean => /^[^=\s\0]+$/.test(name);

/** The last words of variables in which programs look for code or settings. */
const PROGRAM_VARIABLE_PATTERN =
  /^(?:LD_|DYLD_|GIT_|NPM_CONFIG_|PIP_|UV_|CARGO_)|(?:PATH|HOME|ROOT|DIRS?|FILE|LIB|ENV|CONFIG|STARTUP|OPTS?|OPTIONS|FLAGS|SHELL|COMSPEC|COMMAND|CMD|EDITOR|PAGER|CERTS?|BUNDLE|PROXY)$|^(?:CC|CXX|MAKE)$/i;
/** The files of released projects may have any such name, and still have to open. */
const KAFKA_VARIABLE_PATTERN = /kafka|broker|bootstrap|servers/i;

/**
 * Checks a name in `env` of `blumfeld.json`. A clone can have a file with the name of an address. In
 * a variable such as PATH, BASH_ENV or LD_PRELOAD, the address would run it.
 */
export function findVariableNameProblem(name: string): string | undefined {
  if (!/^[a-z_][\w.-]*$/i.test(name)) {
    return `write the name of a variable, such as KAFKA_BROKERS, not ${JSON.stringify(name)}`;
  }
  return PROGRAM_VARIABLE_PATTERN.test(name) && !KAFKA_VARIABLE_PATTERN.test(name)
    ? `${name} tells programs what to run or to trust, so a file that comes with a clone cannot set it; pass it with --env`
    : undefined;
}

/**
 * Returns the variables for the broker's address, login, registry and control interface, and those
 * that replace other machines in the inherited `environment`. Each name in `addressVariables` gets
 * the bootstrap servers. A variable whose value is undefined has to be removed.
 */
export function buildClientVariables(
  broker: KafkaAddresses,
  addressVariables: readonly string[],
  users: Readonly<Record<string, string>> | undefined,
  environment: Environment,
): Environment {
  return {
    ...buildRegistryVariables(broker),
    ...replaceKnownVariables(broker, environment, namesOtherMachine),
    ...Object.fromEntries(addressVariables.map((name) => [name, broker.bootstrapServers])),
    ...buildLoginVariables(broker, users),
    ...buildControlVariables(broker),
  };
}

/**
 * Returns new values for the known variables that are set. A shell often has those of staging, or of
 * the broker for development, whose topics and subjects the tests would then change.
 */
export function replaceKnownVariables(
  broker: KafkaAddresses,
  environment: Environment,
  isReplaced: (value: string) => boolean = (value) => value !== '',
): Environment {
  const variables: Environment = Object.fromEntries(
    KNOWN_VARIABLES_BY_ADDRESS.flatMap(([address, names]) =>
      names
        .filter((name) => isReplaced(environment[name] ?? ''))
        .map((name) => [name, broker[address]]),
    ),
  );

  // A CA or a login belongs to the address that it came with.
  const staleNames = [
    ...('BLUMFELD_SCHEMA_REGISTRY' in variables ? ['BLUMFELD_SCHEMA_REGISTRY_CA'] : []),
    ...(BOOTSTRAP_SERVERS_VARIABLE in variables ? Object.values(LOGIN_VARIABLES) : []),
  ];
  return { ...variables, ...Object.fromEntries(staleNames.map((name) => [name, undefined])) };
}

/**
 * Environment variables for a secured broker: its CA certificate, which Node.js reads from a
 * variable of its own, and the first user.
 */
function buildLoginVariables(
  { ca, caFile }: KafkaAddresses,
  users: Readonly<Record<string, string>> = {},
): Record<string, string> {
  const [user] = Object.entries(users);
  if (ca === undefined && user === undefined) return {};

  const transport = ca === undefined ? 'PLAINTEXT' : 'SSL';
  const connectionVariables = {
    [LOGIN_VARIABLES.securityProtocol]: user === undefined ? transport : `SASL_${transport}`,
    ...(caFile !== undefined && { [LOGIN_VARIABLES.caFile]: caFile, NODE_EXTRA_CA_CERTS: caFile }),
  };
  if (user === undefined) return connectionVariables;

  const [username, password] = user;
  return {
    ...connectionVariables,
    [LOGIN_VARIABLES.mechanism]: selectLoginMechanism(username),
    [LOGIN_VARIABLES.user]: username,
    [LOGIN_VARIABLES.password]: password,
  };
}

const buildControlVariables = ({
  controlUrl,
  controlToken,
}: KafkaAddresses): Record<string, string | undefined> =>
  controlUrl === undefined
    ? {}
    : { BLUMFELD_CONTROL: controlUrl, BLUMFELD_CONTROL_TOKEN: controlToken };

const buildRegistryVariables = ({ schemaRegistryUrl }: KafkaAddresses): Record<string, string> =>
  schemaRegistryUrl === undefined ? {} : { SCHEMA_REGISTRY_URL: schemaRegistryUrl };
