/**
 * Produce, versions 3 to 13. Versions 0 to 2 are advertised because some clients check for them,
 * but requests of these versions close the connection (KAFKA-18659).
 *
 * - Each partition has a single record batch of magic 2. Compression with zstd is allowed from
 *   version 7 on (KIP-110). Errors are returned per partition, and list the invalid records from
 *   version 8 on (KIP-467).
 * - The response is sent when the batch is written (acks=1) or committed (acks=all). timeoutMs
 *   limits only the wait for other replicas.
 * - With acks=0, there is no response, and an error closes the connection.
 * - If a partition is repeated, only its last batch is appended.
 * - Responses contain the current leader from version 10 on (KIP-951). Topics have ids from version
 *   13 on (KIP-516).
 * - The transaction coordinator verifies the first batch of a transaction in each partition
 *   (KIP-890). From version 12 on, it also adds the partition to the transaction.
 *   TRANSACTION_ABORTABLE exists from version 11 on. If the coordinator is not ready, the error is
 *   NOT_ENOUGH_REPLICAS, which clients retry.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import {
  checkProducedRecords,
  isIdempotent,
  type ProduceRejection,
} from '../wire/produced-records.ts';
import { ACKS_ALL } from '../wire/special-values.ts';
import {
  type RequestContext,
  type Handler,
  NO_REPLY,
  type Partition,
  type ProducerIdentity,
  type Reply,
  type Request,
  type VerificationResult,
} from './context.ts';
import { LeaderHints } from './shared/leader-hints.ts';
import { mergeDuplicateTopics } from './shared/merged-topics.ts';
import {
  type ProducePartitionResponse,
  buildProduceSuccess,
  buildProduceError,
  buildLogAppendError,
  buildTxnVerificationError,
  explainRefusal,
  finishAcksZeroProduce,
  logProduceWarning,
} from './shared/produce-responses.ts';
import { getTxnVerificationMode, readTransactionalBatch } from './shared/transactional-produce.ts';
import {
  type AppendAttempt,
  appendInOrder,
  toCompletedAttempt,
  type QueuedBatch,
  yieldIfManyBatches,
  tryAppend,
} from './shared/waiting-appends.ts';

const CURRENT_LEADER_FROM_VERSION = 10;
const TOPIC_IDS_FROM_VERSION = 13;

/** Only a client with this id may write to internal topics. */
const ADMIN_CLIENT_ID = '__admin_client';
const MULTIPLE_PRODUCERS_MESSAGE = 'Transactional records contained more than one producer ID';
const MISSING_TRANSACTIONAL_ID_REASON =
  "The batch's attributes state that it is transactional, but the request's transactionalId is null";

type Topic = Request<'produce'>['topicData'][number];

/** The records for one partition. */
interface PartitionBatch extends QueuedBatch {
  readonly topic: Topic;
  verification: VerificationResult | undefined;
}

interface RequestError {
  readonly error: ErrorCode;
  readonly message: string | null;
  /** The records that have caused the error, and what is wrong with them. */
  readonly origin:
    | { readonly topic: Topic; readonly index: number; readonly reason: string }
    | undefined;
}

/** The state of one request, which the functions in `PRODUCE_STEPS` read and update. */
interface ProduceState {
  readonly request: Request<'produce'>;
  readonly context: RequestContext;
  /** The request's topics, with repeated topics and partitions merged. */
  readonly topics: readonly Topic[];
  readonly batches: readonly PartitionBatch[];
  /** An error for the whole request, which skips the remaining steps. */
  requestError: RequestError | undefined;
  /** The errors that `validateRecordSets` found in single record sets. */
  errorsByPartitionData: Map<PartitionBatch['data'], ProduceRejection> | undefined;
  /** The producer whose transaction contains the batches. */
  producer: ProducerIdentity | undefined;
  readonly acknowledgements: PendingAcknowledgements;
  waitsForReplicas: boolean;
  isIdempotent: boolean;
}

/**
 * All that the partitions keep of a request. They may wait long after its timeout, or after its
 * client has left, and must not keep its records in memory meanwhile.
 */
interface PendingAcknowledgements {
  /** The number of appended batches that are not written or committed yet. */
  batchCount: number;
  onComplete: (() => void) | undefined;
}

