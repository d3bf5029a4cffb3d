/**
 * Resets, restores or clears the broker's data before each test, and warns if that deletes what a
 * set-up hook has prepared.
 */
import { formatTruncatedList } from '../../basics/shortened.ts';
import type { DataFingerprints } from '../../lab/snapshots/fingerprints.ts';
import type { Broker } from '../broker.ts';
import { Cluster } from '../cluster.ts';

export const CLEANUP_MODES = ['reset', 'restore', 'clear', 'keep'] as const;
type CleanupMode = (typeof CLEANUP_MODES)[number];

const MAX_LISTED_LOSSES = 5;

export class TestData {
  readonly #kafka: Broker | Cluster;
  /**
   * Undefined if the user has not set `beforeEach`. The data is then reset, with a warning if that
   * deletes what a set-up has prepared.
   */
  readonly #mode: CleanupMode | undefined;
  readonly #warn: (message: string) => void;
  #isBeforeFirstTest = true;
  #fingerprintsBeforeSetUp: DataFingerprints | undefined;

  constructor(
    kafka: Broker | Cluster,
    mode: CleanupMode | undefined,
    warn: (message: string) => void,
  ) {
    this.#kafka = kafka;
    this.#mode = mode;
    this.#warn = warn;
  }

  /**
   * Records fingerprints of the data, to find out later what a set-up hook has added. Call it
   * whenever such a hook may follow: after the start, and after a test.
   */
  async noteStateBeforeSetUp(): Promise<void> {
    const mayDeleteSetUp =
      this.#mode === undefined || (this.#mode === 'restore' && !this.#isBeforeFirstTest);
    if (mayDeleteSetUp) this.#fingerprintsBeforeSetUp = await this.#readFingerprints();
  }

  async prepareTest(): Promise<void> {
    const kafka = this.#kafka;
    if (this.#mode === 'keep') return;

    // Restart the controllers before the brokers, because a broker cannot start without an active
    // controller.
    if (kafka instanceof Cluster) {
      for (const node of [...kafka.controllers, ...kafka.brokers]) {
        if (!node.isRunning) await node.restart();
      }
    }

    await this.#warnOfDeletedSetUp();
    if (this.#mode === 'clear') await kafka.clear();
    else if (this.#mode !== 'restore') await kafka.reset();
    else if (this.#isBeforeFirstTest) await kafka.saveSetUpData();
    else await kafka.restoreSetUpData();
    this.#isBeforeFirstTest = false;
  }

  /**
   * Returns fingerprints that change with the data; undefined if they cannot be read, as after a
   * test has stopped the brokers.
   */
  #readFingerprints(): Promise<DataFingerprints | undefined> {
    return this.#kafka
      .fingerprintData(this.#isBeforeFirstTest ? 'contents' : 'topicNames')
      .catch(() => undefined);
  }

  async #warnOfDeletedSetUp(): Promise<void> {
    const earlierFingerprints = this.#fingerprintsBeforeSetUp;
    if (earlierFingerprints === undefined) return;

    const fingerprints = (await this.#readFingerprints()) ?? {};
    const losses = Object.keys(fingerprints).filter(
      (name) => fingerprints[name] !== earlierFingerprints[name],
    );
    if (losses.length === 0) return;

    const lossesText = formatTruncatedList(losses, MAX_LISTED_LOSSES);
    this.#warn(
      this.#isBeforeFirstTest
        ? `The reset before the test deletes what the set-up has prepared: ${lossesText}. Set beforeEach: 'restore' to keep it, or 'reset' to confirm the deletion`
        : `The fixture deletes what was created between two tests: ${lossesText}. If a describe has its own set-up, give it its own fixture with beforeEach: 'restore'`,
    );
  }
}
