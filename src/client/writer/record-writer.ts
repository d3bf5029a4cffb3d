/**
 * Writes records to one topic of any cluster, like Java's producer: in batches, in order within each partition, idempotently
 * where the cluster can, and with retries until a deadline. Every record gets exactly one outcome.
 */
import { prepareToCompress } from '../../wire/compression/codec.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { sizeOfRecord } from '../../wire/record-batch-builder.ts';
import { RECORDS_POSITION } from '../../wire/record-batch.ts';
import { Refusal } from '../../wire/refusal.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Timer } from '../../world/clock.ts';
import type { Kafka } from '../kafka.ts';
import { METADATA_MAX_AGE_MS, missingPartition } from '../metadata.ts';
import { JAVA_BATCH_BYTES, Partitioner } from '../partitioner.ts';
import { isTransient, Retries } from '../retries.ts';
import type { Outcome } from './outcome.ts';
import { PartitionQueue, type QueuedRecord, type QueueOwner, REMEMBERED_BATCHES, stopsWriter } from './partition-queue.ts';
import { type NewRecord, sendBatches } from './produce-request.ts';
import { newProducerId, type ProducerId } from './producer-id.ts';
import { BLOCK_MS, currentLeaders, firstLeaders, type Leaders, limitsOf } from './topic-leaders.ts';
import type { WriterOptions } from './writer-options.ts';

/** The defaults of `buffer.memory` and `max.request.size`. */
const BUFFER_BYTES = 32 * 1024 * 1024;
const REQUEST_BYTES = 1024 * 1024;
/** With acks=0, no answer tells that a partition has another leader. */
const UNACKNOWLEDGED_MAX_AGE_MS = 1000;
/** The approximate memory for the objects of a waiting record. */
const RECORD_OBJECT_BYTES = 256;
const NO_HEADERS: NonNullable<NewRecord['headers']> = [];

const refusalOf = (thrown: unknown): Refusal =>
  thrown instanceof Refusal ? thrown : new Refusal('invalid', getErrorMessage(thrown));

interface Opened {
  readonly leaders: Leaders;
  readonly producer: ProducerId | undefined;
  readonly maxBatchBytes: number;
}

export class RecordWriter {
  readonly #kafka: Kafka;
  readonly #topic: string;
  readonly #options: WriterOptions;
  readonly #producer: ProducerId | undefined;
  /** The writer itself refuses larger batches. */
  readonly #maxBatchBytes: number;
  readonly #partitioner: Partitioner;
  readonly #owner: QueueOwner;
  readonly #queues = new Map<number, PartitionQueue>();
  /** The queues with batches. Those that have waited longest for a request come first. */
  readonly #busy = new Set<PartitionQueue>();
  /** The number of requests in flight to each broker. */
  readonly #requests = new Map<number, number>();
  #leaders: Leaders = [];
  #leadersEndMs = 0;
  #isRefreshing = false;
  #refreshAtMs = 0;
  #refreshBackoff: Retries | undefined;
  /** Why the last request for metadata has failed. */
  #obstacle: Refusal | undefined;
  #usedBytes = 0;
  /** Callers that wait until fewer bytes are used. */
  #waiting: { readonly belowBytes: number; readonly resolve: () => void }[] = [];
  #isScheduled = false;
  #timer: Timer | undefined;
  #timerAtMs = Infinity;
  #stoppedBy: Refusal | undefined;

  private constructor(kafka: Kafka, topic: string, options: WriterOptions, { leaders, producer, maxBatchBytes }: Opened) {
    this.#kafka = kafka;
    this.#topic = topic;
    this.#options = options;
    this.#producer = producer;
    this.#maxBatchBytes = maxBatchBytes;
    this.#partitioner = new Partitioner(kafka.random, options);
    this.#owner = {
      timing: kafka,
      topic,
      options,
      finished: (records) => this.#release(records),
      stopped: (refusal) => void (this.#stoppedBy ??= refusal),
    };
    this.#setLeaders(leaders);
  }

  /** Lets the broker create a missing topic. Throws a Refusal. */
  static async open(kafka: Kafka, topic: string, options: WriterOptions = {}): Promise<RecordWriter> {
    const retries = new Retries(kafka, options.blockMs ?? BLOCK_MS);
    const leaders = await firstLeaders(kafka, topic, options);
    const producer = await retries.run(() => newProducerId(kafka, options));
    await prepareToCompress(options.codec ?? 0);
    if (options.acks !== 0) return new RecordWriter(kafka, topic, options, { leaders, producer, maxBatchBytes: Infinity });
    // No response would tell that a batch is too large. The broker would drop it, and the next requests with the connection.
    const { maxBatchBytes, isUncompressed } = await limitsOf(kafka, topic);
    const batchBytes = Math.min(options.batchBytes ?? JAVA_BATCH_BYTES, maxBatchBytes);
    // The broker checks the size that it stores.
    const codec = isUncompressed ? 0 : options.codec;
    return new RecordWriter(kafka, topic, { ...options, batchBytes, codec }, { leaders, producer, maxBatchBytes });
  }

