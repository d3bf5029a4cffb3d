/**
 * Writes the input of a command to a topic. After a failure, it tells which records were stored.
 */
import { getErrorMessage } from '../../basics/thrown.ts';
import { ZSTD } from '../../wire/compression/codec.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { KafkaClient } from '../../client/kafka-client.ts';
import {
  type DeliveryFailure,
  getRefusalErrorCode,
  isRecordLevelError,
  isTooLargeError,
  type DeliveryOutcome,
} from '../../client/writer/outcome.ts';
import type { OutcomeListener } from '../../client/writer/batch-records.ts';
import { RecordWriter } from '../../client/writer/record-writer.ts';
import { explainSizeLimit } from '../../client/writer/size-limits.ts';
import type { WriterOptions } from '../../client/writer/writer-options.ts';
import { EXIT_CODE, exitCodeOf, Failure, toCommandFailure } from './failure.ts';
import { adaptHeapToRecords } from './heap-growth.ts';
import { warnAboutIgnoredConfigs } from './ignored-configs.ts';
import { createConfigReader } from './java-configs.ts';
import { warn } from '../framework/warn.ts';
import { buildIgnoredProducerConfigs, parseProducerLimits } from './producer-configs.ts';
import type { InputRecord } from '../../library/records/record-json.ts';
import type { TextLineSplitter } from '../../library/records/record-lines.ts';
import { RetentionCheck } from './retention-check.ts';
import {
  type UnacknowledgedRecordNumbers,
  formatUnacknowledgedLines,
  formatStoredRecordCounts,
} from './unconfirmed.ts';

/** The first versions of Produce with record batches, and with zstd. */
const MIN_PRODUCE_VERSION_FOR_BATCHES = 3;
const MIN_PRODUCE_VERSION_FOR_ZSTD = 7;

/**
 * The clients whose ignored configs have been warned about, because `copy` opens several senders.
 */
const warnedClients = new WeakSet<KafkaClient>();

export interface SenderOptions extends WriterOptions {
  readonly topic: string;
  /**
   * The partition for records that name none. If undefined, the writer chooses, usually by the key.
   */
  readonly partition: number | undefined;
  /** Waits for the outcome of each group of records before it reads the next one. */
  readonly isSync?: boolean;
  /**
   * The command's own remedies, for records that are too old for the topic's retention.
   */
  readonly retentionAdvice?: readonly string[];
  /**
   * Called with each record that a broker rejects; the other records are written. If undefined, the
   * first rejected record causes an error.
   */
  readonly onRejected?: (record: InputRecord, reason: string) => void;
}

/** The unparsed records of the input, grouped as they arrive. */
export type RawRecordBatches = Iterable<readonly Buffer[]> | AsyncIterable<readonly Buffer[]>;

export class RecordSender {
  readonly #client: KafkaClient;
  readonly #writer: RecordWriter;
  readonly #options: SenderOptions;
  readonly #retentionCheck: RetentionCheck;
  readonly #unconfirmedNumbers: UnacknowledgedRecordNumbers = { 'not stored': [], unknown: [] };
  #lastRecordNumber = 0;
  #storedCount = 0;
  #possibleDuplicateCount = 0;
  #firstFailure: (DeliveryFailure & { readonly topic: string }) | undefined;
  /** Ends the wait for more input. */
  #interruptInputWait = (): void => undefined;

  private constructor(client: KafkaClient, writer: RecordWriter, options: SenderOptions) {
    this.#client = client;
    this.#writer = writer;
    this.#options = options;
    const topics = [options.topic, ...(options.furtherTopics ?? [])];
    this.#retentionCheck = new RetentionCheck(client, topics, options.retentionAdvice);
  }

