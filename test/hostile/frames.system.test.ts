/** Tests invalid frames, and clients that do not read responses, never complete a request, or disconnect early. */
import { connect, type Socket } from 'node:net';
import { once } from 'node:events';
import { expect } from 'chai';
import { framesIn, correlationIdsIn, requestFrame, responseIn } from '../support/requests.ts';
import { HEAVY_LOAD_MS, Victim } from './victim.ts';

const MIB = 1024 * 1024;

/**
 * Sends the bytes, waits until the broker closes the connection, and returns the responses. Only the test's own timeout limits
 * the wait.
 */
async function answeredAndClosed(victim: Victim, bytes: Buffer): Promise<Buffer> {
  const socket = await opened(victim);
  const chunks: Buffer[] = [];
  socket.on('data', (chunk: Buffer) => void chunks.push(chunk));
  const closed = once(socket, 'close');
  socket.write(bytes);
  await closed;
  return Buffer.concat(chunks);
}

async function opened(victim: Victim): Promise<Socket> {
  const { host, port } = victim.address;
  const socket = connect({ host, port, noDelay: true });
  socket.on('error', () => undefined);
  await once(socket, 'connect');
  return socket;
}

const size = (bytes: number): Buffer => {
  const buffer = Buffer.alloc(4);
  buffer.writeInt32BE(bytes);
  return buffer;
};
const framed = (body: Buffer): Buffer => Buffer.concat([size(body.length), body]);
const header = (key: number, version: number): Buffer => {
  const buffer = Buffer.alloc(10);
  buffer.writeInt16BE(key, 0);
  buffer.writeInt16BE(version, 2);
  buffer.writeInt32BE(7, 4);
  buffer.writeInt16BE(-1, 8);
  return buffer;
};
const flexibleHeader = (key: number, version: number): Buffer => Buffer.concat([header(key, version), Buffer.alloc(1)]);
const metadataFrame = (id: number): Buffer => requestFrame('metadata', 12, id, { topics: null });

const TLS_HELLO = Buffer.from(`1603010200010001fc0303${'5a'.repeat(32)}20${'a5'.repeat(32)}0004130113020100019f`, 'hex');

const REFUSED: Readonly<Record<string, Buffer>> = {
  'a size one above the limit': size(104_857_601),
  'the largest size': size(0x7fff_ffff),
  'a negative size': size(-1),
  'the most negative size': Buffer.from('80000000', 'hex'),
  'a size of zero': size(0),
  'a frame too short for a header': framed(Buffer.from('0003', 'hex')),
  'a header that ends within its client id': framed(Buffer.from('0003000c000000070064', 'hex')),
  'an unknown API': framed(header(999, 0)),
  'a negative API': framed(header(-1, 0)),
  'an API of controllers': framed(header(52, 0)),
  'a version of the future': framed(header(3, 99)),
  'a negative version': framed(header(3, -1)),
  'a body of garbage': framed(Buffer.concat([header(3, 12), Buffer.alloc(64, 0xee)])),
  'an array longer than the frame': framed(Buffer.concat([header(3, 1), size(0x7fff_fff0)])),
  'a TLS hello': TLS_HELLO,
  'an HTTP request': Buffer.from('GET / HTTP/1.1\r\nHost: localhost:9092\r\nUser-Agent: curl/8.0\r\n\r\n'),
  'an HTTP 2 preface': Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'),
  text: Buffer.from('hello, is anybody there?\n'),
  'bytes without sense': Buffer.from(Array.from({ length: 4096 }, (_, i) => (i * 151 + 128) & 0xff)),
};

