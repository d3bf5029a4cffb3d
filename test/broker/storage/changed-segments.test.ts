/** What another program does to the segments of a broker, while that runs or between two starts. */
import { expect } from 'chai';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { parseBatches } from '../../../src/wire/record-batch.ts';
import { DATA, SmallWorld } from '../../hostile/small-world.ts';
import { FakeFiles } from '../../sim/fake-files.ts';
import { filesBelow } from '../../support/golden-disk.ts';
import { batchOf } from '../../support/small-broker.ts';

const FOLDER = `${DATA}/orders-0`;
const METADATA_FOLDER = `${DATA}/__cluster_metadata-0`;
const segmentPath = (offset: number, folder = FOLDER): string => `${folder}/${String(offset).padStart(20, '0')}.log`;

/** Each start needs a seed of its own, or it would repeat the ids of topics. */
let startCount = 0;

async function start(files: FakeFiles, settings = {}): Promise<SmallWorld> {
  const world = new SmallWorld(files, ++startCount);
  await world.start(settings);
  return world;
}

async function createTopic(world: SmallWorld, name: string, configs: Readonly<Record<string, string>> = {}): Promise<void> {
  const topic = { name, numPartitions: 1, replicationFactor: 1, assignments: [] };
  const topics = [{ ...topic, configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })) }];
  const response = await world.ask('createTopics', 7, { topics, timeoutMs: 1000, validateOnly: false });
  expect(response?.topics[0]?.errorCode, world.errors.join()).to.equal(ErrorCode.NONE);
}

/** Returns the record's offset, or undefined if it is not acknowledged. */
async function produce(world: SmallWorld, name = 'orders', records = batchOf(['x'])): Promise<number | undefined> {
  const topicData = [{ name, partitionData: [{ index: 0, records }] }];
  const response = await world.ask('produce', 9, { acks: -1, timeoutMs: 1000, topicData });
  const result = response?.responses[0]?.partitionResponses[0];
  return result?.errorCode === ErrorCode.NONE ? Number(result.baseOffset) : undefined;
}

describe('A backup that is copied over the files of a running broker', () => {
  let world: SmallWorld;
  let backup: FakeFiles;

  beforeEach(async () => {
    world = await start(new FakeFiles());
    await createTopic(world, 'orders');
    await produce(world);
    backup = world.files.copy();
    await world.clock.advance(10);
    await produce(world);
  });
  afterEach(() => world.stop().catch(() => undefined));

  /** `cp` writes into the existing files. */
  function copyBackup(): void {
    for (const path of filesBelow(backup, DATA)) world.files.writeFile(path, backup.readFile(path));
  }

  async function expectRefusal(topic: string, path: string): Promise<void> {
    expect(await produce(world, topic)).to.equal(undefined);
    expect(world.fatal[0]?.message).to.include(`${path} failed: another program has changed this file`);
  }

  it('ends the acknowledgements, and stops the broker', async () => {
    copyBackup();
    await world.clock.advance(5);
    await expectRefusal('orders', segmentPath(0));
  });

  it('is noticed after a write has restored the size of the file', async () => {
    copyBackup();
    await produce(world);
    await world.clock.advance(5);
    await expectRefusal('orders', segmentPath(0));
  });

  it('is noticed if a file of the same size replaces the segment, as with rsync', async () => {
    await world.files.replaceFile(segmentPath(0), world.files.readFile(segmentPath(0)));
    await world.clock.advance(5);
    await expectRefusal('orders', segmentPath(0));
  });

  it('ends the acknowledgements of a topic that the backup lacks', async () => {
    await createTopic(world, 'later');
    await produce(world, 'later');
    copyBackup();
    await world.clock.advance(5);
    await expectRefusal('later', segmentPath(0, METADATA_FOLDER));
  });

  it('is noticed within a second, although another partition takes all checks of the directory', async () => {
    await createTopic(world, 'busy');
    await produce(world, 'busy');
    world.files.writeFile(segmentPath(0), backup.readFile(segmentPath(0)));
    await world.clock.advance(1000);
    await produce(world, 'busy');
    await expectRefusal('orders', segmentPath(0));
  });

  it('keeps the shutdown from counting as clean', async () => {
    copyBackup();
    expect(String(await world.stop().catch((error: unknown) => error))).to.include('another program has changed this file');
    expect(world.files.stat(`${DATA}/.kafka_cleanshutdown`)).to.equal(undefined);
  });
});