/**
 * One stage in the handling of a request. It returns a promise only if it has to wait. After the
 * steps come `waitForAcknowledgements` and `buildProduceReply`.
 */
type ProduceStep = (produceState: ProduceState) => Promise<void> | void;

const PRODUCE_STEPS: readonly ProduceStep[] = [
  yieldIfManyBatches,
  readSchemas,
  validateRecordSets,
  verifyTransaction,
  appendBatches,
];

export const produce: Handler<'produce'> = (request, context) => {
  const topics = mergeDuplicateTopics(request.topicData, 'partitionData', getPartitionIndex);

  const batches = new Array<PartitionBatch>(topics.reduce(addPartitionCount, 0));
  let nextBatchIndex = 0;
  for (const topic of topics) {
    for (const data of topic.partitionData) {
      batches[nextBatchIndex++] = {
        topic,
        data,
        verification: undefined,
        prevalidated: undefined,
        response: undefined,
      };
    }
  }

  return runSteps(0, {
    request,
    context,
    topics,
    batches,
    requestError: undefined,
    errorsByPartitionData: undefined,
    producer: undefined,
    acknowledgements: { batchCount: 0, onComplete: undefined },
    waitsForReplicas: false,
    isIdempotent: false,
  });
};

function runSteps(
  firstStepIndex: number,
  produceState: ProduceState,
): Reply<'produce'> | Promise<Reply<'produce'>> {
  for (let stepIndex = firstStepIndex; stepIndex < PRODUCE_STEPS.length; stepIndex++) {
    if (produceState.requestError !== undefined) break;

    const pendingStep = PRODUCE_STEPS[stepIndex]?.(produceState);
    if (pendingStep !== undefined) {
      return pendingStep.then(runSteps.bind(undefined, stepIndex + 1, produceState));
    }
  }

  const reply =
    produceState.acknowledgements.batchCount === 0
      ? buildProduceReply(produceState)
      : waitForAcknowledgements(produceState);

  // Lets the connection start its next Produce request now, so that both can share one write to the
  // log. That request then also does not wait for a response that an injected fault holds back.
  produceState.context.connection.startNextProduce?.(produceState.isIdempotent);
  return reply;
}

/**
 * Reads the latest schemas for topics that validate schema ids. If that fails, the request gets
 * NOT_ENOUGH_REPLICAS, because clients retry after this error.
 */
function readSchemas(produceState: ProduceState): Promise<void> | undefined {
  const { topics, context } = produceState;
  const { validation } = context.schemas;
  if (validation === undefined) return undefined;

  const topicNames = topics.map((topic) => resolveTopicName(topic, context));
  return validation.readSchemas(topicNames)?.then((failure) => {
    if (failure !== undefined) {
      failWholeRequest(produceState, ErrorCode.NOT_ENOUGH_REPLICAS, failure);
    }
  });
}

/**
 * Checks the record sets without the state of their logs. Also checks the earlier batches of a
 * repeated partition: they are not appended, but can still fail the request.
 */
function validateRecordSets(produceState: ProduceState): void {
  const { request, context } = produceState;
  for (const topic of request.topicData) {
    for (const data of topic.partitionData) {
      const rejection = checkProducedRecords(data.records, context.apiVersion);
      if (rejection !== undefined) {
        const isMalformed = rejection.error === ErrorCode.UNKNOWN_SERVER_ERROR;
        const failsWholeRequest =
          rejection.failsWholeRequest &&
          (!isMalformed || partitionExists(topic, data.index, context));
        if (failsWholeRequest) {
          const origin = { topic, index: data.index, reason: rejection.reason };
          return failWholeRequest(produceState, rejection.error, rejection.message, origin);
        }

        produceState.errorsByPartitionData ??= new Map();
        produceState.errorsByPartitionData.set(data, rejection);
      }

      const header = readTransactionalBatch(data.records);
      if (header === undefined) continue;
      if (request.transactionalId === null) {
        return failWholeRequest(
          produceState,
          ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
          null,
          { topic, index: data.index, reason: MISSING_TRANSACTIONAL_ID_REASON },
        );
      }

      const { producerId, producerEpoch } = header;
      if (producerId < 0 || rejection !== undefined) continue;
      if (!partitionExists(topic, data.index, context)) continue;

      // Refuses transactional batches of more than one producer. The coordinator verifies only one
      // producer for each request, so the batches of a second one would be appended unverified.
      produceState.producer ??= { producerId, producerEpoch };
      const { producer } = produceState;
      if (producer.producerId !== producerId || producer.producerEpoch !== producerEpoch) {
        return failWholeRequest(
          produceState,
          ErrorCode.INVALID_PRODUCER_ID_MAPPING,
          MULTIPLE_PRODUCERS_MESSAGE,
        );
      }
    }
  }
}

