/**
 * The environment variables with which commands and fixtures tell an application how to reach its
 * broker.
 */
import type { Environment } from '../basics/environment.ts';
import type { Broker } from './broker.ts';

export const BOOTSTRAP_SERVERS_VARIABLE = 'KAFKA_BOOTSTRAP_SERVERS';

export type KafkaAddresses = Pick<Broker, 'bootstrapServers'> &
  Partial<Pick<Broker, 'ca' | 'caFile' | 'controlUrl' | 'controlToken' | 'schemaRegistryUrl'>>;

export const isVariableName = (name: string): boolean => /^[^=\s\0]+$/.test(name);

/**
 * Returns a copy of `environment` with the variables for the broker's address, login, registry and
 * control interface. Each name in `addressVariables` gets the bootstrap servers.
 */
export function buildClientVariables(
  broker: KafkaAddresses,
  addressVariables: readonly string[],
  users: Readonly<Record<string, string>> | undefined,
  environment: Environment = {},
): Environment {
  return {
    // This comes before `environment`, so that a SCHEMA_REGISTRY_URL that the user has set takes
    // precedence.
    ...buildRegistryVariables(broker),
    ...environment,
    ...Object.fromEntries(addressVariables.map((name) => [name, broker.bootstrapServers])),
    ...buildLoginVariables(broker, users),
    ...buildControlVariables(broker),
  };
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
}: KafkaAddresses): Record<string, string | undefined> =>
  controlUrl === undefined
    ? {}
    : { BLUMFELD_CONTROL: controlUrl, BLUMFELD_CONTROL_TOKEN: controlToken };

const buildRegistryVariables = ({ schemaRegistryUrl }: KafkaAddresses): Record<string, string> =>
  schemaRegistryUrl === undefined ? {} : { SCHEMA_REGISTRY_URL: schemaRegistryUrl };
