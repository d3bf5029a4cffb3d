/** A workload without faults, under drawn settings. A smaller ISR, an election, a timeout or a duplicate fails the seed. */
import { getEffectiveTopicDefault } from '../../src/config/effective-values.ts';
import { BROKER_CONFIGS } from '../../src/wire/generated/configs.ts';
import { createTopic, setBrokerConfig, setConfig } from './admin.ts';
import { CalmClient, commitOffsets, fillLimits } from './calm-clients.ts';
import { MAX_BATCHES, MAX_PRODUCERS } from './calm-excuses.ts';
import { drawSettings, readSettings, toLayers } from './calm-settings.ts';
import type { Checker } from './checker.ts';
import { type TopicModel, targetsOf } from './cluster-model.ts';
import { fetchAlong, fetchToEnd, untilServed } from './fetcher.ts';
import { type Settings, WITH_BROKERS } from './layouts.ts';
import { finish } from './operator.ts';
import type { SeededRandom } from './seeded-random.ts';
import { demand, Violation } from './violation.ts';
import { SimulatedWorld, type Workload } from './world.ts';

const QUICK_DISK = { pageCache: 'warm', readSlowdown: 0.125, writeSlowdown: 0.125 } as const;
/** Ends the clients that ask for a leader or a coordinator again and again. */
const SEED_TIMEOUT_MS = 90_000;
/** The idle time after the load ends with whichever comes first, since a setting may run a timer every millisecond. */
const REST = { ms: 6000, steps: 3000 };
const HOUR_MS = 3_600_000;
const THROTTLED: Settings = { 'leader.replication.throttled.replicas': '*', 'follower.replication.throttled.replicas': '*' };
const DYNAMIC_ONLY = new Set(BROKER_CONFIGS.flatMap(({ name, dynamicOnly }) => (dynamicOnly === true ? [name] : [])));

export const CALM: Workload = {
  layouts: WITH_BROKERS,
  events: ['limit filled', 'batch refused by a limit'],
  run({ seed, layout, isTemporary = false }, random) {
    const drawn = Object.entries(drawSettings(layout, random));
    const settings = Object.fromEntries(drawn.filter(([name]) => !DYNAMIC_ONLY.has(name)));
    const dynamicSettings = drawn.filter(([name]) => DYNAMIC_ONLY.has(name));
    const world = new SimulatedWorld({
      seed,
      layout,
      isTemporary,
      settings,
      faults: [],
      disk: QUICK_DISK,
      hasQuickNetwork: true,
    });
    return world.run(() => scenario(world, random, dynamicSettings));
  },
};

/** Begins when the cluster has started. */
class CalmChecker implements Checker {
  steps = 0;
  private readonly world: SimulatedWorld;
  private readonly controllerEpoch: number;
  private checkedOffset = -1;

  constructor(world: SimulatedWorld) {
    this.world = world;
    this.controllerEpoch = this.findControllerEpoch();
  }

  private findControllerEpoch(): number {
    return Math.max(...this.world.controllers.map(({ broker }) => broker?.services.controller.leaderEpoch ?? -1));
  }

  afterStep(): void {
    this.steps++;
    demand(this.findControllerEpoch() === this.controllerEpoch, () => 'the controllers hold an election without a fault');
    const { image, brokers } = this.world;
    if (image === undefined || image.offset === this.checkedOffset) return;

    this.checkedOffset = image.offset;
    for (const { id } of brokers) demand(image.brokers.get(id)?.fenced === false, () => `broker ${id} is fenced without a fault`);
    for (const { name, partitions } of image.topicsByName.values())
      for (const [index, { isr, replicas, leaderEpoch }] of partitions) {
        demand(isr.length === replicas.length, () => `the ISR of ${name}-${index} shrinks to ${isr.join()} without a fault`);
        demand(leaderEpoch === 0, () => `${name}-${index} has an election without a fault`);
      }
  }
}

/** Tells the model what the settings do to the records. */
function adaptModel({ plan }: SimulatedWorld, topic: TopicModel, maxLogBytes: number): void {
  const layers = toLayers(plan.layout, plan.settings ?? {});
  const isBelow = (name: string, bound: number): boolean => {
    const value = getEffectiveTopicDefault(layers, name);
    return value >= 0 && value < bound;
  };

  for (const partition of topic.partitions) {
    if (isBelow('retention.ms', HOUR_MS) || isBelow('retention.bytes', maxLogBytes)) partition.deletedTo = Infinity;
    partition.hasLogAppendTime = readSettings(plan)('log.message.timestamp.type') === 'LogAppendTime';
  }
}

async function scenario(
  world: SimulatedWorld,
  random: SeededRandom,
  dynamicSettings: readonly [string, string][],
): Promise<void> {
  const { scheduler } = world;
  scheduler.at(SEED_TIMEOUT_MS, 'deadline', () => world.fail(new Violation(`the work takes over ${SEED_TIMEOUT_MS} ms`)));
  await world.until(() => world.isWhole);
  const checker = new CalmChecker(world);
  world.checkers.push(checker);

  const admin = new CalmClient(world, 'admin');
  for (const [name, value] of dynamicSettings) {
    world.note(`all brokers get ${name}=${value}`);
    for (const node of world.brokers) await setBrokerConfig(admin, node, name, value);
  }
  // A throttle must not slow down replicas that are in sync.
  const topic = await createTopic(admin, 'calm', random.between(1, 3), THROTTLED);
  const targets = targetsOf([topic]);
  for (const target of targets) await untilServed(admin, target);

  const [maxBatchBytes, batchCount] = random.oneIn(8) ? [300_000, 12] : [20_000, MAX_BATCHES];
  adaptModel(world, topic, 2 * maxBatchBytes * batchCount);
  const producerCount = random.between(1, MAX_PRODUCERS);
  const producers = Array.from({ length: producerCount }, (_, index) =>
    fillLimits(
      new CalmClient(world, `producer-${index}`),
      random.pick(targets),
      Math.floor(batchCount / producerCount),
      maxBatchBytes,
    ),
  );
  const committer = commitOffsets(new CalmClient(world, 'committer'), random.pick(targets), 3);
  const changer = setConfig(admin, topic, 'delete.retention.ms', '1000');

  // The simulated consumers expect every offset.
  const readTargets = admin.readSetting('log.cleanup.policy').includes('compact') ? [] : targets;
  let isDone = false;
  const readers = (readTargets.length === 0 ? [] : ['reader', 'reader-too']).map((name) =>
    world.supervise(fetchAlong(new CalmClient(world, name), readTargets, () => isDone)),
  );
  await Promise.all([...producers, committer, changer]);
  isDone = true;
  await Promise.all(readers);
  await fetchToEnd(admin, readTargets);

  const restEnd = { ms: scheduler.nowMs + REST.ms, steps: checker.steps + REST.steps };
  await world.until(() => scheduler.nowMs >= restEnd.ms || checker.steps >= restEnd.steps);
  world.checkers.splice(world.checkers.indexOf(checker), 1);
  await finish(world);
}
