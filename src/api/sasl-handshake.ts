/** SaslHandshake, versions 0 and 1 (KIP-43, KIP-152): the client selects a SASL mechanism. */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler } from './context.ts';

export const saslHandshake: Handler<'saslHandshake'> = (request, context) =>
  context.connection.authentication?.handshake(request, context) ?? {
    errorCode: ErrorCode.ILLEGAL_SASL_STATE,
    mechanisms: [],
  };
