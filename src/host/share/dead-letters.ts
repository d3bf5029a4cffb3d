/**
 * The dead-letter queues of share groups (KIP-1191). The queue of a group is a topic that receives
 * the records that members rejected and the records that reached the delivery limit. The headers of
 * a dead letter identify the original record. The dead letter also contains the original key and
 * value if the group's configs enable that.
 *
 * Records that cannot be written to the queue are lost, as in Apache Kafka, so that the group can
 * continue. But if this broker stops or loses the leadership of their partition, the next leader
 * writes them. Source: ShareGroupDLQStateManager.
 */
import { computeBackoffMs } from '../../basics/backoff.ts';
import type { ConfigReader } from '../../config/reader.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import type { TopicImage } from '../../machine/metadata/topic-image.ts';
import type { Partition } from '../../partition/partition.ts';
import type { Partitions } from '../../partition/partitions.ts';
import type { RecordStateChange } from '../../partition/share/record-state.ts';
import type { DeadLetterOutcome, DeadLetterSource } from '../../partition/share/share-partition.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import type { ProduceRequestDraft, ProduceResponse } from '../../wire/generated/produce.ts';
import { buildBatch, encodeRecord, type RecordDraft } from '../../wire/record-batch-builder.ts';
import { parseBatches, BATCH_HEADER_BYTES } from '../../wire/record-batch.ts';
import type { KafkaRecord } from '../../wire/record.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { Writer } from '../../wire/writer.ts';
import type { Clock } from '../../world/clock.ts';
import type { Controller, Metadata } from '../metadata/controller.ts';
import { startDelay } from '../../world/pause.ts';

export interface DeadLetterWriterOptions {
  readonly clock: Clock;
  readonly configs: Pick<ConfigReader, 'int' | 'string' | 'boolean'>;
  readonly image: MetadataImage;
  readonly partitions: Partitions;
  readonly controller: Pick<Controller, 'submit'> &
    Pick<Metadata, 'upToDate' | 'waitUntilPublished'>;
  /**
   * Undefined if there are no other brokers. Resolves with undefined if the broker does not
   * respond.
   */
  readonly produce?:
    | ((brokerId: number, request: ProduceRequestDraft) => Promise<ProduceResponse | undefined>)
    | undefined;
  /** Aborted when the broker stops. */
  readonly stopSignal: AbortSignal;
  onDeadLetterFailure?(groupId: string, reason: string): void;
}

interface DeadLetterRange {
  readonly groupId: string;
  /** The partition of the original records. */
  readonly partition: Partition;
  readonly change: RecordStateChange;
}

const DLQ_ENABLE_CONFIG = 'errors.deadletterqueue.group.enable';
const MAX_ATTEMPTS = 5;
const INITIAL_BACKOFF_MS = 1000;
const MAX_BACKOFF_MS = 30_000;
const TIMEOUT_MS = 30_000;

/**
 * Retriable errors: the leader is changing, does not know the new topic yet, or waits for other
 * replicas.
 */
const RETRIABLE_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.NOT_ENOUGH_REPLICAS,
  ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
  ErrorCode.NETWORK_EXCEPTION,
  ErrorCode.REQUEST_TIMED_OUT,
]);

export class DeadLetterWriter {
  readonly #options: DeadLetterWriterOptions;

  constructor(options: DeadLetterWriterOptions) {
    this.#options = options;
  }

  readonly sendToDeadLetterQueue = async (
    source: DeadLetterSource,
    change: RecordStateChange,
  ): Promise<DeadLetterOutcome> => {
    const { groupId, partition } = source;
    try {
      const topic = await this.#ensureQueueTopic(groupId);
      await this.#write({ groupId, partition, change }, topic);
      return 'written';
    } catch (reason) {
      if (this.#isInterrupted(source)) return 'interrupted';

      const { firstOffset, lastOffset } = change;
      const rangeText = `records ${firstOffset} to ${lastOffset} of ${partition.name}`;
      this.#options.onDeadLetterFailure?.(
        groupId,
        `${rangeText} are not in the dead-letter queue of ${groupId}: ${getErrorMessage(reason)}`,
      );
      return 'failed';
    }
  };

  #isInterrupted({ partition, leaderEpoch }: DeadLetterSource): boolean {
    const { image, stopSignal } = this.#options;
    if (stopSignal.aborted) return true;

