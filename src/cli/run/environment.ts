/**
 * The environment variables with which `blumfeld run` and `blumfeld prove` tell a command how to
 * reach its broker.
 */
import { resolve } from 'node:path';
import type { Environment } from '../../basics/environment.ts';
import type { Broker } from '../../library/broker.ts';
import { isProfilePath } from '../../library/like-option.ts';
import type { RunOptions } from './options.ts';

/** A running broker or cluster. */
export type RunningKafka = Pick<
  Broker,
  | 'bootstrapServers'
  | 'ca'
  | 'caFile'
  | 'controlUrl'
  | 'controlToken'
  | 'schemaRegistryUrl'
  | 'stop'
>;

/** Adds the variables to those of this process. */
export function buildCommandEnvironment(
  broker: RunningKafka,
  { addressVariables, broker: { users } }: Pick<RunOptions, 'addressVariables' | 'broker'>,
  environment: Environment,
): Environment {
  return {
    // A registry that the user has already chosen keeps its address.
    ...buildRegistryVariables(broker),
    ...environment,
    ...Object.fromEntries(addressVariables.map((name) => [name, broker.bootstrapServers])),
    ...buildLoginVariables(broker, users),
    ...buildControlVariables(broker),
  };
}

/** The variables for the brokers that the command's fixtures start. */
export function buildFixtureVariables(
  { broker: { like, worstCase } }: RunOptions,
  runDirectory: string,
): Environment {
  // `undefined` removes an inherited variable that a flag has turned off.
  return {
    // Build tools run tests in the directories of their modules.
    BLUMFELD_LIKE: isProfilePath(like) ? resolve(like) : like,
    BLUMFELD_WORST_CASE: worstCase?.toString(),
    BLUMFELD_RUN_DIR: runDirectory,
  };
}

/**
 * Environment variables for a secured broker: its CA certificate, which Node.js reads from a
 * variable of its own, and the first user.
 */
function buildLoginVariables(
  { ca, caFile }: RunningKafka,
  users: Readonly<Record<string, string>> = {},
): Record<string, string> {
  const [user] = Object.entries(users);
  if (ca === undefined && user === undefined) return {};

  const transport = ca === undefined ? 'PLAINTEXT' : 'SSL';
  const connectionVariables = {
    KAFKA_SECURITY_PROTOCOL: user === undefined ? transport : `SASL_${transport}`,
    ...(caFile === undefined ? {} : { KAFKA_SSL_CA_LOCATION: caFile, NODE_EXTRA_CA_CERTS: caFile }),
  };
  if (user === undefined) return connectionVariables;

  const [username, password] = user;
  return {
    ...connectionVariables,
    KAFKA_SASL_MECHANISM: 'SCRAM-SHA-512',
    KAFKA_SASL_USERNAME: username,
    KAFKA_SASL_PASSWORD: password,
  };
}

const buildControlVariables = ({
  controlUrl,
  controlToken,
}: RunningKafka): Record<string, string | undefined> =>
  controlUrl === undefined
    ? {}
    : { BLUMFELD_CONTROL: controlUrl, BLUMFELD_CONTROL_TOKEN: controlToken };

const buildRegistryVariables = ({ schemaRegistryUrl }: RunningKafka): Record<string, string> =>
  schemaRegistryUrl === undefined ? {} : { SCHEMA_REGISTRY_URL: schemaRegistryUrl };
