/**
 * Records of `__consumer_offsets`, in the versions that Kafka 4.4 writes.
 *
 * Source: README of the protocol data, KIP-211 (expiry of offsets), KIP-848 (records of consumer
 * groups).
 */
import type { GroupRecord } from '../../wire/coordinator-record.ts';
import type { GroupMetadataValue } from '../../wire/generated/records/group-metadata.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';

export type { GroupRecord };

export type GroupType = 'classic' | 'consumer' | 'share' | 'streams';

/** Types of groups whose assignment the coordinator computes. */
export type EpochGroupType = Exclude<GroupType, 'classic'>;

/** Types of groups whose code is loaded with the first group of that type. */
export type LazyLoadedGroupType = Exclude<EpochGroupType, 'consumer'>;

/**
 * The type of the group that the record belongs to. Only for records of consumer, share and streams
 * groups.
 */
export function getRecordGroupType({ kind }: GroupRecord): EpochGroupType {
  if (kind.startsWith('ConsumerGroup')) return 'consumer';
  return kind.startsWith('ShareGroup') ? 'share' : 'streams';
}

/** Whether the record removes a consumer, share or streams group. */
export function isGroupTombstone({ kind, value }: GroupRecord): boolean {
  return value === null && /^(?:Consumer|Share|Streams)GroupMetadata$/.test(kind);
}

export interface StoredOffset {
  readonly committedOffset: bigint;
  /** -1 when unknown. */
  readonly leaderEpoch: number;
  readonly metadata: string;
  readonly commitTimestampMs: number;
  /**
   * The time at which the offset expires. Null, so that the broker's retention applies, unless the
   * commit was an OffsetCommit before version 5 with a retention time.
   */
  readonly expireTimestampMs: bigint | null;
  /** ZERO_UUID when unknown. */
  readonly topicId: string;
  /**
   * The offset of the commit's record in `__consumer_offsets`. Of several commits for a partition,
   * the one with the highest record offset is valid, transactional or not.
   */
  readonly recordOffset: number;
}

const NO_TIMESTAMP = -1n;
const GROUP_METADATA_VALUE_VERSION = 3;
const OFFSET_COMMIT_VALUE_VERSION = 4;
const OFFSET_COMMIT_VALUE_VERSION_WITH_EXPIRY = 1;

export function getGroupRecordValueVersion(record: GroupRecord): number {
  if (record.kind === 'GroupMetadata') return GROUP_METADATA_VALUE_VERSION;
  if (record.kind !== 'OffsetCommit') return 0;

  const hasExpiry = record.value !== null && record.value.expireTimestamp !== NO_TIMESTAMP;
  return hasExpiry ? OFFSET_COMMIT_VALUE_VERSION_WITH_EXPIRY : OFFSET_COMMIT_VALUE_VERSION;
}

export function buildGroupMetadataRecord(
  groupId: string,
  value: GroupMetadataValue | null,
): GroupRecord {
  return { kind: 'GroupMetadata', key: { group: groupId }, value };
}

/**
 * The record of a commit. A commit with an expiry timestamp is written in version 1, which has no
 * leader epoch and no topic id.
 */
export function buildOffsetCommitRecord(
  groupId: string,
  topic: string,
  partition: number,
  storedOffset: Omit<StoredOffset, 'recordOffset'>,
): GroupRecord {
  const hasExpiry = storedOffset.expireTimestampMs !== null;
  return {
    kind: 'OffsetCommit',
    key: { group: groupId, topic, partition },
    value: {
      offset: storedOffset.committedOffset,
      leaderEpoch: hasExpiry ? -1 : storedOffset.leaderEpoch,
      metadata: storedOffset.metadata,
      commitTimestamp: BigInt(storedOffset.commitTimestampMs),
      expireTimestamp: storedOffset.expireTimestampMs ?? NO_TIMESTAMP,
      topicId: hasExpiry ? ZERO_UUID : storedOffset.topicId,
    },
  };
}

export function buildOffsetTombstone(
  groupId: string,
  topic: string,
  partition: number,
): GroupRecord {
  return { kind: 'OffsetCommit', key: { group: groupId, topic, partition }, value: null };
}
