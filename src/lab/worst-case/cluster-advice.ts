/**
 * The advice for two delays of `--worst-case`. It has its own file, because reports on clusters
 * also give it, and should not load the whole table of delays in `delays.ts`.
 */
export const LATE_MARKERS_ADVICE =
  'Kafka writes the markers of a transaction after EndTxn has returned: retry on CONCURRENT_TRANSACTIONS, and wait for the records and offsets';

export const SEPARATE_PARTITIONS_ADVICE =
  'Partitions have different leaders, so their records arrive separately and in any order: poll until all have arrived, and expect an order only within a partition';
