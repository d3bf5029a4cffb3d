/** A cluster for the reader's tests, whose logs, leaders and errors the test sets directly. It runs on a virtual clock. */
import type { ApiRequest, Kafka } from '../../../src/client/kafka.ts';
import type { ApiName } from '../../../src/wire/generated/apis.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../../src/wire/list-offsets-timestamp.ts';
import { parseBatches } from '../../../src/wire/record-batch.ts';
import { Refusal } from '../../../src/wire/refusal.ts';
import { ZERO_UUID } from '../../../src/wire/uuid.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';

export const NOW_MS = 1_000_000;

export class ScriptedPartition {
  leaderId = 1;
  leaderEpoch = 0;
  startOffset = 0;
  /** Each fetch returns `batchesPerFetch` of them. */
  log: Buffer[] = [];
  batchesPerFetch = Infinity;
  abortedTransactions: { producerId: bigint; firstOffset: bigint }[] = [];
  fetchError: number = ErrorCode.NONE;
  fetches = 0;

  get batches() {
    return parseBatches(Buffer.concat(this.log));
  }

  get endOffset(): number {
    return (this.batches.at(-1)?.lastOffset ?? -1) + 1;
  }

  errorFor(nodeId: number, currentLeaderEpoch = -1): number {
    if (nodeId !== this.leaderId) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    if (currentLeaderEpoch > this.leaderEpoch) return ErrorCode.UNKNOWN_LEADER_EPOCH;
    return currentLeaderEpoch < this.leaderEpoch ? ErrorCode.FENCED_LEADER_EPOCH : ErrorCode.NONE;
  }

  offsetAt(timestamp: number): number {
    if (timestamp === EARLIEST_TIMESTAMP) return this.startOffset;
    if (timestamp === LATEST_TIMESTAMP) return this.endOffset;
    return this.batches.find(({ maxTimestamp }) => maxTimestamp >= timestamp)?.baseOffset ?? -1;
  }
}

const UNREACHABLE = new Refusal('unavailable', 'no answer', { subject: 'broker 2', errorCode: ErrorCode.NETWORK_EXCEPTION });

/** Has the brokers 1 and 2, and one topic, `t`. */
export class ScriptedCluster {
  readonly clock = new VirtualClock(NOW_MS);
  /** Empty if the topic does not exist. */
  partitions: ScriptedPartition[];
  topicId = 'first';
  /** What broker 1 knows while it is cut off from the cluster. */
  isolated: ScriptedCluster | undefined;
  isSecondReachable = true;
  readonly kafka: Kafka;
  #anyId = 1;

  constructor(partitions: number) {
    this.partitions = Array.from({ length: partitions }, () => new ScriptedPartition());
    const broker = (nodeId: number, name: ApiName, request: unknown) => this.#answer(nodeId, name, request) as Promise<never>;
    const askFirst = (name: ApiName, request: unknown) => broker(this.isSecondReachable ? this.#anyId : 1, name, request);
    this.kafka = {
      clock: this.clock,
      random: new SeededRandom(1),
      sendToAnyBroker: askFirst,
      sendToController: askFirst,
      sendToBroker: broker,
      sendToCoordinator: (_groupId, name, request) => askFirst(name, request),
      listBrokerIds: () => Promise.resolve([1, 2]),
      switchMetadataBroker: () => void (this.#anyId = 3 - this.#anyId),
      supportsApi: () => Promise.resolve(true),
    };
  }

  at(partition: number): ScriptedPartition {
    return this.partitions[partition] ?? Object.assign(new ScriptedPartition(), { leaderId: -1 });
  }

  /** Lets time pass in steps, so that the reader reacts in between. */
  async pass(ms: number): Promise<void> {
    for (let left = ms; left >= 0; left -= 100) {
      await new Promise((resolve) => void setImmediate(resolve));
      if (left > 0) await this.clock.advance(100);
    }
  }

  async #answer(nodeId: number, name: ApiName, request: unknown): Promise<unknown> {
    if (nodeId === 1 && this.isolated !== undefined) return this.isolated.#answer(nodeId, name, request);
    if (nodeId === 2 && !this.isSecondReachable) throw UNREACHABLE;
    if (name === 'metadata') return this.#metadata();
    if (name === 'fetch') return this.#fetch(nodeId, request as ApiRequest<'fetch'>);
    if (name === 'listOffsets') {
      const partitions = (request as ApiRequest<'listOffsets'>).topics[0]?.partitions.map((one) => ({
        partitionIndex: one.partitionIndex,
        errorCode: this.at(one.partitionIndex).errorFor(nodeId, one.currentLeaderEpoch),
        offset: this.at(one.partitionIndex).offsetAt(Number(one.timestamp)),
      }));
      return { topics: [{ name: 't', partitions }] };
    }
    const partitions = (request as ApiRequest<'offsetForLeaderEpoch'>).topics[0]?.partitions.map((one) => {
      const { batches, endOffset } = this.at(one.partition);
      return {
        partition: one.partition,
        errorCode: this.at(one.partition).errorFor(nodeId, one.currentLeaderEpoch),
        leaderEpoch: one.leaderEpoch,
        endOffset: batches.find(({ partitionLeaderEpoch }) => partitionLeaderEpoch > one.leaderEpoch)?.baseOffset ?? endOffset,
      };
    });
    return { topics: [{ topic: 't', partitions }] };
  }

  #metadata() {
    const partitions = this.partitions.map(({ leaderId, leaderEpoch }, partitionIndex) => ({
      partitionIndex,
      leaderId,
      leaderEpoch,
    }));
    const errorCode = partitions.length > 0 ? ErrorCode.NONE : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    return { brokers: [{ nodeId: 1 }, { nodeId: 2 }], topics: [{ name: 't', topicId: this.topicId, errorCode, partitions }] };
  }

  async #fetch(nodeId: number, { topics, maxWaitMs }: ApiRequest<'fetch'>) {
    const { topicId = ZERO_UUID } = topics[0] ?? {};
    const topicError = (partition: number): number => {
      if (topicId !== ZERO_UUID && topicId !== this.topicId) return ErrorCode.UNKNOWN_TOPIC_ID;
      return partition < this.partitions.length ? ErrorCode.NONE : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    };
    const read = () =>
      (topics[0]?.partitions ?? []).map(({ partition, fetchOffset, currentLeaderEpoch }) => {
        const one = this.at(partition);
        const isInRange = fetchOffset >= one.startOffset && fetchOffset <= one.endOffset;
        const rangeError = isInRange ? ErrorCode.NONE : ErrorCode.OFFSET_OUT_OF_RANGE;
        const errorCode = topicError(partition) || one.fetchError || one.errorFor(nodeId, currentLeaderEpoch) || rangeError;
        const batches = one.batches.filter(({ lastOffset }) => errorCode === ErrorCode.NONE && lastOffset >= fetchOffset);
        const records = Buffer.concat(batches.slice(0, one.batchesPerFetch).map(({ bytes }) => bytes));
        return { partitionIndex: partition, errorCode, records, abortedTransactions: one.abortedTransactions };
      });
    for (const { partition } of topics[0]?.partitions ?? []) this.at(partition).fetches++;
    if (read().every(({ errorCode, records }) => errorCode === ErrorCode.NONE && records.length === 0))
      await new Promise<void>((resolve) => void this.clock.after(maxWaitMs, resolve));
    return { errorCode: ErrorCode.NONE, responses: [{ topic: topicId === ZERO_UUID ? 't' : '', topicId, partitions: read() }] };
  }
}
