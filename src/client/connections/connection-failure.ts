import { ErrorCode } from '../../wire/generated/errors.ts';
import { Refusal } from '../../wire/refusal.ts';

/**
 * The error code of a ConnectionFailure after a rejected authentication, by SASL or by TLS. It is
 * not retriable.
 */
export const AUTH_REJECTED_ERROR_CODE = ErrorCode.SASL_AUTHENTICATION_FAILED;

/** The code of a ConnectionFailure at a broker of another cluster. It is not retriable. */
export const OTHER_CLUSTER_ERROR_CODE = ErrorCode.INCONSISTENT_CLUSTER_ID;

const PROBLEM_BY_ERROR_CODE = new Map<number, string>([
  [AUTH_REJECTED_ERROR_CODE, 'rejected the authentication'],
  [OTHER_CLUSTER_ERROR_CODE, 'leads to another cluster'],
]);

export const CLOSED_BY_PEER_REASON = 'it closed the connection';
export const CONNECTION_REFUSED_REASON = 'nothing listens there';

/**
 * A node is unreachable, has closed the connection, has not responded in time, or has rejected the
 * authentication. It may have processed the request.
 */
export class ConnectionFailure extends Refusal {
  /**
   * The cause without the address, such as `it closed the connection`. Messages put it after the
   * address.
   */
  readonly reason: string;
  readonly errorCode: number;

  constructor(address: string, reason: string, errorCode: number = ErrorCode.NETWORK_EXCEPTION) {
    const problem = PROBLEM_BY_ERROR_CODE.get(errorCode) ?? 'cannot be reached';
    super('unavailable', `${address} ${problem}: ${reason}`, { subject: address, errorCode });
    this.reason = reason;
    this.errorCode = errorCode;
  }
}
