/**
 * TLS for accepted connections, through node:tls. Loaded only by a node that has a listener with
 * TLS.
 *
 * Until a client's first bytes arrive, the connection costs no more than a plain socket, since the
 * state of the handshake is allocated only then. If the handshake does not finish in time, the
 * connection is closed.
 */
import type { Socket } from 'node:net';
import {
  createSecureContext,
  DEFAULT_CIPHERS,
  type SecureContext,
  type SecureContextOptions,
  TLSSocket,
} from 'node:tls';
import type { Chunk } from '../files.ts';
import type { Connection, ConnectionEvents, TlsListener, TlsPeer, TlsTerms } from '../network.ts';
import type { ConnectionAddresses } from './node-connection.ts';
import { endGracefully, runWhenSocketIdle } from './node-ending.ts';
import { createAlertEncoder } from './node-tls-alert.ts';
import { EstablishedTlsConnection } from './node-tls-connection.ts';
import {
  readTlsPeer,
  explainHandshakeError,
  findClientCertificateProblem,
  isHandshakeRejection,
} from './node-tls-peer.ts';

/** The maximum time between accepting the connection and the end of the handshake. */
export const HANDSHAKE_TIMEOUT_MS = 30_000;
export const HANDSHAKE_TIMEOUT_MESSAGE = `the handshake did not finish within ${HANDSHAKE_TIMEOUT_MS / 1000} s`;

const NOT_TLS_MESSAGE = 'the client does not speak TLS; set security.protocol=SSL in it';

/** The first byte of a TLS connection, which identifies a handshake record. */
const HANDSHAKE_RECORD_TYPE = 0x16;

/**
 * The alert internal_error, which Java sends to a client that does not use TLS. Some clients use it
 * to report the cause.
 */
const INTERNAL_ERROR_ALERT = Buffer.from([0x15, 3, 3, 0, 2, 2, 80]);

const SUPPORTED_VERSIONS_EXTENSION = Buffer.from([0, 43, 0]);
const TLS_13 = Buffer.from([3, 4]);

/**
 * A shared session id context, so that a session from one address of a listener can be resumed on
 * the listener's other addresses.
 */
const SESSION_ID_CONTEXT = 'blumfeld';

const TLS_VERSIONS = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3'] as const;

const contextBySettings = new WeakMap<TlsTerms, SecureContext>();

/**
 * OpenSSL's error codes for certificates below its security level, which are signed with SHA-1 or
 * have a short key.
 */
const WEAK_CERTIFICATE_PATTERN = /_TOO_(?:WEAK|SMALL)$/;

/**
 * Returns the secure context for these settings, cached for each object. Throws OpenSSL's error for
 * invalid certificates or ciphers. As in Java, weak certificates are used; `onWeakCertificate` gets
 * the reason.
 */
export function getSecureContext(
  tlsSettings: TlsTerms,
  onWeakCertificate?: (reason: string) => void,
): SecureContext {
  const cachedContext = contextBySettings.get(tlsSettings);
  if (cachedContext !== undefined) return cachedContext;

  const { identities, trusted: trustedCertificates, protocols, ciphers } = tlsSettings;
  const versions = TLS_VERSIONS.filter((version) => protocols.includes(version));
  const newestVersion = versions.at(-1) ?? 'TLSv1.3';
  // If the list of ciphers has no TLS 1.3 suite, turns TLS 1.3 off, as Java does. OpenSSL would add
  // its own suites.
  const hasTls13Suite = ciphers?.includes('TLS_') ?? true;
  const options: SecureContextOptions = {
    cert: identities.map(({ certificates }) => certificates),
    key: identities.map(({ key }) => key),
    ...(trustedCertificates === undefined
      ? {}
      : { ca: [...trustedCertificates], allowPartialTrustChain: true }),
    ...(ciphers === undefined ? {} : { ciphers, honorCipherOrder: true }),
    minVersion: versions[0] ?? 'TLSv1.2',
    maxVersion: hasTls13Suite
      ? newestVersion
      : (versions.findLast((version) => version !== 'TLSv1.3') ?? 'TLSv1.2'),
    sessionIdContext: SESSION_ID_CONTEXT,
  };

  const context = createContext(options, onWeakCertificate);
  contextBySettings.set(tlsSettings, context);
  return context;
}

