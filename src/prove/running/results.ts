/**
 * Polls the records that the application writes and the rows that `--check` prints, to see whether
 * they are complete and whether they still change.
 */
import type { BaselineStats } from './run.ts';
import type { ProofSetup } from '../setup.ts';
import type { ApplicationTrialRun } from './trial.ts';

/**
 * An application with more than this many times its usual number of results is taken to repeat the
 * same ones endlessly.
 */
const MAX_RESULT_COUNT_FACTOR = 2;

export class ResultsMonitor {
  readonly #trial: ApplicationTrialRun;
  readonly #setup: ProofSetup;
  readonly #baselineStats: BaselineStats | undefined;
  #lastPollMs = Number.NEGATIVE_INFINITY;
  #lastChangeMs = 0;
  #lastFingerprint: string | undefined;
  /**
   * Whether the results contain everything that the runs without injected failures have written.
   */
  isComplete = false;
  /** Whether there are far more results than without injected failures. */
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

  /** For how long the results have been seen to stay the same. */
  get unchangedForMs(): number {
    return Math.max(0, this.#lastPollMs - this.#lastChangeMs);
  }

  /**
   * Reads the results again. Returns false without reading if the last poll is too recent, because
   * each poll may run the command of `--check`.
   */
  async poll(): Promise<boolean> {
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
