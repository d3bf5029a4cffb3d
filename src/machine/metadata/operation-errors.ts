/** Errors that several operations return, with Kafka's messages. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { RESPONSE_TEXTS } from '../../wire/generated/response-texts.ts';
import type { ApiError } from '../../wire/api-error.ts';

/**
 * The most records that one request may cause, in the operations that check this limit. A larger
 * batch could be too large for the log.
 */
export const MAX_RECORDS_PER_OPERATION = 10_000;

export const UNKNOWN_TOPIC: ApiError = {
  error: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  message: RESPONSE_TEXTS.UNKNOWN_TOPIC_OR_PARTITION,
};

export const UNKNOWN_TOPIC_ID: ApiError = {
  error: ErrorCode.UNKNOWN_TOPIC_ID,
  message: RESPONSE_TEXTS.UNKNOWN_TOPIC_ID,
};

export const BATCH_TOO_LARGE_ERROR: ApiError = {
  error: ErrorCode.POLICY_VIOLATION,
  message: 'Unable to perform excessively large batch operation.',
};

/** The controller mutation quota is exceeded. */
export const MUTATION_QUOTA_EXCEEDED_ERROR: ApiError = {
  error: ErrorCode.THROTTLING_QUOTA_EXCEEDED,
  message: null,
};

const MAX_TEXT_BYTES = 32_767;

/** Whether a message fits into a string field of a response. */
export const fitsInProtocolString = (text: string | null): boolean =>
  text === null || Buffer.byteLength(text) <= MAX_TEXT_BYTES;
