/**
 * The broker or cluster of a file or suite of tests. The other files of this folder call it from
 * the hooks of their runners.
 */
import type { NeedsBlumfeld, NeedsSettings } from '../../other-kafka/needs-blumfeld.ts';
import { NodeClock } from '../../world/node-clock.ts';
import type { Broker } from '../broker.ts';
import { Cluster } from '../cluster.ts';
import { formatTestSummary } from './test-summary.ts';

/** The rules by which a fixture separates its tests. */
export interface FixtureRules {
  /**
   * What happens to the data before each test. Clients that stay connected need `clear`. Default:
   * `reset`.
   */
  readonly beforeEach?: 'reset' | 'clear' | 'keep' | undefined;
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

export function splitFixtureRules<Options extends FixtureRules>(options: Options) {
  const { beforeEach, ...startOptions } = options;
  return { rules: { beforeEach }, startOptions };
}

export class SuiteFixture {
  readonly timeoutMs = getExternalKafkaAddress() === '' ? HOOK_TIMEOUT_MS : NO_TIMEOUT_MS;
  /**
   * After `start`: why another Kafka cannot have the options, so that all tests have to be skipped.
   */
  skipError: NeedsBlumfeld | undefined;
  readonly #open: () => Promise<Broker | Cluster>;
  readonly #cleanupMode: FixtureRules['beforeEach'];
  readonly #clock = new NodeClock();
  /** The running tests, with the time of their start. */
  readonly #startMsByRunningTest = new Map<object, number>();
  readonly #skipReasons: string[] = [];
  #startPromise: Promise<void> | undefined;
  #cleanupPromise: Promise<void> | undefined;
  #kafka: Broker | Cluster | undefined;
  #executedCount = 0;
  #failureCount = 0;

  constructor(open: () => Promise<Broker | Cluster>, { beforeEach = 'reset' }: FixtureRules) {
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

  /** Returns a member of the broker or cluster, as tests get it. */
  getMember(name: string | symbol): unknown {
    const member: unknown = Reflect.get(this.kafka, name);
    return typeof member === 'function' ? member.bind(this.kafka) : member;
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
