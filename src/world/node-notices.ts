/**
 * Port notices through UDP, on the address and the number of the TCP port. A question is MARK with padding, and an answer is
 * MARK with the text.
 *
 * Invariant: an answer is shorter than a question. So a forged sender gains no traffic, and no answer is ever answered.
 */
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { listenTogether } from './joint-listening.ts';
import type { ListeningSocket } from './network.ts';
import { addressesOf, EVERY_ADDRESS, isEveryAddress, LOOPBACK } from './node-addresses.ts';

const MARK = 'blumfeld-notice-1\n';
/** Fits into one packet on every network that carries IPv6. */
const QUESTION = Buffer.from(MARK.padEnd(1200));
/** Passes only if a firewall drops the question: a machine reports a closed port at once. */
const ANSWER_TIMEOUT_MS = 1000;

const socketFor = (address: string): Socket =>
  createSocket(address.includes(':') ? { type: 'udp6', ipv6Only: true } : { type: 'udp4' });

export async function postNotice(host: string, port: number, text: () => string): Promise<ListeningSocket> {
  const addresses = isEveryAddress(host) ? EVERY_ADDRESS : await addressesOf(host);
  return listenTogether(addresses, port, (address) => answerOn(address, port, text));
}

async function answerOn(address: string, port: number, text: () => string): Promise<ListeningSocket> {
  const socket = socketFor(address);
  socket.on('error', () => undefined);
  socket.on('message', (message, sender) => {
    if (!message.equals(QUESTION) || sender.port === 0) return;
    socket.send(Buffer.from(MARK + text()).subarray(0, QUESTION.length - 1), sender.port, sender.address);
  });

  try {
    const listening = once(socket, 'listening');
    socket.bind({ address, port, exclusive: true });
    await listening;
  } catch (error) {
    socket.close();
    throw error;
  }

  let closed: Promise<void> | undefined;
  return { host: address, port, close: () => (closed ??= new Promise((resolve) => socket.close(resolve))) };
}

export async function readNotice(host: string, port: number): Promise<string | undefined> {
  const addresses = isEveryAddress(host) ? LOOPBACK : await addressesOf(host).catch(() => []);
  const answers = await Promise.all(addresses.map((address) => ask(address, port).catch(() => undefined)));
  return answers.find((answer) => answer !== undefined);
}

async function ask(address: string, port: number): Promise<string | undefined> {
  const socket = socketFor(address);
  const signal = AbortSignal.timeout(ANSWER_TIMEOUT_MS);
  try {
    socket.once('connect', () => socket.send(QUESTION));
    socket.connect(port, address);
    const [message] = (await once(socket, 'message', { signal })) as [Buffer];

    const answer = message.toString();
    return message.length < QUESTION.length && answer.startsWith(MARK) ? answer.slice(MARK.length) : undefined;
  } finally {
    socket.close();
  }
}
