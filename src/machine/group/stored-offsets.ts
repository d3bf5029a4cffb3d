/**
 * Committed offsets by group, topic and partition. Empty maps are removed, so that equal states
 * compare equal.
 */
import type { StoredOffset } from './record.ts';

export type TopicOffsets = ReadonlyMap<string, ReadonlyMap<number, StoredOffset>>;

export class StoredOffsets {
  readonly #offsetsByGroupId = new Map<string, Map<string, Map<number, StoredOffset>>>();

  groupIds(): Iterable<string> {
    return this.#offsetsByGroupId.keys();
  }

  getGroupOffsets(groupId: string): TopicOffsets | undefined {
    return this.#offsetsByGroupId.get(groupId);
  }

  get(groupId: string, topic: string, partition: number): StoredOffset | undefined {
    return this.#offsetsByGroupId.get(groupId)?.get(topic)?.get(partition);
  }

  put(groupId: string, topic: string, partition: number, offset: StoredOffset): void {
    let topics = this.#offsetsByGroupId.get(groupId);
    if (topics === undefined) {
      topics = new Map();
      this.#offsetsByGroupId.set(groupId, topics);
    }

    let partitions = topics.get(topic);
    if (partitions === undefined) {
      partitions = new Map();
      topics.set(topic, partitions);
    }

    partitions.set(partition, offset);
  }

  remove(groupId: string, topic: string, partition: number): void {
    const topics = this.#offsetsByGroupId.get(groupId);
    const partitions = topics?.get(topic);
    if (topics === undefined || partitions === undefined) return;

    partitions.delete(partition);
    if (partitions.size > 0) return;

    topics.delete(topic);
    if (topics.size === 0) this.#offsetsByGroupId.delete(groupId);
  }

  *entries() {
    for (const [groupId, topics] of this.#offsetsByGroupId) {
      for (const [topic, partitions] of topics) {
        for (const [partition, offset] of partitions) yield { groupId, topic, partition, offset };
      }
    }
  }
}

/** Partitions for which the group has an offset in any of `offsetStores`, by topic. */
export function collectPartitionsWithOffsets(
  offsetStores: Iterable<StoredOffsets>,
  groupId: string,
): ReadonlyMap<string, ReadonlySet<number>> {
  const topics = new Map<string, Set<number>>();
  for (const offsets of offsetStores) {
    for (const [topic, partitions] of offsets.getGroupOffsets(groupId) ?? []) {
      const collectedPartitions = topics.get(topic) ?? new Set();
      topics.set(topic, collectedPartitions);
      for (const partition of partitions.keys()) collectedPartitions.add(partition);
    }
  }

  return topics;
}
