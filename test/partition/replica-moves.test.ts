/** Partitions that are moved between two log directories. Runs whole brokers with in-memory disks and a virtual clock. */
import { expect } from 'chai';
import { ControllerUnavailable } from '../../src/host/metadata/controller.ts';
import { checkLogInvariants } from '../../src/log/invariants.ts';
import type { Partition } from '../../src/partition/partition.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { decodeBatchRecords } from '../../src/wire/record.ts';
import { flipBits } from '../log/log-fixture.ts';
import { FakeFiles } from '../sim/fake-files.ts';
import { SmallWorld, within } from '../hostile/small-world.ts';

const ONE = '/one';
const TWO = '/two';
const SETTINGS = { 'log.dirs': `${ONE},${TWO}` };
const RATE = 'replica.alter.log.dirs.io.max.bytes.per.second';

async function started(files = new FakeFiles(() => 1_700_000_000_000), settings = {}): Promise<SmallWorld> {
  const world = new SmallWorld(files, 1);
  await world.start({ ...SETTINGS, ...settings });
  return world;
}

/** Partitions with an even index are created in the first directory, the others in the second. */
async function create(world: SmallWorld, name: string, numPartitions = 1, configs: Record<string, string> = {}): Promise<void> {
  const pairs = Object.entries(configs).map(([config, value]) => ({ name: config, value }));
  const topics = [{ name, numPartitions, replicationFactor: 1, assignments: [], configs: pairs }];
  const answer = await world.ask('createTopics', 7, { topics, timeoutMs: 1000, validateOnly: false });
  expect(answer?.topics[0]?.errorCode).to.equal(ErrorCode.NONE);
}

interface Batch {
  readonly producerId?: number;
  readonly sequence?: number;
  readonly values?: readonly string[];
}

async function produce(world: SmallWorld, topic: string, o: Batch = {}, index = 0): Promise<number> {
  const { producerId, sequence = 0, values = ['x'.repeat(1000)] } = o;
  const records = buildBatch({
    baseOffset: 0,
    partitionLeaderEpoch: -1,
    records: values.map((value) => ({ key: null, value: Buffer.from(value), timestamp: world.clock.now() })),
    ...(producerId === undefined ? {} : { producerId, producerEpoch: 0, baseSequence: sequence }),
  });
  const topicData = [{ name: topic, partitionData: [{ index, records }] }];
  const answer = await world.ask('produce', 9, { acks: -1, timeoutMs: 1000, topicData });
  const done = answer?.responses[0]?.partitionResponses[0];
  expect(done?.errorCode).to.equal(ErrorCode.NONE);
  return Number(done?.baseOffset);
}

async function alter(world: SmallWorld, topic: string, path: string, ...partitions: number[]): Promise<readonly number[]> {
  const answer = await world.ask('alterReplicaLogDirs', 2, { dirs: [{ path, topics: [{ name: topic, partitions }] }] });
  return answer?.results[0]?.partitions.map(({ errorCode }) => errorCode) ?? [];
}

async function throttle(world: SmallWorld, bytesPerSecond: number): Promise<void> {
  const configs = [{ name: RATE, configOperation: 0, value: String(bytesPerSecond) }];
  const resources = [{ resourceType: 4, resourceName: '', configs }];
  const answer = await world.ask('incrementalAlterConfigs', 1, { resources, validateOnly: false });
  expect(answer?.responses[0]?.errorCode).to.equal(ErrorCode.NONE);
}

function partition(world: SmallWorld, topic: string, index = 0): Partition {
  const found = world.broker.services.partitions.find(topic, index);
  if (found === undefined) throw new Error(`no partition ${topic}-${index}`);
  return found;
}

const settled = (world: SmallWorld): Promise<void> => within(world.broker.services.partitions.movesSettled(), 'a move');

/** The response of DescribeLogDirs for the topic. Each line is `directory index size lag`, followed by F for a future log. */
async function described(world: SmallWorld, topic: string): Promise<string[]> {
  const answer = await world.ask('describeLogDirs', 4, { topics: null });
  const lines = (answer?.results ?? []).flatMap(({ logDir, topics }) =>
    topics
      .filter(({ name }) => name === topic)
      .flatMap(({ partitions }) =>
        partitions.map((p) => `${logDir} ${p.partitionIndex} ${p.partitionSize} ${p.offsetLag}${p.isFutureKey ? ' F' : ''}`),
      ),
  );
  return lines.toSorted();
}

