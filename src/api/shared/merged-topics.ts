/** Merges repeated topics and drops topics without partitions, as Apache Kafka does. */

interface Topic {
  readonly name: string;
  /** Identifies the topic if its name is empty. */
  readonly topicId?: string;
}

/** If a partition is repeated, only its last entry is kept. */
export function mergeDuplicateTopics<
  K extends string,
  T extends Topic & { readonly [key in K]: readonly object[] },
>(
  topics: readonly T[],
  partitionsField: K,
  getPartitionIndex: (partition: T[K][number]) => number,
): readonly T[] {
  if (topics.length === 1 && topics[0]?.[partitionsField].length === 1) return topics;

  const entriesByTopic = new Map<
    string | undefined,
    { readonly topic: T; readonly partitions: Map<number, T[K][number]> }
  >();
  let isChanged = false;

  for (const topic of topics) {
    const partitions: readonly T[K][number][] = topic[partitionsField];
    if (partitions.length === 0) {
      isChanged = true;
      continue;
    }

    const topicKey = topic.name === '' ? topic.topicId : topic.name;
    const mergedEntry = entriesByTopic.get(topicKey) ?? {
      topic,
      partitions: new Map<number, T[K][number]>(),
    };
    if (mergedEntry.topic === topic) entriesByTopic.set(topicKey, mergedEntry);
    else isChanged = true;

    for (const partition of partitions) {
      const index = getPartitionIndex(partition);
      if (mergedEntry.partitions.has(index)) isChanged = true;
      mergedEntry.partitions.set(index, partition);
    }
  }

  if (!isChanged) return topics;
  return [...entriesByTopic.values()].map(({ topic, partitions }) => ({
    ...topic,
    [partitionsField]: [...partitions.values()],
  }));
}
