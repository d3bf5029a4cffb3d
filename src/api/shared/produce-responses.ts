/** What a Produce response says about one partition. */
import { maskNumbers } from '../../basics/masked-numbers.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import { UnreportedError } from '../../wire/protocol-violation.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import {
  type AppendResult,
  NO_REPLY,
  type Partition,
  type RequestContext,
  type Response,
  type ClientTransactionSupport,
} from '../context.ts';

type ProduceTopicResponses = Response<'produce'>['responses'];

export type ProducePartitionResponse =
  ProduceTopicResponses[number]['partitionResponses'][number] & {
    /**
     * Writable, because the outcome may become known only after the append, while the response
     * waits.
     */
    errorCode: ErrorCode;
    /**
     * Why the broker has refused the records. It is not sent to the client, and is set even if
     * `errorMessage` is null.
     */
    readonly reason?: string | null | undefined;
    /** For malformed records: the error and `reason` without values. Equal for equal mistakes. */
    readonly mistake?: string | undefined;
  };

const VERIFICATION_FAILED_PREFIX =
  'Unable to verify the partition has been added to the transaction. Underlying error: ';

const ERRORS_WITHOUT_LOG_START_OFFSET: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.KAFKA_STORAGE_ERROR,
]);

const MALFORMED_RECORD_ERRORS: readonly ErrorCode[] = [
  ErrorCode.UNKNOWN_SERVER_ERROR,
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.INVALID_RECORD,
  ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
];

export function buildProduceSuccess(
  index: number,
  { firstOffset, logAppendTimeMs, logStartOffset }: AppendResult & { ok: true },
): ProducePartitionResponse {
  return {
    index,
    errorCode: ErrorCode.NONE,
    baseOffset: firstOffset,
    logAppendTimeMs,
    logStartOffset,
    errorMessage: null,
  };
}

export function buildProduceError(
  index: number,
  errorCode: ErrorCode,
  errorMessage: string | null = null,
): ProducePartitionResponse {
  return {
    index,
    errorCode,
    baseOffset: -1,
    logAppendTimeMs: -1,
    logStartOffset: -1,
    errorMessage,
  };
}

/**
 * Adds the reason to the response for refused records. The protocol has no place for the reason of
 * malformed records, so it is logged, too.
 */
export function explainRefusal(
  response: ProducePartitionResponse,
  reason: string | null | undefined,
  topic: string,
  { clientId, loggers }: RequestContext,
): ProducePartitionResponse {
  const { index, errorCode, recordErrors = [] } = response;
  const isMalformed = MALFORMED_RECORD_ERRORS.includes(errorCode) && recordErrors.length === 0;
  if (!isMalformed || !reason) return { ...response, reason };

  const partitionName = formatPartitionName(topic, index);
  logProduceWarning(
    `refused records of client ${clientId} for ${partitionName}: ${reason}`,
    loggers,
  );

  const pattern = maskNumbers(reason.replaceAll(partitionName, ''));
  return { ...response, reason, mistake: `${ERROR_NAMES.get(errorCode)}: ${pattern}` };
}

export function logProduceWarning(message: string, loggers: RequestContext['loggers']): void {
  loggers.getLogger('org.apache.kafka.storage.internals.log.LogManager').warn(message);
}

/**
 * Builds the response for records that the log has refused. It has a message only if single records
 * are invalid, and no log start offset for `ERRORS_WITHOUT_LOG_START_OFFSET`.
 */
export function buildLogAppendError(
  index: number,
  partition: Partition,
  result: AppendResult & { ok: false },
  context: RequestContext,
): ProducePartitionResponse {
  const errorMessage = result.recordErrors.length > 0 ? result.message : null;
  const response = {
    ...buildProduceError(index, result.error, errorMessage),
    logStartOffset: ERRORS_WITHOUT_LOG_START_OFFSET.has(result.error)
      ? -1
      : partition.log.logStartOffset,
    recordErrors: result.recordErrors.map(({ batchIndex, message }) => ({
      batchIndex,
      batchIndexErrorMessage: message,
    })),
  };
  return explainRefusal(response, result.reason ?? result.message, partition.topic, context);
}

/**
 * Builds the error response for a batch that the transaction coordinator did not verify. Source:
 * ReplicaManager.handleProduceAppend.
 */
export function buildTxnVerificationError(
  index: number,
  error: ErrorCode,
  verificationSupport: ClientTransactionSupport,
): ProducePartitionResponse {
  switch (error) {
    case ErrorCode.INVALID_TXN_STATE:
      return buildProduceError(index, error, 'Partition was not added to the transaction');
    case ErrorCode.CONCURRENT_TRANSACTIONS:
      return verificationSupport === 'implicitAddPartitions'
        ? buildProduceError(index, error)
        : buildRetriableVerificationError(index, error);
    case ErrorCode.NETWORK_EXCEPTION:
    case ErrorCode.COORDINATOR_LOAD_IN_PROGRESS:
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
    case ErrorCode.NOT_COORDINATOR:
      return buildRetriableVerificationError(index, error);
    default:
      return buildProduceError(index, error);
  }
}

/** Producers do not expect a coordinator's errors from Produce, but retry NOT_ENOUGH_REPLICAS. */
const buildRetriableVerificationError = (
  index: number,
  error: ErrorCode,
): ProducePartitionResponse =>
  buildProduceError(
    index,
    ErrorCode.NOT_ENOUGH_REPLICAS,
    `${VERIFICATION_FAILED_PREFIX}${ERROR_NAMES.get(error) ?? error}`,
  );

/** With acks=0, an error closes the connection, since no response can report it. */
export function finishAcksZeroProduce(topics: ProduceTopicResponses): typeof NO_REPLY {
  for (const topic of topics) {
    for (const { index, errorCode } of topic.partitionResponses) {
      if (errorCode === ErrorCode.NONE) continue;

      const partitionName = formatPartitionName(topic.name || String(topic.topicId), index);
      throw new UnreportedError(
        `produce with acks=0 to ${partitionName} failed with error ${errorCode}: no response can report it`,
        { responses: topics },
      );
    }
  }

  return NO_REPLY;
}
