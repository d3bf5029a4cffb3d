/**
 * Tests disk errors while a snapshot is created or restored. The operation must fail with one sentence, and the earlier snapshot
 * must remain. The broker must keep running, or report that it cannot.
 */
import { expect } from 'chai';
import { StorageFailure } from '../../src/world/files.ts';
import { FakeFiles } from '../sim/fake-files.ts';
import { SEED, someOf } from '../support/property.ts';
import { create, newOwed, type Owed, produce, SETTINGS, TWO_DIRECTORIES } from './disk-workload.ts';
import { DATA, SmallWorld, within } from './small-world.ts';

const TOPIC = 'w';
/** Neither creating nor restoring a snapshot needs this many disk operations. The test fails if that changes. */
const OPERATIONS = 400;
const STEP = 13;

async function prepared(
  hooks = {},
  dataDir = DATA,
): Promise<{ readonly files: FakeFiles; readonly world: SmallWorld; readonly owed: Owed }> {
  const files = new FakeFiles(() => 1_700_000_000_000, hooks);
  const world = new SmallWorld(files, 1);
  const owed = newOwed();
  await world.start(SETTINGS, { dataDir });
  await create(world, owed, TOPIC, 2);
  for (const partition of [0, 1, 0]) {
    await produce(world, owed, { partition });
    world.broker.services.partitions.find(TOPIC, partition)?.log.roll();
  }
  await within(world.broker.snapshot('first'), 'the first snapshot');
  await produce(world, owed, {});
  return { files, world, owed };
}

const valuesIn = async (world: SmallWorld): Promise<(string | null)[]> =>
  (await world.broker.messages(TOPIC)).map(({ value }) => value);

