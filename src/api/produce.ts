/**
 * Produce, versions 3 to 13. Versions 0 to 2 are advertised because some clients check for them, but requests of these versions
 * close the connection (KAFKA-18659).
 *
 * - Each partition has a single record batch of magic 2. Compression with zstd is allowed from version 7 on (KIP-110). Errors are
 *   returned per partition, and list the invalid records from version 8 on (KIP-467).
 * - The response is sent when the batch is written (acks=1) or committed (acks=all). timeoutMs limits only the wait for other
 *   replicas.
 * - With acks=0, there is no response, and an error closes the connection.
 * - If a partition is repeated, only its last batch is appended.
 * - Responses contain the current leader from version 10 on (KIP-951). Topics have ids from version 13 on (KIP-516).
 * - The transaction coordinator verifies the first batch of a transaction in each partition (KIP-890). From version 12 on, it
 *   also adds the partition to the transaction. TRANSACTION_ABORTABLE exists from version 11 on. If the coordinator is not ready,
 *   the error is NOT_ENOUGH_REPLICAS, which clients retry.
 * - A worker thread validates and compresses large batches. Later requests of the connection wait meanwhile. All checks that
 *   depend on the state of the partition happen afterwards, together with the append, as if the batch had arrived only then.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import { UnreportedError } from '../wire/protocol-violation.ts';
import { checkProducedRecords, type ProduceRejection } from '../wire/produced-records.ts';
import type { RecordCheck } from '../wire/record-cursor.ts';
import { ZERO_UUID } from '../wire/uuid.ts';
import { giveWay } from '../world/slices.ts';
import {
  type Context,
  type Handler,
  NO_REPLY,
  type Partition,
  type Prevalidated,
  type ProducerIdentity,
  type Reply,
  type Request,
  type Response,
} from './context.ts';
import { LeaderHints } from './shared/leader-hints.ts';
import { mergedTopics } from './shared/merged-topics.ts';
import { ProduceQueue } from './shared/produce-queue.ts';
import {
  transactionalBatchOf,
  unverifiedAnswer,
  type VerifiedPartitions,
  verifyFirstBatches,
} from './shared/transactional-produce.ts';
import { ALL_REPLICAS } from '../wire/special-values.ts';
import { partitionName } from '../wire/topic-name.ts';

const ADMIN_CLIENT_ID = '__admin_client';

type Topic = Request<'produce'>['topicData'][number];
type PartitionData = Topic['partitionData'][number];
type PartitionResponse = Response<'produce'>['responses'][number]['partitionResponses'][number];

/** The result for a partition. It may still change before the response is sent. */
interface Answer {
  readonly index: number;
  errorCode: ErrorCode;
  readonly baseOffset: number;
  readonly logAppendTimeMs: number;
  readonly logStartOffset: number;
  readonly recordErrors?: PartitionResponse['recordErrors'] & {};
  readonly errorMessage: string | null;
  /** Not part of the response. The broker remembers it for `explain`. */
  readonly reason?: string | null;
  currentLeader?: PartitionResponse['currentLeader'] & {};
}

interface TopicAnswer {
  readonly name: string;
  readonly topicId: string;
  readonly partitionResponses: Answer[];
}

/** An append that has to complete before the response is sent. */
interface Appended {
  readonly partition: Partition;
  readonly endOffset: number;
  readonly answer: Answer;
}

/** A request on its way to the logs. */
interface Producing {
  readonly request: Request<'produce'>;
  readonly context: Context;
  readonly checked: Checked;
  readonly verified: VerifiedPartitions | undefined;
  readonly appended: Appended[];
  delayed: Delayed[] | undefined;
}

/** Lets a worker thread validate a large batch. Resolves with undefined if the thread has ended. */
type Prevalidate = () => Promise<Prevalidated | undefined>;

interface Delayed {
  readonly topic: Topic;
  readonly data: PartitionData;
  /** Undefined if the batch was not tried yet. */
  readonly prevalidate: Prevalidate | undefined;
}

