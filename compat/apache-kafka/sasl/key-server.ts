/** Serves a JWKS document over TLS on the loopback interface. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { createCertificate } from '../../../src/security/auto/certificates.ts';

export interface KeyServer {
  readonly url: string;
  stop(): Promise<void>;
}

/** Starts the server, and writes its CA certificate to `trustPath` in PEM format. */
export async function startKeyServer(keySet: string, trustPath: string): Promise<KeyServer> {
  const times = { notBeforeMs: Date.now() - 60_000, notAfterMs: Date.now() + 3_600_000 };
  const authority = createCertificate({ subject: [{ CN: 'CA of the key server' }], isAuthority: true, ...times });
  const { certificate, key } = createCertificate({
    subject: [{ CN: 'keys' }],
    hosts: ['127.0.0.1'],
    issuer: authority,
    ...times,
  });
  writeFileSync(trustPath, authority.certificate);
  const server = createServer({ cert: certificate, key }, (_request, response) => {
    response.writeHead(200, { 'content-type': 'application/json' });
    response.end(keySet);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    url: `https://127.0.0.1:${(server.address() as AddressInfo).port}/keys`,
    stop: async () => {
      server.closeAllConnections();
      server.close();
      await once(server, 'close');
    },
  };
}
