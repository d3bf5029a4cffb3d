/**
 * RenewDelegationToken, versions 1 and 2 (KIP-48): lets a token's owner and renewers extend its
 * expiry time.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { RequestContext, Handler, Response } from './context.ts';
import { canRequestTokens } from './shared/token-access.ts';

export const renewDelegationToken: Handler<'renewDelegationToken'> = (
  { hmac, renewPeriodMs },
  context,
) => changeTokenExpiry('renewDelegationToken', hmac, renewPeriodMs, context);

export function changeTokenExpiry(
  operation: 'renewDelegationToken' | 'expireDelegationToken',
  hmac: Buffer,
  periodMs: bigint,
  context: RequestContext,
): Response<'renewDelegationToken'> | Promise<Response<'renewDelegationToken'>> {
  const { requester, controller } = context;
  if (!canRequestTokens(requester)) {
    return {
      errorCode: ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED,
      expiryTimestampMs: -1,
      throttleTimeMs: 0,
    };
  }

  const change = { requester: requester.principal, hmac, periodMs };
  return controller
    .submit(operation, change, context)
    .then((result) => ({ ...result, throttleTimeMs: 0 }));
}
