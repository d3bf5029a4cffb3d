/** Reads what happened to a group or a transactional id from the end of its coordinator's log, which every Kafka cluster has. */
import { appendToMultiMap } from '../../basics/map-entries.ts';
import type { Kafka } from '../../client/kafka.ts';
import { toPartitionKey } from '../../client/partition-offsets.ts';
import { CONSUMER_PROTOCOL_TYPE, decodeSubscribedTopics } from '../../wire/consumer-protocol.ts';
import { readGroupRecord, readTransactionRecord } from '../../wire/coordinator-record.ts';
import { Refusal } from '../../wire/refusal.ts';
import { OFFSETS_TOPIC, formatPartitionName, TRANSACTION_TOPIC } from '../../wire/topic-name.ts';
import type { Inquiry } from './inquiry.ts';
import { readable, recordsFrom } from './samples.ts';

export const LAST_OFFSETS = 5000;
/** The first member raises the epoch of a consumer group to 1 or 2, depending on the release. */
const FIRST_EPOCH = 2;

/** The time during which a member was in its group. */
export interface Stay {
  readonly memberId: string;
  readonly clientId: string;
  readonly groupInstanceId: string | null;
  /** Undefined if the broker's configs set it. */
  readonly sessionTimeoutMs: number | undefined;
  /** Most clients send their max.poll.interval.ms. */
  readonly rebalanceTimeoutMs: number;
  /** Its latest subscription, or the source topics of a streams group. */
  subscribed: readonly string[];
  readonly startMs: number;
  /** Undefined for a current member. */
  endMs?: number;
}

export interface Commit {
  readonly offset: number;
  readonly timeMs: number;
}

/** The lists begin with the oldest entry. */
export interface History {
  readonly stays: readonly Stay[];
  /** By `toPartitionKey`. Omits commits that repeat the previous offset. */
  readonly commits: ReadonlyMap<string, readonly Commit[]>;
  /** When committed offsets were deleted, by `toPartitionKey`. */
  readonly deletions: ReadonlyMap<string, number>;
  /** Whether it begins with the first members of the group. */
  readonly isWhole: boolean;
}

export const NO_HISTORY: History = { stays: [], commits: new Map(), deletions: new Map(), isWhole: false };

export async function* recordsAbout(id: string, topic: string, index: number, kafka: Kafka, offsets = LAST_OFFSETS) {
  const [partition] = await readable(topic, [index], kafka);
  if (partition === undefined)
    throw new Refusal('conflict', `the leader of ${formatPartitionName(topic, index)} does not respond`);
  const end = partition.log.highWatermark;
  for await (const { record, transaction } of recordsFrom(partition, end - offsets, end, kafka)) {
    const { key, value, timestamp: timeMs } = record;
    if (transaction === undefined && key?.includes(id) === true) yield { key, value, timeMs };
  }
}

