/**
 * Returns the records of a fetch as three leaders might: a third of the partitions in each response, those with the latest writes
 * first. The other partitions get no records, as when a response is full. They come first in the next responses.
 */
import type { FetchedData } from '../../partition/fetch-sessions.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

const LEADERS = 3;
const NO_RECORDS = Buffer.alloc(0);

export interface Separated {
  readonly results: readonly FetchedData[];
  /** The partitions whose records were left out, in the order in which they are due. */
  readonly postponed: readonly string[];
}

const nameOf = ({ partition }: FetchedData): string => formatPartitionName(partition.topic ?? '', partition.index);

export function separated(
  results: readonly FetchedData[],
  postponed: readonly string[],
  latestWriteOf: (result: FetchedData) => number,
): Separated {
  const places = new Map(postponed.map((name, index) => [name, index]));
  const placeOf = (result: FetchedData): number => places.get(nameOf(result)) ?? places.size;
  const due = results
    .filter(({ sizeInBytes }) => sizeInBytes > 0)
    .sort((a, b) => placeOf(a) - placeOf(b) || latestWriteOf(b) - latestWriteOf(a));
  const later = new Set(due.slice(Math.ceil(due.length / LEADERS)));
  return { results: results.map((one) => (later.has(one) ? withoutRecords(one) : one)), postponed: Array.from(later, nameOf) };
}

function withoutRecords({ partition, data }: FetchedData): FetchedData {
  const abortedTransactions = data.abortedTransactions === null ? null : [];
  return { partition, data: { ...data, records: NO_RECORDS, abortedTransactions }, sizeInBytes: 0 };
}
