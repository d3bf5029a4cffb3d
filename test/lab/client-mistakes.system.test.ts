/** What the author of a client learns about its mistakes: from the log, the report, `explain` and the recorded requests. */
import { once } from 'node:events';
import { createConnection } from 'node:net';
import { crc32 } from 'node:zlib';
import { expect } from 'chai';
import kafkajs from 'kafkajs';
import { APIS_WITH_ALL_VERSIONS } from '../../src/api/older/codecs.ts';
import type { HarmObserver } from '../../src/lab/harm/harm-observer.ts';
import { judgeHarms } from '../../src/lab/harm/judge.ts';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { crc32c } from '../../src/wire/crc32c.ts';
import { startHarmObservers } from '../support/harm-observers.ts';
import { FEW_PARTITIONS } from '../support/one-transaction.ts';
import { address, NoAnswer, PlainClient } from '../support/plain-client.ts';
import { requestFrame } from '../support/requests.ts';
import { batchOf } from '../support/small-broker.ts';
import { legacyMessage } from '../support/wire-bytes.ts';

let kafka: Broker | Cluster;
let observers: HarmObserver[];
let clients: PlainClient[] = [];
let warnings: string[];

async function start(options: Parameters<typeof Broker.start>[0] = {}): Promise<void> {
  warnings = [];
  const ignore = (): void => undefined;
  const log = { error: ignore, warn: (line: string) => void warnings.push(line), info: ignore, debug: ignore };
  kafka = await Broker.start({ port: 0, requests: true, topics: { orders: 1 }, settings: FEW_PARTITIONS, log, ...options });
  observers = await startHarmObservers(kafka);
}

function connect(nodeId = 1): PlainClient {
  const client = new PlainClient(address(kafka.bootstrapServers.split(',')[nodeId - 1] ?? ''), undefined, APIS_WITH_ALL_VERSIONS);
  clients.push(client);
  return client;
}

const listHarms = () => judgeHarms(observers.map((observer) => observer.collectRun())).harms;

const toProduceRequest = (records: Buffer | null) => ({
  acks: -1,
  timeoutMs: 20_000,
  topicData: [{ name: 'orders', partitionData: [{ index: 0, records }] }],
});

const produce = (records: Buffer | null, client = connect(), version = 9) =>
  client.call('produce', toProduceRequest(records), version, 'app');

const requestMetadata = (client = connect()) => client.call('metadata', { topics: [{ name: 'orders' }] }, 9, 'app');

async function sendUnreadable(frame: Buffer): Promise<void> {
  expect(
    await connect()
      .exchange(frame)
      .catch((error: unknown) => error),
  ).to.be.instanceOf(NoAnswer);
}

/** Changes a batch of two records, which has 77 bytes, and corrects its checksum. */
function changeBatch(change: (batch: Buffer) => unknown): Buffer {
  const batch = batchOf(['a', 'b']);
  change(batch);
  batch.writeUInt32BE(crc32c(batch.subarray(21)), 17);
  return batch;
}

function withChecksum(checksum: (bytes: Buffer) => number): Buffer {
  const batch = batchOf(['a', 'b']);
  batch.writeUInt32BE(checksum(batch.subarray(21)), 17);
  return batch;
}

const withCount = (count: number): Buffer =>
  changeBatch((batch) => [batch.writeInt32BE(count - 1, 23), batch.writeInt32BE(count, 57)]);
const withLength = (length: number): Buffer => changeBatch((batch) => batch.writeInt32BE(length, 8));

