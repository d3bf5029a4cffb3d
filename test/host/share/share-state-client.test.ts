/** The state of share groups in a cluster with several share coordinators. */
import { expect } from 'chai';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { SmallCluster } from '../../support/small-cluster.ts';

const PARTITIONS = 8;

describe('The state of share groups in a cluster', () => {
  let cluster: SmallCluster;
  let topicId: string;

  before(async () => {
    const settings = {
      'share.coordinator.state.topic.num.partitions': '4',
      'share.coordinator.state.topic.replication.factor': '2',
      'share.coordinator.state.topic.min.isr': '1',
    };
    cluster = await SmallCluster.start(2, settings);
    const topic = { name: 'orders', numPartitions: PARTITIONS, replicationFactor: 2, assignments: [], configs: [] };
    const created = await cluster.ask(1, 'createTopics', { topics: [topic], timeoutMs: 5000 }, 7);
    topicId = created.topics[0]?.topicId ?? '';
  });
  after(() => cluster.stop());

  const stateAt = async (brokerId: number) => {
    const broker = cluster.brokers.get(brokerId);
    if (broker === undefined) throw new Error(`there is no broker ${brokerId}`);
    await cluster.until(() => broker.services.image.topicsById.has(topicId));
    return broker.services.shareState();
  };
  const all = <P extends object>(more: P) =>
    [{ topicId, partitions: Array.from({ length: PARTITIONS }, (_unused, partition) => ({ partition, ...more })) }] as const;
  const errorsOf = (answer: { results: readonly { partitions: readonly { errorCode: number }[] }[] }) =>
    answer.results.flatMap(({ partitions }) => partitions.map(({ errorCode }) => errorCode));
  const NO_ERRORS = Array.from({ length: PARTITIONS }, () => ErrorCode.NONE);

  it('is the same on every broker, even after a coordinator has stopped', async () => {
    const one = await stateAt(1);
    const two = await stateAt(2);
    const started = await one.initialize({ groupId: 'g', topics: all({ stateEpoch: 0, startOffset: 1 }) });
    expect(errorsOf(started)).to.deep.equal(NO_ERRORS);
    const leaders = new Set(
      [0, 1, 2, 3].map((index) => cluster.controller.services.image.partition('__share_group_state', index)?.leader),
    );
    expect([...leaders]).to.have.members([1, 2]);
    const stateBatches = [{ firstOffset: 3, lastOffset: 4, deliveryState: 2, deliveryCount: 1 }];
    const change = { stateEpoch: 0, leaderEpoch: 0, startOffset: 2, deliveryCompleteCount: 2, stateBatches };
    expect(errorsOf(await two.write({ groupId: 'g', topics: all(change) }))).to.deep.equal(NO_ERRORS);
    await cluster.brokers.get(2)?.stop();
    cluster.brokers.delete(2);
    const read = await one.read({ groupId: 'g', topics: all({ leaderEpoch: 1 }) });
    expect(errorsOf(read)).to.deep.equal(NO_ERRORS);
    for (const { startOffset, stateBatches: batches } of read.results[0]?.partitions ?? []) {
      expect(startOffset).to.equal(2n);
      expect(batches).to.deep.equal([{ firstOffset: 3n, lastOffset: 4n, deliveryState: 2, deliveryCount: 1 }]);
    }
  });
});
