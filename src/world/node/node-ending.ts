/**
 * Closes a connection without losing responses. If a socket is closed with unread data, or receives
 * data afterwards, the operating system resets it, and the peer loses all data that it has not read
 * yet.
 */
import type { Socket } from 'node:net';
import type { SocketSendQueue } from './node-outgoing.ts';

/**
 * How long the peer may take to read the remaining data and to close its side. The process stays
 * alive until then.
 */
const CLOSE_TIMEOUT_MS = 500;

/**
 * A peer counts as idle after this time, which is longer than a client needs to send its next
 * request after a response, even on a busy machine.
 */
const IDLE_PERIOD_MS = 200;
const MAX_IDLE_CHECKS = 3;

/**
 * Calls `run` after a period of IDLE_PERIOD_MS without data, or after `remainingChecks` such
 * periods with data.
 */
export function runWhenSocketIdle(
  socket: Socket,
  run: () => void,
  remainingChecks = MAX_IDLE_CHECKS,
): void {
  const { bytesRead } = socket;
  const checkIdle = (): void => {
    if (socket.destroyed || socket.bytesRead === bytesRead || remainingChecks === 1) run();
    else runWhenSocketIdle(socket, run, remainingChecks - 1);
  };

  // If this process was delayed, first read the data that has arrived meanwhile.
  setTimeout(() => setImmediate(() => setImmediate(checkIdle)), IDLE_PERIOD_MS);
}

/**
 * Sends what has been written, then closes this side. Drops incoming data until the peer has closed
 * its side.
 */
export function endGracefully(socket: Socket, sendQueue: SocketSendQueue | undefined): void {
  if (socket.destroyed) return;

  const timer = setTimeout(() => socket.destroy(), CLOSE_TIMEOUT_MS);
  socket.once('close', () => clearTimeout(timer));
  socket.resume();

  const end = (): void => {
    socket.end();
  };
  if (sendQueue?.isEmpty === false) sendQueue.end(end);
  else end();
}
