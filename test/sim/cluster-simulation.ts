/**
 * Simulates a cluster, with all random choices derived from one seed. Throws a Violation that contains the seed and the last
 * lines of the trace.
 */
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { administrateCluster } from './cluster-admin.ts';
import { ClusterClient, type ClusterTarget, EARLIEST, fetchFrom, offsetAt, readFromCluster } from './cluster-clients.ts';
import { produceToCluster } from './cluster-producer.ts';
import { ClusterWorld, type Layout, MIN_INSYNC_REPLICAS } from './cluster-world.ts';
import { PartitionModel, type SeenRecord } from './partition-model.ts';
import { runCluster } from './run.ts';
import { SeededRandom } from './seeded-random.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { demand } from './violation.ts';

export interface ClusterOutcome {
  readonly hash: string;
  readonly steps: number;
  readonly events: ReadonlyMap<string, number>;
  readonly acknowledged: number;
}

const TOPIC = 'orders';

export async function simulateCluster(seed: number, showTrace = false, layout?: Layout): Promise<ClusterOutcome> {
  const random = new SeededRandom(seed ^ 0x2c1b_3c6d);
  const world = new ClusterWorld(seed, {}, showTrace, true, layout);
  const targets: ClusterTarget[] = [];
  await runCluster(world, scenario(world, random, targets));
  const acknowledged = targets.reduce((sum, { model }) => sum + model.acknowledged, 0);
  return { hash: world.trace.hash, steps: world.trace.steps, events: world.events, acknowledged };
}

async function scenario(world: ClusterWorld, random: SeededRandom, targets: ClusterTarget[]): Promise<void> {
  await world.until(() => world.brokers.every(({ state }) => state === 'up'));
  const admin = new ClusterClient(world, 'admin');
  targets.push(...(await createTopic(admin, random.oneIn(3) ? 2 : 1)));
  let isOver = false;
  const working = [injectClusterFaults(world, random.fork(), () => isOver)];
  if (random.oneIn(2)) working.push(administrateCluster(admin, targets, () => isOver));
  for (const [i, target] of targets.entries())
    working.push(readFromCluster(new ClusterClient(world, `reader-${i}`), target, () => isOver));
  const followed = working.map((work) => world.supervise(work));
  const producers = Array.from({ length: random.between(1, 2) }, (_, i) =>
    world.supervise(produceToCluster(new ClusterClient(world, `producer-${i}`), random.pick(targets), random.between(5, 30))),
  );
  await Promise.all(producers);
  isOver = true;
  await Promise.all(followed);
  await world.recover();
  const leader = world.brokers.map(({ broker }) => broker?.services.partitions.find(TOPIC, 0)).find((one) => one !== undefined);
  demand(leader?.effectiveMinIsr === MIN_INSYNC_REPLICAS, () => `min.insync.replicas is ${leader?.effectiveMinIsr}`);
  for (const target of targets) await readWhole(new ClusterClient(world, 'last'), target);
  world.checkEverything();
}

async function createTopic(client: ClusterClient, numPartitions: number): Promise<ClusterTarget[]> {
  const topics = [{ name: TOPIC, numPartitions, replicationFactor: 3, assignments: [], configs: [] }];
  const [broker] = client.world.brokers;
  const answer = broker && (await client.ask(broker, 'createTopics', 7, { topics, timeoutMs: 30_000 }));
  const created = answer?.topics[0];
  demand(
    created?.errorCode === ErrorCode.NONE,
    () => `creating a topic returned error ${created?.errorCode}: ${created?.errorMessage}`,
  );
  const topicId = created.topicId;
  return Array.from({ length: numPartitions }, (_, index) => ({
    topic: TOPIC,
    topicId,
    index,
    model: new PartitionModel(`${TOPIC}-${index}`, true),
  }));
}