/**
 * Asks the transaction coordinator about the partitions in which the transaction has no batch yet.
 * A batch outside the coordinator's transaction would never get a marker, and would hold back the
 * last stable offset for ever (KIP-890).
 */
function verifyTransaction({
  request: { transactionalId },
  context,
  batches,
  errorsByPartitionData,
  producer,
}: ProduceState): Promise<void> | void {
  if (producer === undefined || transactionalId === null) return;

  const partitionsToVerify: {
    batch: PartitionBatch;
    partition: Partition;
    baseSequence: number;
  }[] = [];
  for (const batch of batches) {
    const partition = findLocalPartition(batch, context);
    const isRejected = errorsByPartitionData?.has(batch.data) === true;
    const header = isRejected ? undefined : readTransactionalBatch(batch.data.records);
    if (header === undefined || header.producerId < 0) continue;

    if (partition === undefined) {
      // Stores the error now. The partition may appear on this broker while the other partitions
      // are verified, and would then refuse the unverified batch with a fatal error.
      const error = getMissingPartitionError(batch.topic, batch.data.index, context);
      batch.verification = { error, guard: undefined };
    } else {
      partitionsToVerify.push({ batch, partition, baseSequence: header.baseSequence });
    }
  }

  const storeVerifications = (results: readonly VerificationResult[]): void => {
    for (const [index, { batch }] of partitionsToVerify.entries()) {
      batch.verification = results[index];
    }
  };

  // The version tells whether the broker adds the partitions, and which errors the client knows.
  const verifications = context.transactionVerifier.verify(
    { transactionalId, ...producer },
    getTxnVerificationMode(context.apiVersion),
    partitionsToVerify,
  );
  return verifications instanceof Promise
    ? verifications.then(storeVerifications)
    : storeVerifications(verifications);
}

function appendBatches(produceState: ProduceState): Promise<void> | undefined {
  return appendInOrder(produceState, appendBatch);
}

/**
 * Checks one batch and appends it. For a large batch, this function runs again after a worker
 * thread has validated it, so that all checks of the state happen in the same turn of the event
 * loop as the append.
 */
