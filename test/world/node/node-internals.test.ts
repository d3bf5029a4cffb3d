/**
 * What src/world/node takes from Node.js without a promise in its manual. A failure here means that Node.js has changed,
 * and names the function to adapt.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { expect } from 'chai';
import { writeBypassingStream } from '../../../src/world/node/node-outgoing.ts';

interface Handle {
  readonly useUserBuffer?: unknown;
  readonly writeQueueSize?: number;
}

const internalsOf = (socket: Socket) => socket as unknown as { _handle: Handle | null };

describe('The undocumented parts of sockets in Node.js', () => {
  let client: Socket;
  let accepted: Socket;
  let moved: Socket | undefined;

  beforeEach(async () => {
    const server = createServer({ pauseOnConnect: true }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    client = connect((server.address() as AddressInfo).port, '127.0.0.1');
    [accepted] = (await once(server, 'connection')) as [Socket];
    server.close();
  });

  afterEach(() => {
    for (const socket of [client, accepted, moved]) socket?.destroy();
  });

  it('let `new Socket({ handle })` take over a connection and read into given memory, as createZeroCopySocket needs', async () => {
    const handle = internalsOf(accepted)._handle;
    expect(handle?.useUserBuffer, '_handle.useUserBuffer').to.be.a('function');
    internalsOf(accepted)._handle = null;

    const memory = Buffer.alloc(16);
    const read = Promise.withResolvers<Uint8Array | string>();
    const onread = { buffer: () => memory, callback: (_size: number, bytes: Uint8Array) => read.resolve(bytes) };
    moved = new Socket({ handle, onread, pauseOnCreate: true } as unknown as ConstructorParameters<typeof Socket>[0]);
    expect(internalsOf(moved)._handle, 'the option handle').to.equal(handle);
    expect(moved.isPaused(), 'the option pauseOnCreate').to.equal(true);

    moved.on('data', () => read.resolve('a data event')).resume();
    client.write('a');
    expect(await read.promise, 'the option onread').to.equal(memory);
    expect(memory.toString('latin1', 0, 1)).to.equal('a');

    moved.end('b');
    expect(String(await buffer(client))).to.equal('b');
  });

  it('keep the order of several `_write` at once, and call each back once, as writeBypassingStream needs', async () => {
    // The system takes only a part of the first piece, so the others are written while it waits.
    const pieces = [32 * 1024 * 1024, 1, 100_000, 7].map((size, index) => Buffer.alloc(size, index + 1));
    const calls: unknown[] = [];
    for (const [index, piece] of pieces.entries()) writeBypassingStream(accepted, piece, (error) => calls.push(error ?? index));
    expect(internalsOf(accepted)._handle?.writeQueueSize, '_handle.writeQueueSize').to.be.above(0);
    expect(accepted.writableLength, 'the bytes in the stream').to.equal(0);

    accepted.end('end');
    const [received] = await Promise.all([buffer(client), once(accepted, 'finish')]);
    expect(received.equals(Buffer.concat([...pieces, Buffer.from('end')])), 'the bytes arrive in order').to.equal(true);
    expect(calls, 'the callbacks').to.deep.equal([0, 1, 2, 3]);
  });
});
