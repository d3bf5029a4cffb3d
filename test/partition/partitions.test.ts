import { expect } from 'chai';
import { MetadataImage } from '../../src/machine/metadata/image.ts';
import { MetadataChanges } from '../../src/machine/metadata/metadata-change.ts';
import type { Partition } from '../../src/partition/partition.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { type MetadataRecordDraft, readMetadataRecord, writeMetadataRecord } from '../../src/wire/metadata-record.ts';
import { StorageFailure } from '../../src/world/files.ts';
import { DATA, SmallWorld } from '../hostile/small-world.ts';
import { FakeFiles } from '../sim/fake-files.ts';
import { batchOf, idOf, partitionRecord, SmallBroker } from '../support/small-broker.ts';

/** Applies the records to the image, and returns the changes. */
function changesOf(image: MetadataImage, records: readonly MetadataRecordDraft[]): MetadataChanges {
  const changes = new MetadataChanges();
  for (const record of records) image.apply(readMetadataRecord(writeMetadataRecord(record, 0)), changes);
  return changes;
}

describe('Partitions', () => {
  let broker: SmallBroker;

  beforeEach(() => {
    broker = new SmallBroker();
  });

  it('exist, together with their logs, once the metadata change is applied', async () => {
    await broker.createTopic('orders', 2);
    expect(broker.partition('orders', 1).isLeader).to.equal(true);
    expect(broker.partitions.findById(idOf('orders'), 1)).to.equal(broker.partition('orders', 1));
    await broker.applyRecords([partitionRecord('orders', 2, [1])]);
    expect(broker.partition('orders', 2).log.logEndOffset).to.equal(0);
    expect([...broker.partitions.listAll()]).to.have.length(3);
    expect([...broker.partitions.listInDirectory(broker.directory)]).to.have.length(3);
  });

  it('have their leader in the same turn as the change if they were prepared', async () => {
    const ahead = new MetadataImage();
    const records: MetadataRecordDraft[] = [
      { kind: 'TopicRecord', value: { name: 'orders', topicId: idOf('orders') } },
      partitionRecord('orders', 0, [1]),
      partitionRecord('orders', 1, [2], 2),
    ];
    await broker.partitions.prepare(changesOf(ahead, records).list, ahead);
    expect(broker.partitions.find('orders', 0)).to.equal(undefined);
    void broker.partitions.apply(changesOf(broker.image, records).list);
    expect(broker.partition('orders').isLeader).to.equal(true);
    expect(broker.partitions.find('orders', 1)).to.equal(undefined);
  });

  it('are empty after one change has deleted and recreated their topic', async () => {
    await broker.createTopic('orders');
    await broker.append('orders', ['of the first']);
    const again: MetadataRecordDraft[] = [
      { kind: 'RemoveTopicRecord', value: { topicId: idOf('orders') } },
      { kind: 'TopicRecord', value: { name: 'orders', topicId: idOf('second') } },
      partitionRecord('second', 0, [1]),
    ];
    const ahead = new MetadataImage();
    changesOf(ahead, [
      { kind: 'TopicRecord', value: { name: 'orders', topicId: idOf('orders') } },
      partitionRecord('orders', 0, [1]),
    ]);
    await broker.partitions.prepare(changesOf(ahead, again).list, ahead);
    await broker.applyRecords(again);
    const partition = broker.partition('orders');
    expect([partition.topicId, partition.isLeader, partition.log.logEndOffset]).to.deep.equal([idOf('second'), true, 0]);
    expect(broker.partitions.findById(idOf('orders'), 0)).to.equal(undefined);
  });

  for (const [what, before] of [
    ['never had a replica', [[2]]],
    ['had lost its replica', [[1], [2]]],
  ] as const)
    it(`accept records after one change has deleted and recreated a topic of which this broker ${what}`, async () => {
      const ahead = new MetadataImage();
      const publish = async (records: readonly MetadataRecordDraft[]): Promise<void> => {
        await broker.partitions.prepare(changesOf(ahead, records).list, ahead);
        await broker.applyRecords(records);
      };
      await publish([{ kind: 'TopicRecord', value: { name: 'orders', topicId: idOf('orders') } }]);
      for (const replicas of before) await publish([partitionRecord('orders', 0, replicas, replicas[0])]);
      await publish([
        { kind: 'RemoveTopicRecord', value: { topicId: idOf('orders') } },
        { kind: 'TopicRecord', value: { name: 'orders', topicId: idOf('second') } },
        partitionRecord('second', 0, [1]),
      ]);
      expect(await broker.append('orders', ['of the second'])).to.equal(0);
      expect([...broker.partitions.listAll()].map(({ topicId }) => topicId)).to.deep.equal([idOf('second')]);
    });

  it('apply later changes after a move between directories has thrown', async () => {
    await broker.createTopic('orders');
    Object.defineProperty(broker.directory, 'isCordoned', { get: () => expect.fail('a defect') });
    const failure = await broker.partitions.alterLogDir('orders', 0, '/data').catch((error: Error) => error.message);
    expect(failure).to.equal('a defect');
    await broker.applyRecords([{ kind: 'RemoveTopicRecord', value: { topicId: idOf('orders') } }]);
    expect(broker.deleted).to.deep.equal(['orders-0']);
  });

  it('exist only on brokers that have a replica', async () => {
    await broker.applyRecords([
      { kind: 'TopicRecord', value: { name: 'away', topicId: idOf('away') } },
      partitionRecord('away', 0, [2], 2),
    ]);
    expect(broker.partitions.find('away', 0)).to.equal(undefined);
  });

  it('apply config changes of their topic', async () => {
    await broker.createTopic('orders');
    broker.topicConfigs.set('orders', { ...broker.partition('orders').log.config, maxMessageBytes: 10 });
    await broker.applyRecords([
      { kind: 'ConfigRecord', value: { resourceType: 2, resourceName: 'orders', name: 'max.message.bytes', value: '10' } },
    ]);
    const result = broker.partition('orders').append(batchOf(['a']), { requiredAcks: 1, origin: 'client' });
    expect(result.ok || result.error).to.equal(ErrorCode.MESSAGE_TOO_LARGE);
  });

  it('notify coordinators when this broker becomes their leader or resigns', async () => {
    await broker.createTopic('__consumer_offsets', 2);
    const events: string[] = [];
    const note = (what: string) => (partition: Partition) => void events.push(`${what} ${partition.index}`);
    broker.partitions.addLeadershipListener('__consumer_offsets', { onLeader: note('leads'), onResigned: note('resigned') });
    expect(events).to.deep.equal(['leads 0', 'leads 1']);
    await broker.applyRecords([partitionRecord('__consumer_offsets', 2, [1])]);
    await broker.applyRecords([
      { kind: 'PartitionChangeRecord', value: { topicId: idOf('__consumer_offsets'), partitionId: 0, leader: -1 } },
    ]);
    await broker.applyRecords([{ kind: 'RemoveTopicRecord', value: { topicId: idOf('__consumer_offsets') } }]);
    expect(events.slice(2)).to.deep.equal(['leads 2', 'resigned 0', 'resigned 1', 'resigned 2']);
  });

  it('return KAFKA_STORAGE_ERROR after their directory has failed, even to waiting requests', async () => {
    await broker.createTopic('pair', 1, {}, [1, 2]);
    const partition = broker.partition('pair');
    const failures: ErrorCode[] = [];
    partition.onCommitted(5, (failure) => failures.push(failure));
    broker.partitions.handleDirectoryFailure(broker.directory);
    partition.onWritten(1, (failure) => failures.push(failure));
    expect(failures).to.deep.equal([ErrorCode.KAFKA_STORAGE_ERROR, ErrorCode.KAFKA_STORAGE_ERROR]);
    expect(partition.isLeader).to.equal(false);
  });

  it('apply later changes even if the deletion of a log has failed', async () => {
    await broker.createTopic('orders');
    const failure = new StorageFailure('rename', '/data/orders-0', 'EIO');
    Object.assign(broker.directory, { delete: () => Promise.reject(failure) });
    await broker.applyRecords([{ kind: 'RemoveTopicRecord', value: { topicId: idOf('orders') } }]);
    await broker.createTopic('returns');
    expect(broker.partition('returns').isLeader).to.equal(true);
  });

  it('start a leader epoch in the log when they become leader', async () => {
    await broker.createTopic('orders');
    await broker.append('orders', ['a']);
    await broker.applyRecords([{ kind: 'PartitionChangeRecord', value: { topicId: idOf('orders'), partitionId: 0, leader: 1 } }]);
    expect(broker.partition('orders').epochStartOffset).to.equal(1);
    expect(broker.partition('orders').log.leaderEpochs.latestEntry).to.deep.equal({ epoch: 1, startOffset: 1 });
  });
});

