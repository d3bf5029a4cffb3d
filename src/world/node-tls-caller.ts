/** TLS for connections to nodes, through node:tls. Loaded only if their listener uses TLS. */
import { isIP, type Socket } from 'node:net';
import { checkServerIdentity, connect } from 'node:tls';
import type { Connection, TlsCaller } from './network.ts';
import type { Ends } from './node-connection.ts';
import { contextOf, HANDSHAKE_MS } from './node-tls.ts';
import { SecuredConnection } from './node-tls-connection.ts';
import { peerOf } from './node-tls-peer.ts';

/** Secures the connection `over`. If that fails, rejects with the reason and also passes the reason to `caller`. */
export async function secured(
  over: Socket,
  host: string,
  caller: TlsCaller,
  ends: Ends,
  signal?: AbortSignal,
): Promise<Connection> {
  over.setNoDelay(true);
  over.setKeepAlive(true);
  // An `error` event is always followed by `close`. If there were no listener, the error would end the process.
  over.on('error', () => undefined);
  try {
    signal?.throwIfAborted();
    return await handshake(over, host, caller, ends, signal);
  } catch (error) {
    over.destroy();
    throw error;
  }
}

function handshake(over: Socket, host: string, caller: TlsCaller, ends: Ends, signal?: AbortSignal): Promise<Connection> {
  const { terms, checksHost } = caller;
  return new Promise((resolve, reject) => {
    const socket = connect({
      socket: over,
      secureContext: contextOf(terms),
      // SNI does not allow IP addresses.
      servername: isIP(host) === 0 ? host : '',
      checkServerIdentity: (_name, certificate) => (checksHost ? checkServerIdentity(host, certificate) : undefined),
    });
    let isOver = false;
    const fail = (reason: string, isRejection = false): void => {
      if (isOver) return;
      isOver = true;
      clearTimeout(timer);
      if (signal?.aborted !== true) caller.failed(ends, reason, isRejection);
      reject(new Error(reason));
    };
    const timer = setTimeout(() => fail(`the TLS handshake did not finish within ${HANDSHAKE_MS / 1000} s`), HANDSHAKE_MS);
    const failed = (error: TlsError): void => fail(reasonOf(error, caller), !LOST.test(error.code ?? ''));
    socket.on('error', failed);
    const closed = (): void => fail(closedFor(caller));
    socket.once('close', closed);
    socket.once('secureConnect', () => {
      clearTimeout(timer);
      socket.removeListener('close', closed);
      socket.removeListener('error', failed);
      // With TLS 1.3, the server verifies this node's certificate only after the handshake.
      socket.on('error', (error: TlsError) => {
        if (/ALERT/.test(error.code ?? '')) caller.failed(ends, reasonOf(error, caller), true);
      });
      resolve(new SecuredConnection({ socket, over, peer: peerOf(socket) }, ends));
    });
  });
}

type TlsError = Error & { readonly code?: string; readonly reason?: string };

const LOST = /^(?:ECONNRESET|EPIPE|ETIMEDOUT)$/;
const UNTRUSTED = /^(?:SELF_SIGNED_CERT_IN_CHAIN|DEPTH_ZERO_SELF_SIGNED_CERT|UNABLE_TO_(?:VERIFY|GET)_\w+)$/;
const NO_TLS = /^ERR_SSL_WRONG_VERSION_NUMBER$|^ERR_SSL_PACKET_LENGTH_TOO_LONG$/;
const NOT_ACCEPTED = /_ALERT_(?:\w*CERTIFICATE\w*|UNKNOWN_CA)$/;
/** With TLS 1.2, brokers refuse a client without a certificate in these ways, which have other causes too. */
const UNEXPLAINED = /_HANDSHAKE_FAILURE$|_UNEXPECTED_MESSAGE$/;

/** A listener without TLS takes the handshake for a request that is too large, and closes the connection. */
const closedFor = ({ isClient }: TlsCaller): string =>
  `it closed the connection during the TLS handshake${isClient ? '; check that this port uses TLS' : ''}`;

function reasonOf(error: TlsError, caller: TlsCaller): string {
  const { code = '', reason = error.message } = error;
  const { isClient = false, terms } = caller;
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return `its certificate is for another host (${reason}): correct it, or empty ssl.endpoint.identification.algorithm`;
  if (UNTRUSTED.test(code))
    return `its certificate is not trusted: add its CA to ssl.truststore.location${isClient ? '' : ' of this listener'}`;
  if (code === 'CERT_HAS_EXPIRED') return 'its certificate has expired';
  if (NO_TLS.test(code)) return 'it does not speak TLS at this port';
  if (LOST.test(code)) return closedFor(caller);
  if (isClient && terms.identities.length === 0 && UNEXPLAINED.test(code))
    return `${reason}: it may require a client certificate; set ssl.keystore.location`;
  if (!NOT_ACCEPTED.test(code)) return reason;
  if (!isClient) return "it does not accept this node's certificate";
  return terms.identities.length === 0
    ? 'it requires a client certificate; set ssl.keystore.location'
    : 'it does not accept the certificate in ssl.keystore.location';
}
