/**
 * Gives the clients that outlive a reset or a restore the responses from which they recover.
 *
 * The first reset or restore installs this layer around the dispatch. `former-members.ts` answers group requests,
 * `former-positions.ts` answers Fetch and ListOffsets, and `former-topic-ids.ts` translates the ids of former topics.
 * Transactional ids and schema ids are stored again (`former-producers.ts`, `former-schemas.ts`). These layers get no more rules
 * for single clients, because `clear` is the way for clients that stay connected.
 */
import type { Group } from '../../admin/group-kinds.ts';
import type { DispatchMiddleware } from '../../api/dispatching.ts';
import type { Clock } from '../../world/clock.ts';
import type { ClientConnection, RunningBroker } from '../broker-access.ts';
import { formerMembers } from './former-members.ts';
import { formerPositions } from './former-positions.ts';
import { formerTopicIds } from './former-topic-ids.ts';
import { endsAtReset } from './replacing.ts';
import { awaitingRecords, keyOf, membershipsOf, type Survivor, survivorAt, type Survivors } from './survivors.ts';

interface Recovery {
  survivors: Survivors;
  layers: readonly DispatchMiddleware[];
}

const recoveries = new WeakMap<RunningBroker['services'], Recovery>();

/**
 * Call this function before requests are held, so that the recovery also applies to held requests. Call the function that it
 * returns when the new topics exist, with the groups that existed before.
 */
export function prepareRecovery(running: RunningBroker, clock: Clock): (groups: readonly Group[]) => void {
  const recovery = recoveries.get(running.services) ?? startRecovery(running, clock);
  recovery.survivors.isOver = true;
  // The deletion of the topics completes these requests.
  const fetching = new Set(Array.from(running.connections()).filter(isFetching));
  return (groups) => {
    const byClient = new Map<string, Survivor>();
    for (const connection of running.connections()) {
      const { clientId, id, requester } = connection;
      if (connection.api === undefined) continue;
      const before = survivorAt(recovery.survivors, clientId, connection);
      const client = { clientId, host: requester.host };
      const key = keyOf(clientId, client.host);
      const survivor = byClient.get(key) ?? {
        ...client,
        memberships: membershipsOf(client, groups, before),
        connections: new Map(),
      };
      byClient.set(key, survivor);
      const former = before?.connections.get(id);
      const wasFetching =
        fetching.has(connection) || isFetching(connection) || (former?.wasFetching === true && !former.hasFetched);
      survivor.connections.set(id, { connection, wasFetching, hasFetched: false });
    }
    // kafka-go closes a connection after an error, and may not have opened the next one yet.
    for (const connection of [...fetching, ...Array.from(recovery.survivors.byClient.values()).flatMap(awaitingRecords)]) {
      if (!connection.closed) continue;
      const survivor = byClient.get(keyOf(connection.clientId, connection.requester.host));
      survivor?.connections.set(connection.id, { connection, wasFetching: true, hasFetched: false });
    }
    recovery.survivors = { running, clock, byClient, isOver: false };
    recovery.layers = [formerMembers(recovery.survivors), formerPositions(recovery.survivors)];
    startShareGroupsAtReset(recovery.survivors, groups);
  };
}

/** A share group has its position in the broker, and gets it when a member first fetches. */
function startShareGroupsAtReset({ running: { services }, byClient }: Survivors, groups: readonly Group[]): void {
  const awaited = Array.from(byClient.values()).flatMap(({ memberships }) => memberships);
  const outliving = [...groups.filter(({ members }) => members.length > 0), ...awaited];
  const groupIds = new Set(outliving.filter(({ type }) => type === 'share').map(({ groupId }) => groupId));
  services.partitions.getEndOffsetAtReset = (groupId, partition) =>
    groupIds.has(groupId) ? Math.max(partition.log.logStartOffset, endsAtReset(services)?.get(partition) ?? 0) : undefined;
}

const isFetching = (connection: ClientConnection): boolean => connection.isFetching || connection.api === 'fetch';

/** A broker gets these layers only once, however often it is reset. */
function startRecovery(running: RunningBroker, clock: Clock): Recovery {
  const recovery: Recovery = { survivors: { running, clock, byClient: new Map(), isOver: false }, layers: [] };
  recoveries.set(running.services, recovery);
  running.intercept((next) => (head, connection, isLate) => {
    if (survivorAt(recovery.survivors, head.clientId, connection) === undefined) return next(head, connection, isLate);
    return recovery.layers.reduce((inner, layer) => layer(inner), next)(head, connection, isLate);
  });
  running.intercept(formerTopicIds(running), true);
  return recovery;
}
