/** Types and common parts of error responses to whole requests. */
import type { ApiName, ApiTypes } from '../../wire/generated/apis.ts';
import { getDefaultErrorMessage } from '../shared/error-text.ts';

/**
 * Creates the error response of an API. `message` adds details to the error code. The caller adds
 * the throttle time.
 */
export type ErrorResponseBuilder<N extends ApiName> = (
  request: ApiTypes[N]['request'],
  errorCode: number,
  apiVersion: number,
  message: string | null,
) => Omit<ApiTypes[N]['responseDraft'], 'throttleTimeMs'>;

export type ErrorResponseBuilderTable = { readonly [N in ApiName]: ErrorResponseBuilder<N> };

export const buildErrorCodeOnly = (_request: unknown, errorCode: number) => ({ errorCode });

/** The error message is null unless there are details. */
export const buildErrorWithOptionalMessage = (
  _request: unknown,
  errorCode: number,
  _version: number,
  errorMessage: string | null,
) => ({
  errorCode,
  errorMessage,
});

/** The error message is Kafka's default text unless there are details. */
export const buildErrorWithMessageOrDefault = (
  _request: unknown,
  errorCode: number,
  _version: number,
  message: string | null,
) => ({
  errorCode,
  errorMessage: message ?? getDefaultErrorMessage(errorCode),
});

/** The error message is always Kafka's default text. */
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