describe('The mistakes of a client', function () {
  this.timeout(120_000);
  afterEach(async () => {
    for (const client of clients) client.close();
    clients = [];
    await kafka.stop();
  });

  describe('in a request', () => {
    const frame = requestFrame('produce', 9, 1, toProduceRequest(batchOf(['a'])), 0, 'app').subarray(4);

    it('get one entry for each field', async () => {
      await start();
      for (const end of [-10, -11, -1]) await sendUnreadable(frame.subarray(0, end));

      const fields = ['topicData[0].partitionData[0].records', '_tagged_fields'];
      const listFields = (texts: readonly (string | undefined)[]) =>
        texts.flatMap((text) => /Produce version 9 cannot be read at (\S+),/.exec(text ?? '')?.[1] ?? []);
      expect(listFields(warnings)).to.deep.equal(fields);
      expect(listFields(listHarms().map(({ evidence }) => evidence))).to.deep.equal(fields);
      expect(listHarms().map(({ count }) => count)).to.deep.equal([2, 1]);

      const { causes } = await kafka.explain({ topic: 'orders' });
      expect(listFields(causes.map(({ evidence }) => evidence))).to.deep.equal(fields.slice(-1));

      const requests = await kafka.requests({ clientId: 'app' });
      expect(listFields(requests.map(({ reason }) => reason))).to.deep.equal([fields[0], ...fields]);
      expect(requests.map(({ error }) => error)).to.deep.equal(Array(3).fill('INVALID_REQUEST'));
    });

    it('are named in the header, and during a login', async () => {
      await start({ users: { app: 'secret' } });
      await sendUnreadable(frame.subarray(0, 11));
      await sendUnreadable(requestFrame('saslHandshake', 1, 1, { mechanism: 'PLAIN' }).subarray(4, -1));

      expect(listHarms().map(({ cause }) => cause)).to.have.members([
        "A client's Produce version 9 cannot be read at header.clientId",
        "A client's SaslHandshake version 1 cannot be read at mechanism",
      ]);
    });

    it('keep the client id if the header fails after it', async () => {
      await start();
      await sendUnreadable(frame.subarray(0, 13));
      expect(listHarms()[0]?.evidence).to.include(
        'app was disconnected: Produce version 9 cannot be read at header._tagged_fields',
      );
    });

    it('are named if the size is too large, but not if the client ends within a write', async () => {
      await start();
      const withSize = (size: number, bytes: Buffer): Buffer => {
        const prefix = Buffer.alloc(4);
        prefix.writeInt32BE(size);
        return Buffer.concat([prefix, bytes]);
      };
      const sendAndEnd = (bytes: Buffer) =>
        once(
          createConnection(Number(kafka.bootstrapServers.split(':').at(-1)), '127.0.0.1')
            .end(bytes)
            .resume(),
          'close',
        );

      for (let end = 0; end < frame.length; end++) await sendAndEnd(withSize(frame.length, frame.subarray(0, end)));
      expect([listHarms(), warnings]).to.deep.equal([[], []]);

      await sendAndEnd(withSize(frame.length + 4, frame));
      const reason = `Produce version 9 states the size ${frame.length + 4}, but is complete after the ${frame.length} bytes that arrived`;
      expect(listHarms().map(({ evidence }) => evidence)).to.deep.equal([`app got no response: ${reason}`]);
      expect(warnings[0]).to.include(reason);
    });

    it('take bounded memory', async () => {
      await start();
      for (let index = 0; index < 250; index++) {
        await sendUnreadable(
          requestFrame('heartbeat', 0, 1, { groupId: 'g', generationId: 1, memberId: 'm' }, 0, `app-${index}`).subarray(4, -1),
        );
      }
      expect(listHarms().map(({ count }) => count)).to.deep.equal([200]);
    });
  });

  describe('in a batch', () => {
    const checksum = batchOf(['a', 'b']).readUInt32BE(17);
    const wrongChecksum = withChecksum(crc32).readUInt32BE(17);
    const MISTAKES: readonly (readonly [records: Buffer, reason: string])[] = [
      [withChecksum(crc32), `states the checksum ${wrongChecksum}, but its CRC-32C is ${checksum}. It states its CRC-32,`],
      [withChecksum(() => 0), `states the checksum 0, but its CRC-32C is ${checksum}, from the attributes`],
      [withLength(77), 'states the length 77, but 65 bytes follow'],
      [withLength(61), 'states the length 61, but 65 bytes follow'],
      [changeBatch((batch) => batch.writeInt8(1, 16)), 'states the magic 1, but Produce version 9 requires 2'],
      [changeBatch((batch) => batch.writeInt8(3, 16)), 'states the magic 3 at byte 16'],
      [changeBatch((batch) => batch.writeInt16BE(6, 21)), 'states the compression type 6, but only 0 to 4 exist'],
      [changeBatch((batch) => batch.writeInt32BE(2, 23)), 'offset range [0, 2] and count of records 2'],
      [withCount(3), 'states 3 as its number of records, but has 2'],
      [withCount(0), 'invalid offset range: [0, -1]'],
      [changeBatch((batch) => batch.writeInt8(2 * 9, 69)), 'records[1] of the batch cannot be read: record of 9 bytes, 7 left'],
      [Buffer.concat([batchOf(['a', 'b']), batchOf(['c'])]), 'A second batch begins at byte 77 of 146'],
      [Buffer.from('value'), 'The records have 5 bytes, but the header of a batch has 61'],
    ];

    it('each get a reason with the stated and the true value, and no advice on keys', async () => {
      await start();
      for (const [records, reason] of MISTAKES) {
        await produce(records);
        const { text } = await kafka.explain({ topic: 'orders' });
        expect(text).to.include(reason).and.not.include('key');
      }

      const harms = listHarms();
      const requests = await kafka.requests({ api: 'Produce' });
      for (const [index, [, reason]] of MISTAKES.entries()) {
        expect(warnings[index]).to.include(reason);
        expect(requests[index]?.reason).to.include(reason);
        expect(harms.map(({ evidence }) => evidence).join('\n')).to.include(reason);
      }
      expect(harms.map(({ remedy }) => remedy).join()).to.not.include('key');
    });

    for (const brokers of [1, 2]) {
      it(`stay if another client writes the same records, with ${brokers} brokers`, async () => {
        kafka = await Cluster.start({ brokers, topics: { orders: 1 }, settings: FEW_PARTITIONS });
        observers = await startHarmObservers(kafka);
        const leader = connect((await requestMetadata()).topics[0]?.partitions[0]?.leaderId);
        const produceAs = (clientId: string, records: Buffer) => leader.call('produce', toProduceRequest(records), 9, clientId);
        const future = changeBatch((batch) => [27, 35].map((position) => batch.writeBigInt64BE(2n ** 50n, position)));
        const refusedBatches = [...MISTAKES.map(([records]) => records), future];

        await produceAs('healthy', batchOf(['a', 'b']));
        for (const [index, records] of refusedBatches.entries()) await produceAs(`app-${index}`, records);
        await produceAs('twin', withChecksum(crc32));
        await produceAs('healthy', batchOf(['a', 'b']));

        const certainHarms = listHarms().filter(({ kind, isCertain }) => kind === 'lost-write' && isCertain);
        expect(certainHarms.flatMap(({ clientIds }) => clientIds)).to.have.members([
          ...refusedBatches.map((_, index) => `app-${index}`),
          'twin',
        ]);
      });
    }

    it('count as retried only as far as the writes of the same client show it', async () => {
      await start();
      for (const records of [withChecksum(crc32), withCount(3), batchOf(['a', 'b'])]) await produce(records);

      expect(listHarms().map(({ isCertain }) => isCertain)).to.deep.equal([false]);
      expect(listHarms()[0]?.evidence).to.include('but has 2. A later write of this client may have been a retry');
    });

    it('are one entry if only their values differ', async () => {
      await start();
      for (const count of [1, 3]) await produce(withCount(count));
      expect(listHarms()).to.have.length(1);
      expect(warnings[0]).to.include('states 1 as its number of records, but has 2');
    });

    it('get a reason in the message formats of older releases', async () => {
      await start({ like: 'kafka:2.8' });
      const message = legacyMessage({});
      const trueChecksum = message.readUInt32BE(12);
      message.writeUInt32BE(5, 12);
      await produce(message, connect(), 2);

      expect(listHarms()[0]?.evidence).to.include(`states the checksum 5, but its CRC-32 is ${trueChecksum}`);
    });

    it('get the advice on keys if a key is missing', async () => {
      await start({ topics: { orders: { configs: { 'cleanup.policy': 'compact' } } } });
      await produce(batchOf(['a']));
      expect(listHarms()[0]?.remedy).to.include('Give each record a key');
    });
  });

  describe('after NOT_LEADER_OR_FOLLOWER', () => {
    it('are named if it repeats a batch without asking for metadata', async () => {
      await start();
      kafka.faults.on('Produce').error('NOT_LEADER_OR_FOLLOWER').everyTime();
      await requestMetadata();
      for (let attempt = 0; attempt < 3; attempt++) await produce(batchOf(['a']));
      await requestMetadata();

      const [harm] = listHarms();
      expect(harm?.evidence).to.include('sent it 3 times to this broker, and did not ask for metadata');
      expect(harm?.remedy).to.not.include('retries');
    });

    it('are not claimed if it has asked any broker', async () => {
      kafka = await Cluster.start({ brokers: 2, topics: { orders: 1 }, settings: FEW_PARTITIONS });
      observers = await startHarmObservers(kafka);
      const leaderId = (await requestMetadata()).topics[0]?.partitions[0]?.leaderId ?? 0;
      const follower = connect(3 - leaderId);
      const isBlamed = (): boolean => listHarms().some(({ evidence }) => evidence.includes('did not ask'));

      await produce(batchOf(['a']), follower);
      expect(isBlamed()).to.equal(false);
      await produce(batchOf(['a']), follower);
      expect(isBlamed()).to.equal(true);
      await requestMetadata(connect(leaderId));
      await produce(batchOf(['a']), follower);
      expect(isBlamed()).to.equal(false);
    });
  });

  describe('under a quota', () => {
    async function startWithQuota(): Promise<void> {
      await start();
      const entity = [{ entityType: 'client-id', entityName: 'app' }];
      const ops = [{ key: 'producer_byte_rate', value: 1000, remove: false }];
      await connect().call('alterClientQuotas', { entries: [{ entity, ops }], validateOnly: false }, 1, 'test');
    }

    it('are named if it does not wait for throttle_time_ms', async () => {
      await startWithQuota();
      const client = connect();
      await produce(batchOf(['x'.repeat(100_000)]), client);
      expect(listHarms()[0]?.remedy).to.include('Raise the quota');

      client.send(requestFrame('produce', 9, 2, toProduceRequest(batchOf(['a'])), 0, 'app'));
      const harm = await kafka.waitFor(() => listHarms().find(({ cause }) => cause.includes('does not wait')));
      expect(harm.evidence).to.include('sent its next request before a throttle time had passed');
      expect(harm.remedy).to.not.include('quota');
    });

    it('are not claimed for requests that were already under way', async () => {
      await startWithQuota();
      const frame = (value: string): Buffer => requestFrame('produce', 9, 1, toProduceRequest(batchOf([value])), 0, 'app');
      await connect().exchangeBytes(Buffer.concat([frame('x'.repeat(30_000)), frame('a')]));

      expect(listHarms().map(({ cause }) => cause)).to.deep.equal(['A quota slows a client down']);
    });

    it('are not claimed for kafkajs, which waits', async () => {
      await startWithQuota();
      const producer = new kafkajs.Kafka({
        brokers: [kafka.bootstrapServers],
        clientId: 'app',
        logLevel: kafkajs.logLevel.NOTHING,
      }).producer();
      await producer.connect();
      for (const size of [11_000, 10]) await producer.send({ topic: 'orders', messages: [{ value: 'x'.repeat(size) }] });
      await producer.disconnect();

      expect(listHarms().map(({ cause }) => cause)).to.deep.equal(['A quota slows a client down']);
    });
  });
});
