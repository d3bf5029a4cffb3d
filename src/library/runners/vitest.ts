/** The fixtures of `blumfeld/vitest`. */
import { createFixtures, type Fixtures } from './fixtures.ts';
import { findNeedsBlumfeldError, type TestOutcome } from './suite-fixture.ts';

interface Context {
  readonly task: {
    readonly result?: { readonly state: string; readonly errors?: readonly { message: string }[] };
  };
  /** Skips the test by throwing. */
  readonly skip: (note: string) => never;
  readonly onTestFinished: Hook;
}

type Hook = (run: (context: Context) => Promise<void>, timeoutMs: number) => void;

interface Task {
  /** The children. Only a file or a suite has them, and not a test. */
  readonly tasks?: readonly Task[];
  readonly result?: { readonly state: string; readonly hooks?: { readonly beforeAll?: string } };
}

type Vitest = Readonly<Record<'beforeAll' | 'beforeEach' | 'afterAll', Hook>>;

const OUTCOME_BY_STATE: Readonly<Record<string, TestOutcome>> = { pass: 'passed', fail: 'failed' };

const listSuites = (task: Task): readonly Task[] =>
  task.tasks === undefined ? [] : [task, ...task.tasks.flatMap(listSuites)];

/**
 * Whether the suite's `beforeAll` has not finished. Vitest also leaves its state at `run` if the
 * hook throws or times out.
 */
const hasUnfinishedSetUp = ({ result }: Task): boolean => result?.hooks?.beforeAll === 'run';

export const fixturesOf = (vitest: Vitest): Fixtures =>
  createFixtures((fixture) => {
    if (!('beforeAll' in vitest)) {
      throw new Error(
        "require('blumfeld/vitest') needs Vitest's option globals; set it, or use import",
      );
    }

    const { timeoutMs } = fixture;
    let unreportedSuites: readonly Task[] = [];
    const reportFailedSetUp = async (hasFailed: (suite: Task) => boolean): Promise<void> => {
      if (!unreportedSuites.some(hasFailed)) return;
      unreportedSuites = unreportedSuites.filter((suite) => !hasFailed(suite));
      await fixture.printSetUpReport();
    };

    // The suite is the hook's last argument. It is read from `arguments`, because some releases of
    // Vitest pass a context first, and reject a plain parameter for it.
    vitest.beforeAll(function () {
      unreportedSuites = listSuites(arguments[arguments.length - 1] as Task);
      return fixture.start();
    }, timeoutMs);
    vitest.beforeEach(async ({ task, onTestFinished }) => {
      // Unlike `afterEach`, this also runs if another hook has failed.
      onTestFinished(async ({ skip }) => {
        const { state, errors = [] } = task.result ?? {};
        const [error] = errors;
        const needsBlumfeldError = findNeedsBlumfeldError(error);

        const outcome = needsBlumfeldError ?? OUTCOME_BY_STATE[state ?? ''] ?? 'skipped';
        const report = await fixture.endTest(task, outcome);
        if (needsBlumfeldError !== undefined) skip(needsBlumfeldError.message);
        if (error !== undefined && report !== '') error.message += `\n\n${report}\n`;
      }, timeoutMs);

      // Report only suites that have failed, because the set-up of a concurrent suite may be
      // unfinished just because it still runs.
      await reportFailedSetUp(
        (suite) => hasUnfinishedSetUp(suite) && suite.result?.state === 'fail',
      );
      await fixture.beginTest(task);
      if (fixture.skipError !== undefined) throw fixture.skipError;
    }, timeoutMs);
    vitest.afterAll(
      () => reportFailedSetUp(hasUnfinishedSetUp).then(() => fixture.stop()),
      timeoutMs,
    );
  });
