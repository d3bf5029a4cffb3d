/**
 * Delegation tokens (KIP-48, KIP-373; Kafka's DelegationTokenControlManager). The metadata log contains the tokens without their
 * HMACs. Every node with the same `delegation.token.secret.key` can compute the HMACs.
 *
 * The request handlers have already checked whether the requester may create tokens, and whether it may create them for another
 * owner.
 */
import type { Response } from '../../wire/message-types.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { DelegationTokenRecord } from '../../wire/generated/records/delegation-token-record.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { formatPrincipal, USER_PRINCIPAL_TYPE } from '../../wire/principal.ts';
import type { Principal } from '../../wire/requester.ts';
import { isTokenHmac, computeTokenHmac, getTokenSecretKey } from '../../wire/token-hmac.ts';
import type { Decision, Surroundings } from './decision.ts';
import { hasDelegationTokens } from './record-versions.ts';

export interface TokenCreation {
  readonly requester: Principal;
  readonly owner: Principal;
  readonly renewers: readonly Principal[];
  /** If zero or negative, `delegation.token.max.lifetime.ms` applies. */
  readonly maxLifetimeMs: bigint;
}

/** Changes the expiry time of the token with this HMAC. */
export interface TokenExpiry {
  readonly requester: Principal;
  readonly hmac: Buffer;
  /** Time from now until the token expires. */
  readonly periodMs: bigint;
}

export interface CreatedToken extends Omit<Response<'createDelegationToken'>, 'throttleTimeMs'> {
  readonly hmac: Buffer;
}

export interface ChangedToken {
  readonly errorCode: ErrorCode;
  readonly expiryTimestampMs: bigint;
}

const LARGEST = 0x7fff_ffff_ffff_ffffn;

const smaller = (a: bigint, b: bigint): bigint => (a < b ? a : b);
const later = (now: bigint, ms: bigint): bigint => smaller(now + ms, LARGEST);

const isExpired = ({ maxTimestamp, expirationTimestamp }: DelegationTokenRecord, nowMs: number): boolean =>
  maxTimestamp < nowMs || expirationTimestamp < nowMs;

export function createDelegationToken(request: TokenCreation, around: Surroundings): Decision<CreatedToken> {
  const { requester, owner, renewers } = request;
  const about = {
    principalType: owner.type,
    principalName: owner.name,
    tokenRequesterPrincipalType: requester.type,
    tokenRequesterPrincipalName: requester.name,
  };
  const secret = getTokenSecretKey(around.brokerConfigs);
  const error =
    problemOf(secret, around) ??
    (renewers.some(({ type }) => type !== USER_PRINCIPAL_TYPE) ? ErrorCode.INVALID_PRINCIPAL_TYPE : undefined);
  if (secret === undefined || error !== undefined) {
    const times = { issueTimestampMs: 0, expiryTimestampMs: 0, maxTimestampMs: 0 };
    const errorCode = error ?? ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED;
    return { records: [], reply: { ...about, ...times, errorCode, tokenId: '', hmac: Buffer.alloc(0) } };
  }
  const longest = longOf(around, 'delegation.token.max.lifetime.ms');
  const now = BigInt(around.nowMs);
  const maxTimestamp = later(now, request.maxLifetimeMs > 0n ? smaller(longest, request.maxLifetimeMs) : longest);
  const expirationTimestamp = smaller(maxTimestamp, later(now, longOf(around, 'delegation.token.expiry.time.ms')));
  const tokenId = around.uuid();
  const value = {
    owner: formatPrincipal(owner),
    requester: formatPrincipal(requester),
    renewers: renewers.map(formatPrincipal),
    issueTimestamp: now,
    maxTimestamp,
    expirationTimestamp,
    tokenId,
  };
  const times = { issueTimestampMs: now, expiryTimestampMs: expirationTimestamp, maxTimestampMs: maxTimestamp };
  const hmac = computeTokenHmac(value, secret);
  return {
    records: [{ kind: 'DelegationTokenRecord', value }],
    reply: { ...about, ...times, errorCode: ErrorCode.NONE, tokenId, hmac },
  };
}

