/** Errors of the client commands, with exit codes for scripts. */
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import { RegistryRefusal } from '../../registry/client/registry-requests.ts';
import { getBrokerResponseError, extractErrorReason, Refusal, type RefusalKind } from '../../wire/refusal.ts';

export const EXIT = {
  done: 0,
  /** A broker rejected the request, or another error occurred. */
  failed: 1,
  /** The arguments are invalid; no request was sent. */
  misused: 2,
  /** The connection or the authentication failed. */
  unreachable: 3,
  /** A topic, partition or group does not exist. */
  missing: 4,
} as const;

const EXIT_CODES: { readonly [K in RefusalKind]?: number } = { missing: EXIT.missing, unavailable: EXIT.unreachable };

export const exitCodeOf = (kind: RefusalKind): number => EXIT_CODES[kind] ?? EXIT.failed;

/** Ends the command with one sentence on standard error. */
export class Failure extends Error {
  override readonly name = 'Failure';
  readonly exitCode: number;

  constructor(message: string, exitCode: number = EXIT.failed) {
    super(message);
    this.exitCode = exitCode;
  }
}

const MISSING: readonly number[] = [
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.GROUP_ID_NOT_FOUND,
  ErrorCode.UNKNOWN_TOPIC_ID,
];

const errorName = (code: number): string => ERROR_NAMES.get(code) ?? `error ${code}`;

/** Converts an error code of a response, with the broker's error message if there is one. */
export function failureFor(what: string, code: number, message?: string | null): Failure {
  if (MISSING.includes(code)) return new Failure(`${what} does not exist`, EXIT.missing);
  return new Failure(`${what}: ${extractErrorReason(message) || errorName(code)}`);
}

const sentence = (text: string): string => `${text.slice(0, 1).toUpperCase()}${text.slice(1)}`;

/** Converts a Refusal to a Failure. Returns other errors unchanged. */
export function failureOf(thrown: unknown): unknown {
  if (thrown instanceof RegistryRefusal) return new Failure(sentence(thrown.message), exitCodeOf(thrown.kind));
  if (!(thrown instanceof Refusal)) return thrown;
  const error = getBrokerResponseError(thrown);
  if (error === undefined) return new Failure(thrown.message, exitCodeOf(thrown.kind));
  return failureFor(sentence(error.what), error.errorCode, error.errorMessage);
}
