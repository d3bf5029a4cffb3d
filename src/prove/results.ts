/** Follows the records and rows of a run, to see whether they are complete and whether they still change. */
import type { Quiet } from './run.ts';
import type { Setup } from './setup.ts';
import type { Trial } from './trial.ts';

/** An application that has written this many times its usual results writes the same ones again and again. */
const MOST_TIMES = 2;

export class Results {
  readonly #trial: Trial;
  readonly #setup: Setup;
  readonly #quiet: Quiet | undefined;
  #lookedMs = Number.NEGATIVE_INFINITY;
  #changedMs = 0;
  #seen: string | undefined;
  /** Whether they contain everything that the runs without an event have written. */
  isComplete = false;
  /** Whether there are far more of them than without an event. */
  isExcessive = false;

  constructor(trial: Trial, setup: Setup, quiet: Quiet | undefined) {
    this.#trial = trial;
    this.#setup = setup;
    this.#quiet = quiet;
  }

  /** For how long they have been seen to stay the same. */
  get steadyMs(): number {
    return Math.max(0, this.#lookedMs - this.#changedMs);
  }

  /** Reads them again. Returns false if it is too early for that, because each look may run the command of `--check`. */
  async look(): Promise<boolean> {
    const { clock, settledMs } = this.#setup;
    if (clock.monotonic() - this.#lookedMs < settledMs) return false;
    const outputs = await this.#trial.outputs();
    const rows = await this.#trial.rowsSoFar();
    this.#lookedMs = clock.monotonic();
    const seen = JSON.stringify([outputs.length, rows?.after.toSorted()]);
    if (seen !== this.#seen) this.#changedMs = this.#lookedMs;
    this.#seen = seen;
    this.isComplete = this.#quiet?.isComplete(outputs, rows) === true;
    const count = outputs.length + (rows?.after.length ?? 0);
    this.isExcessive = this.#quiet !== undefined && count > MOST_TIMES * this.#quiet.resultCount;
    return true;
  }
}