/** Stands for the answer to a delayed batch. */
const DELAYED = refused(-1, ErrorCode.UNKNOWN_SERVER_ERROR);
const THREAD_ENDED = 'The thread that validates large batches has ended';

export const produce: Handler<'produce'> = (request, context) => {
  const { validation } = context.schemas;
  if (validation === undefined) return verifyAndProduce(request, context);
  const topics = request.topicData.map((topic) => nameOf(topic, context));
  return validation.withSchemas(context.connection, topics, (failure) =>
    failure === undefined ? verifyAndProduce(request, context) : refusedForNow(request, context, failure),
  );
};

/** Clients retry after this error. */
function refusedForNow(
  request: Request<'produce'>,
  context: Context,
  failure: string,
): Reply<'produce'> | Promise<Reply<'produce'>> {
  const refusal = (index: number): Answer => refused(index, ErrorCode.NOT_ENOUGH_REPLICAS, failure);
  return produceAll(request, context, { ...SOUND, refusal }, undefined);
}

const verifyAndProduce: Handler<'produce'> = (request, context) => {
  const checked = checkAll(request, context);
  const { producer } = checked;
  if (producer === undefined || request.transactionalId === null) return produceAll(request, context, checked, undefined);
  const claim = { transactionalId: request.transactionalId, ...producer };
  const verified = verifyFirstBatches(claim, eachOnce(request), partitionOf, context);
  if (!(verified instanceof Promise)) return produceAll(request, context, checked, verified);
  return verified.then((later) => produceAll(request, context, checked, later));
};

const eachOnce = ({ topicData }: Request<'produce'>): readonly Topic[] =>
  mergedTopics(topicData, 'partitionData', ({ index }) => index);

function produceAll(
  request: Request<'produce'>,
  context: Context,
  checked: Checked,
  verified: VerifiedPartitions | undefined,
): Reply<'produce'> | Promise<Reply<'produce'>> {
  const producing: Producing = { request, context, checked, verified, appended: [], delayed: undefined };
  const queue = context.connection.produceQueue;
  return queue?.isHeld === true ? queue.enter(() => appendAll(producing)) : appendAll(producing);
}

function appendAll(producing: Producing): Reply<'produce'> | Promise<Reply<'produce'>> {
  const { request, context, checked, appended } = producing;
  const topics = eachOnce(request).map((topic) => ({
    name: topic.name,
    topicId: topic.topicId,
    partitionResponses: topic.partitionData.map((data) => checked.refusal?.(data.index) ?? appendOrDelay(topic, data, producing)),
  }));
  if (producing.delayed !== undefined) return appendDelayed(producing.delayed, producing, topics);
  if (request.acks === 0) return withoutAnswer(topics);
  if (appended.length === 0) return responseOf(topics, context);
  return new Promise((resolve) => {
    answerWhenDone(appended, request, context, () => resolve(responseOf(topics, context)));
  });
}

function appendOrDelay(topic: Topic, data: PartitionData, producing: Producing): Answer {
  const isDue = producing.context.connection.loopWork?.isDue === true;
  const attempt = isDue ? undefined : produceTo(topic, data, producing, undefined);
  if (typeof attempt === 'object') return attempt;
  (producing.delayed ??= []).push({ topic, data, prevalidate: attempt });
  return DELAYED;
}

