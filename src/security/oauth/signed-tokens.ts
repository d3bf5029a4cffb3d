/**
 * Checks tokens that a token server has signed (KIP-768). Source: Apache Kafka 4.4's
 * BrokerJwtValidator.
 */
import { type JWK, type JWTHeaderParameters, type JWTPayload, jwtVerify } from 'jose';
import { getErrorMessage } from '../../basics/thrown.ts';
import { type BearerToken, TokenRefused } from './bearer-token.ts';
import type { KeySet } from './key-set.ts';

export interface SignedTokenSettings {
  /** If undefined, any issuer is accepted, and also tokens without an issuer. */
  readonly issuer: string | undefined;
  /**
   * The token's audience must include at least one of these. If the list is empty, a token must
   * not have an audience. If undefined, any audience is accepted.
   */
  readonly audience: readonly string[] | undefined;
  readonly clockSkewSeconds: number;
  readonly scopeClaimName: string;
  readonly subjectClaimName: string;
}

const MS_PER_SECOND = 1000;

/**
 * Verifies the token's signature and claims, and returns its user name and expiry time. Throws
 * TokenRefused.
 */
export async function checkSignedToken(
  token: string,
  nowMs: number,
  keySet: KeySet,
  settings: SignedTokenSettings,
): Promise<BearerToken> {
  const { issuer, audience = [], clockSkewSeconds } = settings;
  const keys = await keySet.getKeys();

  const resolveKey = async (header: JWTHeaderParameters): Promise<JWK> => {
    const key = findKey(header, keys) ?? findKey(header, await keySet.getKeysAfterRefresh());
    if (key !== undefined) return key;

    keySet.refreshForMissingKey(header.kid ?? '');
    throw new TokenRefused(
      keySet.lastFetchProblem ??
        `the token server has no key ${header.kid ?? 'for it'} (${header.alg})`,
    );
  };

  let claims: JWTPayload;
  try {
    const { payload } = await jwtVerify(token, resolveKey, {
      ...(issuer === undefined ? {} : { issuer }),
      ...(audience.length === 0 ? {} : { audience: [...audience] }),
      clockTolerance: clockSkewSeconds,
      requiredClaims: ['exp', 'iat'],
      currentDate: new Date(nowMs),
    });
    claims = payload;
  } catch (error) {
    throw error instanceof TokenRefused ? error : new TokenRefused(getErrorMessage(error));
  }

  const hasAudience = (claims.aud ?? undefined) !== undefined;
  if (hasAudience && settings.audience?.length === 0) {
    throw new TokenRefused(
      'it has an audience, but none is expected; set sasl.oauthbearer.expected.audience',
    );
  }

  const { exp: expiresAt = 0, iat: issuedAt = expiresAt, nbf: notBefore = expiresAt } = claims;
  if (expiresAt < issuedAt || expiresAt < notBefore) {
    throw new TokenRefused('it expires before it is valid');
  }
  checkScope(claims[settings.scopeClaimName], settings.scopeClaimName);

  const name = claims[settings.subjectClaimName];
  if (typeof name !== 'string' || name.trim() === '') {
    throw new TokenRefused(`its claim ${settings.subjectClaimName} has no user name`);
  }
  return { name: name.trim(), expiresAtMs: Math.trunc(claims.exp ?? 0) * MS_PER_SECOND };
}

/**
 * Returns the key with the token's key id. If the token has no key id, returns the first key of the
 * right type.
 */
function findKey({ kid, alg }: JWTHeaderParameters, keys: readonly JWK[]): JWK | undefined {
  const type = keyTypeOf(alg);
  const matchingKeys = keys.filter((key) => {
    return (
      key.kty === type &&
      (kid === undefined || key.kid === kid) &&
      (key.use === undefined || key.use === 'sig')
    );
  });

  return matchingKeys.length > 1
    ? matchingKeys.find((key) => key.alg === undefined || key.alg === alg)
    : matchingKeys[0];
}

function keyTypeOf(alg: string): string {
  if (alg.startsWith('HS')) return 'oct';
  if (alg.startsWith('ES')) return 'EC';
  return /^[RP]S/.test(alg) ? 'RSA' : 'OKP';
}

function listScopes(claimValue: unknown): readonly unknown[] {
  if (typeof claimValue === 'string') return [claimValue];
  return Array.isArray(claimValue) ? claimValue : [];
}

/** Rejects tokens with invalid scopes. Valid scopes have no effect. */
function checkScope(scope: unknown, claimName: string): void {
  const scopes = listScopes(scope);
  const names = scopes.map((name) => (typeof name === 'string' ? name.trim() : ''));

  if (names.includes('')) throw new TokenRefused(`its claim ${claimName} has an empty scope`);
  if (new Set(names).size < names.length) {
    throw new TokenRefused(`its claim ${claimName} has a scope twice`);
  }
}
