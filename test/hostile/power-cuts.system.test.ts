/**
 * Simulates power failures at every moment of a broker's work. Before each disk operation, the test computes disks that a power
 * failure could leave, and starts a broker on each of them. The broker must always start, even after a second power failure
 * during startup. Everything that was synced and acknowledged must exist, and nothing may exist twice.
 *
 * `SEED` replays a run. `THOROUGH=1` tests every moment, and more disks for each.
 */
import { expect } from 'chai';
import { FakeFiles } from '../sim/fake-files.ts';
import { SeededRandom } from '../sim/seeded-random.ts';
import { checkStoppedDisk, NOTHING_SURVIVES } from '../sim/stopped-disk.ts';
import { SEED, someOf, THOROUGH } from '../support/property.ts';
import {
  commit,
  create,
  everythingIsThere,
  newOwed,
  type Owed,
  produce,
  SETTINGS,
  TWO_DIRECTORIES,
  workload,
} from './disk-workload.ts';
import { DATA, SmallWorld } from './small-world.ts';

const DISKS_PER_MOMENT = THOROUGH ? 3 : 1;
/** One in this many startups is interrupted by a second power failure. */
const SECOND_CUT_IN = 4;
const READING = new Set(['read', 'stat', 'list']);

interface Moment {
  readonly number: number;
  /** The operation that the power failure prevents. */
  readonly operation: string;
  readonly owed: Owed;
  readonly disks: readonly FakeFiles[];
}

/** Calls `see` before each operation that changes the disk. */
class WatchedFiles {
  readonly files: FakeFiles;
  readonly #see: (operation: string) => void;
  #seeing = false;

  constructor(see: (operation: string) => void) {
    this.#see = see;
    this.files = new FakeFiles(() => 1_700_000_000_000, { beforeOperation: (operation, path) => this.#before(operation, path) });
  }

  #before(operation: string, path: string): void {
    if (READING.has(operation) || this.#seeing) return;
    this.#seeing = true;
    this.#see(`${operation} ${path}`);
    this.#seeing = false;
  }
}

/** Runs the workload twice, with a clean shutdown in between. Returns the possible disks before each operation. */
async function lives(seed: number): Promise<Moment[]> {
  const random = new SeededRandom(seed);
  const moments: Moment[] = [];
  const owed = newOwed();
  const { files } = new WatchedFiles((operation) => {
    const disks = Array.from({ length: DISKS_PER_MOMENT }, () => files.imagineCrash(random));
    moments.push({ number: moments.length, operation, owed: structuredClone(owed), disks });
  });
  const first = new SmallWorld(files, seed);
  await first.start(SETTINGS, { dataDir: TWO_DIRECTORIES });
  await workload(first, owed, '/other');
  await first.stop();
  const second = new SmallWorld(files, seed + 1);
  await second.start(SETTINGS, { dataDir: TWO_DIRECTORIES });
  await workload(second, owed, DATA);
  expect(second.errors).to.deep.equal([]);
  return moments;
}

/** Starts a broker on the disk that a power failure has left. Sometimes a second power failure interrupts the startup. */
async function startOn(disk: FakeFiles, owed: Owed, random: SeededRandom): Promise<void> {
  let cutAt = random.below(SECOND_CUT_IN) === 0 ? 1 + random.below(60) : 0;
  let left: FakeFiles | undefined;
  const watched = disk.kill({
    beforeOperation: (operation) => {
      if (!READING.has(operation) && --cutAt === 0) left = watched.imagineCrash(random);
    },
  });
  await everythingIsThere(watched, owed, TWO_DIRECTORIES);
  if (left !== undefined) await everythingIsThere(left, owed, TWO_DIRECTORIES);
}

describe('a power failure at any moment', function () {
  this.timeout(THOROUGH ? 3_600_000 : 600_000);

  it('loses nothing synced and acknowledged, duplicates nothing, and never prevents a restart', async () => {
    const wrong: string[] = [];
    const random = new SeededRandom(SEED + 1);
    const moments = await lives(SEED);
    for (const { number, operation, owed, disks } of someOf(moments, 5)) {
      for (const disk of disks) {
        if (wrong.length > 4) break;
        try {
          await startOn(disk, owed, random);
        } catch (error) {
          wrong.push(`SEED=${SEED}, moment ${number}, before ${operation}: ${(error as Error).stack}`);
        }
      }
    }
    expect(wrong.join('\n')).to.equal('');
    const seen = (what: RegExp): number => moments.filter(({ operation }) => what.test(operation)).length;
    expect(moments.length, 'moments').to.be.greaterThan(600);
    expect(seen(/rename .*keyed-0.*\.swap$/), 'compactions').to.be.greaterThan(0);
    expect(seen(/rename .*checkpoint\.part$/), 'snapshots of the metadata').to.be.greaterThan(1);
    expect(seen(/rename .*-future$/), 'moves').to.be.greaterThan(1);
    expect(seen(/remove .*\.deleted$/), 'removals of old segments').to.be.greaterThan(1);
  });
});

describe('a power failure after a clean shutdown', function () {
  this.timeout(600_000);

  /** With the default settings, no record is synced before the shutdown. */
  async function withRecordAndGroup(files: FakeFiles, owed: Owed): Promise<SmallWorld> {
    const world = new SmallWorld(files, SEED);
    await world.start({});
    await create(world, owed, 'w', 2);
    await produce(world, owed, {});
    await world.ask('findCoordinator', 4, { keyType: 0, coordinatorKeys: ['g'] });
    for (let tries = 0; tries < 1000 && owed.committed < 0; tries++) await commit(world, owed, 1);
    expect([owed.records.size, owed.committed]).to.deep.equal([1, 1]);
    return world;
  }

  async function losesNothing(files: FakeFiles, owed: Owed): Promise<void> {
    checkStoppedDisk(files, DATA, { isOnlyBroker: true });
    const random = new SeededRandom(SEED);
    for (let cuts = 0; cuts < 3 * DISKS_PER_MOMENT; cuts++) await everythingIsThere(files.imagineCrash(random), owed, DATA, {});
  }

  it(`loses nothing, although the shutdown has made fewer than 100 syncs (SEED=${SEED})`, async () => {
    const owed = newOwed();
    let syncs = 0;
    const { files } = new WatchedFiles((operation) => void (operation.startsWith('sync') && syncs++));
    const world = await withRecordAndGroup(files, owed);
    syncs = 0;
    await world.stop();
    expect(syncs).to.be.below(100);
    await losesNothing(files, owed);
  });

  it(`loses nothing that an earlier process wrote before it was killed (SEED=${SEED})`, async () => {
    const owed = newOwed();
    const killed = await withRecordAndGroup(new FakeFiles(() => 1_700_000_000_000), owed);
    const world = new SmallWorld(killed.files.kill(), SEED + 1);
    await world.start({});
    await world.stop();
    await losesNothing(world.files, owed);
  });

  it(`loses no synced record of a partition that was empty at the shutdown (SEED=${SEED})`, async () => {
    const owed = newOwed();
    const world = await withRecordAndGroup(new FakeFiles(() => 1_700_000_000_000), owed);
    await world.stop();
    await world.start({ 'log.flush.interval.messages': '1' });
    await produce(world, owed, { partition: 1 });
    expect(owed.records.size).to.equal(2);
    await everythingIsThere(world.files.imagineCrash(NOTHING_SURVIVES), owed, DATA, {});
    await world.stop();
  });
});
