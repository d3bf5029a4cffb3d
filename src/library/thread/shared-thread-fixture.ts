/**
 * A fixture whose broker runs in the test's thread. It tells the user if the broker needs a thread
 * of its own.
 */
import {
  nameTemporaryPathsAfterProcess,
  removeDirectoriesOfDeadProcesses,
} from '../../world/node/node-process-directory.ts';
import { EventLoopBlockMeter, probeTimers } from '../../world/node/node-sandbox.ts';
import type { Broker } from '../broker.ts';
import type { Cluster } from '../cluster.ts';
import {
  type FixtureRules,
  getExternalKafkaAddress,
  SuiteFixture,
} from '../runners/suite-fixture.ts';

/**
 * A block of the event loop is reported from this duration on. Blocks that a busy machine causes
 * are shorter, and those of a client that waits for the broker are longer.
 */
const MIN_REPORTED_BLOCK_MS = 4000;
const REMEDY = 'give the fixture the option thread: true';

const PROBLEM_BY_TIMER_STATE = {
  missing: 'lacks the timers of Node.js, as jsdom does',
  fake: 'has fake timers',
};

export class SharedThreadFixture extends SuiteFixture {
  readonly #blockMeterByTest = new Map<object, EventLoopBlockMeter>();

  constructor(open: () => Promise<Broker | Cluster>, rules: FixtureRules, hasCustomClock: boolean) {
    super(async () => {
      nameTemporaryPathsAfterProcess();
      removeDirectoriesOfDeadProcesses();

      const timerState = hasCustomClock ? 'working' : await probeTimers();
      if (timerState === 'working') return open();

      throw new Error(
        `the broker cannot run in the test's environment, which ${PROBLEM_BY_TIMER_STATE[timerState]}; ${REMEDY}`,
      );
    }, rules);
  }

  override async beginTest(...args: Parameters<SuiteFixture['beginTest']>): Promise<void> {
    await super.beginTest(...args);

    const [test] = args;
    this.#blockMeterByTest.get(test)?.stop();
    if (getExternalKafkaAddress() === '') {
      this.#blockMeterByTest.set(test, new EventLoopBlockMeter());
    }
  }

  override async endTest(...args: Parameters<SuiteFixture['endTest']>): Promise<string> {
    const [test, outcome] = args;
    const meter = this.#blockMeterByTest.get(test);
    const blockMs = Math.round(meter?.measureLongestBlockMs() ?? 0);
    meter?.stop();
    this.#blockMeterByTest.delete(test);

    const report = await super.endTest(...args);
    if (outcome !== 'failed' || blockMs < MIN_REPORTED_BLOCK_MS) return report;

    const note =
      `Blumfeld could not respond for ${blockMs} ms, because the test's thread was blocked. ` +
      `If a synchronous call such as commitSync or execFileSync waits for the broker, ${REMEDY}.`;
    return report === '' ? note : `${note}\n${report}`;
  }
}
