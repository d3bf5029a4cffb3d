/**
 * Extracts the fetch offsets from Fetch requests, and the lookups of end offsets from ListOffsets
 * requests.
 */
import type { Request } from '../../api/context.ts';
import { LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import { truncateToLimitMemory } from '../client-errors.ts';

export interface FetchPosition {
  readonly topic: string;
  readonly partition: number;
  readonly partitionName: string;
  readonly offset: number;
}

/** The names of the partitions for whose end a ListOffsets request asks. */
export const listEndLookupPartitions = (request: object): ReadonlySet<string> =>
  new Set(
    (request as Request<'listOffsets'>).topics.flatMap(({ name, partitions }) =>
      partitions
        .filter(({ timestamp }) => Number(timestamp) === LATEST_TIMESTAMP)
        .map(({ partitionIndex }) => formatPartitionName(name, partitionIndex)),
    ),
  );

export function* readFetchPositions(
  request: object,
  topicsById: Pick<ReadonlyMap<string, { readonly name: string }>, 'get'>,
): Iterable<FetchPosition> {
  for (const { topic: name, topicId, partitions } of (request as Request<'fetch'>).topics) {
    const topic = name ? truncateToLimitMemory(name) : topicsById.get(topicId)?.name;
    if (topic === undefined) continue;

    for (const { partition, fetchOffset } of partitions) {
      const partitionName = formatPartitionName(topic, partition);
      yield { topic, partition, partitionName, offset: Number(fetchOffset) };
    }
  }
}
