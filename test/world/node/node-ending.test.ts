/** Clients get all responses when the server closes the connection. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { mock } from 'node:test';
import { expect } from 'chai';
import type { Connection, ListeningSocket } from '../../../src/world/network.ts';
import { NodeNetwork } from '../../../src/world/node/node-network.ts';

const ANSWER_BYTES = 300_000;
const PATIENCE_MS = 500;
const QUIET_MS = 200;

describe('A connection that the server closes', () => {
  let listening: ListeningSocket;
  let connection: Connection;
  let client: Socket;
  let arrivedBytes: number;
  let arrived: () => void;
  let closed: Promise<void>;

  beforeEach(async () => {
    // The server's patience ends only when a test says so, and not while a busy machine delays the client.
    mock.timers.enable({ apis: ['setTimeout'] });
    const accepted = new Promise<Connection>((resolve, reject) => {
      new NodeNetwork().listen('127.0.0.1', 0, resolve).then((socket) => {
        listening = socket;
        client = connect({ port: socket.port, host: '127.0.0.1', allowHalfOpen: true });
        client.pause();
      }, reject);
    });
    connection = await accepted;
    arrivedBytes = 0;
    arrived = () => undefined;
    closed = new Promise((resolve) => {
      const data = (chunk: Buffer): void => {
        arrivedBytes += chunk.length;
        arrived();
      };
      connection.start({ data, drain: () => undefined, closed: () => resolve() });
    });
  });
  afterEach(async () => {
    mock.timers.reset();
    client.destroy();
    await closed;
    await listening.close();
  });

  const sent = (bytes: number): Promise<void> =>
    new Promise((resolve) => void client.write(Buffer.alloc(bytes), () => resolve()));

  /** Reads until the end of the connection. Throws an error that occurs meanwhile. */
  async function read(): Promise<number> {
    let size = 0;
    client.on('data', (chunk: Buffer) => void (size += chunk.length));
    client.resume();
    await once(client, 'end');
    return size;
  }

  for (const [when, pausesFirst] of [
    ['has come and is unread', true],
    ['comes afterwards', false],
  ] as const) {
    it(`sends the client all responses, even if more data from the client ${when}`, async () => {
      if (pausesFirst) {
        connection.pause();
        await sent(1000);
      }
      connection.write([Buffer.alloc(ANSWER_BYTES)]);
      connection.end();
      await sent(1000);
      await sent(1000);
      expect(await read()).to.equal(ANSWER_BYTES);
      expect(arrivedBytes, 'nobody is told what comes after the end').to.equal(0);
      client.end();
      await closed;
    });
  }

  it('detects that a client is quiet, and stops waiting for a client that never becomes quiet', async () => {
    const quiet = (): Promise<void> => new Promise((resolve) => connection.whenQuiet?.(resolve));
    const first = quiet();
    mock.timers.tick(QUIET_MS);
    await first;
    let isOver = false;
    void quiet().then(() => void (isOver = true));
    let periods = 0;
    for (; !isOver; periods++) {
      await Promise.all([new Promise<void>((resolve) => (arrived = resolve)), sent(10)]);
      mock.timers.tick(QUIET_MS);
      for (let turn = 0; turn < 3; turn++) await new Promise(setImmediate);
    }
    expect(periods).to.equal(3);
  });

  it('waits only a short time for a client that does not close its side', async () => {
    connection.write([Buffer.alloc(10)]);
    let isClosed = false;
    void closed.then(() => void (isClosed = true));
    connection.end();
    mock.timers.tick(PATIENCE_MS - 1);
    expect(await read()).to.equal(10);
    expect(isClosed).to.equal(false);
    mock.timers.tick(1);
    await closed;
  });

  it('closes even if the client never reads', async () => {
    while (connection.write([Buffer.alloc(ANSWER_BYTES)]));
    connection.end();
    mock.timers.tick(PATIENCE_MS);
    await closed;
  });

  it('reports how many bytes a slow reader has taken', async () => {
    const before = connection.takenBytes ?? Number.NaN;
    let written = 0;
    do written += ANSWER_BYTES;
    while (connection.write([Buffer.alloc(ANSWER_BYTES)]));
    const taken = connection.takenBytes ?? Number.NaN;
    expect(taken - before).to.be.within(1, written - 1);
    await new Promise(setImmediate);
    expect(connection.takenBytes).to.equal(taken);
    client.resume();
    while (connection.takenBytes !== before + written) await new Promise(setImmediate);
  });
});
