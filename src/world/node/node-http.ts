/** HTTP through node:http, which is loaded with the first connection. */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import { createServer, type Server, type Socket } from 'node:net';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { HttpHandler } from '../http.ts';
import type { ListeningSocket, TlsListener } from '../network.ts';
import { resolveBindAddresses } from './node-addresses.ts';
import { admitSocketWithinDescriptorLimit } from './node-descriptors.ts';
import type { HttpConnectionServer } from './node-http-serving.ts';
import type { HttpTls } from './node-http-tls.ts';
import { listenTcp } from './node-listening.ts';

export interface HttpListenOptions {
  /** If it is set, connections use TLS. Called with the first connection. */
  readonly loadTlsListener?: (() => Promise<TlsListener>) | undefined;
  readonly openPort?: typeof listenTcp | undefined;
}

/**
 * The most connections on one listening address. The limit is high, because each client may keep
 * several connections.
 */
const MAX_CONNECTIONS = 4096;

/**
 * Serves HTTP on `host`, which is an address, a name, or empty for all addresses. Port 0 selects a
 * free port. `loadHandler` runs with the first connection, so an unused server costs only a socket.
 * Closing also closes connections.
 */
export async function listenHttp(
  host: string,
  port: number,
  loadHandler: () => Promise<HttpHandler>,
  { loadTlsListener, openPort = listenTcp }: HttpListenOptions = {},
): Promise<ListeningSocket> {
  const loadServer = async (): Promise<HttpConnectionServer> => {
    const { HttpConnectionServer: ServerClass } = await import('./node-http-serving.ts');
    const tlsListener = await loadTlsListener?.();

    let httpTls: HttpTls | undefined;
    if (tlsListener !== undefined) {
      const tlsModule = await import('./node-http-tls.ts');
      httpTls = new tlsModule.HttpTls(tlsListener);
    }
    return new ServerClass(await loadHandler(), httpTls);
  };

  let serverPromise: Promise<HttpConnectionServer> | undefined;
  const accept = async (socket: Socket): Promise<void> => {
    socket.on('error', () => undefined);
    if (!admitSocketWithinDescriptorLimit(socket)) return;

    // If loading fails, the next connection tries again. An error of `accept` must not reset
    // `serverPromise`, because that server may have other connections, which `close` has to close.
    serverPromise ??= loadServer().catch((error: unknown) => {
      serverPromise = undefined;
      throw error as Error;
    });

    try {
      const server = await serverPromise;
      server.accept(socket);
    } catch (error) {
      socket.end(formatLoadFailureResponse(error));
      socket.resume();
    }
  };

  const createAddressServer = (): Server => {
    const server = createServer({ pauseOnConnect: true, noDelay: true }, (socket) =>
      assertNeverRejects(accept(socket)),
    );
    server.maxConnections = MAX_CONNECTIONS;
    return server;
  };

  const addresses = await resolveBindAddresses(host);
  const listeningSocket = await openPort(addresses, port, createAddressServer);

  const close = async (): Promise<void> => {
    await listeningSocket.close();
    const server = await serverPromise?.catch(() => undefined);
    server?.close();
  };
  return { host: listeningSocket.host, port: listeningSocket.port, close };
}

/**
 * Returns a response for the case that the code fails to load. If the connection simply closed,
 * clients would retry forever.
 */
function formatLoadFailureResponse(error: unknown): string {
  const text = `This cannot be loaded: ${getErrorMessage(error)}\n`;
  const headers = [
    'HTTP/1.1 500 Internal Server Error',
    'Content-Type: text/plain; charset=utf-8',
    'Connection: close',
  ];
  return `${headers.join('\r\n')}\r\n\r\n${text}`;
}
