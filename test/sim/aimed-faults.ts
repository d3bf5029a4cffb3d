/** Faults that need several steps at the right moments, which random faults would take thousands of seeds to combine. */
import type { Partition } from '../../src/partition/partition.ts';
import { createTopic } from './admin.ts';
import type { Replica } from './checker.ts';
import { Client } from './client.ts';
import { targetsOf } from './cluster-model.ts';
import { ReplicaMover } from './directory-moves.ts';
import { fetchToEnd } from './fetcher.ts';
import { recover } from './operator.ts';
import { producePlainly } from './producer.ts';
import type { SeededRandom } from './seeded-random.ts';
import type { SimulatedNode } from './simulated-node.ts';
import type { SimulatedWorld } from './world.ts';

export const AIMED_EVENTS = [
  'moved behind slow syncs',
  'power cut behind rolls',
  'source failed while a move began',
  'truncated during a move',
  'truncated during a search',
];

const TOPIC = 'rolling';
const SYNCED_TOPIC = 'syncing';
const HANG_MS = 3000;
const SLOW_SYNC_MS = 400;
/** Few seeds allow this fault, and a power cut often loses nothing. */
const CUTS_BEHIND_COPY = 4;

/** Call it while all nodes are healthy. They are healthy again afterwards. */
export async function aimAtOneReplica(world: SimulatedWorld, random: SeededRandom): Promise<void> {
  const node = random.pick(world.brokers);
  const canMove = node.logDirectories.length > 1;
  const canLoseRecords = (): boolean => !world.isSingle && !world.syncsEverything && world.tolerance.allows(node, 'power cut');
  const aims = [
    ...(canLoseRecords() ? [cutPowerBehindRolls, cutPowerBehindRolls] : []),
    ...(canMove && world.tolerance.allows(node, 'kill') ? [failSourceOfMove] : []),
    ...(canMove && !world.isSingle ? [truncateDuringMove] : []),
    ...(world.isSingle ? [] : [truncateDuringSearches]),
  ];
  if (aims.length === 0) return;

  const client = new ReplicaMover(world, 'aimer');
  const targets = targetsOf([await createTopic(client, TOPIC, 1, { 'segment.ms': '1' })]);
  await producePlainly(new Client(world, 'before'), targets, -1, 2);
  const write = (name: string): Promise<void> => producePlainly(new Client(world, name), targets, -1, 8);
  await random.pick(aims)(client, node, () => write('during'));
  await recover(world);

  for (let round = 0; round < CUTS_BEHIND_COPY && canMove && canLoseRecords(); round++) {
    await cutPowerBehindCopy(client, node, () => write(`copied-${round}`));
    await recover(world);
  }

  if (canMove) await moveBehindSlowSyncs(client, node);
  await client.checkMoves();
  await fetchToEnd(client, targets);
}

const pickOtherDirectory = ({ logDirectories }: SimulatedNode, { log }: Partition, random: SeededRandom): string =>
  random.pick(logDirectories.filter((path) => !log.directory.startsWith(`${path}/`)));

function cutPowerBehindRolls(mover: ReplicaMover, node: SimulatedNode, write: () => Promise<void>): Promise<void> {
  return cutPowerBeforeSyncs(mover, node, () => Promise.all([moveIfPossible(mover, node), write()]));
}

/** The move has time to copy the unsynced records. */
function cutPowerBehindCopy(mover: ReplicaMover, node: SimulatedNode, write: () => Promise<void>): Promise<void> {
  return cutPowerBeforeSyncs(mover, node, async () => {
    await write();
    await moveIfPossible(mover, node);
    await mover.pause(300);
  });
}

/** The move has copied all synced records, and cannot read the others at once unless they are in memory. */
async function moveBehindSlowSyncs(mover: ReplicaMover, node: SimulatedNode): Promise<void> {
  const { world } = mover;
  const targets = targetsOf([await createTopic(mover, SYNCED_TOPIC, 1, { 'flush.messages': '1' })]);
  await producePlainly(new Client(world, 'synced'), targets, -1, 1);

  const { diskDelayMs } = node;
  node.sicken(2 * SLOW_SYNC_MS);
  node.diskDelayMs = (operation, path) => (operation === 'sync' && path.includes(`/${SYNCED_TOPIC}-0/`) ? SLOW_SYNC_MS : 0);
  const moving = mover.pause(SLOW_SYNC_MS / 4).then(() => moveIfPossible(mover, node, SYNCED_TOPIC));
  await Promise.all([producePlainly(new Client(world, 'syncing'), targets, -1, 1), moving]);
  node.diskDelayMs = diskDelayMs;

  world.count('moved behind slow syncs');
  await recover(world);
  await fetchToEnd(mover, targets);
}