const namesIn = (world: SmallWorld, path: string, topic: string): string[] =>
  world.files
    .list(path)
    .map(({ name }) => name.replace(/[0-9a-f]{32}/, 'UUID'))
    .filter((name) => name.startsWith(`${topic}-`))
    .toSorted();

const recorded = (world: SmallWorld, topic: string, index = 0): string | undefined => {
  const { image, logDirectories } = world.broker.services;
  const id = image.partition(topic, index)?.directories[0];
  return logDirectories.find(({ directoryId }) => directoryId === id)?.path;
};

async function valuesOf({ log }: Partition): Promise<string[]> {
  checkLogInvariants(log);
  const values: string[] = [];
  for await (const batch of log.readBatches()) for (const { value } of decodeBatchRecords(batch)) values.push(String(value));
  return values;
}

describe('Moving a partition', () => {
  it('copies all records, including those appended in the meantime, and the producer state', async () => {
    const world = await started();
    await create(world, 'a');
    const producerId = 5;
    const sent = Array.from({ length: 30 }, (_unused, i) => `value ${i}`);
    for (const [i, value] of sent.slice(0, 10).entries()) await produce(world, 'a', { producerId, sequence: i, values: [value] });
    expect(await alter(world, 'a', TWO, 0)).to.deep.equal([ErrorCode.NONE]);
    for (const [i, value] of sent.slice(10).entries())
      await produce(world, 'a', { producerId, sequence: 10 + i, values: [value] });
    await settled(world);
    expect(await produce(world, 'a', { producerId, sequence: 29, values: ['value 29'] }), 'a batch that is repeated').to.equal(
      29,
    );
    const moved = partition(world, 'a');
    expect(moved.log.directory).to.equal(`${TWO}/a-0`);
    expect(await valuesOf(moved)).to.deep.equal(sent);
    expect([moved.log.highWatermark, moved.log.logEndOffset, moved.leaderEpoch]).to.deep.equal([30, 30, 0]);
    expect(moved.log.endOffsetForEpoch(0)).to.deep.equal({ leaderEpoch: 0, endOffset: 30 });
    expect(recorded(world, 'a')).to.equal(TWO);
    expect([namesIn(world, ONE, 'a'), namesIn(world, TWO, 'a')]).to.deep.equal([['a-0.UUID-delete'], ['a-0']]);
    await within(world.clock.advance(61_000), 'time');
    expect(namesIn(world, ONE, 'a')).to.deep.equal([]);
    await world.stop();
  });

  it('keeps the epoch of a leader that has appended no records', async () => {
    const files = new FakeFiles(() => 1_700_000_000_000);
    const first = await started(files);
    await create(first, 'a');
    await produce(first, 'a');
    await first.stop();
    const world = await started(files.kill());
    const { leaderEpoch, log } = partition(world, 'a');
    const ends = log.endOffsetForEpoch(leaderEpoch);
    await alter(world, 'a', TWO, 0);
    await settled(world);
    expect(partition(world, 'a').log.endOffsetForEpoch(leaderEpoch)).to.deep.equal(ends);
    await world.stop();
  });

  it('starts at the log start offset, even if that is in the middle of a batch', async () => {
    const world = await started();
    await create(world, 'a');
    await produce(world, 'a', { values: ['one', 'two', 'three'] });
    await produce(world, 'a', { values: ['four'] });
    const deletion = [{ name: 'a', partitions: [{ partitionIndex: 0, offset: 2n }] }];
    await world.ask('deleteRecords', 2, { topics: deletion, timeoutMs: 1000 });
    await alter(world, 'a', TWO, 0);
    await settled(world);
    const { log } = partition(world, 'a');
    expect([log.directory, log.logStartOffset, log.logEndOffset]).to.deep.equal([`${TWO}/a-0`, 2, 4]);
    const again = await started(world.files.kill());
    expect(partition(again, 'a').log.logStartOffset).to.equal(2);
    await again.stop();
  });

  it('obeys the rate limit, reports its progress, and applies a higher limit', async () => {
    const world = await started();
    await create(world, 'a');
    for (let i = 0; i < 10; i++) await produce(world, 'a');
    const size = partition(world, 'a').log.sizeInBytes;
    await throttle(world, size / 10);
    await alter(world, 'a', TWO, 0);
    await within(world.clock.advance(5500), 'time');
    const [current, copy] = await described(world, 'a');
    expect(current).to.equal(`${ONE} 0 ${size} 0`);
    const [, , copied, lag, future] = (copy ?? '').split(' ');
    expect(future).to.equal('F');
    expect(Number(lag)).to.be.within(3, 6);
    expect(Number(copied) + (Number(lag) * size) / 10).to.equal(size);
    await throttle(world, 1_000_000);
    await within(world.clock.advance(2000), 'time');
    await settled(world);
    expect(await described(world, 'a')).to.deep.equal([`${TWO} 0 ${size} 0`]);
    await world.stop();
  });

  it('applies a higher limit immediately, however low the previous one was', async () => {
    for (const first of [1, 0]) {
      const world = await started();
      await create(world, 'a');
      for (let i = 0; i < 10; i++) await produce(world, 'a');
      await throttle(world, first);
      await alter(world, 'a', TWO, 0);
      await within(world.clock.advance(500), 'time');
      await throttle(world, 1_000_000);
      await within(world.clock.advance(500), 'time');
      expect(partition(world, 'a').log.directory, `after ${first} B/s`).to.equal(`${TWO}/a-0`);
      await world.stop();
    }
  });

  it('shares the rate limit with other moves, and waits for a free thread', async () => {
    for (const threads of ['1', '2']) {
      const world = await started(undefined, { 'num.replica.alter.log.dirs.threads': threads });
      for (const topic of ['a', 'b']) await create(world, topic);
      await alter(world, 'b', ONE, 0);
      await settled(world);
      for (const topic of ['a', 'b']) for (let i = 0; i < 10; i++) await produce(world, topic);
      const size = partition(world, 'a').log.sizeInBytes;
      await throttle(world, size / 10);
      for (const topic of ['a', 'b']) await alter(world, topic, TWO, 0);
      await within(world.clock.advance(5500), 'time');
      const copied = ['a', 'b'].map((topic) => world.broker.services.logDirectories[1]?.future(topic, 0)?.logEndOffset ?? -1);
      const [first = -1, second = -1] = copied;
      expect(first + second, `${threads} at once`).to.be.within(6, 7);
      expect(second, `${threads} at once`).to.be.within(threads === '1' ? 0 : 3, threads === '1' ? 0 : 4);
      await world.stop();
    }
  });

  it('pauses while the limit is 0, without delaying the shutdown of the broker', async () => {
    const world = await started();
    await create(world, 'a');
    await produce(world, 'a');
    await throttle(world, 0);
    await alter(world, 'a', TWO, 0);
    await within(world.clock.advance(60_000), 'time');
    expect((await described(world, 'a')).map((line) => line.endsWith('F'))).to.deep.equal([false, true]);
    await world.stop();
  });

  it('can be cancelled by moving the partition back or to a third directory', async () => {
    const world = await started(undefined, { 'log.dirs': `${ONE},${TWO},/three` });
    await create(world, 'a');
    await produce(world, 'a', { values: ['one'] });
    await throttle(world, 0);
    await alter(world, 'a', TWO, 0);
    expect(namesIn(world, TWO, 'a')).to.deep.equal(['a-0.UUID-future']);
    expect(await alter(world, 'a', TWO, 0)).to.deep.equal([ErrorCode.NONE]);
    expect(namesIn(world, TWO, 'a')).to.deep.equal(['a-0.UUID-future']);
    await alter(world, 'a', '/three', 0);
    expect([namesIn(world, TWO, 'a'), namesIn(world, '/three', 'a')]).to.deep.equal([['a-0.UUID-delete'], ['a-0.UUID-future']]);
    await alter(world, 'a', ONE, 0);
    expect(namesIn(world, '/three', 'a')).to.deep.equal(['a-0.UUID-delete']);
    expect([namesIn(world, ONE, 'a'), recorded(world, 'a')]).to.deep.equal([['a-0'], ONE]);
    expect(await valuesOf(partition(world, 'a'))).to.deep.equal(['one']);
    await world.stop();
  });

  it('waits for a controller that does not record its directory at once', async () => {
    const world = await started();
    await create(world, 'a');
    await produce(world, 'a');
    const { controller } = world.broker.services;
    const submit = controller.submit.bind(controller);
    controller.submit = () => {
      controller.submit = submit;
      return Promise.reject(new ControllerUnavailable('no active controller', ErrorCode.REQUEST_TIMED_OUT));
    };

    await alter(world, 'a', TWO, 0);
    await world.clock.advance(1000);
    await settled(world);
    expect([partition(world, 'a').log.directory, recorded(world, 'a')]).to.deep.equal([`${TWO}/a-0`, TWO]);
    await world.stop();
  });

  it('ends when the topic is deleted', async () => {
    const world = await started();
    await create(world, 'a');
    await throttle(world, 0);
    await produce(world, 'a');
    await alter(world, 'a', TWO, 0);
    await world.ask('deleteTopics', 6, { topics: [{ name: 'a' }], timeoutMs: 1000 });
    expect([namesIn(world, ONE, 'a'), namesIn(world, TWO, 'a')]).to.deep.equal([['a-0.UUID-delete'], ['a-0.UUID-delete']]);
    await create(world, 'a');
    await produce(world, 'a');
    expect(world.errors).to.deep.equal([]);
    await world.stop();
  });

  for (const how of ['a clean stop', 'a kill'] as const) {
    it(`continues after ${how}`, async () => {
      const first = await started();
      await create(first, 'a');
      const sent = Array.from({ length: 10 }, (_unused, i) => `value ${i} ${'x'.repeat(500)}`);
      for (const value of sent) await produce(first, 'a', { values: [value] });
      await throttle(first, 1000);
      await alter(first, 'a', TWO, 0);
      await within(first.clock.advance(3500), 'time');
      const copied = partition(first, 'a').log.logEndOffset - Number((await described(first, 'a'))[1]?.split(' ')[3]);
      expect(copied).to.be.within(1, 9);
      if (how === 'a clean stop') await first.stop();
      const world = await started(first.files.kill());
      expect(namesIn(world, TWO, 'a')).to.deep.equal(['a-0.UUID-future']);
      await produce(world, 'a', { values: ['afterwards'] });
      await within(world.clock.advance(60_000), 'time');
      await settled(world);
      expect(partition(world, 'a').log.directory).to.equal(`${TWO}/a-0`);
      expect(await valuesOf(partition(world, 'a'))).to.deep.equal([...sent, 'afterwards']);
      await world.stop();
    });
  }

  it('copies many partitions, each to the right directory', async () => {
    const world = await started();
    await create(world, 'many', 20);
    for (let index = 0; index < 20; index++) await produce(world, 'many', { values: [`value ${index}`] }, index);
    const all = Array.from({ length: 20 }, (_unused, index) => index);
    expect(new Set(await alter(world, 'many', TWO, ...all))).to.deep.equal(new Set([ErrorCode.NONE]));
    await settled(world);
    for (const index of all) {
      expect(partition(world, 'many', index).log.directory).to.equal(`${TWO}/many-${index}`);
      expect(await valuesOf(partition(world, 'many', index))).to.deep.equal([`value ${index}`]);
    }
    await world.stop();
  });
});

