/**
 * Follows the stored migrations of a group. A downgrade stores a stable classic group, with the target of each member as its
 * assignment, and begins a rebalance only in memory. Apache Kafka does the same, in ClassicGroup.fromConsumerGroup and
 * GroupMetadataManager.convertToClassicGroup.
 */
import type { Broker } from '../../src/library/broker.ts';
import type { Partition } from '../../src/partition/partition.ts';
import { decodeAssignment } from '../../src/wire/consumer-protocol.ts';
import { type GroupRecord, readGroupRecord } from '../../src/wire/coordinator-record.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type { GroupMetadataValue } from '../../src/wire/generated/records/group-metadata.ts';
import { computeCoordinatorPartition } from '../../src/wire/java-hash.ts';
import { decodeBatchRecords } from '../../src/wire/record.ts';
import { OFFSETS_TOPIC } from '../../src/wire/topic-name.ts';
import type { Checker, Step } from './checker.ts';
import type { Target } from './cluster-model.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { batchesBetween } from './transaction-log.ts';

interface Coordinator {
  readonly node: SimulatedNode;
  readonly broker: Broker | undefined;
  readonly leaderEpoch: number;
}

export interface Downgrade {
  readonly group: GroupMetadataValue;
  /** Undefined if the coordinator that made the downgrade was gone before its records were committed. */
  readonly coordinator: Coordinator | undefined;
  /** What has ended the rebalance of the downgrade before it stored new assignments. */
  interruption?: 'upgrade' | 'new coordinator';
}

export class GroupDowngrades implements Checker {
  /** The last downgrade, until the group is stored again. */
  current: Downgrade | undefined;
  private readonly groupId: string;
  private readonly all: Downgrade[] = [];
  /** A replica that is not in this set belongs to a new process, which has inherited its records. */
  private readonly knownReplicas = new WeakSet<Partition>();
  private seenToOffset = 0;

  constructor(groupId: string) {
    this.groupId = groupId;
  }

  /** True if the member got the partition before an interrupted downgrade, which has stored another assignment for it. */
  hasForgotten(memberId: string, memberEpoch: number, { topic, index }: Target): boolean {
    return this.all.some(({ group, interruption }) => {
      const member = group.members.find((one) => one.memberId === memberId);
      if (member === undefined || interruption === undefined || memberEpoch >= group.generation) return false;

      const stored = decodeAssignment(member.assignment)?.assignedPartitions ?? [];
      return !stored.some((one) => one.topic === topic.name && one.partitions.includes(index));
    });
  }

  /** Does not use the replicas of the step, because a broker with a failed directory may go on as the coordinator. */
  afterStep({ nodes }: Step): void {
    for (const node of nodes) {
      const replica = this.findReplica(node);
      if (replica === undefined) continue;

      this.readCommitted(node, replica);
      this.knownReplicas.add(replica);
      if (replica.isLeader && replica.leaderEpoch > (this.current?.coordinator?.leaderEpoch ?? Infinity))
        this.interrupt('new coordinator');
    }

    const coordinator = this.current?.coordinator;
    if (coordinator === undefined || coordinator.node.broker !== coordinator.broker) this.interrupt('new coordinator');
  }

  private findReplica({ broker }: SimulatedNode): Partition | undefined {
    const partitionCount = broker?.services.image.topicsByName.get(OFFSETS_TOPIC)?.partitions.size;
    if (broker === undefined || partitionCount === undefined) return undefined;

    const index = computeCoordinatorPartition(this.groupId, partitionCount);
    for (const replica of broker.services.partitions.listCreated())
      if (replica.topic === OFFSETS_TOPIC && replica.index === index && replica.unavailabilityError === ErrorCode.NONE)
        return replica;
    return undefined;
  }

  private readCommitted(node: SimulatedNode, replica: Partition): void {
    const { log, highWatermark, leaderEpoch } = replica;
    if (highWatermark <= this.seenToOffset) return;

    for (const batch of batchesBetween(log, this.seenToOffset, highWatermark)) {
      const isWriter = this.knownReplicas.has(replica) && replica.isLeader && leaderEpoch === batch.partitionLeaderEpoch;
      const records = decodeBatchRecords(batch).flatMap(({ key, value }) => (key && readGroupRecord(key, value)) ?? []);
      this.applyBatch(records, isWriter ? { node, broker: node.broker, leaderEpoch } : undefined);
    }
    this.seenToOffset = highWatermark;
  }

  /** A migration removes the group of one type, and stores that of the other type in the same batch. */
  private applyBatch(records: readonly GroupRecord[], coordinator: Coordinator | undefined): void {
    let isConsumerGroupRemoved = false;
    for (const record of records) {
      if (record.kind === 'ConsumerGroupMetadata' && record.key.groupId === this.groupId)
        isConsumerGroupRemoved = record.value === null;
      if (record.kind !== 'GroupMetadata' || record.key.group !== this.groupId) continue;

      if (record.value === null) this.interrupt('upgrade');
      this.current = isConsumerGroupRemoved && record.value !== null ? { group: record.value, coordinator } : undefined;
      if (this.current !== undefined) this.all.push(this.current);
      isConsumerGroupRemoved = false;
    }
  }

  private interrupt(cause: NonNullable<Downgrade['interruption']>): void {
    if (this.current !== undefined) this.current.interruption ??= cause;
  }
}