  /**
   * Opens a sender for the topic. The broker creates a missing topic if auto.create.topics.enable
   * allows it.
   */
  static async open(client: KafkaClient, options: SenderOptions): Promise<RecordSender> {
    const { topic, partition, onRejected } = options;
    if (!(await client.supportsApi('produce', MIN_PRODUCE_VERSION_FOR_BATCHES))) {
      throw new Failure(
        'This command writes records only to Apache Kafka 0.11 and later; use a client of the same release as the cluster',
      );
    }

    const usesZstd = options.codec === ZSTD;
    if (usesZstd && !(await client.supportsApi('produce', MIN_PRODUCE_VERSION_FOR_ZSTD))) {
      throw new Failure(
        'The cluster is older than Apache Kafka 2.1, and does not know zstd; choose another compression',
      );
    }

    const { properties: configs, timeoutMs, requestTimeoutMs } = client.config;
    const writerOptions = {
      ...parseProducerLimits(configs),
      maxBlockMs: createConfigReader(configs).readInteger('max.block.ms') ?? timeoutMs,
      requestTimeoutMs,
      stopsAtFailure: true,
      skipsInvalidRecords: onRejected !== undefined,
      ...options,
    };

    if (!warnedClients.has(client)) {
      warnAboutIgnoredConfigs(configs, buildIgnoredProducerConfigs(writerOptions), warn);
    }
    warnedClients.add(client);

    const writer = await RecordWriter.open(client, topic, writerOptions);
    if (partition !== undefined && partition >= writer.partitionCount) {
      throw new Failure(`Topic ${topic} has no partition ${partition}`, EXIT_CODE.notFound);
    }
    return new RecordSender(client, writer, options);
  }

  get partitionCount(): number {
    return this.#writer.partitionCount;
  }

  /**
   * Parses each raw record with `parseRecord` and sends it. If `parseRecord` throws, the records
   * before that one are still sent. `lineSplitter` gives a record's line number for messages, for
   * inputs that skip blank lines. By default, the records are counted.
   */
  async sendAll(
    input: RawRecordBatches,
    parseRecord: (rawRecord: Buffer, recordNumber: number) => InputRecord | Promise<InputRecord>,
    lineSplitter?: TextLineSplitter,
  ): Promise<void> {
    const batchIterator =
      Symbol.asyncIterator in input ? input[Symbol.asyncIterator]() : input[Symbol.iterator]();
    const { topic } = this.#options;
    const getListener = this.#createListenerFactory(topic);
    let isInputExhausted = false;

    try {
      while (this.#firstFailure === undefined && !isInputExhausted) {
        // A failed record ends this wait. Otherwise, an idle input would delay the error for ever.
        const nextBatch = await new Promise<IteratorResult<readonly Buffer[], unknown> | undefined>(
          (resolve, reject) => {
            this.#interruptInputWait = () => resolve(undefined);
            Promise.resolve(batchIterator.next()).then(resolve, reject);
          },
        );
        isInputExhausted = nextBatch?.done === true;
        if (nextBatch === undefined || nextBatch.done === true) break;

        adaptHeapToRecords(nextBatch.value.length);
        for (const rawRecord of nextBatch.value) {
          const recordNumber =
            lineSplitter?.getLineNumber(rawRecord, this.#lastRecordNumber) ??
            this.#lastRecordNumber + 1;
          const parsedRecord = parseRecord(rawRecord, recordNumber);
          // Plain lines wait for nothing, because an `await` for each would slow large inputs.
          const record = parsedRecord instanceof Promise ? await parsedRecord : parsedRecord;
          if (record.timestamp !== undefined) {
            await this.#retentionCheck.checkTimestamp(
              topic,
              record.timestamp,
              `Line ${recordNumber}`,
            );
          }
          this.#write(topic, record, recordNumber, getListener(record));
        }

        if (this.#options.isSync === true) await this.#writer.flush();
        else await this.#writer.waitForBufferSpace();
      }
    } finally {
      await this.#flushAndThrowIfFailed(() =>
        formatUnacknowledgedLines(
          this.#unconfirmedNumbers,
          this.#storedCount,
          isInputExhausted ? undefined : this.#lastRecordNumber,
        ),
      );
    }
  }

