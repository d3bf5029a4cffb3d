/** How an HTTP request asks for a WebSocket, and how its handler accepts. */

/**
 * The status with which a handler accepts a request for a WebSocket. Each piece of the body is then
 * one message, and the end of the body closes the socket.
 */
export const SWITCHING_PROTOCOLS = 101;

export const asksForWebSocket = ({
  method,
  headers,
}: {
  readonly method?: string | undefined;
  readonly headers: { readonly upgrade?: string | undefined };
}): boolean => method === 'GET' && headers.upgrade?.toLowerCase() === 'websocket';
