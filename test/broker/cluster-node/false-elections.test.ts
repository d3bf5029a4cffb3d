/** Requests about elections from a node that is not a voter. */
import { expect } from 'chai';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { CLUSTER_METADATA_TOPIC } from '../../../src/wire/topic-name.ts';
import { COMBINED, found, VotingCluster } from '../../support/voting-cluster.ts';

const STRANGER = 99;
const MAX_EPOCH = 2 ** 31 - 1;

const about = <Partition>(partition: Partition) => ({
  clusterId: null,
  topics: [{ topicName: CLUSTER_METADATA_TOPIC, partitions: [{ partitionIndex: 0, ...partition }] }],
});

describe('Requests about an election that did not take place', () => {
  let cluster: VotingCluster;
  afterEach(() => cluster.end());

  it('leave the only voter in its epoch, and its broker in service', async () => {
    cluster = await VotingCluster.of({ roles: { 1: 'broker,controller' } });
    await cluster.start(1);
    const epochNow = () => cluster.running.get(1)?.services.controller.leaderEpoch ?? -1;
    const epoch = epochNow();
    for (const leaderEpoch of [epoch + 1, epoch, MAX_EPOCH]) {
      const candidate = {
        replicaEpoch: leaderEpoch,
        replicaId: STRANGER,
        lastOffsetEpoch: epoch,
        lastOffset: 1000,
        preVote: true,
      };
      const { topics } = await cluster.ask('controller', 1, 'vote', about(candidate), 2);
      expect(topics[0]?.partitions[0]).to.include({ voteGranted: false, leaderId: 1, leaderEpoch: epoch });
      const leader = about({ leaderId: STRANGER, leaderEpoch });
      await cluster.ask('controller', 1, 'beginQuorumEpoch', leader, 0);
      await cluster.ask('controller', 1, 'endQuorumEpoch', leader, 0);
    }
    expect(epochNow()).to.equal(epoch);
    expect(await cluster.createTopic('orders', 1, 1)).to.equal(ErrorCode.NONE);
  });

  it('stop a follower that learns of a second leader in its epoch, with the reason in its log', async () => {
    cluster = await VotingCluster.of({ roles: COMBINED });
    await cluster.start(...cluster.ids);
    const follower = ((await cluster.leader()) % 3) + 1;
    const isReported = (): boolean => cluster.warnings.some((line) => line.startsWith(`${follower}: fatal`));
    await found(async () => {
      const leaderEpoch = cluster.running.get(follower)?.services.controller.leaderEpoch ?? -1;
      await cluster.ask('controller', follower, 'beginQuorumEpoch', about({ leaderId: STRANGER, leaderEpoch }), 0);
      return isReported();
    });
    const logged = /^\d: this node can no longer follow the metadata log: nodes \d and 99 have both been the quorum's leader/;
    expect(cluster.warnings.filter((line) => logged.test(line))).to.have.length(1);
  });
});
