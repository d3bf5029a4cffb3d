/**
 * Selects the replica from which a consumer should read (KIP-392): the replica in the consumer's
 * rack that has caught up the most. The consumer reads from the leader if the leader is in the same
 * rack, or if no replica is.
 *
 * Source: Apache Kafka's ReplicaManager.findPreferredReadReplica and RackAwareReplicaSelector.
 */
import type { Partition } from './partition.ts';

export interface RackAwareClient {
  /** The consumer's client.rack. */
  readonly rackId: string;
  /** Whether the broker has an address that the client can use. */
  isReachable(brokerId: number): boolean;
}

/**
 * Returns the broker from which the consumer should read. Undefined if it should read from the
 * leader, which is this broker.
 */
export function selectPreferredReadReplica(
  partition: Partition,
  fetchOffset: number,
  client: RackAwareClient,
  rackOf: (brokerId: number) => string | null,
): number | undefined {
  const { followers, isr, leaderId } = partition;
  if (followers === undefined || rackOf(leaderId) === client.rackId) return undefined;

  let bestReplica:
    | { readonly id: number; readonly endOffset: number; readonly caughtUpMs: number }
    | undefined;
  for (const [id, { endOffset, startOffset, lastCaughtUpMs }] of followers) {
    // Only in-sync replicas are selected. A lagging replica would send the consumer back to the
    // leader again and again.
    const canServe = isr.includes(id) && startOffset <= fetchOffset && fetchOffset <= endOffset;
    if (!canServe || rackOf(id) !== client.rackId || !client.isReachable(id)) continue;

    // The highest end offset wins. Ties go to the latest catch-up time, then to the highest id.
    const comparison =
      bestReplica &&
      (endOffset - bestReplica.endOffset ||
        lastCaughtUpMs - bestReplica.caughtUpMs ||
        id - bestReplica.id);
    if (comparison === undefined || comparison > 0) {
      bestReplica = { id, endOffset, caughtUpMs: lastCaughtUpMs };
    }
  }

  return bestReplica?.id;
}
