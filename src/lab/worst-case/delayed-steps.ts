/** Decides which steps of the broker are delayed. */
import type { MetadataChange } from '../../machine/metadata/metadata-change.ts';
import type { TopicPartitions } from '../../machine/transaction/transaction.ts';
import type { DelayablePartition, StepDelay, WorstCaseDelays } from '../../partition/late-steps.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { INTERNAL_TOPICS, OFFSETS_TOPIC, formatPartitionName, TRANSACTION_TOPIC } from '../../wire/topic-name.ts';
import { ALL, ofTransaction } from './delays.ts';
import type { PendingStep, PendingSteps } from './pending-steps.ts';

/** The changes that clients request. Nodes request the others, and rely on their own image afterwards. */
const REQUESTED: ReadonlySet<MetadataChange['kind']> = new Set([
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
  readonly #pending: PendingSteps;
  readonly #hasZooKeeper: boolean;
  readonly #replicating = new Map<DelayablePartition, PendingStep>();
  /** The offset up to which the high watermark may advance, while a delay ends. */
  readonly #replicated = new Map<DelayablePartition, number>();
  readonly #writes = new WeakMap<DelayablePartition, number>();
  #writeCount = 0;

  /** Brokers with ZooKeeper read configs, ACLs and quotas there, so these show at once. */
  constructor(pending: PendingSteps, hasZooKeeper: boolean) {
    this.#pending = pending;
    this.#hasZooKeeper = hasZooKeeper;
  }

  delayMetadataPublication(changes: readonly MetadataChange[]): StepDelay | undefined {
    if (changes.length === 0 || changes.some(({ kind }) => !REQUESTED.has(kind))) return undefined;
    const topics = changes.flatMap((change) => ('topic' in change ? [change.topic.name] : []));
    if (topics.length > 0) return this.#pending.begin('topics', changes, [ALL, ...topics], () => this.#delayLeaders(changes));
    return this.#hasZooKeeper ? undefined : this.#pending.begin('configs', changes, changes.flatMap(subjectsOf));
  }

  #delayLeaders(changes: readonly MetadataChange[]): void {
    for (const change of changes) {
      if (change.kind !== 'topicCreated' && change.kind !== 'partitionsAdded') continue;
      const { name } = change.topic;
      if (name === OFFSETS_TOPIC || name === TRANSACTION_TOPIC) {
        const load = (): void => void this.#pending.begin('loading', 'the coordinator was elected', [name]);
        this.#pending.begin('election', `${name} was created`, [name], load);
      } else if (!INTERNAL_TOPICS.has(name)) {
        const added = change.kind === 'topicCreated' ? change.topic.partitions.values() : change.partitions;
        const names = Array.from(added, ({ index }) => formatPartitionName(name, index));
        this.#pending.begin('leader', [change], names);
      }
    }
  }

  delayCoordinatorElection(topic: string): StepDelay | undefined {
    return this.#pending.find('election', topic);
  }

  delayCoordinatorLoad(topic: string): StepDelay | undefined {
    return this.#pending.find('loading', topic);
  }

  delayTransactionMarkers(transactionalId: string, partitions: TopicPartitions): StepDelay | undefined {
    const names = [...partitions].flatMap(([topic, indexes]) =>
      topic === OFFSETS_TOPIC ? [topic] : Array.from(indexes, (index) => formatPartitionName(topic, index)),
    );
    const event = `the transaction of ${transactionalId} ended`;
    return this.#pending.begin('markers', event, [ofTransaction(transactionalId), ...names]);
  }

  highWatermark(partition: DelayablePartition, offset: number, isAwaited: boolean): number {
    const replicated = this.#replicated.get(partition);
    if (replicated === undefined) this.#writes.set(partition, ++this.#writeCount);
    // An earlier leader may have acknowledged its records with acks=all.
    const allowed = Math.max(replicated ?? partition.highWatermark, partition.epochStartOffset);
    if (partition.isInternal || isAwaited || offset <= allowed) {
      const overtaken = this.#replicating.get(partition);
      this.#replicating.delete(partition);
      overtaken?.end();
      return offset;
    }
    // Records that are written during a delay get the next one, so the latest record is always late.
    const step = this.#replicating.get(partition) ?? this.#delayReplication(partition, offset);
    if (step === undefined) return offset;
    if (partition.hasWaitingConsumer) step.meet(partition);
    return allowed;
  }

  #delayReplication(partition: DelayablePartition, offset: number): PendingStep | undefined {
    const step = this.#pending.begin('high-watermark', 'a write without acks=all', [partition.name], () => {
      if (!this.#replicating.delete(partition)) return;
      this.#replicated.set(partition, offset);
      partition.advanceHighWatermark();
      this.#replicated.delete(partition);
    });
    if (step !== undefined) this.#replicating.set(partition, step);
    return step;
  }

  /** The partition that was written last has the highest number. */
  latestWriteOf(partition: DelayablePartition): number {
    return this.#writes.get(partition) ?? 0;
  }
}

function subjectsOf(change: MetadataChange): readonly string[] {
  const isOfTopic = change.kind === 'configsChanged' && change.resource.type === ConfigResourceType.TOPIC;
  return isOfTopic ? [change.kind, change.resource.name] : [change.kind];
}
