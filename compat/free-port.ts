/** Finds free ports for brokers. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';

const HOST = '127.0.0.1';
/** The product chooses its own ports from 20,000 upwards. */
const LOWEST_PORT = 10_000;
const PORTS = 10_000;
/** A starting node needs the UDP port of the same number itself. */
const RESERVATION_OFFSET = 40_000;

/**
 * Returns a port outside of the range that the system uses for outgoing connections. Otherwise, a client that tries to reconnect
 * to a stopped broker could get the broker's port as its own source port, and connect to itself.
 */
export async function freePort(): Promise<number> {
  for (let tries = 0; tries < 100; tries++) {
    const port = LOWEST_PORT + Math.floor(Math.random() * PORTS);
    if ((await reserve(port)) && (await isFree(port))) return port;
  }
  throw new Error('no port is free');
}

/**
 * A port is free until a broker uses it, and while the broker restarts. So this process keeps a UDP port that stands for it
 * until it ends, and no test in any process gets the port again.
 */
async function reserve(port: number): Promise<boolean> {
  const socket = createSocket('udp4').unref();
  const isBound = await hasSucceeded(once(socket.bind(port + RESERVATION_OFFSET, HOST), 'listening'));
  if (!isBound) socket.close();
  return isBound;
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  const isBound = await hasSucceeded(once(server.listen(port, HOST), 'listening'));
  if (isBound) await once(server.close(), 'close');
  return isBound;
}

const hasSucceeded = (attempt: Promise<unknown>): Promise<boolean> =>
  attempt.then(
    () => true,
    () => false,
  );
