/**
 * The throttle of replication on one side, leader or follower. All partitions that are listed as
 * throttled share one rate limit. Traffic is recorded first; once it exceeds the limit, further
 * traffic has to wait.
 *
 * Source: ReplicationQuotaManager and TopicConfigHandler in Apache Kafka; KIP-73.
 */
import { type QuotaWindows, WindowedRate } from './windowed-rate.ts';

export interface ReplicationThrottleOptions {
  readonly nodeId: number;
  readonly windows: QuotaWindows;
  now(): number;
  /** Bytes per second; undefined if there is no limit. */
  getLimitBytesPerSecond(): number | undefined;
  /** The topic's list of throttled replicas: `*`, or `partition:broker` pairs with commas. */
  getThrottledReplicas(topic: string): string;
}

const ALL_REPLICAS = '*';

export class ReplicationThrottle {
  readonly #options: ReplicationThrottleOptions;
  readonly #rate: WindowedRate;
  /** The last parsed list of each topic, cached because every fetch needs it. */
  readonly #parsedListsByTopic = new Map<
    string,
    { readonly text: string; readonly replicas: ReadonlySet<string> }
  >();

  constructor(options: ReplicationThrottleOptions) {
    this.#options = options;
    this.#rate = new WindowedRate(options.windows, { allowsSingleWindowSpan: true });
  }

  /** Whether this broker's replica of the partition is throttled. */
  isThrottled(topic: string, partition: number): boolean {
    if (this.#options.getLimitBytesPerSecond() === undefined) return false;
    const text = this.#options.getThrottledReplicas(topic);
    if (text === '') return false;

    let parsedList = this.#parsedListsByTopic.get(topic);
    if (parsedList?.text !== text) {
      parsedList = { text, replicas: new Set(text.split(',').map((entry) => entry.trim())) };
      this.#parsedListsByTopic.set(topic, parsedList);
    }

    return (
      parsedList.replicas.has(ALL_REPLICAS) ||
      parsedList.replicas.has(`${partition}:${this.#options.nodeId}`)
    );
  }

  /** Adds replicated bytes to the measured rate. Call it for throttled partitions only. */
  record(bytes: number): void {
    this.#rate.record(bytes, this.#options.now());
  }

  get isExceeded(): boolean {
    const limit = this.#options.getLimitBytesPerSecond();
    return limit !== undefined && this.#rate.measureRatePerSecond(this.#options.now()) > limit;
  }
}
