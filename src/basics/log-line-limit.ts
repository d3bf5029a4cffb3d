/**
 * Bounds the log lines about a problem that repeats. Each key gets at most one line in a period.
 * Clients can cause any number of keys, so the total number of lines in a period is bounded, too.
 */
const MAX_LINES_PER_PERIOD = 20;

export class LogLineLimit {
  readonly #clock: { monotonic(): number };
  readonly #periodMs: number;
  readonly #loggedKeys = new Set<string>();
  #periodEndMs = Number.NEGATIVE_INFINITY;

  constructor(clock: { monotonic(): number }, periodMs = 60_000) {
    this.#clock = clock;
    this.#periodMs = periodMs;
  }

  /** True if the period of the last `claim` has used up its lines, so that every key is refused. */
  get isReached(): boolean {
    return this.#loggedKeys.size >= MAX_LINES_PER_PERIOD;
  }

  /** Returns true if the caller may log a line for this key now. */
  claim(key: string): boolean {
    const nowMs = this.#clock.monotonic();
    if (nowMs >= this.#periodEndMs) {
      this.#periodEndMs = nowMs + this.#periodMs;
      this.#loggedKeys.clear();
    }
    if (this.#loggedKeys.has(key) || this.isReached) return false;

    this.#loggedKeys.add(key);
    return true;
  }
}
