/** Produces records with the client library's producer, in requests below the default size limit of brokers. */
import { Producer } from '@platformatic/kafka';
import type { KafkaClient } from '../../client/kafka-client.ts';
import { partitionOf } from '../../client/partitioner.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Timer } from '../../world/clock.ts';
import { EXIT, Failure, libraryFailure, refusal } from './failure.ts';
import type { ProducerConfigs } from './producer-configs.ts';
import { addOlderRequests } from './older-requests.ts';
import { installCodecs } from './record-codecs.ts';
import type { ReadRecord } from './record-json.ts';

/** Slightly below the default `max.message.bytes` of brokers. */
const MAX_BATCH_BYTES = 900_000;
const MAX_BATCH_RECORDS = 10_000;
/** The size of a batch without records, and the smallest size of a record without key, value and headers. */
const [BATCH_OVERHEAD_BYTES, RECORD_OVERHEAD_BYTES] = [61, 7];

const RETRIES = 5;
const RETRY_MS = 200;
const NEW_TOPIC_MS = 50;
/** The library's first version of Produce, that of release 2.1. */
const FIRST_PRODUCE_VERSION = 7;

export interface SenderOptions
  extends Partial<Omit<ProducerConfigs, 'acks' | 'compression'>>,
    Pick<ProducerConfigs, 'acks' | 'compression'> {
  readonly topic: string;
  /** If undefined, the key selects the partition as in Java clients. */
  readonly partition: number | undefined;
  /** Allows several requests at once. A retry may then write records twice. */
  readonly isConcurrent?: boolean;
  /** Called if the topic does not exist, before the broker is asked to create it. */
  readonly onMissing?: () => Promise<void>;
  /**
   * Called with each record that a broker rejects; the other records are written. If undefined, the first rejected record causes
   * an error.
   */
  readonly onRefused?: OnRefused;
}

type OnRefused = (record: ReadRecord, why: string) => void;

/** The unparsed records of the input, grouped as they arrive. */
export type Pieces = Iterable<readonly Buffer[]> | AsyncIterable<readonly Buffer[]>;

interface Batch {
  readonly partition: number;
  readonly records: ReadRecord[];
}

/** The approximate size of a record in a batch. */
const sizeOf = ({ key, value, headers }: ReadRecord): number =>
  headers
    .flat()
    .reduce((sum, part) => sum + 1 + (part?.length ?? 0), RECORD_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0));

export class RecordSender {
  readonly #client: KafkaClient;
  readonly #options: SenderOptions;
  readonly #producer: Producer<Buffer | undefined, Buffer | null, Buffer, Buffer | null>;
  readonly #partitionCount: number;
  /** The partition for records without a key, modulo the number of partitions. */
  #turn = 0;