describe('snapshots on a failing disk', function () {
  this.timeout(120_000);
  const uncaught: unknown[] = [];
  const note = (reason: unknown): void => void uncaught.push(reason);
  before(() => process.on('unhandledRejection', note));
  before(async () => {
    // Loads the lazily imported modules first. They come from the real disk, but `within` waits only for simulated time.
    const world = new SmallWorld(new FakeFiles(() => 1_700_000_000_000), 1);
    await world.start(SETTINGS);
    await world.broker.snapshot('first');
    await world.broker.restore('first');
    await world.stop();
  });
  after(() => process.off('unhandledRejection', note));
  afterEach(() => expect(uncaught.splice(0)).to.deep.equal([]));

  it('fail with one sentence if the disk is full, and leave the earlier snapshot intact', async () => {
    let failures = 0;
    for (const count of someOf(
      Array.from({ length: OPERATIONS }, (_unused, i) => i + 1),
      STEP,
    )) {
      const { files, world } = await prepared();
      const before = await valuesIn(world);
      const operations = files.operations;
      files.failAfter(count, 'ENOSPC', count % 2 === 0);
      const failure: unknown = await within(
        world.broker.snapshot('first').then(
          () => undefined,
          (error: unknown) => error,
        ),
        `${count}`,
      );
      const hasFailed = files.operations - operations >= count;
      files.failNever();
      if (!hasFailed) {
        expect(failure).to.equal(undefined);
        await world.stop();
        continue;
      }
      failures++;
      if (failure !== undefined) expect(failure, `operation ${count}`).to.be.instanceOf(StorageFailure);
      if (world.fatal.length === 0) {
        expect(await valuesIn(world), `operation ${count}`).to.deep.equal(before);
        await within(world.broker.restore('first'), `the way back after operation ${count}`);
        expect((await valuesIn(world)).length, `operation ${count}`).to.be.within(3, before.length);
      }
      await world.stop();
    }
    expect(failures, `failures with SEED=${SEED}`).to.be.above(1);
  });

  it('can be restored after a first attempt failed on a full disk', async () => {
    let failures = 0;
    for (const count of someOf(
      Array.from({ length: OPERATIONS }, (_unused, i) => i + 1),
      STEP,
    )) {
      const { files, world } = await prepared();
      const operations = files.operations;
      files.failAfter(count, 'ENOSPC', false);
      const failure: unknown = await within(
        world.broker.restore('first').then(
          () => undefined,
          (error: unknown) => error,
        ),
        `${count}`,
      );
      if (files.operations - operations >= count) failures++;
      files.failNever();
      if (failure !== undefined) expect(String(failure), `operation ${count}`).to.match(/^[^\n]+$/);
      if (world.fatal.length === 0) {
        await within(world.broker.restore('first'), `the way back after operation ${count}`);
        expect((await valuesIn(world)).length, `operation ${count}`).to.equal(3);
      }
      await world.stop();
    }
    expect(failures, `failures with SEED=${SEED}`).to.be.above(1);
  });

  it('still exist if the broker is killed at any moment while it replaces them', async () => {
    const moments: { readonly operation: string; readonly disk: FakeFiles }[] = [];
    let isReplaced = false;
    const beforeOperation = (operation: string, path: string): void => {
      if (isReplaced && path.includes('.snapshots')) moments.push({ operation, disk: files.copy() });
    };
    const { files, world } = await prepared({ beforeOperation }, TWO_DIRECTORIES);
    isReplaced = true;
    await within(world.broker.snapshot('first'), 'the replacement');
    isReplaced = false;
    await world.stop();
    const renames = moments.filter(({ operation }) => operation === 'rename');
    expect(renames.length).to.be.above(4);
    const others = moments.filter((moment) => !renames.includes(moment));
    for (const { operation, disk } of [...renames, ...someOf(others, 9)]) {
      const before = `before ${operation}, moment ${moments.findIndex((one) => one.disk === disk)}, SEED=${SEED}`;
      const later = new SmallWorld(disk, 1);
      await later.start(SETTINGS, { dataDir: TWO_DIRECTORIES });
      const known = await within(later.broker.snapshots(), 'the list');
      expect(known, before).to.have.length(1);
      await within(later.broker.restore('first'), before);
      expect((await valuesIn(later)).length, before).to.be.within(3, 4);
      for (const folder of TWO_DIRECTORIES.split(','))
        expect(disk.list(`${folder}.snapshots`), before).to.deep.equal([{ name: 'first', directory: true }]);
      await later.stop();
    }
  });

  it('can be restored after the broker was killed at any moment of a restore', async () => {
    const moments: FakeFiles[] = [];
    let isOnTheWay = false;
    const beforeOperation = (): void => {
      if (isOnTheWay) moments.push(files.copy());
    };
    const { files, world } = await prepared({ beforeOperation });
    isOnTheWay = true;
    await within(world.broker.restore('first'), 'the way back');
    isOnTheWay = false;
    await world.stop();
    for (const [at, disk] of someOf([...moments.entries()], 17)) {
      const moment = `moment ${at} of ${moments.length}, SEED=${SEED}`;
      const later = new SmallWorld(disk, 1);
      await later.start(SETTINGS);
      await within(later.broker.restore('first'), moment);
      expect((await valuesIn(later)).length, moment).to.equal(3);
      expect(later.errors, moment).to.deep.equal([]);
      await later.stop();
    }
  });

  it('are refused without any change if one of their log directories is missing', async () => {
    const { files, world } = await prepared({}, TWO_DIRECTORIES);
    await world.stop();
    const later = new SmallWorld(files, 1);
    await later.start(SETTINGS);
    const before = await valuesIn(later);
    const refused = await later.broker.restore('first').catch((error: Error) => error.message);
    expect(refused).to.equal('the snapshot needs 2 data directories, and this broker has 1; start it with 2 directories');
    expect(await valuesIn(later)).to.deep.equal(before);
    await later.stop();
  });

  it('can be created and restored on disks that cannot unlink files', async () => {
    let isStuck = false;
    const beforeOperation = (operation: string, path: string): void => {
      if (isStuck && /^(?:unlink|remove|rm)/.test(operation)) throw new StorageFailure(operation, path, 'EPERM');
    };
    const { world } = await prepared({ beforeOperation });
    isStuck = true;
    const attempts = [
      () => world.broker.snapshot('second'),
      () => world.broker.restore('first'),
      () => world.broker.snapshot('first'),
    ];
    for (const attempt of attempts) {
      const failure: unknown = await within(
        attempt().then(
          () => undefined,
          (error: unknown) => error,
        ),
        'the attempt',
      );
      if (failure !== undefined) expect(failure).to.be.instanceOf(StorageFailure);
    }
    isStuck = false;
    expect(world.fatal).to.deep.equal([]);
    await within(world.broker.restore('first'), 'the way back');
    expect((await valuesIn(world)).length).to.be.within(3, 4);
    await world.stop();
  });
});
