/** The HMAC with which the owner of a delegation token authenticates (KIP-48). It is not stored. */
import { createRequire } from 'node:module';
import type * as Crypto from 'node:crypto';

/** The secret key for delegation tokens; undefined if they are disabled. */
export const getTokenSecretKey = (configs: {
  optional(name: 'delegation.token.secret.key'): string | null;
}): string | undefined => configs.optional('delegation.token.secret.key') || undefined;

interface Token {
  readonly tokenId: string;
}

/**
 * Caches the HMACs of all tokens. A client sends only the HMAC, so the broker compares it with
 * every token.
 */
const cachedHmacByToken = new WeakMap<
  Token,
  { readonly secretKey: string; readonly hmac: Buffer }
>();

/** The crypto module is loaded on first use, to keep startup fast. */
const loadCrypto = (): typeof Crypto =>
  createRequire(import.meta.url)('node:crypto') as typeof Crypto;

export function computeTokenHmac(token: Token, secretKey: string): Buffer {
  const cachedEntry = cachedHmacByToken.get(token);
  if (cachedEntry?.secretKey === secretKey) return cachedEntry.hmac;

  const hmac = loadCrypto().createHmac('sha512', secretKey).update(token.tokenId).digest();
  cachedHmacByToken.set(token, { secretKey, hmac });
  return hmac;
}

export function matchesTokenHmac(token: Token, secretKey: string, hmac: Buffer): boolean {
  const expectedHmac = computeTokenHmac(token, secretKey);
  return expectedHmac.length === hmac.length && loadCrypto().timingSafeEqual(expectedHmac, hmac);
}
