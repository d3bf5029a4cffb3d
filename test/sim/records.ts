/** A workload: producers and consumers of every version, beside an administrator and consumer groups. */
import { administrate, createTopic, lowerConfigs, moveLeaders } from './admin.ts';
import { AIMED_EVENTS, aimAtOneReplica } from './aimed-faults.ts';
import { FILE_EVENTS, formatInAdvance, surviveChangedFiles } from './changed-files.ts';
import { Client } from './client.ts';
import { type TopicModel, targetsOf } from './cluster-model.ts';
import { MOVE_EVENTS, withLogDirectories } from './directory-moves.ts';
import { fetchAlong, fetchOldest, fetchToEnd } from './fetcher.ts';
import { surviveFlippedBit } from './flipped-bit.ts';
import { type Settings, WITH_BROKERS } from './layouts.ts';
import { scanLogs } from './log-scans.ts';
import { Groups } from './member.ts';
import { finish, restartOne, underFaults } from './operator.ts';
import { produceIdempotently, producePlainly } from './producer.ts';
import { prepareProgress } from './progress.ts';
import type { SeededRandom } from './seeded-random.ts';
import { chooseShortRetention, withEarlyCleanup, withSizes } from './sizes.ts';
import { SimulatedWorld, type Workload } from './world.ts';

export const RECORDS: Workload = {
  layouts: WITH_BROKERS,
  events: [
    'record acknowledged',
    'large batch',
    'records deleted',
    'partition added',
    'reassigned',
    'leader moved',
    'generation',
    'flipped bit',
    ...FILE_EVENTS,
    ...AIMED_EVENTS,
    'config lowered',
    ...MOVE_EVENTS,
    'position expired',
    'found by timestamp',
    'found the newest',
    'log scanned',
  ],
  run(plan, random) {
    const expires = !random.oneIn(3);
    const sized = withSizes(expires ? withEarlyCleanup(plan, random) : plan);
    const world = new SimulatedWorld({ ...withLogDirectories(sized), doClocksDiffer: plan.layout !== 'single broker' });
    if (world.isSingle && random.oneIn(4)) formatInAdvance(world);
    return world.run(() => scenario(world, random, expires));
  },
};

export function topicConfigs({ plan }: SimulatedWorld, random: SeededRandom): Settings {
  return {
    ...(random.oneIn(3) && { 'flush.ms': `${random.between(1, 500)}` }),
    ...(random.oneIn(2) && plan.like === undefined && { 'internal.segment.bytes': `${random.pick([8000, 20_000])}` }),
    ...(random.oneIn(3) && { 'segment.ms': random.pick(['100', '500']) }),
    ...(random.oneIn(3) && { 'index.interval.bytes': `${random.pick([0, 100, 1000])}` }),
  };
}

/** Any of its records may be gone. A reader still has to get an error for them, and the others without a gap. */
async function createExpiringTopic(admin: Client): Promise<TopicModel> {
  const { world, random } = admin;
  const topic = await createTopic(admin, 'expiring', 1, { ...topicConfigs(world, random), ...chooseShortRetention(random) });
  for (const partition of topic.partitions) partition.deletedTo = Infinity;
  return topic;
}

async function scenario(world: SimulatedWorld, random: SeededRandom, expires: boolean): Promise<void> {
  await prepareProgress(world);
  const client = (name: string): Client => new Client(world, name);
  const admin = client('admin');
  const mayBeLarge = random.oneIn(6);
  const recompressing = !mayBeLarge &&
    random.oneIn(4) && { 'compression.type': random.pick(['gzip', 'lz4', 'zstd', 'zstd', 'uncompressed']) };
  const topics = [
    await createTopic(admin, 'synced', random.between(1, 2), { ...topicConfigs(world, random), 'flush.messages': '1' }),
    await createTopic(admin, 'plain', random.between(1, 2), { ...topicConfigs(world, random), ...recompressing }),
  ];
  const expiring = expires ? [await createExpiringTopic(admin)] : [];
  topics.push(...expiring);
  const targets = targetsOf(topics);
  const work = [
    producePlainly(client('all'), targets, -1, random.between(3, 25), mayBeLarge),
    produceIdempotently(client('once'), random.pick(targets), random.between(5, 40), { mayBeLarge }),
  ];
  if (random.oneIn(2)) work.push(produceIdempotently(client('once-too'), random.pick(targets), random.between(5, 40)));
  if (random.oneIn(2)) work.push(producePlainly(client('one'), targets, 1, random.between(3, 25), mayBeLarge));
  if (random.oneIn(2)) work.push(producePlainly(client('none'), targets, 0, random.between(3, 10), mayBeLarge));
  if (expires) work.push(producePlainly(client('brief'), targetsOf(expiring), 1, random.between(20, 40)));
  const groups = random.oneIn(2) ? new Groups(world, targets) : undefined;
  await underFaults(world, random, [...work, ...(groups?.start(random) ?? [])], (isOver) => [
    fetchAlong(client('reader'), targets, isOver),
    fetchAlong(client('reader-too'), [random.pick(targets)], isOver),
    fetchOldest(client('late'), expires ? targetsOf(expiring) : targets, isOver),
    scanLogs(client('scanner'), isOver),
    ...(random.oneIn(3) ? [] : [administrate(admin, topics, isOver)]),
    ...(random.oneIn(2) ? [lowerConfigs(client('limiter'), topics, isOver)] : []),
    ...(groups === undefined ? [] : [moveLeaders(client('mover'), [], isOver)]),
  ]);
  await groups?.checkAll();
  await (random.oneIn(3) ? aimAtOneReplica : restartOne)(world, random);
  await groups?.checkAll();
  await fetchToEnd(client('last'), targets);
  // Long enough for every scheduled job to run, including retention.
  if (world.isSingle && !expires && random.oneIn(2)) await world.scheduler.sleep(40_000);
  if (targets.some(({ topic, index }) => topic.partitions[index]?.acknowledged)) world.count('record acknowledged');
  await finish(world);
  await surviveChangedFiles(world, targets);
  await surviveFlippedBit(world, targets);
}
