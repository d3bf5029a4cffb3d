/**
 * DeleteRecords, versions 0 to 2 (KIP-107): raises the log start offset. -1 stands for the high
 * watermark.
 *
 * - An offset above the high watermark or below 0 gets OFFSET_OUT_OF_RANGE. An offset below the log
 *   start offset changes nothing.
 * - A topic whose only cleanup policy is compact gets POLICY_VIOLATION. An internal topic gets
 *   INVALID_TOPIC_EXCEPTION.
 * - The response is sent once all live replicas start at the offset. If that takes longer than
 *   timeoutMs, the error is REQUEST_TIMED_OUT.
 * - The low watermark is the lowest log start offset among the live replicas.
 */
import { mapStepwise } from '../basics/stepwise.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { RequestContext, Partition, Response } from './context.ts';
import { findHostedPartitionOrError } from './shared/hosted-partition.ts';
import { mergeDuplicateTopics } from './shared/merged-topics.ts';
import { createTimeSlicedHandler } from './shared/time-sliced-handler.ts';

export const deleteRecords = createTimeSlicedHandler<'deleteRecords'>(function* (request, context) {
  const pendingDeletions: Promise<void>[] = [];
  const topics = [];
  const requestedTopics = mergeDuplicateTopics(
    request.topics,
    'partitions',
    ({ partitionIndex }) => partitionIndex,
  );

  for (const { name, partitions } of requestedTopics) {
    const partitionResults = yield* mapStepwise(partitions, ({ partitionIndex, offset }) =>
      deletePartitionRecords(
        name,
        partitionIndex,
        Number(offset),
        request.timeoutMs,
        context,
        pendingDeletions,
      ),
    );
    topics.push({ name, partitions: partitionResults });
  }

  const response = { throttleTimeMs: 0, topics };
  return pendingDeletions.length === 0
    ? response
    : Promise.all(pendingDeletions).then(() => response);
});

type MutablePartitionResult = {
  -readonly [K in keyof DeleteRecordsPartitionResult]: DeleteRecordsPartitionResult[K];
};

type DeleteRecordsPartitionResult =
  Response<'deleteRecords'>['topics'][number]['partitions'][number];

function deletePartitionRecords(
  topic: string,
  partitionIndex: number,
  offset: number,
  timeoutMs: number,
  context: RequestContext,
  pendingDeletions: Promise<void>[],
): MutablePartitionResult {
  const partition = findHostedPartitionOrError(topic, partitionIndex, context);
  if (typeof partition === 'number') {
    return { partitionIndex, lowWatermark: -1, errorCode: partition };
  }

  // Coordinators rebuild their state from the internal topics, so deleting records there would lose
  // committed offsets and transactions.
  const errorCode = partition.isInternal
    ? ErrorCode.INVALID_TOPIC_EXCEPTION
    : partition.deleteRecordsBefore(offset);
  if (errorCode !== ErrorCode.NONE) return { partitionIndex, lowWatermark: -1, errorCode };

  const result: MutablePartitionResult = {
    partitionIndex,
    lowWatermark: partition.lowWatermark,
    errorCode,
  };

  // Respond only when the live followers have deleted the records as well. Otherwise the records
  // could reappear when one of them becomes the leader.
  const startOffset = offset < 0 ? partition.log.logStartOffset : offset;
  if (partition.lowWatermark < startOffset) {
    pendingDeletions.push(waitForLowWatermark(partition, startOffset, timeoutMs, context, result));
  }
  return result;
}

/**
 * Resolves when all live replicas start at `startOffset`, or when the wait fails. In that case,
 * `result` contains the error.
 */
function waitForLowWatermark(
  partition: Partition,
  startOffset: number,
  timeoutMs: number,
  context: RequestContext,
  result: MutablePartitionResult,
): Promise<void> {
  return new Promise((resolve) => {
    let isFinished = false;
    const finish = (error: ErrorCode): void => {
      if (isFinished) return;
      isFinished = true;
      deadline.cancel();

      result.errorCode = error;
      result.lowWatermark = error === ErrorCode.NONE ? partition.lowWatermark : -1;
      resolve();
    };

    const deadline = context.partitions.deadlines.after(timeoutMs, () =>
      finish(ErrorCode.REQUEST_TIMED_OUT),
    );
    partition.onTrimmed(startOffset, finish);
  });
}
