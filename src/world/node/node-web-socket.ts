/** Sends a stream over a WebSocket. Loaded with the first one. */
import type { IncomingMessage } from 'node:http';
import { promisify } from 'node:util';
import { type WebSocket, WebSocketServer } from 'ws';

/** Clients have nothing to send, so their messages need no room. */
const server = new WebSocketServer({ noServer: true, clientTracking: false, maxPayload: 1024 });

/** Sends no faster than the client reads. Rejects if the connection breaks. */
export async function sendOverWebSocket(
  request: IncomingMessage,
  messages: AsyncIterable<string>,
): Promise<void> {
  // The library answers an invalid handshake itself, and then closes the connection.
  const webSocket = await new Promise<WebSocket | undefined>((resolve) => {
    request.socket.once('close', () => resolve(undefined));
    server.handleUpgrade(request, request.socket, Buffer.alloc(0), resolve);
  });
  if (webSocket === undefined) return;

  webSocket.on('error', () => undefined);
  const send = promisify<string, void>(webSocket.send.bind(webSocket));
  for await (const message of messages) await send(message);
  webSocket.close();
}
