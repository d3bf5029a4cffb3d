/**
 * DescribeDelegationToken, versions 1 to 3 (KIP-48): returns the tokens that the requested users
 * own or may renew, or all tokens, with their HMACs. Requesters that neither own nor may renew a
 * token need the permission DESCRIBE on the token, or DESCRIBE_TOKENS on its owner (KIP-373).
 */
import type { DelegationTokenRecord } from '../wire/generated/records/delegation-token-record.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { sortLikeJavaHashMap } from '../wire/java-hash.ts';
import { parsePrincipal, formatPrincipal } from '../wire/principal.ts';
import { computeTokenHmac, getTokenSecretKey } from '../wire/token-hmac.ts';
import type { Handler } from './context.ts';
import { canRequestTokens, canDescribeToken } from './shared/token-access.ts';

const REQUESTER_FROM_VERSION = 3;

export const describeDelegationToken: Handler<'describeDelegationToken'> = (
  { owners },
  context,
) => {
  const { apiVersion, requester, configs, image } = context;
  const buildEmptyResponse = (errorCode: ErrorCode) => ({
    errorCode,
    tokens: [],
    throttleTimeMs: 0,
  });

  if (!canRequestTokens(requester)) {
    return buildEmptyResponse(ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
  }
  const secret = getTokenSecretKey(configs);
  if (secret === undefined) return buildEmptyResponse(ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED);

  const requestedOwners = owners?.map(({ principalType: type, principalName: name }) =>
    formatPrincipal({ type, name }),
  );
  const requesterPrincipal = formatPrincipal(requester.principal);

  const isVisible = (token: DelegationTokenRecord): boolean => {
    const isRequested =
      requestedOwners === undefined ||
      requestedOwners.some((principal) => involvesPrincipal(token, principal));
    if (!isRequested) return false;

    // Only involved or authorized requesters see a token, because the response contains its HMAC,
    // with which anyone can authenticate as its owner.
    return (
      involvesPrincipal(token, requesterPrincipal) ||
      canDescribeToken(context, token.tokenId, token.owner)
    );
  };

  const tokens = [...image.delegationTokens.values()].filter(isVisible);
  return {
    ...buildEmptyResponse(ErrorCode.NONE),
    tokens: sortLikeJavaHashMap(tokens, ({ tokenId }) => tokenId).map((token) =>
      describeToken(token, secret, apiVersion),
    ),
  };
};

const involvesPrincipal = (
  { owner, requester, renewers }: DelegationTokenRecord,
  principal: string,
): boolean => owner === principal || requester === principal || renewers.includes(principal);

function describeToken(token: DelegationTokenRecord, secret: string, apiVersion: number) {
  const { tokenId, issueTimestamp, maxTimestamp } = token;
  return {
    ...toPrincipalFields(token.owner),
    ...(apiVersion < REQUESTER_FROM_VERSION ? {} : toRequesterFields(token.requester)),
    issueTimestamp,
    expiryTimestamp: token.expirationTimestamp,
    maxTimestamp,
    tokenId,
    hmac: computeTokenHmac(token, secret),
    renewers: token.renewers.map(toPrincipalFields),
  };
}

function toPrincipalFields(principalText: string) {
  const { type, name } = parsePrincipal(principalText) ?? { type: '', name: principalText };
  return { principalType: type, principalName: name };
}

function toRequesterFields(principalText: string) {
  const { principalType, principalName } = toPrincipalFields(principalText);
  return { tokenRequesterPrincipalType: principalType, tokenRequesterPrincipalName: principalName };
}
