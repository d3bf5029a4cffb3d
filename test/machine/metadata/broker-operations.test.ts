/** Leaders, ISRs and ELRs when brokers register, are fenced and are unregistered. */
import { expect } from 'chai';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { Cluster } from './cluster.ts';

const partition = (cluster: Cluster) => cluster.image.partition('a', 0);

describe('a single broker', () => {
  it('loses leadership when fenced and regains it when unfenced, with a new leader epoch each time', () => {
    const cluster = new Cluster();
    cluster.create('a');
    cluster.perform('fenceBroker', { brokerId: 1 });
    expect(partition(cluster)).to.deep.include({ leader: -1, leaderEpoch: 1, isr: [], elr: [1], lastKnownElr: [1] });
    const epoch = cluster.image.brokers.get(1)?.epoch ?? -1;
    expect(cluster.register(1, epoch)).to.be.above(epoch);
    expect(cluster.image.brokers.get(1)?.fenced).to.equal(true);
    cluster.perform('unfenceBroker', { brokerId: 1 });
    expect(partition(cluster)).to.deep.include({
      leader: 1,
      leaderEpoch: 2,
      isr: [1],
      elr: [],
      lastKnownElr: [],
      recovering: false,
    });
  });

  it('is elected as the last known leader after an unclean shutdown, and has to recover', () => {
    const cluster = new Cluster();
    cluster.create('a');
    cluster.register(1, -1);
    expect(partition(cluster)).to.deep.include({ leader: -1, isr: [], elr: [], lastKnownElr: [1] });
    cluster.perform('unfenceBroker', { brokerId: 1 });
    expect(partition(cluster)).to.deep.include({ leader: 1, isr: [1], recovering: true, lastKnownElr: [] });
  });

  it('stays in the ISR if ELR is disabled, as before KIP-966', () => {
    const cluster = new Cluster({ elr: false });
    cluster.create('a');
    cluster.perform('fenceBroker', { brokerId: 1 });
    expect(partition(cluster)).to.deep.include({ leader: -1, isr: [1], elr: [], lastKnownElr: [] });
    cluster.perform('unfenceBroker', { brokerId: 1 });
    expect(partition(cluster)).to.deep.include({ leader: 1, isr: [1] });
  });

  it('gets the next offset of the log as its epoch', () => {
    const cluster = new Cluster();
    const next = cluster.nextOffset;
    expect(cluster.register(1, -1)).to.equal(next);
  });

  it('keeps its epoch, fenced state and partitions if the same incarnation registers again', () => {
    const cluster = new Cluster();
    cluster.create('a');
    const before = cluster.image.brokers.get(1);
    if (before === undefined) throw new Error('no broker');
    cluster.perform('registerBroker', { ...before, brokerId: 1, logDirs: [cluster.uuid()], previousBrokerEpoch: -1 });
    const { logDirs, ...after } = cluster.image.brokers.get(1) ?? { logDirs: [] };
    expect({ ...after, logDirs: before.logDirs }).to.deep.equal(before);
    expect(logDirs).to.not.deep.equal(before.logDirs);
    expect(partition(cluster)).to.deep.include({ leader: 1, leaderEpoch: 0, isr: [1] });
  });

  it('gets blocks of producer ids that never overlap', () => {
    const cluster = new Cluster();
    const block = () => cluster.perform('allocateProducerIds', { brokerId: 1, brokerEpoch: 0 });
    expect(block()).to.deep.equal({ firstProducerId: 0, size: 1000 });
    expect(block()).to.deep.equal({ firstProducerId: 1000, size: 1000 });
    expect(cluster.image.nextProducerId).to.equal(2000);
  });
});