    // A deleted topic has no next leader.
    const isLeader = partition.checkLeader(leaderEpoch) === ErrorCode.NONE;
    return !isLeader && image.topicsById.has(partition.topicId);
  }

  #getGroupConfig(groupId: string, name: string): string {
    return this.#options.image.configsOf(ConfigResourceType.GROUP, groupId).get(name)?.trim() ?? '';
  }

  #isEnabledAsQueue(topic: string): boolean {
    const topicConfigs = this.#options.image.configsOf(ConfigResourceType.TOPIC, topic);
    return topicConfigs.get(DLQ_ENABLE_CONFIG)?.trim().toLowerCase() === 'true';
  }

  /**
   * Returns the topic of the group's queue. Creates the topic if that is allowed. Throws if the
   * topic is not a valid queue.
   */
  async #ensureQueueTopic(groupId: string): Promise<string> {
    const { configs, controller, image } = this.#options;
    const name = this.#getGroupConfig(groupId, 'errors.deadletterqueue.topic.name');
    const prefix = configs.string('errors.deadletterqueue.topic.name.prefix');
    const topicExists = image.topicsByName.has(name);

    // The order of the checks is Apache Kafka's, because only the first failure is logged.
    if (name === '') throw new Error('errors.deadletterqueue.topic.name of the group is not set');
    if (topicExists && !this.#isEnabledAsQueue(name)) {
      throw new Error(`topic ${name} needs ${DLQ_ENABLE_CONFIG}=true`);
    }
    if (!topicExists && !configs.boolean('errors.deadletterqueue.auto.create.topics.enable')) {
      throw new Error(
        `there is no topic ${name}, and errors.deadletterqueue.auto.create.topics.enable is false`,
      );
    }
    if (!name.startsWith(prefix)) {
      throw new Error(`the name of topic ${name} has to begin with ${prefix}`);
    }
    if (topicExists) return name;

    const topicConfigs = [
      { name: DLQ_ENABLE_CONFIG, value: 'true' },
      { name: 'message.timestamp.type', value: 'CreateTime' },
    ];
    const topic = {
      name,
      numPartitions: -1,
      replicationFactor: -1,
      assignments: [],
      configs: topicConfigs,
    };

    const [result] = await controller.submit('createTopics', {
      topics: [topic],
      timeoutMs: TIMEOUT_MS,
      validateOnly: false,
    });
    const error = result?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
    if (error !== ErrorCode.NONE && error !== ErrorCode.TOPIC_ALREADY_EXISTS) {
      const reason = result?.errorMessage ?? ERROR_NAMES.get(error);
      throw new Error(`topic ${name} cannot be created: ${reason}`);
    }

    // With `--worst-case`, which delays metadata on purpose, the topic is not in the image yet.
    if (!image.topicsByName.has(name)) {
      // Either call waits until this broker has applied the committed metadata.
      await (controller.upToDate?.() ?? controller.waitUntilPublished?.());
    }
    return name;
  }

  /** Omits the key and value of a record that is too large for the topic. */
  async #write(range: DeadLetterRange, topic: string): Promise<void> {
    const { configs, image } = this.#options;
    const { groupId, partition, change } = range;
    const topicMaxBytes = image.configsOf(ConfigResourceType.TOPIC, topic).get('max.message.bytes');
    const maxBytes =
      topicMaxBytes === undefined ? configs.int('message.max.bytes') : Number(topicMaxBytes);
    const copyConfig = this.#getGroupConfig(groupId, 'errors.deadletterqueue.copy.record.enable');
    const shouldCopyRecords = copyConfig.toLowerCase() === 'true';

    let nextOffset = change.firstOffset;
    while (nextOffset <= change.lastOffset) {
      const originals = shouldCopyRecords
        ? await readOriginalRecords(partition, nextOffset, change.lastOffset, maxBytes)
        : undefined;

      const timestamp = this.#options.clock.now();
      const records: RecordDraft[] = [];
      let remainingBytes = maxBytes - BATCH_HEADER_BYTES;
      const endOffset = originals?.endOffset ?? change.lastOffset + 1;
      for (; nextOffset < endOffset; nextOffset++) {
        const { key = null, value = null } = originals?.records.get(nextOffset) ?? {};
        const headersOnlyRecord = {
          key: null,
          value: null,
          timestamp,
          headers: buildHeaders(range, nextOffset),
        };
        const fullRecord = { ...headersOnlyRecord, key, value };
        const fitsInEmptyBatch = measureRecordBytes(fullRecord, 0) <= maxBytes - BATCH_HEADER_BYTES;
        const record = fitsInEmptyBatch ? fullRecord : headersOnlyRecord;

        const size = measureRecordBytes(record, records.length);
        if (size > remainingBytes && records.length > 0) break;
        records.push(record);
        remainingBytes -= size;
      }

      const batch = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records });
      await this.#send(topic, partition.index, batch);
    }
  }

  async #send(topic: string, sourceIndex: number, batch: Buffer): Promise<void> {
    const { clock, image, stopSignal } = this.#options;
    for (let attempt = 1; ; attempt++) {
      stopSignal.throwIfAborted();
      const queue = image.topicsByName.get(topic);
      if (queue === undefined) throw new Error(`topic ${topic} was deleted`);

      const error = await this.#sendOnce(queue, sourceIndex % queue.partitions.size, batch);
      if (error === ErrorCode.NONE) return;

      const canRetry = RETRIABLE_ERRORS.has(error) && attempt !== MAX_ATTEMPTS;
      if (!canRetry) throw new Error(`${topic} returns ${ERROR_NAMES.get(error) ?? error}`);

      const backoffMs = computeBackoffMs(INITIAL_BACKOFF_MS, attempt - 1, MAX_BACKOFF_MS);
      await startDelay(clock, backoffMs, stopSignal).promise;
    }
  }

  async #sendOnce(
    { id: topicId, name, partitions }: TopicImage,
    index: number,
    batch: Buffer,
  ): Promise<number> {
    const localPartition = this.#options.partitions.findById(topicId, index);
    if (localPartition?.isLeader === true) {
      // The log modifies the batch, and a retry needs the original.
      const result = localPartition.append(Buffer.from(batch), {
        requiredAcks: -1,
        origin: 'client',
      });
      return result.ok
        ? new Promise((resolve) => localPartition.onCommitted(result.lastOffset + 1, resolve))
        : result.error;
    }

    const leader = partitions.get(index)?.leader ?? -1;
    if (leader < 0 || this.#options.produce === undefined) return ErrorCode.NOT_LEADER_OR_FOLLOWER;

    const topicData = [{ name, topicId, partitionData: [{ index, records: batch }] }];
    const response = await this.#options.produce(leader, {
      acks: -1,
      timeoutMs: TIMEOUT_MS,
      topicData,
    });
    return response?.responses[0]?.partitionResponses[0]?.errorCode ?? ErrorCode.NETWORK_EXCEPTION;
  }
}

