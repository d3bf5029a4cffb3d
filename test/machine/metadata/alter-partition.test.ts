/** A leader reports its ISR: which reports the controller accepts, and which errors it returns for the others. */
import { expect } from 'chai';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import type { AlterPartitionResponsePartitionDataDraft } from '../../../src/wire/generated/alter-partition.ts';
import { Cluster } from './cluster.ts';

/** Partition t-0 on brokers 1, 2 and 3, led by 1. */
function three(o: { readonly elr?: boolean; readonly configs?: Record<string, string> } = {}): Cluster {
  const cluster = new Cluster({ brokers: [1, 2, 3], elr: o.elr ?? true });
  cluster.create('t', { assignments: { 0: [1, 2, 3] }, configs: o.configs ?? { 'min.insync.replicas': '2' } });
  return cluster;
}

const partitionOf = (cluster: Cluster) => {
  const partition = cluster.image.partition('t', 0);
  if (partition === undefined) throw new Error('no partition t-0');
  return partition;
};

interface Reported {
  readonly from?: number;
  readonly brokerEpoch?: number;
  readonly leaderEpoch?: number;
  readonly partitionEpoch?: number;
  readonly recovering?: boolean;
  /** Broker epochs of ISR members. The controller does not check the epoch of a member that is missing here. */
  readonly epochs?: Readonly<Record<number, number>>;
}

function report(cluster: Cluster, isr: readonly number[], o: Reported = {}): AlterPartitionResponsePartitionDataDraft {
  const { leaderEpoch, partitionEpoch } = partitionOf(cluster);
  const brokerId = o.from ?? 1;
  const answer = cluster.perform('alterPartition', {
    brokerId,
    brokerEpoch: BigInt(o.brokerEpoch ?? cluster.image.brokers.get(brokerId)?.epoch ?? -1),
    topics: [
      {
        topicId: cluster.image.topicsByName.get('t')?.id ?? '',
        partitions: [
          {
            partitionIndex: 0,
            leaderEpoch: o.leaderEpoch ?? leaderEpoch,
            partitionEpoch: o.partitionEpoch ?? partitionEpoch,
            newIsr: [],
            newIsrWithEpochs: isr.map((member) => ({ brokerId: member, brokerEpoch: BigInt(o.epochs?.[member] ?? -1) })),
            leaderRecoveryState: o.recovering === true ? 1 : 0,
          },
        ],
      },
    ],
  });
  const [partition] = answer.topics?.[0]?.partitions ?? [];
  return (
    partition ?? { partitionIndex: -1, errorCode: answer.errorCode, leaderId: -1, leaderEpoch: -1, isr: [], partitionEpoch: -1 }
  );
}

