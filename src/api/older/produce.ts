/**
 * Produce, versions 0 to 2: the records have message format 0 or 1, and are stored as record batches. The response to an empty
 * message set has no error and the offset -1.
 */
import { DecodeError } from '../../wire/decode-error.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { checkProducedRecords } from '../../wire/produced-records.ts';
import { ProtocolViolation } from '../../wire/protocol-violation.ts';
import { sizeOfBatchAt } from '../../wire/record-batch.ts';
import { recordBatchOf } from '../../wire/record/up-conversion.ts';
import { type Context, type Handler, NO_REPLY, type Reply, type Request, type Response } from '../context.ts';
import { hostedPartition } from '../shared/hosted-partition.ts';
import { mergedTopics } from '../shared/merged-topics.ts';
import { withoutAnswer } from '../shared/produce-answers.ts';

type Topic = Request<'produce'>['topicData'][number];
type TopicAnswer = Response<'produce'>['responses'][number];
type Answer = TopicAnswer['partitionResponses'][number];

const RECORD_BATCHES_FROM_VERSION = 3;
const VALID_ACKS: readonly number[] = [-1, 0, 1];
const NOTHING = Buffer.alloc(0);

export function olderProduce(
  request: Request<'produce'>,
  context: Context,
  produce: Handler<'produce'>,
): Reply<'produce'> | Promise<Reply<'produce'>> {
  const topics = mergedTopics(request.topicData, 'partitionData', ({ index }) => index);
  const { readsFirstMessage = true, readsAllMessages: readsAll = false } = context.olderRelease?.behaviour ?? {};
  if (
    readsFirstMessage &&
    topics.some(({ name, partitionData }) =>
      partitionData.some(({ index, records }) =>
        isUnreadable(records ?? NOTHING, readsAll && context.image.partition(name ?? '', index) !== undefined),
      ),
    )
  )
    return refused(topics, request.acks);
  /** Partitions to which nothing is appended. */
  const settled = new Map<Topic['partitionData'][number], Answer>();
  const topicData = topics.map((topic) => ({
    ...topic,
    partitionData: topic.partitionData.flatMap((data) => {
      const { error, records } = converted(topic.name, data, request.acks, context);
      if (error === ErrorCode.NONE && records.length > 0) return { ...data, records };
      settled.set(data, { index: data.index, errorCode: error, baseOffset: -1 });
      return [];
    }),
  }));
  const reply = produce({ ...request, topicData }, context);
  if (settled.size === 0) return reply;
  const complete = (later: Reply<'produce'>): Reply<'produce'> => {
    const appended = new Map((later === NO_REPLY ? [] : later.responses).map((topic) => [topic.name, topic.partitionResponses]));
    const responses = topics.map(({ name, topicId, partitionData }): TopicAnswer => {
      const others = (appended.get(name) ?? []).values();
      return {
        name,
        topicId,
        partitionResponses: partitionData.flatMap((data) => settled.get(data) ?? others.next().value ?? []),
      };
    });
    return later === NO_REPLY ? withoutAnswer(responses) : { ...later, responses };
  };
  return reply instanceof Promise ? reply.then(complete) : complete(reply);
}

/** Whether a message, or only the first one, has an invalid size or magic. Since 2.1, this refuses the whole request. */
function isUnreadable(records: Buffer, readsAll: boolean): boolean {
  try {
    let size = sizeOfBatchAt(records, 0);
    for (let position = 0; readsAll && size !== undefined; size = sizeOfBatchAt(records, position)) position += size;
    return false;
  } catch (error) {
    if (error instanceof DecodeError) return true;
    throw error;
  }
}

function refused(topics: readonly Topic[], acks: number): Reply<'produce'> {
  const errorCode = ErrorCode.CORRUPT_MESSAGE;
  const responses = topics.map(({ name, topicId, partitionData }) => ({
    name,
    topicId,
    partitionResponses: partitionData.map(({ index }) => ({ index, errorCode, baseOffset: -1 })),
  }));
  return acks === 0 ? withoutAnswer(responses) : { responses };
}

/** Closes the connection if the records do not have the message format of the request. */
function checkFormats({ topicData }: Request<'produce'>, apiVersion: number): void {
  if (apiVersion < RECORD_BATCHES_FROM_VERSION) return;
  for (const { records } of topicData.flatMap(({ partitionData }) => partitionData)) {
    const rejection = checkProducedRecords(records, apiVersion);
    if (rejection?.error === ErrorCode.INVALID_RECORD || rejection?.error === ErrorCode.CORRUPT_MESSAGE)
      throw new ProtocolViolation(rejection.reason);
  }
}

/** For releases that do not know INVALID_RECORD. */
export function withoutInvalidRecord(produce: Handler<'produce'>): Handler<'produce'> {
  return (request, context) => {
    const { answersOlderFormats = true, checksOnlyTopics = false } = context.olderRelease?.behaviour ?? {};
    if (!answersOlderFormats) checkFormats(request, context.apiVersion);
    const hasInvalidAcks = checksOnlyTopics && !VALID_ACKS.includes(request.acks);
    const older = (reply: Reply<'produce'>): Reply<'produce'> => {
      if (reply === NO_REPLY) return reply;
      const responses = reply.responses.map((topic) => {
        const errors = new Map<number, ErrorCode>([[ErrorCode.INVALID_RECORD, ErrorCode.CORRUPT_MESSAGE]]);
        if (hasInvalidAcks && context.image.topicsByName.has(topic.name ?? ''))
          errors.set(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, ErrorCode.INVALID_REQUIRED_ACKS);
        const partitionResponses = topic.partitionResponses.map((answer) => {
          const errorCode = errors.get(answer.errorCode);
          return errorCode === undefined ? answer : { ...answer, errorCode };
        });
        return { ...topic, partitionResponses };
      });
      return { ...reply, responses };
    };
    const reply = produce(request, context);
    return reply instanceof Promise ? reply.then(older) : older(reply);
  };
}

function converted(topic: string, { index, records }: Topic['partitionData'][number], acks: number, context: Context) {
  const partition = hostedPartition(topic, index, context);
  if (typeof partition === 'number') return { error: partition, records: NOTHING };
  if (!VALID_ACKS.includes(acks)) return { error: ErrorCode.INVALID_REQUIRED_ACKS, records: NOTHING };
  return recordBatchOf(records ?? NOTHING, partition.log.config, context.olderRelease?.behaviour);
}
