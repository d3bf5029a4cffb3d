/** The time for which a quota mutes a connection (KIP-219). */
import type { Clock, Timer } from '../../world/clock.ts';

export class Throttle {
  readonly #clock: Clock;
  readonly #onEnd: () => void;
  #timer: Timer | undefined;
  #endsAtMs = 0;

  constructor(clock: Clock, onEnd: () => void) {
    this.#clock = clock;
    this.#onEnd = onEnd;
  }

  get remainingMs(): number {
    return this.#timer === undefined ? 0 : Math.max(0, this.#endsAtMs - this.#clock.monotonic());
  }

  /** Mutes the connection for `durationMs` from now, unless it is already muted for longer. */
  extend(durationMs: number): void {
    if (durationMs <= this.remainingMs) return;

    this.#endsAtMs = this.#clock.monotonic() + durationMs;
    this.#timer?.cancel();
    this.#timer = this.#clock.after(durationMs, () => {
      this.#timer = undefined;
      this.#onEnd();
    });
  }

  cancel(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
