/** DescribeProducers, version 0 (KIP-664): returns the active producers of a partition. */
import { mapStepwise } from '../basics/stepwise.ts';
import { findTopicNameError } from '../wire/topic-name.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { RESPONSE_TEXTS } from '../wire/generated/response-texts.ts';
import { toWritableInt64 } from '../wire/int64.ts';
import type { RequestContext, Response } from './context.ts';
import { findHostedPartitionOrError } from './shared/hosted-partition.ts';
import { createTimeSlicedHandler } from './shared/time-sliced-handler.ts';

export const describeProducers = createTimeSlicedHandler<'describeProducers'>(
  function* (request, context) {
    const topics = [];
    for (const { name, partitionIndexes } of request.topics) {
      const nameError = findTopicNameError(name);
      const partitions = yield* mapStepwise(partitionIndexes, (index) => {
        if (nameError === null) return describePartitionProducers(name, index, context);
        return {
          partitionIndex: index,
          errorCode: ErrorCode.INVALID_TOPIC_EXCEPTION,
          errorMessage: nameError,
          activeProducers: [],
        };
      });
      topics.push({ name, partitions });
    }

    return { throttleTimeMs: 0, topics };
  },
);

function describePartitionProducers(
  topic: string,
  partitionIndex: number,
  context: RequestContext,
): Response<'describeProducers'>['topics'][number]['partitions'][number] {
  const partition = findHostedPartitionOrError(topic, partitionIndex, context);
  if (typeof partition === 'number') {
    const errorMessage = context.image.topicsByName.has(topic)
      ? null
      : RESPONSE_TEXTS.UNKNOWN_TOPIC_OR_PARTITION;
    return { partitionIndex, errorCode: partition, errorMessage, activeProducers: [] };
  }

  const activeProducers = [...partition.log.listProducers()].map((entry) => ({
    producerId: entry.producerId,
    producerEpoch: entry.producerEpoch,
    lastSequence: entry.lastSequence,
    lastTimestamp: toWritableInt64(entry.lastTimestamp),
    coordinatorEpoch: entry.coordinatorEpoch,
    currentTxnStartOffset: entry.currentTxnFirstOffset,
  }));
  return { partitionIndex, errorCode: ErrorCode.NONE, activeProducers };
}
