/** Tells the errors that pass with time from those that no repetition of a request may hide. */
import { ERROR_NAMES, ErrorCode } from '../../src/wire/generated/errors.ts';
import { NoAnswer } from '../../test/support/plain-client.ts';
import type { Layer } from '../consistency/connection.ts';
import { plain, type Plain } from './differential/plain.ts';

/** A broker returns these while it applies a change of the metadata, or while a coordinator loads its partitions. */
export const LATE_VIEW_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.LEADER_NOT_AVAILABLE,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
]);

const ERROR_FIELD = /"\w*[eE]rrorCode":(-?\d+)/g;

/** Returns the errors at all levels of a response. */
export const errorsIn = (response: unknown): number[] =>
  [...JSON.stringify(plain(response)).matchAll(ERROR_FIELD)]
    .map(([, code]) => Number(code))
    .filter((code) => code !== ErrorCode.NONE);

export const firstErrorIn = (response: unknown): number | undefined => errorsIn(response)[0];

export const hasServerError = (response: unknown): boolean => errorsIn(response).includes(ErrorCode.UNKNOWN_SERVER_ERROR);

export const nameOfError = (code: number): string => ERROR_NAMES.get(code) ?? `error ${code}`;

/** Returns the names of the errors in a response that neither a late view nor the list `expected` explains. */
export const unexpectedErrorsIn = (response: unknown, expected: readonly number[] = []): string[] =>
  errorsIn(response)
    .filter((code) => !LATE_VIEW_ERRORS.has(code) && !expected.includes(code))
    .map(nameOfError);

/** Keeps a `Connection` from reconnecting. Where no broker is killed during a request, a missing response is a failure. */
export const withoutReconnecting: Layer = (forward) => (api, draft, version) =>
  forward(api, draft, version).catch((error: unknown) => {
    throw error instanceof NoAnswer ? new Error(`${api} v${version} got no response: ${error.message}`) : error;
  });

/**
 * Returns whether Blumfeld has failed at a request that Apache Kafka has handled. No accepted difference and no repetition
 * excuses that. A text in place of a response says why there is none.
 */
export function failsAlone(kafka: Plain, blumfeld: Plain): boolean {
  if (typeof kafka === 'string') return false;
  return typeof blumfeld === 'string' || (hasServerError(blumfeld) && !hasServerError(kafka));
}
