/**
 * The topic that stores the registry's records, usually `_schemas`. Reading it up to the end before each answer makes the
 * registry see what other programs write, and whether the topic was deleted, emptied or restored in the meantime.
 */
import { computeBackoffMs } from '../../basics/backoff.ts';
import { describeConfigs } from '../../admin/configs.ts';
import { sleep } from '../../basics/sleep.ts';
import type { Kafka } from '../../client/kafka.ts';
import { produceBatch, type ProducerState } from '../../client/writer/produce-request.ts';
import { createTopic } from '../../admin/topic-changes.ts';
import { type FetchedPartition, fetchOnce, createReadError } from '../../client/reader/fetch.ts';
import { fetchOffsetsForTime } from '../../client/reader/leader-offsets.ts';
import { throwOnErrorCode } from '../../client/refused.ts';
import { RetryBackoff } from '../../client/retries.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { EARLIEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import { decodeBatchRecords } from '../../wire/record.ts';
import { errorCodeOf, Refusal } from '../../wire/refusal.ts';
import { RegistryError, storeFailed } from '../errors.ts';
import type { StoredRecord } from '../state/registry-state.ts';
import { Slices } from '../../world/slices.ts';
import { TopicWriter } from './topic-writer.ts';
import { READ_UNCOMMITTED } from '../../wire/special-values.ts';

export interface TopicEnd {
  /** A different object means a different log, for example after a snapshot was restored. */
  readonly log: object;
  readonly startOffset: number;
  readonly endOffset: number;
}

export interface SchemasTopicOptions {
  readonly kafka: Kafka;
  readonly name: string;
  /** Returns the end of the topic without a request, if this process knows it. */
  readonly end?: ((topic: string) => TopicEnd | undefined) | undefined;
  /** Writes only to a topic that no other vendor's registry uses. */
  readonly isGuest?: boolean | undefined;
}

/** Receives the records of the topic in order. */
interface Follower {
  apply(record: StoredRecord): void;
  /** Discards the state from all earlier records, because the topic was replaced or truncated. */
  restart(): void;
}

export type NewRecord = Pick<StoredRecord, 'key' | 'value'>;

interface Place {
  readonly topicId: string;
  readonly leader: number;
}

const MOST_REPLICAS = 3;
const FETCH_BYTES = 8 * 1024 * 1024;
/** How long a request is retried while the partition has no leader. */
const TIMEOUT_MS = 10_000;
const RETRY_MS = 50;
const REQUEST_MS = 10_000;

/** Errors after another registry has taken over, or after the topic was replaced. */
const OUTDATED: readonly number[] = [
  ErrorCode.INVALID_PRODUCER_EPOCH,
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.UNKNOWN_PRODUCER_ID,
];
/** How often a registry tries to write while others take over, and how long it waits in between. */
const MOST_ATTEMPTS = 30;
const FIRST_DELAY_MS = 5;
const MAX_DELAY_MS = 300;

export class SchemasTopic {
  readonly #options: SchemasTopicOptions;
  readonly #follower: Follower;
  #topicId: string | undefined;
  /** Negative if it is unknown. */
  #leader = -1;
  #log: object | undefined;
  #startOffset = 0;
  #nextOffset = 0;
  /** The end of the topic when it was opened for the current change. */
  #openedAt = 0;
  #lastBatch: Pick<RecordBatch, 'baseOffset' | 'crc'> | undefined;
  readonly #writer: TopicWriter;
  #reading: Promise<void> = Promise.resolve();
  /** The read that begins after the current one. Callers share it. */
  #nextRead: Promise<void> | undefined;

  constructor(options: SchemasTopicOptions, follower: Follower) {
    this.#options = options;
    this.#follower = follower;
    const { kafka } = options;
    this.#writer = new TopicWriter(() => kafka.random.bytes(9).toString('base64url'));
  }

  /** Resolves when all records are applied that were in the topic at the time of the call. */
  async catchUp(): Promise<void> {
    if (this.isCurrent) return;
    this.#nextRead ??= this.#reading
      .catch(() => undefined)
      .then(() => {
        this.#nextRead = undefined;
        this.#reading = this.#patiently(() => this.#read());
        return this.#reading;
      });
    await this.#nextRead;
  }

  /** Whether all records of the topic are applied. False if only a request can tell. */
  get isCurrent(): boolean {
    const end = this.#options.end?.(this.#options.name);
    return (
      end !== undefined && end.log === this.#log && end.startOffset === this.#startOffset && end.endOffset === this.#nextOffset
    );
  }

