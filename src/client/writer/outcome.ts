/**
 * The outcome of writing a record, and helpers that tell from a Produce error whether the record
 * may have been stored.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Refusal } from '../../wire/refusal.ts';
import { NotSent } from '../kafka.ts';
import { ACKS_ALL } from '../../wire/special-values.ts';

export interface DeliverySuccess {
  /** With acks=0, this only means that the record was sent. */
  readonly status: 'stored';
  readonly partition: number;
  /** The record's offset; -1 if the broker does not report it. */
  readonly offset: number;
  /**
   * True if the record was sent again in a way that the broker cannot recognize as a repetition,
   * although an earlier attempt may have stored it.
   */
  readonly mayBeDuplicated: boolean;
}

export interface DeliveryFailure {
  readonly status: 'not stored' | 'unknown';
  /** The error with which the write has failed. */
  readonly refusal: Refusal;
}

export type DeliveryOutcome = DeliverySuccess | DeliveryFailure;

export const TOO_LARGE_ERROR_CODES: readonly number[] = [
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
];

const RECORD_LEVEL_ERROR_CODES: readonly number[] = [
  ...TOO_LARGE_ERROR_CODES,
  ErrorCode.INVALID_RECORD,
  ErrorCode.INVALID_TIMESTAMP,
];

const PRE_APPEND_ERROR_CODES: ReadonlySet<number> = new Set([
  ...RECORD_LEVEL_ERROR_CODES,
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.LEADER_NOT_AVAILABLE,
  ErrorCode.INVALID_TOPIC_EXCEPTION,
  ErrorCode.NOT_ENOUGH_REPLICAS,
  ErrorCode.INVALID_REQUIRED_ACKS,
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  ErrorCode.UNSUPPORTED_VERSION,
  ErrorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT,
  ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.INVALID_PRODUCER_EPOCH,
  ErrorCode.UNKNOWN_PRODUCER_ID,
]);

export const getRefusalErrorCode = (refusal: Refusal): number =>
  refusal.error?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;

export const isTooLargeError = (refusal: Refusal): boolean =>
  TOO_LARGE_ERROR_CODES.includes(getRefusalErrorCode(refusal));

/** True for errors that concern single records, so that the broker may accept the other records. */
export const isRecordLevelError = (refusal: Refusal): boolean =>
  RECORD_LEVEL_ERROR_CODES.includes(getRefusalErrorCode(refusal));

/**
 * Whether the batch may be in the log despite the error. With acks=all, that includes
 * NOT_LEADER_OR_FOLLOWER: a broker that loses the leadership while it waits for its followers has
 * appended the batch, and the new leader may have it.
 */
export function mayHaveStoredBatch(refusal: Refusal, acks = ACKS_ALL): boolean {
  if (refusal instanceof NotSent) return false;

  const errorCode = getRefusalErrorCode(refusal);
  if (errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER) return acks === ACKS_ALL;
  return !PRE_APPEND_ERROR_CODES.has(errorCode);
}