/** Appends the batches that were too large or too many for one turn of the event loop. */
async function appendDelayed(
  delayed: readonly Delayed[],
  producing: Producing,
  topics: readonly TopicAnswer[],
): Promise<Reply<'produce'>> {
  const { request, context, appended } = producing;
  const { connection } = context;
  const done: Promise<void>[] = [];
  // An append is watched from its own turn on. Otherwise, a loss of the leadership could go unnoticed.
  const watchAppended = (): void => {
    if (appended.length > 0) done.push(new Promise((resolve) => answerWhenDone(appended.splice(0), request, context, resolve)));
  };
  const appendEach = async (): Promise<Answer[]> => {
    watchAppended();
    const answers: Answer[] = [];
    for (const one of delayed) answers.push(await appendOne(one, producing, watchAppended));
    return answers;
  };
  // A client with acks=0 may close its connection at once, which would drop the requests that have not started.
  const resume = connection.pauseReading?.();
  const appending = context.partitions.track(appendEach()).finally(resume);
  const queue = (connection.produceQueue ??= new ProduceQueue());
  const answers = await queue.hold(
    (release) => void appending.then(release, release),
    () => appending,
  );
  let next = 0;
  const complete = topics.map((topic) => ({
    ...topic,
    partitionResponses: topic.partitionResponses.map((answer) => (answer === DELAYED ? (answers[next++] as Answer) : answer)),
  }));
  if (request.acks === 0) return withoutAnswer(complete);
  await Promise.all(done);
  return responseOf(complete, context);
}

/** The thread gets the batch again if the config of the topic has changed meanwhile. */
async function appendOne({ topic, data, prevalidate }: Delayed, producing: Producing, onAppended: () => void): Promise<Answer> {
  const { connection, clock } = producing.context;
  const { loopWork } = connection;
  if (prevalidate === undefined && loopWork?.isDue === true) {
    await giveWay(clock);
    loopWork.reset();
  }
  let attempt = prevalidate ?? produceTo(topic, data, producing, undefined);
  while (typeof attempt === 'function') {
    const prevalidated = await attempt();
    loopWork?.reset();
    if (prevalidated === undefined) return refused(data.index, ErrorCode.NOT_ENOUGH_REPLICAS, THREAD_ENDED);
    attempt = produceTo(topic, data, producing, prevalidated);
  }
  onAppended();
  return attempt;
}

/** An error closes the connection, since no response can report it. */
export function withoutAnswer(topics: Response<'produce'>['responses']): typeof NO_REPLY {
  for (const topic of topics) {
    for (const { index, errorCode } of topic.partitionResponses) {
      if (errorCode === ErrorCode.NONE) continue;
      throw new UnreportedError(
        `produce with acks=0 to ${partitionName(topic.name || String(topic.topicId), index)} failed with error ${errorCode}: no response can report it`,
        { responses: topics },
      );
    }
  }
  return NO_REPLY;
}

function answerWhenDone(appended: readonly Appended[], request: Request<'produce'>, context: Context, done: () => void): void {
  let left = appended.length;
  const all = request.acks === ALL_REPLICAS;
  const deadline =
    all && appended.some(({ partition }) => partition.isr.length > 1)
      ? context.partitions.deadlines.after(request.timeoutMs, () => {
          if (left === 0) return;
          left = 0;
          for (const { partition, endOffset, answer } of appended) {
            if (answer.errorCode === ErrorCode.NONE && partition.highWatermark < endOffset)
              answer.errorCode = ErrorCode.REQUEST_TIMED_OUT;
          }
          done();
        })
      : undefined;
  for (const { partition, endOffset, answer } of appended) {
    const whenDone = (failure: ErrorCode): void => {
      if (left === 0) return;
      if (failure !== ErrorCode.NONE) answer.errorCode = failure;
      else if (all && partition.isr.length < partition.effectiveMinIsr)
        answer.errorCode = ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND;
      if (--left > 0) return;
      deadline?.cancel();
      done();
    };
    if (all) partition.onCommitted(endOffset, whenDone);
    else partition.onWritten(endOffset, whenDone);
  }
}

function responseOf(topics: readonly TopicAnswer[], context: Context): Response<'produce'> {
  if (context.apiVersion < 10) return { responses: topics };
  const hints = new LeaderHints(context);
  for (const topic of topics) {
    for (const answer of topic.partitionResponses) {
      if (answer.errorCode !== ErrorCode.NOT_LEADER_OR_FOLLOWER) continue;
      answer.currentLeader = hints.of(topic.topicId === ZERO_UUID ? topic.name : nameOf(topic, context), answer.index);
    }
  }
  return { responses: topics, nodeEndpoints: hints.endpoints };
}

