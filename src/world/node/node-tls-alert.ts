/**
 * Sends a TLS alert to a client whose certificate is refused. Node.js lets OpenSSL accept every
 * certificate, and checks OpenSSL's verdict only after the handshake, when it can only close the
 * connection. If clients get no alert, they retry forever and show no reason.
 *
 * The alert is an additional record from the server (RFC 8446, 5.2), encrypted with the secret from
 * the `keylog` event. An alert in TLS 1.2 would need state that is not available here, so TLS 1.2
 * connections are closed without an alert.
 */
import { createCipheriv, createHmac } from 'node:crypto';
import type { TLSSocket } from 'node:tls';

/**
 * The alert's sequence number has to equal the number of session tickets that OpenSSL has sent. A
 * wrong number would reuse a nonce. Other versions of OpenSSL may send more or fewer tickets, so no
 * alert is sent with them.
 */
const IS_TICKET_COUNT_KNOWN = process.versions.openssl.startsWith('3.');

export const CERTIFICATE_UNKNOWN_ALERT = 46;
export const CERTIFICATE_REQUIRED_ALERT = 116;

const TRAFFIC_SECRET_PATTERN = /^SERVER_TRAFFIC_SECRET_0 \S+ ([\da-f]+)/;

type Aead = 'aes-128-gcm' | 'aes-256-gcm' | 'chacha20-poly1305';

const CIPHER_SUITES: Readonly<
  Record<string, readonly [cipher: Aead, digest: string, keyBytes: number]>
> = {
  TLS_AES_128_GCM_SHA256: ['aes-128-gcm', 'sha256', 16],
  TLS_AES_256_GCM_SHA384: ['aes-256-gcm', 'sha384', 32],
  TLS_CHACHA20_POLY1305_SHA256: ['chacha20-poly1305', 'sha256', 32],
};

const IV_BYTES = 12;
const TAG_BYTES = 16;
const ALERT_LEVEL_FATAL = 2;
const CONTENT_TYPE_ALERT = 21;
const CONTENT_TYPE_APPLICATION_DATA = 23;

/**
 * The number of records that OpenSSL has already sent with these keys. These records contain the
 * tickets for later sessions.
 */
const countSentTickets = (socket: TLSSocket): number => (socket.isSessionReused() ? 1 : 2);

/**
 * Call this before the handshake. The returned function creates the record with the alert;
 * undefined if that is impossible.
 */
export function createAlertEncoder(socket: TLSSocket): (alert: number) => Buffer | undefined {
  if (!IS_TICKET_COUNT_KNOWN) return () => undefined;

  let secret: Buffer | undefined;
  const captureSecret = (line: Buffer): void => {
    const [, secretHex] = TRAFFIC_SECRET_PATTERN.exec(line.toString('latin1')) ?? [];
    if (secretHex !== undefined) secret = Buffer.from(secretHex, 'hex');
  };
  socket.on('keylog', captureSecret);

  // Erases the secret right after the handshake. A refused client gets its alert synchronously in
  // this event, so the secret is no longer needed then.
  socket.once('secure', () =>
    queueMicrotask(() => {
      socket.removeListener('keylog', captureSecret);
      secret?.fill(0);
      secret = undefined;
    }),
  );

  return (alert) => {
    const suite = CIPHER_SUITES[socket.getCipher().name];
    if (suite === undefined || secret === undefined) return undefined;

    const content = [ALERT_LEVEL_FATAL, alert, CONTENT_TYPE_ALERT];
    return encryptRecord(content, secret, suite, countSentTickets(socket));
  };
}

function encryptRecord(
  content: readonly number[],
  secret: Buffer,
  [cipher, digest, keyBytes]: (typeof CIPHER_SUITES)[string] & {},
  sequence: number,
): Buffer {
  const iv = hkdfExpandLabel(secret, digest, 'iv', IV_BYTES);
  iv[IV_BYTES - 1] = (iv[IV_BYTES - 1] ?? 0) ^ sequence;

  // The content type, the fixed legacy version 3.3, and the length in two bytes.
  const recordHeader = Buffer.from([
    CONTENT_TYPE_APPLICATION_DATA,
    3,
    3,
    0,
    content.length + TAG_BYTES,
  ]);

  const options = { authTagLength: TAG_BYTES };
  const key = hkdfExpandLabel(secret, digest, 'key', keyBytes);
  const stream = createCipheriv(cipher as 'aes-128-gcm', key, iv, options);
  stream.setAAD(recordHeader);
  const encrypted = Buffer.concat([stream.update(Buffer.from(content)), stream.final()]);
  return Buffer.concat([recordHeader, encrypted, stream.getAuthTag()]);
}

/** HKDF-Expand-Label for results that fit into a single digest. */
function hkdfExpandLabel(secret: Buffer, digest: string, name: string, size: number): Buffer {
  const label = Buffer.from(`tls13 ${name}`);
  const info = Buffer.concat([Buffer.from([0, size, label.length]), label, Buffer.from([0, 1])]);
  return Buffer.from(createHmac(digest, secret).update(info).digest().subarray(0, size));
}
