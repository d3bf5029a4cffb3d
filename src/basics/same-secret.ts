/** Compares secrets in constant time. */
import { createHash, timingSafeEqual } from 'node:crypto';

export function isSameSecret(providedSecret: string, expectedSecret: string): boolean {
  const [providedDigest, expectedDigest] = [providedSecret, expectedSecret].map((text) =>
    createHash('sha256').update(text).digest(),
  ) as [Buffer, Buffer];
  return timingSafeEqual(providedDigest, expectedDigest);
}
