/**
 * CreateDelegationToken, versions 1 to 3 (KIP-48): creates a token with which clients can
 * authenticate as the token's owner.
 *
 * The owner is the requester, unless the request names another owner (KIP-373, version 3). If the
 * owner has a name but no type, the error is UNKNOWN_SERVER_ERROR, as in Apache Kafka.
 */
import type { Handler } from './context.ts';
import { parseCreateDelegationTokenRequest } from './shared/token-creation.ts';

export const createDelegationToken: Handler<'createDelegationToken'> = (request, context) => {
  const { errorResponse, owner, renewers, commonFields } = parseCreateDelegationTokenRequest(
    request,
    context,
  );
  if (errorResponse !== undefined) return errorResponse;

  const creation = {
    requester: context.requester.principal,
    owner,
    renewers,
    maxLifetimeMs: request.maxLifetimeMs,
  };
  return context.controller
    .submit('createDelegationToken', creation, context)
    .then((createdToken) => ({ ...createdToken, ...commonFields }));
};
