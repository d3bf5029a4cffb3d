/** Brokers with several log directories, and an administrator who moves replicas between them and changes their mind. */
import type { Partition } from '../../src/partition/partition.ts';
import { directoryOf } from '../../src/wire/directory-id.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { throttleMoves } from './admin.ts';
import type { Replica } from './checker.ts';
import { Client } from './client.ts';
import type { Plan } from './environment.ts';
import { SeededRandom } from './seeded-random.ts';
import { demand } from './violation.ts';

export const MOVE_EVENTS = ['move completed', 'move redirected', 'move cancelled', 'moves throttled'];

/** Bounds the cost of a seed whose faults last long. */
const MOST_MOVES = 15;
const MOVES_TIMEOUT_MS = 60_000;
const REFUSALS: readonly number[] = [
  ErrorCode.REPLICA_NOT_AVAILABLE,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.KAFKA_STORAGE_ERROR,
];

/** Gives the brokers of every other seed several log directories. `underFaults` then moves replicas. */
export function withLogDirectories(plan: Plan): Plan {
  const random = new SeededRandom(plan.seed ^ 0x0d15_c0de);
  if (random.oneIn(2)) return plan;

  const settings = {
    ...(random.oneIn(3) && { 'num.replica.alter.log.dirs.threads': '1' }),
    ...plan.settings,
  };
  return { ...plan, settings, moreLogDirectories: ['/second', '/third'].slice(0, random.between(1, 2)) };
}

export async function moveReplicas(mover: ReplicaMover, isOver: () => boolean): Promise<void> {
  const { world, random } = mover;
  for (const node of world.brokers) if (random.oneIn(2)) await throttleMoves(mover, node, random.pick([5000, 20_000]));

  for (let left = MOST_MOVES; left > 0 && !isOver(); left--) {
    await mover.pause(random.oneIn(4) ? 1500 : 200);
    const replicas = world.replicas().filter(({ partition }) => partition.log.logEndOffset > 0 || random.oneIn(4));
    if (replicas.length === 0) continue;

    const replica = random.pick(replicas);
    do {
      await mover.move(replica, random.pick(replica.node.logDirectories));
      await mover.rest();
    } while (random.oneIn(2));
  }
}

function directoriesOf({ node, partition: { topic, index } }: Replica) {
  const all = node.broker?.services.logDirectories ?? [];
  return {
    current: all.find((one) => one.get(topic, index) !== undefined),
    future: all.find((one) => one.future(topic, index) !== undefined),
  };
}

/** In the end, each replica is in the directory that was last confirmed, and the metadata names its directory. */
export class ReplicaMover extends Client {
  /** A restart makes new objects, and may forget a move. */
  private readonly confirmedPaths = new Map<Partition, string>();
  /** A request without a response may overtake later ones. */
  private readonly uncertainNames = new Set<string>();

  async move(replica: Replica, path: string): Promise<void> {
    const { world, random } = this;
    const { node, partition } = replica;
    const { current, future } = directoriesOf(replica);
    world.note(`${partition.name} on node ${node.id} moves from ${current?.path} to ${path}`);

    const dirs = [{ path, topics: [{ name: partition.topic, partitions: [partition.index] }] }];
    const answer = await this.askNode(node, 'alterReplicaLogDirs', random.between(1, 2), { dirs });
    const errorCode = answer?.results[0]?.partitions[0]?.errorCode;
    const isSameReplica = node.broker?.services.partitions.findById(partition.topicId, partition.index) === partition;
    if (errorCode === undefined || !isSameReplica) return void this.uncertainNames.add(partition.name);
    if (errorCode !== ErrorCode.NONE) {
      this.confirmedPaths.delete(partition);
      return demand(REFUSALS.includes(errorCode), () => `the move of ${partition.name} returned error ${errorCode}`);
    }

    this.confirmedPaths.set(partition, path);
    if (future !== undefined && future.path !== path) world.count(path === current?.path ? 'move cancelled' : 'move redirected');
  }

  async checkMoves(): Promise<void> {
    const { world } = this;
    const problems = (): string[] => world.replicas().flatMap((replica) => this.problemOf(replica) ?? []);
    await world.within(
      MOVES_TIMEOUT_MS,
      () => problems().join('; '),
      () => problems().length === 0,
    );
  }

  private problemOf(replica: Replica): string | undefined {
    const { world } = this;
    const { node, partition } = replica;
    const { current, future } = directoriesOf(replica);
    const place = `${partition.name} on node ${node.id} is in ${current?.path}`;
    if (future !== undefined) {
      // As in Apache Kafka, a move stops at a batch that is larger than a segment.
      const mayBeStopped = world.model.topics.get(partition.topic)?.lowered.has('internal.segment.bytes') === true;
      return mayBeStopped ? undefined : `${place}, and its move to ${future.path} does not end`;
    }

    const path = this.uncertainNames.has(partition.name) ? undefined : this.confirmedPaths.get(partition);
    if (path !== undefined && path !== current?.path) return `${place}, and its move to ${path} was confirmed`;
    if (path !== undefined) world.count('move completed');

    const image = world.image?.topicsById.get(partition.topicId)?.partitions.get(partition.index);
    const recordedId = image && directoryOf(image, node.id);
    return recordedId === current?.directoryId ? undefined : `${place}, and the metadata names the directory ${recordedId}`;
  }
}
