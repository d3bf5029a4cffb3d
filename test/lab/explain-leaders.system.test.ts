/** The advice for a partition without a leader depends on which brokers run. */
import { expect } from 'chai';
import { runClient } from '../support/client-command.ts';
import { found, VotingCluster } from '../support/voting-cluster.ts';

describe('explain, for the only replica of a partition after a move', () => {
  let cluster: VotingCluster;
  afterEach(() => cluster.end());

  it('names its stopped broker, and then the election that brings the records back', async () => {
    cluster = await VotingCluster.of({ roles: { 1: 'broker', 2: 'broker', 100: 'controller' } });
    await cluster.start(...cluster.ids);
    // With this minimum, the former replica stays eligible, which prevents the election of the last leader.
    const configs = [{ name: 'min.insync.replicas', value: '2' }];
    const topic = { name: 'orders', numPartitions: 1, replicationFactor: 1, assignments: [], configs };
    await cluster.ask('broker', 1, 'createTopics', { topics: [topic], timeoutMs: 30_000 }, 7);
    await cluster.produce('orders', 0, 'a');

    const getLeader = () => cluster.running.get(100)?.services.image.partition('orders', 0)?.leader ?? -1;
    const oldBrokerId = getLeader();
    const newBrokerId = 3 - oldBrokerId;
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, replicas: [newBrokerId] }] }];
    await cluster.ask('broker', oldBrokerId, 'alterPartitionReassignments', { timeoutMs: 30_000, topics }, 0);
    await found(() => getLeader() === newBrokerId);

    const server = `127.0.0.1:${cluster.port('broker', oldBrokerId)}`;
    const explain = async () => String((await runClient(server, ['explain', 'topic', 'orders'])).stdout);
    await cluster.kill(newBrokerId);
    await cluster.everywhere(({ brokers }) => brokers.get(newBrokerId)?.fenced === true);
    expect(await explain()).to.include(`Start broker ${newBrokerId}`);

    await cluster.start(newBrokerId);
    await cluster.everywhere(({ brokers }) => brokers.get(newBrokerId)?.fenced === false);
    const text = await explain();
    expect(text).not.to.include('Start broker');

    const [, command = ''] = /`blumfeld (kafka-leader-election .+?)`/.exec(text) ?? [];
    expect((await runClient(server, command.split(' '))).code, text).to.equal(0);
    expect(await cluster.values('orders', 0)).to.deep.equal(['a']);
  });
});
