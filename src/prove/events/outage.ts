/**
 * Tracks an outage: a time in which `prove` keeps something away that the application needs, such
 * as the broker. The application may wait for it, or exit and be started again any number of times.
 */
import { sleep } from '../../basics/sleep.ts';
import type { ProofSetup } from '../setup.ts';

const POLL_INTERVAL_MS = 50;
const FIRST_RESTART_DELAY_MS = 1000;
/**
 * The time that the application gets to recover, in multiples of the outage's duration. A client
 * that doubles its backoff may try again a whole outage after its end, and later with jitter.
 */
const RECOVERY_TIME_FACTOR = 1.5;

export class Outage {
  readonly #setup: ProofSetup;
  #recoveryDeadlineMs = Number.NEGATIVE_INFINITY;
  #restartDelayMs = FIRST_RESTART_DELAY_MS;
  isActive = false;

  constructor(setup: ProofSetup) {
    this.#setup = setup;
  }

  /**
   * Whether the application's time to recover from the last outage is still running, so that
   * missing results may only be late.
   */
  get isRecovering(): boolean {
    return this.#setup.clock.monotonic() < this.#recoveryDeadlineMs;
  }

  /** Marks the outage as active while `disrupt` runs, and then starts the time for recovery. */
  async during(disrupt: () => Promise<unknown>): Promise<void> {
    const { clock, outageMs, reportProgress } = this.#setup;
    const startedMs = clock.monotonic();
    reportProgress('waiting until the outage ends');

    this.isActive = true;
    try {
      await disrupt();
    } finally {
      this.isActive = false;
      const durationMs = Math.min(outageMs, clock.monotonic() - startedMs);
      this.#recoveryDeadlineMs = clock.monotonic() + RECOVERY_TIME_FACTOR * durationMs;
    }
  }

  /**
   * Sleeps for `durationMs`, or until `shouldStop` returns true. Throws if the proof is
   * interrupted.
   */
  async wait(
    durationMs = this.#setup.outageMs,
    shouldStop = (): boolean | Promise<boolean> => false,
  ): Promise<void> {
    const { clock, signal } = this.#setup;
    const deadlineMs = clock.monotonic() + durationMs;

    while (clock.monotonic() < deadlineMs) {
      if (await shouldStop()) return;
      await sleep(clock, POLL_INTERVAL_MS);
      signal.throwIfAborted();
    }
  }

  /** Waits twice as long before each restart, as Kubernetes does, but not beyond the outage. */
  async backOffRestart(): Promise<void> {
    await this.wait(this.#restartDelayMs, () => !this.isActive);
    this.#restartDelayMs *= 2;
  }
}
