/** Tests unauthenticated clients of a SASL listener. They must get no data, use little memory, and be disconnected in time. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { expect } from 'chai';
import { freePort } from '../../compat/free-port.ts';
import { randomOf, SEED, THOROUGH } from '../support/property.ts';
import { requestFrame } from '../support/requests.ts';
import { plainToken, ScramClient } from '../support/sasl-tokens.ts';
import { Victim } from './victim.ts';

const MIB = 1024 * 1024;
const IDLE_MS = 4000;
const CONVERSATIONS = THOROUGH ? 5000 : 300;
const HALF_OPEN = 2000;

const framed = (content: Buffer): Buffer => {
  const size = Buffer.alloc(4);
  size.writeInt32BE(content.length);
  return Buffer.concat([size, content]);
};

const first = new ScramClient('sha256', 'alice', 'guessed').first;
const token = (authBytes: Buffer, version = 2): Buffer => requestFrame('saslAuthenticate', version, 3, { authBytes });
const handshake = (mechanism: string, version: number): Buffer => requestFrame('saslHandshake', version, 2, { mechanism });

const INTRUDER = { name: 'intruder', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };

/** Requests that the random clients choose from. None of these clients knows the password. */
const FRAMES: readonly Buffer[] = [
  requestFrame('apiVersions', 3, 1, { clientSoftwareName: 'stranger', clientSoftwareVersion: '1' }),
  requestFrame('apiVersions', 0, 1, {}),
  ...['PLAIN', 'SCRAM-SHA-256', 'OTHER'].flatMap((mechanism) => [handshake(mechanism, 0), handshake(mechanism, 1)]),
  ...[plainToken('alice', 'guessed'), plainToken('', ''), first, Buffer.from('c=biws,r=x,p=eA=='), Buffer.alloc(0)].flatMap(
    (one) => [token(one), framed(one)],
  ),
  requestFrame('metadata', 12, 4, { topics: null }),
  requestFrame('createTopics', 7, 5, { topics: [INTRUDER], timeoutMs: 1000 }),
];

describe('unauthenticated clients of a SASL listener', function () {
  this.timeout(120_000);
  let victim: Victim;
  let port = 0;

  before(async () => {
    port = await freePort();
    victim = await Victim.start({
      settings: {
        listeners: `PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:${port}`,
        'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256',
        'listener.name.sasl_plaintext.plain.sasl.jaas.config':
          'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="never guessed";',
        'connection.failed.authentication.delay.ms': '1',
        'connections.max.idle.ms': String(IDLE_MS),
      },
    });
  });

  after(async () => {
    const { code, stderr } = await victim.stop();
    expect([code, stderr.replaceAll(/^.* warn .*\n/gm, '')]).to.deep.equal([0, '']);
  });

  const open = async (): Promise<Socket> => {
    const socket = connect({ host: '127.0.0.1', port, noDelay: true });
    socket.on('error', () => undefined);
    await once(socket, 'connect');
    return socket;
  };

  it(`cannot read or change anything (seed ${SEED})`, async () => {
    const random = randomOf(SEED);
    const below = (bound: number): number => Math.floor(random() * bound);
    const some = (): Buffer => {
      const frame = Buffer.from(FRAMES[below(FRAMES.length)] ?? Buffer.alloc(0));
      const damage = below(8);
      if (damage === 0) frame[below(frame.length)] = below(256);
      if (damage === 1) return frame.subarray(0, below(frame.length));
      return frame;
    };
    const talk = async (): Promise<void> => {
      const socket = await open();
      const heard: Buffer[] = [];
      socket.on('data', (chunk: Buffer) => void heard.push(chunk));
      const closed = new Promise((resolve) => socket.on('close', resolve));
      for (let left = 1 + below(6); left > 0; left--) socket.write(some());
      // The broker answers all complete requests before it processes the end of the connection.
      socket.end();
      await closed;
      expect(Buffer.concat(heard).includes('kept'), 'topic name in a response').to.equal(false);
    };
    for (let done = 0; done < CONVERSATIONS; done += 20) await Promise.all(Array.from({ length: 20 }, talk));
    const { topics } = await victim.ask('metadata', 12, { topics: null });
    expect(topics.map(({ name }) => name)).not.to.include('intruder');
    await victim.isUnharmed();
  });

  it('use little memory for incomplete tokens, and are disconnected when idle', async () => {
    const before = victim.rssBytes();
    const claim = Buffer.alloc(4 + 900);
    claim.writeInt32BE(524_288);
    const sockets: Socket[] = [];
    for (let opened = 0; opened < HALF_OPEN; opened += 200) {
      sockets.push(...(await Promise.all(Array.from({ length: 200 }, open))));
      for (const socket of sockets.slice(-200)) socket.write(claim);
    }
    await victim.serves();
    expect((victim.rssBytes() - before) / MIB, `resident MiB for ${HALF_OPEN} claims of 512 KiB`).to.be.below(64);
    for (const socket of sockets) if (!socket.destroyed) await once(socket.resume(), 'close');
    await victim.isUnharmed();
  });
});
