/** Counts requests and measures their times, like Apache Kafka's RequestMetrics. */
import type { Dispatch, DispatchMiddleware } from '../api/dispatching.ts';
import type { ServedApi } from '../wire/header.ts';
import type { Clock } from '../world/clock.ts';
import { type MetricsExposition, formatLabels, type Metric } from './exposition.ts';
import { REQUEST_METRICS } from './names.ts';
import { DurationHistogram } from './quantiles.ts';

/** Apache Kafka's quantiles, in the notation of the JMX exporter. */
const QUANTILE_LABELS = ['0.50', '0.75', '0.95', '0.98', '0.99', '0.999'];
const QUANTILE_VALUES = QUANTILE_LABELS.map(Number);

interface ApiStats {
  readonly name: string;
  readonly countsByVersion: Map<number, number>;
  readonly totalHistogram: DurationHistogram;
  readonly localHistogram: DurationHistogram;
  readonly remoteHistogram: DurationHistogram;
}

export class RequestTimes {
  readonly #statsByApi = new Map<ServedApi | string, ApiStats>();
  readonly #clock: Clock;
  /**
   * Whether the request that is being dispatched is a follower's Fetch. Valid only until its
   * handler returns.
   */
  #isFollower = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Marks the current Fetch request as a follower's request. */
  markAsFollowerFetch(): void {
    this.#isFollower = true;
  }

  readonly middleware: DispatchMiddleware = (next: Dispatch): Dispatch => {
    const clock = this.#clock;
    return (requestHeader, connection, isDuringShutdown) => {
      const startMs = clock.monotonic();
      this.#isFollower = false;
      const response = next(requestHeader, connection, isDuringShutdown);
      const localEndMs = clock.monotonic();

      const stats = this.#getOrCreateStats(requestHeader.servedApi);
      const recordCompletion = (endMs: number): void => {
        const previousCount = stats.countsByVersion.get(requestHeader.apiVersion) ?? 0;
        stats.countsByVersion.set(requestHeader.apiVersion, previousCount + 1);
        stats.totalHistogram.add(endMs - startMs);
        stats.localHistogram.add(localEndMs - startMs);
        stats.remoteHistogram.add(endMs - localEndMs);
      };

      if (!(response instanceof Promise)) {
        recordCompletion(localEndMs);
        return response;
      }
      return response.then((delayedResponse) => {
        recordCompletion(clock.monotonic());
        return delayedResponse;
      });
    };
  };

  #getOrCreateStats(servedApi: ServedApi): ApiStats {
    const fetchName = this.#isFollower ? 'FetchFollower' : 'FetchConsumer';
    const key = servedApi.name === 'fetch' ? fetchName : servedApi;

    let stats = this.#statsByApi.get(key);
    if (stats === undefined) {
      const nowMs = this.#clock.monotonic();
      const totalHistogram = new DurationHistogram(nowMs);
      const localHistogram = new DurationHistogram(nowMs);
      const remoteHistogram = new DurationHistogram(nowMs);
      stats = {
        name: typeof key === 'string' ? key : servedApi.api.name,
        countsByVersion: new Map(),
        totalHistogram,
        localHistogram,
        remoteHistogram,
      };
      this.#statsByApi.set(key, stats);
    }

    return stats;
  }

  write(exposition: MetricsExposition): void {
    const {
      requests,
      totalTime,
      totalTimeCount,
      localTime,
      localTimeCount,
      remoteTime,
      remoteTimeCount,
    } = REQUEST_METRICS;

    for (const stats of this.#statsByApi.values()) {
      const { name: requestName, totalHistogram, localHistogram, remoteHistogram } = stats;
      for (const [version, count] of stats.countsByVersion) {
        exposition.add(requests, count, formatLabels({ request: requestName, version }));
      }

      this.#writeHistogram(exposition, requestName, totalHistogram, totalTime, totalTimeCount);
      this.#writeHistogram(exposition, requestName, localHistogram, localTime, localTimeCount);
      this.#writeHistogram(exposition, requestName, remoteHistogram, remoteTime, remoteTimeCount);
    }
  }

  #writeHistogram(
    exposition: MetricsExposition,
    requestName: string,
    histogram: DurationHistogram,
    metric: Metric,
    countMetric: Metric,
  ): void {
    const durationsMs = histogram.computeQuantiles(QUANTILE_VALUES, this.#clock.monotonic());
    for (const [index, durationMs] of durationsMs.entries()) {
      const labels = formatLabels({ quantile: QUANTILE_LABELS[index] ?? '', request: requestName });
      exposition.add(metric, durationMs, labels);
    }

    exposition.add(countMetric, histogram.count, formatLabels({ request: requestName }));
  }
}