/** Returns undefined if the log cannot be read. */
export async function historyOf(groupId: string, partition: number | undefined, inquiry: Inquiry): Promise<History | undefined> {
  if (partition === undefined) return undefined;
  return inquiry.check(`the latest members and commits in ${OFFSETS_TOPIC}`, async () => {
    const stays: Stay[] = [];
    const present = new Map<string, Stay>();
    const commits = new Map<string, Commit[]>();
    const deletions = new Map<string, number>();
    let isWhole = false;
    let sourceTopics: readonly string[] = [];
    const begin = (stay: Stay): void => {
      const known = present.get(stay.memberId);
      if (known === undefined) {
        present.set(stay.memberId, stay);
        stays.push(stay);
      } else known.subscribed = stay.subscribed;
    };
    const end = (memberId: string, endMs: number): void => {
      Object.assign(present.get(memberId) ?? {}, { endMs });
      present.delete(memberId);
    };
    for await (const { key, value, timeMs } of recordsAbout(groupId, OFFSETS_TOPIC, partition, inquiry.kafka)) {
      const record = readGroupRecord(key, value);
      if (record?.kind === 'OffsetCommit' && record.key.group === groupId) {
        const place = toPartitionKey(record.key);
        const offset = Number(record.value?.offset ?? -1);
        if (record.value === null) deletions.set(place, timeMs);
        if (offset < 0) commits.delete(place);
        else if (commits.get(place)?.at(-1)?.offset !== offset) appendToMultiMap(commits, place, { offset, timeMs });
      } else if (record?.kind === 'GroupMetadata' && record.key.group === groupId) {
        const { members = [], generation = Infinity, protocolType } = record.value ?? {};
        isWhole ||= generation <= 1;
        const ids = new Set(members.map(({ memberId }) => memberId));
        for (const memberId of present.keys()) if (!ids.has(memberId)) end(memberId, timeMs);
        for (const { memberId, clientId, groupInstanceId, sessionTimeout, rebalanceTimeout, subscription } of members) {
          const timeouts = { sessionTimeoutMs: sessionTimeout, rebalanceTimeoutMs: rebalanceTimeout };
          const subscribed = (protocolType === CONSUMER_PROTOCOL_TYPE && decodeSubscribedTopics(subscription)) || [];
          begin({ memberId, clientId, groupInstanceId, ...timeouts, subscribed, startMs: timeMs });
        }
      } else if (record?.kind === 'StreamsGroupTopology' && record.key.groupId === groupId) {
        sourceTopics = record.value?.subtopologies.flatMap((one) => one.sourceTopics) ?? [];
        for (const stay of present.values()) stay.subscribed = sourceTopics;
      } else if (record?.kind === 'ConsumerGroupMetadata' && record.key.groupId === groupId) {
        isWhole ||= (record.value?.epoch ?? Infinity) <= FIRST_EPOCH;
      } else if (record?.kind === 'ConsumerGroupMemberMetadata' || record?.kind === 'StreamsGroupMemberMetadata') {
        if (record.key.groupId !== groupId) continue;
        const { memberId } = record.key;
        if (record.value === null) end(memberId, timeMs);
        else {
          const { clientId, instanceId: groupInstanceId, rebalanceTimeoutMs } = record.value;
          const consumer = record.kind === 'ConsumerGroupMemberMetadata' ? record.value : undefined;
          const subscribed = consumer?.subscribedTopicNames ?? sourceTopics;
          const { sessionTimeoutMs } = consumer?.classicMemberMetadata ?? {};
          begin({ memberId, clientId, groupInstanceId, sessionTimeoutMs, rebalanceTimeoutMs, subscribed, startMs: timeMs });
        }
      }
    }
    return { stays, commits, deletions, isWhole };
  });
}

/** The values of `transactionStatus` in the log. */
export const TransactionStatus = { EMPTY: 0, ONGOING: 1, PREPARE_COMMIT: 2, PREPARE_ABORT: 3 } as const;

export interface TransactionChange {
  readonly status: number;
  readonly timeMs: number;
  /** For how long the transaction had been open. */
  readonly openMs: number;
  readonly timeoutMs: number;
}

/** The oldest change comes first. */
export async function changesOf(
  id: string,
  partition: number | undefined,
  inquiry: Inquiry,
): Promise<readonly TransactionChange[]> {
  const changes: TransactionChange[] = [];
  if (partition === undefined) return changes;
  await inquiry.check(`the latest transactions in ${TRANSACTION_TOPIC}`, async () => {
    for await (const { key, value, timeMs } of recordsAbout(id, TRANSACTION_TOPIC, partition, inquiry.kafka)) {
      const record = readTransactionRecord(key, value);
      if (record?.key.transactionalId !== id || record.value === null) continue;
      const { transactionStatus: status, transactionTimeoutMs: timeoutMs, transactionStartTimestampMs: startMs } = record.value;
      changes.push({ status, timeMs, timeoutMs, openMs: startMs < 0n ? 0 : timeMs - Number(startMs) });
    }
  });
  return changes;
}

const RECENT_MS = 600_000;

/** Events before this time no longer explain a problem. */
export const recentFromMs = ({ kafka, removed }: Inquiry): number => Math.max(kafka.clock.now() - RECENT_MS, removed.sinceMs);
