/**
 * Finds misspelt names in a client's file that may lead to a less secure connection, or to another
 * cluster.
 */
import { findClosestName } from '../../basics/nearest-name.ts';
import { BROKER_CONFIGS } from '../../wire/generated/configs.ts';

const CONNECTION_CONFIG_PATTERN = /^(?:bootstrap|(?:ssl|sasl|security)[._-])/i;

/** Those that only clients have. Brokers have all others as well. */
const CLIENT_ONLY_CONFIGS = [
  'bootstrap.servers',
  'bootstrap.controllers',
  'security.protocol',
  'sasl.mechanism',
  ...[
    'algorithm',
    'claim.aud',
    'claim.exp.seconds',
    'claim.iss',
    'claim.jti.include',
    'claim.nbf.seconds',
    'claim.sub',
    'file',
    'private.key.file',
    'private.key.passphrase',
    'template.file',
  ].map((name) => `sasl.oauthbearer.assertion.${name}`),
  ...[
    'client.credentials.client.id',
    'client.credentials.client.secret',
    'header.urlencode',
    'jwt.retriever.class',
    'scope',
    'jwt.validator.class',
    'token.endpoint.url',
  ].map((name) => `sasl.oauthbearer.${name}`),
];

/**
 * Returns a warning for each unknown name. Broker configs are valid, because people use the files
 * of brokers for clients.
 */
export function findMisspeltConfigWarnings(
  names: Iterable<string>,
  sourceName: string,
): readonly string[] {
  const connectionConfigNames = [...names].filter((name) => CONNECTION_CONFIG_PATTERN.test(name));
  if (connectionConfigNames.length === 0) return [];

  const knownNames = new Set([
    ...CLIENT_ONLY_CONFIGS,
    ...BROKER_CONFIGS.map(({ name }) => name).filter((name) =>
      CONNECTION_CONFIG_PATTERN.test(name),
    ),
  ]);

  return connectionConfigNames
    .filter((name) => !knownNames.has(name))
    .map((name) => {
      const suggestion = findClosestName(name, knownNames);
      const hint = suggestion === undefined ? '' : `; did you mean ${suggestion}?`;
      return `${name} (${sourceName}) is not a client config and has no effect${hint}`;
    });
}
