/** Types and common parts of error responses to whole requests. */
import type { ApiName, ApiTypes } from '../../wire/generated/apis.ts';
import { getDefaultErrorMessage } from '../shared/error-text.ts';

/**
 * Creates the error response of an API. `message` is the text that explains this particular error,
 * or null. The caller adds the throttle time.
 */
export type ErrorResponseBuilder<N extends ApiName> = (
  request: ApiTypes[N]['request'],
  errorCode: number,
  apiVersion: number,
  message: string | null,
) => Omit<ApiTypes[N]['responseDraft'], 'throttleTimeMs'>;

export type ErrorResponseBuilderTable = { readonly [N in ApiName]: ErrorResponseBuilder<N> };

export const buildErrorCodeOnly = (_request: unknown, errorCode: number) => ({ errorCode });

/** Passes the given message on, even if it is null. */
export const buildErrorWithOptionalMessage = (
  _request: unknown,
  errorCode: number,
  _version: number,
  errorMessage: string | null,
) => ({
  errorCode,
  errorMessage,
});

/** Uses Kafka's default text for the error code if the given message is null. */
export const buildErrorWithMessageOrDefault = (
  _request: unknown,
  errorCode: number,
  _version: number,
  message: string | null,
) => ({
  errorCode,
  errorMessage: message ?? getDefaultErrorMessage(errorCode),
});

/** Uses Kafka's default text for the error code, and ignores any given message. */
export const buildErrorWithDefaultMessage = (_request: unknown, errorCode: number) => ({
  errorCode,
  errorMessage: getDefaultErrorMessage(errorCode),
});

export function buildPartitionErrors<
  T extends { readonly partitions: readonly { readonly partitionIndex: number }[] },
>(topics: readonly T[], errorCode: number) {
  return topics.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
  }));
}
