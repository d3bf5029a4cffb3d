/** ElectLeaders: a partition with a leader needs no election. Other partitions get a leader if an eligible replica is online. */
import { expect } from 'chai';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { balanceLeaders, electUncleanLeaders } from '../../../src/machine/metadata/leader-elections.ts';
import { Cluster } from './cluster.ts';

const PREFERRED = 0;
const UNCLEAN = 1;

interface Wanted {
  readonly topic: string;
  readonly partitions: readonly number[];
}

function elect(cluster: Cluster, electionType: number, wanted: readonly Wanted[] | null) {
  const topicPartitions = wanted?.map(({ topic, partitions }) => ({ topic, partitions: [...partitions] })) ?? null;
  const { errorCode, replicaElectionResults } = cluster.perform('electLeaders', { electionType, topicPartitions, timeoutMs: 0 });
  const results = replicaElectionResults.map(({ topic, partitionResult }) => [
    topic,
    partitionResult.map((one) => [one.partitionId, one.errorCode, one.errorMessage]),
  ]);
  return { errorCode, results };
}

/** Partition a-0 has replicas on brokers 1 and 2, partition b-0 only on broker 2. Broker 2 is fenced. */
function withoutBroker2(o: { readonly unclean: boolean } = { unclean: false }): Cluster {
  const cluster = new Cluster({ brokers: [1, 2], elr: false });
  cluster.create('a', { assignments: { 0: [2, 1] } });
  cluster.create('b', { assignments: { 0: [2] }, configs: { 'unclean.leader.election.enable': String(o.unclean) } });
  cluster.perform('fenceBroker', { brokerId: 2 });
  return cluster;
}

const NOT_NEEDED = [ErrorCode.ELECTION_NOT_NEEDED, 'Leader election not needed for topic partition.'];

describe('leader elections', () => {
  for (const type of [PREFERRED, UNCLEAN]) {
    it(`are not needed if the partition has a leader, with election type ${type}`, () => {
      const cluster = new Cluster();
      cluster.create('a', { partitions: 2 });
      const { errorCode, results } = elect(cluster, type, [{ topic: 'a', partitions: [1, 0] }]);
      const answers = [1, 0].map((index) => [index, ...NOT_NEEDED]);
      expect([errorCode, results]).to.deep.equal([ErrorCode.NONE, [['a', answers]]]);
      expect(cluster.records).to.deep.equal([]);
    });
  }

  it('report unknown topics and partitions', () => {
    const cluster = new Cluster();
    cluster.create('a');
    const wanted = [
      { topic: 'a', partitions: [5] },
      { topic: 'nope', partitions: [0] },
    ];
    expect(elect(cluster, PREFERRED, wanted).results).to.deep.equal([
      ['a', [[5, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, 'No such partition as a-5']]],
      ['nope', [[0, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, 'No such topic as nope']]],
    ]);
  });

  it('return every topic if the request names none, but only the partitions that needed a leader', () => {
    const cluster = withoutBroker2();
    const gone = [0, ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE, 'The preferred leader was not available.'];
    expect(elect(cluster, PREFERRED, null).results).to.deep.equal([
      ['a', [gone]],
      ['b', [gone]],
    ]);
    const none = [0, ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE, 'Eligible topic partition leaders are not available.'];
    expect(elect(cluster, UNCLEAN, null).results).to.deep.equal([
      ['a', []],
      ['b', [none]],
    ]);
  });

  it('elect an unclean leader on request, even if the topic does not allow it', () => {
    const cluster = new Cluster({ brokers: [1, 2], elr: false });
    cluster.create('a', { assignments: { 0: [2, 1] } });
    cluster.perform('fenceBroker', { brokerId: 1 });
    cluster.perform('fenceBroker', { brokerId: 2 });
    cluster.perform('unfenceBroker', { brokerId: 1 });
    expect(cluster.image.partition('a', 0)).to.deep.include({ leader: -1, isr: [2] });
    expect(elect(cluster, PREFERRED, [{ topic: 'a', partitions: [0] }]).results[0]?.[1]).to.deep.equal([
      [0, ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE, 'The preferred leader was not available.'],
    ]);
    expect(elect(cluster, UNCLEAN, [{ topic: 'a', partitions: [0] }]).results).to.deep.equal([['a', [[0, 0, null]]]]);
    expect(cluster.image.partition('a', 0)).to.deep.include({ leader: 1, isr: [1], recovering: true });
  });

  it('return an error for each partition if the election type is unknown', () => {
    const cluster = new Cluster();
    const refused = [0, ErrorCode.INVALID_REQUEST, 'Unknown election type 7'];
    expect(elect(cluster, 7, [{ topic: 'a', partitions: [0] }])).to.deep.equal({
      errorCode: ErrorCode.INVALID_REQUEST,
      results: [['a', [refused]]],
    });
    expect(elect(cluster, 7, null)).to.deep.equal({ errorCode: ErrorCode.INVALID_REQUEST, results: [] });
    expect(elect(cluster, 7, [])).to.deep.equal({ errorCode: ErrorCode.NONE, results: [] });
  });
});

describe('periodic elections', () => {
  it('return leadership to the preferred replica once it is in sync', () => {
    const cluster = withoutBroker2();
    cluster.perform('unfenceBroker', { brokerId: 2 });
    expect(cluster.perform('balanceLeaders', null).electedCount).to.equal(0);
    cluster.setPartition('a', { isr: [1, 2] });
    expect(cluster.perform('balanceLeaders', null).electedCount).to.equal(1);
    expect(cluster.image.partition('a', 0)?.leader).to.equal(2);
  });

  it('elect a live replica as unclean leader once the topic allows it', () => {
    const cluster = withoutBroker2({ unclean: true });
    cluster.setPartition('a', { leader: -1, isr: [2] });
    expect(cluster.perform('electUncleanLeaders', null).electedCount).to.equal(0);
    cluster.alter(2, 'a', [['unclean.leader.election.enable', 0, 'true']]);
    expect(cluster.perform('electUncleanLeaders', null).electedCount).to.equal(1);
    expect(cluster.image.partition('a', 0)).to.include({ leader: 1, recovering: true });
  });

  it('change at most 1,000 partitions at a time', () => {
    const cluster = new Cluster();
    cluster.create('a', { partitions: 1001, configs: { 'unclean.leader.election.enable': 'true' } });
    const topicId = cluster.image.topicsByName.get('a')?.id ?? '';
    cluster.apply(
      Array.from({ length: 1001 }, (_, partitionId) => ({
        kind: 'PartitionChangeRecord',
        value: { topicId, partitionId, leader: -1 },
      })),
    );
    for (const operation of [balanceLeaders, electUncleanLeaders])
      expect(operation(null, cluster.around()).records.length).to.equal(1000);
  });

  it('leave a partition alone whose preferred replica leads', () => {
    const cluster = new Cluster({ brokers: [1, 2] });
    cluster.create('a', { assignments: { 0: [1, 2] }, configs: { 'unclean.leader.election.enable': 'true' } });
    // Any change would clear this ELR, since the ISR is large enough.
    cluster.setPartition('a', { isr: [1], elr: [2] });
    for (const operation of [balanceLeaders, electUncleanLeaders])
      expect(operation(null, cluster.around()).records).to.deep.equal([]);
  });
});
