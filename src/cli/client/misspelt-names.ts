/** Finds misspelt names in a client's file that may lead to a less secure connection, or to another cluster. */
import { findClosestName } from '../../basics/nearest-name.ts';
import { BROKER_CONFIGS } from '../../wire/generated/configs.ts';

const OF_CONNECTIONS = /^(?:bootstrap|(?:ssl|sasl|security)[._-])/i;

/** Those that only clients have. Brokers have all others as well. */
const OF_CLIENTS = [
  'bootstrap.servers',
  'bootstrap.controllers',
  'security.protocol',
  'sasl.mechanism',
  ...['algorithm', 'claim.aud', 'claim.exp.seconds', 'claim.iss', 'claim.jti.include', 'claim.nbf.seconds', 'claim.sub', 'file']
    .concat('private.key.file', 'private.key.passphrase', 'template.file')
    .map((name) => `sasl.oauthbearer.assertion.${name}`),
  ...['client.credentials.client.id', 'client.credentials.client.secret', 'header.urlencode', 'jwt.retriever.class', 'scope']
    .concat('jwt.validator.class', 'token.endpoint.url')
    .map((name) => `sasl.oauthbearer.${name}`),
];

/** Returns a warning for each unknown name. Broker configs are valid, because people use the files of brokers for clients. */
export function misspeltNames(names: Iterable<string>, where: string): readonly string[] {
  const suspects = [...names].filter((name) => OF_CONNECTIONS.test(name));
  if (suspects.length === 0) return [];
  const known = new Set([...OF_CLIENTS, ...BROKER_CONFIGS.map(({ name }) => name).filter((name) => OF_CONNECTIONS.test(name))]);
  return suspects
    .filter((name) => !known.has(name))
    .map((name) => {
      const nearest = findClosestName(name, known);
      return `${name} (${where}) is not a client config and has no effect${nearest === undefined ? '' : `; did you mean ${nearest}?`}`;
    });
}
