/** Counts appends and fetches by topic, like Apache Kafka's BrokerTopicMetrics. */
import type { AppendResult } from '../log/log-contract.ts';
import type { FetchedData } from '../partition/fetch-sessions.ts';
import type { TrafficMetricsHooks } from '../partition/traffic.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { type MetricsExposition, formatLabels } from './exposition.ts';
import { REPLICATION_BYTES_OUT_METRIC, TRAFFIC_METRICS } from './names.ts';

type TrafficCounts = { -readonly [K in keyof typeof TRAFFIC_METRICS]: number };

const COUNTER_NAMES = Object.keys(TRAFFIC_METRICS) as (keyof TrafficCounts)[];

/** Apache Kafka reports these metrics for a topic only after its first failure. */
const COUNTERS_OMITTED_WHEN_ZERO: ReadonlySet<keyof TrafficCounts> = new Set([
  'failedProduceRequests',
  'failedFetchRequests',
]);

/** Apache Kafka does not count these errors as failed requests. */
const EXPECTED_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.INCONSISTENT_TOPIC_ID,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.UNKNOWN_LEADER_EPOCH,
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.REPLICA_NOT_AVAILABLE,
  ErrorCode.OFFSET_OUT_OF_RANGE,
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.KAFKA_STORAGE_ERROR,
]);

const createZeroCounts = (): TrafficCounts => ({
  messagesIn: 0,
  bytesIn: 0,
  bytesOut: 0,
  produceRequests: 0,
  fetchRequests: 0,
  failedProduceRequests: 0,
  failedFetchRequests: 0,
});

export class TopicTrafficCounters {
  readonly #countsByTopic = new Map<string, TrafficCounts>();
  readonly #totalCounts = createZeroCounts();
  #replicationBytesOut = 0;

  installHooks(hooks: TrafficMetricsHooks): void {
    hooks.onAppend = (topic, sizeInBytes, result) => this.#recordAppend(topic, sizeInBytes, result);
    hooks.onFetch = (replicaId, results) => {
      const countResults = (fetchResults: readonly FetchedData[]): void =>
        this.#recordFetch(replicaId, fetchResults);

      if (results instanceof Promise) results.then(countResults, () => undefined);
      else countResults(results);
    };
  }

  removeTopic(topic: string): void {
    this.#countsByTopic.delete(topic);
  }

  #getOrCreateCounts(topic: string): TrafficCounts {
    let counts = this.#countsByTopic.get(topic);
    if (counts === undefined) {
      counts = createZeroCounts();
      this.#countsByTopic.set(topic, counts);
    }
    return counts;
  }

  #recordAppend(topic: string, sizeInBytes: number, result: AppendResult): void {
    const isFailure = !result.ok && !EXPECTED_ERRORS.has(result.error);
    const messageCount = result.ok ? result.lastOffset - result.firstOffset + 1 : 0;

    for (const counts of [this.#totalCounts, this.#getOrCreateCounts(topic)]) {
      counts.produceRequests++;
      if (isFailure) counts.failedProduceRequests++;
      if (!result.ok) continue;

      counts.messagesIn += messageCount;
      counts.bytesIn += sizeInBytes;
    }
  }

  #recordFetch(replicaId: number, results: readonly FetchedData[]): void {
    for (const { partition, data, sizeInBytes } of results) {
      if (partition.topic === undefined) continue;

      const isFailure = data.errorCode !== ErrorCode.NONE && !EXPECTED_ERRORS.has(data.errorCode);
      const isFromFollower = replicaId >= 0;
      if (isFromFollower) this.#replicationBytesOut += sizeInBytes;

      for (const counts of [this.#totalCounts, this.#getOrCreateCounts(partition.topic)]) {
        counts.fetchRequests++;
        if (isFailure) counts.failedFetchRequests++;
        if (!isFromFollower) counts.bytesOut += sizeInBytes;
      }
    }
  }

  write(exposition: MetricsExposition): void {
    for (const name of COUNTER_NAMES) {
      exposition.add(TRAFFIC_METRICS[name], this.#totalCounts[name]);
      for (const [topic, counts] of this.#countsByTopic) {
        if (counts[name] > 0 || !COUNTERS_OMITTED_WHEN_ZERO.has(name)) {
          exposition.add(TRAFFIC_METRICS[name], counts[name], formatLabels({ topic }));
        }
      }
    }

    exposition.add(REPLICATION_BYTES_OUT_METRIC, this.#replicationBytesOut);
  }
}
