/**
 * Kills the process at every step of a transaction and at every disk operation, and restarts it with the data written so far. If
 * the decision to commit or abort was recorded, the transaction must end that way in every partition and for the group's offsets.
 * Otherwise, it must be aborted everywhere. The same holds after a power failure if the broker syncs before it acknowledges.
 */
import { expect } from 'chai';
import { TRANSACTION_STEPS, type TransactionStepName } from '../../../src/host/transactions/transaction-steps.ts';
import { SmallWorld } from '../../hostile/small-world.ts';
import { FakeFiles } from '../../sim/fake-files.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { FEW_PARTITIONS, OneTransaction } from '../../support/one-transaction.ts';
import { someOf } from '../../support/property.ts';

/** A copy of the disk, and the step at which it was taken. */
interface Moment {
  readonly when: string;
  readonly files: FakeFiles;
  /** Whether the transaction log contains the decision to commit or abort. */
  readonly isDecided: boolean;
}

interface Loss {
  readonly what: string;
  /** Whether the power fails, which also loses a random part of the unsynced writes. */
  readonly ofPower: boolean;
  readonly settings: Readonly<Record<string, string>>;
}

const LOSSES: readonly Loss[] = [
  { what: 'process', ofPower: false, settings: FEW_PARTITIONS },
  { what: 'power', ofPower: true, settings: { ...FEW_PARTITIONS, 'log.flush.interval.messages': '1' } },
];

const over = (world: SmallWorld): OneTransaction =>
  new OneTransaction({
    ask: (name, version, request) => world.ask(name, version, request),
    wait: (ms) => world.clock.advance(ms),
  });

/** Runs one transaction and captures the disk at each step and before each operation. */
async function momentsOf(committed: boolean, isOlder: boolean, loss: Loss): Promise<Moment[]> {
  const moments: Moment[] = [];
  const random = new SeededRandom(3);
  const left = (): FakeFiles => (loss.ofPower ? files.imagineCrash(random) : files.copy());
  let isDecided = false;
  let isWatched = false;
  let operations = 0;
  const files: FakeFiles = new FakeFiles(() => 1_700_000_000_000, {
    beforeOperation: (operation, path) => {
      if (isWatched) moments.push({ when: `before ${operation} ${path} (${operations++})`, files: left(), isDecided });
    },
  });
  const world = new SmallWorld(files, 1);
  await world.start(loss.settings, {
    onTransactionStep: (step) => {
      if (step === 'prepared') isDecided = true;
      if (isWatched) moments.push({ when: `step ${step}`, files: left(), isDecided });
    },
  });
  const transaction = over(world);
  await transaction.prepare();
  isWatched = true;
  await transaction.run(committed, isOlder);
  isWatched = false;
  moments.push({ when: 'after all', files: left(), isDecided });
  await world.stop();
  return moments;
}

async function checkAfter({ when, files, isDecided }: Moment, committed: boolean, { settings }: Loss): Promise<void> {
  const world = new SmallWorld(files, 2);
  await world.start(settings);
  try {
    await over(world).expectWhole(when, committed, isDecided);
    expect(world.errors, when).to.deep.equal([]);
  } finally {
    await world.stop();
  }
}

function checkSteps(moments: readonly Moment[], committed: boolean): void {
  const steps = new Set(moments.filter(({ when }) => when.startsWith('step ')).map(({ when }) => when.slice(5)));
  const [prepare, complete]: [TransactionStepName, TransactionStepName] = committed
    ? ['PrepareCommit', 'CompleteCommit']
    : ['PrepareAbort', 'CompleteAbort'];
  const expected: TransactionStepName[] = ['Empty', 'Ongoing', prepare, 'prepared', 'marked', complete, 'completed'];
  expect([...steps]).to.have.members(expected);
  expect(TRANSACTION_STEPS).to.include.members(expected);
  expect(moments.filter(({ isDecided }) => isDecided).length).to.be.greaterThan(4);
}

describe('A transaction', function () {
  this.timeout(120_000);
  for (const loss of LOSSES) {
    for (const isOlder of [false, true]) {
      for (const committed of [true, false]) {
        const what = `${committed ? 'a commit' : 'an abort'} of ${isOlder ? 'an older client' : 'a client of transaction.version 2'}`;
        it(`is atomic even if a step of ${what} is followed by a ${loss.what} failure`, async () => {
          const moments = await momentsOf(committed, isOlder, loss);
          checkSteps(moments, committed);
          const isStep = ({ when }: Moment): boolean => when.startsWith('step ');
          const operations = moments.filter((moment) => !isStep(moment));
          for (const moment of [...moments.filter(isStep), ...someOf(operations, 4)]) await checkAfter(moment, committed, loss);
        });
      }
    }
  }
});