  /** Whether a registry of another vendor writes to the topic, as far as its records are applied. */
  get isOfOther(): boolean {
    return this.#nextOffset > this.#startOffset && !this.#writer.isKnown;
  }

  /**
   * Prepares the topic for writing: creates it, or checks that it keeps its records, and makes this registry its only writer. All
   * earlier records are then applied.
   */
  async open(): Promise<void> {
    await this.catchUp();
    if (!this.#writer.isCurrent) await this.#takeOver();
    this.#openedAt = this.#nextOffset;
  }

  async #takeOver(): Promise<void> {
    const { isGuest = false, kafka, name } = this.#options;
    if (isGuest && this.isOfOther)
      throw new RegistryError(409, `another registry writes to topic ${name}; name it with --schema-registry URL`);
    await this.#inTime(this.#topicId === undefined ? createSchemasTopic(kafka, name) : this.#check());
    for (let attempt = 1; ; attempt++) {
      const { record, state } = this.#writer.takeOver();
      await this.#produce([record], state);
      if (this.#writer.isCurrent) return;
      await this.giveWay(attempt);
    }
  }

  /** Waits for a random time, so that one of several registries can finish its write. Throws if this has happened too often. */
  async giveWay(attempt: number): Promise<void> {
    if (attempt > MOST_ATTEMPTS) throw storeFailed(`Too many registries write to topic ${this.#options.name}; try again`);
    const { clock, random } = this.#options.kafka;
    const delayMs = (random.bytes(1).readUInt8() / 255) * computeBackoffMs(FIRST_DELAY_MS, attempt, MAX_DELAY_MS);
    await sleep(clock, delayMs);
  }

  /**
   * Writes all records or none, and resolves when they are applied. Returns false if the topic has changed since `open`: another
   * registry has written to it, or it was deleted or restored.
   */
  async write(records: readonly NewRecord[]): Promise<boolean> {
    await this.catchUp();
    if (this.#nextOffset !== this.#openedAt) return false;
    const state = this.#writer.next(records.length);
    return state !== undefined && this.#produce(records, state);
  }

  async #produce(records: readonly NewRecord[], state: ProducerState): Promise<boolean> {
    const { kafka, name: topic } = this.#options;
    const drafts = records.map(({ key, value }) => ({
      key: Buffer.from(key),
      value: value === null ? null : Buffer.from(value),
    }));
    try {
      await this.#patiently(async () => {
        if (this.#leader < 0) this.#leader = (await this.#find())?.leader ?? -1;
        return this.#inTime(produceBatch({ topic, partition: 0, leader: this.#leader }, drafts, kafka, state));
      });
    } catch (error) {
      this.#writer.resign();
      if (!OUTDATED.includes(errorCodeOf(error))) throw error;
      await this.catchUp();
      return false;
    }
    await this.catchUp();
    return true;
  }

