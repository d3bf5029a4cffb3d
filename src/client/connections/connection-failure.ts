import { ErrorCode } from '../../wire/generated/errors.ts';
import { Refusal } from '../../wire/refusal.ts';

/** The code of every failed authentication, by SASL or by TLS. It is not retriable. */
export const REJECTED = ErrorCode.SASL_AUTHENTICATION_FAILED;

export const CLOSED_BY_PEER = 'it closed the connection';
export const NOTHING_LISTENS = 'nothing listens there';

/**
 * A node is unreachable, has closed the connection, has not responded in time, or has rejected the authentication. It may have
 * processed the request.
 */
export class ConnectionFailure extends Refusal {
  /** Continues a sentence that has named the address. */
  readonly reason: string;
  readonly errorCode: number;

  constructor(address: string, reason: string, errorCode: number = ErrorCode.NETWORK_EXCEPTION) {
    const what = errorCode === REJECTED ? 'rejected the authentication' : 'cannot be reached';
    super('unavailable', `${address} ${what}: ${reason}`, { what: address, errorCode });
    this.reason = reason;
    this.errorCode = errorCode;
  }
}
