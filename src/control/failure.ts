/** The errors of the control interface with their HTTP statuses. */
import { SettingsError } from '../config/settings-error.ts';
import { type ErrorFields, Refusal } from '../wire/refusal.ts';
import { isError } from '../basics/thrown.ts';

/** Error codes for programs, each with its HTTP status and its text in the OpenAPI document. */
export const FAILURES_BY_CODE = {
  invalid: { status: 400, description: 'The request is invalid; the message says what to change' },
  unauthorized: { status: 401, description: 'The token is missing or wrong' },
  forbidden: {
    status: 403,
    description:
      'The broker does not accept the host name in the request, or a page of another site sent the request',
  },
  missing: {
    status: 404,
    description: 'The path, or something that the request names, does not exist',
  },
  'wrong-method': { status: 405, description: 'The path does not support this method' },
  conflict: {
    status: 409,
    description: 'The current state of the broker does not allow the operation',
  },
  timeout: { status: 409, description: 'The condition was not met in time' },
  'too-large': { status: 413, description: 'The body is too large' },
  unavailable: { status: 503, description: 'The broker is not running, or still starting' },
  'needs-blumfeld': {
    status: 501,
    description: 'A fixture uses another Kafka, and only Blumfeld can do this',
  },
  failed: { status: 500, description: 'An internal error; the log of the broker may have details' },
} as const satisfies Record<string, { readonly status: number; readonly description: string }>;

export type FailureCode = keyof typeof FAILURES_BY_CODE;

/** An error response. The message is for people. */
export class Failure extends Error {
  readonly code: FailureCode;
  /** The result of each broker, if the operation succeeded only on some brokers of a cluster. */
  readonly brokers: readonly unknown[] | undefined;
  readonly fields: ErrorFields | undefined;

  constructor(
    code: FailureCode,
    message: string,
    fields?: ErrorFields,
    brokers?: readonly unknown[],
  ) {
    super(message);
    this.code = code;
    this.fields = fields;
    this.brokers = brokers;
  }
}

export function toFailure(error: unknown): Failure {
  if (error instanceof Failure) return error;
  if (error instanceof Refusal) return new Failure(error.kind, error.message, error.fields);
  if (error instanceof SettingsError) return new Failure('invalid', error.message);

  // Pass on the message of a storage error, such as a full disk. Other internal errors get a
  // general message.
  if (isError(error) && error.name === 'StorageFailure') {
    return new Failure('failed', error.message);
  }

  return new Failure('failed', 'the broker failed to do this; its log has details');
}
