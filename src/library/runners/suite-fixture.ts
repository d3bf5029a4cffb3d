/**
 * The broker or cluster of a file or suite of tests. The other files of this folder call it from
 * the hooks of their runners.
 */
import type { NeedsBlumfeld, NeedsSettings } from '../../other-kafka/needs-blumfeld.ts';
import { NodeClock } from '../../world/node-clock.ts';
import { Broker } from '../broker.ts';
import { Cluster } from '../cluster.ts';
import type { ClusterOptions } from '../cluster/cluster-options.ts';
import type { BrokerOptions } from '../options.ts';
import { formatTestSummary } from './test-summary.ts';

export interface FixtureOptions {
  /**
   * What happens to the data before each test. Clients that stay connected need `clear`. Default:
   * `reset`.
   */
  readonly beforeEach?: 'reset' | 'clear' | 'keep' | undefined;
}

/**
 * The functions of `blumfeld/node-test`, `blumfeld/vitest`, `blumfeld/jest` and `blumfeld/mocha`.
 */
export interface Fixtures {
  /**
   * Runs a broker on a free port for the tests of this file or `describe`. Use the result only in
   * hooks and tests.
   */
  readonly useBroker: (options?: BrokerOptions & FixtureOptions) => Broker;
  /** The same for a cluster. Its stopped nodes start again before the next test. */
  readonly useCluster: (options?: ClusterOptions & FixtureOptions) => Cluster;
}

/** `skipped`: by the test itself. */
export type TestOutcome = 'passed' | 'failed' | 'skipped' | NeedsBlumfeld;

const CLEANUP_MODES = ['reset', 'clear', 'keep'];
const HOOK_TIMEOUT_MS = 120_000;
/** The longest timer. The wait for other files has its own limit. */
const NO_TIMEOUT_MS = 2 ** 31 - 2;
/** An explanation may take seconds. When many tests fail, only the first ones get one. */
const MAX_EXPLAINED_FAILURES = 10;
const MAX_CAUSE_DEPTH = 50;

/** Empty if the tests use Blumfeld. */
export const getExternalKafkaAddress = (): string => process.env['BLUMFELD_KAFKA']?.trim() ?? '';

/** Also finds the error if another one has wrapped it, or if a runner has copied its fields. */
export function findNeedsBlumfeldError(thrown: unknown, depth = 0): NeedsBlumfeld | undefined {
  if (typeof thrown !== 'object' || thrown === null || depth > MAX_CAUSE_DEPTH) return undefined;
  if ('code' in thrown && thrown.code === 'needs-blumfeld') return thrown as NeedsBlumfeld;
  return 'cause' in thrown ? findNeedsBlumfeldError(thrown.cause, depth + 1) : undefined;
}

export class SuiteFixture {
  readonly timeoutMs = getExternalKafkaAddress() === '' ? HOOK_TIMEOUT_MS : NO_TIMEOUT_MS;
  /**
   * After `start`: why another Kafka cannot have the options, so that all tests have to be skipped.
   */
  skipError: NeedsBlumfeld | undefined;
  readonly #open: () => Promise<Broker | Cluster>;
  readonly #cleanupMode: FixtureOptions['beforeEach'];
  readonly #clock = new NodeClock();
  /** The running tests, with the time of their start. */
  readonly #startMsByRunningTest = new Map<object, number>();
  readonly #skipReasons: string[] = [];
  #startPromise: Promise<void> | undefined;
  #cleanupPromise: Promise<void> | undefined;
  #kafka: Broker | Cluster | undefined;
  #executedCount = 0;
  #failureCount = 0;

  constructor(
    open: () => Promise<Broker | Cluster>,
    beforeEach: FixtureOptions['beforeEach'] = 'reset',
  ) {
    if (!CLEANUP_MODES.includes(beforeEach)) {
      throw new TypeError(
        `the option beforeEach is ${JSON.stringify(beforeEach)}; set it to one of ${CLEANUP_MODES.join(', ')}`,
      );
    }

    this.#open = open;
    this.#cleanupMode = beforeEach;
  }