describe('a broker that receives invalid or incomplete frames', function () {
  this.timeout(HEAVY_LOAD_MS);
  let victim: Victim;

  beforeEach(async () => {
    victim = await Victim.start({ patienceMs: HEAVY_LOAD_MS });
  });

  afterEach(() => victim.stop('SIGKILL'));

  async function stopAndReadLog(): Promise<string> {
    await victim.isUnharmed();
    const { code, stderr } = await victim.stop();
    expect(code).to.equal(0);
    return stderr;
  }

  // The log names only the first mistake of each kind, so the order of the frames is part of the test.
  it('closes the connection without a response to an invalid frame, and warns once of each kind', async () => {
    for (const [what, bytes] of Object.entries(REFUSED)) {
      expect((await answeredAndClosed(victim, bytes)).length, what).to.equal(0);
      await victim.isUnharmed();
    }

    const logged = (await stopAndReadLog())
      .split('\n')
      .map(
        (line) =>
          /larger than|room for a header|\d+ cannot be read at [^,]+|is not served|TLS client|HTTP client/.exec(line)?.[0] ??
          line,
      );
    expect(logged, 'one warning for each API and kind of mistake').to.deep.equal([
      'larger than',
      'room for a header',
      '12 cannot be read at header.clientId',
      '99 cannot be read at header._tagged_fields',
      'is not served',
      '12 cannot be read at header._tagged_fields',
      '1 cannot be read at topics',
      'TLS client',
      'HTTP client',
      '',
    ]);
  });

  it('answers the valid requests before an invalid one', async () => {
    const answer = await answeredAndClosed(victim, Buffer.concat([metadataFrame(1), metadataFrame(2), size(-5)]));
    expect(correlationIdsIn(answer).every((id) => id === 1 || id === 2)).to.equal(true);
    expect(await stopAndReadLog()).to.equal('');
  });

  it('answers a request that arrives one byte at a time', async () => {
    const socket = await opened(victim);
    const answered = once(socket, 'data') as Promise<[Buffer]>;
    for (const byte of metadataFrame(9)) {
      socket.write(Buffer.from([byte]));
      await new Promise((resolve) => setImmediate(resolve));
    }
    const [answer] = await answered;
    expect(correlationIdsIn(answer)).to.deep.equal([9]);
    socket.destroy();
    expect(await stopAndReadLog()).to.equal('');
  });

  it('uses memory only for the bytes that have arrived of three hundred frames of 100 MB', async () => {
    const before = victim.rssBytes();
    const sockets = await Promise.all(Array.from({ length: 300 }, () => opened(victim)));
    const half = Buffer.concat([size(104_857_600), header(0, 9), Buffer.alloc(10_000)]);
    for (const socket of sockets) socket.write(half);
    await victim.serves();
    expect((victim.rssBytes() - before) / MIB, 'resident MiB for 300 claims of 100 MB').to.be.below(80);
    for (const socket of sockets) socket.destroy();
    expect(await stopAndReadLog()).to.equal('');
  });

  it('keeps running after ten thousand connections that close after at most one request', async () => {
    for (let batch = 0; batch < 50; batch++) {
      const sockets = await Promise.all(Array.from({ length: 200 }, () => opened(victim)));
      for (const [i, socket] of sockets.entries()) {
        if (i % 3 === 0) socket.write(metadataFrame(1).subarray(0, 9));
        if (i % 3 === 1) socket.write(metadataFrame(1));
        // A reset leaves no port in TIME_WAIT.
        socket.resetAndDestroy();
      }
      // Waits until the broker has accepted this batch of connections, so that the listen backlog does not overflow.
      await victim.ask('metadata', 12, { topics: [] });
    }
    expect(await stopAndReadLog()).to.equal('');
  });

  it('delays a thousand requests while the client does not read, and answers them afterwards', async () => {
    const before = victim.rssBytes();
    const socket = await opened(victim);
    socket.pause();
    const configs = (id: number): Buffer =>
      requestFrame('describeConfigs', 4, id, {
        resources: [{ resourceType: 4, resourceName: '1', configurationKeys: null }],
        includeDocumentation: true,
      });
    for (let id = 0; id < 1000; id++) socket.write(configs(id));
    await victim.serves();
    await victim.memoryIsBack(before + 64 * MIB);
    const chunks: Buffer[] = [];
    const all = new Promise<void>((resolve) => {
      let bytes = 0;
      let expected = Number.POSITIVE_INFINITY;
      socket.on('data', (chunk: Buffer) => {
        chunks.push(chunk);
        bytes += chunk.length;
        const first = chunks[0];
        if (expected === Number.POSITIVE_INFINITY && first !== undefined && first.length >= 4)
          expected = 1000 * (first.readInt32BE(0) + 4);
        if (bytes >= expected) resolve();
      });
    });
    socket.resume();
    await all;
    const ids = correlationIdsIn(Buffer.concat(chunks));
    expect(ids).to.deep.equal(Array.from({ length: 1000 }, (_, id) => id));
    socket.destroy();
    expect(await stopAndReadLog()).to.equal('');
  });

  it('answers ApiVersions with an unknown version in version 0', async () => {
    const client = victim.client();
    for (const version of [-1, 6, 99, 32_767]) {
      const answer = await client.exchange(flexibleHeader(18, version));
      expect(responseIn('apiVersions', 0, answer).errorCode).to.equal(35);
      expect(framesIn(framed(answer)).length).to.equal(1);
    }
    expect(await stopAndReadLog()).to.equal('');
  });
});
