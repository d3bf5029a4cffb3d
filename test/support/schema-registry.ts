/** A mock schema registry on the loopback interface, with the API of Confluent's registry. */
import { createServer, type RequestListener } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { CertificateWithKey } from '../../src/security/auto/certificates.ts';

export interface Registered {
  readonly schema: string;
  readonly schemaType?: 'PROTOBUF' | 'JSON';
  readonly references?: readonly { readonly name: string; readonly subject: string; readonly version: number }[];
}

export interface TestRegistry {
  readonly port: number;
  /** The paths of all requests, in order. */
  readonly asked: readonly string[];
  stop(): Promise<void>;
}

/**
 * Starts the registry. `answers` maps paths to responses. `user` contains the required user name and password, such as
 * `alice:secret`. `identity` enables TLS.
 */
export async function startRegistry(
  answers: Readonly<Record<string, Registered>>,
  user?: string,
  identity?: CertificateWithKey,
): Promise<TestRegistry> {
  const asked: string[] = [];
  const answer: RequestListener = (request, response) => {
    // This registry has one context, so a subject selects nothing.
    const path = (request.url ?? '').replace(/\?subject=[^&]*$/, '');
    asked.push(path);
    const isKnown = user === undefined || request.headers.authorization === `Basic ${Buffer.from(user).toString('base64')}`;
    const found = answers[path];
    if (!isKnown) response.writeHead(401).end('{"error_code":401,"message":"Unauthorized"}');
    else if (path.endsWith('/302')) response.writeHead(302, { location: '/schemas/ids/1' }).end();
    else if (found === undefined) response.writeHead(404).end('{"error_code":40403,"message":"Schema not found"}');
    else response.writeHead(200, { 'content-type': 'application/vnd.schemaregistry.v1+json' }).end(JSON.stringify(found));
  };
  const server =
    identity === undefined ? createServer(answer) : createSecureServer({ cert: identity.certificate, key: identity.key }, answer);
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  return {
    port: (server.address() as AddressInfo).port,
    asked,
    stop: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}
