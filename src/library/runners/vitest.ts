/** The fixtures of `blumfeld/vitest`. */
import { createFixtures, type Fixtures } from './fixtures.ts';
import { findNeedsBlumfeldError, type TestOutcome } from './suite-fixture.ts';

interface Context {
  readonly task: {
    readonly result?: { readonly state: string; readonly errors?: readonly { message: string }[] };
  };
  /** Throws. */
  readonly skip: (note: string) => never;
  readonly onTestFinished: Hook;
}

type Hook = (run: (context: Context) => Promise<void>, timeoutMs: number) => void;
type Vitest = Readonly<Record<'beforeAll' | 'beforeEach' | 'afterAll', Hook>>;

const OUTCOME_BY_STATE: Readonly<Record<string, TestOutcome>> = { pass: 'passed', fail: 'failed' };

export const fixturesOf = (vitest: Vitest): Fixtures =>
  createFixtures((fixture) => {
    if (!('beforeAll' in vitest)) {
      throw new Error(
        "require('blumfeld/vitest') needs Vitest's option globals; set it, or use import",
      );
    }

    const { timeoutMs } = fixture;
    vitest.beforeAll(() => fixture.start(), timeoutMs);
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

      await fixture.beginTest(task);
      if (fixture.skipError !== undefined) throw fixture.skipError;
    }, timeoutMs);
    vitest.afterAll(() => fixture.stop(), timeoutMs);
  });
