/**
 * Reads requests from accepted sockets and writes the responses. Slow clients are disconnected
 * after a time limit.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { promisify } from 'node:util';
import { readAtMost } from '../../basics/bounded-bytes.ts';
import { asksForWebSocket, SWITCHING_PROTOCOLS } from '../../basics/web-socket-upgrade.ts';
import type { HttpResponse, HttpHandler, HttpRequest } from '../http.ts';
import type { TlsPeer } from '../network.ts';
import { unmapIpv4Address } from './node-addresses.ts';
import type { HttpTls } from './node-http-tls.ts';

/** Saved when the module loads, because test runners may replace timers by fake ones. */
const { setImmediate } = globalThis;

const SERVER_LIMITS = {
  maxHeaderSize: 16 * 1024,
  headersTimeout: 10_000,
  requestTimeout: 60_000,
  // Keeps idle connections for long. Clients reuse a connection after a pause, and fail if it is
  // closed at that moment.
  keepAliveTimeout: 60_000,
  connectionsCheckingInterval: 2000,
};

export class HttpConnectionServer {
  readonly #server: Server;
  readonly #tls: HttpTls | undefined;
  /** node:http no longer knows these connections, and so does not close them. */
  readonly #upgradedSockets = new Set<Socket>();

  constructor(handler: HttpHandler, tls?: HttpTls) {
    this.#tls = tls;
    const onRequest = (request: IncomingMessage, response: ServerResponse): void =>
      assertNeverRejects(serveRequest(handler, request, response, tls));
    // Other upgrades are normal requests, such as that to HTTP/2, which Java's client always offers.
    this.#server = createServer(
      { ...SERVER_LIMITS, shouldUpgradeCallback: asksForWebSocket },
      onRequest,
    );
    this.#server.on('upgrade', (request) => {
      const { socket } = request;
      this.#upgradedSockets.add(socket);
      socket.on('close', () => this.#upgradedSockets.delete(socket));
      assertNeverRejects(serveUpgrade(handler, request, tls));
    });
    // Handles `Expect: 100-continue` as a normal request, so that "100 Continue" is sent only if
    // the handler reads the body.
    this.#server.on('checkContinue', onRequest);
    // This event starts the timeout checks. A server that has no listening socket of its own never
    // emits the event itself.
    this.#server.emit('listening');
  }

  accept(socket: Socket): void {
    const accept = (readySocket: Socket): void => {
      this.#server.emit('connection', readySocket);
    };
    if (this.#tls === undefined) accept(socket);
    else this.#tls.startHandshake(socket, accept);
    socket.resume();
  }

  close(): void {
    this.#tls?.close();
    this.#server.close();
    this.#server.closeAllConnections();
    for (const socket of this.#upgradedSockets) socket.destroy();
  }
}

/**
 * Adapts a request of node:http. Its members are computed on access, since most handlers use few of
 * them.
 */
class NodeHttpRequest implements HttpRequest {
  readonly #request: IncomingMessage;
  readonly #response: ServerResponse;
  readonly #tls: HttpTls | undefined;
  #controller: AbortController | undefined;

  constructor(request: IncomingMessage, response: ServerResponse, tls: HttpTls | undefined) {
    this.#request = request;
    this.#response = response;
    this.#tls = tls;
  }

  get method(): string {
    return this.#request.method ?? '';
  }

  get target(): string {
    return this.#request.url ?? '';
  }

  get headers(): HttpRequest['headers'] {
    // Node.js joins the values of all headers except Set-Cookie, which requests do not have.
    return this.#request.headers as HttpRequest['headers'];
  }

  get localHost(): string {
    return unmapIpv4Address(this.#request.socket.localAddress ?? '');
  }

  get remoteHost(): string {
    return unmapIpv4Address(this.#request.socket.remoteAddress ?? '');
  }

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      const controller = new AbortController();
      this.#controller = controller;
      if (this.#response.closed) controller.abort();
      else this.#response.on('close', () => controller.abort());
    }
    return this.#controller.signal;
  }

  tlsPeer(): TlsPeer | undefined {
    return this.#tls?.getPeer(this.#request.socket);
  }

  body(maxBytes: number): Promise<Buffer | undefined> {
    return readBody(this.#request, this.#response, maxBytes);
  }
}

async function serveRequest(
  handler: HttpHandler,
  request: IncomingMessage,
  response: ServerResponse,
  tls: HttpTls | undefined,
): Promise<void> {
  const httpRequest = new NodeHttpRequest(request, response, tls);
  response.on('error', () => undefined);

  try {
    await sendResponse(response, await handler(httpRequest), httpRequest);
  } catch {
    // The client has disconnected, or the response failed midway. In the latter case, only a closed
    // connection can tell the client.
    response.destroy();
  }
}

/**
 * The handler has to accept a WebSocket, because browsers let pages of every site read one. Any
 * other response is sent as usual, and ends the connection.
 */
async function serveUpgrade(
  handler: HttpHandler,
  request: IncomingMessage,
  tls: HttpTls | undefined,
): Promise<void> {
  const { socket } = request;
  socket.on('error', () => undefined);

  try {
    const response = new ServerResponse(request);
    response.shouldKeepAlive = false;
    response.assignSocket(socket);
    const httpRequest = new NodeHttpRequest(request, response, tls);

    const answer = await handler(httpRequest);
    if (answer.status === SWITCHING_PROTOCOLS && typeof answer.body !== 'string') {
      const { sendOverWebSocket } = await import('./node-web-socket.ts');
      await sendOverWebSocket(request, answer.body);
    } else {
      await sendResponse(response, answer, httpRequest);
      socket.destroySoon();
    }
  } catch {
    // The client has disconnected, or the response failed midway.
    socket.destroy();
  }
}

/**
 * Reads the body; undefined if it is longer than `maxBytes`. Even such a body is read to its end,
 * since most clients read no response before they have sent all of it. A client that waits for "100
 * Continue" is refused without sending it.
 */
async function readBody(
  request: IncomingMessage,
  response: ServerResponse,
  maxBytes: number,
): Promise<Buffer | undefined> {
  const isDeclaredTooLarge = Number(request.headers['content-length'] ?? 0) > maxBytes;
  if (request.headers.expect !== undefined) {
    if (isDeclaredTooLarge) return undefined;
    response.writeContinue();
  }

  return readAtMost(request, maxBytes);
}

async function sendResponse(
  response: ServerResponse,
  { status, headers, body, isCompressible = false }: HttpResponse,
  request: HttpRequest,
): Promise<void> {
  const isHead = request.method === 'HEAD';
  if (typeof body === 'string') {
    const usesGzip = isCompressible && acceptsGzip(request);
    const content = usesGzip ? await compress(body) : body;
    response.writeHead(status, {
      ...headers,
      ...(isCompressible && { vary: 'accept-encoding' }),
      ...(usesGzip && { 'content-encoding': 'gzip' }),
      'content-length': Buffer.byteLength(content),
    });
    response.end(isHead ? undefined : content);
    return;
  }

  response.writeHead(status, headers);
  if (!isHead) {
    response.flushHeaders();
    for await (const chunk of body) {
      if (response.write(chunk)) continue;
      await once(response, 'drain', { signal: request.signal });
      // Yields to the event loop. With a fast client, the socket drains within the same turn, so a
      // long response would block all other work.
      await new Promise((resolve) => setImmediate(resolve));
    }
  }
  response.end();
}

/** An entry with a weight, such as `gzip;q=0`, does not count. Browsers send none. */
const acceptsGzip = ({ headers }: HttpRequest): boolean =>
  (headers['accept-encoding'] ?? '').split(',').some((coding) => coding.trim() === 'gzip');

/** Uses the fastest level, because most clients are on the same machine. */
async function compress(text: string): Promise<Buffer> {
  const { gzip, constants } = await import('node:zlib');
  return promisify(gzip)(text, { level: constants.Z_BEST_SPEED });
}