  /** A topic that deletes old records would lose schemas. */
  async #check(): Promise<void> {
    const { kafka, name } = this.#options;
    const { configs } = await describeConfigs({ type: ConfigResourceType.TOPIC, name }, kafka, ['cleanup.policy']);
    const policy = configs.find((config) => config.name === 'cleanup.policy')?.value;
    if (policy !== undefined && policy !== 'compact')
      throw storeFailed(
        `Topic ${name} has cleanup.policy=${policy}, which would delete schemas; set it to compact: blumfeld config set topic ${name} cleanup.policy=compact`,
      );
  }

  /** Returns undefined if the topic does not exist. */
  async #find(): Promise<Place | undefined> {
    const { kafka, name } = this.#options;
    const { topics } = await this.#inTime(
      kafka.sendToAnyBroker('metadata', { topics: [{ name }], allowAutoTopicCreation: false }),
    );
    const [topic] = topics;
    if (topic === undefined || topic.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return undefined;
    throwOnErrorCode(`topic ${name}`, 'cannot be read', topic.errorCode);
    const [partition, ...others] = topic.partitions;
    if (others.length > 0)
      throw storeFailed(`Topic ${name} has ${topic.partitions.length} partitions, but a registry needs exactly one`);
    return { topicId: topic.topicId, leader: partition?.leaderId ?? -1 };
  }

  async #read(): Promise<void> {
    const { end, name } = this.#options;
    const place = await this.#find();
    const log = end?.(name)?.log;
    if (place?.topicId !== this.#topicId || log !== this.#log) this.#restart(0);
    this.#topicId = place?.topicId;
    this.#leader = place?.leader ?? -1;
    this.#log = log;
    if (place === undefined) return;
    // The log of another broker may have been restored. Then it no longer has the last batch that was read.
    let known = log === undefined ? this.#lastBatch : undefined;
    for (let isAtEnd = false; !isAtEnd; known = undefined) {
      const data = await this.#fetch(known?.baseOffset ?? this.#nextOffset);
      if (data.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) this.#restart(await this.#firstOffset());
      else if (data.logStartOffset > this.#startOffset) this.#restart(data.logStartOffset);
      else if (known !== undefined && !beginsWith(data, known)) this.#restart(this.#startOffset);
      else isAtEnd = (await this.#apply(data)) === 0 || this.#nextOffset >= data.highWatermark;
    }
  }

  #restart(offset: number): void {
    this.#follower.restart();
    this.#writer.restart();
    this.#startOffset = offset;
    this.#nextOffset = offset;
    this.#lastBatch = undefined;
  }

  async #firstOffset(): Promise<number> {
    const { kafka, name: topic } = this.#options;
    const options = { isolationLevel: READ_UNCOMMITTED, timeoutMs: 0 };
    return (await this.#inTime(fetchOffsetsForTime(kafka, { topic, partitions: [0] }, EARLIEST_TIMESTAMP, options))).get(0) ?? 0;
  }

  async #fetch(fetchOffset: number): Promise<FetchedPartition> {
    const { kafka, name: topic } = this.#options;
    const position = { topic, partition: 0, fetchOffset };
    if (this.#leader < 0) throw createReadError(position, ErrorCode.LEADER_NOT_AVAILABLE);
    return this.#inTime(fetchOnce(kafka, this.#leader, position, { maxBytes: FETCH_BYTES, partitionMaxBytes: FETCH_BYTES }));
  }

  /** Returns the number of batches. */
  async #apply({ batches }: FetchedPartition): Promise<number> {
    const { clock } = this.#options.kafka;
    const pace = new Slices(clock, { areItemsLarge: true });
    for (const batch of batches) {
      for (const { offset, key, value, timestamp } of batch.isControl ? [] : decodeBatchRecords(batch)) {
        if (key === null || offset < this.#nextOffset) continue;
        const record = { key: key.toString(), value: value?.toString() ?? null, timestamp };
        this.#writer.observe(record.key, record.value);
        this.#follower.apply(record);
      }
      this.#nextOffset = Math.max(this.#nextOffset, batch.lastOffset + 1);
      this.#lastBatch = { baseOffset: batch.baseOffset, crc: batch.crc };
      if (pace.isDue()) await pace.rest();
    }
    return batches.length;
  }

  /** Retries while the partition has no leader, or the leader is unavailable. */
  #patiently<T>(act: () => Promise<T>): Promise<T> {
    return new RetryBackoff(this.#options.kafka, TIMEOUT_MS, RETRY_MS).run(() =>
      act().catch((error: unknown) => {
        this.#leader = -1;
        throw error;
      }),
    );
  }

  /** A broker that is killed in this process never responds. */
  #inTime<T>(answer: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const late = new Refusal('unavailable', 'the broker does not respond', {
        what: `topic ${this.#options.name}`,
        errorCode: ErrorCode.REQUEST_TIMED_OUT,
      });
      const timer = this.#options.kafka.clock.after(REQUEST_MS, () => reject(late));
      answer.then(resolve, reject).finally(() => timer.cancel());
    });
  }
}

/** Does nothing if the topic exists. */
export async function createSchemasTopic(kafka: Kafka, name: string): Promise<void> {
  const { brokers } = await kafka.sendToAnyBroker('metadata', { topics: [], allowAutoTopicCreation: false });
  const replicationFactor = Math.max(1, Math.min(MOST_REPLICAS, brokers.length));
  try {
    await createTopic({ name, partitions: 1, replicationFactor, configs: { 'cleanup.policy': 'compact' } }, kafka);
  } catch (error) {
    if (errorCodeOf(error) !== ErrorCode.TOPIC_ALREADY_EXISTS) throw error;
  }
}

function beginsWith({ batches: [first] }: FetchedPartition, known: Pick<RecordBatch, 'baseOffset' | 'crc'>): boolean {
  return first?.baseOffset === known.baseOffset && first.crc === known.crc;
}
