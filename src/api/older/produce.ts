/**
 * Produce, versions 0 to 2: the records have message format 0 or 1, and are stored as record
 * batches. The response to an empty message set has no error and the offset -1.
 */
import { DecodeError } from '../../wire/decode-error.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { checkProducedRecords } from '../../wire/produced-records.ts';
import { ProtocolViolation } from '../../wire/protocol-violation.ts';
import { readCompleteBatchSize } from '../../wire/record-batch.ts';
import type { ConversionResult } from '../../wire/record/conversion.ts';
import { upConvertMessageSet } from '../../wire/record/up-conversion.ts';
import {
  type RequestContext,
  type Handler,
  NO_REPLY,
  type Reply,
  type Request,
  type Response,
} from '../context.ts';
import { findHostedPartitionOrError } from '../shared/hosted-partition.ts';
import { mergeDuplicateTopics } from '../shared/merged-topics.ts';
import {
  explainRefusal,
  finishAcksZeroProduce,
  logProduceWarning,
} from '../shared/produce-responses.ts';

type Topic = Request<'produce'>['topicData'][number];
type TopicResponse = Response<'produce'>['responses'][number];
type PartitionResponse = TopicResponse['partitionResponses'][number];

const RECORD_BATCHES_FROM_VERSION = 3;
const VALID_ACKS: readonly number[] = [-1, 0, 1];
const EMPTY_BUFFER = Buffer.alloc(0);

export function handleOlderProduce(
  request: Request<'produce'>,
  context: RequestContext,
  currentHandler: Handler<'produce'>,
): Reply<'produce'> | Promise<Reply<'produce'>> {
  const topics = mergeDuplicateTopics(request.topicData, 'partitionData', ({ index }) => index);
  const unreadableReason = findUnreadableMessage(topics, context);
  if (unreadableReason !== undefined) {
    return buildCorruptMessageReply(topics, request.acks, unreadableReason, context);
  }

  /**
   * The responses for partitions whose records are refused or empty, and so are not passed to
   * `currentHandler`.
   */
  const earlyResponsesByPartition = new Map<Topic['partitionData'][number], PartitionResponse>();
  const topicData = topics.map((topic) => ({
    ...topic,
    partitionData: topic.partitionData.flatMap((data) => {
      const { error, records, reason } = upConvertRecords(topic.name, data, request.acks, context);
      if (error === ErrorCode.NONE && records.length > 0) return { ...data, records };

      const response = { index: data.index, errorCode: error, baseOffset: -1 };
      earlyResponsesByPartition.set(data, explainRefusal(response, reason, topic.name, context));
      return [];
    }),
  }));

  const reply = currentHandler({ ...request, topicData }, context);
  if (earlyResponsesByPartition.size === 0) return reply;

  const mergeResponses = (handlerReply: Reply<'produce'>): Reply<'produce'> => {
    const handlerResponses = handlerReply === NO_REPLY ? [] : handlerReply.responses;
    const appendResponsesByTopic = new Map(
      handlerResponses.map((topic) => [topic.name, topic.partitionResponses]),
    );

    const responses = topics.map(({ name, topicId, partitionData }): TopicResponse => {
      const appendResponses = (appendResponsesByTopic.get(name) ?? []).values();
      return {
        name,
        topicId,
        partitionResponses: partitionData.flatMap(
          (data) => earlyResponsesByPartition.get(data) ?? appendResponses.next().value ?? [],
        ),
      };
    });

    return handlerReply === NO_REPLY
      ? finishAcksZeroProduce(responses)
      : { ...handlerReply, responses };
  };
  return reply instanceof Promise ? reply.then(mergeResponses) : mergeResponses(reply);
}

/**
 * Says what is wrong with the first malformed message among those that the imitated release reads
 * before it appends any: none, the first of each partition, or all.
 */
function findUnreadableMessage(
  topics: readonly Topic[],
  context: RequestContext,
): string | undefined {
  const { readsFirstMessage = true, readsAllMessages = false } =
    context.olderRelease?.behaviourFlags ?? {};
  if (!readsFirstMessage) return undefined;

  for (const { name, partitionData } of topics) {
    for (const { index, records } of partitionData) {
      const shouldCheckAllMessages =
        readsAllMessages && context.image.partition(name ?? '', index) !== undefined;
      const reason = findInvalidStart(records ?? EMPTY_BUFFER, shouldCheckAllMessages);
      if (reason !== undefined) return reason;
    }
  }
  return undefined;
}