export function renewDelegationToken(request: TokenExpiry, around: Surroundings): Decision<ChangedToken> {
  const token = tokenOf(request, around);
  if (typeof token === 'number') return refused(token);
  if (isExpired(token, around.nowMs)) return refused(ErrorCode.DELEGATION_TOKEN_EXPIRED);
  if (!mayRenew(token, request.requester)) return refused(ErrorCode.DELEGATION_TOKEN_OWNER_MISMATCH);
  const longest = longOf(around, 'delegation.token.expiry.time.ms');
  return endingAfter(token, request.periodMs > 0n ? smaller(longest, request.periodMs) : longest, around);
}

/** A negative period removes the token at once, even if the token has expired. */
export function expireDelegationToken(request: TokenExpiry, around: Surroundings): Decision<ChangedToken> {
  const token = tokenOf(request, around);
  if (typeof token === 'number') return refused(token);
  if (!mayRenew(token, request.requester)) return refused(ErrorCode.DELEGATION_TOKEN_OWNER_MISMATCH);
  if (request.periodMs < 0n) {
    return { records: [removal(token)], reply: { errorCode: ErrorCode.NONE, expiryTimestampMs: BigInt(around.nowMs) } };
  }
  if (isExpired(token, around.nowMs)) return refused(ErrorCode.DELEGATION_TOKEN_EXPIRED);
  return endingAfter(token, request.periodMs, around);
}

export function removeExpiredTokens(_request: null, { image, nowMs }: Surroundings): Decision<readonly DelegationTokenRecord[]> {
  const expired = [...image.delegationTokens.values()].filter((token) => isExpired(token, nowMs));
  return { records: expired.map(removal), reply: expired };
}

const refused = (errorCode: ErrorCode): Decision<ChangedToken> => ({ records: [], reply: { errorCode, expiryTimestampMs: 0n } });

const removal = ({ tokenId }: DelegationTokenRecord): MetadataRecordDraft => ({
  kind: 'RemoveDelegationTokenRecord',
  value: { tokenId },
});

function endingAfter(token: DelegationTokenRecord, periodMs: bigint, { nowMs }: Surroundings): Decision<ChangedToken> {
  const expirationTimestamp = smaller(token.maxTimestamp, later(BigInt(nowMs), periodMs));
  return {
    records: [{ kind: 'DelegationTokenRecord', value: { ...token, expirationTimestamp } }],
    reply: { errorCode: ErrorCode.NONE, expiryTimestampMs: expirationTimestamp },
  };
}

const longOf = ({ brokerConfigs }: Surroundings, name: 'delegation.token.max.lifetime.ms' | 'delegation.token.expiry.time.ms') =>
  // `long` would clamp the largest LONG, which users set for tokens that never expire.
  BigInt(brokerConfigs.string(name));

function problemOf(secret: string | undefined, { image }: Surroundings): ErrorCode | undefined {
  if (secret === undefined) return ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED;
  return hasDelegationTokens(image) ? undefined : ErrorCode.UNSUPPORTED_VERSION;
}

function tokenOf({ hmac }: TokenExpiry, around: Surroundings): DelegationTokenRecord | ErrorCode {
  const secret = getTokenSecretKey(around.brokerConfigs);
  const error = problemOf(secret, around);
  if (secret === undefined || error !== undefined) return error ?? ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED;
  for (const token of around.image.delegationTokens.values()) {
    if (isTokenHmac(token, secret, hmac)) return token;
  }
  return ErrorCode.DELEGATION_TOKEN_NOT_FOUND;
}

function mayRenew({ owner, renewers }: DelegationTokenRecord, requester: Principal): boolean {
  const text = formatPrincipal(requester);
  return owner === text || renewers.includes(text);
}
