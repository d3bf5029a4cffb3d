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
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import { checkProducedRecords, isIdempotent } from '../wire/produced-records.ts';
import { ALL_REPLICAS } from '../wire/special-values.ts';
import { partitionName } from '../wire/topic-name.ts';
import type { Context, Handler, Partition, ProducerIdentity, Reply, Request, Verified } from './context.ts';
import { LeaderHints } from './shared/leader-hints.ts';
import { mergedTopics } from './shared/merged-topics.ts';
import { type Answer, appended, refused, refusedByLog, unverified, withoutAnswer } from './shared/produce-answers.ts';
import { supportOf, transactionalBatchOf } from './shared/transactional-produce.ts';
import { type Attempt, appendInOrder, done, type QueuedBatch, restIfWide, tryAppend } from './shared/waiting-appends.ts';

/** Only a client with this id may write to internal topics. */
const ADMIN_CLIENT_ID = '__admin_client';
const SEVERAL_PRODUCERS = 'Transactional records contained more than one producer ID';
/** The errors of malformed records. */
const DAMAGED: ReadonlySet<ErrorCode> = new Set([ErrorCode.UNKNOWN_SERVER_ERROR, ErrorCode.INVALID_RECORD]);

type Topic = Request<'produce'>['topicData'][number];

/** The records for one partition. */
interface Batch extends QueuedBatch {
  readonly topic: Topic;
  verified: Verified | undefined;
}

/** A request on its way through the steps. */
interface Producing {
  readonly request: Request<'produce'>;
  readonly context: Context;
  /** Each topic and partition once. */
  readonly topics: readonly Topic[];
  readonly batches: readonly Batch[];
  /** An error for the whole request, which skips the remaining steps. */
  refusal: { readonly error: ErrorCode; readonly message: string | null } | undefined;
  /** The errors that `check` found in single record sets. */
  rejections: Map<Batch['data'], ErrorCode> | undefined;
  /** The producer whose transaction contains the batches. */
  producer: ProducerIdentity | undefined;
  /** The number of appended batches that are not written or committed yet. */
  pending: number;
  waitsForReplicas: boolean;
  isIdempotent: boolean;
  onComplete: (() => void) | undefined;
}

/** A step returns a promise only if it has to wait. After the steps come `wait` and `answer`. */
type Step = (producing: Producing) => Promise<void> | void;

const STEPS: readonly Step[] = [restIfWide, readSchemas, check, verify, append];

export const produce: Handler<'produce'> = (request, context) => {
  const topics = mergedTopics(request.topicData, 'partitionData', indexOf);
  const batches = new Array<Batch>(topics.reduce(withPartitions, 0));
  let next = 0;
  for (const topic of topics)
    for (const data of topic.partitionData)
      batches[next++] = { topic, data, verified: undefined, prevalidated: undefined, answer: undefined };
  return runSteps(0, {
    request,
    context,
    topics,
    batches,
    refusal: undefined,
    rejections: undefined,
    producer: undefined,
    pending: 0,
    waitsForReplicas: false,
    isIdempotent: false,
    onComplete: undefined,
  });
};

function runSteps(first: number, producing: Producing): Reply<'produce'> | Promise<Reply<'produce'>> {
  for (let at = first; at < STEPS.length && producing.refusal === undefined; at++) {
    const waiting = STEPS[at]?.(producing);
    if (waiting !== undefined) return waiting.then(runSteps.bind(undefined, at + 1, producing));
  }
  const reply = producing.pending === 0 ? answer(producing) : wait(producing);
  // The next request may share the write. It also need not wait for a response that a fault holds back.
  producing.context.connection.startNextProduce?.(producing.isIdempotent);
  return reply;
}

/** A topic that validates schema ids needs the latest schemas. Clients retry after NOT_ENOUGH_REPLICAS. */
function readSchemas(producing: Producing): Promise<void> | undefined {
  const { topics, context } = producing;
  return context.schemas.validation?.readSchemas(topics.map((topic) => nameOf(topic, context)))?.then((failure) => {
    if (failure !== undefined) refuseAll(producing, ErrorCode.NOT_ENOUGH_REPLICAS, failure);
  });
}