  /**
   * Adds the stored lines to an error with which the input has ended `sendAll`. The error of a
   * record that was sent has them already.
   */
  addStoredLinesTo(error: unknown): unknown {
    if (this.#firstFailure !== undefined || this.#storedCount === 0) return error;

    const failure = toCommandFailure(error);
    const report = formatUnacknowledgedLines(
      this.#unconfirmedNumbers,
      this.#storedCount,
      this.#lastRecordNumber,
    );
    return new Failure(
      `${getErrorMessage(failure)}\n${report}`,
      failure instanceof Failure ? failure.exitCode : EXIT_CODE.failed,
    );
  }

  /**
   * Queues the records, and resolves when the writer has room for more. Throws a Failure if an
   * earlier record has failed, or if the topic's retention would delete one of these.
   */
  async send(
    records: readonly InputRecord[],
    onStored?: (record: InputRecord) => void,
    topic = this.#options.topic,
  ): Promise<void> {
    const oldestTimestamp = records.reduce(
      (oldest, { timestamp = -1 }) => (timestamp < 0 ? oldest : Math.min(oldest, timestamp)),
      Infinity,
    );
    await this.#retentionCheck.checkTimestamp(topic, oldestTimestamp, 'A record');

    adaptHeapToRecords(records.length);
    const getListener = this.#createListenerFactory(topic, onStored);
    for (const record of records) {
      this.#write(topic, record, this.#lastRecordNumber + 1, getListener(record));
    }

    if (this.#firstFailure === undefined) await this.#writer.waitForBufferSpace();
    else await this.flush();
  }

  /** Resolves when the brokers have acknowledged all records. Throws Failure. */
  flush(): Promise<void> {
    return this.#flushAndThrowIfFailed(() =>
      formatStoredRecordCounts(this.#unconfirmedNumbers, this.#storedCount),
    );
  }

  /** Waits for the outcomes of all records, but reports no failure. */
  async close(): Promise<void> {
    await this.#writer.flush();
    this.#writer.close();

    if (this.#possibleDuplicateCount > 0) {
      warn(
        `${this.#possibleDuplicateCount} of the records may be stored twice, because they were sent again without idempotence, or after a change of leader`,
      );
    }
  }

  #write(
    topic: string,
    record: InputRecord,
    recordNumber: number,
    listener: OutcomeListener,
  ): void {
    const { key, value, timestamp, partition = this.#options.partition } = record;
    const headers = record.headers.map(([name, content]) => ({
      key: name.toString(),
      value: content,
    }));

    this.#lastRecordNumber = recordNumber;
    this.#writer.write(
      { topic, key, value, headers, timestamp, partition },
      listener,
      recordNumber,
    );
  }

  /**
   * The records share one listener unless a caller wants them back, so that a full buffer keeps no
   * objects for the garbage collector to trace.
   */
  #createListenerFactory(
    topic: string,
    onStored?: (record: InputRecord) => void,
  ): (record: InputRecord) => OutcomeListener {
    const createListener =
      (record?: InputRecord): OutcomeListener =>
      (outcome, recordNumber) => {
        this.#recordOutcome(outcome, topic, record, recordNumber);
        if (outcome.status === 'stored' && record !== undefined) onStored?.(record);
      };
    if (onStored !== undefined || this.#options.onRejected !== undefined) return createListener;

    const sharedListener = createListener();
    return () => sharedListener;
  }

  #recordOutcome(
    outcome: DeliveryOutcome,
    topic: string,
    record: InputRecord | undefined,
    recordNumber: number,
  ): void {
    if (outcome.status === 'stored') {
      this.#storedCount++;
      if (outcome.mayBeDuplicated) this.#possibleDuplicateCount++;
      return;
    }

    const { onRejected } = this.#options;
    this.#unconfirmedNumbers[outcome.status].push(recordNumber);
    if (onRejected !== undefined && record !== undefined && isRecordLevelError(outcome.refusal)) {
      onRejected(record, outcome.refusal.error?.errorMessage ?? outcome.refusal.message);
      return;
    }

    this.#firstFailure ??= { ...outcome, topic };
    this.#interruptInputWait();
  }

  async #flushAndThrowIfFailed(formatReport: () => string): Promise<void> {
    await this.#writer.flush();
    if (this.#firstFailure === undefined) return;

    const { topic, refusal } = this.#firstFailure;
    const errorCode = getRefusalErrorCode(refusal);
    const isTopicDeleted = errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    const exitCode = exitCodeOf(isTopicDeleted ? 'missing' : refusal.kind);

    // A record is `invalid` if it exceeds the writer's own limit, which its message names.
    const exceedsTopicLimit = isTooLargeError(refusal) && refusal.kind !== 'invalid';
    const limit = exceedsTopicLimit
      ? `: ${await explainSizeLimit(this.#client, topic, errorCode)}`
      : '';
    throw new Failure(`Topic ${topic}: ${refusal.message}${limit}\n${formatReport()}`, exitCode);
  }
}
