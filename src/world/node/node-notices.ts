/**
 * Tells why a TCP port refuses connections, through UDP on the same address and port number. A
 * query is MESSAGE_PREFIX with padding, and a response is MESSAGE_PREFIX with the reason, a short
 * text.
 *
 * Invariant: a response is shorter than a query. So a query with a forged sender cannot amplify
 * traffic, and no response is ever taken for a query.
 */
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { listenOnAllAddresses } from '../joint-listening.ts';
import type { ListeningSocket } from '../network.ts';
import { resolveBindAddresses, isWildcardHost, LOOPBACK_ADDRESSES } from './node-addresses.ts';

const MESSAGE_PREFIX = 'blumfeld-notice-1\n';
/**
 * A query, padded so that any response is shorter. It fits into one packet on every network that
 * carries IPv6.
 */
const QUERY_PACKET = Buffer.from(MESSAGE_PREFIX.padEnd(1200));
/**
 * This timeout is reached only if a firewall drops the query. A machine reports a closed UDP port
 * at once.
 */
const RESPONSE_TIMEOUT_MS = 1000;

const createUdpSocket = (address: string): Socket =>
  createSocket(address.includes(':') ? { type: 'udp6', ipv6Only: true } : { type: 'udp4' });

export async function serveClosedPortReason(
  host: string,
  port: number,
  getText: () => string,
): Promise<ListeningSocket> {
  const addresses = await resolveBindAddresses(host);
  return listenOnAllAddresses(addresses, port, (address) => serveOnAddress(address, port, getText));
}

async function serveOnAddress(
  address: string,
  port: number,
  getText: () => string,
): Promise<ListeningSocket> {
  const socket = createUdpSocket(address);
  socket.on('error', () => undefined);
  socket.on('message', (message, sender) => {
    if (!message.equals(QUERY_PACKET) || sender.port === 0) return;

    const response = Buffer.from(MESSAGE_PREFIX + getText()).subarray(0, QUERY_PACKET.length - 1);
    socket.send(response, sender.port, sender.address);
  });

  try {
    const whenListening = once(socket, 'listening');
    socket.bind({ address, port, exclusive: true });
    await whenListening;
  } catch (error) {
    socket.close();
    throw error;
  }

  let closePromise: Promise<void> | undefined;
  return {
    host: address,
    port,
    close: () => {
      closePromise ??= new Promise((resolve) => socket.close(resolve));
      return closePromise;
    },
  };
}

export async function fetchClosedPortReason(
  host: string,
  port: number,
): Promise<string | undefined> {
  const addresses = isWildcardHost(host)
    ? LOOPBACK_ADDRESSES
    : await resolveBindAddresses(host).catch(() => []);
  const responses = await Promise.all(
    addresses.map((address) => queryNotice(address, port).catch(() => undefined)),
  );
  return responses.find((response) => response !== undefined);
}

async function queryNotice(address: string, port: number): Promise<string | undefined> {
  const socket = createUdpSocket(address);
  const signal = AbortSignal.timeout(RESPONSE_TIMEOUT_MS);
  try {
    socket.once('connect', () => socket.send(QUERY_PACKET));
    socket.connect(port, address);
    const [message] = (await once(socket, 'message', { signal })) as [Buffer];

    const response = message.toString();
    return message.length < QUERY_PACKET.length && response.startsWith(MESSAGE_PREFIX)
      ? response.slice(MESSAGE_PREFIX.length)
      : undefined;
  } finally {
    socket.close();
  }
}