/** Checks the record sets without the state of their logs. Even a batch that a later one replaces can fail the request. */
function check(producing: Producing): void {
  const { request, context } = producing;
  for (const topic of request.topicData) {
    for (const data of topic.partitionData) {
      const rejection = checkProducedRecords(data.records, context.apiVersion);
      if (rejection !== undefined) {
        const isDamaged = rejection.error === ErrorCode.UNKNOWN_SERVER_ERROR;
        if (rejection.ofWholeRequest && (!isDamaged || exists(topic, data.index, context))) {
          if (isDamaged) logDamage(topic, data.index, rejection.reason, context);
          return refuseAll(producing, rejection.error, rejection.message);
        }
        (producing.rejections ??= new Map()).set(data, rejection.error);
      }
      const header = transactionalBatchOf(data.records);
      if (header === undefined) continue;
      if (request.transactionalId === null) return refuseAll(producing, ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, null);
      const { producerId, producerEpoch } = header;
      if (producerId < 0 || rejection !== undefined || !exists(topic, data.index, context)) continue;
      const producer = (producing.producer ??= { producerId, producerEpoch });
      if (producer.producerId !== producerId || producer.producerEpoch !== producerEpoch)
        return refuseAll(producing, ErrorCode.INVALID_PRODUCER_ID_MAPPING, SEVERAL_PRODUCERS);
    }
  }
}

/** Asks the transaction coordinator about the partitions in which the transaction has no batch yet. */
function verify({ request: { transactionalId }, context, batches, rejections, producer }: Producing): Promise<void> | void {
  if (producer === undefined || transactionalId === null) return;
  const wanted: { batch: Batch; partition: Partition; baseSequence: number }[] = [];
  for (const batch of batches) {
    const partition = partitionOf(batch, context);
    const header = rejections?.has(batch.data) === true ? undefined : transactionalBatchOf(batch.data.records);
    if (partition !== undefined && header !== undefined && header.producerId >= 0)
      wanted.push({ batch, partition, baseSequence: header.baseSequence });
  }
  const note = (results: readonly Verified[]): void => {
    for (const [at, { batch }] of wanted.entries()) batch.verified = results[at];
  };
  const verified = context.transactionVerifier.verify({ transactionalId, ...producer }, supportOf(context.apiVersion), wanted);
  return verified instanceof Promise ? verified.then(note) : note(verified);
}

function append(producing: Producing): Promise<void> | undefined {
  return appendInOrder(producing, appendBatch);
}

/** Runs again once a worker thread has validated a large batch, so all checks of the state share a turn with the append. */
function appendBatch(batch: Batch, producing: Producing): Attempt<Answer> {
  const { request, context } = producing;
  const { topic, data, verified } = batch;
  const { index, records } = data;
  const { acks } = request;
  const partition = partitionOf(batch, context);
  if (partition === undefined) return done(refused(index, errorOfAbsent(topic, index, context)));
  const rejection = producing.rejections?.get(data);
  if (rejection !== undefined || records === null) return done(refused(index, rejection ?? ErrorCode.INVALID_RECORD));
  if (verified !== undefined && verified.error !== ErrorCode.NONE)
    return done(unverified(index, verified.error, supportOf(context.apiVersion)));
  if (acks !== ALL_REPLICAS && acks !== 0 && acks !== 1) return done(refused(index, ErrorCode.INVALID_REQUIRED_ACKS));
  if (partition.isInternal && context.clientId !== ADMIN_CLIENT_ID)
    return done(refused(index, ErrorCode.INVALID_TOPIC_EXCEPTION));
  if (context.olderRelease !== undefined && acks === ALL_REPLICAS && lacksReplicas(partition, context))
    return done(refused(index, ErrorCode.NOT_ENOUGH_REPLICAS));

  // The partition checks the leadership and the ISR. Its log validates the records, assigns the offsets and queues the write.
  const attempt = tryAppend(partition, records, {
    requiredAcks: acks,
    origin: 'client',
    verificationGuard: verified?.guard,
    recordCheck: context.schemas.validation?.checkOf(partition.topic),
    loopWork: context.connection.loopWork,
    prevalidated: batch.prevalidated,
  });
  if (attempt.kind !== 'done') return attempt;
  const { result } = attempt;
  if (result.ok) {
    const stored = appended(index, result);
    producing.isIdempotent ||= isIdempotent(records);
    if (acks !== 0) watch(partition, result.lastOffset + 1, stored, producing);
    return done(stored);
  }
  if (result.isOverOwnLimit === true) {
    warn(`refused records of client ${context.clientId}: ${result.message}`, context);
    return done(refused(index, result.error, result.message));
  }
  if (DAMAGED.has(result.error) && result.message === null) logDamage(topic, index, result.reason, context);
  return done(refusedByLog(index, partition, result));
}

