/**
 * Delegation tokens (KIP-48, KIP-373; Kafka's DelegationTokenControlManager). The metadata log
 * contains the tokens without their HMACs. Every node with the same `delegation.token.secret.key`
 * can compute the HMACs.
 *
 * The request handlers have already checked whether the requester may create tokens, and whether it
 * may create them for another owner.
 */
import type { Response } from '../../wire/message-types.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { DelegationTokenRecord } from '../../wire/generated/records/delegation-token-record.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { formatPrincipal, USER_PRINCIPAL_TYPE } from '../../wire/principal.ts';
import type { Principal } from '../../wire/requester.ts';
import { matchesTokenHmac, computeTokenHmac, getTokenSecretKey } from '../../wire/token-hmac.ts';
import type { ControllerResult, ControllerContext } from './decision.ts';
import { supportsDelegationTokens } from './record-versions.ts';

export interface CreateTokenRequest {
  readonly requester: Principal;
  readonly owner: Principal;
  readonly renewers: readonly Principal[];
  /** If zero or negative, `delegation.token.max.lifetime.ms` applies. */
  readonly maxLifetimeMs: bigint;
}

/** Changes the expiry time of the token with this HMAC. */
export interface TokenExpiryRequest {
  readonly requester: Principal;
  readonly hmac: Buffer;
  /** Time from now until the token expires. */
  readonly periodMs: bigint;
}

export interface CreatedToken extends Omit<Response<'createDelegationToken'>, 'throttleTimeMs'> {
  readonly hmac: Buffer;
}

export interface TokenExpiryResult {
  readonly errorCode: ErrorCode;
  readonly expiryTimestampMs: bigint;
}

const MAX_INT64 = 0x7fff_ffff_ffff_ffffn;

const minBigInt = (a: bigint, b: bigint): bigint => (a < b ? a : b);

const addSaturating = (now: bigint, durationMs: bigint): bigint =>
  minBigInt(now + durationMs, MAX_INT64);

const isExpired = (
  { maxTimestamp, expirationTimestamp }: DelegationTokenRecord,
  nowMs: number,
): boolean => maxTimestamp < nowMs || expirationTimestamp < nowMs;

export function createDelegationToken(
  request: CreateTokenRequest,
  context: ControllerContext,
): ControllerResult<CreatedToken> {
  const { requester, owner, renewers } = request;
  const principalFields = {
    principalType: owner.type,
    principalName: owner.name,
    tokenRequesterPrincipalType: requester.type,
    tokenRequesterPrincipalName: requester.name,
  };

  const secret = getTokenSecretKey(context.brokerConfigs);
  const error = checkTokensEnabled(secret, context) ?? checkRenewerTypes(renewers);
  if (secret === undefined || error !== undefined) {
    const timestamps = { issueTimestampMs: 0, expiryTimestampMs: 0, maxTimestampMs: 0 };
    const errorCode = error ?? ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED;
    return {
      records: [],
      reply: { ...principalFields, ...timestamps, errorCode, tokenId: '', hmac: Buffer.alloc(0) },
    };
  }

  const maxPeriodMs = getLongConfig(context, 'delegation.token.max.lifetime.ms');
  const now = BigInt(context.nowMs);
  const lifetimeMs =
    request.maxLifetimeMs > 0n ? minBigInt(maxPeriodMs, request.maxLifetimeMs) : maxPeriodMs;
  const maxTimestamp = addSaturating(now, lifetimeMs);
  const expiryPeriodMs = getLongConfig(context, 'delegation.token.expiry.time.ms');
  const expirationTimestamp = minBigInt(maxTimestamp, addSaturating(now, expiryPeriodMs));

  const tokenId = context.generateUuid();
  const value = {
    owner: formatPrincipal(owner),
    requester: formatPrincipal(requester),
    renewers: renewers.map(formatPrincipal),
    issueTimestamp: now,
    maxTimestamp,
    expirationTimestamp,
    tokenId,
  };

  const timestamps = {
    issueTimestampMs: now,
    expiryTimestampMs: expirationTimestamp,
    maxTimestampMs: maxTimestamp,
  };
  const hmac = computeTokenHmac(value, secret);
  return {
    records: [{ kind: 'DelegationTokenRecord', value }],
    reply: { ...principalFields, ...timestamps, errorCode: ErrorCode.NONE, tokenId, hmac },
  };
}

