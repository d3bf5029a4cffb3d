/** A workload: share groups consume plain and transactional records, with and without `read_committed` and dead-letter queues. */
import { SHARE_STATE_TOPIC } from '../../src/wire/topic-name.ts';
import { administrate, createTopic, moveLeaders } from './admin.ts';
import { Client } from './client.ts';
import { type Target, targetsOf } from './cluster-model.ts';
import { withLogDirectories } from './directory-moves.ts';
import type { Plan } from './environment.ts';
import { strike } from './faults.ts';
import { idsOf, MIN_INSYNC_REPLICAS, type Settings, WITH_BROKERS } from './layouts.ts';
import { finish, restartOne, underFaults } from './operator.ts';
import { producePlainly } from './producer.ts';
import { prepareProgress } from './progress.ts';
import { topicConfigs } from './records.ts';
import type { SeededRandom } from './seeded-random.ts';
import { administrateShareOffsets, configureShareGroup } from './share-admin.ts';
import { ShareMember } from './share-member.ts';
import { ShareModel } from './share-model.ts';
import { findOpenRecord, ShareWorld } from './share-outcomes.ts';
import { withSizes } from './sizes.ts';
import { TransactionModel } from './transaction-model.ts';
import { TransactionalProducer } from './transactional-producer.ts';
import { NEWEST_LEVEL, plansFor, TRANSACTION_SETTINGS } from './transactions.ts';
import { demand } from './violation.ts';
import type { Workload } from './world.ts';

/** Longer than a member's session, a repeated initialization of the state, and all attempts to write a dead letter. */
const DRAIN_TIMEOUT_MS = 90_000;

export const SHARES: Workload = {
  layouts: WITH_BROKERS,
  events: [
    'acknowledgement confirmed',
    'record delivered again',
    'aborted record withheld',
    'dead letter after a rejection',
    'dead letter at the delivery limit',
    'dead letter with a copy',
    'share offset altered',
  ],
  run(given, random) {
    const plan = withLogDirectories(withSizes(given));
    // Earlier releases have no share groups by default.
    const like = plan.like !== undefined && plan.like >= 'kafka:4.2' ? plan.like : undefined;
    const world = new ShareWorld({
      ...plan,
      like,
      settings: { ...plan.settings, ...TRANSACTION_SETTINGS, ...chooseSettings({ ...plan, like }, random) },
      // After the clock was set back, an open transaction would hold back the records for minutes.
      faults: plan.faults.filter((fault) => fault !== 'clock set'),
    });
    // The state of a group could outlast its records, or the reverse, as in Apache Kafka.
    world.tolerance.allowsLoss = false;
    world.checkers.push({
      afterStep() {
        if (world.brokers.some(({ isFailing }) => isFailing)) world.lastDiskFailureMs = world.scheduler.nowMs;
      },
    });
    return world.run(() => scenario(world, random));
  },
};

function chooseSettings({ layout, like }: Plan, random: SeededRandom): Settings {
  const brokerCount = idsOf(layout).brokers.length;
  return {
    'default.replication.factor': `${brokerCount}`,
    'group.share.delivery.count.limit': `${random.between(2, 5)}`,
    'group.share.partition.max.record.locks': random.pick(['100', '2000']),
    'group.share.min.record.lock.duration.ms': '1000',
    'group.share.min.heartbeat.interval.ms': '500',
    'group.share.heartbeat.interval.ms': '500',
    'group.share.min.session.timeout.ms': '4000',
    'group.share.session.timeout.ms': '4000',
    'share.coordinator.state.topic.num.partitions': '2',
    'share.coordinator.state.topic.replication.factor': `${brokerCount}`,
    'share.coordinator.state.topic.min.isr': `${Math.min(brokerCount, MIN_INSYNC_REPLICAS)}`,
    'share.coordinator.snapshot.update.records.per.snapshot': random.pick(['0', '3', '500']),
    'share.coordinator.cold.partition.snapshot.interval.ms': random.pick(['2000', '300000']),
    'share.coordinator.state.topic.prune.interval.ms': random.pick(['1000', '300000']),
    ...(like === undefined && { 'errors.deadletterqueue.auto.create.topics.enable': `${!random.oneIn(3)}` }),
  };
}