describe('Partitions in several directories', () => {
  it('are created in the directory with the fewest partitions, or in the requested one', async () => {
    const world = await started();
    await create(world, 'a', 4);
    expect([namesIn(world, ONE, 'a'), namesIn(world, TWO, 'a')]).to.deep.equal([
      ['a-0', 'a-2'],
      ['a-1', 'a-3'],
    ]);
    const unknown = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    expect(await alter(world, 'sent', TWO, 0, 1)).to.deep.equal([unknown, unknown]);
    expect([0, 1, 2, 3].map((index) => recorded(world, 'a', index))).to.deep.equal([ONE, TWO, ONE, TWO]);
    await create(world, 'sent', 3);
    expect(namesIn(world, TWO, 'sent')).to.deep.equal(['sent-0', 'sent-1']);
    expect(namesIn(world, ONE, 'sent')).to.deep.equal(['sent-2']);
    await world.stop();
  });

  it('keep the log that the metadata log names; startup fails if it names neither of two logs', async () => {
    const files = new FakeFiles(() => 1_700_000_000_000);
    const first = await started(files, { 'log.dirs': `${ONE},${TWO},/three` });
    await create(first, 'a', 1);
    await produce(first, 'a', { values: ['kept'] });
    await first.stop();
    const left = files.kill();
    copyDirectory(left, `${ONE}/a-0`, `${TWO}/a-0`);
    const world = await started(left);
    expect(await valuesOf(partition(world, 'a'))).to.deep.equal(['kept']);
    expect(namesIn(world, TWO, 'a')).to.deep.equal(['a-0.UUID-stray']);
    await world.stop();
    const three = left.kill();
    for (const to of [`${TWO}/a-0`, '/three/a-0']) copyDirectory(three, `${ONE}/a-0`, to);
    const refusal = await new SmallWorld(three, 1).start({ 'log.dirs': `${TWO},/three`, 'metadata.log.dir': ONE }).catch(String);
    expect(refusal).to.contain('Duplicate log directories for a-0 are found in both');
  });
});

