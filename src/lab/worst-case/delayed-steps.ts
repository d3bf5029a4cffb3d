/**
 * Decides which actions of the broker `--worst-case` delays, such as publishing a new topic,
 * writing transaction markers or advancing the high watermark.
 */
import type { BrokerServices } from '../../api/context.ts';
import type { MetadataChange } from '../../machine/metadata/metadata-change.ts';
import type { TopicPartitions } from '../../machine/transaction/transaction.ts';
import type {
  DelayablePartition,
  StepDelay,
  WorstCaseDelays,
} from '../../partition/worst-case-delays.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import {
  INTERNAL_TOPICS,
  OFFSETS_TOPIC,
  formatPartitionName,
  TRANSACTION_TOPIC,
} from '../../wire/topic-name.ts';
import { WILDCARD_DELAY_KEY, toTransactionDelayKey } from './delays.ts';
import type { PendingStep, PendingSteps } from './pending-steps.ts';
import { COORDINATOR_DELAYS } from './selection.ts';

/**
 * The kinds of metadata changes that are delayed: those that clients request. Nodes request the
 * other kinds, and expect to see them in their own metadata image at once.
 */
const CLIENT_REQUESTED_CHANGE_KINDS: ReadonlySet<MetadataChange['kind']> = new Set([
  'topicCreated',
  'topicDeleted',
  'partitionsAdded',
  'configsChanged',
  'aclChanged',
  'clientQuotasChanged',
  'scramCredentialsChanged',
  'delegationTokensChanged',
  'featureChanged',
]);

export class DelayedSteps implements WorstCaseDelays {
  readonly #pendingSteps: PendingSteps;
  readonly #hasZooKeeper: boolean;
  readonly #getServices: () => BrokerServices | undefined;
  readonly #replicationStepByPartition = new Map<DelayablePartition, PendingStep>();
  /** The offset up to which the high watermark may advance, while a delay ends. */
  readonly #replicatedOffsetByPartition = new Map<DelayablePartition, number>();
  readonly #writeSequenceByPartition = new WeakMap<DelayablePartition, number>();
  #writeCount = 0;
  #undelayedTopicChangeCount = 0;

  /**
   * `hasZooKeeper`: the broker imitates a Kafka release with ZooKeeper. Changes of configs, ACLs
   * and quotas are then not delayed, because such brokers read them from ZooKeeper.
   */
  constructor(
    pendingSteps: PendingSteps,
    hasZooKeeper: boolean,
    getServices: () => BrokerServices | undefined,
  ) {
    this.#pendingSteps = pendingSteps;
    this.#hasZooKeeper = hasZooKeeper;
    this.#getServices = getServices;
  }

  /**
   * Runs `work` without the delay `topics`, so that changes to topics show at once. The delay
   * `leader` still applies.
   */
  async withoutTopicsDelay<T>(work: () => T | Promise<T>): Promise<T> {
    this.#undelayedTopicChangeCount++;
    try {
      return await work();
    } finally {
      this.#undelayedTopicChangeCount--;
    }
  }

  /** Whether a change to these topics gets the delay `topics`. */
  shouldDelayTopics(topics: readonly string[]): boolean {
    if (!this.#pendingSteps.isSelected('topics') || this.#undelayedTopicChangeCount > 0) {
      return false;
    }

    // Internal topics are delayed only if one of `COORDINATOR_DELAYS` is selected, because a
    // cluster whose coordinators are running also has their topics.
    const hasColdCoordinators = COORDINATOR_DELAYS.some((delay) =>
      this.#pendingSteps.isSelected(delay),
    );
    return hasColdCoordinators || topics.some((topic) => !INTERNAL_TOPICS.has(topic));
  }

  delayMetadataPublication(changes: readonly MetadataChange[]): StepDelay | undefined {
    const isRequestedByClients = changes.every(({ kind }) =>
      CLIENT_REQUESTED_CHANGE_KINDS.has(kind),
    );
    if (changes.length === 0 || !isRequestedByClients) return undefined;

    const topics = changes.flatMap((change) => ('topic' in change ? [change.topic.name] : []));
    if (topics.length > 0) {
      if (!this.shouldDelayTopics(topics)) {
        this.#delayLeaders(changes);
        return undefined;
      }

      // Registers the delay under each topic's name, and under the wildcard for requests that list
      // all topics.
      return this.#pendingSteps.beginDelay('topics', changes, [WILDCARD_DELAY_KEY, ...topics], () =>
        this.#delayLeaders(changes),
      );
    }

    if (this.#hasZooKeeper) return undefined;
    return this.#pendingSteps.beginDelay('configs', changes, changes.flatMap(getDelaySubjects));
  }

