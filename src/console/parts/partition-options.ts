/**
 * The options of a field that selects one partition of a topic, or all partitions.
 * `allPartitionsLabel` is the text of the option for all partitions.
 */
export const buildPartitionOptions = (
  allPartitionsLabel: string,
  partitions: readonly { readonly partition: number }[],
): readonly (readonly [string, string])[] => [
  ['', allPartitionsLabel],
  ...partitions.map(({ partition }) => [String(partition), `Partition ${partition}`] as const),
];
