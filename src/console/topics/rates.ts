/** Calculates the records per second of topics from their end offsets in successive responses. */

const MAX_RATE_SAMPLES = 30;

interface RateHistory {
  readonly sampledAtMs: number;
  readonly endOffset: number;
  /** Records per second, oldest first. */
  readonly rates: readonly number[];
}

export class TopicRateTracker {
  readonly #historyByTopic = new Map<string, RateHistory>();

  addSample(name: string, endOffset: number, sampledAtMs: number): void {
    const previousHistory = this.#historyByTopic.get(name);
    if (previousHistory === undefined || endOffset < previousHistory.endOffset) {
      this.#historyByTopic.set(name, { sampledAtMs, endOffset, rates: [] });
      return;
    }
    if (sampledAtMs <= previousHistory.sampledAtMs) return;

    const recordCount = endOffset - previousHistory.endOffset;
    const elapsedMs = sampledAtMs - previousHistory.sampledAtMs;
    const rate = (recordCount * 1000) / elapsedMs;
    this.#historyByTopic.set(name, {
      sampledAtMs,
      endOffset,
      rates: [...previousHistory.rates, rate].slice(-MAX_RATE_SAMPLES),
    });
  }

  getRates(name: string): readonly number[] {
    return this.#historyByTopic.get(name)?.rates ?? [];
  }
}
