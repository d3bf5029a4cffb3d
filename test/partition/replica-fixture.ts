/** Replicas of broker 1 with logs in memory. The test plays the controller, and the brokers 0 and 2. */
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../src/log/log-config.ts';
import type { Log } from '../../src/log/log.ts';
import type { FetchedPartition } from '../../src/partition/fetch-sessions.ts';
import type { LeaderAndIsr } from '../../src/partition/in-sync-set.ts';
import { Partition, type PartitionOptions } from '../../src/partition/partition.ts';
import type { LeaderEndPoint } from '../../src/partition/replica-fetcher.ts';
import { Replication, type ReplicationOptions, type Throttle } from '../../src/partition/replication.ts';
import { APIS, type ApiTypes } from '../../src/wire/generated/apis.ts';
import type { FetchResponsePartitionDataDraft } from '../../src/wire/generated/fetch.ts';
import { Reader } from '../../src/wire/reader.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { ZERO_UUID } from '../../src/wire/uuid.ts';
import { Writer } from '../../src/wire/writer.ts';
import { StorageFailure } from '../../src/world/files.ts';
import { batchOf, idOf, NODE_ID, SmallBroker } from '../support/small-broker.ts';

const LEADER_EPOCH = 5;
export const MAX_LAG_MS = 1000;
export const BATCH_BYTES = batchOf(['a']).length;
export const DISK_FAILURE = new StorageFailure('write', '/data', 'EIO');

export interface ReplicaOptions extends Partial<LeaderAndIsr>, Pick<PartitionOptions, 'worstCaseDelays'> {
  readonly topic?: string;
  readonly index?: number;
  /** The log has a batch of one record for each of these leader epochs. */
  readonly epochs?: readonly number[];
  readonly highWatermark?: number;
  readonly logStartOffset?: number;
  readonly config?: Partial<LogConfig>;
}

interface Call<N extends 'fetch' | 'alterPartition'> {
  readonly request: ApiTypes[N]['requestDraft'];
  respond(response: ApiTypes[N]['response'] | undefined): void;
}

class FakeThrottle implements Throttle {
  applies = false;
  isExceeded = false;
  readonly recorded: number[] = [];
  isThrottled = (): boolean => this.applies;
  record = (bytes: number): void => void this.recorded.push(bytes);
}

export class ReplicaFixture {
  readonly broker = new SmallBroker();
  readonly fenced = new Set<number>();
  readonly throttles = { leader: new FakeThrottle(), follower: new FakeThrottle() };
  /** The requests that wait for a response. */
  readonly fetches: (Call<'fetch'> & { readonly leaderId: number })[] = [];
  readonly alterations: Call<'alterPartition'>[] = [];
  readonly logged: string[] = [];
  readonly replication: Replication;
  leaderOffsets: LeaderEndPoint['fetchOffsetRange'] = () => Promise.resolve(undefined);
  interruptions = 0;
  #logCount = 0;

  constructor(options: Partial<ReplicationOptions> = {}) {
    this.replication = new Replication({
      clock: this.broker.clock,
      nodeId: NODE_ID,
      getBrokerEpoch: () => 7,
      maxWaitMs: 500,
      minBytes: 1,
      maxBytes: 10_000,
      partitionMaxBytes: 1000,
      backoffMs: 50,
      maxLagMs: MAX_LAG_MS,
      throttles: this.throttles,
      log: (message) => void this.logged.push(message),
      isEligibleForIsr: (brokerId) => !this.fenced.has(brokerId),
      createLeaderEndPoint: (leaderId) => (this.fenced.has(leaderId) ? undefined : this.#connect(leaderId)),
      alterPartition: (request) => new Promise((respond) => void this.alterations.push({ request, respond })),
      ...options,
    });
  }

  #connect(leaderId: number): LeaderEndPoint {
    return {
      fetch: (request) => new Promise((respond) => void this.fetches.push({ leaderId, request, respond })),
      fetchOffsetRange: (partition) => this.leaderOffsets(partition),
      interrupt: () => {
        this.interruptions++;
        const index = this.fetches.findIndex((fetch) => fetch.leaderId === leaderId);
        if (index >= 0) this.fetches.splice(index, 1)[0]?.respond(undefined);
      },
    };
  }

