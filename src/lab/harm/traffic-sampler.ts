/**
 * Selects which requests of one API and connection `HarmObserver` examines. The busier the
 * connection, the more requests are skipped.
 */

/**
 * This many requests at the start of an epoch are all examined, because a consumer may need them to
 * fetch from all its new partitions.
 */
const START_REQUEST_COUNT = 16;
const MAX_SKIPPED_REQUESTS = 511;
/** Samples become rarer only while they follow each other within this time. */
const MAX_SAMPLE_PAUSE_MS = 1000;

export class TrafficSampler {
  #samplingEpoch = -1;
  #sampleCount = 0;
  #sampledAtMs = 0;
  #skipInterval = 0;
  #remainingSkipCount = 0;

  get isSkipping(): boolean {
    return this.#skipInterval > 0;
  }

  /**
   * Whether the next request may be skipped. The first request of a new `epoch` never is: the
   * caller raises `epoch` when a client may be starting or retrying.
   */
  trySkip(epoch: number): boolean {
    return epoch === this.#samplingEpoch && this.#remainingSkipCount-- > 0;
  }

  recordSample(epoch: number, monotonicMs: number): void {
    this.#sampleCount = epoch === this.#samplingEpoch ? this.#sampleCount + 1 : 0;
    const isBusy =
      this.#sampleCount > START_REQUEST_COUNT &&
      monotonicMs - this.#sampledAtMs < MAX_SAMPLE_PAUSE_MS;

    this.#skipInterval = isBusy ? Math.min(2 * this.#skipInterval + 1, MAX_SKIPPED_REQUESTS) : 0;
    this.#remainingSkipCount = this.#skipInterval;
    this.#samplingEpoch = epoch;
    this.#sampledAtMs = monotonicMs;
  }
}
