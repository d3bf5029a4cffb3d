/**
 * Checks tokens without a signature (KIP-255), which are meant for development: everyone can create
 * them.
 */
import { SettingsError } from '../../config/settings-error.ts';
import { type BearerToken, type TokenCheck, TokenRefused } from './bearer-token.ts';

/**
 * Claims with the types that Apache Kafka gives them: numbers, lists of strings, and strings for
 * everything else.
 */
type Claims = ReadonlyMap<string, number | string | readonly string[]>;

const OPTION_PREFIX = 'unsecuredValidator';
const SCOPE_ITEM_PATTERN = /^[\x21\x23-\x5B\x5D-\x7E]+$/;
const MS_PER_SECOND = 1000;

/**
 * Creates the token check from the `unsecuredValidator…` options of the login module. Throws a
 * SettingsError that starts with `origin` if one is invalid.
 */
export function createUnsecuredTokenCheck(
  options: ReadonlyMap<string, string>,
  origin: string,
): TokenCheck {
  const readOption = (name: string): string => options.get(OPTION_PREFIX + name)?.trim() ?? '';
  const principalClaim = readOption('PrincipalClaimName') || 'sub';
  const scopeClaim = readOption('ScopeClaimName') || 'scope';
  const requiredScope = readOption('RequiredScope').split(' ').filter(Boolean);
  const clockSkewText = readOption('AllowableClockSkewMs') || '0';

  if (!requiredScope.every((item) => SCOPE_ITEM_PATTERN.test(item))) {
    throw new SettingsError(
      `${origin}: ${OPTION_PREFIX}RequiredScope has an invalid scope; use names with spaces between them`,
    );
  }
  if (!/^\+?\d{1,10}$/.test(clockSkewText)) {
    throw new SettingsError(
      `${origin}: ${OPTION_PREFIX}AllowableClockSkewMs is "${clockSkewText}", which is not a number of milliseconds`,
    );
  }

  return (token, nowMs) => {
    const claims = parseClaims(token);
    const { name, expiresAtMs } = readPrincipal(claims, principalClaim);
    checkTimes(claims, nowMs, Number(clockSkewText));

    const scope = parseScope(claims.get(scopeClaim));
    const missingScope = requiredScope.find((item) => !scope.has(item));
    if (missingScope !== undefined) {
      // The message is only logged. The second argument is the scope that the client is told of.
      throw new TokenRefused(`its scope lacks ${missingScope}`, `[${requiredScope.join(', ')}]`);
    }

    return { name, expiresAtMs };
  };
}

function parseClaims(token: string): Claims {
  const parts = token.split('.');
  const [header = '', payload = '', signature] = parts;
  if (parts.length !== 3) throw new TokenRefused('it does not have three parts separated by dots');

  if (decodeTokenPart(header).get('alg') !== 'none') {
    throw new TokenRefused('its algorithm is not "none", and only unsecured tokens are accepted');
  }
  if (signature !== '') {
    throw new TokenRefused('it has a signature, and only unsecured tokens are accepted');
  }

  return decodeTokenPart(payload);
}

function decodeTokenPart(text: string): Claims {
  try {
    if (/^[\w-]+={0,2}$/.test(text)) {
      const value: unknown = JSON.parse(Buffer.from(text, 'base64url').toString('utf8'));
      const entries = Object.entries(value as object);
      return new Map(entries.map(([name, claim]) => [name, toClaim(claim)]));
    }
  } catch {
    // Invalid JSON is rejected below.
  }

  throw new TokenRefused('one of its parts is not JSON in base64url');
}

function toClaim(value: unknown): number | string | readonly string[] {
  if (typeof value === 'number') return value;
  if (Array.isArray(value)) return value.map(toClaimText);
  return toClaimText(value);
}

const toClaimText = (value: unknown): string =>
  typeof value === 'object' && value !== null ? '' : String(value);

function readPrincipal(claims: Claims, claimName: string): BearerToken {
  const name = claims.get(claimName);
  const expiresAtSeconds = claims.get('exp');
  if (typeof expiresAtSeconds !== 'number') throw new TokenRefused('its claim exp is not a number');
  if (typeof name !== 'string' || name.trim() === '') {
    throw new TokenRefused(`its claim ${claimName} has no user name`);
  }

  return { name, expiresAtMs: Math.round(expiresAtSeconds * MS_PER_SECOND) };
}

function checkTimes(claims: Claims, nowMs: number, skewMs: number): void {
  const expiresAtSeconds = Number(claims.get('exp'));
  const issuedAtSeconds = claims.get('iat');
  if (issuedAtSeconds !== undefined && typeof issuedAtSeconds !== 'number') {
    throw new TokenRefused('its claim iat is not a number');
  }

  if (issuedAtSeconds !== undefined && issuedAtSeconds * MS_PER_SECOND > nowMs + skewMs) {
    throw new TokenRefused('it is issued in the future');
  }
  if (nowMs - skewMs >= expiresAtSeconds * MS_PER_SECOND) throw new TokenRefused('it has expired');
  if (issuedAtSeconds !== undefined && expiresAtSeconds <= issuedAtSeconds) {
    throw new TokenRefused('it expires before it is issued');
  }
}

/** Returns the scopes in a claim. A string is one scope, even if it contains spaces. */
function parseScope(claim: ReturnType<typeof toClaim> = []): ReadonlySet<string> {
  if (typeof claim === 'number') throw new TokenRefused('its scope is a number');

  const scopes = typeof claim === 'string' ? [claim] : claim;
  return new Set(scopes.map((item) => item.trim()).filter(Boolean));
}
