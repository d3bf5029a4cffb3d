/**
 * Simulates a disk whose n-th operation fails, for every n of a workload. On startup, the broker must exit with one sentence. A
 * running broker must return storage errors, or close its connections and report that it cannot continue. Nothing may hang, and
 * every error must be handled. After the disk is repaired, every acknowledged record must exist, even if the process was killed
 * or the power failed.
 */
import { expect } from 'chai';
import { StorageFailure } from '../../src/world/files.ts';
import { FakeFiles } from '../sim/fake-files.ts';
import { SeededRandom } from '../sim/seeded-random.ts';
import { SEED, THOROUGH as ALL } from '../support/property.ts';
import { everythingIsThere, newOwed, SETTINGS, workload } from './disk-workload.ts';
import { SmallWorld, within } from './small-world.ts';

type Code = 'EIO' | 'ENOSPC';

/** Runs the workload on a disk whose n-th operation fails. Returns false if the workload has fewer than n operations. */
async function runWithFailure(n: number, { code, forever, fate }: Way): Promise<boolean> {
  const random = new SeededRandom(n);
  const files = new FakeFiles(() => 1_700_000_000_000);
  const world = new SmallWorld(files, 1);
  const owed = newOwed();
  files.failAfter(n, code, forever);
  let started = false;
  // While the broker starts, it ignores a single error when it checks how the disk compares names.
  let isIgnored = false;
  try {
    await world.start(SETTINGS);
    started = true;
    isIgnored = !forever && files.operations >= n;
  } catch (error) {
    expect(error).to.be.instanceOf(StorageFailure);
    expect((error as Error).message).to.match(new RegExp(`^[^\\n]+ failed: ${code}$`));
  }
  if (started) {
    await workload(world, owed);
    const before = files.operations;
    if (before >= n && !isIgnored && world.fatal.length === 0) await within(world.clock.advance(400_000), 'time');
    if (isIgnored) expect(world.fatal).to.deep.equal([]);
    else if (files.operations >= n) {
      expect(
        world.fatal.map(({ message }) => message),
        'what the broker gave up with',
      ).to.have.lengthOf(1);
      expect(world.errors.length, 'what was logged').to.be.at.least(1);
    }
    await stop(world, files.operations >= n);
  }
  const failed = files.operations >= n;
  files.failNever();
  await everythingIsThere(fate === 'kill' ? files.kill() : files.crash(random), owed);
  return failed;
}

/**
 * Stops the broker. If it has already reported the disk failure, the shutdown must succeed. Otherwise the shutdown itself may
 * report it.
 */
async function stop(world: SmallWorld, hasFailed: boolean): Promise<void> {
  try {
    await world.stop();
  } catch (error) {
    if (hasFailed || !(error instanceof StorageFailure)) throw error;
  }
}

type Fate = 'kill' | 'power cut';

interface Way {
  readonly code: Code;
  readonly forever: boolean;
  readonly fate: Fate;
}

const WAYS: readonly Way[] = [
  { code: 'EIO', forever: true, fate: 'kill' },
  { code: 'EIO', forever: false, fate: 'power cut' },
  { code: 'ENOSPC', forever: false, fate: 'kill' },
  { code: 'ENOSPC', forever: true, fate: 'power cut' },
];

/** `FAIL_AT=n` tests only the n-th operation, in every way. `THOROUGH=1` tests all operations in every way. */
const FAIL_AT = process.env['FAIL_AT'] === undefined ? undefined : Number(process.env['FAIL_AT']);
const THOROUGH = ALL || FAIL_AT !== undefined;
/** By default, each run tests every STEP-th operation, and starts with a different one. */
const STEP = THOROUGH ? 1 : 11;

describe('a disk that fails at its n-th operation', function () {
  this.timeout(THOROUGH ? 600_000 : 300_000);
  const uncaught: unknown[] = [];
  const note = (reason: unknown): void => void uncaught.push(reason);

  before(() => process.on('unhandledRejection', note));
  after(() => process.off('unhandledRejection', note));

  it('stops the broker with one sentence, and loses no acknowledged record', async () => {
    const wrong: string[] = [];
    let n = FAIL_AT ?? 1 + (Math.abs(SEED) % STEP);
    for (let goesOn = true; goesOn && wrong.length < 5; n += STEP) {
      for (const [i, way] of WAYS.entries()) {
        if (!THOROUGH && i !== Math.floor(n / STEP) % WAYS.length) continue;
        try {
          goesOn = await runWithFailure(n, way);
          for (const reason of uncaught.splice(0)) throw new Error('unhandled rejection', { cause: reason });
        } catch (error) {
          const { stack, cause } = error as Error;
          wrong.push(`FAIL_AT=${n} ${JSON.stringify(way)}: ${stack}${cause === undefined ? '' : ` ${(cause as Error).stack}`}`);
        }
      }
      goesOn &&= FAIL_AT === undefined;
    }
    expect(wrong.join('\n')).to.equal('');
    if (FAIL_AT === undefined) expect(n, 'operations of the workload').to.be.greaterThan(300);
  });
});
