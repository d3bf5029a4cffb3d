/**
 * ExpireDelegationToken, versions 1 and 2 (KIP-48): changes a token's expiry time. A negative
 * period removes the token.
 */
import type { Handler } from './context.ts';
import { changeTokenExpiry } from './renew-delegation-token.ts';

export const expireDelegationToken: Handler<'expireDelegationToken'> = (
  { hmac, expiryTimePeriodMs },
  context,
) => changeTokenExpiry('expireDelegationToken', hmac, expiryTimePeriodMs, context);