export function renewDelegationToken(
  request: TokenExpiryRequest,
  context: ControllerContext,
): ControllerResult<TokenExpiryResult> {
  const token = findTokenByHmac(request, context);
  if (typeof token === 'number') return buildErrorResult(token);
  if (isExpired(token, context.nowMs)) return buildErrorResult(ErrorCode.DELEGATION_TOKEN_EXPIRED);
  if (!canRenew(token, request.requester)) {
    return buildErrorResult(ErrorCode.DELEGATION_TOKEN_OWNER_MISMATCH);
  }

  const maxPeriodMs = getLongConfig(context, 'delegation.token.expiry.time.ms');
  const periodMs = request.periodMs > 0n ? minBigInt(maxPeriodMs, request.periodMs) : maxPeriodMs;
  return updateTokenExpiry(token, periodMs, context);
}

/** A negative period removes the token at once, even if the token has expired. */
export function expireDelegationToken(
  request: TokenExpiryRequest,
  context: ControllerContext,
): ControllerResult<TokenExpiryResult> {
  const token = findTokenByHmac(request, context);
  if (typeof token === 'number') return buildErrorResult(token);
  if (!canRenew(token, request.requester)) {
    return buildErrorResult(ErrorCode.DELEGATION_TOKEN_OWNER_MISMATCH);
  }

  if (request.periodMs < 0n) {
    return {
      records: [buildRemoveTokenRecord(token)],
      reply: { errorCode: ErrorCode.NONE, expiryTimestampMs: BigInt(context.nowMs) },
    };
  }

  if (isExpired(token, context.nowMs)) return buildErrorResult(ErrorCode.DELEGATION_TOKEN_EXPIRED);
  return updateTokenExpiry(token, request.periodMs, context);
}

export function removeExpiredTokens(
  _request: null,
  { image, nowMs }: ControllerContext,
): ControllerResult<readonly DelegationTokenRecord[]> {
  const expiredTokens = [...image.delegationTokens.values()].filter((token) =>
    isExpired(token, nowMs),
  );
  return { records: expiredTokens.map(buildRemoveTokenRecord), reply: expiredTokens };
}

const buildErrorResult = (errorCode: ErrorCode): ControllerResult<TokenExpiryResult> => ({
  records: [],
  reply: { errorCode, expiryTimestampMs: 0n },
});

const buildRemoveTokenRecord = ({ tokenId }: DelegationTokenRecord): MetadataRecordDraft => ({
  kind: 'RemoveDelegationTokenRecord',
  value: { tokenId },
});

function updateTokenExpiry(
  token: DelegationTokenRecord,
  periodMs: bigint,
  { nowMs }: ControllerContext,
): ControllerResult<TokenExpiryResult> {
  const expirationTimestamp = minBigInt(token.maxTimestamp, addSaturating(BigInt(nowMs), periodMs));
  return {
    records: [{ kind: 'DelegationTokenRecord', value: { ...token, expirationTimestamp } }],
    reply: { errorCode: ErrorCode.NONE, expiryTimestampMs: expirationTimestamp },
  };
}

const getLongConfig = (
  { brokerConfigs }: ControllerContext,
  name: 'delegation.token.max.lifetime.ms' | 'delegation.token.expiry.time.ms',
) =>
  // Parse the text, because `brokerConfigs.long` would clamp the largest LONG, which users set for
  // tokens that never expire.
  BigInt(brokerConfigs.string(name));

function checkTokensEnabled(
  secret: string | undefined,
  { image }: ControllerContext,
): ErrorCode | undefined {
  if (secret === undefined) return ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED;
  return supportsDelegationTokens(image) ? undefined : ErrorCode.UNSUPPORTED_VERSION;
}

function checkRenewerTypes(renewers: readonly Principal[]): ErrorCode | undefined {
  const hasInvalidType = renewers.some(({ type }) => type !== USER_PRINCIPAL_TYPE);
  return hasInvalidType ? ErrorCode.INVALID_PRINCIPAL_TYPE : undefined;
}

function findTokenByHmac(
  { hmac }: TokenExpiryRequest,
  context: ControllerContext,
): DelegationTokenRecord | ErrorCode {
  const secret = getTokenSecretKey(context.brokerConfigs);
  const error = checkTokensEnabled(secret, context);
  if (secret === undefined || error !== undefined) {
    return error ?? ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED;
  }

  for (const token of context.image.delegationTokens.values()) {
    if (matchesTokenHmac(token, secret, hmac)) return token;
  }
  return ErrorCode.DELEGATION_TOKEN_NOT_FOUND;
}

function canRenew({ owner, renewers }: DelegationTokenRecord, requester: Principal): boolean {
  const requesterName = formatPrincipal(requester);
  return owner === requesterName || renewers.includes(requesterName);
}