function produceTo(
  topic: Topic,
  data: PartitionData,
  { request, context, appended, checked, verified }: Producing,
  prevalidated: Prevalidated | undefined,
): Answer | Prevalidate {
  const partition = partitionOf(topic, data.index, context);
  if (partition === undefined) return refused(data.index, errorOfAbsent(topic, data.index, context));
  const { records } = data;
  const rejection = checked.rejections?.get(data);
  if (rejection !== undefined || records === null) return refused(data.index, rejection?.error ?? ErrorCode.INVALID_RECORD);
  const verification = verified?.get(partition);
  if (verification !== undefined && verification.error !== ErrorCode.NONE) {
    const { errorCode, message } = unverifiedAnswer(verification.error, context.apiVersion);
    return refused(data.index, errorCode, message);
  }
  if (request.acks !== ALL_REPLICAS && request.acks !== 0 && request.acks !== 1) {
    return refused(data.index, ErrorCode.INVALID_REQUIRED_ACKS);
  }
  if (partition.isInternal && context.clientId !== ADMIN_CLIENT_ID) return refused(data.index, ErrorCode.INVALID_TOPIC_EXCEPTION);
  const recordCheck = context.schemas.validation?.checkOf(partition.topic);
  const { loopWork } = context.connection;
  const result = partition.append(records, {
    requiredAcks: request.acks,
    origin: 'client',
    verificationGuard: verification?.guard,
    recordCheck,
    loopWork,
    prevalidated,
  });
  loopWork?.resetAfterTurn(context.clock);
  if (!result.ok && result.isLarge === true) return prevalidation(partition, records, recordCheck);
  if (!result.ok && result.isOverOwnLimit === true) {
    context.loggers
      .of('org.apache.kafka.storage.internals.log.LogManager')
      .warn(`refused records of client ${context.clientId}: ${result.message}`);
    return refused(data.index, result.error, result.message);
  }
  if (!result.ok && DAMAGED.has(result.error) && result.message === null) logDamage(topic, data.index, result.reason, context);
  if (!result.ok) return refusedByLog(data.index, partition, result);
  const answer: Answer = {
    index: data.index,
    errorCode: ErrorCode.NONE,
    baseOffset: result.firstOffset,
    logAppendTimeMs: result.logAppendTimeMs,
    logStartOffset: result.logStartOffset,
    errorMessage: null,
  };
  if (request.acks !== 0) appended.push({ partition, endOffset: result.lastOffset + 1, answer });
  return answer;
}

const DAMAGED: ReadonlySet<ErrorCode> = new Set([ErrorCode.UNKNOWN_SERVER_ERROR, ErrorCode.INVALID_RECORD]);

/** The response has no message, so only the log tells why the batch was refused. */
function logDamage(topic: Topic, index: number, reason: string | undefined, context: Context): void {
  context.loggers
    .of('org.apache.kafka.storage.internals.log.LogManager')
    .warn(`refused records of client ${context.clientId} for ${partitionName(nameOf(topic, context), index)}: ${reason}`);
}

function prevalidation({ log, leaderEpoch }: Partition, records: Buffer, recordCheck: RecordCheck | undefined): Prevalidate {
  return () => log.prevalidate(records, { leaderEpoch, origin: 'client', recordCheck });
}

function refused(index: number, errorCode: ErrorCode, errorMessage: string | null = null): Answer {
  return { index, errorCode, baseOffset: -1, logAppendTimeMs: -1, logStartOffset: -1, errorMessage };
}