describe('several brokers', () => {
  it('hand leadership to an in-sync replica', () => {
    const cluster = new Cluster({ brokers: [1, 2, 3] });
    cluster.create('a', { assignments: { 0: [1, 2, 3] } });
    cluster.perform('fenceBroker', { brokerId: 1 });
    expect(partition(cluster)).to.deep.include({ leader: 2, leaderEpoch: 1, partitionEpoch: 1, isr: [2, 3], elr: [] });
    cluster.perform('fenceBroker', { brokerId: 2 });
    cluster.perform('fenceBroker', { brokerId: 3 });
    expect(partition(cluster)).to.deep.include({ leader: -1, isr: [], elr: [3], lastKnownElr: [3] });
    cluster.perform('unfenceBroker', { brokerId: 2 });
    expect(partition(cluster)?.leader).to.equal(-1);
    cluster.perform('unfenceBroker', { brokerId: 3 });
    expect(partition(cluster)).to.deep.include({ leader: 3, isr: [3], elr: [] });
  });

  it('are unregistered after other brokers have taken over their leadership', () => {
    const cluster = new Cluster({ brokers: [1, 2] });
    cluster.create('a', { assignments: { 0: [2, 1] } });
    expect(cluster.perform('unregisterBroker', { brokerId: 2 })).to.deep.equal({ error: 0, message: null });
    expect([...cluster.image.brokers.keys()]).to.deep.equal([1]);
    expect(partition(cluster)).to.deep.include({ leader: 1, isr: [1], leaderEpoch: 1 });
    expect(cluster.perform('unregisterBroker', { brokerId: 2 })).to.deep.equal({
      error: ErrorCode.BROKER_ID_NOT_REGISTERED,
      message: 'Broker ID 2 is not currently registered',
    });
    expect(cluster.records).to.deep.equal([]);
  });

  it('can all be unregistered, which leaves partitions without a leader, and reports of the brokers are ignored', () => {
    const cluster = new Cluster();
    cluster.create('a');
    const [directoryId = ''] = cluster.image.brokers.get(1)?.logDirs ?? [];
    cluster.perform('unregisterBroker', { brokerId: 1 });
    expect(partition(cluster)?.leader).to.equal(-1);
    const topicId = cluster.image.topicsByName.get('a')?.id ?? '';
    const assignments = [{ topicId, partitionIndex: 0, directoryId }];
    expect(cluster.perform('assignReplicasToDirs', { brokerId: 1, assignments })).to.deep.equal([
      ErrorCode.BROKER_ID_NOT_REGISTERED,
    ]);
    for (const operation of ['directoriesOffline', 'cordonDirectories'] as const) {
      cluster.perform(operation, { brokerId: 1, directoryIds: [directoryId] });
      expect(cluster.records, operation).to.deep.equal([]);
    }
    cluster.perform('fenceBroker', { brokerId: 1 });
    expect(cluster.records).to.deep.equal([]);
  });

  it('clear the ELRs of their partitions when min.insync.replicas changes', () => {
    const cluster = new Cluster();
    cluster.create('a');
    cluster.perform('fenceBroker', { brokerId: 1 });
    const epoch = partition(cluster)?.partitionEpoch ?? -1;
    cluster.alter(2, 'a', [['min.insync.replicas', 0, '2']]);
    expect(partition(cluster)).to.deep.include({ elr: [], lastKnownElr: [], partitionEpoch: epoch + 1 });
  });

  it('lead new partitions in turn', () => {
    const cluster = new Cluster({ brokers: [1, 2, 3] });
    cluster.create('a', { partitions: 3, replicationFactor: 2 });
    const replicas = [...(cluster.image.topicsByName.get('a')?.partitions.values() ?? [])].map((p) => p.replicas);
    expect(replicas).to.deep.equal([
      [1, 2],
      [2, 3],
      [3, 1],
    ]);
  });

  it('stay eligible only if they have stopped cleanly with their last epoch', () => {
    const elrAfter = (distance: number) => {
      const cluster = new Cluster({ brokers: [1, 2] });
      cluster.create('a', { assignments: { 0: [1, 2] }, configs: { 'min.insync.replicas': '2' } });
      cluster.register(2, (cluster.image.brokers.get(2)?.epoch ?? 0) + distance);
      return partition(cluster)?.elr;
    };
    expect([-1, 0, 1].map(elrAfter)).to.deep.equal([[], [2], []]);
  });

  it('do not win an unclean election with the registration of their previous process', () => {
    const cluster = new Cluster({ brokers: [1, 2] });
    cluster.create('a', { assignments: { 0: [1, 2] }, configs: { 'unclean.leader.election.enable': 'true' } });
    cluster.setPartition('a', { isr: [1] });
    cluster.register(1, -1);
    expect(partition(cluster)?.leader).to.equal(2);
  });

  it('change no partition of other brokers when they return', () => {
    for (const isClean of [true, false]) {
      const cluster = new Cluster({ brokers: [1, 2, 3] });
      cluster.create('a', { assignments: { 0: [1, 2] } });
      // Any change would clear this ELR, since the ISR is large enough.
      cluster.setPartition('a', { isr: [1], elr: [2] });
      cluster.register(3, isClean ? (cluster.image.brokers.get(3)?.epoch ?? 0) : -1);
      cluster.perform('unfenceBroker', { brokerId: 3 });
      expect(partition(cluster)?.partitionEpoch).to.equal(0);
    }
  });

  it('are fenced only once, and unfenced only if they are registered', () => {
    const cluster = new Cluster();
    cluster.register(2, -1);
    cluster.perform('fenceBroker', { brokerId: 2 });
    expect(cluster.records).to.deep.equal([]);
    expect(() => cluster.perform('unfenceBroker', { brokerId: 3 })).to.throw('broker 3 is not registered');
  });
});
