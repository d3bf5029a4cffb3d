/**
 * ListOffsets, version 0: returns the offsets at which segments begin, the latest first, and the
 * end of the log. A client finds the segment that was written before a timestamp in this way.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type {
  ListOffsetsRequest as OlderListOffsetsRequest,
  ListOffsetsResponseDraft,
} from '../../wire/generated/older/list-offsets.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import type { RequestContext, Handler, Partition, Reply, Request } from '../context.ts';
import { findHostedPartitionOrError } from '../shared/hosted-partition.ts';
import { CONSUMER_REPLICA_ID, DEBUGGING_REPLICA_ID } from '../../wire/special-values.ts';

type OlderPartitionRequest = OlderListOffsetsRequest['topics'][number]['partitions'][number];

export function handleOlderListOffsets(
  request: Request<'listOffsets'>,
  context: RequestContext,
  _handler: Handler<'listOffsets'>,
): Reply<'listOffsets'> {
  const { replicaId, topics } = request as OlderListOffsetsRequest;
  const canReadPastHighWatermark =
    replicaId !== CONSUMER_REPLICA_ID && replicaId !== DEBUGGING_REPLICA_ID;

  const response: ListOffsetsResponseDraft = {
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map((partitionRequest) => {
        const { partitionIndex } = partitionRequest;
        const partition = findHostedPartitionOrError(name, partitionIndex, context);
        if (typeof partition === 'number') return { partitionIndex, errorCode: partition };

        // Version 0 has no leader epoch, so the check gets -1.
        const errorCode =
          replicaId === DEBUGGING_REPLICA_ID ? ErrorCode.NONE : partition.checkLeader(-1);
        if (errorCode !== ErrorCode.NONE) return { partitionIndex, errorCode };

        const oldStyleOffsets = listSegmentOffsetsBefore(
          partitionRequest,
          partition,
          canReadPastHighWatermark,
          context.clock.now(),
        );
        return { partitionIndex, errorCode, oldStyleOffsets };
      }),
    })),
  };
  return response;
}

function countSegmentsBefore(
  timestamp: number,
  segments: readonly { readonly modifiedMs: number }[],
): number {
  if (timestamp === LATEST_TIMESTAMP) return segments.length;
  if (timestamp === EARLIEST_TIMESTAMP) return 1;
  return segments.findLastIndex(({ modifiedMs }) => modifiedMs <= timestamp) + 1;
}

function listSegmentOffsetsBefore(
  { timestamp, maxNumOffsets }: OlderPartitionRequest,
  { log }: Partition,
  canReadPastHighWatermark: boolean,
  nowMs: number,
): number[] {
  const segments = log.segmentList();
  const segmentStarts = segments.map((segment) => ({
    offset: Math.max(segment.baseOffset, log.logStartOffset),
    modifiedMs: segment.getLastModifiedMs(),
  }));
  if ((segments.at(-1)?.size ?? 0) > 0) {
    segmentStarts.push({ offset: log.logEndOffset, modifiedMs: nowMs });
  }

  const matchingCount = countSegmentsBefore(Number(timestamp), segmentStarts);
  const offsets = segmentStarts
    .slice(Math.max(0, matchingCount - maxNumOffsets), matchingCount)
    .map(({ offset }) => offset)
    .sort((a, b) => b - a);

  const { highWatermark } = log;
  if (canReadPastHighWatermark || !offsets.some((offset) => offset > highWatermark)) return offsets;
  return [highWatermark, ...offsets.filter((offset) => offset <= highWatermark)];
}