async function moveIfPossible(mover: ReplicaMover, node: SimulatedNode, topic = TOPIC): Promise<void> {
  const partition = node.broker?.services.partitions.find(topic, 0);
  if (partition === undefined || node.logDirectories.length === 1) return;
  await mover.move({ node, partition }, pickOtherDirectory(node, partition, mover.random));
}

/** The replica may lose the end of a segment and keep later ones. So may its future log. */
async function cutPowerBeforeSyncs({ world, random }: Client, node: SimulatedNode, work: () => Promise<unknown>): Promise<void> {
  const { diskDelayMs } = node;
  node.sicken(HANG_MS);
  node.diskDelayMs = (operation, path) => (operation === 'sync' && path.endsWith('.log') && path.includes(TOPIC) ? HANG_MS : 0);
  await work();
  node.diskDelayMs = diskDelayMs;

  if (!world.tolerance.allows(node, 'power cut')) return;
  // The names of the new segments are stored, as after a commit of the file system's journal.
  node.files.syncEverything('directory');
  if (random.oneIn(2)) syncFutureLogs(node);
  node.die('power cut', random.below(500));
  world.count('power cut behind rolls');
}

/** The other disk has written its cache in time, so a copy may be longer than its source. */
function syncFutureLogs({ broker, files }: SimulatedNode): void {
  for (const directory of broker?.services.logDirectories ?? []) {
    for (const { path } of directory.future(TOPIC, 0)?.segmentList() ?? []) files.writeBack(path);
  }
}

/** The leader gets a record that no follower has, and `meanwhile` runs. Then another broker takes over. */
async function loseLeadership(client: Client, { node }: Replica, meanwhile: () => Promise<void>): Promise<void> {
  const { world } = client;
  const others = world.nodes.filter((one) => one !== node);
  const targets = targetsOf([...world.model.topics.values()].filter(({ name }) => name === TOPIC));
  node.sicken(3 * HANG_MS);

  for (const other of others) if (world.brokers.includes(other)) world.cut(other, node, HANG_MS);
  await producePlainly(new Client(world, 'lost'), targets, 1, 1);
  await meanwhile();
  await client.pause(200);
  for (const other of others) world.cut(node, other, HANG_MS - 500);
  await world.scheduler.sleep(HANG_MS, 'fault');
}

const findLeader = (world: SimulatedWorld): Replica | undefined =>
  world.replicas().find(({ partition }) => partition.topic === TOPIC && partition.isLeader);

/** The reads of searches by timestamp wait until their record is truncated. An intact log shows no damage. */
async function truncateDuringSearches(client: Client, _node: SimulatedNode, write: () => Promise<void>): Promise<void> {
  const { world } = client;
  const replica = findLeader(world);
  if (replica === undefined) return;

  const { node, partition } = replica;
  const { clock, diskDelayMs } = node;
  const searches: Promise<unknown>[] = [];
  await loseLeadership(client, replica, async () => {
    const { log } = partition;
    const newest = await log.offsetOfMaxTimestamp();
    node.diskDelayMs = (operation, path) => (operation === 'read' && path.includes(TOPIC) ? 2 * HANG_MS : 0);
    for (const search of [log.offsetOfMaxTimestamp(), log.offsetForTimestamp(newest?.timestamp ?? 0)])
      searches.push(world.supervise(Promise.race([search, clock.ended])));
    await client.pause(100);
    node.diskDelayMs = diskDelayMs;
  });

  if (!partition.isLeader) world.count('truncated during a search');
  await Promise.all([write(), ...searches]);
}

/** The leader copies records that no follower has, and loses them while the last sync of its future log waits. */
async function truncateDuringMove(mover: ReplicaMover, _node: SimulatedNode, write: () => Promise<void>): Promise<void> {
  const { world, random } = mover;
  const replica = findLeader(world);
  if (replica === undefined) return;

  const { node, partition } = replica;
  const { diskDelayMs } = node;
  const endMs = world.scheduler.nowMs + random.between(1, 3) * HANG_MS;
  node.diskDelayMs = (_operation, path) => (/-future\/.*\.log$/.test(path) ? Math.max(0, endMs - world.scheduler.nowMs) : 0);

  await loseLeadership(mover, replica, () => mover.move(replica, pickOtherDirectory(node, partition, random)));
  if (!partition.isLeader) world.count('truncated during a move');
  if (random.oneIn(3)) await mover.move(replica, random.pick(node.logDirectories));
  await write();
  node.diskDelayMs = diskDelayMs;
}

async function failSourceOfMove(mover: ReplicaMover, node: SimulatedNode, write: () => Promise<void>): Promise<void> {
  const { world, random } = mover;
  const partition = node.broker?.services.partitions.find(TOPIC, 0);
  if (partition === undefined) return;

  const source = `/${partition.log.directory.split('/')[1]}`;
  const destination = pickOtherDirectory(node, partition, random);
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
