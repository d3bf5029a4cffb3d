/**
 * The error that rejects a member's request. The message is Apache Kafka's, because clients show it
 * to their users.
 */
import type { ApiError } from '../../wire/api-error.ts';

export type GroupRequestError = ApiError;

export const isGroupRequestError = (result: object): result is GroupRequestError =>
  'error' in result;
