/** An administrator that deletes records, elects leaders and reassigns partitions in a simulated cluster. */
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type { ClusterClient, ClusterTarget } from './cluster-clients.ts';
import type { SeededRandom } from './seeded-random.ts';

const PREFERRED = 0;
const TIMEOUT_MS = 2000;

export async function administrateCluster(
  client: ClusterClient,
  targets: readonly ClusterTarget[],
  isOver: () => boolean,
): Promise<void> {
  const { random } = client;
  while (!isOver()) {
    await client.rest(random.oneIn(3) ? 2000 : 200);
    if (isOver()) return;
    const target = random.pick(targets);
    await random.pick([deleteRecords, electPreferred, reassign])(client, target);
  }
}

/** Deletes records up to a random offset. The leader responds when all live replicas have moved their log start offset. */
export async function deleteRecords(client: ClusterClient, target: ClusterTarget): Promise<void> {
  const { random, world } = client;
  const { topic, index, model } = target;
  const leader = await client.leader(target);
  if (leader === undefined || model.acknowledgedTo === 0) return;
  const offset = random.between(model.deletedTo, model.acknowledgedTo);
  model.deletedTo = Math.max(model.deletedTo, offset);
  const topics = [{ name: topic, partitions: [{ partitionIndex: index, offset: BigInt(offset) }] }];
  const answer = await client.ask(leader.node, 'deleteRecords', 2, { topics, timeoutMs: TIMEOUT_MS });
  const found = answer?.topics[0]?.partitions[0];
  if (found?.errorCode === ErrorCode.NONE) world.count('records deleted');
  else client.refreshMetadata();
}

async function electPreferred(client: ClusterClient, { topic, index }: ClusterTarget): Promise<void> {
  const { random, world } = client;
  const topicPartitions = [{ topic, partitions: [index] }];
  const request = { electionType: PREFERRED, topicPartitions, timeoutMs: TIMEOUT_MS };
  const answer = await client.ask(random.pick(world.brokers), 'electLeaders', 2, request);
  const found = answer?.replicaElectionResults[0]?.partitionResult[0];
  if (found?.errorCode === ErrorCode.NONE) world.count('preferred leader elected');
}

/** Changes the order of the three replicas. Sometimes it first removes one replica, and then adds it again. */
async function reassign(client: ClusterClient, { topic, index }: ClusterTarget): Promise<void> {
  const { random, world } = client;
  const all = shuffled(
    random,
    world.brokers.map(({ id }) => id),
  );
  for (const replicas of random.oneIn(2) ? [all] : [all.slice(1), all]) {
    const topics = [{ name: topic, partitions: [{ partitionIndex: index, replicas }] }];
    const request = { timeoutMs: TIMEOUT_MS, allowReplicationFactorChange: true, topics };
    const answer = await client.ask(random.pick(world.brokers), 'alterPartitionReassignments', 0, request);
    if (answer?.responses[0]?.partitions[0]?.errorCode === ErrorCode.NONE) world.count('reassigned');
    await client.rest(300);
  }
}

function shuffled(random: SeededRandom, ids: readonly number[]): readonly number[] {
  const rest = [...ids];
  return ids.map(() => rest.splice(random.below(rest.length), 1)[0] as number);
}
