/**
 * Reads what happened to a group or a transactional id from the end of its coordinator's log, which
 * every Kafka cluster has.
 */
import { appendToMultiMap } from '../../basics/map-entries.ts';
import type { Kafka } from '../../client/kafka.ts';
import { toPartitionKey } from '../../client/partition-offsets.ts';
import { CONSUMER_PROTOCOL_TYPE, decodeSubscribedTopics } from '../../wire/consumer-protocol.ts';
import { readGroupRecord, readTransactionRecord } from '../../wire/coordinator-record.ts';
import { Refusal } from '../../wire/refusal.ts';
import { OFFSETS_TOPIC, formatPartitionName, TRANSACTION_TOPIC } from '../../wire/topic-name.ts';
import type { DiagnosisContext } from './diagnosis-context.ts';
import { openReadablePartitions, readRecordRange } from './samples.ts';

export const MAX_HISTORY_OFFSETS_TO_READ = 5000;
/**
 * An epoch up to this one shows that a consumer group is new. Its first member raises the epoch to
 * 1 or 2, depending on the Kafka version.
 */
const MAX_INITIAL_GROUP_EPOCH = 2;

/** The time during which a member was in its group. */
export interface MembershipPeriod {
  readonly memberId: string;
  readonly clientId: string;
  readonly groupInstanceId: string | null;
  /** Undefined if the broker's configs set the session timeout, instead of the client. */
  readonly sessionTimeoutMs: number | undefined;
  /** Most clients send their max.poll.interval.ms as the rebalance timeout. */
  readonly rebalanceTimeoutMs: number;
  /** Its latest subscription, or the source topics of a streams group. */
  subscribedTopics: readonly string[];
  readonly startMs: number;
  /** Undefined for a current member. */
  endMs?: number;
}

export interface OffsetCommitEvent {
  readonly offset: number;
  readonly timeMs: number;
  /** Whether the log shows a member at that time. Tools reset offsets only while there is none. */
  readonly hadMember: boolean;
}

/**
 * A group's recent members and commits, as the coordinator's log records them. The lists begin with
 * the oldest entry.
 */
export interface GroupHistory {
  readonly memberships: readonly MembershipPeriod[];
  /**
   * The commits of each partition, keyed by `toPartitionKey`. Omits commits that repeat the
   * previous offset.
   */
  readonly commits: ReadonlyMap<string, readonly OffsetCommitEvent[]>;
  /** The time of the latest commit, even if it repeats an offset. It is 0 if there is none. */
  readonly lastCommitMs: number;
  /** When the members or their assignments last changed. It is 0 if the log shows no change. */
  readonly lastRebalanceMs: number;
  /** When committed offsets were deleted, by `toPartitionKey`. */
  readonly offsetDeletionMsByPartition: ReadonlyMap<string, number>;
  /** Whether the history reaches back to the first members of the group. */
  readonly startsAtGroupCreation: boolean;
}

export const NO_HISTORY: GroupHistory = {
  memberships: [],
  commits: new Map(),
  lastCommitMs: 0,
  lastRebalanceMs: 0,
  offsetDeletionMsByPartition: new Map(),
  startsAtGroupCreation: false,
};

export async function* readRecentCoordinatorRecords(
  groupOrTransactionalId: string,
  topic: string,
  partitionIndex: number,
  kafka: Kafka,
  tailOffsetCount = MAX_HISTORY_OFFSETS_TO_READ,
) {
  const [partition] = await openReadablePartitions(topic, [partitionIndex], kafka);
  if (partition === undefined) {
    throw new Refusal(
      'conflict',
      `the leader of ${formatPartitionName(topic, partitionIndex)} does not respond`,
    );
  }

  const endOffset = partition.log.highWatermark;
  const entries = readRecordRange(partition, endOffset - tailOffsetCount, endOffset, kafka);
  for await (const { record, transaction } of entries) {
    const { key, value, timestamp: timeMs } = record;
    if (transaction === undefined && key?.includes(groupOrTransactionalId) === true) {
      yield { key, value, timeMs };
    }
  }
}

