/**
 * A single broker grows into a cluster. It is restarted with a controller listener, so that other brokers can join and take over
 * its partitions.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import type { PartitionImage } from '../../../src/machine/metadata/topic-image.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { buildBatch } from '../../../src/wire/record-batch-builder.ts';
import { SmallCluster } from '../../support/small-cluster.ts';

const silent = { error: () => undefined, warn: () => undefined, info: () => undefined, debug: () => undefined };

const partitionsAt = (broker: Broker | undefined): PartitionImage[] =>
  [...(broker?.services.image.topicsByName.values() ?? [])].flatMap(({ partitions }) => [...partitions.values()]);

/** Returns all committed batches of a broker, by partition. */
async function logsOf(broker: Broker | undefined): Promise<Record<string, string>> {
  const logs: Record<string, string> = {};
  for (const { name, log } of broker?.services.partitions.listAll() ?? []) {
    const { records } = await log.read(log.logStartOffset, {
      maxBytes: 1_000_000,
      minOneBatch: true,
      readBound: 'highWatermark',
    });
    logs[name] = `${log.highWatermark} ${records.toString('hex')}`;
  }
  return logs;
}

describe('A broker on data of the first release, with a controller listener', () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'blumfeld-grown-'));
  let cluster: SmallCluster;

  before(async () => {
    execFileSync('tar', ['xzf', 'test/fixtures/released.tar.gz', '-C', dataDir]);
    cluster = await SmallCluster.around(dataDir);
    await Promise.all([cluster.join(2), cluster.join(3)]);
  });
  after(async () => {
    await cluster.stop();
    rmSync(dataDir, { recursive: true, force: true });
  });

  async function produce(brokerId: number, value: string): Promise<number | undefined> {
    const records = buildBatch({
      baseOffset: 0,
      partitionLeaderEpoch: -1,
      records: [{ key: null, value: Buffer.from(value), timestamp: 1 }],
    });
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records }] }];
    const { responses } = await cluster.ask(brokerId, 'produce', { acks: -1, timeoutMs: 5000, topicData }, 9);
    return responses[0]?.partitionResponses[0]?.errorCode;
  }

  it('replicates every record to two more brokers, which continue while it is down and accept it when it returns', async () => {
    const before = await logsOf(cluster.brokers.get(1));
    const topics = [...cluster.controller.services.image.topicsByName.values()].map(({ name, partitions }) => ({
      name,
      partitions: [...partitions.keys()].map((partitionIndex) => ({ partitionIndex, replicas: [2, 3, 1] })),
    }));
    const { responses } = await cluster.ask(1, 'alterPartitionReassignments', { topics, timeoutMs: 5000 }, 0);
    const errors = responses.flatMap(({ partitions }) => partitions.map(({ errorCode }) => errorCode));
    expect(new Set(errors)).to.deep.equal(new Set([ErrorCode.NONE]));
    await cluster.until(() => partitionsAt(cluster.controller).every(({ isr }) => isr.length === 3));

    await cluster.controller.stop();
    for (const id of [2, 3]) {
      expect(partitionsAt(cluster.brokers.get(id)).map(({ leader }) => leader)).to.deep.equal(errors.map(() => 2));
      expect(await logsOf(cluster.brokers.get(id)), `broker ${id}`).to.deep.equal(before);
    }
    const wanted = { groups: [{ groupId: 'readers', topics: [{ name: 'orders', partitionIndexes: [0] }] }] };
    const { groups } = await cluster.ask(2, 'offsetFetch', wanted, 8);
    expect(groups[0]?.topics[0]?.partitions[0]?.committedOffset).to.equal(7n);
    expect(await produce(2, 'without the controller')).to.equal(ErrorCode.NONE);

    await cluster.restartCombined();
    await cluster.until(() => partitionsAt(cluster.controller).every(({ isr }) => isr.length === 3));
    expect(await produce(2, 'with it')).to.equal(ErrorCode.NONE);
    const first = cluster.brokers.get(1);
    const second = cluster.brokers.get(2);
    const endOf = (broker: Broker | undefined) => broker?.services.partitions.find('orders', 0)?.log.logEndOffset;
    expect(endOf(first)).to.equal(endOf(second));
  });
});

describe('A combined controller and broker', () => {
  it('can continue as a dedicated controller once its partitions have moved', async () => {
    const dataDir = mkdtempSync(join(tmpdir(), 'blumfeld-alone-'));
    const cluster = await SmallCluster.around(dataDir);
    const createTopic = (node: number, name: string, brokerId: number) => {
      const assignments = [{ partitionIndex: 0, brokerIds: [brokerId] }];
      const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs: [] }];
      return cluster.ask(node, 'createTopics', { topics, timeoutMs: 5000 }, 7);
    };
    await createTopic(1, 'orders', 1);
    const { image } = (await cluster.join(2)).services;
    const partitions = [{ partitionIndex: 0, replicas: [2] }];
    await cluster.ask(1, 'alterPartitionReassignments', { timeoutMs: 5000, topics: [{ name: 'orders', partitions }] }, 0);
    await cluster.until(() => image.partition('orders', 0)?.replicas.join() === '2');
    const [endpoint] = image.controllers.get(1)?.endpoints ?? [];
    await cluster.controller.stop();
    const settings = {
      'process.roles': 'controller',
      'node.id': '1',
      listeners: `CONTROLLER://${endpoint?.host}:${endpoint?.port}`,
      'controller.listener.names': 'CONTROLLER',
    };
    const alone = await Broker.start({ log: silent, dataDir, settings });
    await cluster.ask(2, 'unregisterBroker', { brokerId: 1 }, 0);
    const created = await createTopic(2, 'returns', 2);
    await cluster.until(() => image.partition('returns', 0)?.leader === 2);
    expect([created.topics[0]?.errorCode, image.partition('orders', 0)?.leader, [...image.brokers.keys()]]).to.deep.equal([
      0,
      2,
      [2],
    ]);
    cluster.controller = alone;
    await cluster.stop();
    rmSync(dataDir, { recursive: true });
  });
});
