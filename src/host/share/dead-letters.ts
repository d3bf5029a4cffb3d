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
import { LogLineLimit } from '../../basics/log-line-limit.ts';
import type { ConfigReader } from '../../config/reader.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import type { TopicImage } from '../../machine/metadata/topic-image.ts';
import type { Partitions } from '../../partition/partitions.ts';
import type { RecordStateChange } from '../../partition/share/record-state.ts';
import type { DeadLetterOutcome, DeadLetterSource } from '../../partition/share/share-partition.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import type { ProduceRequestDraft, ProduceResponse } from '../../wire/generated/produce.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Clock } from '../../world/clock.ts';
import { type Controller, ControllerUnavailable, type Metadata } from '../metadata/controller.ts';
import { startDelay } from '../../world/pause.ts';
import { ClockTimeSlicer } from '../../world/slices.ts';
import { buildDeadLetterBatches } from './dead-letter-batches.ts';

export interface DeadLetterWriterOptions {
  readonly clock: Clock;
  readonly configs: Pick<ConfigReader, 'int' | 'string' | 'boolean'>;
  readonly image: MetadataImage;
  readonly partitions: Partitions;
  readonly controller: Pick<Controller, 'submit'> &
    Pick<Metadata, 'upToDate' | 'waitUntilPublished'>;
  /**
   * Sends a Produce request to another broker, and resolves with undefined if it does not respond.
   * Not set if there are no other brokers.
   */
  readonly produce?:
    | ((brokerId: number, request: ProduceRequestDraft) => Promise<ProduceResponse | undefined>)
    | undefined;
  /** Aborted when the broker stops. */
  readonly stopSignal: AbortSignal;
  onDeadLetterFailure?(groupId: string, reason: string): void;
  /** Called before a write is repeated, at most once a minute for each share partition. */
  onDeadLetterRetry?(message: string): void;
}

/** The queue's leader has refused a batch, and would refuse it again. */
class RefusedDeadLetters extends Error {}

