/**
 * Follows the records and rows of a run, to see whether they are complete and whether they still
 * change.
 */
import type { BaselineStats } from './run.ts';
import type { ProofSetup } from '../setup.ts';
import type { ApplicationTrialRun } from './trial.ts';

/**
 * An application that has written this many times its usual results writes the same ones again and
 * again.
 */
const MAX_RESULT_COUNT_FACTOR = 2;

export class ResultsMonitor {
  readonly #trial: ApplicationTrialRun;
  readonly #setup: ProofSetup;
  readonly #baselineStats: BaselineStats | undefined;
  #lastPollMs = Number.NEGATIVE_INFINITY;
  #lastChangeMs = 0;
  #lastFingerprint: string | undefined;
  /** Whether they contain everything that the runs without injected failures have written. */
  isComplete = false;
  /** Whether there are far more of them than without injected failures. */
  isFarAboveBaselineCount = false;

  constructor(
    trial: ApplicationTrialRun,
    setup: ProofSetup,
    baselineStats: BaselineStats | undefined,
  ) {
    this.#trial = trial;
    this.#setup = setup;
    this.#baselineStats = baselineStats;
  }

  /** For how long they have been seen to stay the same. */
  get unchangedForMs(): number {
    return Math.max(0, this.#lastPollMs - this.#lastChangeMs);
  }

  /**
   * Reads them again. Returns false if it is too early for that, because each look may run the
   * command of `--check`.
   */
  async poll(): Promise<boolean> {
    // An application that has read everything is done once it is idle for `settleTimeMs`.
    const { clock, settleTimeMs } = this.#setup;
    if (clock.monotonic() - this.#lastPollMs < settleTimeMs) return false;

    const outputs = await this.#trial.readOutputs();
    const rows = await this.#trial.tryReadRows();
    this.#lastPollMs = clock.monotonic();

    const fingerprint = JSON.stringify([outputs.length, rows?.linesAfterInput.toSorted()]);
    if (fingerprint !== this.#lastFingerprint) this.#lastChangeMs = this.#lastPollMs;
    this.#lastFingerprint = fingerprint;

    const acceptedIds = this.#trial.callerSetup?.readAcceptedIds();
    this.isComplete = this.#baselineStats?.isComplete(outputs, rows, acceptedIds) === true;
    const resultCount = outputs.length + (rows?.linesAfterInput.length ?? 0);
    this.isFarAboveBaselineCount =
      this.#baselineStats !== undefined &&
      resultCount > MAX_RESULT_COUNT_FACTOR * this.#baselineStats.resultCount;
    return true;
  }
}
