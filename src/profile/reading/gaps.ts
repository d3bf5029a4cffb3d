/**
 * The parts of a cluster that could not be read, by their path in the profile, each with the
 * reason. A reason does not quote a broker or the client, whose messages may contain addresses.
 */
import { parseJson } from '../../basics/json-text.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import { getBrokerResponseError, Refusal } from '../../wire/refusal.ts';
import { type JsonShape, WrongValue } from '../shape.ts';

export type ReasonByUnreadablePart = Map<string, string>;

export const NO_RESPONSE_REASON = 'the connection failed, was closed or timed out';

const AUTHORIZATION_ERRORS: readonly number[] = [
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  ErrorCode.GROUP_AUTHORIZATION_FAILED,
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
];

/**
 * Returns the reason for a read that got this error code. `requiredPermission` is what the request
 * needs, such as `DESCRIBE on the cluster`.
 */
export const explainReadErrorCode = (errorCode: number, requiredPermission: string): string => {
  if (AUTHORIZATION_ERRORS.includes(errorCode)) return `the login lacks ${requiredPermission}`;

  const errorName = ERROR_NAMES.get(errorCode) ?? `error ${errorCode}`;
  return `the cluster answers with ${errorName}`;
};

/** Returns the reason why a read has failed. Rethrows an error that the cluster has not caused. */
export function explainReadError(error: unknown, requiredPermission: string): string {
  if (error instanceof DecodeError) return "the cluster's response is invalid";
  if (!(error instanceof Refusal)) throw error;

  const responseError = getBrokerResponseError(error);
  if (responseError !== undefined) {
    return explainReadErrorCode(responseError.errorCode, requiredPermission);
  }
  // The client reports an unsupported API as a Refusal of the kind `conflict`.
  return error.kind === 'conflict'
    ? 'the cluster does not support the request'
    : NO_RESPONSE_REASON;
}

/**
 * Validates and converts a value that was read from the cluster as if it came from a profile file.
 * Returns undefined if such a file cannot contain it.
 */
export function tryParseWithShape<T>(shape: JsonShape<T>, value: unknown): T | undefined {
  try {
    return shape.read(parseJson(JSON.stringify(value)), []);
  } catch (error) {
    if (error instanceof WrongValue) return undefined;
    throw error;
  }
}
