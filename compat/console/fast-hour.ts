/**
 * A proxy in front of the control interface. It sends an hour of live messages to the page, as fast as the page reads them, and
 * forwards all other requests.
 */
import { createServer, request as ask } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { sendOverWebSocket } from '../../src/world/node/node-web-socket.ts';

const LINES = 3600 * 4;
const MESSAGES = 50;

export interface FastHour {
  readonly url: string;
  /** Resolves when the page has received all of these messages. */
  readonly over: Promise<void>;
  stop(): Promise<void>;
}

export async function startFastHour(controlUrl: string): Promise<FastHour> {
  let isOver: () => void = () => undefined;
  const over = new Promise<void>((resolve) => (isOver = resolve));
  const server = createServer((request, response) => {
    const { method, url, headers } = request;
    const asked = ask(`${controlUrl}${url}`, { method, headers, agent: false }, (answer) => {
      response.writeHead(answer.statusCode ?? 500, answer.headers);
      answer.pipe(response);
    });
    asked.on('error', (error) => {
      console.log(`  the proxy could not forward ${url}: ${error.message}`);
      response.destroy();
    });
    request.pipe(asked);
  });
  const upgradedSockets: Socket[] = [];
  server.on('upgrade', (request) => {
    upgradedSockets.push(request.socket);
    request.socket.on('error', () => undefined);
    sendOverWebSocket(request, streamHour(isOver)).catch((error: Error) => {
      console.log(`  the page has closed its stream: ${error.message}`);
    });
  });
  // On a busy machine, the end of an idle connection can cross the next request. So the proxy never ends one of the
  // page, and reuses none to the broker.
  server.keepAliveTimeout = 0;
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    over,
    stop: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
        for (const socket of upgradedSockets) socket.destroy();
      }),
  };
}

async function* streamHour(onEnd: () => void): AsyncGenerator<string> {
  yield '{"messages":[],"skipped":0}';
  for (let line = 0; line < LINES; line++) yield JSON.stringify(bunch(line));
  onEnd();
  // The page would open the stream again after its end.
  await new Promise(() => undefined);
}

function bunch(line: number): object {
  const messages = Array.from({ length: MESSAGES }, (_, at) => {
    const offset = 10_000_000 + line * MESSAGES + at;
    const value = Buffer.from(JSON.stringify({ id: offset, total: 19.9, note: 'x'.repeat(300) })).toString('base64');
    const batch = { baseOffset: offset, codec: 0, leaderEpoch: 0, producerId: -1, producerEpoch: -1, isTransactional: false };
    return { partition: 0, offset, timestamp: 1_700_000_000_000 + offset, key: 'dXNlci0x', value, headers: [], batch };
  });
  return { messages, skipped: line === 0 ? 0 : 1000 };
}