function measureRecordBytes(record: RecordDraft, offsetDelta: number): number {
  const writer = new Writer();
  encodeRecord(writer, record, offsetDelta, 0);
  return writer.size;
}

function buildHeaders(
  { groupId, partition, change }: DeadLetterRange,
  offset: number,
): readonly { key: string; value: Buffer }[] {
  const headerValues: readonly (readonly [string, string | number])[] = [
    ['topic', partition.topic],
    ['partition', partition.index],
    ['offset', offset],
    ['group', groupId],
    ['delivery.count', change.deliveryCount],
    ['message', change.cause ?? ''],
  ];
  return headerValues.map(([name, text]) => ({
    key: `__dlq.errors.${name}`,
    value: Buffer.from(String(text)),
  }));
}

interface OriginalRecords {
  readonly records: ReadonlyMap<number, KafkaRecord>;
  /** The end of the range that was read. Some records of the range may no longer be in the log. */
  readonly endOffset: number;
}

/**
 * Reads up to about `maxBytes`. Returns no records if the log no longer contains them or cannot be
 * read.
 */
async function readOriginalRecords(
  partition: Partition,
  offset: number,
  lastOffset: number,
  maxBytes: number,
): Promise<OriginalRecords> {
  const records = new Map<number, KafkaRecord>();
  try {
    const readResult = await partition.log.read(offset, {
      maxBytes,
      minOneBatch: true,
      readBound: 'highWatermark',
    });

    const chunks = Buffer.isBuffer(readResult.records) ? [readResult.records] : readResult.records;
    for (const batch of chunks.flatMap(parseBatches)) {
      for (const record of await partition.log.decodeRecords(batch)) {
        if (record.offset >= offset && record.offset <= lastOffset) {
          records.set(record.offset, record);
        }
      }
    }

    // After a read without progress, the rest gets no copies. The caller would otherwise loop for
    // ever.
    const { nextOffset } = readResult;
    const endOffset = nextOffset > offset ? Math.min(nextOffset, lastOffset + 1) : lastOffset + 1;
    return { records, endOffset };
  } catch {
    // The dead letters are written without copies. Their headers still identify the records.
    return { records: new Map(), endOffset: lastOffset + 1 };
  }
}