/** Returns undefined if the log cannot be read. */
export async function readGroupHistory(
  groupId: string,
  partition: number | undefined,
  context: DiagnosisContext,
): Promise<GroupHistory | undefined> {
  if (partition === undefined) return undefined;

  return context.readIfAvailable(`the latest members and commits in ${OFFSETS_TOPIC}`, async () => {
    const memberships: MembershipPeriod[] = [];
    const activeMembershipById = new Map<string, MembershipPeriod>();
    const commits = new Map<string, OffsetCommitEvent[]>();
    const deletions = new Map<string, number>();
    let lastCommitMs = 0;
    let lastRebalanceMs = 0;
    let isComplete = false;
    let sourceTopics: readonly string[] = [];

    const beginMembership = (membership: MembershipPeriod): void => {
      const existingMembership = activeMembershipById.get(membership.memberId);
      if (existingMembership === undefined) {
        activeMembershipById.set(membership.memberId, membership);
        memberships.push(membership);
      } else {
        existingMembership.subscribedTopics = membership.subscribedTopics;
      }
    };

    const endMembership = (memberId: string, endMs: number): void => {
      const membership = activeMembershipById.get(memberId);
      if (membership !== undefined) membership.endMs = endMs;
      activeMembershipById.delete(memberId);
    };

    const logRecords = readRecentCoordinatorRecords(
      groupId,
      OFFSETS_TOPIC,
      partition,
      context.kafka,
    );
    for await (const { key, value, timeMs } of logRecords) {
      const record = readGroupRecord(key, value);
      if (record !== undefined && record.kind !== 'OffsetCommit') {
        const recordGroupId = 'group' in record.key ? record.key.group : record.key.groupId;
        if (recordGroupId === groupId) lastRebalanceMs = timeMs;
      }

      if (record?.kind === 'OffsetCommit' && record.key.group === groupId) {
        const partitionLabel = toPartitionKey(record.key);
        const offset = Number(record.value?.offset ?? -1);
        if (record.value === null) deletions.set(partitionLabel, timeMs);
        else lastCommitMs = timeMs;
        if (offset < 0) {
          commits.delete(partitionLabel);
        } else if (commits.get(partitionLabel)?.at(-1)?.offset !== offset) {
          const hadMember = activeMembershipById.size > 0;
          appendToMultiMap(commits, partitionLabel, { offset, timeMs, hadMember });
        }
      } else if (record?.kind === 'GroupMetadata' && record.key.group === groupId) {
        const { members = [], generation = Infinity, protocolType } = record.value ?? {};
        isComplete ||= generation <= 1;

        // The record of a classic group lists all members, so a member that it omits has left.
        const memberIds = new Set(members.map(({ memberId }) => memberId));
        for (const memberId of activeMembershipById.keys()) {
          if (!memberIds.has(memberId)) endMembership(memberId, timeMs);
        }

        for (const member of members) {
          const subscribedTopics =
            protocolType === CONSUMER_PROTOCOL_TYPE
              ? decodeSubscribedTopics(member.subscription)
              : [];
          beginMembership({
            memberId: member.memberId,
            clientId: member.clientId,
            groupInstanceId: member.groupInstanceId,
            sessionTimeoutMs: member.sessionTimeout,
            rebalanceTimeoutMs: member.rebalanceTimeout,
            subscribedTopics: subscribedTopics ?? [],
            startMs: timeMs,
          });
        }
      } else if (record?.kind === 'StreamsGroupTopology' && record.key.groupId === groupId) {
        sourceTopics =
          record.value?.subtopologies.flatMap((subtopology) => subtopology.sourceTopics) ?? [];
        for (const membership of activeMembershipById.values()) {
          membership.subscribedTopics = sourceTopics;
        }
      } else if (record?.kind === 'ConsumerGroupMetadata' && record.key.groupId === groupId) {
        isComplete ||= (record.value?.epoch ?? Infinity) <= MAX_INITIAL_GROUP_EPOCH;
      } else if (
        record?.kind === 'ConsumerGroupMemberMetadata' ||
        record?.kind === 'StreamsGroupMemberMetadata'
      ) {
        if (record.key.groupId !== groupId) continue;
        const { memberId } = record.key;
        if (record.value === null) {
          endMembership(memberId, timeMs);
        } else {
          const { clientId, instanceId: groupInstanceId, rebalanceTimeoutMs } = record.value;
          const consumer = record.kind === 'ConsumerGroupMemberMetadata' ? record.value : undefined;
          const subscribedTopics = consumer?.subscribedTopicNames ?? sourceTopics;
          const { sessionTimeoutMs } = consumer?.classicMemberMetadata ?? {};
          beginMembership({
            memberId,
            clientId,
            groupInstanceId,
            sessionTimeoutMs,
            rebalanceTimeoutMs,
            subscribedTopics,
            startMs: timeMs,
          });
        }
      }
    }

    return {
      memberships,
      commits,
      lastCommitMs,
      lastRebalanceMs,
      offsetDeletionMsByPartition: deletions,
      startsAtGroupCreation: isComplete,
    };
  });
}

export const mapLatestMembershipsById = ({
  memberships,
}: GroupHistory): ReadonlyMap<string | null, MembershipPeriod> =>
  new Map(memberships.map((membership) => [membership.memberId, membership]));

/** The values of `transactionStatus` in the log. */
export const TransactionStatus = {
  EMPTY: 0,
  ONGOING: 1,
  PREPARE_COMMIT: 2,
  PREPARE_ABORT: 3,
} as const;

export interface TransactionChange {
  readonly status: number;
  readonly timeMs: number;
  /** For how long the transaction had been open. */
  readonly openMs: number;
  readonly timeoutMs: number;
}

/**
 * Reads the recent state changes of a transactional id from the coordinator's log, oldest first.
 */
export async function readTransactionChanges(
  transactionalId: string,
  partition: number | undefined,
  context: DiagnosisContext,
): Promise<readonly TransactionChange[]> {
  const changes: TransactionChange[] = [];
  if (partition === undefined) return changes;

  await context.readIfAvailable(`the latest transactions in ${TRANSACTION_TOPIC}`, async () => {
    const logRecords = readRecentCoordinatorRecords(
      transactionalId,
      TRANSACTION_TOPIC,
      partition,
      context.kafka,
    );
    for await (const { key, value, timeMs } of logRecords) {
      const record = readTransactionRecord(key, value);
      if (record?.key.transactionalId !== transactionalId || record.value === null) continue;

      const {
        transactionStatus: status,
        transactionTimeoutMs: timeoutMs,
        transactionStartTimestampMs: startMs,
      } = record.value;
      changes.push({
        status,
        timeMs,
        timeoutMs,
        openMs: startMs < 0n ? 0 : timeMs - Number(startMs),
      });
    }
  });
  return changes;
}

const RECENT_WINDOW_MS = 600_000;

/**
 * Returns the time from which events count. Events that are older than `RECENT_WINDOW_MS`, or
 * precede a test's last reset of the broker, explain no current problem.
 */
export const getRecentWindowStartMs = ({ kafka, resetHistory }: DiagnosisContext): number =>
  Math.max(kafka.clock.now() - RECENT_WINDOW_MS, resetHistory.sinceMs);