export async function injectClusterFaults(world: ClusterWorld, random: SeededRandom, isOver: () => boolean): Promise<void> {
  const times = random.between(1, 8);
  for (let i = 0; i < times; i++) {
    await world.scheduler.sleep(random.between(1, random.oneIn(4) ? 3000 : 300), 'fault');
    if (isOver()) return;
    const node = random.pick(random.oneIn(world.controllers.length > 1 ? 2 : 8) ? world.controllers : world.brokers);
    const other = random.pick(world.nodes);
    const back = (): void => laterBack(world, node, random.below(random.oneIn(3) ? 3000 : 300));
    switch (random.below(12)) {
      case 0:
      case 1:
      case 2:
        if (world.die(node, 'kill')) back();
        break;
      case 3:
      case 4:
        if (world.die(node, 'power cut')) back();
        break;
      case 5:
        world.count('clean stop');
        void world.supervise(node.stop().then((isStopped) => void (isStopped && back())));
        break;
      case 6:
        world.freeze(node, random.between(1, random.oneIn(2) ? 4000 : 400));
        break;
      case 7:
        world.silence(node, other, random.between(1, random.oneIn(2) ? 6000 : 600));
        break;
      case 8:
        await killNext(world, random, isOver);
        break;
      case 9:
        await loseAlone(world, random);
        break;
      default:
        world.cut(random.pick(world.brokers), other, random.between(1, 3000));
    }
  }
}

const laterBack = (world: ClusterWorld, node: SimulatedNode, afterMs: number): void =>
  void world.scheduler.at(afterMs, 'back', () => node.start());

/** Cuts the power of one broker. Then kills another broker as soon as the data must survive this second failure. */
async function killNext(world: ClusterWorld, random: SeededRandom, isOver: () => boolean): Promise<void> {
  const node = random.pick(world.brokers);
  const next = random.pick(world.brokers.filter((one) => one !== node));
  if (!world.die(node, 'power cut')) return;
  laterBack(world, node, random.below(300));
  while (!isOver()) {
    await world.scheduler.sleep(random.between(1, 10), 'fault');
    if (!world.die(next, 'kill')) continue;
    laterBack(world, next, random.between(1000, 3000));
    return;
  }
}

/** Disconnects a broker from its followers for a while, and then cuts its power. */
async function loseAlone(world: ClusterWorld, random: SeededRandom): Promise<void> {
  const node = random.pick(world.brokers);
  const forMs = random.between(1000, 5000);
  for (const other of world.brokers) if (other !== node) world.cut(other, node, forMs);
  await world.scheduler.sleep(forMs - random.below(200), 'fault');
  if (world.die(node, 'power cut')) laterBack(world, node, random.below(3000));
}

/** Reads the whole partition, and checks that every acknowledged record exists once and in order, unless it was deleted. */
async function readWhole(client: ClusterClient, target: ClusterTarget): Promise<void> {
  const { model } = target;
  const { world } = client;
  let startOffset: number | undefined;
  let position = 0;
  const replicas = () =>
    world.brokers.flatMap(({ broker }) => broker?.services.partitions.find(target.topic, target.index) ?? []);
  const endOffset = (): number => Math.max(...replicas().map(({ highWatermark }) => highWatermark));
  // A new leader learns which records are committed only when its followers fetch from it (KIP-207).
  const knowsAll = (): boolean =>
    replicas().some(({ isLeader, highWatermark, epochStartOffset }) => isLeader && highWatermark >= epochStartOffset);
  await world.until(() => world.isWhole && knowsAll());
  const records: SeenRecord[] = [];
  while (startOffset === undefined || position < endOffset()) {
    const leader = await client.leader(target);
    startOffset ??= leader && (await offsetAt(client, target, leader, EARLIEST));
    position = Math.max(position, startOffset ?? 0);
    const next = leader && (await fetchFrom(client, target, leader, position, (record) => records.push(record)));
    if (next === undefined) {
      client.refreshMetadata();
      await client.rest();
    } else position = next;
  }
  model.seeAll(records, startOffset, position);
  demand(startOffset <= model.deletedTo, () => `${model.name} begins at ${startOffset}, deleted up to ${model.deletedTo}`);
  demand(
    position >= model.acknowledgedTo,
    () => `${model.name}: acknowledged up to ${model.acknowledgedTo}, and there up to ${position}`,
  );
}
