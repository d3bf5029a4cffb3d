/**
 * Fetches several partitions with shared limits. Returns the available records, or waits until
 * there are enough.
 */
import type { FetchedData } from './fetch-sessions.ts';
import {
  type ClosableConnection,
  type DelayedFetchScheduler,
  startDelayedFetch,
} from './delayed-fetch.ts';
import {
  type MultiPartitionReadRequest,
  needsImmediateResponse,
  MultiPartitionRead,
  type FetcherInfo,
} from './partition-read.ts';
import type { Replication } from './replication.ts';

export interface FetchOptions
  extends MultiPartitionReadRequest,
    Pick<
      FetcherInfo,
      | 'replicaId'
      | 'replicaEpoch'
      | 'isReplicaEpochStale'
      | 'canReadFromAnyReplica'
      | 'rackAwareConsumer'
    > {
  readonly readCommitted: boolean;
  readonly minBytes: number;
  readonly maxWaitMs: number;
  /**
   * If the connection closes while the fetch waits, the fetch is dropped and its promise never
   * settles.
   */
  readonly connection: ClosableConnection;
}

type FetchResults = readonly FetchedData[];

export type FetchPartitionsFunction = (
  options: FetchOptions,
) => FetchResults | Promise<FetchResults>;

/**
 * Returns a promise only if the fetch reads from a file, yields to the event loop or waits.
 * `replication` is undefined on a single node.
 */
export function fetchPartitions(
  options: FetchOptions,
  scheduler: DelayedFetchScheduler,
  replication?: Replication,
): FetchResults | Promise<FetchResults> {
  const { connection, findPartition, maxWaitMs, minBytes } = options;
  const fetcher = buildFetcherInfo(options, replication);
  const completeFetch = (results: FetchResults): FetchResults =>
    recordReplicationBytes(results, fetcher);

  const waitForMoreData = (
    results: FetchResults,
    areResultsStale: boolean,
  ): Promise<FetchResults> =>
    new Promise((resolve) => {
      // Later reads must not record the follower's fetch offset again, because the first read has
      // recorded it when the request arrived.
      const delayedFetcher =
        fetcher.replicaId < 0 ? fetcher : { ...fetcher, isFetchOffsetRecorded: true };

      const onReady = (): void => {
        const finalResults = new MultiPartitionRead(options, delayedFetcher, scheduler).readAll();
        if (finalResults instanceof Promise) resolve(finalResults.then(completeFetch));
        else resolve(completeFetch(finalResults));
      };

      startDelayedFetch({
        scheduler,
        connection,
        results,
        areResultsStale,
        findPartition,
        fetcher: delayedFetcher,
        minBytes,
        maxWaitMs,
        onReady,
      });
    });

  const results = new MultiPartitionRead(options, fetcher, scheduler).readAll();
  if (results instanceof Promise) {
    return results.then((asyncResults) =>
      canRespondNow(asyncResults, options, fetcher)
        ? completeFetch(asyncResults)
        : waitForMoreData(asyncResults, true),
    );
  }

  return canRespondNow(results, options, fetcher)
    ? completeFetch(results)
    : waitForMoreData(results, false);
}

/** Counts the bytes returned to a follower, for the replication throttle. */
function recordReplicationBytes(
  results: FetchResults,
  { replicaId, replication }: FetcherInfo,
): FetchResults {
  if (replicaId < 0 || replication === undefined) return results;

  for (const { partition, sizeInBytes } of results) {
    if (sizeInBytes > 0) replication.recordSentBytes(partition, sizeInBytes);
  }
  return results;
}

function buildFetcherInfo(
  options: FetchOptions,
  replication: Replication | undefined,
): FetcherInfo {
  const {
    canReadFromAnyReplica,
    rackAwareConsumer,
    readCommitted,
    replicaId,
    replicaEpoch,
    isReplicaEpochStale,
  } = options;

  // Followers read beyond the high watermark, which advances only when they have the records.
  if (replicaId >= 0) {
    return {
      replicaId,
      replicaEpoch,
      isReplicaEpochStale,
      readBound: 'logEnd',
      canReadFromAnyReplica: false,
      replication,
      isFetchOffsetRecorded: false,
    };
  }

  const readBound = readCommitted ? 'lastStable' : 'highWatermark';
  return {
    replicaId,
    replicaEpoch,
    readBound,
    canReadFromAnyReplica,
    replication,
    rackAwareConsumer,
  };
}

function canRespondNow(
  results: FetchResults,
  { maxWaitMs, minBytes }: FetchOptions,
  fetcher: FetcherInfo,
): boolean {
  if (maxWaitMs <= 0) return true;

  let totalBytes = 0;
  for (const result of results) {
    if (needsImmediateResponse(result, fetcher)) return true;
    totalBytes += result.sizeInBytes;
  }
  return totalBytes >= minBytes;
}
