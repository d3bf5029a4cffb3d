/** Reads the sizes of replicas on the disks of their brokers. */
import type { Kafka } from '../client/kafka.ts';
import type { Topic } from '../client/metadata.ts';
import { toPartitionKey } from '../client/partition-offsets.ts';
import { requestFromEachBroker } from '../client/protocol-errors.ts';

/**
 * Returns the size of each replica of the topics in bytes: a map by broker id, then by
 * `toPartitionKey`. Omits brokers that do not respond, or that deny DescribeLogDirs. Without
 * `requestedTopics`, covers all topics.
 */
export async function fetchReplicaSizes(
  kafka: Kafka,
  requestedTopics?: readonly Pick<Topic, 'name' | 'partitions'>[],
): Promise<ReadonlyMap<number, ReadonlyMap<string, number>>> {
  const topics =
    requestedTopics?.map(({ name, partitions }) => ({
      topic: name,
      partitions: partitions.map(({ partitionIndex }) => partitionIndex),
    })) ?? null;

  const sizesByBroker = new Map<number, ReadonlyMap<string, number>>();
  await requestFromEachBroker(await kafka.listBrokerIds(), async (nodeId) => {
    const { results } = await kafka.sendToBroker(nodeId, 'describeLogDirs', { topics });
    // Skips a broker that reports no log directories. Before version 3, that is the only sign of a
    // refused request.
    if (results.length === 0) return;

    const sizeEntries = results.flatMap(({ topics: logDirTopics }) =>
      logDirTopics.flatMap(({ name, partitions }) =>
        partitions
          .filter(({ isFutureKey }) => !isFutureKey)
          .map(({ partitionIndex, partitionSize }): [string, number] => [
            toPartitionKey({ topic: name, partition: partitionIndex }),
            Number(partitionSize),
          ]),
      ),
    );
    sizesByBroker.set(nodeId, new Map(sizeEntries));
  });

  return sizesByBroker;
}
