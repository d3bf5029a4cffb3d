/** The servers that the connecting side of TLS refuses, and its explanations when a server refuses it. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { createServer as createTlsServer, type TlsOptions } from 'node:tls';
import { expect } from 'chai';
import { createKafkaClient, loadClientConfig } from '../../../src/cli/client/client-config.ts';
import type { TlsCaller, TlsTerms } from '../../../src/world/network.ts';
import { NodeNetwork } from '../../../src/world/node/node-network.ts';
import { issueCertificate, toIdentity } from '../../support/security.ts';

const authority = issueCertificate('CA', { isAuthority: true });
const broker = issueCertificate('broker', { issuer: authority, hosts: ['localhost', '127.0.0.1'] });
const otherHost = issueCertificate('broker', { issuer: authority, hosts: ['other.example'] });
const TERMS: TlsTerms = {
  identities: [],
  trusted: [authority.certificate],
  protocols: ['TLSv1.2', 'TLSv1.3'],
  ciphers: undefined,
};
const CLIENT = { isClient: true };
const CLIENT_WITH_KEY = { isClient: true, terms: { ...TERMS, identities: [toIdentity(broker)] } };

describe('A TLS connection to a broker', () => {
  const servers: Server[] = [];
  afterEach(() => {
    for (const server of servers.splice(0)) server.close();
  });

  async function listen(server: Server): Promise<number> {
    servers.push(server);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return (server.address() as AddressInfo).port;
  }

  const serveTls = ({ certificate, key } = broker, options: TlsOptions = {}) =>
    listen(
      createTlsServer(
        { cert: certificate, key, ca: authority.certificate, ...options },
        (socket) => void socket.end(`served ${socket.servername}`),
      ),
    );

  const serveBytes = (bytes: Buffer | string) =>
    listen(createServer((socket) => void socket.on('error', () => undefined).once('data', () => socket.end(bytes))));

  const serveAlert = (alert: number) => serveBytes(Buffer.from([0x15, 3, 3, 0, 2, 2, alert]));

  /** Returns the data and the reported failures, one on each line. */
  async function call(port: number, options: Partial<TlsCaller> = {}, host = '127.0.0.1', signal?: AbortSignal): Promise<string> {
    const events: string[] = [];
    const failed: TlsCaller['failed'] = (_, reason, isRejection) =>
      void events.push(`${isRejection ? 'rejected' : 'lost'}: ${reason}`);
    const caller = { terms: TERMS, checksHost: true, failed, ...options };

    const connection = await new NodeNetwork().connectTo(host, port, caller, signal, ['127.0.0.1']).catch(() => undefined);
    if (connection !== undefined) {
      await new Promise((closed) =>
        connection.start({ data: (chunk) => void events.push(String(chunk)), drain: () => undefined, closed }),
      );
    }
    return events.join('\n');
  }

  it('sends a host name, but no address, in the handshake', async () => {
    const port = await serveTls();
    expect(await call(port, {}, 'localhost')).to.equal('served localhost');
    expect(await call(port)).to.equal('served false');
  });

  it('fails if the certificate is for another host, unless that check is disabled', async () => {
    const port = await serveTls(otherHost);
    for (const host of ['localhost', '127.0.0.1'])
      expect(await call(port, {}, host)).to.match(/^rejected: its certificate is for another host .*$/);
    expect(await call(port, { checksHost: false })).to.equal('served false');
  });

  it('checks the host with the default settings of the client, which tells a rejection from a lost connection', async () => {
    const properties = new Map([
      ['security.protocol', 'SSL'],
      ['ssl.truststore.type', 'PEM'],
      ['ssl.truststore.certificates', authority.certificate],
    ]);
    const request = (port: number) => {
      const client = createKafkaClient(loadClientConfig({ servers: `127.0.0.1:${port}`, file: undefined, properties }, {}));
      return client
        .listBrokerIds()
        .catch(String)
        .finally(() => client.close());
    };

    expect(await request(await serveTls(otherHost)))
      .to.include('rejected')
      .and.include('its certificate is for another host');
    expect(await request(await serveBytes(''))).to.include('No Kafka broker answers');
  });

  it('fails if the certificate is not trusted or has expired, even without the check of the host', async () => {
    const untrustedPort = await serveTls(issueCertificate('broker'));
    const untrusted = 'rejected: its certificate is not trusted: add its CA to ssl.truststore.location';
    expect(await call(untrustedPort, CLIENT)).to.equal(untrusted);
    expect(await call(untrustedPort, { checksHost: false })).to.equal(`${untrusted} of this listener`);

    const expiredPort = await serveTls(issueCertificate('broker', { issuer: authority, notAfterMs: Date.now() - 60_000 }));
    expect(await call(expiredPort, { checksHost: false })).to.equal('rejected: its certificate has expired');
  });

  it('explains a port without TLS', async () => {
    const port = await serveBytes('');
    const closed = 'lost: it closed the connection during the TLS handshake';
    expect(await call(port)).to.equal(closed);
    expect(await call(port, CLIENT)).to.equal(`${closed}; check that this port uses TLS`);
    expect(await call(await serveBytes('HTTP/1.1 400 Bad Request'))).to.equal('rejected: it does not speak TLS at this port');
  });

  it('explains that the broker refuses its certificate', async () => {
    const port = await serveTls(broker, { requestCert: true });
    expect(await call(port, CLIENT)).to.equal('rejected: it requires a client certificate; set ssl.keystore.location');

    const badCertificatePort = await serveAlert(42);
    expect(await call(badCertificatePort)).to.equal("rejected: it does not accept this node's certificate");
    expect(await call(badCertificatePort, CLIENT_WITH_KEY)).to.equal(
      'rejected: it does not accept the certificate in ssl.keystore.location',
    );
  });

  it('suggests a certificate after handshake_failure only to a client that has none', async () => {
    const port = await serveAlert(40);
    expect(await call(port, CLIENT)).to.include('it may require a client certificate');
    for (const caller of [{}, CLIENT_WITH_KEY]) expect(await call(port, caller)).to.match(/alert handshake failure$/);
  });

  it('reports nothing about an attempt that it has given up', async () => {
    const attempt = new AbortController();
    const server = createServer(
      (socket) =>
        void socket.once('data', () => {
          attempt.abort();
          socket.destroy();
        }),
    );
    expect(await call(await listen(server), {}, '127.0.0.1', attempt.signal)).to.equal('');
  });
});