function copyDirectory(files: FakeFiles, from: string, to: string): void {
  files.makeDirectory(to);
  for (const { name } of files.list(from)) files.writeFile(`${to}/${name}`, files.readFile(`${from}/${name}`));
}

async function configure(world: SmallWorld, topic: string, name: string, value: string): Promise<void> {
  const resources = [{ resourceType: 2, resourceName: topic, configs: [{ name, configOperation: 0, value }] }];
  const answer = await world.ask('incrementalAlterConfigs', 1, { resources, validateOnly: false });
  expect(answer?.responses[0]?.errorCode).to.equal(ErrorCode.NONE);
}

const FIRST_SEGMENT = `${ONE}/a-0/00000000000000000000.log`;

/** Apache Kafka 4.4 also keeps the future log, and serves the partition from its old directory. */
describe('A move that meets a batch which it cannot copy', () => {
  it('stops at a batch above segment.bytes, also after a restart, and can be repeated with a higher limit', async () => {
    const first = await started();
    await create(first, 'a', 1, { 'max.message.bytes': '2000000' });
    const sent = ['first', 'x'.repeat(1_100_000), 'last'];
    for (const value of sent) await produce(first, 'a', { values: [value] });
    await configure(first, 'a', 'segment.bytes', '1048576');
    await alter(first, 'a', TWO, 0);
    await settled(first);

    const world = await started(first.files.kill());
    await settled(world);
    for (const { errors } of [first, world]) {
      expect(errors).to.have.length(1);
      expect(errors[0]).to.contain(`offset 1 of ${FIRST_SEGMENT}`).and.contain('segment size of 1048576');
    }
    expect((await described(world, 'a'))[1]).to.equal(`${TWO} 0 73 2 F`);
    expect(await valuesOf(partition(world, 'a'))).to.deep.equal(sent);

    await configure(world, 'a', 'segment.bytes', '2000000');
    for (const path of [ONE, TWO]) await alter(world, 'a', path, 0);
    await settled(world);
    expect(partition(world, 'a').log.directory).to.equal(`${TWO}/a-0`);
    expect(await valuesOf(partition(world, 'a'))).to.deep.equal(sent);
    await world.stop();
  });

  for (const [field, position, mask] of [
    ['value', 100, 0x01],
    ['length, which is negative', 8, 0x80],
    ['length, which exceeds the file', 8, 0x01],
    ['base offset, which is that of a later batch', 7, 0x02],
    ['base offset, which is too low', 7, 0x01],
    ['base offset, which exceeds the log', 5, 0x01],
    ['magic', 16, 0x04],
  ] as const) {
    it(`stops at a flipped bit in the ${field}, and lets the next partition move`, async () => {
      const first = await started();
      await create(first, 'a', 3);
      for (let i = 0; i < 4; i++) await produce(first, 'a', { values: ['x'.repeat(100)] });
      const batchBytes = partition(first, 'a').log.sizeInBytes / 4;
      partition(first, 'a').log.roll();
      await produce(first, 'a');
      await first.stop();
      flipBits(first.files, FIRST_SEGMENT, batchBytes + position, mask);

      const world = await started(first.files.copy(), { 'num.replica.alter.log.dirs.threads': '1' });
      await alter(world, 'a', TWO, 0, 2);
      await settled(world);
      expect(namesIn(world, TWO, 'a')).to.deep.equal(['a-0.UUID-future', 'a-1', 'a-2']);
      expect(world.errors).to.have.length(1);
      expect(world.errors[0]).to.contain(`offset 1 of ${FIRST_SEGMENT}`);
      expect([await produce(world, 'a'), recorded(world, 'a')]).to.deep.equal([5, ONE]);
      await world.stop();
    });
  }
});

