/** Finds partitions that wait for an election after a lost log directory, in any Kafka cluster. */
import { firstNames } from '../basics/shortened.ts';
import type { Kafka } from '../client/kafka.ts';
import type { Topic } from '../client/metadata.ts';
import { placeOf } from '../client/partition-offsets.ts';
import {
  formatBrokerList,
  type LostReplicasDiagnosis,
  diagnoseLostReplicas,
  MAX_LISTED_PARTITIONS,
} from '../wire/lost-replicas.ts';
import { replicaSizes } from './replica-sizes.ts';
import { formatPartitionName } from '../wire/topic-name.ts';

/** The only replica of a partition is left out, because no election can replace it. */
export async function findLostReplicas(
  { name, partitions }: Pick<Topic, 'name' | 'partitions'>,
  kafka: Kafka,
): Promise<LostReplicasDiagnosis | undefined> {
  const leaderless = partitions.filter(({ leaderId, replicaNodes }) => leaderId < 0 && replicaNodes.length > 1);
  if (leaderless.length === 0) return undefined;
  const { brokers } = await kafka.any('metadata', { topics: [], allowAutoTopicCreation: false });
  const lost = diagnoseLostReplicas(name, leaderless, brokers, '');
  if (lost === undefined) return undefined;
  const waiting = leaderless.filter(({ partitionIndex }) => lost.partitionIndexes.includes(partitionIndex));
  return diagnoseLostReplicas(
    name,
    waiting,
    brokers,
    precautionFor(name, waiting, await replicaSizes(kafka, [{ name, partitions: waiting }])),
  );
}

/** An unclean election takes the first intact replica, even if another one has more records. */
function precautionFor(
  topic: string,
  waiting: Topic['partitions'],
  sizes: ReadonlyMap<number, ReadonlyMap<string, number>>,
): string {
  const shorter = new Map<string, number>();
  for (const { partitionIndex: partition, replicaNodes, offlineReplicas } of waiting) {
    const intact = replicaNodes.filter((id) => !offlineReplicas.includes(id));
    const bytes = intact.map((id) => sizes.get(id)?.get(placeOf({ topic, partition })) ?? Number.NaN);
    if (bytes.some(Number.isNaN)) return 'The sizes of the replicas cannot be read: stop the brokers that were out of sync first';
    if (Math.max(...bytes) > (bytes[0] ?? 0)) shorter.set(formatPartitionName(topic, partition), intact[0] ?? -1);
  }
  if (shorter.size === 0) return '';
  const ids = [...new Set(shorter.values())].sort((a, b) => a - b);
  return (
    `First stop ${formatBrokerList('broker', ids)} until the election is over, or records are lost: it would lead ` +
    `${firstNames([...shorter.keys()], MAX_LISTED_PARTITIONS)} with a shorter log than another replica has`
  );
}
