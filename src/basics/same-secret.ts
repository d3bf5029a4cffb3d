/** Compares secrets in constant time. */
import { createHash, timingSafeEqual } from 'node:crypto';

export function isSameSecret(providedSecret: string, expectedSecret: string): boolean {
  // timingSafeEqual needs equal lengths, and a check of the lengths would reveal that of the
  // secret.
  const providedDigest = createHash('sha256').update(providedSecret).digest();
  const expectedDigest = createHash('sha256').update(expectedSecret).digest();
  return timingSafeEqual(providedDigest, expectedDigest);
}