  private constructor(client: KafkaClient, options: SenderOptions, partitionCount: number) {
    this.#client = client;
    this.#options = options;
    this.#partitionCount = partitionCount;
    const { clientId, brokers, connection, timeoutMs } = client.config;
    const { acks, compression, isConcurrent = false, retries = RETRIES, metadataMaxAgeMs } = options;
    this.#producer = new Producer({
      ...connection,
      clientId,
      bootstrapBrokers: [...brokers],
      timeout: connection.requestTimeout ?? timeoutMs,
      retries,
      retryDelay: options.retryMs ?? RETRY_MS,
      ...(metadataMaxAgeMs === undefined ? {} : { metadataMaxAge: metadataMaxAgeMs }),
      acks,
      idempotent: options.isIdempotent ?? (acks === -1 && retries > 0 && !isConcurrent),
      compression: compression as 'none',
    });
    addOlderRequests(this.#producer, client);
  }

  /** Lets the broker create a missing topic, if auto.create.topics.enable allows it. Throws Failure. */
  static async open(client: KafkaClient, options: SenderOptions): Promise<RecordSender> {
    const { topic, partition } = options;
    if (!(await client.takes('produce', FIRST_PRODUCE_VERSION)))
      throw new Failure(
        'This command writes records only to Apache Kafka 2.1 and later; use a client of the same release as the cluster',
      );
    const deadline = client.deadline();
    for (let allowAutoTopicCreation = false; ; ) {
      const { topics } = await client.any('metadata', { topics: [{ name: topic }], allowAutoTopicCreation });
      const found = topics[0];
      const error = found?.errorCode ?? 0;
      if (error === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && !allowAutoTopicCreation) {
        await options.onMissing?.();
        allowAutoTopicCreation = true;
        continue;
      }
      const isPending = error === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION || error === ErrorCode.LEADER_NOT_AVAILABLE;
      if (error !== 0 && (!isPending || deadline.isOver())) throw refusal(`Topic ${topic}`, error);
      if (error === 0 && found?.partitions.every(({ leaderId }) => leaderId >= 0)) {
        if (partition !== undefined && partition >= found.partitions.length)
          throw new Failure(`Topic ${topic} has no partition ${partition}`, EXIT.missing);
        await installCodecs(options.compression, options.level);
        return new RecordSender(client, options, found.partitions.length);
      }
      await client.pause(NEW_TOPIC_MS);
    }
  }

  /** Parses each piece with `read` and sends the records. If `read` throws, the records before that piece are still sent. */
  async sendAll(input: Pieces, read: (piece: Buffer) => ReadRecord): Promise<void> {
    for await (const pieces of this.#options.lingerMs ? this.#lingering(input, this.#options.lingerMs) : input) {
      const records: ReadRecord[] = [];
      try {
        for (const piece of pieces) records.push(read(piece));
      } finally {
        await this.send(records);
      }
    }
  }

  /** Joins pieces that arrive within this time, up to the size of a batch. */
  async *#lingering(input: Pieces, lingerMs: number): AsyncGenerator<readonly Buffer[]> {
    const { batchBytes = MAX_BATCH_BYTES } = this.#options;
    const arriving = (async function* () {
      yield* input;
    })();
    const sizeOfAll = (pieces: readonly Buffer[]): number =>
      pieces.reduce((sum, { length }) => sum + length + RECORD_OVERHEAD_BYTES, 0);
    let next = arriving.next();
    try {
      for (;;) {
        const first = await next;
        if (first.done === true) return;
        const joined = [...first.value];
        let bytes = sizeOfAll(joined);
        let timer: Timer | undefined;
        const isOver = new Promise<undefined>((resolve) => {
          timer = this.#client.clock.after(lingerMs, () => resolve(undefined));
        });
        for (next = arriving.next(); bytes < batchBytes; next = arriving.next()) {
          const found = await Promise.race([next, isOver]);
          if (found === undefined || found.done === true) break;
          joined.push(...found.value);
          bytes += sizeOfAll(found.value);
        }
        timer?.cancel();
        yield joined;
      }
    } finally {
      // If sending fails, nothing awaits the next piece, and closing the input rejects it.
      next.catch(() => undefined);
    }
  }

  /** Resolves when the brokers have acknowledged all records. Throws Failure. */
  async send(records: readonly ReadRecord[]): Promise<void> {
    const { onRefused } = this.#options;
    for (const batches of requestsOf(this.#batchesOf(records))) {
      if (onRefused === undefined) await this.#request(batches);
      else for (const batch of batches) await this.#sendValid(batch, onRefused);
    }
  }

  #batchesOf(records: readonly ReadRecord[]): Batch[] {
    const { batchBytes = MAX_BATCH_BYTES, maxRecordBytes = Infinity, isRoundRobin, ignoresKeys, onRefused } = this.#options;
    const batches: Batch[] = [];
    const open = new Map<number, Batch & { bytes: number }>();
    for (const record of records) {
      const bytes = sizeOf(record);
      if (BATCH_OVERHEAD_BYTES + bytes > maxRecordBytes) {
        const why = `The message is ${BATCH_OVERHEAD_BYTES + bytes} bytes when serialized which is larger than ${maxRecordBytes}, the limit of max.request.size and buffer.memory.`;
        if (onRefused === undefined) throw new Failure(why);
        onRefused(record, why);
        continue;
      }
      const partition =
        record.partition ?? this.#options.partition ?? this.#partitionOf(ignoresKeys === true ? null : record.key);
      let batch = open.get(partition);
      if (batch === undefined || batch.bytes + bytes > batchBytes || batch.records.length === MAX_BATCH_RECORDS) {
        batch = { partition, records: [], bytes: BATCH_OVERHEAD_BYTES };
        batches.push(batch);
        open.set(partition, batch);
      }
      batch.records.push(record);
      batch.bytes += bytes;
      if (isRoundRobin === true) this.#turn++;
    }
    this.#turn++;
    return batches;
  }

  #partitionOf(key: Buffer | null): number {
    return key === null ? this.#turn % this.#partitionCount : partitionOf(key, this.#partitionCount);
  }

  /**
   * Brokers reject a whole request if one record in it is invalid. So this function splits a rejected request until only the
   * invalid record fails.
   */
  async #sendValid({ partition, records }: Batch, onRefused: OnRefused): Promise<void> {
    try {
      await this.#request([{ partition, records }]);
    } catch (error) {
      const [record] = records;
      if (record === undefined || !(error instanceof Failure) || !isAboutRecords(error.cause)) throw error;
      if (records.length === 1) {
        onRefused(record, error.message);
        return;
      }
      const half = Math.ceil(records.length / 2);
      await this.#sendValid({ partition, records: records.slice(0, half) }, onRefused);
      await this.#sendValid({ partition, records: records.slice(half) }, onRefused);
    }
  }

  async #request(batches: readonly Batch[]): Promise<void> {
    const { topic, deliveryMs } = this.#options;
    const messages = batches.flatMap(({ partition, records }) =>
      records.map(({ key, value, headers, timestamp }) => ({
        topic,
        partition,
        value,
        headers: new Map(headers),
        ...(key === null ? {} : { key }),
        ...(timestamp === undefined ? {} : { timestamp: BigInt(timestamp) }),
      })),
    );
    let expiry: Timer | undefined;
    try {
      await new Promise((resolve, reject) => {
        if (deliveryMs !== undefined)
          expiry = this.#client.clock.after(deliveryMs, () => reject(new Error(`not delivered within ${deliveryMs} ms`)));
        this.#producer.send({ messages }).then(resolve, reject);
      });
    } catch (error) {
      throw Object.assign(libraryFailure(`Topic ${topic}`, error), { cause: error });
    } finally {
      expiry?.cancel();
    }
  }

  async close(): Promise<void> {
    await this.#producer.close();
  }
}

/** Returns the batches of each request. A request has at most one batch for each partition. */
export function requestsOf(batches: readonly Batch[]): readonly (readonly Batch[])[] {
  const requests: Batch[][] = [];
  const counts = new Map<number, number>();
  for (const batch of batches) {
    const index = counts.get(batch.partition) ?? 0;
    counts.set(batch.partition, index + 1);
    (requests[index] ??= []).push(batch);
  }
  return requests;
}

const ABOUT_RECORDS = ['MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE', 'INVALID_RECORD', 'INVALID_TIMESTAMP'];

/** True for errors that concern single records, so that the broker may accept the other records. */
function isAboutRecords(error: unknown): boolean {
  if (typeof error !== 'object' || error === null) return false;
  const { apiId, errors = [], cause } = error as { apiId?: unknown; errors?: readonly unknown[]; cause?: unknown };
  return ABOUT_RECORDS.includes(String(apiId)) || errors.some(isAboutRecords) || isAboutRecords(cause);
}
