/**
 * Simulates consumer groups in a cluster, with all random choices derived from one seed. Members share partitions and commit
 * offsets, another client commits without joining, and the brokers and the controller fail at random.
 */
import { OFFSETS_TOPIC } from '../../src/wire/topic-name.ts';
import { ClusterModel } from './cluster-model.ts';
import { injectClusterFaults } from './cluster-simulation.ts';
import { ClusterWorld } from './cluster-world.ts';
import { moveLeaders } from './elections.ts';
import { commitAlone, type GroupWorld, checkCommitted, runMember } from './member.ts';
import type { Target } from './producer.ts';
import { createTopicInCluster, RoutedClient } from './routed-client.ts';
import { runCluster } from './run.ts';
import { SeededRandom } from './seeded-random.ts';
import { demand } from './violation.ts';

export interface ClusterGroupOutcome {
  readonly hash: string;
  readonly events: ReadonlyMap<string, number>;
  /** The number of generations in which at least one member received its assignment. */
  readonly generations: number;
  /** How often a group got a new coordinator. */
  readonly moves: number;
}

/** The maximum time for a new coordinator to load its groups while all brokers run. */
const LOAD_TIMEOUT_MS = 5000;
const GROUPS = ['shippers', 'billing'];

class GroupsWorld extends ClusterWorld implements GroupWorld {
  readonly model = new ClusterModel();
  readonly losses = 0;
  moves = 0;
  /** The id of the coordinating broker for each partition of __consumer_offsets. */
  private readonly coordinators = new Map<number, number>();
  private readonly owners = new Map<string, string>();
  /** The newest generation of each group that is known to be stored. A failover can lose a newer generation. */
  private readonly stored = new Map<string, number>();

  generationSeen(): void {
    // Does nothing: only `assigned` proves that the generation is stored.
  }

  assigned(group: string, generation: number, memberId: string, positions: readonly number[]): void {
    for (const position of positions) {
      const key = `${group} ${generation} ${position}`;
      const owner = this.owners.get(key) ?? memberId;
      demand(
        owner === memberId,
        () => `generation ${generation} of ${group}: ${owner} and ${memberId} own partition ${position}`,
      );
      this.owners.set(key, owner);
    }
    this.stored.set(group, Math.max(generation, this.newest(group)));
  }

  private newest(group: string): number {
    return this.stored.get(group) ?? -1;
  }

  isNewestGeneration(group: string, generation: number): boolean {
    return generation >= this.newest(group);
  }

  override check(): void {
    super.check();
    for (const { index, leader } of this.image?.topicsByName.get(OFFSETS_TOPIC)?.partitions.values() ?? []) {
      if (leader < 0 || this.coordinators.get(index) === leader) continue;
      if (this.coordinators.has(index)) this.moves++;
      this.coordinators.set(index, leader);
    }
  }

  get generations(): number {
    return new Set([...this.owners.keys()].map((key) => key.replace(/ \d+$/, ''))).size;
  }
}

export async function simulateClusterGroups(seed: number, showTrace = false): Promise<ClusterGroupOutcome> {
  const settings = {
    'offsets.topic.num.partitions': '2',
    'offsets.topic.replication.factor': '3',
    'group.initial.rebalance.delay.ms': '100',
  };
  const world = new GroupsWorld(seed, settings, showTrace);
  await runCluster(world, scenario(world, new SeededRandom(seed ^ 0x31c5_7e09)));
  const { trace, events, generations, moves } = world;
  return { hash: trace.hash, events, generations, moves };
}

async function scenario(world: GroupsWorld, random: SeededRandom): Promise<void> {
  await world.until(() => world.brokers.every(({ state }) => state === 'up'));
  const client = (name: string) => new RoutedClient(world, name);
  const topic = await createTopicInCluster(client('admin'), 'orders', random.between(2, 4));
  const targets = topic.partitions.map((_, index): Target => ({ topic, index }));
  let isWorking = true;
  const faults = world.supervise(injectClusterFaults(world, random.fork(), () => !isWorking));
  const moving = world.supervise(moveLeaders(client('mover'), [], () => !isWorking));
  const working = GROUPS.flatMap((group) =>
    Array.from({ length: random.between(1, 3) }, (_, i) =>
      world.supervise(runMember(client(`${group}-${i}`), group, targets, random.between(5, 25))),
    ),
  );
  working.push(world.supervise(commitAlone(client('alone'), 'alone', targets, random.between(10, 40))));
  await Promise.all(working);
  isWorking = false;
  await Promise.all([faults, moving]);
  await checkAll(world, targets);
  const node = random.pick(world.brokers);
  if (random.oneIn(3)) await node.stop();
  else world.die(node, 'kill');
  await checkAll(world, targets);
}

/** Starts all nodes. Then checks that every group has a coordinator, which returns all committed offsets. */
async function checkAll(world: GroupsWorld, targets: readonly Target[]): Promise<void> {
  for (const node of world.nodes) if (node.state === 'down') node.start();
  await world.until(() => world.isWhole);
  const client = new RoutedClient(world, 'last');
  const endsAtMs = world.scheduler.nowMs + LOAD_TIMEOUT_MS;
  for (const group of [...GROUPS, 'alone']) {
    for (const target of targets) {
      while (!(await checkCommitted(client, group, target))) {
        demand(world.scheduler.nowMs < endsAtMs, () => `all brokers run, but none returns the committed offsets of ${group}`);
        await world.scheduler.sleep(20);
      }
    }
  }
}
