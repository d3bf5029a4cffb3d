/**
 * Appends the batches of a Produce request in their order, without blocking other clients. A large
 * batch waits for its validation in a worker thread. A batch waits for the next turn of the event
 * loop if earlier batches have used up the time slice. A batch that a producer has resent may wait
 * until its earlier batches are read from the log. Most requests do not wait, and get no promise.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import {
  hasEnoughItemsToYield,
  yieldToEventLoopFairly,
  ClockTimeSlicer,
} from '../../world/slices.ts';
import type {
  AppendResult,
  RequestContext,
  Partition,
  PartitionAppendOptions,
  PrevalidationResult,
  Request,
} from '../context.ts';
import { type ProducePartitionResponse, buildProduceError } from './produce-responses.ts';

type AppendWait =
  | { readonly kind: 'nextEventLoopTurn' }
  | { readonly kind: 'pendingRead'; readonly pendingRead: Promise<void> }
  | {
      readonly kind: 'workerValidation';
      readonly partition: Partition;
      readonly records: Buffer;
      /** An additional check of each record, such as the validation of schema ids. */
      readonly recordCheck: PartitionAppendOptions['recordCheck'];
    };

/**
 * The result of an append, or what it has to wait for. An attempt that has to wait has changed
 * nothing, and is repeated afterwards.
 */
export type AppendAttempt<T> = { readonly kind: 'done'; readonly result: T } | AppendWait;

export interface QueuedBatch {
  readonly data: Request<'produce'>['topicData'][number]['partitionData'][number];
  /**
   * The result of validating the batch in the worker thread. The batch is validated there again if
   * the config of its topic has changed meanwhile.
   */
  prevalidated: PrevalidationResult | undefined;
  response: ProducePartitionResponse | undefined;
}

interface BatchQueue {
  readonly context: RequestContext;
  readonly batches: readonly QueuedBatch[];
}

type BatchAppender<Q extends BatchQueue> = (
  batch: Q['batches'][number],
  queue: Q,
) => AppendAttempt<ProducePartitionResponse>;

const WAIT_FOR_NEXT_TURN: AppendWait = { kind: 'nextEventLoopTurn' };
const THREAD_ENDED_MESSAGE = 'The thread that validates large batches has ended';
/**
 * Each batch counts twice against the time slice, because its write at the end of the event loop's
 * turn takes about as long as its append.
 */
const WORK_ITEMS_PER_BATCH = 2;
/**
 * This time slice is longer than that of other handlers, because consecutive Produce requests share
 * a write only if they append in the same turn of the event loop.
 */
const DEFAULT_TIME_SLICE = { sliceMs: 50 };
const MANY_PARTITIONS_TIME_SLICE = { sliceMs: 10 };

export const toCompletedAttempt = <T>(result: T): AppendAttempt<T> => ({ kind: 'done', result });

export function tryAppend(
  partition: Partition,
  records: Buffer,
  options: PartitionAppendOptions,
): AppendAttempt<AppendResult> {
  const pendingRead = partition.isLeader
    ? partition.log.loadEarlierProducerBatches(records)
    : undefined;
  if (pendingRead !== undefined) return { kind: 'pendingRead', pendingRead };

  try {
    return toCompletedAttempt(partition.append(records, options));
  } catch (error) {
    if (options.eventLoopBudget?.isLargeBatchError(error) !== true) throw error;
    return { kind: 'workerValidation', partition, records, recordCheck: options.recordCheck };
  }
}

/**
 * Yields before the appends if a request has thousands of partitions, because decoding it has
 * already taken a whole time slice.
 */
export function yieldIfManyBatches({ batches, context }: BatchQueue): Promise<void> | undefined {
  return hasEnoughItemsToYield(context.clock, batches.length)
    ? context.partitions.trackPendingWork(yieldToEventLoopFairly(context.clock))
    : undefined;
}

/**
 * Calls `append` for each batch in order, and stores the result in the batch's `response`. Returns
 * a promise only if a batch has to wait.
 */
export function appendInOrder<Q extends BatchQueue>(
  queue: Q,
  append: BatchAppender<Q>,
): Promise<void> | undefined {
  const pendingAppends = appendFromIndex(0, queue, append);
  return pendingAppends && queue.context.partitions.trackPendingWork(pendingAppends);
}

function appendFromIndex<Q extends BatchQueue>(
  firstIndex: number,
  queue: Q,
  append: BatchAppender<Q>,
): Promise<void> | undefined {
  const { batches, context } = queue;
  const { eventLoopBudget } = context.connection;
  const sliceOptions = hasEnoughItemsToYield(context.clock, batches.length)
    ? MANY_PARTITIONS_TIME_SLICE
    : DEFAULT_TIME_SLICE;

  let timeSlicer: ClockTimeSlicer | undefined;
  for (let batchIndex = firstIndex; batchIndex < batches.length; batchIndex++) {
    const batch = batches[batchIndex] as QueuedBatch;
    let shouldYield = eventLoopBudget?.isExhausted === true;
    if (!shouldYield && batchIndex > firstIndex) {
      timeSlicer ??= new ClockTimeSlicer(context.clock, sliceOptions);
      shouldYield = timeSlicer.shouldYield(WORK_ITEMS_PER_BATCH);
    }

    const attempt = shouldYield ? WAIT_FOR_NEXT_TURN : append(batch, queue);
    eventLoopBudget?.resetAfterTurn(context.clock);
    if (attempt.kind !== 'done') return appendAfterWait(attempt, batchIndex, queue, append);

    batch.response = attempt.result;
    batch.prevalidated = undefined;
  }

  return undefined;
}

async function appendAfterWait<Q extends BatchQueue>(
  wait: AppendWait,
  batchIndex: number,
  queue: Q,
  append: BatchAppender<Q>,
): Promise<void> {
  const { clock, connection } = queue.context;
  const batch = queue.batches[batchIndex] as QueuedBatch;

  if (wait.kind === 'nextEventLoopTurn') {
    await yieldToEventLoopFairly(clock);
  } else if (wait.kind === 'pendingRead') {
    await wait.pendingRead;
  } else {
    const { partition, records, recordCheck } = wait;
    batch.prevalidated = await partition.log.prevalidate(records, {
      leaderEpoch: partition.leaderEpoch,
      origin: 'client',
      recordCheck,
    });
    if (batch.prevalidated === undefined) {
      // The worker thread has ended without a result. Nothing is known to be wrong with the batch,
      // so it gets an error that clients retry.
      batch.response = buildProduceError(
        batch.data.index,
        ErrorCode.NOT_ENOUGH_REPLICAS,
        THREAD_ENDED_MESSAGE,
      );
    }
  }

  connection.eventLoopBudget?.reset();
  const nextIndex = batch.response === undefined ? batchIndex : batchIndex + 1;
  return appendFromIndex(nextIndex, queue, append);
}
