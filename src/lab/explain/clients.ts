/** Finds problems of connected clients: ACLs, quotas and wrong advertised addresses. */
import type { Group } from '../../admin/group-kinds.ts';
import type { Kafka } from '../../client/kafka.ts';
import { topicsOf } from '../../client/metadata.ts';
import { AclOperation } from '../../wire/acl.ts';
import type { Quota } from '../../machine/quota/quota-limits.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { hostAndPort } from '../../basics/host-and-port.ts';
import { textOfPrincipal } from '../../wire/principal.ts';
import type { ClientConnection, RunningBroker } from '../broker-access.ts';
import { type Action, type Cause, some } from '../../inspect/explain/cause.ts';
import { allowing, commandAllowing, TYPES } from '../../inspect/explain/rights.ts';
import { hostOf } from './members.ts';
import { missingTopic } from '../../inspect/explain/topic.ts';

/** Finds principals of open connections that may not read any of these resources. */
export function deniedTo(
  what: keyof typeof TYPES,
  names: readonly string[],
  { services: { authorizer }, connections }: RunningBroker,
  concerns: (connection: ClientConnection) => boolean = () => true,
): readonly Cause[] {
  if (names.length === 0 || authorizer === undefined || authorizer.allowsAll) return [];
  const question = { request: 'Fetch', kind: 'question' } as const;
  const denied = [...connections()].filter(
    (one) => concerns(one) && authorizer.allowed(one.requester, AclOperation.READ, TYPES[what], [...names], question).size === 0,
  );
  const [first] = new Set(denied.map(({ requester }) => textOfPrincipal(requester.principal)));
  if (first === undefined) return [];
  const who = some([...new Set(denied.map(({ requester }) => textOfPrincipal(requester.principal)))]);
  return [
    {
      basis: 'seen',
      cause: `${who} may not read the ${what} ${some(names)}`,
      evidence: `It is connected, and no ACL allows it READ on the ${what}`,
      remedy: commandAllowing(first, what, names[0] ?? ''),
      action: allowing(first, what, names[0] ?? ''),
    },
  ];
}

/** Finds clients that need the group, or any topic, and may not read it. Other clients may have no permission on purpose. */
export function deniedClients(groupId: string, running: RunningBroker): readonly Cause[] {
  const causesOf = (what: keyof typeof TYPES, name: string): readonly Cause[] =>
    deniedTo(what, [name], running, ({ denied }) => denied?.resourceType === TYPES[what] && denied.name === name);
  const denied = [...running.connections()].flatMap((one) => one.denied ?? []);
  const topics = denied.filter(({ resourceType }) => resourceType === TYPES.topic).map(({ name }) => name);
  return [...causesOf('group', groupId), ...[...new Set(topics)].flatMap((topic) => causesOf('topic', topic))];
}

/** Finds topics that connected clients need and that do not exist. Some clients join a group only once its topics exist. */
export async function missingTopics({ connections }: RunningBroker, kafka: Kafka): Promise<readonly Cause[]> {
  const missing = new Set([...connections()].flatMap(({ missingTopic: name }) => name ?? []));
  if (missing.size === 0) return [];
  const topics = await topicsOf(kafka);
  for (const { name } of topics) missing.delete(name);
  return [...missing].map((name) => missingTopic(name, topics));
}

/** Clients send these requests to their bootstrap servers, and most others only to advertised addresses. */
const BOOTSTRAP_APIS: ReadonlySet<ApiName | undefined> = new Set([
  undefined,
  'apiVersions',
  'saslHandshake',
  'saslAuthenticate',
  'metadata',
  'describeCluster',
  'findCoordinator',
  'initProducerId',
  'getTelemetrySubscriptions',
  'pushTelemetry',
]);

/** Finds clients that cannot reach the advertised address, and therefore send no requests after those for metadata. */
export function unreachableAddress({ services, connections }: RunningBroker): readonly Cause[] {
  const open = [...connections()];
  const arrived = new Set(open.filter(({ api }) => !BOOTSTRAP_APIS.has(api)).map(({ remoteHost }) => remoteHost));
  const isReached = ({ host, port }: { readonly host: string; readonly port: number }): boolean =>
    open.some(({ localHost, localPort }) => localPort === port && (host === localHost || host === 'localhost'));
  for (const connection of open) {
    const endpoint = services.endpointOf(services.nodeId, connection);
    if (endpoint === undefined || arrived.has(connection.remoteHost) || isReached(endpoint)) continue;
    return [
      {
        basis: 'seen',
        cause: `A client has not connected to the advertised address ${hostAndPort(endpoint)}`,
        evidence: `It is connected to ${connection.localHost}:${connection.localPort}, and requests only metadata`,
        remedy:
          'Set advertised.listeners to an address that clients can reach, or remove it: then each client gets the address that it connected to',
      },
    ];
  }
  return [];
}

export function throttled({ members }: Group, { services: { quotas }, connections }: RunningBroker): readonly Cause[] {
  if (!quotas.areSet) return [];
  const isMember = (clientId: string, host: string): boolean =>
    members.some((member) => member.clientId === clientId && hostOf(member) === host);
  const held = [...connections()].find((one) => one.throttledMs > 0 && isMember(one.clientId, one.remoteHost));
  if (held === undefined) return [];
  const { clientId, requester, throttledMs } = held;
  const client = { user: requester.principal.name, clientId };
  const limits = Object.entries({ consumer_byte_rate: quotas.fetch, request_percentage: quotas.request }).flatMap(
    ([name, { limits: all }]) => {
      const quota = all.quotaOf(client);
      return quota === undefined ? [] : [{ name, ...quota }];
    },
  );
  return [
    {
      basis: 'seen',
      cause: `A quota slows ${clientId || client.user} down`,
      evidence: `Its connection is throttled for another ${Math.ceil(throttledMs)} ms because of ${some(limits.map(({ name, limit }) => `${name}=${limit}`))}`,
      remedy: 'Raise the quota with kafka-configs --alter --add-config, for its user or client id',
      ...(limits[0] && { action: removing(limits[0]) }),
    },
  ];
}

function removing({ name, limit, user, clientId }: Quota & { readonly name: string }): Action {
  const parts = Object.entries({ user, 'client id': clientId }).filter(([, value]) => value !== undefined);
  const whose = parts.map(([type, value]) => (value === null ? `the default ${type}` : `${type} ${value}`)).join(', ');
  return {
    label: `Remove ${name}`,
    effect: `Removes the quota ${name}=${limit} of ${whose}.`,
    method: 'PUT',
    path: 'quotas',
    body: {
      entity: {
        user,
        clientId,
      },
      remove: [name],
    },
  };
}
