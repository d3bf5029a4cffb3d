/**
 * Creates the SASL messages of a client. This code is independent of the broker's implementation, so that it can detect errors
 * there.
 */
import { createHash, createHmac, pbkdf2Sync } from 'node:crypto';

export const plainToken = (user: string, password: string, authorizationId = ''): Buffer =>
  Buffer.from(`${authorizationId}\0${user}\0${password}`);

export interface ScramOptions {
  readonly nonce?: string;
  readonly authorizationId?: string;
  /** SCRAM extensions for the first message, for example `,tokenauth=true`. */
  readonly extensions?: string;
}

export class ScramClient {
  readonly first: Buffer;
  readonly #hash: 'sha256' | 'sha512';
  readonly #password: string;
  readonly #bare: string;
  #signature = '';

  constructor(
    hash: 'sha256' | 'sha512',
    user: string,
    password: string,
    { nonce = 'client-nonce', authorizationId, extensions = '' }: ScramOptions = {},
  ) {
    this.#hash = hash;
    this.#password = password;
    this.#bare = `n=${user.replaceAll('=', '=3D').replaceAll(',', '=2C')},r=${nonce}${extensions}`;
    this.first = Buffer.from(`n,${authorizationId === undefined ? '' : `a=${authorizationId}`},${this.#bare}`);
  }

  final(challenge: Buffer, otherNonce?: string): Buffer {
    const said = challenge.toString();
    const [, serverNonce = '', salt = '', iterations = ''] = /^r=([^,]+),s=([^,]+),i=(\d+)$/.exec(said) ?? [];
    const nonce = otherNonce ?? serverNonce;
    const size = this.#hash === 'sha256' ? 32 : 64;
    const salted = pbkdf2Sync(this.#password, Buffer.from(salt, 'base64'), Number(iterations), size, this.#hash);
    const hmac = (key: Buffer, text: string): Buffer => createHmac(this.#hash, key).update(text).digest();
    const clientKey = hmac(salted, 'Client Key');
    const signed = `${this.#bare},${said},c=biws,r=${nonce}`;
    const signature = hmac(createHash(this.#hash).update(clientKey).digest(), signed);
    this.#signature = hmac(hmac(salted, 'Server Key'), signed).toString('base64');
    const proof = Buffer.from(clientKey.map((byte, i) => byte ^ (signature[i] ?? 0)));
    return Buffer.from(`c=biws,r=${nonce},p=${proof.toString('base64')}`);
  }

  /** Returns whether the server's final message contains the correct signature. */
  isMet(final: Buffer): boolean {
    return final.toString() === `v=${this.#signature}`;
  }
}
