/** What a Produce response says about one partition. */
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import { UnreportedError } from '../../wire/protocol-violation.ts';
import { partitionName } from '../../wire/topic-name.ts';
import { type AppendResult, NO_REPLY, type Partition, type Response, type VerificationSupport } from '../context.ts';

type Responses = Response<'produce'>['responses'];

export type Answer = Responses[number]['partitionResponses'][number] & {
  /** May change until the response is sent. */
  errorCode: ErrorCode;
  /** Why the log has refused the records, also if the response has no place for it. */
  readonly reason?: string | null;
};

const UNABLE = 'Unable to verify the partition has been added to the transaction. Underlying error: ';

const WITHOUT_LOG_START: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.KAFKA_STORAGE_ERROR,
]);

export function appended(index: number, { firstOffset, logAppendTimeMs, logStartOffset }: AppendResult & { ok: true }): Answer {
  return { index, errorCode: ErrorCode.NONE, baseOffset: firstOffset, logAppendTimeMs, logStartOffset, errorMessage: null };
}

export function refused(index: number, errorCode: ErrorCode, errorMessage: string | null = null): Answer {
  return { index, errorCode, baseOffset: -1, logAppendTimeMs: -1, logStartOffset: -1, errorMessage };
}

/** There is no log start offset if the log is missing or the records are invalid. Only record errors have a message. */
export function refusedByLog(index: number, partition: Partition, result: AppendResult & { ok: false }): Answer {
  return {
    ...refused(index, result.error, result.recordErrors.length > 0 ? result.message : null),
    reason: result.reason ?? result.message,
    logStartOffset: WITHOUT_LOG_START.has(result.error) ? -1 : partition.log.logStartOffset,
    recordErrors: result.recordErrors.map(({ batchIndex, message }) => ({ batchIndex, batchIndexErrorMessage: message })),
  };
}

/** For a batch that the transaction coordinator did not verify. Source: ReplicaManager.handleProduceAppend. */
export function unverified(index: number, error: ErrorCode, support: VerificationSupport): Answer {
  switch (error) {
    case ErrorCode.INVALID_TXN_STATE:
      return refused(index, error, 'Partition was not added to the transaction');
    case ErrorCode.CONCURRENT_TRANSACTIONS:
      return support === 'adds' ? refused(index, error) : refusedForNow(index, error);
    case ErrorCode.NETWORK_EXCEPTION:
    case ErrorCode.COORDINATOR_LOAD_IN_PROGRESS:
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
    case ErrorCode.NOT_COORDINATOR:
      return refusedForNow(index, error);
    default:
      return refused(index, error);
  }
}

const refusedForNow = (index: number, error: ErrorCode): Answer =>
  refused(index, ErrorCode.NOT_ENOUGH_REPLICAS, `${UNABLE}${ERROR_NAMES.get(error) ?? error}`);

/** With acks=0, an error closes the connection, since no response can report it. */
export function withoutAnswer(topics: Responses): typeof NO_REPLY {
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
