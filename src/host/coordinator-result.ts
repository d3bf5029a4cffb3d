/** The reply of a coordinator's state machine, or an error. */
import { ErrorCode } from '../wire/generated/errors.ts';

export type CoordinatorResult<Reply extends { readonly kind: string }, K extends Reply['kind']> =
  | { readonly error: typeof ErrorCode.NONE; readonly reply: Extract<Reply, { readonly kind: K }> }
  | { readonly error: Exclude<ErrorCode, typeof ErrorCode.NONE>; readonly reply?: undefined };

export function toErrorResult(error: ErrorCode): {
  readonly error: Exclude<ErrorCode, typeof ErrorCode.NONE>;
} {
  if (error === ErrorCode.NONE) throw new Error('a failure without an error');
  return { error };
}

/** Maps errors of the coordinator's partition to errors for its clients. */
export function toCoordinatorError(error: ErrorCode): ErrorCode {
  switch (error) {
    // NETWORK_EXCEPTION means that the transaction coordinator did not answer. Older clients do not
    // retry on it, so they get an error on which they do.
    case ErrorCode.NETWORK_EXCEPTION:
      return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
    case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
    case ErrorCode.NOT_ENOUGH_REPLICAS:
    case ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND:
    case ErrorCode.REQUEST_TIMED_OUT:
      return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    case ErrorCode.NOT_LEADER_OR_FOLLOWER:
    case ErrorCode.KAFKA_STORAGE_ERROR:
      return ErrorCode.NOT_COORDINATOR;
    case ErrorCode.MESSAGE_TOO_LARGE:
    case ErrorCode.RECORD_LIST_TOO_LARGE:
    case ErrorCode.INVALID_FETCH_SIZE:
      return ErrorCode.UNKNOWN_SERVER_ERROR;
    default:
      return error;
  }
}
