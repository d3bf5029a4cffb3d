/**
 * A topic and its partitions, as stored in the metadata log. A PartitionImage is immutable: a
 * change replaces the whole object.
 */
import type { PartitionChangeRecordDraft } from '../../wire/generated/records/partition-change-record.ts';
import type { PartitionRecord } from '../../wire/generated/records/partition-record.ts';
import { DIRECTORY_MIGRATING } from '../../wire/directory-id.ts';
import { haveSamePartitionState } from '../../wire/metadata-sequence.ts';

/** The value of `leader` in a PartitionChangeRecord that keeps the leader and the leader epoch. */
export const NO_LEADER_CHANGE = -2;

/** The value of `leaderRecoveryState` in a PartitionChangeRecord that keeps the state. */
const NO_RECOVERY_CHANGE = -1;

export interface PartitionImage {
  readonly index: number;
  readonly replicas: readonly number[];
  /** Ids of the log directories, one per replica in the same order. */
  readonly directories: readonly string[];
  readonly isr: readonly number[];
  /**
   * Eligible leader replicas: they have left the ISR, but still have all committed records
   * (KIP-966).
   */
  readonly elr: readonly number[];
  readonly lastKnownElr: readonly number[];
  readonly removingReplicas: readonly number[];
  readonly addingReplicas: readonly number[];
  /** NO_LEADER when there is none. */
  readonly leader: number;
  /** True after an unclean election, until the leader has recovered (KIP-704). */
  readonly recovering: boolean;
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
}

export interface TopicImage {
  readonly name: string;
  readonly id: string;
  /** Partitions by index; the indexes are always 0 to n - 1. */
  readonly partitions: ReadonlyMap<number, PartitionImage>;
}

/**
 * Saves memory by sharing equal lists: thousands of partitions have the same empty or one-element
 * lists. Longer lists are not shared but copied, which drops the spare capacity of an array that
 * was built entry by entry.
 */
class ListInterner<T> {
  readonly #emptyList: readonly T[] = [];
  readonly #singletonLists = new Map<T, readonly T[]>();

  intern(list: readonly T[]): readonly T[] {
    const firstItem = list[0];
    if (firstItem === undefined) return this.#emptyList;
    if (list.length > 1) return list.slice();

    const cachedList = this.#singletonLists.get(firstItem);
    if (cachedList !== undefined) return cachedList;

    const singletonList: readonly T[] = [firstItem];
    this.#singletonLists.set(firstItem, singletonList);
    return singletonList;
  }
}

export const brokerLists = new ListInterner<number>();
export const directoryLists = new ListInterner<string>();

/** Only `MetadataImage` may change a topic through this type. */
export interface MutableTopicImage extends TopicImage {
  readonly partitions: Map<number, PartitionImage>;
}

/**
 * The last result of `toPartitionImage`. It is reused for the next record, because partitions that
 * are created together often differ only in their index.
 */
let lastConversion:
  | { readonly record: PartitionRecord; readonly image: PartitionImage }
  | undefined;

/**
 * Returns a new object on each call, because the controller tells partitions apart by object
 * identity.
 */
export function toPartitionImage(record: PartitionRecord): PartitionImage {
  if (lastConversion !== undefined && haveSamePartitionState(lastConversion.record, record)) {
    return { ...lastConversion.image, index: record.partitionId };
  }

  lastConversion = { record, image: buildPartitionImage(record) };
  return lastConversion.image;
}

function buildPartitionImage(record: PartitionRecord): PartitionImage {
  return {
    index: record.partitionId,
    replicas: brokerLists.intern(record.replicas),
    directories: normalizeDirectories(record.directories, record.replicas.length),
    isr: brokerLists.intern(record.isr),
    elr: brokerLists.intern(record.eligibleLeaderReplicas ?? []),
    lastKnownElr: brokerLists.intern(record.lastKnownElr ?? []),
    removingReplicas: brokerLists.intern(record.removingReplicas),
    addingReplicas: brokerLists.intern(record.addingReplicas),
    leader: record.leader,
    recovering: record.leaderRecoveryState === 1,
    leaderEpoch: record.leaderEpoch,
    partitionEpoch: record.partitionEpoch,
  };
}

/**
 * Applies a PartitionChangeRecord. Null, and -2 for the leader, leave a field unchanged. The leader
 * epoch rises whenever the record contains a leader, even if it is the same leader or NO_LEADER.
 * The partition epoch always rises.
 */
export function applyPartitionChange(
  oldPartition: PartitionImage,
  record: PartitionChangeRecordDraft,
): PartitionImage {
  const replicas = brokerLists.intern(record.replicas ?? oldPartition.replicas);
  const { leader = NO_LEADER_CHANGE, leaderRecoveryState = NO_RECOVERY_CHANGE } = record;
  const hasLeaderChange = leader !== NO_LEADER_CHANGE;

  return {
    index: oldPartition.index,
    replicas,
    directories: normalizeDirectories(
      record.directories ?? oldPartition.directories,
      replicas.length,
    ),
    isr: brokerLists.intern(record.isr ?? oldPartition.isr),
    elr: brokerLists.intern(record.eligibleLeaderReplicas ?? oldPartition.elr),
    lastKnownElr: brokerLists.intern(record.lastKnownElr ?? oldPartition.lastKnownElr),
    removingReplicas: brokerLists.intern(record.removingReplicas ?? oldPartition.removingReplicas),
    addingReplicas: brokerLists.intern(record.addingReplicas ?? oldPartition.addingReplicas),
    leader: hasLeaderChange ? leader : oldPartition.leader,
    recovering:
      leaderRecoveryState === NO_RECOVERY_CHANGE
        ? oldPartition.recovering
        : leaderRecoveryState === 1,
    leaderEpoch: hasLeaderChange ? oldPartition.leaderEpoch + 1 : oldPartition.leaderEpoch,
    partitionEpoch: oldPartition.partitionEpoch + 1,
  };
}

/**
 * If no directory is known, returns DIRECTORY_MIGRATING once for each replica. The length may need
 * that correction: before metadata.version 3.7-IV2, a record changes the number of replicas without
 * naming their directories.
 */
function normalizeDirectories(
  directories: readonly string[],
  replicaCount: number,
): readonly string[] {
  if (directories.some((id) => id !== DIRECTORY_MIGRATING)) {
    return directoryLists.intern(directories);
  }
  return directoryLists.intern(new Array<string>(replicaCount).fill(DIRECTORY_MIGRATING));
}