describe('The last step of a move', () => {
  /** Moves a-0, which has one record, up to the sync before the swap. `hold` delays the syncs of segments below a path. */
  async function beforeSwap(configs: Record<string, string>) {
    const holds = new Map<string, Promise<void>>();
    const hold = (directory: string): (() => void) => {
      let release = (): void => undefined;
      holds.set(directory, new Promise((resolve) => void (release = resolve)));
      return release;
    };
    const pause = async (operation: string, path: string): Promise<void> => {
      if (operation === 'sync' && /a-0.*\.log$/.test(path)) await holds.get(path.slice(0, ONE.length));
    };
    const world = await started(new FakeFiles(() => 1_700_000_000_000, { pause }));
    await create(world, 'a', 1, configs);
    await produce(world, 'a');

    const finishSync = hold(TWO);
    await alter(world, 'a', TWO, 0);
    await world.clock.advance(1000);
    expect(recorded(world, 'a')).to.equal(TWO);
    return { world, hold, finishSync };
  }

  function append(world: SmallWorld, sizeBytes: number): void {
    const record = { key: null, value: Buffer.alloc(sizeBytes), timestamp: world.clock.now() };
    const batch = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: [record] });
    expect(partition(world, 'a').log.append(batch, { leaderEpoch: 0, origin: 'client' }).ok).to.equal(true);
  }

  for (const [state, configs] of [
    ['written', {}],
    ['synced', { 'flush.messages': '1' }],
  ] as const) {
    it(`has ${state} every acknowledged record in the new log when it gives up the old one`, async () => {
      const { world, finishSync } = await beforeSwap(configs);
      const moved = partition(world, 'a');
      const replaceLog = moved.replaceLog.bind(moved);
      let unsafeCount: number | undefined;
      moved.replaceLog = (futureLog) => {
        unsafeCount = moved.highWatermark - futureLog.writtenOffset;
        replaceLog(futureLog);
      };

      append(world, 10);
      await world.clock.advance(10);
      finishSync();
      await settled(world);
      expect(unsafeCount).to.be.at.most(0);
      expect(await produce(world, 'a')).to.equal(2);
      await world.stop();
    });
  }

  it('lets the event loop run while the last batch is neither cached nor synced', async () => {
    const { world, hold, finishSync } = await beforeSwap({ 'flush.messages': '1' });
    const { log } = partition(world, 'a');
    const finishSourceSync = hold(ONE);
    append(world, 100_000);
    log.roll();

    let attempts = 0;
    const read = log.readIncludingQueued.bind(log);
    log.readIncludingQueued = (offset, maxBytes) => {
      // Otherwise a loop without a pause would never let the test end.
      if (++attempts === 100) finishSourceSync();
      return read(offset, maxBytes);
    };
    finishSync();
    await world.clock.advance(500);
    expect(attempts).to.be.within(1, 10);

    finishSourceSync();
    await world.clock.advance(500);
    await settled(world);
    expect(partition(world, 'a').log.directory).to.equal(`${TWO}/a-0`);
    expect(await produce(world, 'a')).to.equal(2);
    await world.stop();
  });
});
