/** Faults that need several steps at the right moments, which random faults would take thousands of seeds to combine. */
import { createTopic } from './admin.ts';
import { Client } from './client.ts';
import { targetsOf } from './cluster-model.ts';
import { ReplicaMover } from './directory-moves.ts';
import { fetchToEnd } from './fetcher.ts';
import { recover } from './operator.ts';
import { producePlainly } from './producer.ts';
import type { SeededRandom } from './seeded-random.ts';
import type { SimulatedNode } from './simulated-node.ts';
import type { SimulatedWorld } from './world.ts';

export const AIMED_EVENTS = ['power cut behind rolls', 'source failed while a move began'];

const TOPIC = 'rolling';
const HANG_MS = 3000;

/** Call it while all nodes are healthy. They are healthy again afterwards. */
export async function aimAtOneReplica(world: SimulatedWorld, random: SeededRandom): Promise<void> {
  const node = random.pick(world.brokers);
  const canMove = node.logDirectories.length > 1;
  const aims = [
    ...(!world.isSingle && !world.syncsEverything && world.tolerance.allows(node, 'power cut') ? [cutPowerBehindRolls] : []),
    ...(canMove && world.tolerance.allows(node, 'kill') ? [failSourceOfMove] : []),
  ];
  if (aims.length === 0) return;

  const client = new ReplicaMover(world, 'aimer');
  const targets = targetsOf([await createTopic(client, TOPIC, 1, { 'segment.ms': '1' })]);
  await producePlainly(new Client(world, 'before'), targets, -1, 2);
  await random.pick(aims)(client, node, () => producePlainly(new Client(world, 'during'), targets, -1, 8));

  await recover(world);
  await client.checkMoves();
  await fetchToEnd(client, targets);
}

/** The replica may lose the end of a segment and keep later ones. So may its future log. */
async function cutPowerBehindRolls(mover: ReplicaMover, node: SimulatedNode, write: () => Promise<void>): Promise<void> {
  const { world, random } = mover;
  const { diskDelayMs } = node;
  node.sicken(HANG_MS);
  node.diskDelayMs = (operation, path) => (operation === 'sync' && path.endsWith('.log') && path.includes(TOPIC) ? HANG_MS : 0);

  const partition = node.broker?.services.partitions.find(TOPIC, 0);
  const moving = partition && mover.move({ node, partition }, random.pick(node.logDirectories));
  await Promise.all([moving, write()]);

  node.diskDelayMs = diskDelayMs;
  if (!world.tolerance.allows(node, 'power cut')) return;
  // The names of the new segments are stored, as after a commit of the file system's journal.
  node.files.syncEverything('directory');
  node.die('power cut', random.below(500));
  world.count('power cut behind rolls');
}

async function failSourceOfMove(mover: ReplicaMover, node: SimulatedNode, write: () => Promise<void>): Promise<void> {
  const { world, random } = mover;
  const partition = node.broker?.services.partitions.find(TOPIC, 0);
  if (partition === undefined) return;

  const source = `/${partition.log.directory.split('/')[1]}`;
  const destination = random.pick(node.logDirectories.filter((path) => path !== source));
  const { diskDelayMs } = node;
  node.sicken(HANG_MS);
  node.diskDelayMs = (_operation, path) => (path.startsWith(destination) ? random.below(300) : 0);
  node.beforeOperation = (operation, path) => {
    if (operation === 'write' && path.startsWith(`${source}/${TOPIC}-0/`)) node.failDisk(operation, path, 'EIO');
  };

  const working = Promise.all([mover.move({ node, partition }, destination), write()]);
  await world.scheduler.sleep(1000, 'fault');
  Object.assign(node, { diskDelayMs, beforeOperation: undefined });
  if (node.isFailing) node.die('kill', 0);
  await working;
  world.count('source failed while a move began');
}
