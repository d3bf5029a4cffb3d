/**
 * DeleteRecords, versions 0 to 2 (KIP-107): raises the log start offset. -1 stands for the high watermark.
 *
 * - An offset above the high watermark or below 0 gets OFFSET_OUT_OF_RANGE. An offset below the log start offset changes nothing.
 * - A topic whose only cleanup policy is compact gets POLICY_VIOLATION. An internal topic gets INVALID_TOPIC_EXCEPTION.
 * - The response is sent once all live replicas start at the offset. If that takes longer than timeoutMs, the error is
 *   REQUEST_TIMED_OUT.
 * - The low watermark is the lowest log start offset among the live replicas.
 */
import { mapped } from '../basics/stepwise.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Context, Partition, Response } from './context.ts';
import { hostedPartition } from './shared/hosted-partition.ts';
import { mergedTopics } from './shared/merged-topics.ts';
import { sliced } from './shared/sliced.ts';

export const deleteRecords = sliced<'deleteRecords'>(function* (request, context) {
  const waiting: Promise<void>[] = [];
  const topics = [];
  for (const { name, partitions } of mergedTopics(request.topics, 'partitions', ({ partitionIndex }) => partitionIndex)) {
    const answers = yield* mapped(partitions, ({ partitionIndex, offset }) =>
      deleteBefore(name, partitionIndex, Number(offset), request.timeoutMs, context, waiting),
    );
    topics.push({ name, partitions: answers });
  }
  const answer = { throttleTimeMs: 0, topics };
  return waiting.length === 0 ? answer : Promise.all(waiting).then(() => answer);
});

type Answer = { -readonly [K in keyof Result]: Result[K] };
type Result = Response<'deleteRecords'>['topics'][number]['partitions'][number];

function deleteBefore(
  topic: string,
  partitionIndex: number,
  offset: number,
  timeoutMs: number,
  context: Context,
  waiting: Promise<void>[],
): Answer {
  const partition = hostedPartition(topic, partitionIndex, context);
  if (typeof partition === 'number') return { partitionIndex, lowWatermark: -1, errorCode: partition };
  const errorCode = partition.isInternal ? ErrorCode.INVALID_TOPIC_EXCEPTION : partition.deleteRecordsBefore(offset);
  if (errorCode !== ErrorCode.NONE) return { partitionIndex, lowWatermark: -1, errorCode };
  const answer: Answer = { partitionIndex, lowWatermark: partition.lowWatermark, errorCode };
  const startOffset = offset < 0 ? partition.log.logStartOffset : offset;
  if (partition.lowWatermark < startOffset) waiting.push(trimmed(partition, startOffset, timeoutMs, context, answer));
  return answer;
}

/** Resolves when all live replicas start at `startOffset`, or when the wait fails. In that case, `answer` contains the error. */
function trimmed(partition: Partition, startOffset: number, timeoutMs: number, context: Context, answer: Answer): Promise<void> {
  return new Promise((resolve) => {
    let isOver = false;
    const end = (error: ErrorCode): void => {
      if (isOver) return;
      isOver = true;
      deadline.cancel();
      answer.errorCode = error;
      answer.lowWatermark = error === ErrorCode.NONE ? partition.lowWatermark : -1;
      resolve();
    };
    const deadline = context.partitions.deadlines.after(timeoutMs, () => end(ErrorCode.REQUEST_TIMED_OUT));
    partition.onTrimmed(startOffset, end);
  });
}
