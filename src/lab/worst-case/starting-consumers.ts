/**
 * A former end offset is the worst case for a client that checks a write. But it is the best case
 * for a consumer that starts at the end, which then gets a record that it would otherwise skip. So
 * such a consumer gets the true end. It is known by its requests for a partition: OffsetFetch, and
 * then ListOffsets.
 */
import type { Partitions } from '../../partition/partitions.ts';
import type { Clock } from '../../world/clock.ts';
import { setAndEvictOldest, truncateToLimitMemory } from '../client-errors.ts';
import { type RequestedResource, toPartitionSubject } from './delays.ts';
import type { PendingSteps } from './pending-steps.ts';

/** A later ListOffsets request is no part of the consumer's start. */
const MAX_START_DURATION_MS = 10_000;

const toConsumerKey = (resource: RequestedResource): string =>
  [resource.clientId, resource.topic ?? ''].map((name) => truncateToLimitMemory(name)).join(' ');

export class StartingConsumers {
  readonly #clock: Clock;
  readonly #pendingSteps: PendingSteps;
  /** By client id and topic. */
  readonly #offsetFetchMsByConsumer = new Map<string, number>();

  constructor(clock: Clock, pendingSteps: PendingSteps) {
    this.#clock = clock;
    this.#pendingSteps = pendingSteps;
  }

  /** Returns a promise if the request has to wait for the true end. */
  prepareRequest(
    resources: readonly RequestedResource[],
    partitions: Partitions,
  ): Promise<void> | undefined {
    const api = resources[0]?.api;
    if (api === 'offsetFetch' || api === 'fetch') {
      for (const key of new Set(resources.map(toConsumerKey))) {
        if (api === 'fetch') this.#offsetFetchMsByConsumer.delete(key);
        else setAndEvictOldest(this.#offsetFetchMsByConsumer, key, this.#clock.monotonic());
      }
    }
    if (api !== 'listOffsets') return undefined;

    const startingResources = resources.filter((resource) => this.#isStarting(resource));
    if (startingResources.length === 0) return undefined;
    return revealRecords(this.#pendingSteps, startingResources, partitions);
  }

  #isStarting(resource: RequestedResource): boolean {
    // This delay exists for consumers that start without OffsetFetch, and so cannot be known.
    if (this.#pendingSteps.isSelected('list-offsets')) return true;

    const offsetFetchMs = this.#offsetFetchMsByConsumer.get(toConsumerKey(resource)) ?? -Infinity;
    return this.#clock.monotonic() - offsetFetchMs < MAX_START_DURATION_MS;
  }
}

/** Ends the delays that hide the written records of these partitions. */
export async function revealRecords(
  pendingSteps: PendingSteps,
  resources: readonly RequestedResource[],
  partitions: Partitions,
): Promise<void> {
  for (const resource of resources) {
    const partitionName = toPartitionSubject(resource) ?? '';

    // Otherwise the end of this delay begins another one, for the records written meanwhile.
    const resume = pendingSteps.suspend();
    pendingSteps.find('high-watermark', partitionName)?.end();
    resume();

    const markersStep = pendingSteps.find('markers', partitionName);
    if (markersStep === undefined) continue;
    markersStep.end();
    // The coordinator has waited for this promise for longer, so it appends its markers first.
    await markersStep.whenElapsed;

    const partition = partitions.find(resource.topic ?? '', resource.partition ?? -1);
    if (partition?.isLeader !== true) continue;
    await new Promise((resolve) => partition.onWritten(partition.log.logEndOffset, resolve));
  }
}
