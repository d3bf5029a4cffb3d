/** HTTP through node:http, which is loaded with the first connection. */
import { createServer, type Socket } from 'node:net';
import { getErrorMessage } from '../basics/thrown.ts';
import type { HttpHandler } from './http.ts';
import { listenTogether } from './joint-listening.ts';
import type { ListeningSocket, TlsListener } from './network.ts';
import { addressesOf, EVERY_ADDRESS, isEveryAddress } from './node-addresses.ts';
import { admit } from './node-descriptors.ts';
import type { HttpServing } from './node-http-serving.ts';
import { listenOn } from './node-listening.ts';

export interface HttpOptions {
  /** If it is set, connections use TLS. Called with the first connection. */
  readonly tls?: (() => Promise<TlsListener>) | undefined;
}

/** Each client may keep several connections. */
const MAX_CONNECTIONS = 4096;

/**
 * Listens on `host` and `port`, which work as in `Network.listen`. `load` runs with the first connection, so an unused interface
 * costs only a socket. Closing also closes connections.
 */
export async function listenHttp(
  host: string,
  port: number,
  load: () => Promise<HttpHandler>,
  { tls }: HttpOptions = {},
): Promise<ListeningSocket> {
  const serving = async (): Promise<HttpServing> => {
    const { HttpServing: Serving } = await import('./node-http-serving.ts');
    const secured = await tls?.();
    const encrypted = secured && new (await import('./node-http-tls.ts')).HttpTls(secured);
    return new Serving(await load(), encrypted);
  };
  let loading: Promise<HttpServing> | undefined;
  const accept = async (socket: Socket): Promise<void> => {
    socket.on('error', () => undefined);
    if (!admit(socket)) return;
    // Only a failure to load is forgotten. A server that refuses one connection may have others, which `close` has to close.
    loading ??= serving().catch((error: unknown) => {
      loading = undefined;
      throw error as Error;
    });
    try {
      (await loading).accept(socket);
    } catch (error) {
      socket.end(unloaded(error));
      socket.resume();
    }
  };
  const open = (address: string, wanted: number): Promise<ListeningSocket> => {
    const server = createServer({ pauseOnConnect: true, noDelay: true }, (socket) => void accept(socket));
    server.maxConnections = MAX_CONNECTIONS;
    return listenOn(server, address, wanted);
  };
  const addresses = isEveryAddress(host) ? EVERY_ADDRESS : await addressesOf(host);
  const listening = await listenTogether(addresses, port, open);
  const close = async (): Promise<void> => {
    await listening.close();
    (await loading?.catch(() => undefined))?.close();
  };
  return { host: listening.host, port: listening.port, close };
}

/** Returns a response for the case that the code fails to load. If the connection simply closed, clients would retry forever. */
function unloaded(error: unknown): string {
  const text = `This cannot be loaded: ${getErrorMessage(error)}\n`;
  const headers = ['HTTP/1.1 500 Internal Server Error', 'Content-Type: text/plain; charset=utf-8', 'Connection: close'];
  return `${headers.join('\r\n')}\r\n\r\n${text}`;
}
