import { X509Certificate } from 'node:crypto';
import { connect, createServer, type TLSSocket } from 'node:tls';
import type { AddressInfo } from 'node:net';
import { once } from 'node:events';
import { expect } from 'chai';
import { createCertificate } from '../../../src/security/auto/certificates.ts';

const notBeforeMs = Date.UTC(2026, 0, 1);
const notAfterMs = Date.UTC(2060, 0, 1);
const times = { notBeforeMs, notAfterMs };

describe('Created certificates', () => {
  const ca = createCertificate({ subject: [{ O: 'Example' }, { CN: 'Test CA' }], isAuthority: true, ...times });

  it('have the requested names, validity and issuer', () => {
    const { certificate } = createCertificate({
      subject: [{ C: 'DE' }, { O: 'Müller, Söhne' }, { CN: 'alice', UID: 'a1' }],
      hosts: ['localhost', '127.0.0.1', '::1'],
      issuer: ca,
      ...times,
    });
    const read = new X509Certificate(certificate);
    expect(read.subject.split('\n')).to.deep.equal(['C=DE', 'O=Müller\\, Söhne', 'CN=alice + UID=a1']);
    expect(read.issuer).to.equal('O=Example\nCN=Test CA');
    expect(read.subjectAltName).to.equal('DNS:localhost, IP Address:127.0.0.1, IP Address:0:0:0:0:0:0:0:1');
    expect([Date.parse(read.validFrom), Date.parse(read.validTo)]).to.deep.equal([notBeforeMs, notAfterMs]);
    const authority = new X509Certificate(ca.certificate);
    expect(read.verify(authority.publicKey)).to.equal(true);
    expect(read.checkIssued(authority)).to.equal(true);
    expect([authority.ca, read.ca]).to.deep.equal([true, false]);
  });

  it('cover IPv6 addresses that end like an IPv4 address', () => {
    const hosts = ['::ffff:1.2.3.4', '64:ff9b::192.0.2.33'];
    const { certificate } = createCertificate({ subject: [{ CN: 'broker' }], hosts, issuer: ca, ...times });
    expect(hosts.map((host) => new X509Certificate(certificate).checkIP(host))).to.deep.equal(hosts);
  });

  for (const keyType of ['ec', 'rsa'] as const) {
    it(`are accepted by a client that trusts the CA, with ${keyType} keys`, async () => {
      const issuer = createCertificate({ subject: [{ CN: 'CA' }], isAuthority: true, keyType, ...times });
      const { certificate: cert, key } = createCertificate({
        subject: [{ CN: 'server' }],
        hosts: ['127.0.0.1'],
        issuer,
        keyType,
        ...times,
      });
      const { publicKey, raw } = new X509Certificate(cert);
      expect(publicKey.asymmetricKeyType).to.equal(keyType);
      // The critical extension keyUsage: signatures, and with RSA also the encryption of keys.
      expect(raw.toString('hex')).to.include(`551d0f0101ff04040302${keyType === 'rsa' ? '05a0' : '0780'}`);

      const server = createServer({ cert, key }, (socket) => void socket.end('hello')).listen(0, '127.0.0.1');
      await once(server, 'listening');
      const { port } = server.address() as AddressInfo;
      const connectTo = (ca: string): TLSSocket => connect({ host: '127.0.0.1', port, ca });
      try {
        const [text] = (await once(connectTo(issuer.certificate), 'data')) as [Buffer];
        expect(text.toString()).to.equal('hello');
        const [error] = (await once(connectTo(ca.certificate), 'error')) as [{ code: string }];
        expect(error.code).to.equal('UNABLE_TO_VERIFY_LEAF_SIGNATURE');
      } finally {
        server.close();
      }
    });
  }

  it('have the extensions and the encodings of times that RFC 5280 requires', () => {
    const { certificate } = createCertificate({
      subject: [{ CN: 'alice' }],
      issuer: ca,
      notBeforeMs,
      notAfterMs: Date.UTC(2050, 0, 1),
    });
    const { keyUsage, subjectAltName, raw } = new X509Certificate(certificate);

    expect(
      new X509Certificate(createCertificate({ subject: [{ CN: 'CA' }], isAuthority: true, ...times }).certificate).keyUsage,
    ).to.equal(undefined);
    expect(keyUsage).to.deep.equal(['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2']);
    expect(subjectAltName).to.equal(undefined);
    expect(raw.toString('hex'), 'critical basicConstraints without cA').to.include('551d130101ff04023000');
    expect(raw.toString('latin1')).to.include('\x17\x0d260101000000Z\x18\x0f20500101000000Z');
  });
});
