/**
 * Sends a follower's requests to its leader. The cluster's metadata.version determines their
 * versions (KIP-584).
 */
import type { Peer } from '../client/connections/peer.ts';
import { ConnectionFailure } from '../client/connections/connection-failure.ts';
import type { Partition } from '../partition/partition.ts';
import type { LeaderEndPoint } from '../partition/replica-fetcher.ts';
import type { ApiTypes } from '../wire/generated/apis.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { FetchResponse } from '../wire/generated/fetch.ts';
import { EARLIEST_LOCAL_TIMESTAMP, LATEST_TIMESTAMP } from '../wire/list-offsets-timestamp.ts';
import type { Clock } from '../world/clock.ts';
import { startDelay } from '../world/pause.ts';

export interface RemoteLeaderOptions {
  readonly peer: Peer;
  readonly clock: Clock;
  readonly nodeId: number;
  /** The request versions that the cluster's metadata.version determines. */
  getRequestVersions(): { readonly fetchRequest: number; readonly listOffsetRequest: number };
  readonly backoffMs: number;
}

export class RemoteLeader implements LeaderEndPoint {
  readonly #options: RemoteLeaderOptions;
  /**
   * Aborts the current requests and their backoff. `interrupt` replaces it, so that later requests
   * can run.
   */
  #interruption = new AbortController();

  constructor(options: RemoteLeaderOptions) {
    this.#options = options;
  }

  fetch(request: ApiTypes['fetch']['requestDraft']): Promise<FetchResponse | undefined> {
    const version = this.#options.getRequestVersions().fetchRequest;
    return this.#requestWithBackoff((signal) =>
      this.#options.peer.request('fetch', request, { version, signal }),
    );
  }

  interrupt(): void {
    // Abort in addition to disconnecting, because a request may still be waiting for its
    // connection.
    this.#interruption.abort();
    this.#interruption = new AbortController();
    this.#options.peer.disconnect();
  }

  async fetchOffsetRange(
    partition: Partition,
  ): Promise<{ readonly startOffset: number; readonly endOffset: number } | undefined> {
    const startOffset = await this.#fetchOffset(partition, EARLIEST_LOCAL_TIMESTAMP);
    if (startOffset === undefined) return undefined;

    const endOffset = await this.#fetchOffset(partition, LATEST_TIMESTAMP);
    return endOffset === undefined ? undefined : { startOffset, endOffset };
  }

  async #fetchOffset(partition: Partition, timestamp: number): Promise<number | undefined> {
    const version = this.#options.getRequestVersions().listOffsetRequest;
    const requestedPartition = {
      partitionIndex: partition.index,
      currentLeaderEpoch: partition.leaderEpoch,
      timestamp,
    };
    const request = {
      replicaId: this.#options.nodeId,
      topics: [{ name: partition.topic, partitions: [requestedPartition] }],
    };

    const response = await this.#requestWithBackoff((signal) =>
      this.#options.peer.request('listOffsets', request, { version, signal }),
    );
    const partitionData = response?.topics[0]?.partitions[0];
    return partitionData?.errorCode === ErrorCode.NONE ? Number(partitionData.offset) : undefined;
  }

  async #requestWithBackoff<T>(send: (signal: AbortSignal) => Promise<T>): Promise<T | undefined> {
    const { signal } = this.#interruption;
    try {
      return await send(signal);
    } catch (error) {
      if (signal.aborted) return undefined;
      if (!(error instanceof ConnectionFailure)) throw error;

      await startDelay(this.#options.clock, this.#options.backoffMs, signal).promise;
      return undefined;
    }
  }
}
