/** A broker's requests to the controller while the quorum changes its leader. */
import { expect } from 'chai';
import type { RemoteController } from '../../../src/host/metadata/remote-controller.ts';
import { QuorumNetwork } from '../../../src/host/quorum/quorum-network.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { COMBINED, VotingCluster } from '../../support/voting-cluster.ts';

describe("a broker's own request", () => {
  let cluster: VotingCluster;
  before(async () => {
    cluster = await VotingCluster.of({ roles: COMBINED });
    await cluster.start(...cluster.ids);
  });
  after(() => cluster.end());

  it('goes to the next leader if the controller is no longer active', async () => {
    const laboratory = await cluster.running.get(1)?.laboratory;
    const leader = cluster.running.get(await cluster.leader())?.services.controller as RemoteController;
    QuorumNetwork.getOrCreate(leader.metadata.quorum).handleInput({ kind: 'resign', isStopping: false });
    const topics = [{ name: 'orders', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
    const answer = await laboratory?.ask('createTopics', { topics, timeoutMs: 10_000 });
    expect(answer?.topics[0]?.errorCode).to.equal(ErrorCode.NONE);
  });
});