describe('Hundreds of partitions', () => {
  const COUNT = 300;
  const SLICE_ITEMS = 10;
  const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  const foldersIn = ({ files }: SmallWorld): string[] =>
    files.list(DATA).flatMap(({ name }) => (name.startsWith('many-') ? [name] : []));
  const liveIn = (world: SmallWorld): number => foldersIn(world).filter((name) => /^many-\d+$/.test(name)).length;
  const remove = (world: SmallWorld) => world.ask('deleteTopics', 5, { topicNames: ['many'], timeoutMs: 1000 });
  const create = (world: SmallWorld, numPartitions = COUNT) => {
    const topics = [{ name: 'many', numPartitions, replicationFactor: 1, assignments: [], configs: [] }];
    return world.ask('createTopics', 7, { topics, timeoutMs: 1000, validateOnly: false });
  };
  const produce = async (world: SmallWorld, index: number) => {
    const topicData = [{ name: 'many', partitionData: [{ index, records: batchOf(['a']) }] }];
    const response = await world.ask('produce', 9, { transactionalId: null, acks: 1, timeoutMs: 1000, topicData });
    const partition = response?.responses[0]?.partitionResponses[0];
    return [partition?.errorCode, partition?.baseOffset];
  };

  async function started(files = new FakeFiles(() => 1_700_000_000_000)): Promise<SmallWorld> {
    const world = new SmallWorld(files, 1);
    Object.assign(world.clock, { maxItemsPerSlice: SLICE_ITEMS });
    await world.start({});
    return world;
  }

  async function filled(): Promise<SmallWorld> {
    const world = await started();
    await create(world);
    while (liveIn(world) < COUNT) await turn();
    return world;
  }

  /** The most folders that have appeared or disappeared in one turn, until there are `wanted`. */
  async function largestStep(world: SmallWorld, wanted: number): Promise<number> {
    let largest = 0;
    for (let live = liveIn(world); live !== wanted; live = liveIn(world)) {
      await turn();
      largest = Math.max(largest, Math.abs(liveIn(world) - live));
    }
    return largest;
  }

  it('get and lose their directories a slice at a time', async () => {
    const world = await started();
    const [created] = await Promise.all([largestStep(world, COUNT), create(world)]);
    const [deleted] = await Promise.all([largestStep(world, 0), remove(world)]);
    expect(created).to.be.within(1, SLICE_ITEMS);
    expect(deleted).to.be.within(1, SLICE_ITEMS);
    await world.stop();
  });

  it('all accept records in the first turn in which the metadata has them', async () => {
    const world = await started();
    const { image, partitions } = world.broker.services;
    const leaders = (): number => [...partitions.listAll()].filter(({ isLeader }) => isLeader).length;
    const created = create(world);
    while (!image.topicsByName.has('many')) {
      expect(leaders()).to.equal(0);
      await turn();
    }
    expect(leaders()).to.equal(COUNT);
    await created;
    const deleted = remove(world);
    while (image.topicsByName.has('many')) await turn();
    expect([...partitions.listAll()]).to.deep.equal([]);
    await deleted;
    await world.stop();
  });

  it('leave no strays if the broker is killed while it renames their directories', async () => {
    const first = await filled();
    await remove(first);
    while (liveIn(first) === COUNT) await turn();
    const files = first.files.kill();
    const left = files.list(DATA).filter(({ name }) => /^many-\d+$/.test(name));
    expect(left.length).to.be.within(1, COUNT - 1);
    const second = await started(files);
    expect(foldersIn(second).filter((name) => !name.endsWith('-delete'))).to.deep.equal([]);
    await second.clock.advance(61_000);
    while (foldersIn(second).length > 0) await turn();
    await second.stop();
    await first.stop().catch(() => undefined);
  });

  it('have renamed directories after a shutdown that follows their deletion', async () => {
    const world = await filled();
    await remove(world);
    expect(liveIn(world)).to.be.above(0);
    await world.stop();
    expect(liveIn(world)).to.equal(0);
  });

  it('start empty if their topic is created again while the old directories are being renamed', async () => {
    const world = await filled();
    expect(await produce(world, COUNT - 1)).to.deep.equal([ErrorCode.NONE, 0n]);
    await remove(world);
    expect(liveIn(world)).to.be.above(0);
    await create(world);
    expect(await produce(world, COUNT - 1)).to.deep.equal([ErrorCode.NONE, 0n]);
    await world.stop();
    expect([liveIn(world), world.errors]).to.deep.equal([COUNT, []]);
  });
});
