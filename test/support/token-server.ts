/** A token server on the loopback interface. Like Keycloak, it signs tokens and publishes its public keys as a JWKS document. */
import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { exportJWK, generateKeyPair, type JWK, SignJWT } from 'jose';
import type { CertificateWithKey } from '../../src/security/auto/certificates.ts';
import { inSeconds } from './bearer-client.ts';

interface Key {
  readonly alg: string;
  readonly privateKey: Parameters<SignJWT['sign']>[0];
  readonly shown: JWK;
}

export class TokenServer {
  readonly #server: Server;
  readonly #scheme: 'http' | 'https';
  readonly #keys = new Map<string, Key>();
  /** The number of requests for the public keys. */
  asked = 0;
  status = 200;

  private constructor(identity: CertificateWithKey | undefined) {
    const answer: RequestListener = (_request, response) => {
      this.asked++;
      response.writeHead(this.status, { 'content-type': 'application/json' });
      response.end(this.keySet);
    };
    this.#scheme = identity === undefined ? 'http' : 'https';
    this.#server =
      identity === undefined
        ? createServer(answer)
        : createSecureServer({ cert: identity.certificate, key: identity.key }, answer);
  }

  /** Starts the server. `identity` enables TLS. The default is not RSA, whose keys are slow to generate. */
  static async start(alg = 'ES256', identity?: CertificateWithKey): Promise<TokenServer> {
    const server = new TokenServer(identity);
    await server.addKey('first', alg);
    server.#server.listen(0, '127.0.0.1');
    await once(server.#server, 'listening');
    return server;
  }

  get url(): string {
    return `${this.#scheme}://127.0.0.1:${(this.#server.address() as AddressInfo).port}/keys`;
  }

  /** The JWKS document with the public keys. */
  get keySet(): string {
    return JSON.stringify({ keys: [...this.#keys.values()].map(({ shown }) => shown) });
  }

  async addKey(kid: string, alg = 'ES256', more: JWK | object = {}): Promise<void> {
    const { publicKey, privateKey } = await generateKeyPair(alg, { extractable: true });
    this.#keys.set(kid, { alg, privateKey, shown: { ...(await exportJWK(publicKey)), kid, use: 'sig', ...more } });
  }

  removeKey(kid: string): void {
    this.#keys.delete(kid);
  }

  /** Returns a signed token for alice, which is valid for one minute. The issuer is `issuer`, and the audience is `kafka`. */
  sign(claims: Readonly<Record<string, unknown>> = {}, kid = 'first', header: object = {}): Promise<string> {
    const key = this.#keys.get(kid);
    if (key === undefined) throw new Error(`there is no key ${kid}`);
    const usual = { sub: 'alice', iss: 'issuer', aud: 'kafka', iat: inSeconds(0), exp: inSeconds(60) };
    return new SignJWT({ ...usual, ...claims }).setProtectedHeader({ alg: key.alg, kid, ...header }).sign(key.privateKey);
  }

  async stop(): Promise<void> {
    this.#server.close();
    await once(this.#server, 'close');
  }
}
