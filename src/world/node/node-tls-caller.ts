/** TLS for connections to nodes, through node:tls. Loaded only if their listener uses TLS. */
import { isIP, type Socket } from 'node:net';
import { checkServerIdentity, connect } from 'node:tls';
import type { Connection, TlsCaller } from '../network.ts';
import type { ConnectionAddresses } from './node-connection.ts';
import { getSecureContext, HANDSHAKE_TIMEOUT_MS } from './node-tls.ts';
import { EstablishedTlsConnection } from './node-tls-connection.ts';
import { readTlsPeer } from './node-tls-peer.ts';

/**
 * Performs the client's TLS handshake on `rawSocket`. If it fails, rejects with the reason, and
 * also reports it to `clientConfig.failed` unless `signal` was aborted.
 */
export async function connectTls(
  rawSocket: Socket,
  host: string,
  clientConfig: TlsCaller,
  addresses: ConnectionAddresses,
  signal?: AbortSignal,
): Promise<Connection> {
  rawSocket.setNoDelay(true);
  rawSocket.setKeepAlive(true);
  // An `error` event is always followed by `close`. If there were no listener, the error would end
  // the process.
  rawSocket.on('error', () => undefined);

  try {
    signal?.throwIfAborted();
    return await performHandshake(rawSocket, host, clientConfig, addresses, signal);
  } catch (error) {
    rawSocket.destroy();
    throw error;
  }
}

function performHandshake(
  rawSocket: Socket,
  host: string,
  clientConfig: TlsCaller,
  addresses: ConnectionAddresses,
  signal?: AbortSignal,
): Promise<Connection> {
  const { terms: tlsSettings, checksHost } = clientConfig;
  return new Promise((resolve, reject) => {
    const socket = connect({
      socket: rawSocket,
      secureContext: getSecureContext(tlsSettings),
      // SNI does not allow IP addresses.
      servername: isIP(host) === 0 ? host : '',
      checkServerIdentity: (_name, certificate) =>
        checksHost ? checkServerIdentity(host, certificate) : undefined,
    });

    let hasFailed = false;
    const fail = (reason: string, isRejection = false): void => {
      if (hasFailed) return;
      hasFailed = true;
      clearTimeout(timer);
      if (signal?.aborted !== true) clientConfig.failed(addresses, reason, isRejection);
      reject(new Error(reason));
    };

    const timer = setTimeout(
      () => fail(`the TLS handshake did not finish within ${HANDSHAKE_TIMEOUT_MS / 1000} s`),
      HANDSHAKE_TIMEOUT_MS,
    );

    const onError = (error: TlsError): void => {
      const isRejection = !CONNECTION_LOST_PATTERN.test(error.code ?? '');
      fail(explainTlsError(error, clientConfig), isRejection);
    };
    socket.on('error', onError);
    const onClose = (): void => fail(explainClosedHandshake(clientConfig));
    socket.once('close', onClose);

    socket.once('secureConnect', () => {
      clearTimeout(timer);
      socket.removeListener('close', onClose);
      socket.removeListener('error', onError);

      // Keeps listening for alerts: with TLS 1.3, the server verifies this side's certificate only
      // after the handshake.
      socket.on('error', (error: TlsError) => {
        if (/ALERT/.test(error.code ?? '')) {
          const isRejection = true;
          clientConfig.failed(addresses, explainTlsError(error, clientConfig), isRejection);
        }
      });

      const peer = readTlsPeer(socket);
      resolve(new EstablishedTlsConnection({ socket, rawSocket, peer }, addresses));
    });
  });
}

type TlsError = Error & { readonly code?: string; readonly reason?: string };

const CONNECTION_LOST_PATTERN = /^(?:ECONNRESET|EPIPE|ETIMEDOUT)$/;

const UNTRUSTED_CERTIFICATE_PATTERN =
  /^(?:SELF_SIGNED_CERT_IN_CHAIN|DEPTH_ZERO_SELF_SIGNED_CERT|UNABLE_TO_(?:VERIFY|GET)_\w+)$/;

const NOT_TLS_PATTERN = /^ERR_SSL_WRONG_VERSION_NUMBER$|^ERR_SSL_PACKET_LENGTH_TOO_LONG$/;
const CERTIFICATE_REJECTED_PATTERN = /_ALERT_(?:\w*CERTIFICATE\w*|UNKNOWN_CA)$/;
/**
 * The errors with which TLS 1.2 brokers refuse a client that has no certificate. They can have
 * other causes, too.
 */
const GENERIC_FAILURE_PATTERN = /_HANDSHAKE_FAILURE$|_UNEXPECTED_MESSAGE$/;

/**
 * Advises a client to check that the port uses TLS: a listener without TLS takes the handshake for
 * a request that is too large, and closes the connection.
 */
function explainClosedHandshake({ isClient }: TlsCaller): string {
  const remedy = isClient ? '; check that this port uses TLS' : '';
  return `it closed the connection during the TLS handshake${remedy}`;
}

function explainTlsError(error: TlsError, clientConfig: TlsCaller): string {
  const { code = '', reason = error.message } = error;
  const { isClient = false, terms: tlsSettings } = clientConfig;

  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') {
    return `its certificate is for another host (${reason}): correct it, or empty ssl.endpoint.identification.algorithm`;
  }
  if (UNTRUSTED_CERTIFICATE_PATTERN.test(code)) {
    const settingScope = isClient ? '' : ' of this listener';
    return `its certificate is not trusted: add its CA to ssl.truststore.location${settingScope}`;
  }
  if (code === 'CERT_HAS_EXPIRED') return 'its certificate has expired';

  if (NOT_TLS_PATTERN.test(code)) return 'it does not speak TLS at this port';
  if (CONNECTION_LOST_PATTERN.test(code)) return explainClosedHandshake(clientConfig);
  if (isClient && tlsSettings.identities.length === 0 && GENERIC_FAILURE_PATTERN.test(code)) {
    return `${reason}: it may require a client certificate; set ssl.keystore.location`;
  }

  if (!CERTIFICATE_REJECTED_PATTERN.test(code)) return reason;
  if (!isClient) return "it does not accept this node's certificate";
  return tlsSettings.identities.length === 0
    ? 'it requires a client certificate; set ssl.keystore.location'
    : 'it does not accept the certificate in ssl.keystore.location';
}
