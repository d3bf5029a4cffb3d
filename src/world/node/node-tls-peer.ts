/**
 * Reads the client's certificates after the TLS handshake, and determines whether to refuse them.
 */
import type { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';
import { truncateText } from '../../basics/shortened.ts';
import type { TlsPeer, TlsServerTerms } from '../network.ts';
import { CERTIFICATE_REQUIRED_ALERT, CERTIFICATE_UNKNOWN_ALERT } from './node-tls-alert.ts';

/**
 * The reason that is reported for a client without a certificate. It mentions the CA, because Java
 * clients send no certificate if the server does not list its CA as trusted.
 */
const NO_CERTIFICATE_MESSAGE =
  'the client sends no certificate, but ssl.client.auth=required; set ssl.keystore.location in it, with a certificate of a CA that this server trusts';

/**
 * The longest subject or issuer that a message quotes, since the client chooses the names in its
 * certificate.
 */
const MAX_NAME_LENGTH = 200;

/**
 * `verifyError` is undocumented, but Node's own TLS server uses it in the same way. If it is
 * missing, no certificate is accepted.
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
      ? { reason: NO_CERTIFICATE_MESSAGE, alert: CERTIFICATE_REQUIRED_ALERT }
      : undefined;
  }

  const { _handle: handle } = socket as unknown as TlsSocketInternals;
  const verifyError = handle?.verifyError?.();
  if (verifyError === null) return undefined;

  const { message = 'it cannot be verified', code = '' } = verifyError ?? {};
  const explanation = explainVerifyError(code, message, certificate);
  const reason = `the client's certificate ${formatName(certificate.subject)} is not accepted: ${explanation}`;
  return { reason, alert: CERTIFICATE_UNKNOWN_ALERT };
}

/**
 * Formats a certificate's subject or issuer on one line. Node.js passes undefined for an empty
 * name.
 */
const formatName = (name: string | undefined): string =>
  truncateText((name ?? '').replaceAll('\n', ', '), MAX_NAME_LENGTH);

/**
 * Returns the reason and the remedy. OpenSSL's own words mislead for some certificates that Java
 * accepts. This function only explains OpenSSL's verdict, and never changes it.
 */
function explainVerifyError(code: string, message: string, certificate: X509Certificate): string {
  const issuer = formatName(certificate.issuer);

  if (code === 'DEPTH_ZERO_SELF_SIGNED_CERT') {
    return certificate.verify(certificate.publicKey)
      ? `${message}; add it to the truststore of this server`
      : 'it has the subject of its CA, so OpenSSL takes it for self-signed; issue it with another subject';
  }
  if (code === 'CERT_SIGNATURE_FAILURE') {
    return `${message}; add its CA to the truststore of this server. Of several CAs named ${issuer}, OpenSSL tries only one: remove the others, or issue the certificate with an authority key identifier`;
  }
  if (/ISSUER|SELF_SIGNED|LEAF_SIGNATURE/.test(code)) {
    return `${message}; add its CA ${issuer} to the truststore of this server`;
  }

  if (code === 'CERT_HAS_EXPIRED') {
    return Date.parse(certificate.validTo) <= Date.now()
      ? `${message}; renew it`
      : `its CA ${issuer}, or a CA above that, has expired; renew the certificate of that CA, and replace it in the stores`;
  }
  if (code === 'CERT_NOT_YET_VALID') return `${message}; check the clocks of both machines`;
  if (code === 'INVALID_PURPOSE') return `${message}; issue it for the authentication of clients`;

  // Recognizes these errors by their message, because Node.js has no codes for them.
  if (message.includes('digest algorithm too weak')) {
    return 'it or a CA in its chain is signed with SHA-1 or MD5; sign it with SHA-256';
  }
  if (message.includes('key too weak')) {
    return `${message}; use RSA keys of at least 2048 bits, or EC keys`;
  }
  return `${message}; use another one`;
}

export function readTlsPeer(socket: TLSSocket): TlsPeer {
  const certificates: Buffer[] = [];
  // With `true`, Node.js links each certificate to its issuer.
  let certificate: DetailedPeerCertificate | undefined = socket.getPeerCertificate(true);
  while (certificate?.raw !== undefined) {
    const derBytes = certificate.raw;
    // Stops at a repeated certificate, because a self-signed certificate is its own issuer.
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

/** OpenSSL's errors for a peer that leaves, or whose bytes are not TLS. */
const PROBE_ERROR_PATTERN =
  /^E(?:CONNRESET|PIPE)$|_(?:UNEXPECTED_EOF_WHILE_READING|HTTP_REQUEST|WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG)$/;

export const isHandshakeRejection = ({ code = '' }: Error & { readonly code?: string }): boolean =>
  !PROBE_ERROR_PATTERN.test(code);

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