  get partitionCount(): number {
    return this.#leaders.length;
  }

  /** Calls `done` once, possibly before it returns. `done` must neither throw nor call the writer. */
  write(record: NewRecord & { readonly partition?: number | undefined }, done: (outcome: Outcome) => void): void {
    const { key, value, headers = NO_HEADERS, timestamp = this.#kafka.clock.now() } = record;
    const queued = { key, value, headers, timestamp, done };
    const bytes = sizeOfRecord(queued, 0, 0);
    const partition = record.partition ?? this.#partitioner.next(key, bytes);
    const refusal = this.#stoppedBy ?? this.#refusalFor(partition, RECORDS_POSITION + bytes);
    if (refusal !== undefined) {
      if (stopsWriter(refusal, this.#options)) this.#stoppedBy = refusal;
      done({ status: 'not stored', refusal });
      return;
    }
    const queue = this.#queueOf(partition);
    if (queue.isEmpty) this.#busy.add(queue);
    queue.add(queued);
    this.#usedBytes += RECORD_OBJECT_BYTES + bytes;
    this.#schedule();
  }

  /** Resolves when the buffer is not full. Callers wait for it between their writes, to limit the memory. */
  room(): Promise<void> {
    return this.#drained(Math.max(1, this.#options.bufferBytes ?? BUFFER_BYTES));
  }

  /** Sends without lingering, and resolves when all records have their outcomes. */
  flush(): Promise<void> {
    return this.#drained(1);
  }

  /** Fails all records that have no outcome yet. */
  close(): void {
    this.#stoppedBy ??= new Refusal('conflict', `the writer for topic ${this.#topic} is closed`);
    for (const queue of this.#busy) queue.failAll(this.#stoppedBy);
    this.#busy.clear();
    this.#wakeAt(Infinity);
  }

  #refusalFor(partition: number, bytes: number): Refusal | undefined {
    if (this.#leaders[partition] === undefined) return missingPartition(this.#topic, partition, this.partitionCount);
    const { maxRequestBytes = Infinity, bufferBytes = Infinity } = this.#options;
    const limit = Math.min(maxRequestBytes, bufferBytes);
    if (bytes <= limit) return undefined;
    const errorMessage = `The message is ${bytes} bytes when serialized which is larger than ${limit}, the limit of max.request.size and buffer.memory.`;
    return new Refusal('invalid', errorMessage, {
      what: `topic ${this.#topic}`,
      errorCode: ErrorCode.MESSAGE_TOO_LARGE,
      errorMessage,
    });
  }

  #queueOf(partition: number): PartitionQueue {
    let queue = this.#queues.get(partition);
    if (queue === undefined) {
      queue = new PartitionQueue(this.#owner, partition, this.#producer);
      this.#queues.set(partition, queue);
    }
    return queue;
  }

  async #drained(belowBytes: number): Promise<void> {
    if (this.#usedBytes < belowBytes) return;
    this.#schedule();
    await new Promise<void>((resolve) => void this.#waiting.push({ belowBytes, resolve }));
  }

  #release(records: readonly QueuedRecord[]): void {
    for (const record of records) this.#usedBytes -= RECORD_OBJECT_BYTES + sizeOfRecord(record, 0, 0);
    for (const { belowBytes, resolve } of this.#waiting) if (this.#usedBytes < belowBytes) resolve();
    this.#waiting = this.#waiting.filter(({ belowBytes }) => this.#usedBytes >= belowBytes);
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#kafka.clock.endOfTurn(() => {
      this.#isScheduled = false;
      this.#step();
    });
  }

  /** Sends what is ready, and sets the timer for what is not. */
  #step(): void {
    const nowMs = this.#kafka.clock.monotonic();
    for (const queue of this.#busy) {
      queue.expire(nowMs, this.#obstacle);
      if (queue.isEmpty) this.#busy.delete(queue);
      else if (this.#leaderOf(queue) < 0 || queue.needsProducerId) this.#leadersEndMs = 0;
    }
    const wantsRefresh = this.#busy.size > 0 && !this.#isRefreshing && this.#leadersEndMs <= nowMs;
    if (wantsRefresh && this.#refreshAtMs <= nowMs) void this.#refresh();
    while (this.#sendReady(nowMs));
    let wakeMs = wantsRefresh && this.#refreshAtMs > nowMs ? this.#refreshAtMs : Infinity;
    for (const queue of this.#busy) wakeMs = Math.min(wakeMs, queue.expiryMs, this.#readyAtMs(queue));
    this.#wakeAt(wakeMs);
  }

  #leaderOf({ partition }: PartitionQueue): number {
    return this.#leaders[partition]?.nodeId ?? -1;
  }

  #readyAtMs(queue: PartitionQueue): number {
    const { requestsAtOnce = REMEMBERED_BATCHES, lingerMs = 0 } = this.#options;
    const leader = this.#leaderOf(queue);
    if (leader < 0 || (this.#requests.get(leader) ?? 0) >= requestsAtOnce) return Infinity;
    return queue.readyAtMs(leader, this.#waiting.length > 0 ? 0 : lingerMs);
  }

  /** Sends one request to each leader that has batches that are ready. Returns false if there is none. */
  #sendReady(nowMs: number): boolean {
    const { maxRequestBytes = REQUEST_BYTES } = this.#options;
    const requests = new Map<number, { readonly queues: PartitionQueue[]; bytes: number }>();
    for (const queue of this.#busy) {
      if (this.#readyAtMs(queue) > nowMs) continue;
      const request = requests.get(this.#leaderOf(queue)) ?? { queues: [], bytes: 0 };
      if (request.queues.length > 0 && request.bytes + queue.nextBytes > maxRequestBytes) continue;
      request.queues.push(queue);
      request.bytes += queue.nextBytes;
      requests.set(this.#leaderOf(queue), request);
    }
    for (const [leader, { queues }] of requests) void this.#send(leader, queues);
    return requests.size > 0;
  }

  async #send(leader: number, queues: readonly PartitionQueue[]): Promise<void> {
    const { acks, requestTimeoutMs } = this.#options;
    const taken = queues
      .map((queue) => ({ queue, ...queue.take(leader) }))
      .filter(({ queue, batch, encoded }) => {
        if (encoded.length <= this.#maxBatchBytes) return true;
        queue.answered(batch, { errorCode: ErrorCode.MESSAGE_TOO_LARGE, baseOffset: -1 });
        return false;
      });
    if (taken.length === 0) return this.#schedule();
    for (const queue of queues) if (this.#busy.delete(queue)) this.#busy.add(queue);
    this.#requests.set(leader, (this.#requests.get(leader) ?? 0) + 1);
    const batches = taken.map(({ queue, encoded }) => ({ index: queue.partition, records: encoded }));
    const target = { topic: this.#topic, leader, acks, requestTimeoutMs };
    const answerFor = await sendBatches(this.#kafka, target, batches).catch((thrown: unknown) => () => refusalOf(thrown));
    this.#requests.set(leader, (this.#requests.get(leader) ?? 0) - 1);
    for (const { queue, batch } of taken) if (queue.answered(batch, answerFor(queue.partition))) this.#leadersEndMs = 0;
    this.#schedule();
  }

  /** Finds the leaders again, and replaces producer ids whose epochs are used up. */
  async #refresh(): Promise<void> {
    const kafka = this.#kafka;
    const known = this.#leaders;
    this.#isRefreshing = true;
    try {
      this.#setLeaders(await currentLeaders(kafka, this.#topic, known));
      for (const queue of this.#busy) if (queue.needsProducerId) queue.restart(await newProducerId(kafka, this.#options));
      this.#obstacle = undefined;
    } catch (thrown) {
      this.#obstacle = refusalOf(thrown);
      if (!isTransient(thrown)) for (const queue of this.#busy) queue.failWaiting(this.#obstacle);
    }
    if (this.#leaders === known || this.#leaders.some(({ nodeId }) => nodeId < 0)) kafka.doubtMetadata?.();
    else if (this.#obstacle === undefined) this.#refreshBackoff = undefined;
    this.#refreshBackoff ??= new Retries(kafka, Infinity);
    this.#refreshAtMs = kafka.clock.monotonic() + this.#refreshBackoff.nextPauseMs();
    this.#isRefreshing = false;
    this.#schedule();
  }

  #setLeaders(leaders: Leaders): void {
    const { acks, metadataMaxAgeMs = acks === 0 ? UNACKNOWLEDGED_MAX_AGE_MS : METADATA_MAX_AGE_MS } = this.#options;
    this.#leaders = leaders;
    this.#leadersEndMs = this.#kafka.clock.monotonic() + metadataMaxAgeMs;
    this.#partitioner.setLeaders(leaders.map(({ nodeId }) => nodeId));
  }

  /** Keeps an earlier timer, because most steps only postpone the next expiry. */
  #wakeAt(timeMs: number): void {
    if (timeMs >= this.#timerAtMs && timeMs !== Infinity) return;
    const { clock } = this.#kafka;
    this.#timer?.cancel();
    this.#timerAtMs = timeMs;
    if (timeMs === Infinity) return;
    this.#timer = clock.after(Math.max(1, Math.ceil(timeMs - clock.monotonic())), () => {
      this.#timerAtMs = Infinity;
      this.#step();
    });
  }
}
