/**
 * The keys with which a server verifies a SCRAM password, derived from the salted password (RFC
 * 5802, section 3).
 */
import { createRequire } from 'node:module';
import type * as Crypto from 'node:crypto';

export interface ScramKeys {
  readonly storedKey: Buffer;
  readonly serverKey: Buffer;
}

/**
 * `hashAlgorithm`: the name in OpenSSL, such as sha256. The crypto module is loaded on first use,
 * to keep startup fast.
 */
export function deriveScramKeys(hashAlgorithm: string, saltedPassword: Buffer): ScramKeys {
  const { createHash, createHmac } = createRequire(import.meta.url)('node:crypto') as typeof Crypto;
  const computeHmac = (text: string): Buffer =>
    createHmac(hashAlgorithm, saltedPassword).update(text).digest();

  return {
    storedKey: createHash(hashAlgorithm).update(computeHmac('Client Key')).digest(),
    serverKey: computeHmac('Server Key'),
  };
}
