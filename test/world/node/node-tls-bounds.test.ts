/** Limits on the resources that slow and silent TLS clients use. */
import { connect as connectPlain } from 'node:net';
import { mock } from 'node:test';
import { connect, type TLSSocket } from 'node:tls';
import { expect } from 'chai';
import { createCertificate } from '../../../src/security/auto/certificates.ts';
import type { FileRange, OpenFile } from '../../../src/world/files.ts';
import type { Connection, ListeningSocket, TlsListener } from '../../../src/world/network.ts';
import { NodeNetwork } from '../../../src/world/node/node-network.ts';

const DAY_MS = 24 * 60 * 60 * 1000;
const MIB = 1024 * 1024;
const { certificate, key } = createCertificate({
  subject: [{ CN: 'broker' }],
  hosts: ['localhost'],
  notBeforeMs: Date.now() - DAY_MS,
  notAfterMs: Date.now() + DAY_MS,
});
const terms: TlsListener['terms'] = {
  identities: [{ certificates: certificate, key }],
  trusted: undefined,
  protocols: ['TLSv1.2', 'TLSv1.3'],
  ciphers: undefined,
  clientAuth: 'none',
};

const turns = async (count: number): Promise<void> => {
  for (let i = 0; i < count; i++) await new Promise(setImmediate);
};

describe('A TLS listener', () => {
  let listening: ListeningSocket;
  let failures: (string | undefined)[] = [];
  let failed = (): void => undefined;
  /** While paused, this client would not notice that its connection is closed. */
  let client: TLSSocket | undefined;

  /** Listens, lets a client connect through `call`, and resolves with the accepted connection. */
  const accepted = async (call: (port: number) => void, data = (): void => undefined): Promise<Connection> => {
    const tls: TlsListener = {
      terms,
      failed: (_, reason) => {
        failures.push(reason);
        failed();
      },
    };
    return new Promise((resolve, reject) => {
      const accept = (connection: Connection): void => {
        connection.start({ data, drain: () => undefined, closed: () => undefined });
        resolve(connection);
      };
      new NodeNetwork().listen('127.0.0.1', 0, accept, tls).then((socket) => {
        listening = socket;
        call(socket.port);
      }, reject);
    });
  };

  afterEach(async () => {
    mock.timers.reset();
    failures = [];
    client?.destroy();
    await listening.close();
  });

  for (const isInMemory of [false, true])
    it(`reads only a little ahead for a slow reader, from ${isInMemory ? 'memory' : 'the disk'}`, async () => {
      let heard = (): void => undefined;
      const hello = new Promise<void>((resolve) => (heard = resolve));
      const connection = await accepted(
        (port) => {
          client = connect({ port, host: '127.0.0.1', ca: certificate, servername: 'localhost' }).pause();
          client.write('hello');
        },
        () => heard(),
      );
      await hello;
      let readBytes = 0;
      const read = (target: Buffer): number => {
        readBytes += target.length;
        return target.length;
      };
      const file = { isInMemory: () => isInMemory, read, readLater: (target: Buffer) => Promise.resolve(read(target)) };
      const giveBack = (): void => undefined;
      const hold: FileRange['hold'] = () => ({ file: file as unknown as OpenFile, giveBack });
      const before = connection.takenBytes ?? 0;
      connection.write([Buffer.alloc(10), { position: 0, length: 100 * MIB, hold }]);
      for (let last = -1; last !== readBytes; await turns(50)) last = readBytes;
      const taken = (connection.takenBytes ?? 0) - before;
      connection.destroy();
      expect(taken).to.be.greaterThan(0);
      // Encryption adds a few bytes to those that were read.
      expect(readBytes - taken).to.be.within(-0.01 * taken, MIB / 2);
    });

  it('aborts a handshake that takes longer than 30 s', async () => {
    mock.timers.enable({ apis: ['setTimeout'] });
    const failing = new Promise<void>((resolve) => (failed = resolve));
    let end = (): void => undefined;
    const closed = new Promise<void>((resolve) => (end = resolve));
    await accepted((port) => {
      const client = connectPlain(port, '127.0.0.1');
      client.on('close', () => end()).on('error', () => undefined);
      client.resume().write(Buffer.from('1603010200010001fc0303', 'hex'));
    });
    await turns(20);
    mock.timers.tick(29_999);
    expect(failures).to.deep.equal([]);
    mock.timers.tick(1);
    await Promise.all([failing, closed]);
    expect(failures).to.deep.equal(['the handshake did not finish within 30 s']);
  });
});
