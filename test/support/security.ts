/** Certificates and configs for tests of TLS and SASL that start no broker. */
import { createListenerConfigReader } from '../../src/config/listener-configs.ts';
import type { BrokerConfigs } from '../../src/config/reader.ts';
import { type CertificateOptions, type CertificateWithKey, createCertificate } from '../../src/security/auto/certificates.ts';
import { DAY_MS } from '../../src/security/tls.ts';
import type { TlsIdentity } from '../../src/world/network.ts';

/** By default, the certificate is self-signed and valid today. */
export const issueCertificate = (name: string, options: Partial<CertificateOptions> = {}): CertificateWithKey =>
  createCertificate({ subject: [{ CN: name }], notBeforeMs: Date.now() - DAY_MS, notAfterMs: Date.now() + DAY_MS, ...options });

export const toIdentity = ({ certificate, key }: CertificateWithKey): TlsIdentity => ({ certificates: certificate, key });

export function createBrokerConfigs(values: Readonly<Record<string, string>>) {
  const source = { explicit: () => new Map(Object.entries(values)) };
  return Object.assign(createListenerConfigReader(source, 'CLIENT'), source) satisfies BrokerConfigs;
}