function appendBatch(
  batch: PartitionBatch,
  produceState: ProduceState,
): AppendAttempt<ProducePartitionResponse> {
  const { request, context } = produceState;
  const { topic, data, verification } = batch;
  const { index, records } = data;
  const { acks } = request;

  const partition = findLocalPartition(batch, context);
  if (partition === undefined) {
    return toCompletedAttempt(
      buildProduceError(index, getMissingPartitionError(topic, index, context)),
    );
  }

  const rejection = produceState.errorsByPartitionData?.get(data);
  if (rejection !== undefined || records === null) {
    const response = buildProduceError(index, rejection?.error ?? ErrorCode.INVALID_RECORD);
    return toCompletedAttempt(
      explainRefusal(response, rejection?.reason, partition.topic, context),
    );
  }
  if (verification !== undefined && verification.error !== ErrorCode.NONE) {
    return toCompletedAttempt(
      buildTxnVerificationError(
        index,
        verification.error,
        getTxnVerificationMode(context.apiVersion),
      ),
    );
  }

  if (acks !== ACKS_ALL && acks !== 0 && acks !== 1) {
    const reason = `The request states acks ${acks}, but only -1, 0 and 1 exist`;
    return toCompletedAttempt({
      ...buildProduceError(index, ErrorCode.INVALID_REQUIRED_ACKS),
      reason,
    });
  }
  if (partition.isInternal && context.clientId !== ADMIN_CLIENT_ID) {
    const reason = 'Clients cannot write to an internal topic';
    return toCompletedAttempt({
      ...buildProduceError(index, ErrorCode.INVALID_TOPIC_EXCEPTION),
      reason,
    });
  }

  const hasTooFewReplicas =
    context.olderRelease !== undefined && acks === ACKS_ALL && lacksReplicas(partition, context);
  if (hasTooFewReplicas) {
    return toCompletedAttempt(buildProduceError(index, ErrorCode.NOT_ENOUGH_REPLICAS));
  }

  // The partition checks the leadership and the ISR. Its log validates the records, assigns the
  // offsets and queues the write.
  const attempt = tryAppend(partition, records, {
    requiredAcks: acks,
    origin: 'client',
    verificationGuard: verification?.guard,
    recordCheck: context.schemas.validation?.getRecordCheck(partition.topic),
    eventLoopBudget: context.connection.eventLoopBudget,
    prevalidation: batch.prevalidated,
  });
  if (attempt.kind !== 'done') return attempt;

  const { result } = attempt;
  if (result.ok) {
    context.partitions.trafficHooks.onClientAppend?.(
      partition,
      records,
      result,
      context.clientId ?? '',
    );
    const partitionResponse = buildProduceSuccess(index, result);
    produceState.isIdempotent ||= isIdempotent(records);
    if (acks !== 0) {
      trackAcknowledgement(partition, result.lastOffset + 1, partitionResponse, produceState);
    }
    return toCompletedAttempt(partitionResponse);
  }

  if (result.exceedsNonKafkaLimit === true) {
    logProduceWarning(
      `refused records of client ${context.clientId}: ${result.message}`,
      context.loggers,
    );
    return toCompletedAttempt(buildProduceError(index, result.error, result.message));
  }
  return toCompletedAttempt(buildLogAppendError(index, partition, result, context));
}

/**
 * Whether the topic would have fewer replicas than min.insync.replicas in the cluster that this
 * broker imitates, which then refuses acks=all. False unless `settings.imitatedBrokers` provides
 * that replication factor.
 */
function lacksReplicas(partition: Partition, { settings, image }: RequestContext): boolean {
  const replicationFactor = settings.imitatedBrokers?.getReplicationFactor?.(
    partition,
    image.brokers.size,
  );
  if (replicationFactor === undefined || !partition.isLeader) return false;
  return replicationFactor < partition.log.config.minInsyncReplicas;
}

/**
 * Waits for the batch to be written or committed. Must run in the same turn of the event loop as
 * the append, to notice any loss of the leadership. The partition's error is REQUEST_TIMED_OUT
 * until `onOffsetReached` runs.
 */
function trackAcknowledgement(
  partition: Partition,
  endOffset: number,
  partitionResponse: ProducePartitionResponse,
  produceState: ProduceState,
): void {
  const needsAllReplicas = produceState.request.acks === ACKS_ALL;
  partitionResponse.errorCode = ErrorCode.REQUEST_TIMED_OUT;
  const { acknowledgements } = produceState;
  acknowledgements.batchCount++;
  produceState.waitsForReplicas ||= needsAllReplicas && partition.isr.length > 1;

  const onOffsetReached = (failure: ErrorCode): void => {
    // The ISR may have shrunk since the append. Reporting success would then promise
    // min.insync.replicas copies of a batch that may have fewer.
    const isUnderMinIsr =
      failure === ErrorCode.NONE &&
      needsAllReplicas &&
      partition.isr.length < partition.effectiveMinIsr;
    partitionResponse.errorCode = isUnderMinIsr
      ? ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND
      : failure;

    acknowledgements.batchCount--;
    if (acknowledgements.batchCount === 0) acknowledgements.onComplete?.();
  };

  // The append has only queued the write. Even acks=1 waits for it, or a crash of this process
  // would lose acknowledged records.
  if (needsAllReplicas) partition.onCommitted(endOffset, onOffsetReached);
  else partition.onWritten(endOffset, onOffsetReached);
}

/** Waits until all batches are written or committed. */
function waitForAcknowledgements(produceState: ProduceState): Promise<Reply<'produce'>> {
  if (produceState.waitsForReplicas) return waitForReplicas(produceState);

  return new Promise((resolve) => {
    // V8 puts a function literal that is assigned to a property into the old generation. There it
    // would keep the request until the next full collection.
    const respond = (): void => resolve(buildProduceReply(produceState));
    produceState.acknowledgements.onComplete = respond;
  });
}