function createContext(
  options: SecureContextOptions,
  onWeakCertificate: ((reason: string) => void) | undefined,
): SecureContext {
  try {
    return createSecureContext(options);
  } catch (error) {
    const { code = '', reason = '' } = error as {
      readonly code?: string;
      readonly reason?: string;
    };
    if (!WEAK_CERTIFICATE_PATTERN.test(code)) throw error;

    const { ciphers = DEFAULT_CIPHERS } = options;
    // Adds `HIGH` to a list that has only TLS 1.3 suites, because the security level can be set
    // only together with a TLS 1.2 cipher suite.
    const isTls13Only = ciphers.split(':').every((name) => name.startsWith('TLS_'));
    const extraCiphers = isTls13Only ? ':HIGH' : '';
    const context = createSecureContext({
      ...options,
      ciphers: `${ciphers}${extraCiphers}:@SECLEVEL=0`,
      ...(isTls13Only ? { minVersion: 'TLSv1.3' } : {}),
    });

    onWeakCertificate?.(reason);
    return context;
  }
}

/**
 * Returns a function that secures accepted sockets. Throws OpenSSL's error at once if the
 * listener's certificates or ciphers are invalid.
 */
export function createTlsAcceptor(
  listener: TlsListener,
): (socket: Socket, addresses: ConnectionAddresses) => Connection {
  getSecureContext(listener.terms, (reason) => listener.weak?.(reason));
  return (socket, addresses) => new TlsConnection(socket, addresses, listener);
}

/** Whether a ClientHello contains version 1.3 in its extension supported_versions. */
function supportsTls13(clientHello: Buffer): boolean {
  const extensionPosition = clientHello.indexOf(SUPPORTED_VERSIONS_EXTENSION);
  if (extensionPosition === -1) return false;

  // The extension's type and length take two bytes each. Then one byte gives the length of the
  // list.
  const listBytes = clientHello[extensionPosition + 4] ?? 0;
  const listPosition = extensionPosition + 5;
  return clientHello.subarray(listPosition, listPosition + listBytes).includes(TLS_13);
}

class TlsConnection implements Connection {
  readonly localHost: string;
  readonly localPort: number;
  readonly remoteHost: string;
  readonly remotePort: number;
  readonly #socket: Socket;
  readonly #listener: TlsListener;
  #handshakeTimer: NodeJS.Timeout | undefined;
  /** Set when the handshake has finished. */
  #establishedConnection: EstablishedTlsConnection | undefined;
  #isPaused = false;
  /** True when the handshake has failed, or when this side has aborted it. */
  #isAborted = false;

  constructor(socket: Socket, addresses: ConnectionAddresses, listener: TlsListener) {
    this.#socket = socket;
    this.#listener = listener;
    this.localHost = addresses.localHost;
    this.localPort = addresses.localPort;
    this.remoteHost = addresses.remoteHost;
    this.remotePort = addresses.remotePort;

    socket.setNoDelay(true);
    socket.setKeepAlive(true);
    // An `error` event is always followed by `close`. If there were no listener, the error would
    // end the process.
    socket.on('error', () => undefined);
  }

  get tlsPeer(): TlsPeer | undefined {
    return this.#establishedConnection?.tlsPeer;
  }

