import { expect } from 'chai';
import { createCertificate } from '../../src/security/auto/certificates.ts';
import { DAY_MS, buildCertificateExpiryWarning } from '../../src/security/tls.ts';

describe('The certificate of a listener', () => {
  const nowMs = Date.UTC(2030, 4, 10);
  const warningOf = (...endsInDays: number[]): string | undefined => {
    const identities = endsInDays.map((days) => {
      const times = { notBeforeMs: nowMs - 90 * DAY_MS, notAfterMs: nowMs + days * DAY_MS };
      const { certificate, key } = createCertificate({ subject: [{ CN: 'broker' }], ...times });
      return { certificates: certificate, key };
    });
    return buildCertificateExpiryWarning({ identities, trusted: undefined, protocols: [], ciphers: undefined }, 'CLIENTS', nowMs);
  };

  it('causes a warning from 30 days before it expires', () => {
    expect(warningOf(30)).to.equal(undefined);
    expect(warningOf(31, 29)).to.match(/^The certificate of listener CLIENTS expires on 2030-06-08: /);
    expect(warningOf(0)).to.include('expired on');
    expect(warningOf(-1)).to.match(/^The certificate of listener CLIENTS expired on 2030-05-09: /);
  });
});
