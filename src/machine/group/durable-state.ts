/**
 * State that a replay of one partition of `__consumer_offsets` rebuilds: groups, committed offsets,
 * and offsets of open transactions. Only `applyRecord` and `applyTransactionEnd` change this state,
 * both live and during a replay.
 */
import type {
  OffsetCommitKey,
  OffsetCommitValue,
} from '../../wire/generated/records/offset-commit.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import type { RecordLocation } from '../machine.ts';
import type { StoredClassicGroup } from './classic-group.ts';
import type { EpochGroup } from './epoch-group.ts';
import {
  type EpochGroupType,
  type GroupRecord,
  type LazyLoadedGroupType,
  type StoredOffset,
  getRecordGroupType,
  isGroupTombstone,
} from './record.ts';
import { StoredOffsets } from './stored-offsets.ts';

/**
 * A group that was read in a replay before the code of its type is loaded. `records` contains its
 * latest records by kind and key, in log order.
 */
interface DeferredGroup {
  readonly type: 'unread';
  readonly groupType: LazyLoadedGroupType;
  readonly records: Map<string, GroupRecord>;
}

export type StoredGroup = StoredClassicGroup | EpochGroup | DeferredGroup;

/**
 * Finds the code that applies the records of this type of group. Returns undefined while that code
 * is not loaded.
 */
export type RecordReplayerLookup = (type: EpochGroupType) => GroupRecordReplayer | undefined;

export interface GroupRecordReplayer<TGroup extends EpochGroup = EpochGroup> {
  create(groupId: string): TGroup;
  /** Applies a record to its group. The caller handles the tombstone that removes the group. */
  apply(group: TGroup, record: GroupRecord): void;
}

export interface GroupDurableState<TGroup = StoredGroup> {
  readonly groups: Map<string, TGroup>;
  /**
   * The largest number of groups so far. It determines the order in which Apache Kafka lists the
   * groups.
   */
  peakGroupCount: number;
  readonly offsets: StoredOffsets;
  /** Offsets of open transactions, by producer id. */
  readonly openTransactions: Map<number, StoredOffsets>;
}

export function createGroupDurableState(): GroupDurableState {
  return {
    groups: new Map(),
    peakGroupCount: 0,
    offsets: new StoredOffsets(),
    openTransactions: new Map(),
  };
}

export function applyRecord(
  state: GroupDurableState,
  getReplayer: RecordReplayerLookup,
  record: GroupRecord,
  recordLocation: RecordLocation,
): void {
  applyByKind(state, getReplayer, record, recordLocation);
  state.peakGroupCount = Math.max(state.peakGroupCount, state.groups.size);
}

function applyByKind(
  state: GroupDurableState,
  getReplayer: RecordReplayerLookup,
  record: GroupRecord,
  recordLocation: RecordLocation,
): void {
  switch (record.kind) {
    case 'GroupMetadata': {
      const groupId = record.key.group;
      if (record.value === null) state.groups.delete(groupId);
      else state.groups.set(groupId, { type: 'classic', value: record.value });
      return;
    }

    case 'OffsetCommit':
      return applyOffset(state, record.key, record.value, recordLocation);

    case 'LegacyOffsetCommit': {
      const value = record.value;
      const convertedValue = value && {
        ...value,
        leaderEpoch: -1,
        expireTimestamp: -1n,
        topicId: ZERO_UUID,
      };
      return applyOffset(state, record.key, convertedValue, recordLocation);
    }

    default:
      return applyToEpochGroup(state, getReplayer, record, record.key.groupId);
  }
}

function applyToEpochGroup(
  { groups }: GroupDurableState,
  getReplayer: RecordReplayerLookup,
  record: GroupRecord,
  groupId: string,
): void {
  const type = getRecordGroupType(record);
  const existingGroup = groups.get(groupId);
  const hasSameType =
    existingGroup?.type === type ||
    (existingGroup?.type === 'unread' && existingGroup.groupType === type);

  // A tombstone may outlast its group, through compaction or a change of type. It must neither
  // create a group nor delete one of another type.
  if (!hasSameType && record.value === null) return;
  if (isGroupTombstone(record)) {
    groups.delete(groupId);
    return;
  }

  let group = existingGroup as EpochGroup | DeferredGroup;
  if (!hasSameType) {
    group = getReplayer(type)?.create(groupId) ?? {
      type: 'unread',
      groupType: type as LazyLoadedGroupType,
      records: new Map(),
    };
    groups.set(groupId, group);
  }

  if (group.type === 'unread') bufferRecord(group, record);
  else getReplayer(type)?.apply(group, record);
}

