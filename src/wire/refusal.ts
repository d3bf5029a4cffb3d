/**
 * Thrown when a requested operation cannot be done. The message is written for people and names the
 * thing, the value and the remedy. Programs in Node.js get this error; other programs get its
 * message over HTTP.
 */
import { ErrorCode } from './generated/errors.ts';

/**
 * `invalid`: the request is not valid. `missing`: the request names something that does not exist.
 * `conflict`: the current state of the broker does not allow the operation. `timeout`: an expected
 * event has not happened in time. `unavailable`: the broker that would have to do the operation
 * cannot be reached.
 */
export type RefusalKind = 'invalid' | 'missing' | 'conflict' | 'timeout' | 'unavailable';

/** The protocol error that caused a refusal, for commands that print their own message for it. */
export interface ProtocolError {
  /** The subject of the error, such as `topic orders`. */
  readonly subject: string;
  readonly errorCode: number;
  /** The error message in the broker's response. */
  readonly errorMessage?: string | null | undefined;
}

/**
 * The facts in an error message as fields, for code that acts on them. The HTTP control interface
 * sends them with the message.
 */
export interface ErrorFields {
  /** The broker that can do the operation, and a clause for people that says why. */
  readonly referral?: { readonly brokerId: number; readonly reason: string };
  /** True if a test's wait for a request has seen no request of that API at all. */
  readonly sawNothing?: boolean | undefined;
  /** The condition that a test has waited for, in words. */
  readonly awaited?: string;
  /** The state that was found instead of the awaited condition. */
  readonly actualState?: string;
  /** The Blumfeld feature that the operation needs and another Kafka lacks, such as `faults`. */
  readonly need?: string;
}

export class Refusal extends Error {
  override readonly name = 'Refusal';
  readonly kind: RefusalKind;
  /** The broker's error code and message, if a request has failed. */
  readonly error: ProtocolError | undefined;
  readonly fields: ErrorFields | undefined;

  constructor(kind: RefusalKind, message: string, error?: ProtocolError, fields?: ErrorFields) {
    super(message);
    this.kind = kind;
    this.error = error;
    this.fields = fields;
  }
}

const REQUEST_DUMP_PATTERN = /^Request \S+\(.* (?:needs (\w+) permission|is not authorized)$/s;

/**
 * The reason in a broker's error message, or an empty string. Omits Apache Kafka's dump of a
 * request that it has denied.
 */
export function extractErrorReason(errorMessage: string | null | undefined): string {
  const trimmedMessage = errorMessage?.replace(/\.\s*$/, '') ?? '';
  const [dump, permission] = REQUEST_DUMP_PATTERN.exec(trimmedMessage) ?? [];
  if (dump === undefined) return trimmedMessage;

  return permission === undefined
    ? 'ACLs do not allow it'
    : `it needs the permission ${permission} on the cluster`;
}

/** The Kafka error code of a Refusal that has one; NONE for any other error. */
export function errorCodeOf(error: unknown): number {
  if (!(error instanceof Refusal)) return ErrorCode.NONE;
  return error.error?.errorCode ?? ErrorCode.NONE;
}

/**
 * Returns the error that a broker has answered with. Undefined if no broker was reached: such a
 * Refusal may have an error code, too, but that only tells whether to retry.
 */
export function getBrokerResponseError(error: unknown): ProtocolError | undefined {
  if (!(error instanceof Refusal) || error.kind === 'unavailable') return undefined;
  if (error.error?.errorCode === ErrorCode.NETWORK_EXCEPTION) return undefined;
  return error.error;
}
