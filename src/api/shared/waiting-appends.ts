/**
 * Appends the batches of a Produce request in their order, without blocking other clients. A batch waits for a worker thread if
 * it is large. It waits for its turn if earlier batches have used up the slice. A repeated batch may wait for a read of the log.
 * Most requests never wait, and get no promise.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { fillsSlice, giveWay, Slices } from '../../world/slices.ts';
import type { AppendResult, Context, Partition, PartitionAppend, Prevalidated, Request } from '../context.ts';
import { type Answer, refused } from './produce-answers.ts';

type Wait =
  | { readonly kind: 'turn' }
  | { readonly kind: 'read'; readonly reading: Promise<void> }
  | {
      readonly kind: 'thread';
      readonly partition: Partition;
      readonly records: Buffer;
      readonly recordCheck: PartitionAppend['recordCheck'];
    };

/** An attempt that has to wait has changed nothing, and is repeated afterwards. */
export type Attempt<T> = { readonly kind: 'done'; readonly result: T } | Wait;

export interface QueuedBatch {
  readonly data: Request<'produce'>['topicData'][number]['partitionData'][number];
  /** The result of the worker thread. The batch goes there again if the config of its topic has changed meanwhile. */
  prevalidated: Prevalidated | undefined;
  answer: Answer | undefined;
}

interface Queue {
  readonly context: Context;
  readonly batches: readonly QueuedBatch[];
}

type Append<Q extends Queue> = (batch: Q['batches'][number], queue: Q) => Attempt<Answer>;

const TURN: Wait = { kind: 'turn' };
const THREAD_ENDED = 'The thread that validates large batches has ended';
/** The write at the end of the turn takes about as long as the append. */
const ITEMS_PER_BATCH = 2;
/** Longer than usual, because consecutive requests share their writes only if they append in one turn. */
const SLICE = { sliceMs: 50 };
const WIDE_SLICE = { sliceMs: 10 };

export const done = <T>(result: T): Attempt<T> => ({ kind: 'done', result });

export function tryAppend(partition: Partition, records: Buffer, options: PartitionAppend): Attempt<AppendResult> {
  const reading = partition.isLeader ? partition.log.readEarlierBatches(records) : undefined;
  if (reading !== undefined) return { kind: 'read', reading };
  try {
    return done(partition.append(records, options));
  } catch (error) {
    if (options.loopWork?.gaveUpWith(error) !== true) throw error;
    return { kind: 'thread', partition, records, recordCheck: options.recordCheck };
  }
}

/** The decoding of a request for thousands of partitions takes a slice by itself. */
export function restIfWide({ batches, context }: Queue): Promise<void> | undefined {
  return fillsSlice(context.clock, batches.length) ? context.partitions.track(giveWay(context.clock)) : undefined;
}

/** Gives each batch its answer. */
export function appendInOrder<Q extends Queue>(queue: Q, append: Append<Q>): Promise<void> | undefined {
  const rest = appendFrom(0, queue, append);
  return rest && queue.context.partitions.track(rest);
}

function appendFrom<Q extends Queue>(first: number, queue: Q, append: Append<Q>): Promise<void> | undefined {
  const { batches, context } = queue;
  const { loopWork } = context.connection;
  const slice = fillsSlice(context.clock, batches.length) ? WIDE_SLICE : SLICE;
  let pace: Slices | undefined;
  for (let at = first; at < batches.length; at++) {
    const batch = batches[at] as QueuedBatch;
    const isDue = loopWork?.isDue === true || (at > first && (pace ??= new Slices(context.clock, slice)).isDue(ITEMS_PER_BATCH));
    const attempt = isDue ? TURN : append(batch, queue);
    loopWork?.resetAfterTurn(context.clock);
    if (attempt.kind !== 'done') return appendAfter(attempt, at, queue, append);
    batch.answer = attempt.result;
    batch.prevalidated = undefined;
  }
  return undefined;
}

async function appendAfter<Q extends Queue>(wait: Wait, at: number, queue: Q, append: Append<Q>): Promise<void> {
  const { clock, connection } = queue.context;
  const batch = queue.batches[at] as QueuedBatch;
  if (wait.kind === 'turn') {
    await giveWay(clock);
  } else if (wait.kind === 'read') {
    await wait.reading;
  } else {
    const { partition, records, recordCheck } = wait;
    batch.prevalidated = await partition.log.prevalidate(records, {
      leaderEpoch: partition.leaderEpoch,
      origin: 'client',
      recordCheck,
    });
    if (batch.prevalidated === undefined) batch.answer = refused(batch.data.index, ErrorCode.NOT_ENOUGH_REPLICAS, THREAD_ENDED);
  }
  connection.loopWork?.reset();
  return appendFrom(batch.answer === undefined ? at : at + 1, queue, append);
}
