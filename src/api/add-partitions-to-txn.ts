/**
 * AddPartitionsToTxn, versions 0 to 5: adds partitions to a transaction. With `verifyOnly`, checks
 * whether the transaction contains the partitions.
 *
 * - Clients use versions up to 3, whose requests have a single transaction. Brokers use version 4
 *   and later, whose requests have several transactions (KIP-890).
 * - If any partition does not exist, no partition is added, and the others get
 *   OPERATION_NOT_ATTEMPTED.
 * - If a transactional id is repeated, its last entry determines which partitions are added. If all
 *   partitions get the same error, the response lists the partitions of the first entry.
 * - Fenced producers get PRODUCER_FENCED from version 2 on, and INVALID_PRODUCER_EPOCH in earlier
 *   versions (KIP-588).
 * - A request without transactions gets an empty response. Apache Kafka does not respond to such a
 *   request.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import { INTERNAL_TOPICS } from '../wire/topic-name.ts';
import type { RequestContext, Handler, Request, Response, TopicPartitions } from './context.ts';
import {
  toTransactionalProducer,
  adaptFencingErrorToVersion,
} from './shared/transactional-producer.ts';

const BATCHED_FROM_VERSION = 4;
const FENCED_FROM_VERSION = 2;
const NO_DENIED_TOPICS: ReadonlySet<string> = new Set();

type Transaction = Request<'addPartitionsToTxn'>['transactions'][number];
type Topic = Transaction['topics'][number];
type TopicResults = Response<'addPartitionsToTxn'>['resultsByTopicV3AndBelow'] & {};

export const addPartitionsToTxn: Handler<'addPartitionsToTxn'> = async (request, context) => {
  if (context.apiVersion < BATCHED_FROM_VERSION) {
    const transaction = {
      transactionalId: request.v3AndBelowTransactionalId,
      producerId: request.v3AndBelowProducerId,
      producerEpoch: request.v3AndBelowProducerEpoch,
      verifyOnly: false,
      topics: request.v3AndBelowTopics,
    };
    const resultsByTopicV3AndBelow = await addOrVerifyPartitions(transaction, context);
    return { throttleTimeMs: 0, resultsByTopicV3AndBelow };
  }

  const { transactions } = request;
  const firstTopicsByTransactionalId = new Map(
    transactions.toReversed().map(({ transactionalId, topics }) => [transactionalId, topics]),
  );
  const lastTopicsByTransactionalId = new Map(
    transactions.map(({ transactionalId, topics }) => [transactionalId, topics]),
  );

  const resultsByTransaction = await Promise.all(
    transactions.map(async (transaction) => {
      const { transactionalId } = transaction;
      const topics = lastTopicsByTransactionalId.get(transactionalId) ?? [];
      return {
        transactionalId,
        topicResults: await addOrVerifyPartitions(
          { ...transaction, topics },
          context,
          firstTopicsByTransactionalId.get(transactionalId),
        ),
      };
    }),
  );

  // A transaction.version that is too low fails the whole request, as in Apache Kafka.
  if (resultsByTransaction.some(({ topicResults }) => hasUnsupportedVersionError(topicResults))) {
    return {
      throttleTimeMs: 0,
      errorCode: ErrorCode.UNSUPPORTED_VERSION,
      resultsByTransaction: [],
    };
  }
  return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, resultsByTransaction };
};

/**
 * Adds the partitions to the transaction, or with `verifyOnly` checks that it contains them.
 * `responseTopics` are the topics that the result of an attempt to add lists; they differ from the
 * transaction's if its id is repeated in the request.
 */
async function addOrVerifyPartitions(
  transaction: Transaction,
  context: RequestContext,
  responseTopics: readonly Topic[] = transaction.topics,
): Promise<TopicResults> {
  const { topics } = transaction;
  const hasPartition = (topic: string, index: number): boolean =>
    context.image.partition(topic, index) !== undefined;
  const isRefused = (topic: string, index: number): boolean =>
    isForbiddenInternalTopic(topic, context) || !hasPartition(topic, index);

  if (topics.some(({ name, partitions }) => partitions.some((index) => isRefused(name, index)))) {
    return buildNotAttemptedResults(topics, NO_DENIED_TOPICS, context);
  }

  return transaction.verifyOnly
    ? verifyPartitions(transaction, context)
    : addPartitions(transaction, context, responseTopics);
}

