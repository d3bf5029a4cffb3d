/** The client certificates that an HTTPS server passes to its handler. */
import { connect } from 'node:tls';
import { expect } from 'chai';
import type { HttpHandler } from '../../../src/world/http.ts';
import { listenHttp } from '../../../src/world/node/node-http.ts';
import { issueCertificate, toIdentity } from '../../support/security.ts';

describe('An HTTP server with TLS', () => {
  const trusted = issueCertificate('trusted', { hosts: ['127.0.0.1'] });
  const stranger = issueCertificate('stranger');
  const handler: HttpHandler = async (request) => ({
    status: 200,
    headers: {},
    body: `${request.tlsPeer?.()?.certificates.length} certificates`,
  });

  for (const [clientAuth, clientName, client, expected] of [
    ['none', 'an untrusted', stranger, /0 certificates$/],
    ['requested', 'no', undefined, /0 certificates$/],
    ['requested', 'an untrusted', stranger, /^$|ECONNRESET|EPIPE/],
    ['required', 'no', undefined, /alert handshake failure/],
    ['required', 'a trusted', trusted, /1 certificates$/],
  ] as const) {
    it(`applies ssl.client.auth=${clientAuth} to ${clientName} certificate`, async () => {
      const terms = {
        identities: [toIdentity(trusted)],
        trusted: [trusted.certificate],
        protocols: ['TLSv1.2'],
        ciphers: undefined,
        clientAuth,
      };
      const server = await listenHttp('127.0.0.1', 0, async () => handler, {
        loadTlsListener: async () => ({ terms, failed: () => undefined }),
      });

      const options = {
        host: '127.0.0.1',
        port: server.port,
        ca: trusted.certificate,
        cert: client?.certificate,
        key: client?.key,
      };
      const socket = connect(options, () => void socket.write('GET / HTTP/1.0\r\n\r\n'));
      const response = await socket.toArray().then(
        (chunks) => chunks.join(''),
        (error: NodeJS.ErrnoException) => `${error.code} ${error.message}`,
      );
      await server.close();

      expect(response).to.match(expected);
    });
  }
});
