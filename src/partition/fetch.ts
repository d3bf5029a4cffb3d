/** Fetches several partitions with shared limits. Returns the available records, or waits until there are enough. */
import type { FetchedData } from './fetch-sessions.ts';
import { type Closable, type Parking, parkFetch } from './parked-fetch.ts';
import { type FetchedPartitions, isUrgent, PartitionsRead, type Reader } from './partition-read.ts';
import type { Replication } from './replication.ts';

export interface FetchOptions
  extends FetchedPartitions,
    Pick<Reader, 'replicaId' | 'replicaEpoch' | 'isReplicaEpochStale' | 'fromAnyReplica' | 'rackClient'> {
  readonly readCommitted: boolean;
  readonly minBytes: number;
  readonly maxWaitMs: number;
  /** If the connection closes while the fetch waits, the fetch is dropped and its promise never settles. */
  readonly connection: Closable;
}

type Results = readonly FetchedData[];
export type ReadPartitions = (options: FetchOptions) => Results | Promise<Results>;

/** Returns a promise only if the fetch reads from a file, gives way or waits. `replication` is undefined on a single node. */
export function fetchPartitions(options: FetchOptions, parking: Parking, replication?: Replication): Results | Promise<Results> {
  const { connection, find, maxWaitMs, minBytes } = options;
  const reader = readerOf(options, replication);
  const answer = (results: Results): Results => counted(results, reader);
  const wait = (results: Results, stale: boolean): Promise<Results> =>
    new Promise((resolve) => {
      // The follower's fetch offset was recorded when its request arrived, and must not be recorded again later.
      const later = reader.replicaId < 0 ? reader : { ...reader, isNoted: true };
      const done = (): void => {
        const all = new PartitionsRead(options, later, parking).results();
        resolve(all instanceof Promise ? all.then(answer) : answer(all));
      };
      parkFetch({ parking, connection, results, stale, find, reader: later, minBytes, maxWaitMs, done });
    });
  const results = new PartitionsRead(options, reader, parking).results();
  if (results instanceof Promise)
    return results.then((later) => (isEnough(later, options, reader) ? answer(later) : wait(later, true)));
  return isEnough(results, options, reader) ? answer(results) : wait(results, false);
}

/** Counts the bytes returned to a follower, for the replication throttle. */
function counted(results: Results, { replicaId, replication }: Reader): Results {
  if (replicaId < 0 || replication === undefined) return results;
  for (const { partition, sizeInBytes } of results) if (sizeInBytes > 0) replication.sent(partition, sizeInBytes);
  return results;
}

function readerOf(options: FetchOptions, replication: Replication | undefined): Reader {
  const { fromAnyReplica, rackClient, readCommitted, replicaId, replicaEpoch, isReplicaEpochStale } = options;
  if (replicaId >= 0)
    return { replicaId, replicaEpoch, isReplicaEpochStale, upTo: 'logEnd', fromAnyReplica: false, replication, isNoted: false };
  const upTo = readCommitted ? 'lastStable' : 'highWatermark';
  return { replicaId, replicaEpoch, upTo, fromAnyReplica, replication, rackClient };
}

function isEnough(results: Results, { maxWaitMs, minBytes }: FetchOptions, reader: Reader): boolean {
  if (maxWaitMs <= 0) return true;
  let bytes = 0;
  for (const result of results) {
    if (isUrgent(result, reader)) return true;
    bytes += result.sizeInBytes;
  }
  return bytes >= minBytes;
}
