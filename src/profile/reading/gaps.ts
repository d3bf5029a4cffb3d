/** Collects what could not be read. A reason never quotes a broker or the client, whose messages may contain addresses. */
import { parseJson } from '../../registry/formats/json-text.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import { getBrokerResponseError, Refusal } from '../../wire/refusal.ts';
import { type Shape, WrongValue } from '../shape.ts';

export type Gaps = Map<string, string>;

export const NO_ANSWER = 'the connection failed, was closed or timed out';
export const NOT_IMITATED = 'Blumfeld cannot imitate this';

const DENIALS: readonly number[] = [ErrorCode.CLUSTER_AUTHORIZATION_FAILED, ErrorCode.TOPIC_AUTHORIZATION_FAILED];

/** `right`: what the request needs, such as `DESCRIBE on the cluster`. */
export const reasonOfCode = (errorCode: number, right: string): string =>
  DENIALS.includes(errorCode)
    ? `the login lacks ${right}`
    : `the cluster answers with ${ERROR_NAMES.get(errorCode) ?? `error ${errorCode}`}`;

/** Throws an error again if the cluster has not caused it. */
export function reasonOf(thrown: unknown, right: string): string {
  if (thrown instanceof DecodeError) return "the cluster's response is invalid";
  if (!(thrown instanceof Refusal)) throw thrown;
  const answered = getBrokerResponseError(thrown);
  if (answered !== undefined) return reasonOfCode(answered.errorCode, right);
  return thrown.kind === 'conflict' ? 'the cluster does not support the request' : NO_ANSWER;
}

/** Passes a value of the cluster through the validation of files. Returns undefined if a file cannot contain it. */
export function accepted<T>(shape: Shape<T>, value: unknown): T | undefined {
  try {
    return shape.read(parseJson(JSON.stringify(value)), []);
  } catch (error) {
    if (error instanceof WrongValue) return undefined;
    throw error;
  }
}
