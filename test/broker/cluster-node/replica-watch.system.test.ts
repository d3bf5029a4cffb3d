/** Warnings about partitions without enough replicas. */
import { expect } from 'chai';
import { Cluster } from '../../../src/library/cluster.ts';
import type { Logger } from '../../../src/server/logger.ts';
import { startLoggingReplicaHealth } from '../../../src/broker/cluster-node/replica-watch.ts';
import { Settings } from '../../../src/broker/settings/settings.ts';
import type { MetadataListener } from '../../../src/host/metadata/controller.ts';
import { buildBatch } from '../../../src/wire/record-batch-builder.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';
import { address, PlainClient } from '../../support/plain-client.ts';
import { Cluster as Controlled } from '../../machine/metadata/cluster.ts';

describe('A broker that is still fenced', () => {
  it('does not warn of partitions that it will lead itself', async () => {
    const clock = new VirtualClock();
    const controller = new Controlled();
    controller.create('orders', { partitions: 2, replicationFactor: 1 });
    const said: string[] = [];
    const take = (sentence: string): void => void said.push(sentence);
    let tell: MetadataListener = () => undefined;
    const end = startLoggingReplicaHealth({
      clock,
      metadata: { image: controller.image, nodeId: 1, onChange: (listener) => void (tell = listener) },
      configs: new Settings([]),
      log: { error: take, warn: take, info: take, debug: take },
    });
    for (const operation of ['fenceBroker', 'unfenceBroker'] as const) {
      controller.perform(operation, { brokerId: 1 });
      await tell(controller.changes);
      await clock.advance(5000);
    }
    expect(said).to.deep.equal([]);
    end();
    controller.perform('fenceBroker', { brokerId: 1 });
    await tell(controller.changes);
    expect(clock.nextAt()).to.equal(undefined);
  });
});

describe('Topics of groups and transactions with one replica', () => {
  for (const topic of ['__consumer_offsets', '__transaction_state', '__share_group_state']) {
    it(`cause one warning for ${topic} when the third broker joins, and one at each start`, async () => {
      const controller = new Controlled();
      for (const name of [topic, 'orders']) controller.create(name, { partitions: 2, replicationFactor: 1 });
      const said: string[] = [];
      const take = (sentence: string): void => void said.push(sentence);
      let tell: MetadataListener = () => undefined;
      const watch = () =>
        startLoggingReplicaHealth({
          clock: new VirtualClock(),
          metadata: { image: controller.image, nodeId: 1, onChange: (listener) => void (tell = listener) },
          configs: new Settings([]),
          log: { error: take, warn: take, info: take, debug: take },
        });
      watch();
      const counts: number[] = [];
      for (const brokerId of [2, 3, 4]) {
        controller.register(brokerId, -1);
        controller.perform('unfenceBroker', { brokerId });
        await tell(controller.changes);
        counts.push(said.length);
      }
      watch();
      expect([...counts, said.length]).to.deep.equal([0, 1, 1, 2]);
      expect(said[0]).to.match(new RegExp(`^${topic} has partitions with one replica.*kafka-reassign-partitions`));
    });
  }
});

/** Appends a record to a partition of `orders` that the broker leads. */
async function write(node: Cluster['brokers'][number] | undefined): Promise<void> {
  if (node === undefined) throw new Error('there is no such broker');
  const client = new PlainClient(address(node.bootstrapServers));
  const index = [0, 1, 2, 3, 4, 5].find((one) => node.services.partitions.find('orders', one)?.isLeader) ?? -1;
  const records = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: [{ key: null, value: null, timestamp: 0 }] });
  const topicData = [{ name: 'orders', partitionData: [{ index, records }] }];
  const { responses } = await client.call('produce', { acks: 1, timeoutMs: 1000, topicData }, 9, 'test');
  client.close();
  expect(responses[0]?.partitionResponses[0]?.errorCode).to.equal(0);
}

describe('A cluster in which a broker fails', function () {
  this.timeout(60_000);

  it('logs which partitions lack replicas, and when these partitions have recovered', async () => {
    const said: string[] = [];
    const take = (sentence: string): void => void said.push(sentence);
    const log: Logger = { error: take, warn: take, info: () => undefined, debug: () => undefined };
    const heard = async (pattern: RegExp): Promise<void> => {
      for (let turn = 0; turn < 60 && !said.some((sentence) => pattern.test(sentence)); turn++) await cluster.time.advance(500);
      expect(said.join('\n')).to.match(pattern);
    };
    const topics = { orders: { partitions: 6, replicas: 3, configs: { 'min.insync.replicas': '3' } } };
    const cluster = await Cluster.start({
      brokers: 3,
      topics,
      clock: 'virtual',
      log,
      settings: { 'replica.lag.time.max.ms': '5000' },
    });
    try {
      await cluster.time.advance(2000);
      expect(said.join('\n')).not.to.match(/sync/);
      await cluster.brokers[1]?.kill();
      await heard(/partitions \(orders-.*; missing: broker 2\) with out-of-sync replicas/);
      await heard(/partitions \(orders-.*; missing: broker 2\) with fewer in-sync replicas than min\.insync\.replicas/);
      await cluster.brokers[1]?.restart();
      await heard(/every replica of the partitions that this broker leads is in sync again/);
      await heard(/has min\.insync\.replicas again/);
      await Promise.all([cluster.controller.kill(), cluster.brokers[1]?.kill()]);
      await write(cluster.brokers[0]);
      await heard(/acks=all wait for failed replicas: .*\(orders-.*; missing: broker 2\); only a controller can/);
      await Promise.all([cluster.controller.restart(), cluster.brokers[1]?.restart()]);
    } finally {
      await cluster.stop();
    }
  });
});
