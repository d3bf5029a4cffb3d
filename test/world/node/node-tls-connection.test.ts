import { once } from 'node:events';
import { createConnection, type Socket } from 'node:net';
import { connect, type TLSSocket } from 'node:tls';
import { expect } from 'chai';
import { createCertificate } from '../../../src/security/auto/certificates.ts';
import type { Connection, ConnectionEvents, ListeningSocket } from '../../../src/world/network.ts';
import { NodeNetwork } from '../../../src/world/node/node-network.ts';

const HOST = '127.0.0.1';
const DAY_MS = 24 * 60 * 60 * 1000;
const { certificate, key } = createCertificate({
  subject: [{ CN: 'broker' }],
  hosts: ['localhost'],
  notBeforeMs: Date.now() - DAY_MS,
  notAfterMs: Date.now() + DAY_MS,
});
const terms = {
  identities: [{ certificates: certificate, key }],
  trusted: undefined,
  protocols: ['TLSv1.2', 'TLSv1.3'],
  ciphers: undefined,
  clientAuth: 'none',
} as const;

describe('A connection after its TLS handshake', () => {
  let listening: ListeningSocket;
  let over: Socket;
  let socket: TLSSocket;

  async function connectTo(eventsOf: (connection: Connection) => Partial<ConnectionEvents>): Promise<void> {
    const accept = (connection: Connection): void =>
      connection.start({ data: () => undefined, drain: () => undefined, closed: () => undefined, ...eventsOf(connection) });
    listening = await new NodeNetwork().listen(HOST, 0, accept, { terms, failed: () => undefined });
    over = createConnection({ host: HOST, port: listening.port });
    socket = connect({ socket: over, ca: certificate, servername: 'localhost' });
    socket.on('error', () => undefined);
    await once(socket, 'secureConnect');
  }

  afterEach(async () => {
    socket.destroy();
    await listening.close();
  });

  it("decrypts directly into the receiver's memory, and passes on no data while the receiver is paused", async () => {
    const sent = Buffer.from(Array.from({ length: 300_000 }, (_, at) => (at * 31 + (at >> 8)) & 0xff));
    const place = Buffer.alloc(sent.length);
    let filled = 0;
    let inPlace = 0;
    let events = 0;
    let whilePaused = 0;
    let isPaused = false;
    let received = (): void => undefined;
    const whole = new Promise<void>((resolve) => (received = resolve));
    await connectTo((connection) => ({
      target: () => (filled === 0 ? undefined : place.subarray(filled)),
      data: (chunk) => {
        if (isPaused) whilePaused++;
        if (chunk.buffer === place.buffer) inPlace += chunk.length;
        else chunk.copy(place, filled);
        filled += chunk.length;
        if (filled >= sent.length) return received();
        if (++events % 10 > 0) return;
        connection.pause();
        isPaused = true;
        setImmediate(() => {
          isPaused = false;
          connection.resume();
        });
      },
    }));
    // Send many small records, which arrive together.
    socket.setMaxSendFragment(1024);
    socket.write(sent);
    await whole;
    expect(whilePaused).to.equal(0);
    expect(place.equals(sent)).to.equal(true);
    expect(inPlace).to.be.greaterThan(0);
  });

  for (const how of ['ends', 'resets'] as const)
    it(`reports once that it is closed if the client ${how} it`, async () => {
      let closings = 0;
      let heard = (): void => undefined;
      let isClosed = (): void => undefined;
      const hearing = new Promise<void>((resolve) => (heard = resolve));
      const closing = new Promise<void>((resolve) => (isClosed = resolve));
      await connectTo(() => ({
        data: () => heard(),
        closed: () => {
          closings++;
          isClosed();
        },
      }));
      socket.write('hello');
      await hearing;
      if (how === 'ends') socket.end();
      else over.resetAndDestroy();
      await closing;
      await new Promise(setImmediate);
      expect(closings).to.equal(1);
    });
});
