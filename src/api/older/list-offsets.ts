/**
 * ListOffsets, version 0: returns the offsets at which segments begin, the latest first, and the end of the log. A client finds
 * the segment that was written before a timestamp in this way.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type {
  ListOffsetsRequest as OlderListOffsetsRequest,
  ListOffsetsResponseDraft,
} from '../../wire/generated/older/list-offsets.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import type { Context, Handler, Partition, Reply, Request } from '../context.ts';
import { hostedPartition } from '../shared/hosted-partition.ts';
import { CONSUMER, DEBUGGING_CONSUMER } from '../../wire/special-values.ts';

type Wanted = OlderListOffsetsRequest['topics'][number]['partitions'][number];

export function olderListOffsets(
  request: Request<'listOffsets'>,
  context: Context,
  _handler: Handler<'listOffsets'>,
): Reply<'listOffsets'> {
  const { replicaId, topics } = request as OlderListOffsetsRequest;
  const seesAll = replicaId !== CONSUMER && replicaId !== DEBUGGING_CONSUMER;
  const answer: ListOffsetsResponseDraft = {
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map((wanted) => {
        const { partitionIndex } = wanted;
        const partition = hostedPartition(name, partitionIndex, context);
        if (typeof partition === 'number') return { partitionIndex, errorCode: partition };
        const errorCode = replicaId === DEBUGGING_CONSUMER ? ErrorCode.NONE : partition.checkLeader(-1);
        if (errorCode !== ErrorCode.NONE) return { partitionIndex, errorCode };
        return { partitionIndex, errorCode, oldStyleOffsets: offsetsBefore(wanted, partition, seesAll, context.clock.now()) };
      }),
    })),
  };
  return answer;
}

function offsetsBefore({ timestamp, maxNumOffsets }: Wanted, { log }: Partition, seesAll: boolean, nowMs: number): number[] {
  const segments = log.segmentList();
  const starts = segments.map((segment) => ({
    offset: Math.max(segment.baseOffset, log.logStartOffset),
    modifiedMs: segment.modifiedMs(),
  }));
  if ((segments.at(-1)?.size ?? 0) > 0) starts.push({ offset: log.logEndOffset, modifiedMs: nowMs });
  const time = Number(timestamp);
  const count =
    time === LATEST_TIMESTAMP
      ? starts.length
      : time === EARLIEST_TIMESTAMP
        ? 1
        : starts.findLastIndex(({ modifiedMs }) => modifiedMs <= time) + 1;
  const offsets = starts
    .slice(Math.max(0, count - maxNumOffsets), count)
    .map(({ offset }) => offset)
    .sort((a, b) => b - a);
  const { highWatermark } = log;
  if (seesAll || !offsets.some((offset) => offset > highWatermark)) return offsets;
  return [highWatermark, ...offsets.filter((offset) => offset <= highWatermark)];
}
