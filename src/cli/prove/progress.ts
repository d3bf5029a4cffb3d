/** Tells the user what `blumfeld prove` is doing, so that it is never silent for long. */
import { escapeMultilineText } from '../../basics/control-characters.ts';
import type { Clock } from '../../world/clock.ts';
import { formatWholeSeconds } from '../../prove/running/waiting.ts';

/**
 * How long the output may stay silent before a progress line. It is half of the ten seconds that
 * the manual promises, because timers are late on a busy machine.
 */
const REPORT_INTERVAL_MS = 5000;

export class ProgressReporter {
  readonly #clock: Clock;
  readonly #write: (text: string) => void;
  #step = '';
  #startedMs = 0;
  #timer: { cancel(): void } | undefined;
  /** What the present step is waiting for. */
  waitStatusText = '';

  constructor(clock: Clock, write: (text: string) => void) {
    this.#clock = clock;
    this.#write = write;
  }

  beginStep(step: string): void {
    this.#step = step;
    this.#startedMs = this.#clock.monotonic();
    if (this.#timer === undefined) this.#scheduleReport();
  }

  printLine(line: string): void {
    this.#write(escapeMultilineText(`${line}\n`));
    this.#scheduleReport();
  }

  stopReporting(): void {
    this.#timer?.cancel();
  }

  #scheduleReport(): void {
    this.#timer?.cancel();
    this.#timer = this.#clock.after(REPORT_INTERVAL_MS, () => {
      const elapsedText = formatWholeSeconds(this.#clock.monotonic() - this.#startedMs);
      this.printLine(`    ...  ${this.#step}, ${elapsedText}: ${this.waitStatusText}`);
    });
  }
}
