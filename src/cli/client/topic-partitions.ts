/** Parses the partitions that users name on the command line. */

export interface TopicPartitions {
  readonly topic: string;
  /** Undefined selects all partitions. */
  readonly partitions: readonly number[] | undefined;
}

const MAX_PARTITION = 2 ** 31 - 1;

/**
 * Parses `NAME` or `NAME:0,2`. Returns undefined for any other text instead of guessing, because a
 * command could change the offset of the wrong partition.
 */
export function parseTopicPartitions(text: string): TopicPartitions | undefined {
  const [, topic, partitionList] = /^([^:]+)(?::(\d+(?:,\d+)*))?$/.exec(text) ?? [];
  const partitions = partitionList?.split(',').map(Number);
  if (topic === undefined || partitions?.some((partition) => partition > MAX_PARTITION)) {
    return undefined;
  }
  return { topic, partitions };
}
