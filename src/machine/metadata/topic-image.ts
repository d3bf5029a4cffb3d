/**
 * A topic and its partitions, as stored in the metadata log. A PartitionImage is immutable: a change replaces the whole object.
 */
import type { PartitionChangeRecordDraft } from '../../wire/generated/records/partition-change-record.ts';
import type { PartitionRecord } from '../../wire/generated/records/partition-record.ts';
import { DIRECTORY_MIGRATING } from '../../wire/directory-id.ts';

/** In a PartitionChangeRecord: leader and leader epoch stay. */
export const NO_LEADER_CHANGE = -2;

/** In a PartitionChangeRecord: the leader recovery state stays. */
const NO_RECOVERY_CHANGE = -1;

export interface PartitionImage {
  readonly index: number;
  readonly replicas: readonly number[];
  /** Ids of the log directories, one per replica in the same order. */
  readonly directories: readonly string[];
  readonly isr: readonly number[];
  /** Eligible leader replicas (KIP-966). */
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
 * Shares equal lists between partitions. Thousands of partitions have the same empty or one-element lists. Longer lists are
 * copied, because a list built entry by entry has spare capacity.
 */
class SharedLists<T> {
  readonly #none: readonly T[] = [];
  readonly #single = new Map<T, readonly T[]>();

  shared(list: readonly T[]): readonly T[] {
    const [first] = list;
    if (first === undefined) return this.#none;
    if (list.length > 1) return list.slice();
    const known = this.#single.get(first);
    if (known !== undefined) return known;
    const single: readonly T[] = [first];
    this.#single.set(first, single);
    return single;
  }
}

const brokers = new SharedLists<number>();
const directoryIds = new SharedLists<string>();

/** Only the image itself may use this. */
export interface MutableTopicImage extends TopicImage {
  readonly partitions: Map<number, PartitionImage>;
}

export function partitionOfRecord(record: PartitionRecord): PartitionImage {
  return {
    index: record.partitionId,
    replicas: brokers.shared(record.replicas),
    directories: directoriesFor(record.directories, record.replicas.length),
    isr: brokers.shared(record.isr),
    elr: brokers.shared(record.eligibleLeaderReplicas ?? []),
    lastKnownElr: brokers.shared(record.lastKnownElr ?? []),
    removingReplicas: brokers.shared(record.removingReplicas),
    addingReplicas: brokers.shared(record.addingReplicas),
    leader: record.leader,
    recovering: record.leaderRecoveryState === 1,
    leaderEpoch: record.leaderEpoch,
    partitionEpoch: record.partitionEpoch,
  };
}

/**
 * Applies a PartitionChangeRecord. Null, and -2 for the leader, leave a field unchanged. The leader epoch rises whenever the
 * record contains a leader, even if it is the same leader or NO_LEADER. The partition epoch always rises.
 */
export function mergedPartition(old: PartitionImage, record: PartitionChangeRecordDraft): PartitionImage {
  const replicas = brokers.shared(record.replicas ?? old.replicas);
  const { leader = NO_LEADER_CHANGE, leaderRecoveryState = NO_RECOVERY_CHANGE } = record;
  const leaderNamed = leader !== NO_LEADER_CHANGE;
  return {
    index: old.index,
    replicas,
    directories: directoriesFor(record.directories ?? old.directories, replicas.length),
    isr: brokers.shared(record.isr ?? old.isr),
    elr: brokers.shared(record.eligibleLeaderReplicas ?? old.elr),
    lastKnownElr: brokers.shared(record.lastKnownElr ?? old.lastKnownElr),
    removingReplicas: brokers.shared(record.removingReplicas ?? old.removingReplicas),
    addingReplicas: brokers.shared(record.addingReplicas ?? old.addingReplicas),
    leader: leaderNamed ? leader : old.leader,
    recovering: leaderRecoveryState === NO_RECOVERY_CHANGE ? old.recovering : leaderRecoveryState === 1,
    leaderEpoch: leaderNamed ? old.leaderEpoch + 1 : old.leaderEpoch,
    partitionEpoch: old.partitionEpoch + 1,
  };
}

/** Before metadata.version 3.7-IV2, a record changes the number of replicas without naming their directories. */
function directoriesFor(directories: readonly string[], replicaCount: number): readonly string[] {
  if (directories.some((id) => id !== DIRECTORY_MIGRATING)) return directoryIds.shared(directories);
  return new Array<string>(replicaCount).fill(DIRECTORY_MIGRATING);
}
