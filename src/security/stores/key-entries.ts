/** Finds the certificate chain of a private key among certificates in any order. */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { type KeyEntry, type StoreEntry, StoreProblem } from './entries.ts';

/** Throws StoreProblem if the bytes are not a certificate. */
export function parseCertificate(der: Buffer): X509Certificate {
  try {
    return new X509Certificate(der);
  } catch {
    throw new StoreProblem('has a certificate that cannot be read');
  }
}

/** Reads a key in PKCS#8 that has no password. */
export function parsePrivateKey(pkcs8: Buffer): KeyObject {
  try {
    return createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' });
  } catch {
    throw new StoreProblem('has a private key of an unsupported type');
  }
}

/**
 * Finds the key's certificate and its issuers among `certificates`, and returns the key with this
 * chain. Throws StoreProblem if no certificate matches the key.
 */
export function buildKeyEntry(
  alias: string,
  key: KeyObject,
  certificates: readonly Buffer[],
): KeyEntry {
  const parsedCertificates = certificates.map(parseCertificate);
  const leafCertificate = parsedCertificates.find((certificate) =>
    certificate.checkPrivateKey(key),
  );
  if (leafCertificate === undefined) {
    throw new StoreProblem(
      parsedCertificates.length === 0
        ? 'has no certificate for its private key'
        : 'has a private key that matches none of its certificates',
    );
  }

  const chain = [leafCertificate];
  let lastInChain = leafCertificate;
  for (;;) {
    // Skips certificates that are already in the chain. A root certificate is its own issuer, so
    // the loop would otherwise never end.
    const issuer = parsedCertificates.find(
      (certificate) => !chain.includes(certificate) && lastInChain.checkIssued(certificate),
    );
    if (issuer === undefined) return { alias, key, chain: chain.map(({ raw }) => raw) };

    chain.push(issuer);
    lastInChain = issuer;
  }
}

export const listLeafCertificates = (keys: readonly KeyEntry[]): StoreEntry[] =>
  keys.flatMap(({ alias, chain }) =>
    chain.slice(0, 1).map((certificate) => ({ alias, certificate })),
  );

export function toPem(der: Buffer): string {
  const lines = der.toString('base64').match(/.{1,64}/g) ?? [];
  return `-----BEGIN CERTIFICATE-----\n${lines.join('\n')}\n-----END CERTIFICATE-----\n`;
}