/**
 * Finds a message with an invalid size or magic. Checks only the first one unless
 * `shouldCheckAllMessages` is set. From Kafka 2.1 on, such a message fails the whole request.
 */
function findInvalidStart(records: Buffer, shouldCheckAllMessages: boolean): string | undefined {
  try {
    let position = 0;
    let size = readCompleteBatchSize(records, position);
    if (!shouldCheckAllMessages) return undefined;

    while (size !== undefined) {
      position += size;
      size = readCompleteBatchSize(records, position);
    }
    return undefined;
  } catch (error) {
    if (error instanceof DecodeError) return error.reason;
    throw error;
  }
}

function buildCorruptMessageReply(
  topics: readonly Topic[],
  acks: number,
  reason: string,
  context: RequestContext,
): Reply<'produce'> {
  logProduceWarning(`refused records of client ${context.clientId}: ${reason}`, context.loggers);

  const errorCode = ErrorCode.CORRUPT_MESSAGE;
  const responses = topics.map(({ name, topicId, partitionData }) => ({
    name,
    topicId,
    partitionResponses: partitionData.map(({ index }) => ({
      index,
      errorCode,
      baseOffset: -1,
      reason,
    })),
  }));
  return acks === 0 ? finishAcksZeroProduce(responses) : { responses };
}

/** Closes the connection if the records do not have the message format of the request. */
function checkFormats({ topicData }: Request<'produce'>, apiVersion: number): void {
  if (apiVersion < RECORD_BATCHES_FROM_VERSION) return;

  for (const { records } of topicData.flatMap(({ partitionData }) => partitionData)) {
    const rejection = checkProducedRecords(records, apiVersion);
    if (
      rejection?.error === ErrorCode.INVALID_RECORD ||
      rejection?.error === ErrorCode.CORRUPT_MESSAGE
    ) {
      throw new ProtocolViolation(rejection.reason);
    }
  }
}

/**
 * Replaces INVALID_RECORD with CORRUPT_MESSAGE, for releases that do not know the former. Also
 * imitates how the oldest of them check message formats and acks.
 */
export function withoutInvalidRecordError(currentHandler: Handler<'produce'>): Handler<'produce'> {
  return (request, context) => {
    // With `checksOnlyTopics` (before Kafka 2.0), invalid acks are reported even for a missing
    // partition, as long as its topic exists.
    const { answersOlderFormats: respondsToOlderFormats = true, checksOnlyTopics = false } =
      context.olderRelease?.behaviourFlags ?? {};
    if (!respondsToOlderFormats) checkFormats(request, context.apiVersion);
    const hasInvalidAcks = checksOnlyTopics && !VALID_ACKS.includes(request.acks);

    const toOlderErrors = (reply: Reply<'produce'>): Reply<'produce'> => {
      if (reply === NO_REPLY) return reply;

      const responses = reply.responses.map((topic) => {
        const replacementByErrorCode = new Map<number, ErrorCode>([
          [ErrorCode.INVALID_RECORD, ErrorCode.CORRUPT_MESSAGE],
        ]);
        if (hasInvalidAcks && context.image.topicsByName.has(topic.name ?? '')) {
          replacementByErrorCode.set(
            ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
            ErrorCode.INVALID_REQUIRED_ACKS,
          );
        }

        const partitionResponses = topic.partitionResponses.map((partitionResponse) => {
          const errorCode = replacementByErrorCode.get(partitionResponse.errorCode);
          return errorCode === undefined ? partitionResponse : { ...partitionResponse, errorCode };
        });
        return { ...topic, partitionResponses };
      });
      return { ...reply, responses };
    };

    const reply = currentHandler(request, context);
    return reply instanceof Promise ? reply.then(toOlderErrors) : toOlderErrors(reply);
  };
}

function upConvertRecords(
  topic: string,
  { index, records }: Topic['partitionData'][number],
  acks: number,
  context: RequestContext,
): ConversionResult {
  const partition = findHostedPartitionOrError(topic, index, context);
  if (typeof partition === 'number') return { error: partition, records: EMPTY_BUFFER };
  if (!VALID_ACKS.includes(acks)) {
    return { error: ErrorCode.INVALID_REQUIRED_ACKS, records: EMPTY_BUFFER };
  }

  return upConvertMessageSet(
    records ?? EMPTY_BUFFER,
    partition.log.config,
    context.olderRelease?.behaviourFlags,
  );
}