/**
 * Also ends at the request's timeout, or when its connection closes. The batches are replicated all
 * the same, but the request no longer holds its memory.
 */
function waitForReplicas(produceState: ProduceState): Promise<Reply<'produce'>> {
  const { request, context, acknowledgements } = produceState;
  if (context.connection.closed) return Promise.resolve(NO_REPLY);

  return new Promise((resolve) => {
    const finish = (reply: Reply<'produce'>): void => {
      acknowledgements.onComplete = undefined;
      deadline.cancel();
      removeCloseListener();
      resolve(reply);
    };
    const respond = (): void => finish(buildProduceReply(produceState));

    const deadline = context.partitions.deadlines.after(request.timeoutMs, respond);
    acknowledgements.onComplete = respond;
    const removeCloseListener = context.connection.onClosed(() => finish(NO_REPLY));
  });
}

function buildProduceReply({
  request,
  context,
  topics,
  batches,
  requestError,
}: ProduceState): Reply<'produce'> {
  let leaderHints: LeaderHints | undefined;
  let nextBatchIndex = 0;

  const responses = topics.map((topic) => ({
    name: topic.name,
    topicId: topic.topicId,
    partitionResponses: topic.partitionData.map(({ index }) => {
      const partitionResponse =
        requestError === undefined
          ? (batches[nextBatchIndex++]?.response as ProducePartitionResponse)
          : buildRequestErrorResponse(requestError, topic, index, context);

      if (partitionResponse.errorCode !== ErrorCode.NOT_LEADER_OR_FOLLOWER) {
        return partitionResponse;
      }
      if (context.apiVersion < CURRENT_LEADER_FROM_VERSION) return partitionResponse;

      leaderHints ??= new LeaderHints(context);
      return {
        ...partitionResponse,
        currentLeader: leaderHints.resolveLeader(resolveTopicName(topic, context), index),
      };
    }),
  }));

  if (request.acks === 0) return finishAcksZeroProduce(responses);
  return leaderHints === undefined
    ? { responses }
    : { responses, nodeEndpoints: leaderHints.endpoints };
}

function buildRequestErrorResponse(
  { error, message, origin }: RequestError,
  topic: Topic,
  index: number,
  context: RequestContext,
): ProducePartitionResponse {
  const response = buildProduceError(index, error, message);
  if (origin === undefined) return response;

  const isOrigin =
    origin.index === index &&
    origin.topic.name === topic.name &&
    origin.topic.topicId === topic.topicId;
  return isOrigin
    ? explainRefusal(response, origin.reason, resolveTopicName(topic, context), context)
    : { ...response, reason: 'The batch of another partition has failed the whole request' };
}

function failWholeRequest(
  produceState: ProduceState,
  error: ErrorCode,
  message: string | null,
  origin?: RequestError['origin'],
): void {
  produceState.requestError = { error, message, origin };
}

const getPartitionIndex = ({ index }: PartitionBatch['data']): number => index;

const addPartitionCount = (count: number, { partitionData }: Topic): number =>
  count + partitionData.length;

function resolveTopicName(topic: Topic, context: RequestContext): string {
  if (context.apiVersion < TOPIC_IDS_FROM_VERSION) return topic.name;
  return context.image.topicsById.get(topic.topicId)?.name ?? '';
}

function findLocalPartition(
  { topic, data }: PartitionBatch,
  { partitions, apiVersion }: RequestContext,
): Partition | undefined {
  return apiVersion < TOPIC_IDS_FROM_VERSION
    ? partitions.find(topic.name, data.index)
    : partitions.findById(topic.topicId, data.index);
}

function partitionExists(topic: Topic, index: number, context: RequestContext): boolean {
  return context.image.partition(resolveTopicName(topic, context), index) !== undefined;
}

function getMissingPartitionError(topic: Topic, index: number, context: RequestContext): ErrorCode {
  if (context.apiVersion >= TOPIC_IDS_FROM_VERSION && resolveTopicName(topic, context) === '') {
    return ErrorCode.UNKNOWN_TOPIC_ID;
  }
  return partitionExists(topic, index, context)
    ? ErrorCode.NOT_LEADER_OR_FOLLOWER
    : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
}