describe('A start that misses a segment', () => {
  const RECORD_BYTES = 400_000;
  const disks = new Map<string, FakeFiles>();

  /** Each disk has the segments 0, 2 and 4, with two records each. */
  before(async () => {
    for (const policy of ['delete', 'compact']) {
      const world = await start(new FakeFiles());
      await createTopic(world, 'orders', { 'segment.bytes': '1048576', 'retention.ms': '-1' });
      for (let i = 0; i < 6; i++) await produce(world, 'orders', batchOf(['x'.repeat(RECORD_BYTES)]));
      const configs = [{ name: 'cleanup.policy', configOperation: 0, value: policy }];
      const resources = [{ resourceType: 2, resourceName: 'orders', configs }];
      await world.ask('incrementalAlterConfigs', 1, { resources, validateOnly: false });
      await world.broker.stop();
      disks.set(policy, world.files);
    }
  });

  const DAMAGES: Readonly<Record<string, (files: FakeFiles, path: string) => void>> = {
    emptied: (files, path) => files.writeFile(path, ''),
    removed: (files, path) => files.remove(path),
    'removed with its indexes': (files, path) => {
      for (const other of filesBelow(files, FOLDER)) if (other.startsWith(path.slice(0, -'log'.length))) files.remove(other);
    },
  };
  const copyDisk = (policy = 'delete'): FakeFiles => (disks.get(policy) as FakeFiles).copy();
  const listLosses = ({ warnings, errors }: SmallWorld): string[] =>
    [...warnings, ...errors].flatMap((line) => /^\S+ lacks the offsets \d+ to \d+/.exec(line) ?? []);

  for (const [name, damage] of Object.entries(DAMAGES))
    for (const offset of [0, 2, 4])
      it(`names its offsets, and gives none of them again: segment ${offset} is ${name}`, async () => {
        const files = copyDisk();
        damage(files, segmentPath(offset));

        const world = await start(files);
        expect(listLosses(world)).to.deep.equal([`${FOLDER} lacks the offsets ${offset} to ${offset + 1}`]);
        expect(await produce(world)).to.equal(6);
        await world.stop();
      });

  it('names the offsets of a compacted topic if the indexes have stayed', async () => {
    const files = copyDisk('compact');
    files.remove(segmentPath(2));

    const world = await start(files);
    expect(listLosses(world)).to.deep.equal([`${FOLDER} lacks the offsets 2 to 3`]);
    await world.broker.stop();
  });

  it('lets consumers pass a lost end, also after a kill', async () => {
    const files = copyDisk();
    for (const offset of [0, 2, 4]) files.remove(segmentPath(offset));
    const killedWorld = await start(files);
    expect(listLosses(killedWorld)).to.deep.equal([`${FOLDER} lacks the offsets 0 to 5`]);
    const killedFiles = files.copy();
    await killedWorld.stop();

    const world = await start(killedFiles);
    const topics = [{ topic: 'orders', partitions: [{ partition: 0, fetchOffset: 3n, partitionMaxBytes: 1000 }] }];
    const response = await world.ask('fetch', 12, { maxWaitMs: 0, minBytes: 0, topics });
    const batches = parseBatches(response?.responses[0]?.partitions[0]?.records ?? Buffer.alloc(0));
    expect(batches.map(({ lastOffset, count }) => ({ lastOffset, count }))).to.deep.equal([{ lastOffset: 5, count: 0 }]);
    expect(await produce(world)).to.equal(6);
    await world.stop();
  });

  it('names the records that a crash has taken', async () => {
    const crashedWorld = await start(copyDisk());
    const syncedBytes = crashedWorld.files.readFile(segmentPath(4));
    await produce(crashedWorld);
    await crashedWorld.clock.advance(5000);
    const files = crashedWorld.files.copy();
    await crashedWorld.stop();
    files.writeFile(segmentPath(4), syncedBytes);

    const world = await start(files);
    expect(listLosses(world)).to.deep.equal([`${FOLDER} lacks the offsets 6 to 6`]);
    await world.stop();
  });

  it('says nothing of an intact log', async () => {
    const world = await start(copyDisk());
    expect([...world.warnings, ...world.errors]).to.deep.equal([]);
    await world.stop();
  });

  for (const name of ['emptied', 'removed'])
    for (const hasTopic of [true, false])
      it(`refuses to start if the only metadata segment is ${name}, ${hasTopic ? 'with' : 'without'} topics`, async () => {
        const firstWorld = await start(new FakeFiles());
        if (hasTopic) await createTopic(firstWorld, 'orders');
        // Without a partition, only the first checkpoint shows that the broker has run.
        await (hasTopic ? produce(firstWorld) : firstWorld.clock.advance(5000));
        const killedFiles = firstWorld.files.copy();
        await firstWorld.stop();

        for (const files of [firstWorld.files, killedFiles]) {
          const backup = files.copy();
          DAMAGES[name]?.(files, segmentPath(0, METADATA_FOLDER));
          for (const attempt of ['first', 'second'])
            expect(await start(files).then(() => 'started', String), attempt).to.include(
              `${METADATA_FOLDER} has lost its records`,
            );

          for (const path of filesBelow(files, METADATA_FOLDER)) files.remove(path);
          for (const path of filesBelow(backup, METADATA_FOLDER)) files.writeFile(path, backup.readFile(path));
          const world = await start(files);
          if (hasTopic) expect(await produce(world)).to.equal(1);
          await world.stop();
        }
      });

  for (const name of ['emptied', 'removed'])
    it(`takes the metadata from the snapshot if the segment of the metadata log is ${name}`, async () => {
      const firstWorld = await start(new FakeFiles(), { 'metadata.log.max.snapshot.interval.ms': '1000' });
      await createTopic(firstWorld, 'orders');
      await produce(firstWorld);
      await firstWorld.clock.advance(120_000);
      await firstWorld.stop();
      const { files } = firstWorld;
      DAMAGES[name]?.(files, segmentPath(0, METADATA_FOLDER));

      for (const nextOffset of [1, 2]) {
        const world = await start(files);
        expect(world.warnings.join().includes('the node starts from the snapshot')).to.equal(nextOffset === 1);
        expect(await produce(world)).to.equal(nextOffset);
        await createTopic(world, `later-${nextOffset}`);
        await world.stop();
      }
    });
});