  async createLog({ epochs = [], highWatermark = 0, logStartOffset = 0, config }: ReplicaOptions = {}): Promise<Log> {
    const log = await this.broker.directory.create('log', this.#logCount++, idOf('log'), { ...DEFAULT_LOG_CONFIG, ...config });
    for (const [offset, leaderEpoch] of epochs.entries())
      log.append(batchAt(offset, leaderEpoch), { leaderEpoch, origin: 'replication' });
    await this.broker.turn();

    log.setHighWatermark(Math.max(highWatermark, logStartOffset));
    log.advanceLogStartOffset(logStartOffset);
    return log;
  }

  /** By default, broker 1 leads orders-0, and broker 0 is its in-sync follower. */
  async createReplica(options: ReplicaOptions = {}): Promise<Partition> {
    const { topic = 'orders', index = 0, replicas = [NODE_ID, 0], worstCaseDelays } = options;
    const log = await this.createLog(options);
    const partition = new Partition({
      nodeId: NODE_ID,
      topic,
      topicId: idOf(topic),
      index,
      log,
      replicaControl: this.replication,
      worstCaseDelays,
    });
    partition.applyLeaderAndIsr({
      leader: NODE_ID,
      leaderEpoch: LEADER_EPOCH,
      partitionEpoch: 10,
      replicas,
      isr: replicas,
      ...options,
    });
    return partition;
  }

  /** Creates the replicas, which by default follow broker 0, and starts their replication in one turn. */
  async replicate(first: ReplicaOptions = {}, ...others: ReplicaOptions[]): Promise<Partition> {
    const partition = await this.createReplica({ leader: 0, ...first });
    const rest = await Promise.all(others.map((options) => this.createReplica({ leader: 0, ...options })));
    for (const replica of [partition, ...rest]) this.replication.update(replica);
    await this.broker.turn();
    return partition;
  }

  async produce(partition: Partition, records = batchOf(['a'])): Promise<void> {
    partition.append(records, { requiredAcks: 1, origin: 'coordinator' });
    await this.broker.turn();
  }

  /** Responds to the oldest fetch, by default for orders-0. */
  async respond(
    partitions: readonly Partial<FetchResponsePartitionDataDraft>[],
    { errorCode = 0, sessionId = 7 } = {},
  ): Promise<void> {
    const complete = partitions.map((data) => ({
      partitionIndex: 0,
      errorCode: 0,
      highWatermark: 0,
      records: Buffer.alloc(0),
      ...data,
    }));
    const writer = new Writer();
    APIS.fetch.writeResponse(
      writer,
      { errorCode, sessionId, responses: [{ topicId: idOf('orders'), partitions: complete }] },
      17,
    );

    const fetch = this.fetches.shift();
    if (fetch === undefined) throw new Error('no fetch waits for a response');
    fetch.respond(APIS.fetch.readResponse(new Reader(writer.concat()), 17));
    await this.broker.turn();
  }
}

export function batchAt(baseOffset: number, partitionLeaderEpoch = LEADER_EPOCH, recordCount = 1): Buffer {
  const records = Array.from({ length: recordCount }, () => ({
    key: null,
    value: Buffer.from('a'),
    timestamp: 1000 + baseOffset,
  }));
  return buildBatch({ baseOffset, partitionLeaderEpoch, records });
}

/** Applies a change with the next partition epoch. */
export function changeLeadership(partition: Partition, change: Partial<LeaderAndIsr>): void {
  const { leaderId, leaderEpoch, partitionEpoch, replicas, isr } = partition;
  partition.applyLeaderAndIsr({ leader: leaderId, leaderEpoch, partitionEpoch: partitionEpoch + 1, replicas, isr, ...change });
}

export function noteFetch(partition: Partition, brokerId: number, fetchOffset: number, startOffset = 0): boolean {
  return partition.recordFollowerFetch({ brokerId, brokerEpoch: 7, fetchOffset, startOffset });
}

/** Makes the log read asynchronously, as it does for records that are no longer in memory. */
export function readFromDisk(log: Log): void {
  const read = log.read.bind(log);
  log.read = async (offset, options) => read(offset, options);
}

export function fetchedPartition(fields: Partial<FetchedPartition> = {}): FetchedPartition {
  return {
    topic: 'orders',
    topicId: ZERO_UUID,
    index: 0,
    fetchOffset: 0,
    maxBytes: 10_000,
    currentLeaderEpoch: -1,
    lastFetchedEpoch: -1,
    logStartOffset: -1,
    returnedHighWatermark: -1,
    returnedLogStartOffset: -1,
    ...fields,
  };
}

/** Lets a test see whether work has completed, without waiting for it. */
export function observe<T>(work: T | Promise<T>): { isDone: boolean; value?: T } {
  if (!(work instanceof Promise)) return { isDone: true, value: work };
  const state = { isDone: false };
  void work.then((value) => Object.assign(state, { isDone: true, value }));
  return state;
}
