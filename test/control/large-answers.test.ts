/** A broker with a small heap whose topics are larger than the heap. */
import { expect } from 'chai';
import { Broker } from '../../src/broker/broker.ts';
import type { MessageList } from '../../src/control/operations/messages.ts';
import { foundLater, followedHere } from '../../src/lab/messages.ts';
import type { CompressionCodec } from '../../src/wire/compression/codec.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { type ChildBroker, runCommand } from '../support/child-broker.ts';
import { controlOf } from '../support/control.ts';
import { address, PlainClient } from '../support/plain-client.ts';

const MIB = 1024 * 1024;
const TOKEN = 'token-of-large-answers';

function batchOf(count: number, value: Buffer, codec: CompressionCodec = 3): Buffer {
  const records = Array.from({ length: count }, () => ({ key: null, value, timestamp: Date.now() }));
  return buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records, codec });
}

async function produce(server: string, name: string, records: Buffer, times = 1) {
  const client = new PlainClient(address(server), 60_000);
  const request = { acks: -1, timeoutMs: 60_000, topicData: [{ name, partitionData: [{ index: 0, records }] }] };
  const answers = [];
  for (let sent = 0; sent < times; sent++) answers.push(await client.call('produce', request, 9, 'large'));
  client.close();
  return answers.at(-1)?.responses[0]?.partitionResponses[0];
}

describe('answers that grow with the data', function () {
  this.timeout(120_000);
  let child: ChildBroker;
  let server: string;
  let controlUrl: string;
  let output = '';
  const control = controlOf(() => ({ controlUrl, controlToken: TOKEN }));

  before(async () => {
    const topics = ['many', 'large', 'binary', 'expanding'].flatMap((topic) => ['--topic', topic]);
    const environment = { BLUMFELD_CONTROL_TOKEN: TOKEN };
    const heap = ['--max-old-space-size=96', '--max-semi-space-size=1'];
    child = runCommand(['start', '--port', '0', '--control', '0', ...topics], environment, undefined, heap);
    for (const stream of [child.process.stdout, child.process.stderr]) stream?.on('data', (text) => (output += String(text)));
    server = `127.0.0.1:${await child.port()}`;
    controlUrl = /http:\/\/[^\s/]+:\d+/.exec(await child.ready)?.[0] ?? '';
    await produce(server, 'many', batchOf(10_000, Buffer.from('order')), 30);
    await produce(server, 'large', batchOf(1, Buffer.alloc(MIB, 'a')), 120);
    await produce(server, 'binary', batchOf(1, Buffer.alloc(MIB)), 16);
  });

  after(async () => {
    child.process.kill();
    expect((await child.ended).code).to.equal(0);
  });

  for (const topic of ['many', 'large', 'binary']) {
    it(`refuses a wait for the messages of the topic "${topic}", and names the limit`, async () => {
      expect(await control.refused('GET', `wait?topic=${topic}&messages=1`)).to.match(
        /^409 the messages of \w+ need more than \d+ MiB .*--max-old-space-size/,
      );
    });
  }

  it('counts the messages for a wait that times out', async () => {
    expect(await control.refused('GET', 'wait?topic=many&messages=1000000&timeoutMs=0')).to.contain(
      'there are 300000, the newest',
    );
  });

  for (const from of ['earliest', 'newest']) {
    it(`returns each large message once in pages, from the ${from}`, async () => {
      const offsets: number[] = [];
      for (let next: string | undefined = ''; next !== undefined; ) {
        const cursor: string = next === '' ? '' : `&next=${next}`;
        const page = await control.ask<MessageList>('GET', `topics/binary/messages?limit=10000&from=${from}${cursor}`);
        expect(page.messages.length).to.be.below(16);
        offsets.push(...page.messages.map(({ offset }) => offset));
        ({ next } = page);
      }
      expect(from === 'newest' ? offsets.toReversed() : offsets).to.deep.equal([...Array.from({ length: 16 }).keys()]);
    });
  }

  it('refuses a batch that expands beyond 256 MiB, and names the limit to the client and in the log', async () => {
    const answer = await produce(server, 'expanding', batchOf(257, Buffer.alloc(MIB), 1));
    expect(answer?.errorCode).to.equal(ErrorCode.MESSAGE_TOO_LARGE);
    const sentence = 'The record batch for expanding-0 has more than 268435456 bytes after decompression';
    expect(answer?.errorMessage).to.contain(sentence);
    await control.ask('GET', 'topic-names');
    expect(output).to.contain(sentence);
  });

  it('follows a topic from its start without reading all of it first', async () => {
    const broker = await Broker.start({ port: 0, topics: { large: {} } });
    try {
      await produce(broker.bootstrapServers, 'large', batchOf(3, Buffer.alloc(MIB)), 4);
      const offsets: number[] = [];
      for await (const { found } of foundLater(followedHere(broker.services, 'large', undefined), { from: 0 })) {
        expect(found.length).to.be.below(6);
        if (offsets.push(...found.map(({ record }) => record.offset)) >= 12) break;
      }
      expect(offsets).to.deep.equal([...Array.from({ length: 12 }).keys()]);
    } finally {
      await broker.stop();
    }
  });
});
