/** Parses and validates CreateDelegationToken requests, on the broker that receives them. */
import type { CreateDelegationTokenRequest } from '../../wire/generated/create-delegation-token.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { USER_PRINCIPAL_TYPE } from '../../wire/principal.ts';
import type { Principal } from '../../wire/requester.ts';
import type { RequestContext } from '../context.ts';
import { buildErrorResponse } from '../refusals/table.ts';
import { canRequestTokens, canCreateTokenForOwner } from './token-access.ts';

const REQUESTER_FROM_VERSION = 3;

const EMPTY_TOKEN_FIELDS = {
  issueTimestampMs: -1,
  expiryTimestampMs: -1,
  maxTimestampMs: -1,
  tokenId: '',
  hmac: Buffer.alloc(0),
};

export function parseCreateDelegationTokenRequest(
  request: CreateDelegationTokenRequest,
  context: Pick<RequestContext, 'apiVersion' | 'requester' | 'authorizer'>,
) {
  const { type, name } = context.requester.principal;
  const { ownerPrincipalType, ownerPrincipalName } = request;
  const hasExplicitOwner = ownerPrincipalName !== null && ownerPrincipalName !== '';
  const owner = hasExplicitOwner
    ? { type: ownerPrincipalType ?? '', name: ownerPrincipalName }
    : { type, name };
  const renewers = request.renewers.map(({ principalType, principalName }) => ({
    type: principalType,
    name: principalName,
  }));

  const hasRequester = context.apiVersion >= REQUESTER_FROM_VERSION;
  /** The fields that successful and failed responses have in common. */
  const commonFields = {
    principalType: owner.type,
    principalName: owner.name,
    tokenRequesterPrincipalType: hasRequester ? type : '',
    tokenRequesterPrincipalName: hasRequester ? name : '',
    throttleTimeMs: 0,
  };

  if (hasExplicitOwner && ownerPrincipalType === null) {
    const errorResponse = buildErrorResponse(
      'createDelegationToken',
      request,
      ErrorCode.UNKNOWN_SERVER_ERROR,
      context.apiVersion,
    );
    return { owner, renewers, commonFields, errorResponse };
  }

  const errorCode = findTokenCreationError(owner, renewers, context);
  return {
    owner,
    renewers,
    commonFields,
    errorResponse:
      errorCode === undefined ? undefined : { ...commonFields, ...EMPTY_TOKEN_FIELDS, errorCode },
  };
}

function findTokenCreationError(
  owner: Principal,
  renewers: readonly Principal[],
  context: Pick<RequestContext, 'requester' | 'authorizer'>,
): ErrorCode | undefined {
  if (!canRequestTokens(context.requester)) return ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED;
  if (!canCreateTokenForOwner(context, owner)) {
    return ErrorCode.DELEGATION_TOKEN_AUTHORIZATION_FAILED;
  }
  return renewers.some(({ type }) => type !== USER_PRINCIPAL_TYPE)
    ? ErrorCode.INVALID_PRINCIPAL_TYPE
    : undefined;
}
