/**
 * Returns the records of a fetch as three leaders might: a third of the partitions in each
 * response, those with the latest writes first. The other partitions get no records, as when a
 * response is full. They come first in the next responses.
 */
import type { FetchedData } from '../../partition/fetch-sessions.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

const SIMULATED_LEADER_COUNT = 3;
const NO_RECORDS = Buffer.alloc(0);

export interface SplitFetchResults {
  readonly results: readonly FetchedData[];
  /** The partitions whose records were left out, in the order in which they are due. */
  readonly postponedPartitions: readonly string[];
}

const toPartitionName = ({ partition }: FetchedData): string =>
  formatPartitionName(partition.topic ?? '', partition.index);

export function splitFetchResults(
  results: readonly FetchedData[],
  postponedPartitions: readonly string[],
  getLatestWriteSequence: (result: FetchedData) => number,
): SplitFetchResults {
  const rankByPartition = new Map(postponedPartitions.map((name, index) => [name, index]));
  const getRank = (result: FetchedData): number =>
    rankByPartition.get(toPartitionName(result)) ?? rankByPartition.size;
  const orderedResults = results
    .filter(({ sizeInBytes }) => sizeInBytes > 0)
    .sort(
      (a, b) => getRank(a) - getRank(b) || getLatestWriteSequence(b) - getLatestWriteSequence(a),
    );

  const sentCount = Math.ceil(orderedResults.length / SIMULATED_LEADER_COUNT);
  const postponedResults = new Set(orderedResults.slice(sentCount));
  return {
    results: results.map((result) =>
      postponedResults.has(result) ? withoutRecords(result) : result,
    ),
    postponedPartitions: Array.from(postponedResults, toPartitionName),
  };
}

function withoutRecords({ partition, data }: FetchedData): FetchedData {
  const abortedTransactions = data.abortedTransactions === null ? null : [];
  return { partition, data: { ...data, records: NO_RECORDS, abortedTransactions }, sizeInBytes: 0 };
}