  start(events: ConnectionEvents): void {
    const socket = this.#socket;
    if (socket.destroyed) {
      queueMicrotask(() => events.closed());
      return;
    }

    this.#handshakeTimer = setTimeout(
      () => this.#fail(HANDSHAKE_TIMEOUT_MESSAGE, false),
      HANDSHAKE_TIMEOUT_MS,
    );
    const onClose = (): void => {
      clearTimeout(this.#handshakeTimer);
      events.closed();
    };
    socket.once('close', onClose);

    socket.once('readable', () => {
      const firstChunk = socket.read() as Buffer | null;
      if (firstChunk === null) return;
      if (firstChunk[0] !== HANDSHAKE_RECORD_TYPE) {
        // A Kafka request begins with its size, whose first byte is 0. Health checks send text.
        const isKafkaClient = firstChunk[0] === 0;
        return this.#fail(NOT_TLS_MESSAGE, isKafkaClient, () => {
          socket.write(INTERNAL_ERROR_ALERT);
          endGracefully(socket, undefined);
        });
      }

      socket.unshift(firstChunk);
      this.#startHandshake(firstChunk, (establishedConnection) => {
        socket.removeListener('close', onClose);
        clearTimeout(this.#handshakeTimer);
        this.#establishedConnection = establishedConnection;
        establishedConnection.start(events);
        if (this.#isPaused) establishedConnection.pause();
      });
    });
  }

  #startHandshake(
    firstChunk: Buffer,
    done: (establishedConnection: EstablishedTlsConnection) => void,
  ): void {
    const rawSocket = this.#socket;
    const { terms: tlsSettings } = this.#listener;
    const { clientAuth } = tlsSettings;
    const socket = new TLSSocket(rawSocket, {
      isServer: true,
      secureContext: getSecureContext(tlsSettings, (reason) => this.#listener.weak?.(reason)),
      requestCert: clientAuth !== 'none',
      // With TLS 1.3, the handshake finishes even without a valid certificate. The listener for
      // `secure` below then refuses the client, and sends it an alert with the reason.
      rejectUnauthorized:
        clientAuth === 'required' &&
        !(tlsSettings.protocols.includes('TLSv1.3') && supportsTls13(firstChunk)),
    });
    const encodeAlert = clientAuth === 'none' ? undefined : createAlertEncoder(socket);

    let isDone = false;
    socket.on('error', (error: Error) => {
      if (!isDone) this.#fail(explainHandshakeError(error), isHandshakeRejection(error));
    });
    socket.once('close', () => {
      if (!isDone) this.#fail(undefined, false);
    });

    socket.once('secure', () => {
      const rejection = findClientCertificateProblem(socket, clientAuth);
      if (rejection === undefined) {
        isDone = true;
        done(new EstablishedTlsConnection({ socket, rawSocket, peer: readTlsPeer(socket) }, this));
        return;
      }

      const alert = encodeAlert?.(rejection.alert);
      this.#fail(rejection.reason, true, () => {
        socket.resume();
        // Messages of the handshake that are still pending are sent first.
        setImmediate(() => {
          if (alert !== undefined && rawSocket.writable) rawSocket.write(alert);
          endGracefully(rawSocket, undefined);
        });
      });
    });
  }

  #fail(reason: string | undefined, isRejection: boolean, close?: () => void): void {
    if (this.#isAborted) return;
    this.#abortHandshake(close);
    this.#listener.failed(this, reason, isRejection);
  }

  #abortHandshake(
    close = (): void => {
      this.#socket.destroy();
    },
  ): void {
    this.#isAborted = true;
    clearTimeout(this.#handshakeTimer);
    close();
  }

  write(chunks: readonly Chunk[], onWritten?: () => void): boolean {
    return this.#establishedConnection?.write(chunks, onWritten) ?? true;
  }

  /** The number of written bytes that the operating system has accepted. */
  get takenBytes(): number {
    return this.#establishedConnection?.takenBytes ?? 0;
  }

  pause(): void {
    this.#isPaused = true;
    this.#establishedConnection?.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#establishedConnection?.resume();
  }

  whenQuiet(run: () => void): void {
    if (this.#establishedConnection === undefined) runWhenSocketIdle(this.#socket, run);
    else this.#establishedConnection.whenQuiet(run);
  }

  end(): void {
    if (this.#establishedConnection === undefined) this.#abortHandshake();
    else this.#establishedConnection.end();
  }

  destroy(): void {
    if (this.#establishedConnection === undefined) this.#abortHandshake();
    else this.#establishedConnection.destroy();
  }
}
