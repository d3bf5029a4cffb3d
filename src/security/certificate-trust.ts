/**
 * While the stores of brokers change one after another, brokers with the old stores must be able to
 * connect to those with the new ones. Apache Kafka's SslFactory tries both handshakes. These checks
 * only refuse a change of configs: OpenSSL decides who connects.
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
  // Apache Kafka does not start with such stores. A broker without peers works with them.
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
 * Returns the name of a CA if no identity is trusted. A handshake needs only one of them. Without a
 * trust store, nothing is checked.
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
