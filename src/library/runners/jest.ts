/**
 * The fixtures of `blumfeld/jest`. Jest tells its hooks nothing about a test, so they read the
 * state of its default runner. With another runner, a failed test has no report.
 */
import { createFixtures } from './fixtures.ts';
import {
  findNeedsBlumfeldError,
  getExternalKafkaAddress,
  type SuiteFixture,
} from './suite-fixture.ts';

type Hook = (run: () => Promise<void>, timeoutMs: number) => void;
type Test = (title: string, run: () => unknown, timeoutMs?: number) => void;

interface Jest
  extends Readonly<Record<'beforeAll' | 'beforeEach' | 'afterEach' | 'afterAll', Hook>> {
  readonly test: Test & { readonly skip: Test };
}

interface JestState {
  /** Each item of `errors` is an error, or a list that begins with one. */
  readonly currentlyRunningTest?: { readonly errors: unknown[] } | null;
  readonly currentDescribeBlock?: { readonly hooks: { readonly fn: unknown }[] };
}

const CANNOT_SKIP_MESSAGE =
  'Jest cannot skip a test that has begun; declare it with testOnBlumfeld of blumfeld/jest';

function getJestState(): JestState {
  const key = Object.getOwnPropertySymbols(globalThis).find(
    ({ description }) => description === 'JEST_STATE_SYMBOL',
  );
  return key === undefined ? {} : (Reflect.get(globalThis, key) as JestState);
}

export function fixturesOf(jest: Jest) {
  let latestFixture: SuiteFixture | undefined;
  const fixtures = createFixtures((fixture) => {
    if (typeof jest.beforeAll !== 'function') {
      throw new Error(
        'Jest has no hooks yet; list this file in setupFilesAfterEnv instead of setupFiles',
      );
    }

    latestFixture = fixture;
    const { timeoutMs } = fixture;

    let hasTestBegun = false;
    let reportedSetUpError: unknown;

    const endTest = async (): Promise<void> => {
      const { errors = [] } = getJestState().currentlyRunningTest ?? {};
      // After a failed `beforeAll`, each of its tests gets that error, and runs only `afterEach`.
      const [firstError] = errors.flat();
      if (!hasTestBegun && firstError !== reportedSetUpError) {
        reportedSetUpError = firstError;
        await fixture.printSetUpReport();
      }
      hasTestBegun = false;

      const requiresBlumfeld = findNeedsBlumfeldError(firstError) !== undefined;
      const report = await fixture.endTest(jest, errors.length === 0 ? 'passed' : 'failed');
      const text = requiresBlumfeld ? CANNOT_SKIP_MESSAGE : report;
      if (text !== '') errors.push(Object.assign(new Error(text), { stack: text }));
    };

    const stop = () => fixture.stop();
    jest.beforeAll(() => fixture.start(), timeoutMs);
    jest.beforeEach(async () => {
      hasTestBegun = true;
      await fixture.beginTest(jest);
      if (fixture.skipError !== undefined) throw fixture.skipError;
    }, timeoutMs);
    jest.afterEach(endTest, timeoutMs);
    jest.afterAll(stop, timeoutMs);

    // Move `stop` behind the other hooks, once the test file has declared them. Those hooks close
    // the clients, which need a running broker for that.
    const hooks = getJestState().currentDescribeBlock?.hooks;
    void Promise.resolve().then(() =>
      hooks?.sort((a, b) => Number(a.fn === stop) - Number(b.fn === stop)),
    );
  });

  const testOnBlumfeld: Test = (...declaration) => {
    if (getExternalKafkaAddress() === '') return jest.test(...declaration);
    latestFixture?.countTestsSkippedForLackOf('Blumfeld');
    jest.test.skip(...declaration);
  };

  return { ...fixtures, testOnBlumfeld };
}
