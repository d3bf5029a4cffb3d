/** The fixtures of `blumfeld/mocha`. */
import { createFixtures, type Fixtures } from './fixtures.ts';
import {
  findNeedsBlumfeldError,
  getExternalKafkaAddress,
  type SuiteFixture,
} from './suite-fixture.ts';

type MochaCallback = (this: Context) => unknown;

interface Test {
  fn: MochaCallback;
  readonly state?: string;
  readonly err?: { stack?: string };
}

interface Suite {
  readonly root: boolean;
  readonly suites: readonly Suite[];
  getHooks(name: 'beforeAll' | 'beforeEach'): readonly Test[];
  total(): number;
  afterAll(title: string, run: MochaCallback): void;
}

interface Context {
  /** The running hook. */
  readonly test: { readonly parent: Suite };
  readonly currentTest: Test;
  timeout(ms: number): void;
  skip(): never;
}

type Mocha = Readonly<
  Record<'before' | 'beforeEach' | 'afterEach', (title: string, run: MochaCallback) => void>
>;

const HOOK_TITLE = 'Blumfeld';
const rootSuitesWithFixture = new WeakSet<Suite>();

const listHooks = (suite: Suite, name: 'beforeAll' | 'beforeEach'): readonly Test[] => [
  ...suite.getHooks(name),
  ...suite.suites.flatMap((nestedSuite) => listHooks(nestedSuite, name)),
];

function takeFailedHook(hooks: Set<Test>): Test | undefined {
  const failedHooks = [...hooks].filter(({ state }) => state === 'failed');
  for (const hook of failedHooks) hooks.delete(hook);
  return failedHooks[0];
}

/**
 * Wraps the test so that a NeedsBlumfeld error skips it. Mocha can skip a running test only from
 * within its function.
 */
function skipIfBlumfeldRequired(test: Test, fixture: SuiteFixture): void {
  const { fn } = test;
  if (fn.length > 0) return;

  test.fn = async function () {
    try {
      await fn.call(this);
    } catch (error) {
      const needsBlumfeldError = findNeedsBlumfeldError(error);
      if (needsBlumfeldError === undefined) throw error;
      await fixture.endTest(test, needsBlumfeldError);
      this.skip();
    }
  };
}

async function startFixture(context: Context, fixture: SuiteFixture): Promise<void> {
  const suite = context.test.parent;
  if (rootSuitesWithFixture.has(suite)) {
    throw new Error(
      'BLUMFELD_KAFKA serves one fixture at a time, but Mocha shares the top level of all files; call useBroker inside describe',
    );
  }
  if (suite.root && getExternalKafkaAddress() !== '') rootSuitesWithFixture.add(suite);

  await fixture.start();
  if (fixture.skipError === undefined) return;

  fixture.countTestsSkippedForLackOf(fixture.skipError.need, suite.total());
  context.skip();
}

/**
 * Pass `globalThis` as `mocha`. Mocha sets new global hook functions for each test file, so they
 * are looked up at each use and not stored.
 */
export const fixturesOf = (mocha: Mocha): Fixtures =>
  createFixtures((fixture) => {
    if (typeof mocha.before !== 'function') {
      throw new Error(
        'Mocha has no hook `before` here; load a set-up file with --file instead of --require, and use the interface bdd',
      );
    }

    const createHook = (run: (context: Context) => Promise<void>): MochaCallback =>
      function () {
        this.timeout(fixture.timeoutMs);
        return run(this);
      };

    let beforeAllHooks = new Set<Test>();
    let beforeEachHooks = new Set<Test>();
    const reportFailedSetUp = async (): Promise<void> => {
      if (takeFailedHook(beforeAllHooks) !== undefined) await fixture.printSetUpReport();
    };

    const afterAllHook = createHook(() => reportFailedSetUp().then(() => fixture.stop()));
    const beforeAllHook = createHook((context) => {
      // Register the stop only now, so that it runs after the suite's own hooks. Those hooks close
      // the clients, which need a running broker for that.
      context.test.parent.afterAll(HOOK_TITLE, afterAllHook);
      beforeAllHooks = new Set(listHooks(context.test.parent, 'beforeAll'));
      beforeEachHooks = new Set(listHooks(context.test.parent, 'beforeEach'));
      return startFixture(context, fixture);
    });

    const beforeEachHook = createHook(async ({ currentTest }) => {
      await reportFailedSetUp();
      if (getExternalKafkaAddress() !== '') skipIfBlumfeldRequired(currentTest, fixture);
      return fixture.beginTest(currentTest);
    });

    const afterEachHook = createHook(async ({ currentTest }) => {
      const { state, err } = takeFailedHook(beforeEachHooks) ?? currentTest;
      const outcome = state === 'passed' || state === 'failed' ? state : 'skipped';
      const report = await fixture.endTest(currentTest, outcome);
      if (err !== undefined && report !== '') err.stack = `${err.stack ?? ''}\n\n${report}`;
    });

    mocha.before(HOOK_TITLE, beforeAllHook);
    mocha.beforeEach(HOOK_TITLE, beforeEachHook);
    mocha.afterEach(HOOK_TITLE, afterEachHook);
  });