/** With a profile of a release that requires min.insync.replicas even of a topic with fewer replicas. */
function lacksReplicas(partition: Partition, { settings, image }: Context): boolean {
  const factor = settings.imitatedBrokers?.factorOf?.(partition, image.brokers.size);
  if (factor === undefined || !partition.isLeader) return false;
  return factor < partition.log.config.minInsyncReplicas;
}

/** Runs in the turn of the append, to notice any loss of the leadership. The answer is a timeout until `onReached` runs. */
function watch(partition: Partition, endOffset: number, stored: Answer, producing: Producing): void {
  const needsAll = producing.request.acks === ALL_REPLICAS;
  stored.errorCode = ErrorCode.REQUEST_TIMED_OUT;
  producing.pending++;
  producing.waitsForReplicas ||= needsAll && partition.isr.length > 1;
  const onReached = (failure: ErrorCode): void => {
    const hasTooFew = failure === ErrorCode.NONE && needsAll && partition.isr.length < partition.effectiveMinIsr;
    stored.errorCode = hasTooFew ? ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND : failure;
    if (--producing.pending === 0) producing.onComplete?.();
  };
  if (needsAll) partition.onCommitted(endOffset, onReached);
  else partition.onWritten(endOffset, onReached);
}

/** Waits until all batches are written or committed. */
function wait(producing: Producing): Promise<Reply<'produce'>> {
  const { request, context } = producing;
  return new Promise((resolve) => {
    const complete = (): void => {
      producing.onComplete = undefined;
      deadline?.cancel();
      resolve(answer(producing));
    };
    const deadline = producing.waitsForReplicas ? context.partitions.deadlines.after(request.timeoutMs, complete) : undefined;
    producing.onComplete = complete;
  });
}

function answer({ request, context, topics, batches, refusal }: Producing): Reply<'produce'> {
  let hints: LeaderHints | undefined;
  let next = 0;
  const responses = topics.map((topic) => ({
    name: topic.name,
    topicId: topic.topicId,
    partitionResponses: topic.partitionData.map(({ index }) => {
      const one = refusal === undefined ? (batches[next++]?.answer as Answer) : refused(index, refusal.error, refusal.message);
      if (one.errorCode !== ErrorCode.NOT_LEADER_OR_FOLLOWER || context.apiVersion < 10) return one;
      hints ??= new LeaderHints(context);
      return { ...one, currentLeader: hints.of(nameOf(topic, context), index) };
    }),
  }));
  if (request.acks === 0) return withoutAnswer(responses);
  return hints === undefined ? { responses } : { responses, nodeEndpoints: hints.endpoints };
}

function refuseAll(producing: Producing, error: ErrorCode, message: string | null): void {
  producing.refusal = { error, message };
}

const indexOf = ({ index }: Batch['data']): number => index;
const withPartitions = (count: number, { partitionData }: Topic): number => count + partitionData.length;

function nameOf(topic: Topic, context: Context): string {
  if (context.apiVersion < 13) return topic.name;
  return context.image.topicsById.get(topic.topicId)?.name ?? '';
}

function partitionOf({ topic, data }: Batch, { partitions, apiVersion }: Context): Partition | undefined {
  return apiVersion < 13 ? partitions.find(topic.name, data.index) : partitions.findById(topic.topicId, data.index);
}

function exists(topic: Topic, index: number, context: Context): boolean {
  return context.image.partition(nameOf(topic, context), index) !== undefined;
}

function errorOfAbsent(topic: Topic, index: number, context: Context): ErrorCode {
  if (context.apiVersion >= 13 && nameOf(topic, context) === '') return ErrorCode.UNKNOWN_TOPIC_ID;
  return exists(topic, index, context) ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
}

/** The response has no message, so the broker logs why it refused the batch. */
function logDamage(topic: Topic, index: number, reason: string | undefined, context: Context): void {
  warn(`refused records of client ${context.clientId} for ${partitionName(nameOf(topic, context), index)}: ${reason}`, context);
}

function warn(sentence: string, { loggers }: Context): void {
  loggers.of('org.apache.kafka.storage.internals.log.LogManager').warn(sentence);
}