  get kafka(): Broker | Cluster {
    if (this.#kafka !== undefined) return this.#kafka;
    const remedy =
      'use it in tests and in later hooks. With node:test, import `before` from blumfeld/node-test';
    throw this.skipError ?? new Error(`the broker of the fixture has not started; ${remedy}`);
  }

  start(): Promise<void> {
    this.#startPromise ??= this.#start();
    return this.#startPromise;
  }

  /**
   * Cleans the data, unless a concurrent or enclosing test still needs it. `test` is any object
   * that stands for the test.
   */
  async beginTest(test: object): Promise<void> {
    await this.start();
    if (this.#startMsByRunningTest.size === 0) this.#cleanupPromise = this.#clean();
    this.#startMsByRunningTest.set(test, this.#clock.now());
    await this.#cleanupPromise;
  }

  /**
   * Returns the report of a failed test, which may be empty. Only the first call for a test counts.
   */
  async endTest(test: object, outcome: TestOutcome): Promise<string> {
    const sinceMs = this.#startMsByRunningTest.get(test);
    if (sinceMs === undefined) return '';

    // `need` names the feature that the other Kafka lacks, such as `faults`.
    if (typeof outcome === 'object') this.countTestsSkippedForLackOf(outcome.need);
    else if (outcome !== 'skipped' && this.skipError === undefined) this.#executedCount++;

    const report = outcome === 'failed' ? await this.#buildReport(sinceMs) : '';
    this.#startMsByRunningTest.delete(test);
    return report;
  }

  countTestsSkippedForLackOf(requiredCapability: string, testCount = 1): void {
    for (let count = 0; count < testCount; count++) this.#skipReasons.push(requiredCapability);
  }

  async stop(): Promise<void> {
    await this.#startPromise?.catch(() => undefined);
    await this.#kafka?.stop();

    const address = getExternalKafkaAddress();
    if (address === '' || (this.#kafka ?? this.skipError) === undefined) return;

    const summary = formatTestSummary(address, this.#executedCount, this.#skipReasons);
    process.stderr.write(`Blumfeld: ${summary}\n`);
  }

  async #start(): Promise<void> {
    try {
      this.#kafka = await this.#open();
    } catch (error) {
      const needsBlumfeldError: NeedsBlumfeld | NeedsSettings | undefined =
        findNeedsBlumfeldError(error);
      if (needsBlumfeldError === undefined) throw error;

      // With the error as its cause, this one would skip the tests.
      if ('settings' in needsBlumfeldError) {
        const { settings } = needsBlumfeldError as NeedsSettings;
        return Promise.reject(new Error(Object.values(settings).join('\n')));
      }
      this.skipError = needsBlumfeldError;
    }
  }

  async #clean(): Promise<void> {
    const kafka = this.#kafka;
    if (kafka === undefined || this.#cleanupMode === 'keep') return;

    // A broker cannot start without an active controller.
    if (kafka instanceof Cluster) {
      for (const node of [...kafka.controllers, ...kafka.brokers]) {
        if (!node.isRunning) await node.restart();
      }
    }

    await (this.#cleanupMode === 'clear' ? kafka.clear() : kafka.reset());
  }

  async #buildReport(sinceMs: number): Promise<string> {
    this.#failureCount++;
    // `explainMs` is the time budget for diagnosing groups and topics.
    const limit = this.#failureCount > MAX_EXPLAINED_FAILURES ? { explainMs: 0 } : {};
    const report = (await this.#kafka?.report({ sinceMs, ...limit })) ?? '';
    return report === '' ? '' : `Blumfeld's report:\n${report}`;
  }
}

/** `register` adds the hooks of a runner. */
export function createFixtures(register: (fixture: SuiteFixture) => void): Fixtures {
  function useFixture<K extends Broker | Cluster>(
    prototype: K,
    open: () => Promise<K>,
    beforeEach: FixtureOptions['beforeEach'],
  ): K {
    const fixture = new SuiteFixture(open, beforeEach);
    register(fixture);

    // CommonJS and `describe` cannot wait for the start, so tests get an object that leads to the
    // later broker.
    return new Proxy(Object.create(prototype) as K, {
      get(_target, name): unknown {
        if (name === 'then') return undefined;
        const member: unknown = Reflect.get(fixture.kafka, name);
        return typeof member === 'function' ? member.bind(fixture.kafka) : member;
      },
    });
  }

  // The report contains the errors of recorded requests.
  const defaults = { requests: true };
  return {
    useBroker: ({ beforeEach, ...options } = {}) =>
      useFixture(
        Broker.prototype,
        () => Broker.start({ port: 0, ...defaults, ...options }),
        beforeEach,
      ),
    useCluster: ({ beforeEach, ...options } = {}) =>
      useFixture(Cluster.prototype, () => Cluster.start({ ...defaults, ...options }), beforeEach),
  };
}