async function scenario(world: ShareWorld, random: SeededRandom): Promise<void> {
  await prepareProgress(world);
  const client = (name: string): Client => new Client(world, name);
  const admin = client('admin');
  const jobs = await createTopic(admin, 'jobs', random.between(1, 3), topicConfigs(world, random));
  const orders = await createTopic(admin, 'orders', 1, topicConfigs(world, random));
  const targets = targetsOf([jobs, orders]);
  const models = world.shareModels;
  models.push(await createGroup(admin, 'workers', targets));
  if (random.oneIn(4)) models.push(await createGroup(admin, 'auditors', targets));

  let isStopped = false;
  const members = models.flatMap((model) =>
    Array.from({ length: random.between(1, 3) }, (_, i) => new ShareMember(world, model, `${i}`)),
  );
  const consuming = members.map((member) => world.supervise(member.run(() => isStopped)));
  // Most faults come early, and would otherwise be over before the first delivery.
  if (!random.oneIn(4)) await world.scheduler.sleep(2000);

  const plans = plansFor(random, new TransactionModel(world), targetsOf([orders]), NEWEST_LEVEL, [1000, 3000]).slice(-2);
  const producing = [
    producePlainly(client('plain'), targetsOf([jobs]), -1, random.between(20, 60)),
    ...plans.map((plan, i) => new TransactionalProducer(client(`tx-${i}`), plan).run()),
  ];
  const queues = models.flatMap(({ group }) => group.queue ?? []);
  await underFaults(world, random, producing, (isOver) => [
    moveLeaders(client('mover'), ['jobs', 'orders', SHARE_STATE_TOPIC, ...queues], isOver),
    administrateShareOffsets(client('offsets'), targets, isOver),
    ...(random.oneIn(4) ? [] : [restartInTurn(world, random.fork(), isOver)]),
    ...(random.oneIn(3) ? [administrate(admin, [jobs], isOver)] : []),
  ]);
  isStopped = true;
  await Promise.all(consuming);

  if (random.oneIn(3)) await restartOne(world, random);
  await Promise.all(models.map((model) => drain(world, model)));
  await finish(world);
}

/** A rolling restart by an operator who does not look at the health of the other brokers. */
async function restartInTurn(world: ShareWorld, random: SeededRandom, isOver: () => boolean): Promise<void> {
  for (const node of world.brokers) {
    await world.scheduler.sleep(random.below(1500), 'fault');
    if (isOver()) return;
    await strike('clean stop', { world, random, node, forMs: random.below(1500) });
  }
}

async function createGroup(admin: Client, id: string, targets: readonly Target[]): Promise<ShareModel> {
  const { world, random } = admin;
  const queue = world.plan.like !== undefined || random.oneIn(6) ? undefined : `dlq.${id}`;
  // Otherwise, the first dead letter creates the topic. In the worst case, it then waits for the metadata.
  const isQueueCreated = queue !== undefined && !random.oneIn(world.plan.worstCase ? 1 : 4);
  const isQueueCompacted = isQueueCreated && random.oneIn(4);
  if (isQueueCreated) {
    await createTopic(admin, queue, random.between(1, 2), {
      'errors.deadletterqueue.group.enable': 'true',
      // The checks need all dead letters.
      ...(isQueueCompacted && { 'cleanup.policy': 'compact', 'min.compaction.lag.ms': '1000000000' }),
    });
    // That model allows only records that clients have sent.
    world.model.topics.delete(queue);
  }

  const group = {
    id,
    targets,
    queue,
    isQueueCompacted,
    copiesRecords: random.oneIn(2),
    isReadCommitted: !random.oneIn(3),
    deliveryLimit: Number(world.plan.settings?.['group.share.delivery.count.limit']),
    lockMs: random.pick([1000, 2500]),
    backoffMs: random.pick([0, 2000]),
  };
  await configureShareGroup(admin, group);
  return new ShareModel(world, group);
}

/** A last member accepts all that is left, until every record has ended. */
async function drain(world: ShareWorld, model: ShareModel): Promise<void> {
  const { scheduler } = world;
  const member = new ShareMember(world, model, 'last', true);
  const endMs = scheduler.nowMs + DRAIN_TIMEOUT_MS;
  let isDrained = false;
  const consuming = world.supervise(member.run(() => isDrained));

  while (!isDrained) {
    await scheduler.sleep(500, 'looks');
    const isQuiet = member.isIdle && world.isWhole;
    const problem = isQuiet ? findOpenRecord(world, model) : `${model.group.id} does not reach the end of all its partitions`;
    isDrained = problem === undefined;
    demand(isDrained || scheduler.nowMs < endMs, () => `${problem}`);
  }
  await consuming;
}