describe('AlterPartition', () => {
  it('shrinks and expands the ISR, and raises only the partition epoch', () => {
    const cluster = three();
    const { leaderEpoch, partitionEpoch } = partitionOf(cluster);
    expect(report(cluster, [1, 2])).to.deep.equal({
      partitionIndex: 0,
      errorCode: ErrorCode.NONE,
      leaderId: 1,
      leaderEpoch,
      isr: [1, 2],
      leaderRecoveryState: 0,
      partitionEpoch: partitionEpoch + 1,
    });
    expect(partitionOf(cluster)).to.deep.include({ isr: [1, 2], elr: [], leaderEpoch, partitionEpoch: partitionEpoch + 1 });
    expect(report(cluster, [1, 2, 3]).errorCode).to.equal(ErrorCode.NONE);
    expect(partitionOf(cluster).isr).to.deep.equal([1, 2, 3]);
  });

  it('keeps removed replicas eligible while the ISR is smaller than min.insync.replicas', () => {
    const cluster = three();
    report(cluster, [1]);
    expect([...partitionOf(cluster).elr].toSorted((a, b) => a - b)).to.deep.equal([2, 3]);
    report(cluster, [1, 3]);
    expect(partitionOf(cluster).elr).to.deep.equal([]);
  });

  it('rejects outdated, premature and invalid reports, and writes no record for them', () => {
    const cluster = three();
    report(cluster, [1, 2]);
    const { leaderEpoch, partitionEpoch } = partitionOf(cluster);
    const cases: [string, readonly number[], Reported, ErrorCode][] = [
      ['an old broker epoch', [1], { brokerEpoch: 0 }, ErrorCode.STALE_BROKER_EPOCH],
      ['a later leader epoch', [1], { leaderEpoch: leaderEpoch + 1 }, ErrorCode.NOT_CONTROLLER],
      ['a later partition epoch', [1], { partitionEpoch: partitionEpoch + 1 }, ErrorCode.NOT_CONTROLLER],
      ['an old leader epoch', [1], { leaderEpoch: leaderEpoch - 1 }, ErrorCode.FENCED_LEADER_EPOCH],
      ['a broker other than the leader', [1, 2], { from: 2 }, ErrorCode.INVALID_REQUEST],
      ['an old partition epoch', [1], { partitionEpoch: partitionEpoch - 1 }, ErrorCode.INVALID_UPDATE_VERSION],
      ['a broker without a replica', [1, 9], {}, ErrorCode.INVALID_REQUEST],
      ['a broker twice', [1, 2, 2], {}, ErrorCode.INVALID_REQUEST],
      ['a set without the leader', [2], {}, ErrorCode.INVALID_REQUEST],
      ['a recovered leader that recovers', [1], { recovering: true }, ErrorCode.INVALID_REQUEST],
      ['an earlier process of a follower', [1, 2, 3], { epochs: { 3: 1 } }, ErrorCode.INELIGIBLE_REPLICA],
    ];
    for (const [what, isr, o, error] of cases) {
      expect(report(cluster, isr, o).errorCode, what).to.equal(error);
      expect(cluster.records, what).to.deep.equal([]);
    }
    cluster.perform('fenceBroker', { brokerId: 3 });
    expect(report(cluster, [1, 2, 3]).errorCode, 'a fenced broker').to.equal(ErrorCode.INELIGIBLE_REPLICA);
  });

  it('completes a reassignment when the last replica is in sync, and reports the new leader to the old one', () => {
    const cluster = new Cluster({ brokers: [1, 2, 3] });
    cluster.create('t', { assignments: { 0: [1] } });
    const partitions = [{ partitionIndex: 0, replicas: [2, 3] }];
    cluster.perform('alterPartitionReassignments', {
      timeoutMs: 0,
      allowReplicationFactorChange: true,
      topics: [{ name: 't', partitions }],
    });
    expect(partitionOf(cluster)).to.deep.include({
      replicas: [2, 3, 1],
      addingReplicas: [2, 3],
      removingReplicas: [1],
      leader: 1,
    });
    expect(report(cluster, [1, 2]).errorCode).to.equal(ErrorCode.NONE);
    expect(report(cluster, [1, 2, 3]).errorCode).to.equal(ErrorCode.NEW_LEADER_ELECTED);
    expect(partitionOf(cluster)).to.deep.include({
      replicas: [2, 3],
      isr: [2, 3],
      addingReplicas: [],
      removingReplicas: [],
      leader: 2,
    });
  });

  it('returns errors for topics and partitions that do not exist', () => {
    const cluster = three();
    const partition = {
      partitionIndex: 7,
      leaderEpoch: 0,
      partitionEpoch: 0,
      newIsr: [],
      newIsrWithEpochs: [],
      leaderRecoveryState: 0,
    };
    const { topics } = cluster.perform('alterPartition', {
      brokerId: 1,
      brokerEpoch: BigInt(cluster.image.brokers.get(1)?.epoch ?? -1),
      topics: [
        { topicId: cluster.image.topicsByName.get('t')?.id ?? '', partitions: [partition] },
        { topicId: cluster.uuid(), partitions: [partition] },
      ],
    });
    expect(topics.map(({ partitions }) => partitions.map(({ errorCode }) => errorCode))).to.deep.equal([
      [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION],
      [ErrorCode.UNKNOWN_TOPIC_ID],
    ]);
  });

  const reassignments: readonly [string, number[], number[], boolean][] = [
    ['replaces a replica', [1, 2, 4], [1, 3, 4], true],
    ['adds a replica', [1, 2, 3, 4], [1, 3, 4], true],
    ['lowers the replication factor', [2, 4], [1, 3, 4], false],
    ['still waits for its new replica', [1, 2, 4], [1], false],
  ];
  for (const [what, replicas, isr, isComplete] of reassignments) {
    it(`${isComplete ? 'completes' : 'does not complete'} a reassignment that ${what}, while a remaining replica is down`, () => {
      const cluster = new Cluster({ brokers: [1, 2, 3, 4] });
      cluster.create('t', { assignments: { 0: [1, 2, 3] } });
      cluster.perform('fenceBroker', { brokerId: 2 });
      const topics = [{ name: 't', partitions: [{ partitionIndex: 0, replicas }] }];
      cluster.perform('alterPartitionReassignments', { timeoutMs: 0, allowReplicationFactorChange: true, topics });

      expect(report(cluster, isr).errorCode).to.equal(ErrorCode.NONE);
      expect(partitionOf(cluster)).to.deep.include(isComplete ? { replicas, addingReplicas: [] } : { addingReplicas: [4] });
    });
  }

  it('needs the exact broker epochs of the leader and of the members', () => {
    const cluster = three();
    const epochsAround = (id: number) => [-1, 0, 1].map((distance) => (cluster.image.brokers.get(id)?.epoch ?? 0) + distance);
    const { NONE, STALE_BROKER_EPOCH, INELIGIBLE_REPLICA } = ErrorCode;
    const leaderErrors = epochsAround(1).map((brokerEpoch) => report(cluster, [1, 2, 3], { brokerEpoch }).errorCode);
    expect(leaderErrors).to.deep.equal([STALE_BROKER_EPOCH, NONE, STALE_BROKER_EPOCH]);
    const memberErrors = [-2, ...epochsAround(2)].map((epoch) => report(cluster, [1, 2], { epochs: { 2: epoch } }).errorCode);
    expect(memberErrors).to.deep.equal([INELIGIBLE_REPLICA, INELIGIBLE_REPLICA, NONE, INELIGIBLE_REPLICA]);
  });

  it('lets a recovering leader add followers only once it has recovered', () => {
    const cluster = three();
    cluster.setPartition('t', { isr: [1], recovering: true });
    expect(report(cluster, [1], { recovering: true })).to.include({ errorCode: ErrorCode.NONE, leaderRecoveryState: 1 });
    expect(report(cluster, [1, 2], { recovering: true }).errorCode).to.equal(ErrorCode.INVALID_REQUEST);
    expect(report(cluster, [1, 2])).to.include({ errorCode: ErrorCode.NONE, leaderRecoveryState: 0 });
  });

  it('treats a follower with a lower id than the leader like any other', () => {
    const cluster = three();
    cluster.setPartition('t', { leader: 3, isr: [3], removingReplicas: [3] });
    expect(report(cluster, [1, 2, 3]).errorCode).to.equal(ErrorCode.INVALID_REQUEST);
    expect(report(cluster, [1, 2, 3], { from: 3 }).errorCode).to.equal(ErrorCode.NEW_LEADER_ELECTED);
  });
});
