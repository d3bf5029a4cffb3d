/** The report on a failed test, through the library and over HTTP. */
import { expect } from 'chai';
import { createHarm } from '../../src/lab/harm/harm.ts';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { type TestFailureReport, mergeReportParts } from '../../src/lab/failure-report/text.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { controlOf } from '../support/control.ts';
import { FEW_PARTITIONS } from '../support/one-transaction.ts';
import { address, PlainClient } from '../support/plain-client.ts';
import { batchOf } from '../support/small-broker.ts';

const OPTIONS = { control: true, requests: true, topics: { orders: 1 } };
const KINDS = {
  'a broker': (more: object) => Broker.start({ ...OPTIONS, port: 0, ...more }),
  'a cluster': (more: object) => Cluster.start({ ...OPTIONS, brokers: 2, ...more }),
};

for (const [kind, start] of Object.entries(KINDS))
  describe(`The report of ${kind}`, function () {
    this.timeout(120_000);
    let kafka: Broker | Cluster;
    let clients: PlainClient[];
    const control = controlOf(() => kafka);

    async function open(more = {}): Promise<void> {
      kafka = await start(more);
      clients = kafka.bootstrapServers.split(',').map((one) => new PlainClient(address(one)));
    }
    afterEach(async () => {
      for (const one of clients) one.close();
      await kafka.stop();
    });

    async function report(): Promise<string> {
      const text = await kafka.report({ explainMs: 0 });
      expect((await control.ask<TestFailureReport>('GET', 'report?explainMs=0')).text).to.equal(text);
      return text;
    }

    it('names the faults and errors of the test, also a removed fault, and never rejects', async () => {
      await open();
      expect(await report()).to.equal('');
      const fault = kafka.faults.on('Metadata', { clientId: 'app' }).error('LEADER_NOT_AVAILABLE').everyTime();
      for (const one of [clients[0], clients.at(-1)]) await one?.call('metadata', { topics: [{ name: 'orders' }] }, 9, 'app');
      fault.remove();
      await control.ask('POST', 'faults', { api: 'Produce', when: 'after', effect: 'delay', delayMs: 5, onCall: 2 });
      const waiting = ['The faults that were injected:', '  Produce: delay 5 ms after processing, on call 2; it hit no request'];
      expect((await report()).split('\n')).to.deep.equal([
        ...waiting,
        '  Metadata (clientId app): error LEADER_NOT_AVAILABLE, every time; it hit 2 requests',
        '',
        'The last errors that clients received:',
        '  app: Metadata orders: LEADER_NOT_AVAILABLE',
        '  app: Metadata orders: LEADER_NOT_AVAILABLE',
      ]);
      await kafka.time.advance(10);
      expect(await kafka.report({ sinceMs: kafka.time.now() - 5, explainMs: 0 })).to.equal(waiting.join('\n'));
      await kafka.clear();
      expect(await report()).to.equal('');
      await kafka.stop();
      expect(await kafka.report()).to.equal('This report may be incomplete:\n  no broker is running');
    });

    it('ends with the most likely cause', async () => {
      await open({ settings: { 'message.max.bytes': 1000 } });
      const topicData = [{ name: 'orders', partitionData: [{ index: 0, records: batchOf(['a'.repeat(2000)]) }] }];
      for (const one of clients) await one.call('produce', { acks: 1, timeoutMs: 1000, topicData }, 9, 'app');
      expect(await kafka.report({ explainMs: 60_000 })).to.match(/\n\nTopic orders: orders refuses a batch of .*$/);
    });

    it('prefers a certain cause to a symptom, and names an unused topic only if it has nothing else', async () => {
      await open({ topics: { audit: 1, bills: 1, orders: 1 } });
      const explained = () => kafka.report({ explainMs: 60_000 });
      const askFor = (name: string) =>
        clients.at(-1)?.call('metadata', { topics: [{ name }], allowAutoTopicCreation: false }, 9, 'app');
      expect(await explained()).to.match(/^Topic audit: audit is empty/);
      await askFor('missing');
      expect(await explained()).to.match(/Metadata missing: UNKNOWN_TOPIC_OR_PARTITION$/);
      await askFor('bills');
      expect(await explained()).to.include('Topic bills: bills is empty');
      await control.ask('POST', 'topics/orders/messages', { value: 'one' });
      const ends = [{ name: 'orders', partitions: [{ partitionIndex: 0, timestamp: -1 }] }];
      const topics = [{ topic: 'orders', partitions: [{ partition: 0, fetchOffset: 1, partitionMaxBytes: 1000 }] }];
      const leader = clients[((await askFor('orders'))?.topics[0]?.partitions[0]?.leaderId ?? 0) - 1];
      await leader?.call('listOffsets', { replicaId: -1, topics: ends }, 6, 'app');
      await leader?.call('fetch', { maxWaitMs: 0, minBytes: 0, topics }, 11, 'app');
      expect(await explained()).to.include('Topic orders: The consumer began at the end');
    });

    it('does not blame the reset for a coordinator that the worst case has delayed', async () => {
      await open({ worstCase: 10 });
      for (const one of clients) await one.call('metadata', { topics: [] }, 9, 'app');
      await kafka.reset();
      for (const keyType of [0, 1]) {
        const answers = await Promise.all(clients.map((one) => one.call('findCoordinator', { key: 'x', keyType }, 2, 'app')));
        expect(answers.map(({ errorCode }) => errorCode)).to.include(ErrorCode.COORDINATOR_NOT_AVAILABLE);
      }
      expect(await report())
        .to.include('topics: app asked for the coordinator')
        .and.not.match(/Because of the reset|The last errors/);
    });

    for (const way of ['the library', 'HTTP'])
      it(`does not call a committed transaction open, through ${way}`, async () => {
        await open({ worstCase: 4, topics: { orders: 2 }, settings: FEW_PARTITIONS });
        const accepted = <T extends { errorCode: number }>(ask: (one: PlainClient) => Promise<T | undefined>) =>
          kafka.waitFor(async () => (await Promise.all(clients.map(ask))).find((one) => one?.errorCode === ErrorCode.NONE), {
            timeoutMs: 60_000,
          });
        await accepted((one) => one.call('findCoordinator', { key: 'x', keyType: 1 }, 2, 'app'));
        const { producerId, producerEpoch } = await accepted((one) =>
          one.call('initProducerId', { transactionalId: 'x', transactionTimeoutMs: 120_000 }, 2, 'app'),
        );
        const ids = { transactionalId: 'x', producerId, producerEpoch };
        const records = batchOf(['a'], { producerId: Number(producerId), producerEpoch, baseSequence: 0, transactional: true });
        for (const index of [0, 1]) {
          const request = {
            ...ids,
            acks: -1,
            timeoutMs: 60_000,
            topicData: [{ name: 'orders', partitionData: [{ index, records }] }],
          };
          await accepted(async (one) => (await one.call('produce', request, 12, 'app')).responses[0]?.partitionResponses[0]);
        }
        const explained = async () =>
          way === 'HTTP'
            ? (await control.ask<TestFailureReport>('GET', 'report?explainMs=60000')).text
            : kafka.report({ explainMs: 60_000 });
        expect(await explained()).to.include('An open transaction');
        await accepted((one) => one.call('endTxn', { ...ids, committed: true }, 5, 'app'));
        expect(await explained()).to.not.include('An open transaction');
      });

    it('names the race that a client has met at any broker, as the explanation and the requests do', async () => {
      await open({ worstCase: 10 });
      const topics = [{ name: 'new', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
      await clients[0]?.call('createTopics', { topics, timeoutMs: 60_000 }, 5, 'app');
      const leaderOf = async (one: PlainClient) => {
        const metadata = await one.call('metadata', { topics, allowAutoTopicCreation: false }, 9, 'app');
        return metadata.topics[0]?.partitions[0]?.leaderId;
      };
      const leaderIds = await Promise.all(clients.map((one) => kafka.waitFor(() => leaderOf(one), { timeoutMs: 60_000 })));
      const request = { replicaId: -1, topics: [{ name: 'new', partitions: [{ partitionIndex: 0, timestamp: -1 }] }] };
      const answer = await clients[(leaderIds[0] ?? 0) - 1]?.call('listOffsets', request, 6, 'app');
      expect(answer?.topics[0]?.partitions[0]?.errorCode).to.equal(ErrorCode.NOT_LEADER_OR_FOLLOWER);
      const race =
        /app asked for the offsets of new-0 \d+ ms after the partition appeared in the metadata, which failed with NOT_LEADER/;
      expect((await report()).split('\n')[1]).to.match(race);
      expect(await report()).to.include('Risks for production:\n  new: created with one replica');
      expect((await kafka.explain({ topic: 'new' })).causes[0]?.cause).to.match(race);
      expect(JSON.stringify(await control.ask('GET', 'requests?api=ListOffsets&clientId=app'))).to.match(race);
      expect(JSON.stringify(await control.ask('GET', 'broker'))).to.include('"worstCase":true');
    });
  });

describe('The text of a report', () => {
  it('escapes the control characters of a client id', () => {
    const clientId = 'a\x1b\nb';
    const harm = createHarm({ timeMs: 0 }, { kind: 'gave-up', isCertain: true, cause: clientId, remedy: '', evidence: '' });
    const { text } = mergeReportParts([{ harms: [harm], errors: [{ timeMs: 0, text: clientId }], reset: clientId }]);
    expect(text).to.not.include('\x1b');
    expect(text.split('a\\x1b\\nb')).to.have.length(3);
  });
});