  #delayLeaders(changes: readonly MetadataChange[]): void {
    for (const change of changes) {
      if (change.kind !== 'topicCreated' && change.kind !== 'partitionsAdded') continue;

      const { name } = change.topic;
      if (name === OFFSETS_TOPIC || name === TRANSACTION_TOPIC) {
        const beginLoadingDelay = (): void =>
          void this.#pendingSteps.beginDelay('loading', 'the coordinator was elected', [name]);
        this.#pendingSteps.beginDelay('election', `${name} was created`, [name], beginLoadingDelay);
        if (!this.#pendingSteps.isSelected('election')) beginLoadingDelay();
      } else if (!INTERNAL_TOPICS.has(name)) {
        const addedPartitions =
          change.kind === 'topicCreated' ? change.topic.partitions.values() : change.partitions;
        const partitionNames = Array.from(addedPartitions, ({ index }) =>
          formatPartitionName(name, index),
        );
        this.#pendingSteps.beginDelay('leader', [change], partitionNames);
      }
    }
  }

  delayCoordinatorElection(topic: string): StepDelay | undefined {
    return this.#pendingSteps.find('election', topic);
  }

  delayCoordinatorLoad(topic: string): StepDelay | undefined {
    return this.#pendingSteps.find('loading', topic);
  }

  delayTransactionMarkers(
    transactionalId: string,
    partitions: TopicPartitions,
  ): StepDelay | undefined {
    const partitionSubjects = [...partitions].flatMap(([topic, indexes]) =>
      topic === OFFSETS_TOPIC
        ? [topic]
        : Array.from(indexes, (index) => formatPartitionName(topic, index)),
    );

    const event = `the transaction of ${transactionalId} ended`;
    const step = this.#pendingSteps.beginDelay('markers', event, [
      toTransactionDelayKey(transactionalId),
      ...partitionSubjects,
    ]);
    if (this.#mayHaveWaitingConsumer(partitions)) step?.startDelayCountdown(this);
    return step;
  }

  /**
   * Whether a consumer may be waiting for one of the partitions. True for a partition that another
   * broker leads, whose consumers this broker cannot see.
   */
  #mayHaveWaitingConsumer(partitions: TopicPartitions): boolean {
    for (const [topic, indexes] of partitions) {
      if (topic === OFFSETS_TOPIC) continue;

      for (const index of indexes) {
        const partition = this.#getServices()?.partitions.find(topic, index);
        if (partition?.isLeader !== true || partition.hasWaitingConsumer) return true;
      }
    }
    return false;
  }

  onConsumerWaiting(partition: DelayablePartition): void {
    for (const delay of ['markers', 'high-watermark'] as const) {
      this.#pendingSteps.find(delay, partition.name)?.startDelayCountdown(partition);
    }
  }

  limitHighWatermark(
    partition: DelayablePartition,
    offset: number,
    isAwaitedByAcksAll: boolean,
  ): number {
    const replicatedOffset = this.#replicatedOffsetByPartition.get(partition);
    if (replicatedOffset === undefined) {
      this.#writeCount++;
      this.#writeSequenceByPartition.set(partition, this.#writeCount);
    }

    // Records from before this leader's epoch are never hidden, because an earlier leader may have
    // acknowledged them with acks=all.
    const allowedOffset = Math.max(
      replicatedOffset ?? partition.highWatermark,
      partition.epochStartOffset,
    );
    if (partition.isInternal || isAwaitedByAcksAll || offset <= allowedOffset) {
      const obsoleteStep = this.#replicationStepByPartition.get(partition);
      this.#replicationStepByPartition.delete(partition);
      obsoleteStep?.end();
      return offset;
    }

    // Reuses the partition's running delay, if there is one. Records that are written during it get
    // a new delay when it ends, so the latest record is always late.
    const step =
      this.#replicationStepByPartition.get(partition) ?? this.#delayReplication(partition, offset);
    if (step === undefined) return offset;
    // The time of the delay counts only once a client is affected by it.
    if (partition.hasWaitingConsumer) step.startDelayCountdown(partition);
    return allowedOffset;
  }

  #delayReplication(partition: DelayablePartition, offset: number): PendingStep | undefined {
    const step = this.#pendingSteps.beginDelay(
      'high-watermark',
      'a write without acks=all',
      [partition.name],
      () => {
        if (!this.#replicationStepByPartition.delete(partition)) return;
        this.#replicatedOffsetByPartition.set(partition, offset);
        partition.advanceHighWatermark();
        this.#replicatedOffsetByPartition.delete(partition);
      },
    );

    if (step !== undefined) this.#replicationStepByPartition.set(partition, step);
    return step;
  }

  /**
   * Returns a number that orders partitions by their latest write: the one written last has the
   * highest.
   */
  getLatestWriteSequence(partition: DelayablePartition): number {
    return this.#writeSequenceByPartition.get(partition) ?? 0;
  }
}

function getDelaySubjects(change: MetadataChange): readonly string[] {
  const isTopicConfigChange =
    change.kind === 'configsChanged' && change.resource.type === ConfigResourceType.TOPIC;
  return isTopicConfigChange ? [change.kind, change.resource.name] : [change.kind];
}
