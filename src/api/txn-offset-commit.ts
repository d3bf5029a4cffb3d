/**
 * TxnOffsetCommit, versions 0 to 6: stores committed offsets as part of a transaction.
 *
 * Later versions add the leader epoch (2, KIP-320), the group member (3, KIP-447),
 * TRANSACTION_ABORTABLE (4, KIP-890) and topic ids (6). From version 5 on, the broker adds the
 * group's partition of `__consumer_offsets` to the transaction (KIP-890).
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type {
  RequestContext,
  Handler,
  Partition,
  Request,
  ClientTransactionSupport,
} from './context.ts';
import { toTransactionalProducer } from './shared/transactional-producer.ts';
import { OffsetCommitTopics, createReadableTopicsFilter } from './shared/offset-topics.ts';
import { NO_SEQUENCE } from '../wire/record-batch.ts';

const LOAD_IN_PROGRESS_ERROR_FROM_VERSION = 2;
const ABORTABLE_ERROR_FROM_VERSION = 4;
const IMPLICIT_ADD_PARTITION_FROM_VERSION = 5;
const TOPIC_IDS_FROM_VERSION = 6;

export const txnOffsetCommit: Handler<'txnOffsetCommit'> = async (request, context) => {
  const { groups, image, apiVersion } = context;
  const usesTopicIds = apiVersion >= TOPIC_IDS_FROM_VERSION;
  const requestedTopics = new OffsetCommitTopics(
    request.topics,
    image,
    usesTopicIds,
    createReadableTopicsFilter(context, 'TxnOffsetCommit'),
  );

  if (requestedTopics.existingTopics.length > 0) {
    const topics = requestedTopics.existingTopics;
    const response = await groups.commitInTransaction(
      { ...request, topics },
      apiVersion,
      (partition) => verifyTransaction(request, partition, context),
    );

    const topicResults = response.topics.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((partitionResult) => ({
        ...partitionResult,
        errorCode: adaptErrorToVersion(partitionResult.errorCode, apiVersion),
      })),
    }));

    // If no topic or partition was refused here, the coordinator's results are already complete.
    if (requestedTopics.areAllAccepted) {
      return {
        throttleTimeMs: 0,
        topics: topicResults.map((topic) => requestedTopics.withNameOrId(topic)),
      };
    }

    for (const topic of topicResults) {
      for (const { partitionIndex, errorCode } of topic.partitions) {
        requestedTopics.addPartitionResult(topic, partitionIndex, errorCode);
      }
    }
  }

  return { throttleTimeMs: 0, topics: requestedTopics.buildTopicResponses() };
};

async function verifyTransaction(
  request: Request<'txnOffsetCommit'>,
  partition: Partition,
  context: RequestContext,
) {
  const partitionsToVerify = [{ partition, baseSequence: NO_SEQUENCE }];
  const [verification] = await context.transactionVerifier.verify(
    toTransactionalProducer(request),
    getVerificationSupport(context.apiVersion),
    partitionsToVerify,
  );
  if (verification === undefined) {
    throw new Error('the verification of one partition returned no result');
  }

  return verification;
}

function getVerificationSupport(apiVersion: number): ClientTransactionSupport {
  if (apiVersion >= IMPLICIT_ADD_PARTITION_FROM_VERSION) return 'implicitAddPartitions';
  return apiVersion >= ABORTABLE_ERROR_FROM_VERSION ? 'abortableError' : 'none';
}

function adaptErrorToVersion(errorCode: number, apiVersion: number): number {
  const isLoading = errorCode === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
  return apiVersion < LOAD_IN_PROGRESS_ERROR_FROM_VERSION && isLoading
    ? ErrorCode.COORDINATOR_NOT_AVAILABLE
    : errorCode;
}
