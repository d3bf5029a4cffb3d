/** Counts appends and fetches by topic, like Apache Kafka's BrokerTopicMetrics. */
import type { AppendResult } from '../log/log-contract.ts';
import type { FetchedData } from '../partition/fetch-sessions.ts';
import type { TrafficHooks } from '../partition/traffic.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { type Exposition, labelsOf } from './exposition.ts';
import { REPLICATION_BYTES_OUT, TRAFFIC_METRICS } from './names.ts';

type Counts = { -readonly [K in keyof typeof TRAFFIC_METRICS]: number };

const NAMES = Object.keys(TRAFFIC_METRICS) as (keyof Counts)[];
/** Apache Kafka reports these metrics for a topic only after its first failure. */
const ONLY_IF_ANY: ReadonlySet<keyof Counts> = new Set(['failedProduceRequests', 'failedFetchRequests']);

/** Apache Kafka does not count these errors as failed requests. */
const EXPECTED: ReadonlySet<number> = new Set([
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

const none = (): Counts => ({
  messagesIn: 0,
  bytesIn: 0,
  bytesOut: 0,
  produceRequests: 0,
  fetchRequests: 0,
  failedProduceRequests: 0,
  failedFetchRequests: 0,
});

export class Traffic {
  readonly #topics = new Map<string, Counts>();
  readonly #all = none();
  #replicationBytesOut = 0;

  watch(traffic: TrafficHooks): void {
    traffic.onAppend = (topic, sizeInBytes, result) => this.#appended(topic, sizeInBytes, result);
    traffic.onFetch = (replicaId, results) => {
      const count = (all: readonly FetchedData[]): void => this.#fetched(replicaId, all);
      if (results instanceof Promise) results.then(count, () => undefined);
      else count(results);
    };
  }

  forget(topic: string): void {
    this.#topics.delete(topic);
  }

  #of(topic: string): Counts {
    let counts = this.#topics.get(topic);
    if (counts === undefined) {
      counts = none();
      this.#topics.set(topic, counts);
    }
    return counts;
  }

  #appended(topic: string, sizeInBytes: number, result: AppendResult): void {
    const isFailure = !result.ok && !EXPECTED.has(result.error);
    const messages = result.ok ? result.lastOffset - result.firstOffset + 1 : 0;
    for (const counts of [this.#all, this.#of(topic)]) {
      counts.produceRequests++;
      if (isFailure) counts.failedProduceRequests++;
      if (!result.ok) continue;
      counts.messagesIn += messages;
      counts.bytesIn += sizeInBytes;
    }
  }

  #fetched(replicaId: number, results: readonly FetchedData[]): void {
    for (const { partition, data, sizeInBytes } of results) {
      if (partition.topic === undefined) continue;
      const isFailure = data.errorCode !== ErrorCode.NONE && !EXPECTED.has(data.errorCode);
      if (replicaId >= 0) this.#replicationBytesOut += sizeInBytes;
      for (const counts of [this.#all, this.#of(partition.topic)]) {
        counts.fetchRequests++;
        if (isFailure) counts.failedFetchRequests++;
        if (replicaId < 0) counts.bytesOut += sizeInBytes;
      }
    }
  }

  write(to: Exposition): void {
    for (const name of NAMES) {
      to.add(TRAFFIC_METRICS[name], this.#all[name]);
      for (const [topic, counts] of this.#topics) {
        if (counts[name] > 0 || !ONLY_IF_ANY.has(name)) to.add(TRAFFIC_METRICS[name], counts[name], labelsOf({ topic }));
      }
    }
    to.add(REPLICATION_BYTES_OUT, this.#replicationBytesOut);
  }
}
