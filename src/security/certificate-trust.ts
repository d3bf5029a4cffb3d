/**
 * Checks that a dynamic change of a key store or trust store keeps brokers able to connect to each
 * other. Brokers change one after another, so the old stores must work with the new ones; Apache
 * Kafka's SslFactory tries both handshakes. These checks only refuse a change of configs. OpenSSL
 * decides who connects.
 */
import { X509Certificate } from 'node:crypto';
import type { TlsIdentity, TlsTerms } from '../world/network.ts';

const CERTIFICATE_PATTERN = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** Returns why two brokers with these stores could not connect, and what to do. */
export function findHandshakeProblem(
  current: TlsTerms,
  next: TlsTerms,
  nowMs: number,
): string | undefined {
  // Skips the checks if the current trust store does not even trust the current certificate. Apache
  // Kafka does not start with such stores, but a broker without peers works with them.
  if (findUntrustedIssuer(current, current) !== undefined) return undefined;

  const newIssuer = findUntrustedIssuer(next, current);
  if (newIssuer !== undefined) {
    return `The current truststore does not trust the new certificate; first add its CA ${newIssuer} to the truststore of every broker`;
  }

  const currentIssuer = findUntrustedIssuer(current, next);
  if (currentIssuer !== undefined) {
    return `The new truststore does not trust the current certificate; keep its CA ${currentIssuer} until every broker has a new keystore`;
  }

  const invalidCertificate = next.identities
    .filter((identity) => current.identities.every((old) => !isSameIdentity(old, identity)))
    .map(({ certificates }) => new X509Certificate(certificates))
    .find(({ validFrom, validTo }) => nowMs < Date.parse(validFrom) || nowMs > Date.parse(validTo));
  return (
    invalidCertificate &&
    `The new certificate is not valid now, but from ${invalidCertificate.validFrom} to ${invalidCertificate.validTo}; use another one`
  );
}

const isSameIdentity = (a: TlsIdentity, b: TlsIdentity): boolean =>
  a.certificates === b.certificates;

/**
 * Checks the key store of the first argument against the trust store of the second. Returns the
 * name of the missing CA if none of the certificate chains is trusted; one is enough for a
 * handshake. Without a trust store, nothing is checked.
 */
function findUntrustedIssuer({ identities }: TlsTerms, { trusted }: TlsTerms): string | undefined {
  if (trusted === undefined) return undefined;

  const authorities = trusted.map((pem) => new X509Certificate(pem));
  const chains = identities.map(({ certificates }) =>
    (certificates.match(CERTIFICATE_PATTERN) ?? []).map((pem) => new X509Certificate(pem)),
  );
  const isTrusted = (certificate: X509Certificate): boolean =>
    authorities.some(
      ({ raw, publicKey }) => raw.equals(certificate.raw) || certificate.verify(publicKey),
    );

  if (chains.some((chain) => chain.some(isTrusted))) return undefined;
  return chains[0]?.at(-1)?.issuer?.replaceAll('\n', ', ');
}