function bufferRecord({ records }: DeferredGroup, record: GroupRecord): void {
  const key = `${record.kind} ${JSON.stringify(record.key)}`;
  // Deleting first moves the key to the end of the map, which keeps the records in log order.
  records.delete(key);
  // A tombstone is kept, because it also ends records whose own tombstones compaction has removed.
  records.set(key, record);
}

/** The types of the groups whose records wait in a `DeferredGroup` until their code is loaded. */
export function listGroupTypesToLazyLoad({
  groups,
}: GroupDurableState): ReadonlySet<LazyLoadedGroupType> {
  const types = new Set<LazyLoadedGroupType>();
  for (const group of groups.values()) {
    if (group.type === 'unread') types.add(group.groupType);
  }
  return types;
}

/**
 * Called at the end of a replay: builds the groups whose records were kept until the code of their
 * type was loaded.
 */
export function replayDeferredGroups(
  { groups }: GroupDurableState,
  getReplayer: (type: LazyLoadedGroupType) => GroupRecordReplayer,
): void {
  for (const [groupId, storedGroup] of groups) {
    if (storedGroup.type !== 'unread') continue;

    const replayer = getReplayer(storedGroup.groupType);
    const group = replayer.create(groupId);
    for (const record of storedGroup.records.values()) replayer.apply(group, record);
    groups.set(groupId, group);
  }
}

/**
 * Makes the offsets of a committed transaction visible, or drops the offsets of an aborted
 * transaction. If a later commit outside the transaction exists, that commit stays valid.
 */
export function applyTransactionEnd(
  state: GroupDurableState,
  producerId: number,
  isCommitted: boolean,
): void {
  const pendingOffsets = state.openTransactions.get(producerId);
  if (pendingOffsets === undefined) return;

  state.openTransactions.delete(producerId);
  if (!isCommitted) return;

  for (const { groupId, topic, partition, offset } of pendingOffsets.entries()) {
    const existingOffset = state.offsets.get(groupId, topic, partition);
    if (existingOffset === undefined || offset.recordOffset > existingOffset.recordOffset) {
      state.offsets.put(groupId, topic, partition, offset);
    }
  }
}

function applyOffset(
  state: GroupDurableState,
  key: OffsetCommitKey,
  value: OffsetCommitValue | null,
  recordLocation: RecordLocation,
): void {
  if (value === null) {
    state.offsets.remove(key.group, key.topic, key.partition);
    // A transaction that commits later must not bring the deleted offset back.
    for (const pendingOffsets of state.openTransactions.values()) {
      pendingOffsets.remove(key.group, key.topic, key.partition);
    }
    return;
  }

  if (!state.groups.has(key.group)) state.groups.set(key.group, { type: 'classic', value: null });

  let targetOffsets = state.offsets;
  if (recordLocation.producerId >= 0) {
    targetOffsets = state.openTransactions.get(recordLocation.producerId) ?? new StoredOffsets();
    state.openTransactions.set(recordLocation.producerId, targetOffsets);
  }
  targetOffsets.put(key.group, key.topic, key.partition, toStoredOffset(value, recordLocation));
}

function toStoredOffset(value: OffsetCommitValue, recordLocation: RecordLocation): StoredOffset {
  return {
    committedOffset: value.offset,
    leaderEpoch: value.leaderEpoch,
    metadata: value.metadata,
    commitTimestampMs: Number(value.commitTimestamp),
    expireTimestampMs: value.expireTimestamp === -1n ? null : value.expireTimestamp,
    topicId: value.topicId,
    recordOffset: recordLocation.offset,
  };
}
