/** Delays work to keep its average rate below a limit. Source: Apache Kafka's Throttler. */
import type { Clock } from '../../world/clock.ts';

/**
 * The longest delay, about 30 years. It stands in for the infinite delay at a rate of 0, which
 * Apache Kafka allows.
 */
const MAX_DELAY_MS = 1e12;
/** The rate is checked at most once in this interval. */
const CHECK_INTERVAL_MS = 300;

export class Throttle {
  readonly #clock: Clock;
  readonly #unitsPerSecond: number;
  #periodStartMs: number;
  #unitsInPeriod = 0;

  constructor(clock: Clock, unitsPerSecond: number) {
    this.#clock = clock;
    this.#unitsPerSecond = unitsPerSecond;
    this.#periodStartMs = clock.monotonic();
  }

  /** Notes `units` of finished work, and returns how many milliseconds to wait. */
  recordAndGetDelayMs(units: number): number {
    this.#unitsInPeriod += units;
    const elapsedMs = this.#clock.monotonic() - this.#periodStartMs;
    if (elapsedMs <= CHECK_INTERVAL_MS || this.#unitsInPeriod <= 0) return 0;

    const requiredDelayMs = (this.#unitsInPeriod * 1000) / this.#unitsPerSecond - elapsedMs;
    const delayMs = requiredDelayMs > 0 ? Math.min(MAX_DELAY_MS, Math.round(requiredDelayMs)) : 0;

    this.#periodStartMs += elapsedMs + delayMs;
    this.#unitsInPeriod = 0;
    return delayMs;
  }
}