/** Clients may not add internal topics. Brokers may add them on behalf of the group coordinator. */
function isForbiddenInternalTopic(topic: string, { apiVersion }: RequestContext): boolean {
  return apiVersion < BATCHED_FROM_VERSION && INTERNAL_TOPICS.has(topic);
}

/**
 * Builds the results of a request that adds nothing, because a partition is denied or unknown. The
 * other partitions get OPERATION_NOT_ATTEMPTED. `deniedTopics` contains the topics to which the
 * client may not write.
 */
export function buildNotAttemptedResults(
  topics: readonly Topic[],
  deniedTopics: ReadonlySet<string>,
  context: RequestContext,
): TopicResults {
  return buildTopicResults(topics, (topic, index) => {
    if (isForbiddenInternalTopic(topic, context) || deniedTopics.has(topic)) {
      return ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    }

    const isKnownPartition = context.image.partition(topic, index) !== undefined;
    return isKnownPartition
      ? ErrorCode.OPERATION_NOT_ATTEMPTED
      : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  });
}

function hasUnsupportedVersionError(results: TopicResults): boolean {
  return results.some(({ resultsByPartition }) =>
    resultsByPartition.some(
      ({ partitionErrorCode }) => partitionErrorCode === ErrorCode.UNSUPPORTED_VERSION,
    ),
  );
}

async function addPartitions(
  transaction: Transaction,
  { apiVersion, transactions }: RequestContext,
  responseTopics: readonly Topic[],
): Promise<TopicResults> {
  const clientTransactionVersion = apiVersion >= BATCHED_FROM_VERSION ? 2 : 0;
  const error = await transactions.addPartitions(
    toTransactionalProducer(transaction),
    groupPartitionsByTopic(transaction.topics),
    clientTransactionVersion,
  );

  const errorCode = adaptFencingErrorToVersion(error, apiVersion, FENCED_FROM_VERSION);
  return responseTopics.map(({ name, partitions }) => ({
    name,
    resultsByPartition: partitions.map(createPartitionResultBuilder(() => errorCode)),
  }));
}

async function verifyPartitions(
  transaction: Transaction,
  { transactions }: RequestContext,
): Promise<TopicResults> {
  const { topics } = transaction;
  const verification = await transactions.verifyPartitions(
    toTransactionalProducer(transaction),
    groupPartitionsByTopic(topics),
  );
  if (verification.reply === undefined) return buildTopicResults(topics, () => verification.error);

  const { missingPartitions } = verification.reply;
  return buildTopicResults(topics, (topic, index) =>
    missingPartitions.get(topic)?.has(index) === true
      ? ErrorCode.TRANSACTION_ABORTABLE
      : ErrorCode.NONE,
  );
}

/** Lists each topic and partition once. Omits topics without partitions. */
function buildTopicResults(
  topics: readonly Topic[],
  getErrorCode: (topic: string, index: number) => ErrorCode,
): TopicResults {
  return [...groupPartitionsByTopic(topics)].map(([name, partitions]) => ({
    name,
    resultsByPartition: [...partitions].map(
      createPartitionResultBuilder((index) => getErrorCode(name, index)),
    ),
  }));
}

function createPartitionResultBuilder(getErrorCode: (index: number) => ErrorCode) {
  return (partitionIndex: number) => ({
    partitionIndex,
    partitionErrorCode: getErrorCode(partitionIndex),
  });
}

function groupPartitionsByTopic(topics: readonly Topic[]): TopicPartitions {
  const partitionsByTopic = new Map<string, Set<number>>();
  for (const { name, partitions } of topics) {
    if (partitions.length === 0) continue;

    const earlierPartitions = partitionsByTopic.get(name) ?? [];
    partitionsByTopic.set(name, new Set([...earlierPartitions, ...partitions]));
  }
  return partitionsByTopic;
}
