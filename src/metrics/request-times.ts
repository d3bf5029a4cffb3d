/** Counts requests and measures their times, like Apache Kafka's RequestMetrics. */
import type { Dispatch, DispatchMiddleware } from '../api/dispatching.ts';
import type { ServedApi } from '../wire/header.ts';
import type { Clock } from '../world/clock.ts';
import { type Exposition, labelsOf, type Metric } from './exposition.ts';
import { REQUEST_METRICS } from './names.ts';
import { Quantiles } from './quantiles.ts';

/** Apache Kafka's quantiles, in the notation of the JMX exporter. */
const QUANTILES = ['0.50', '0.75', '0.95', '0.98', '0.99', '0.999'];
const PARTS = QUANTILES.map(Number);

interface Api {
  readonly name: string;
  readonly versions: Map<number, number>;
  readonly total: Quantiles;
  readonly local: Quantiles;
  readonly remote: Quantiles;
}

export class RequestTimes {
  readonly #apis = new Map<ServedApi | string, Api>();
  readonly #clock: Clock;
  /** True during the synchronous part of a follower's request. */
  #isFollower = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Marks the current Fetch request as a follower's request. */
  noteFollower(): void {
    this.#isFollower = true;
  }

  readonly layer: DispatchMiddleware = (next: Dispatch): Dispatch => {
    const clock = this.#clock;
    return (head, connection, isLate) => {
      const begunMs = clock.monotonic();
      this.#isFollower = false;
      const answer = next(head, connection, isLate);
      const waitsMs = clock.monotonic();
      const api = this.#of(head.servedApi);
      const answered = (endedMs: number): void => {
        api.versions.set(head.apiVersion, (api.versions.get(head.apiVersion) ?? 0) + 1);
        api.total.add(endedMs - begunMs);
        api.local.add(waitsMs - begunMs);
        api.remote.add(endedMs - waitsMs);
      };
      if (!(answer instanceof Promise)) {
        answered(waitsMs);
        return answer;
      }
      return answer.then((late) => {
        answered(clock.monotonic());
        return late;
      });
    };
  };

  #of(served: ServedApi): Api {
    const key = served.name !== 'fetch' ? served : this.#isFollower ? 'FetchFollower' : 'FetchConsumer';
    let api = this.#apis.get(key);
    if (api === undefined) {
      const nowMs = this.#clock.monotonic();
      const [total, local, remote] = [new Quantiles(nowMs), new Quantiles(nowMs), new Quantiles(nowMs)];
      api = { name: typeof key === 'string' ? key : served.api.name, versions: new Map(), total, local, remote };
      this.#apis.set(key, api);
    }
    return api;
  }

  write(to: Exposition): void {
    const { requests, totalTime, totalTimeCount, localTime, localTimeCount, remoteTime, remoteTimeCount } = REQUEST_METRICS;
    for (const { name: request, versions, total, local, remote } of this.#apis.values()) {
      for (const [version, count] of versions) to.add(requests, count, labelsOf({ request, version }));
      this.#times(to, request, total, totalTime, totalTimeCount);
      this.#times(to, request, local, localTime, localTimeCount);
      this.#times(to, request, remote, remoteTime, remoteTimeCount);
    }
  }

  #times(to: Exposition, request: string, times: Quantiles, metric: Metric, count: Metric): void {
    for (const [i, ms] of times.of(PARTS, this.#clock.monotonic()).entries()) {
      to.add(metric, ms, labelsOf({ quantile: QUANTILES[i] ?? '', request }));
    }
    to.add(count, times.count, labelsOf({ request }));
  }
}
