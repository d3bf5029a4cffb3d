/** The only voter is also a broker, and loses its disk. The operator follows the messages. */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { found, type Variables, VotingCluster } from '../../support/voting-cluster.ts';

const VALUES = ['a', 'b', 'c'];
const PARTITIONS = [0, 1, 2];

describe('A cluster whose only voter was the last leader, and has lost its disk', () => {
  let cluster: VotingCluster;
  let ofVoter: Variables;

  const endOffsetsAt = (id: number) =>
    PARTITIONS.map((index) => cluster.running.get(id)?.services.partitions.find('orders', index)?.log.logEndOffset);
  const isEverywhere = () => cluster.ids.flatMap(endOffsetsAt).every((offset) => offset === VALUES.length);

  beforeEach(async () => {
    ofVoter = {};
    cluster = await VotingCluster.of({
      roles: { 1: 'broker,controller', 2: 'broker', 3: 'broker' },
      variables: (id, all) => (id === 1 ? ofVoter : { KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: all.controllerAddress(1) }),
    });
    await cluster.start(...cluster.ids);
    await cluster.createTopic('orders', PARTITIONS.length, 3);
    for (const index of PARTITIONS) for (const value of VALUES) await cluster.produce('orders', index, value);
    await found(isEverywhere);
    for (const id of [2, 3, 1]) await cluster.stop(id);
  });
  afterEach(() => cluster.end());

  async function startVoterEmpty(): Promise<void> {
    rmSync(cluster.dataDir(1), { recursive: true });
    await cluster.start(1);
  }

  it('keeps the records, even if the directory with the former id stays in log.dirs', async () => {
    await startVoterEmpty();
    const message = await cluster.start(3).then(() => 'started', String);
    const [, clusterId = '', line = ''] = /CLUSTER_ID=(\S+)\. .* set (directory.id=\S+)/.exec(message) ?? expect.fail(message);
    await cluster.stop(1);
    ofVoter = { CLUSTER_ID: clusterId };
    await startVoterEmpty();
    await cluster.stop(1);
    const metadataOf = (id: number) => `${cluster.dataDir(id)}/__cluster_metadata-0`;
    rmSync(metadataOf(1), { recursive: true });
    cpSync(metadataOf(3), metadataOf(1), { recursive: true });
    const identity = `${cluster.dataDir(1)}/meta.properties`;
    writeFileSync(identity, readFileSync(identity, 'utf8').replace(/directory.id=.*/, line));

    await cluster.start(1);
    await cluster.start(2, 3);
    await cluster.ask('broker', 1, 'electLeaders', { electionType: 1, topicPartitions: null, timeoutMs: 30_000 }, 2);
    for (const index of PARTITIONS) expect(await cluster.values('orders', index)).to.deep.equal(VALUES);
    await found(isEverywhere);
  });
});
