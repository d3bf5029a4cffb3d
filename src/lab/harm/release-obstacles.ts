/**
 * Finds consumers that the broker's release of Kafka keeps from starting: it refuses the version of
 * one of their requests, or lacks their group protocol.
 */
import type { BrokerServices } from '../../api/context.ts';
import { isGroupProtocolEnabled } from '../../api/shared/group-protocols.ts';
import { APIS, type ApiName } from '../../wire/generated/apis.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import { setAndEvictOldest, truncateToLimitMemory } from '../client-errors.ts';
import { extractRequestedResources } from '../requests/requested-resources.ts';
import { createHarm, explainsOnlyTimeouts, formatClient, type Harm } from './harm.ts';
import type { ObservedPeriod, ReleaseObstacles } from './observations.ts';

/** A consumer receives no record without these requests. */
const CONSUMER_APIS: ReadonlySet<ApiName> = new Set([
  'findCoordinator',
  'joinGroup',
  'syncGroup',
  'offsetFetch',
  'offsetForLeaderEpoch',
  'listOffsets',
  'fetch',
]);

/** These requests are frequent or large, and name no group. */
const APIS_WITHOUT_GROUPS: ReadonlySet<ApiName> = new Set(['produce', 'fetch', 'metadata']);

const GROUP_PROTOCOLS = [
  { protocol: 'consumer', api: APIS.consumerGroupHeartbeat, name: 'group.protocol=consumer' },
  { protocol: 'streams', api: APIS.streamsGroupHeartbeat, name: 'group.protocol=streams' },
  { protocol: 'share', api: APIS.shareGroupHeartbeat, name: 'share groups' },
] as const;

const MAX_NAMES = 1000;

export class ReleaseObstacleTracker {
  readonly #refusedClientIds = new Set<string>();
  /** Undefined for a group for which the broker has got more than a lookup. */
  readonly #possibleHarmByGroup = new Map<string, Harm | undefined>();
  #lackingProtocolNames: readonly string[] | undefined;

  recordRefusedVersion({ servedApi, clientId }: ParsedRequestHeader): void {
    if (!CONSUMER_APIS.has(servedApi.name) || this.#refusedClientIds.size >= MAX_NAMES) return;
    this.#refusedClientIds.add(truncateToLimitMemory(clientId));
  }

  /**
   * A client sees in ApiVersions that its group protocol is missing, and stops without a request
   * that the broker could refuse. Its last sign is the lookup of the coordinator.
   */
  recordRequest(header: ParsedRequestHeader, services: BrokerServices): void {
    const { olderRelease: release } = services;
    if (release === undefined || APIS_WITHOUT_GROUPS.has(header.servedApi.name)) return;

    // A release in which a protocol is off may advertise an early version that clients no longer have.
    const protocolNames = (this.#lackingProtocolNames ??= GROUP_PROTOCOLS.filter(
      ({ protocol, api }) =>
        !release.apis.has(api.key) || !isGroupProtocolEnabled(protocol, services),
    ).map(({ name }) => name));
    if (protocolNames.length === 0) return;

    for (const resource of extractRequestedResources(header, services)) {
      if (resource.groupId === undefined) continue;

      const groupId = truncateToLimitMemory(resource.groupId);
      if (header.servedApi.name !== 'findCoordinator') {
        setAndEvictOldest(this.#possibleHarmByGroup, groupId, undefined, MAX_NAMES);
      } else if (!this.#possibleHarmByGroup.has(groupId)) {
        const clientId = truncateToLimitMemory(header.clientId);
        const subject = { clientId, groupId, timeMs: services.clock.now() };
        const harm = describeLackingProtocols(subject, release.name, protocolNames);
        setAndEvictOldest(this.#possibleHarmByGroup, groupId, harm, MAX_NAMES);
      }
    }
  }

  collect(): ReleaseObstacles {
    const entries = [...this.#possibleHarmByGroup];
    return {
      refusedClientIds: [...this.#refusedClientIds],
      possibleHarms: entries.flatMap(([, harm]) => harm ?? []),
      usedGroupIds: entries.flatMap(([groupId, harm]) => (harm === undefined ? groupId : [])),
    };
  }
}

const describeLackingProtocols = (
  subject: { readonly clientId: string; readonly groupId: string; readonly timeMs: number },
  releaseName: string,
  protocolNames: readonly string[],
): Harm =>
  createHarm(subject, {
    kind: 'never-started',
    isCertain: false,
    cause: `${releaseName} may lack the group protocol of ${subject.clientId || 'a client'}`,
    evidence: `${formatClient(subject.clientId)} looked up the coordinator of the group ${subject.groupId}, and never joined. The broker serves no ${protocolNames.join(', and no ')}`,
    remedy: 'If the client is set to one of these, use group.protocol=classic or a later release',
  });

/**
 * Drops the advice to wait longer for clients whose versions were refused, because they would wait
 * forever. Adds the clients that may lack their group protocol, unless other harms say more of them.
 */
export function applyReleaseObstacles(
  harms: readonly Harm[],
  period: ObservedPeriod,
  concurrentPeriods: readonly ObservedPeriod[],
): readonly Harm[] {
  const obstacles = concurrentPeriods.flatMap(({ releaseObstacles }) => releaseObstacles ?? []);
  const refusedClientIds = new Set(obstacles.flatMap((one) => one.refusedClientIds));
  const usedGroupIds = new Set(obstacles.flatMap((one) => one.usedGroupIds));

  // A consumer that assigns its partitions itself may look up a coordinator that it never needs.
  const explainedClientIds = new Set([
    ...refusedClientIds,
    ...harms.flatMap(({ kind, clientIds }) => (kind === 'delayed-response' ? [] : clientIds)),
    ...concurrentPeriods.flatMap(({ fetchingConnections }) =>
      fetchingConnections.map(({ clientId }) => clientId),
    ),
  ]);

  return [
    ...harms.filter(
      (harm) =>
        !explainsOnlyTimeouts(harm) || !harm.clientIds.some((id) => refusedClientIds.has(id)),
    ),
    ...(period.releaseObstacles?.possibleHarms ?? []).filter(
      ({ clientIds, groups }) =>
        !groups.some((groupId) => usedGroupIds.has(groupId)) &&
        !clientIds.some((id) => explainedClientIds.has(id)),
    ),
  ];
}
