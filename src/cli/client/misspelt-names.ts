/**
 * Finds misspelt names in a client's file that may lead to a less secure connection, or to another
 * cluster.
 */
import { findClosestName } from '../../basics/nearest-name.ts';
import { BROKER_CONFIGS } from '../../wire/generated/configs.ts';
import type { ConfigWarningHandler } from '../../config/config-problem.ts';

const CONNECTION_CONFIG_PATTERN = /^(?:bootstrap|(?:ssl|sasl|security)[._-])/i;

/**
 * The connection configs that only clients have. All other valid names are taken from the broker
 * configs.
 */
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
 * Warns about each name that looks like a connection config but is unknown. Broker configs count as
 * known, because people use the files of brokers for clients.
 */
export function warnAboutMisspeltConfigs(
  names: Iterable<string>,
  sourceName: string,
  warn: ConfigWarningHandler,
): void {
  const connectionConfigNames = [...names].filter((name) => CONNECTION_CONFIG_PATTERN.test(name));
  if (connectionConfigNames.length === 0) return;

  const knownNames = new Set([
    ...CLIENT_ONLY_CONFIGS,
    ...BROKER_CONFIGS.map(({ name }) => name).filter((name) =>
      CONNECTION_CONFIG_PATTERN.test(name),
    ),
  ]);

  for (const name of connectionConfigNames) {
    if (knownNames.has(name)) continue;

    const suggestion = findClosestName(name, knownNames);
    const hint = suggestion === undefined ? '' : `; did you mean ${suggestion}?`;
    const reason = `is not a client config and has no effect${hint}`;
    warn(`${name} (${sourceName}) ${reason}`, {
      configName: name,
      description: `${name} ${reason}`,
    });
  }
}