/** The queue's leader may accept the batch later. */
class QueueUnavailable extends Error {}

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
  readonly #retryLogLimit: LogLineLimit;

  constructor(options: DeadLetterWriterOptions) {
    this.#options = options;
    this.#retryLogLimit = new LogLineLimit(options.clock);
  }

  readonly sendToDeadLetterQueue = async (
    source: DeadLetterSource,
    changes: readonly RecordStateChange[],
  ): Promise<DeadLetterOutcome> => {
    let writtenCount = 0;
    try {
      const topic = await this.#retry(source, () => this.#ensureQueueTopic(source.groupId));
      for await (const batch of this.#buildBatches(source, changes, topic)) {
        await this.#retry(source, () => this.#send(topic, source.partition.index, batch.bytes));
        writtenCount = batch.completedChangeCount;
      }
    } catch (reason) {
      if (this.#isInterrupted(source)) return 'interrupted';

      // Send the changes of a refused batch one by one, because a single record may be the cause,
      // such as a record without a key for a compacted topic.
      const unwrittenChanges = changes.slice(writtenCount);
      if (reason instanceof RefusedDeadLetters && unwrittenChanges.length > 1) {
        return this.#sendSeparately(source, unwrittenChanges);
      }
      await this.#reportLoss(source, unwrittenChanges, getErrorMessage(reason));
    }
    return 'finished';
  };

  async #sendSeparately(
    source: DeadLetterSource,
    changes: readonly RecordStateChange[],
  ): Promise<DeadLetterOutcome> {
    for (const change of changes) {
      const outcome = await this.sendToDeadLetterQueue(source, [change]);
      if (outcome === 'interrupted') return outcome;
    }
    return 'finished';
  }

  async #reportLoss(
    { groupId, partition }: DeadLetterSource,
    changes: readonly RecordStateChange[],
    reason: string,
  ): Promise<void> {
    const timeSlicer = new ClockTimeSlicer(this.#options.clock);
    for (const { firstOffset, lastOffset } of changes) {
      const rangeText = `records ${firstOffset} to ${lastOffset} of ${partition.name}`;
      this.#options.onDeadLetterFailure?.(
        groupId,
        `${rangeText} are not in the dead-letter queue of ${groupId}: ${reason}`,
      );
      if (timeSlicer.shouldYield()) await timeSlicer.yieldToEventLoop();
    }
  }

  #isInterrupted({ partition, leaderEpoch }: DeadLetterSource): boolean {
    const { image, stopSignal } = this.#options;
    if (stopSignal.aborted) return true;

    // A lost leadership is an interruption only if the topic still exists. A deleted topic has no
    // next leader that could write the dead letters.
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

    // Keep these checks in Apache Kafka's order. Only the first failure is logged, and it should be
    // the same one as in Kafka.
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

  #buildBatches(source: DeadLetterSource, changes: readonly RecordStateChange[], topic: string) {
    const { clock, configs, image } = this.#options;
    const { groupId } = source;
    const topicMaxBytes = image.configsOf(ConfigResourceType.TOPIC, topic).get('max.message.bytes');
    const maxBytes =
      topicMaxBytes === undefined ? configs.int('message.max.bytes') : Number(topicMaxBytes);
    const copyConfig = this.#getGroupConfig(groupId, 'errors.deadletterqueue.copy.record.enable');

    return buildDeadLetterBatches(source, changes, {
      clock,
      maxBytes,
      shouldCopyRecords: copyConfig.toLowerCase() === 'true',
      onMissingOriginal: () => {
        if (this.#isInterrupted(source)) throw new Error('the next leader has to copy the record');
      },
    });
  }

  /** Repeats the work while the queue's leader or the controller is not available. */
  async #retry<T>(source: DeadLetterSource, work: () => Promise<T>): Promise<T> {
    const { clock, stopSignal } = this.#options;
    for (let attempt = 1; ; attempt++) {
      stopSignal.throwIfAborted();
      try {
        return await work();
      } catch (error) {
        const isRetriable =
          error instanceof QueueUnavailable || error instanceof ControllerUnavailable;
        if (!isRetriable || attempt === MAX_ATTEMPTS) throw error;

        this.#reportRetry(source, attempt, error.message);
      }

      const backoffMs = computeBackoffMs(INITIAL_BACKOFF_MS, attempt - 1, MAX_BACKOFF_MS);
      await startDelay(clock, backoffMs, stopSignal).promise;
    }
  }

  #reportRetry({ groupId, partition }: DeadLetterSource, attempt: number, reason: string): void {
    if (!this.#retryLogLimit.claim(`${partition.name} ${groupId}`)) return;

    this.#options.onDeadLetterRetry?.(
      `attempt ${attempt} of ${MAX_ATTEMPTS} to write records of ${partition.name} to the dead-letter queue of ${groupId} has failed: ` +
        `${reason}; check the controller, and the leaders and ISRs of the queue`,
    );
  }

  async #send(topic: string, sourceIndex: number, batch: Buffer): Promise<void> {
    const queue = this.#options.image.topicsByName.get(topic);
    if (queue === undefined) throw new Error(`topic ${topic} was deleted`);

    const error = await this.#produce(queue, sourceIndex % queue.partitions.size, batch);
    if (error === ErrorCode.NONE) return;

    const message = `${topic} returns ${ERROR_NAMES.get(error) ?? error}`;
    throw RETRIABLE_ERRORS.has(error)
      ? new QueueUnavailable(message)
      : new RefusedDeadLetters(message);
  }

  async #produce(
    { id: topicId, name, partitions }: TopicImage,
    index: number,
    batch: Buffer,
  ): Promise<number> {
    const localPartition = this.#options.partitions.findById(topicId, index);
    if (localPartition?.isLeader === true) {
      // Append a copy, because the log modifies the batch and a retry needs the original.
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
