/** Follows the new records of partitions. */
import type { Clock } from '../../world/clock.ts';
import { ChangeSignal } from '../change-signal.ts';
import { Slices } from '../../world/slices.ts';
import { memoryOf } from './answer-memory.ts';
import { endOf, type Found, type Isolation, type ReadablePartition, recordsIn } from './records.ts';

/** Grants amounts below an equal share in full, and shares the rest equally. */
export function sharesOf(wanted: readonly number[], most: number): readonly number[] {
  const shares = wanted.map(() => 0);
  let left = most;
  let others = wanted.length;
  for (const [index, amount] of [...wanted.entries()].sort(([, a], [, b]) => a - b)) {
    const share = Math.min(amount, Math.floor(left / others--));
    shares[index] = share;
    left -= share;
  }
  return shares;
}

/** A batch of `foundLater` ends when its records need this much memory. */
const MAX_FOUND_BYTES = 8 * 1024 * 1024;

export interface FoundBatch {
  readonly found: readonly Found[];
  readonly skipped: number;
  readonly workMs: number;
}

/** Partitions whose new records `foundLater` yields. */
export interface Followed {
  readonly clock: Pick<Clock, 'monotonic' | 'endOfTurn'>;
  readonly partitions: readonly ReadablePartition[];
  /** Wakes `changes` after each new record, until the returned function is called. */
  watch(changes: ChangeSignal): () => void;
  /** If the topic was replaced since the last call, watches its new partitions, and returns their first offsets. */
  successors?(changes: ChangeSignal): Map<ReadablePartition, number> | undefined;
}

export interface FollowOptions {
  /** The first offset in each partition. Default: only new records. */
  readonly from?: number | undefined;
  /** By partition: without `from`, the records from this offset on count as new, even if they are already readable. */
  readonly latestStarts?: ReadonlyMap<number, number> | undefined;
  readonly isolation?: Isolation | undefined;
  /** The maximum number of records in a batch. If there are more new records, the batch contains the newest ones. */
  readonly most?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Yields new records. The first batch is empty, and shows that all records written from now on will follow. Records that
 * exceed the memory of a batch follow in the next one.
 */
export async function* foundLater(followed: Followed, options: FollowOptions): AsyncGenerator<FoundBatch> {
  const { clock, partitions, watch } = followed;
  const { isolation = 'read_committed', signal, from, most = Number.POSITIVE_INFINITY } = options;
  const firstNew = (each: ReadablePartition): number =>
    Math.min(endOf(each, isolation), options.latestStarts?.get(each.index) ?? Number.POSITIVE_INFINITY);
  let nextOffsets = new Map(partitions.map((each) => [each, from ?? firstNew(each)] as const));
  const pace = new Slices(clock, { areItemsLarge: true });
  const changes = new ChangeSignal(signal);
  const unwatch = watch(changes);
  // The reader may stop without asking for another batch.
  signal?.addEventListener('abort', unwatch, { once: true });
  try {
    yield { found: [], skipped: 0, workMs: 0 };
    while (signal?.aborted !== true) {
      changes.reset();
      nextOffsets = followed.successors?.(changes) ?? nextOffsets;
      const found: Found[] = [];
      let skipped = 0;
      let bytes = 0;
      const startedMs = clock.monotonic();
      const fresh = [...nextOffsets].flatMap(([partition, offset]) => {
        const to = partition.isLeader ? endOf(partition, isolation) : offset;
        return to > offset ? [{ partition, offset, to }] : [];
      });
      const shares = sharesOf(
        fresh.map(({ offset, to }) => to - offset),
        most,
      );
      for (const [index, { partition, offset, to }] of fresh.entries()) {
        const first = to - (shares[index] ?? 0);
        skipped += first - offset;
        nextOffsets.set(partition, to);
        for await (const one of whileLed(partition, recordsIn(partition, { from: first, to }, isolation, pace))) {
          found.push(one);
          bytes += memoryOf(one.record);
          if (bytes < MAX_FOUND_BYTES) continue;
          // Moves the partition to the end, so that it does not starve the others.
          nextOffsets.delete(partition);
          nextOffsets.set(partition, one.record.offset + 1);
          break;
        }
        if (bytes >= MAX_FOUND_BYTES) break;
      }
      if (found.length > 0 || skipped > 0) yield { found, skipped, workMs: clock.monotonic() - startedMs };
      else await changes.changed();
    }
  } finally {
    unwatch();
  }
}

/** A reset may delete the partition while it is being read. */
async function* whileLed(partition: ReadablePartition, records: AsyncIterable<Found>): AsyncGenerator<Found> {
  try {
    yield* records;
  } catch (error) {
    if (partition.isLeader) throw error;
  }
}
