/**
 * The failure of a broker's log directory: other brokers become leaders of its partitions, and the broker keeps serving its other
 * partitions (KIP-858).
 */
import { expect } from 'chai';
import type { PartitionImage } from '../../src/machine/metadata/topic-image.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { StorageFailure } from '../../src/world/files.ts';
import { NodeClock } from '../../src/world/node/node-clock.ts';
import { FakeFiles } from '../sim/fake-files.ts';
import { batchOf } from '../support/small-broker.ts';
import { CONTROLLER_ID, SmallCluster } from '../support/small-cluster.ts';

const PARTITIONS = [0, 1, 2, 3];

describe("The failure of a broker's only log directory", () => {
  it('stops the broker, and leaves no timer behind that would keep the process alive', async () => {
    const cluster = await SmallCluster.start(0);
    let hasFailed = false;
    const files = new FakeFiles(() => Date.now(), {
      beforeOperation: (operation, path) => {
        if (hasFailed && operation !== 'read') throw new StorageFailure(operation, path, 'ENOSPC');
      },
    });
    const clock = new NodeClock();
    let fatal: Error | undefined;
    const broker = await cluster.join(1, { 'log.dirs': '/one' }, undefined, { files, clock }, undefined, (reason) => {
      fatal = reason;
    });
    hasFailed = true;
    const topic = { name: 'orders', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
    await cluster.ask(CONTROLLER_ID, 'createTopics', { topics: [topic], timeoutMs: 5000 }, 7);
    await cluster.until(() => fatal !== undefined);
    expect(fatal).to.be.instanceOf(StorageFailure);
    await broker.stop();
    await cluster.stop();
    expect([...clock.timers]).to.deep.equal([]);
  });
});

describe('The failure of one of several log directories', () => {
  let cluster: SmallCluster;
  let hasFailed = false;

  before(async () => {
    cluster = await SmallCluster.start(1);
    const files = new FakeFiles(() => Date.now(), {
      beforeOperation: (operation, path) => {
        if (hasFailed && path.startsWith('/two')) throw new StorageFailure(operation, path, 'EIO');
      },
    });
    await cluster.join(2, { 'log.dirs': '/one,/two' }, undefined, { files });
  });
  after(() => cluster.stop());

  const partition = (index: number): PartitionImage | undefined => cluster.controller.services.image.partition('orders', index);

  async function produce(brokerId: number, index: number): Promise<number | undefined> {
    const topicData = [{ name: 'orders', partitionData: [{ index, records: batchOf(['a']) }] }];
    const { responses } = await cluster.ask(brokerId, 'produce', { acks: -1, timeoutMs: 5000, topicData }, 9);
    return responses[0]?.partitionResponses[0]?.errorCode;
  }

  it('removes its replicas from the ISRs, and makes other brokers leaders', async () => {
    const assignments = PARTITIONS.map((partitionIndex) => ({ partitionIndex, brokerIds: [2, 1] }));
    const topic = { name: 'orders', numPartitions: -1, replicationFactor: -1, assignments, configs: [] };
    await cluster.ask(1, 'createTopics', { topics: [topic], timeoutMs: 5000 }, 7);
    await cluster.until(() =>
      PARTITIONS.every((index) => cluster.brokers.get(2)?.services.partitions.find('orders', index) !== undefined),
    );
    const directories = cluster.brokers.get(2)?.services.logDirectories ?? [];
    const second = directories.find(({ path }) => path === '/two');
    const inSecond = PARTITIONS.filter((index) => second?.get('orders', index) !== undefined);
    expect(inSecond.length, 'partitions in each directory').to.equal(2);
    for (const index of PARTITIONS) expect(await produce(2, index)).to.equal(ErrorCode.NONE);

    hasFailed = true;
    expect(await produce(2, inSecond[0] ?? -1)).to.equal(ErrorCode.KAFKA_STORAGE_ERROR);
    await cluster.until(() => inSecond.every((index) => partition(index)?.leader === 1));
    for (const index of PARTITIONS) {
      const leader = inSecond.includes(index) ? 1 : 2;
      expect(partition(index)?.leader).to.equal(leader);
      expect(partition(index)?.isr).to.have.members(leader === 1 ? [1] : [1, 2]);
      await cluster.until(() => cluster.brokers.get(leader)?.services.partitions.find('orders', index)?.isLeader === true);
      expect(await produce(leader, index)).to.equal(ErrorCode.NONE);
    }
  });
});