/** There is no log start offset if the log is missing or the records are invalid. Only record errors have a message. */
function refusedByLog(
  index: number,
  partition: Partition,
  result: Exclude<ReturnType<Partition['append']>, { ok: true }>,
): Answer {
  const answer = refused(index, result.error, result.recordErrors.length > 0 ? result.message : null);
  return {
    ...answer,
    reason: result.reason ?? result.message,
    logStartOffset: WITHOUT_LOG_START.has(result.error) ? -1 : partition.log.logStartOffset,
    recordErrors: result.recordErrors.map(({ batchIndex, message }) => ({ batchIndex, batchIndexErrorMessage: message })),
  };
}

const WITHOUT_LOG_START: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.KAFKA_STORAGE_ERROR,
]);

function nameOf(topic: { readonly name: string; readonly topicId: string }, context: Context): string {
  if (context.apiVersion < 13) return topic.name;
  return context.image.topicsById.get(topic.topicId)?.name ?? '';
}

function errorOfAbsent(topic: Topic, index: number, context: Context): ErrorCode {
  const name = nameOf(topic, context);
  if (name === '' && context.apiVersion >= 13) return ErrorCode.UNKNOWN_TOPIC_ID;
  return context.image.partition(name, index) === undefined
    ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    : ErrorCode.NOT_LEADER_OR_FOLLOWER;
}

function exists(topic: Topic, index: number, context: Context): boolean {
  return context.image.partition(nameOf(topic, context), index) !== undefined;
}

function partitionOf(topic: Topic, index: number, context: Context): Partition | undefined {
  const { partitions } = context;
  if (context.apiVersion < 13) return partitions.find(topic.name, index);
  return partitions.findById(topic.topicId, index);
}

type Refusal = (index: number) => Answer;

interface Checked {
  /** An error for the whole request, which is repeated for each partition. */
  readonly refusal: Refusal | undefined;
  /** The producer whose transaction contains the batches. */
  readonly producer: ProducerIdentity | undefined;
  /** The record sets that are invalid in any partition. */
  readonly rejections: ReadonlyMap<PartitionData, ProduceRejection> | undefined;
}

/** The result for a plain request, which most requests are. */
const SOUND: Checked = { refusal: undefined, producer: undefined, rejections: undefined };
const SEVERAL_PRODUCERS = 'Transactional records contained more than one producer ID';

function checkAll(request: Request<'produce'>, context: Context): Checked {
  let producer: ProducerIdentity | undefined;
  let rejections: Map<PartitionData, ProduceRejection> | undefined;
  const refuse = (refusal: Refusal): Checked => ({ refusal, producer: undefined, rejections: undefined });
  for (const topic of request.topicData) {
    for (const data of topic.partitionData) {
      const { index: partition, records } = data;
      const rejection = checkProducedRecords(records, context.apiVersion);
      const isDamaged = rejection?.error === ErrorCode.UNKNOWN_SERVER_ERROR;
      if (rejection?.ofWholeRequest && (!isDamaged || exists(topic, partition, context))) {
        if (isDamaged) logDamage(topic, partition, rejection.reason, context);
        return refuse((index) => refused(index, rejection.error, rejection.message));
      }
      if (rejection !== undefined) {
        rejections ??= new Map();
        rejections.set(data, rejection);
      }
      const batch = transactionalBatchOf(records);
      if (batch === undefined) continue;
      if (request.transactionalId === null)
        return refuse((index) => refused(index, ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED));
      const { producerId, producerEpoch } = batch;
      // Ignore batches for unknown partitions.
      if (producerId < 0 || rejection !== undefined || !exists(topic, partition, context)) continue;
      producer ??= { producerId, producerEpoch };
      if (producer.producerId !== producerId || producer.producerEpoch !== producerEpoch)
        return refuse((index) => refused(index, ErrorCode.INVALID_PRODUCER_ID_MAPPING, SEVERAL_PRODUCERS));
    }
  }
  return producer === undefined && rejections === undefined ? SOUND : { refusal: undefined, producer, rejections };
}
