/**
 * SaslAuthenticate, versions 0 to 2 (KIP-152, KIP-368): processes a token of the client's SASL
 * mechanism.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler } from './context.ts';

export const saslAuthenticate: Handler<'saslAuthenticate'> = (request, context) =>
  context.connection.authentication?.authenticate(request, context) ?? {
    errorCode: ErrorCode.ILLEGAL_SASL_STATE,
    errorMessage: 'SaslAuthenticate request received after successful authentication',
    authBytes: Buffer.alloc(0),
  };
