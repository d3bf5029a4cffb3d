/**
 * Reads the client's certificates after the TLS handshake, and determines whether to refuse them.
 */
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';
import type { TlsPeer, TlsServerTerms } from '../network.ts';
import { BAD_CERTIFICATE_ALERT, CERTIFICATE_UNKNOWN_ALERT } from './node-tls-alert.ts';

const NO_CERTIFICATE_MESSAGE =
  'the client sends no certificate, but ssl.client.auth=required; set ssl.keystore.location in it';

/** What to do about certificates that are not accepted, by a part of OpenSSL's error code. */
const REMEDY_BY_ERROR_PATTERN: readonly (readonly [RegExp, string])[] = [
  [/ISSUER|SELF_SIGNED|LEAF_SIGNATURE/, 'add its CA to the truststore of this server'],
  [/EXPIRED/, 'renew it'],
  [/NOT_YET_VALID/, 'check the clocks of both machines'],
  [/PURPOSE/, 'issue it for the authentication of clients'],
];

/**
 * An undocumented function that Node's own server uses in the same way. If it is missing, no
 * certificate is accepted.
 */
interface TlsSocketInternals {
  readonly _handle: {
    readonly verifyError?: () => (Error & { readonly code?: string }) | null;
  } | null;
}

/**
 * Returns why the client is refused although OpenSSL has completed the handshake, and the TLS alert
 * that it gets, as in Java. Undefined if the client is accepted.
 */
export function findClientCertificateProblem(
  socket: TLSSocket,
  clientAuth: TlsServerTerms['clientAuth'],
) {
  if (clientAuth === 'none') return undefined;

  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) {
    return clientAuth === 'required'
      ? { reason: NO_CERTIFICATE_MESSAGE, alert: BAD_CERTIFICATE_ALERT }
      : undefined;
  }

  const { _handle: handle } = socket as unknown as TlsSocketInternals;
  const verifyError = handle?.verifyError?.();
  if (verifyError === null) return undefined;

  const { message = 'it cannot be verified', code = '' } = verifyError ?? {};
  const remedy =
    REMEDY_BY_ERROR_PATTERN.find(([pattern]) => pattern.test(code))?.[1] ?? 'use another one';
  const subject = certificate.subject.replaceAll('\n', ', ');
  const reason = `the client's certificate ${subject} is not accepted: ${message}; ${remedy}`;
  return { reason, alert: CERTIFICATE_UNKNOWN_ALERT };
}

export function readTlsPeer(socket: TLSSocket): TlsPeer {
  const certificates: Buffer[] = [];
  // `true`: with the chain of issuers.
  let certificate: DetailedPeerCertificate | undefined = socket.getPeerCertificate(true);
  while (certificate?.raw !== undefined) {
    const derBytes = certificate.raw;
    // A self-signed certificate is its own issuer.
    if (certificates.some((seenCertificate) => seenCertificate.equals(derBytes))) break;

    certificates.push(derBytes);
    certificate = certificate.issuerCertificate;
  }

  const { servername } = socket as unknown as { readonly servername?: string | false | null };
  return {
    certificates,
    serverName: typeof servername === 'string' && servername !== '' ? servername : undefined,
  };
}

/**
 * Messages that replace OpenSSL's errors and name a remedy for users of Kafka. All other errors
 * stay unchanged.
 */
const MESSAGE_BY_ERROR_PATTERN: readonly (readonly [RegExp, string])[] = [
  [
    /alert unknown ca/,
    'the client does not trust this certificate: add its CA to the truststore of the client',
  ],
  [
    /alert certificate unknown/,
    'the client does not accept this certificate: it does not trust the CA, or expects another host name',
  ],
  [/alert bad certificate/, 'the client does not accept this certificate'],
  [/alert certificate expired/, 'the client says that this certificate has expired'],
  [/did not return a certificate/, NO_CERTIFICATE_MESSAGE],
  [
    /no shared cipher/,
    'the client has none of the cipher suites that ssl.cipher.suites and the key allow',
  ],
  [
    /unsupported protocol|version too low/,
    'the client has none of the versions of ssl.enabled.protocols',
  ],
  [/http request/, 'the client speaks HTTP'],
];

export function explainHandshakeError(
  error: Error & { readonly code?: string },
): string | undefined {
  if (error.code === 'ECONNRESET' || error.code === 'EPIPE') return undefined;

  const { reason = error.message } = error as { readonly reason?: string };
  for (const [pattern, message] of MESSAGE_BY_ERROR_PATTERN) {
    if (pattern.test(reason) || pattern.test(error.message)) return message;
  }
  return reason;
}
