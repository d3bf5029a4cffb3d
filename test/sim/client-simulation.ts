/**
 * Simulates Blumfeld's own writers, readers and group members in a cluster, with all random choices derived from one seed. The
 * simulation's transactional producers write to the same topic. Records are deleted or compacted, leaders and coordinators move,
 * and brokers and the network fail.
 */
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { SimulatedGroup } from './client-members.ts';
import { readRanges, SimulatedReader } from './client-readers.ts';
import { CLIENT_ID, ClientWorld, TOPIC } from './client-world.ts';
import { Writers } from './client-writers.ts';
import { deleteRecords } from './cluster-admin.ts';
import { ClusterClient } from './cluster-clients.ts';
import type { TopicModel } from './cluster-model.ts';
import { injectClusterFaults } from './cluster-simulation.ts';
import { LATE_REQUEST_MS } from './cluster-transactions.ts';
import { moveLeaders } from './elections.ts';
import { createTopicInCluster, RoutedClient } from './routed-client.ts';
import { runCluster } from './run.ts';
import { SeededRandom } from './seeded-random.ts';
import { TransactionModel } from './transaction-model.ts';
import { NEWEST_LEVEL, plansFor } from './transaction-simulation.ts';
import { TransactionalProducer } from './transactional-producer.ts';
import { demand } from './violation.ts';

export interface ClientOutcome {
  readonly hash: string;
  readonly events: ReadonlyMap<string, number>;
}

interface Conditions {
  /** With `moves` and `restarts`, every rebalance is clean, so a group must not write a record twice. */
  readonly faults: 'moves' | 'restarts' | 'all';
  readonly cleanup: 'none' | 'delete' | 'compact';
  readonly isThrottled: boolean;
}

const COMPACTED = {
  'cleanup.policy': 'compact',
  'internal.segment.bytes': '20000',
  'segment.ms': '1000',
  'min.cleanable.dirty.ratio': '0.01',
};
const CLIENT_FAULTS = [
  'late request',
  'late response',
  'lost response',
  'lost response',
  'overtaken request',
  'cut',
  'pause',
] as const;
const FOR_GOOD_MS = 3_600_000;
const QUOTA_BYTES_PER_SECOND = 4000;

export async function simulateClients(seed: number, showTrace = false): Promise<ClientOutcome> {
  const random = new SeededRandom(seed ^ 0x6b2f_41d7);
  const conditions: Conditions = {
    faults: random.pick(['moves', 'restarts', 'all', 'all', 'all'] as const),
    cleanup: random.pick(['none', 'none', 'delete', 'compact'] as const),
    isThrottled: random.oneIn(4),
  };
  const world = new ClientWorld(seed, { usesSasl: random.oneIn(3), isCompacted: conditions.cleanup === 'compact', showTrace });
  world.trace.log(0, JSON.stringify({ ...conditions, usesSasl: world.usesSasl }));
  await runCluster(world, scenario(world, random, conditions));
  const { events, trace, logs } = world;
  events.set(
    'aborted record',
    logs.reduce((sum, { abortedRecords }) => sum + abortedRecords, 0),
  );
  return { hash: trace.hash, events };
}

/** One broker loses the other nodes for good. Clients still reach it, and get its outdated metadata. */
export async function simulateIsolatedBroker(seed: number, showTrace = false): Promise<ClientOutcome> {
  const world = new ClientWorld(seed, { usesSasl: false, isCompacted: false, showTrace });
  await runCluster(world, isolate(world));
  return { hash: world.trace.hash, events: world.events };
}

async function isolate(world: ClientWorld): Promise<void> {
  const { scheduler, brokers, controllers } = world;
  await world.until(() => brokers.every(({ state }) => state === 'up'));
  world.topicCreated((await createTopicInCluster(new RoutedClient(world, 'admin'), TOPIC, brokers.length)).partitions);
  const endMs = scheduler.nowMs + 4000;
  const writing = new Writers(world, false).run('writer', false, () => scheduler.nowMs > endMs);
  await scheduler.sleep(1000);
  // Clients ask the first bootstrap server first.
  const [isolated, ...others] = [...brokers, ...controllers];
  demand(isolated !== undefined, () => 'the cluster has no nodes');
  for (const other of others) {
    world.cut(isolated, other, FOR_GOOD_MS);
    world.cut(other, isolated, FOR_GOOD_MS);
  }
  await settled(world, 'the writer has not ended', writing);
}

async function scenario(world: ClientWorld, random: SeededRandom, { faults, cleanup, isThrottled }: Conditions): Promise<void> {
  await world.until(() => world.brokers.every(({ state }) => state === 'up'));
  const admin = new RoutedClient(world, 'admin');
  const topic = await createTopicInCluster(admin, TOPIC, random.between(1, 4), cleanup === 'compact' ? COMPACTED : {});
  world.topicCreated(topic.partitions);
  if (isThrottled) await throttle(admin);
  const endMs = world.scheduler.nowMs + random.between(3000, 12_000);
  const isOver = (): boolean => world.scheduler.nowMs > endMs;
  const writers = new Writers(world, cleanup === 'compact');
  const reader = new SimulatedReader(world, 'reader', isOver);
  const ranges = world.supervise(readRanges(world, isOver));
  const group = new SimulatedGroup(world, faults !== 'all');
  const faulting = [moveLeaders(new RoutedClient(world, 'mover'), [TOPIC], isOver), group.change(isOver)];
  if (faults === 'restarts') faulting.push(restartInTurn(world, random.fork(), isOver));
  if (faults === 'all') faulting.push(failBrokers(world, random.fork(), isOver), loseAnswers(world, random.fork(), isOver));
  if (cleanup === 'delete') faulting.push(deleteAtRandom(new ClusterClient(world, 'deleter'), topic, isOver));
  const writing = Array.from({ length: random.between(1, 2) }, (_, i) => writers.run(`writer-${i}`, faults === 'all', isOver));
  const written = Promise.all([...writing, ...transact(world, random, topic)].map((work) => world.supervise(work)));
  await Promise.all(faulting.map((work) => world.supervise(work)));
  await world.recover();
  await settled(world, 'the producers have not ended', written);
  await world.progress(
    () => 'a transaction is open',
    () => !world.logs.some(({ hasOpenTransaction }) => hasOpenTransaction),
  );
  await settled(world, 'the consumers have not ended', Promise.all([reader.finish(), ranges, group.finish()]));
  world.checkEverything();
}

async function settled(world: ClientWorld, what: string, work: Promise<unknown>): Promise<void> {
  let isDone = false;
  void world.supervise(work.then(() => void (isDone = true)));
  await world.progress(
    () => what,
    () => isDone,
  );
}

function transact(world: ClientWorld, random: SeededRandom, topic: TopicModel): Promise<void>[] {
  const { scheduler } = world;
  const model = new TransactionModel(() => ({ nowMs: scheduler.nowMs, busyMs: scheduler.busyMs, clockSets: 0 }), LATE_REQUEST_MS);
  const targets = topic.partitions.map((_, index) => ({ topic, index }));
  // One producer for each id: producers that fence each other have their own simulation.
  const plans = [
    ...new Map(plansFor(random, model, targets, NEWEST_LEVEL, [1000, 3000]).map((plan) => [plan.id, plan])).values(),
  ];
  return plans.map((plan, i) => new TransactionalProducer(new RoutedClient(world, `tx-${i}`), plan).run());
}

async function throttle(admin: RoutedClient): Promise<void> {
  const entity = [{ entityType: 'client-id', entityName: CLIENT_ID }];
  const ops = ['producer_byte_rate', 'consumer_byte_rate'].map((key) => ({ key, value: QUOTA_BYTES_PER_SECOND, remove: false }));
  const answer = await admin.askAny('alterClientQuotas', 1, { entries: [{ entity, ops }], validateOnly: false });
  const errorCode = answer?.entries[0]?.errorCode;
  demand(errorCode === ErrorCode.NONE, () => `setting quotas returned error ${errorCode}`);
  admin.world.count('quota');
}

async function restartInTurn(world: ClientWorld, random: SeededRandom, isOver: () => boolean): Promise<void> {
  while (!isOver()) {
    await world.scheduler.sleep(random.below(2000), 'fault');
    world.count('clean stop');
    await random.pick(world.brokers).stop();
    await world.scheduler.sleep(random.below(1000), 'fault');
    await world.recover();
  }
}

async function failBrokers(world: ClientWorld, random: SeededRandom, isOver: () => boolean): Promise<void> {
  while (!isOver()) {
    await injectClusterFaults(world, random, isOver);
    await world.scheduler.sleep(random.below(4000), 'fault');
  }
}

/** Disturbs the connections of Blumfeld's clients: requests and responses arrive late, or are lost with their connection. */
async function loseAnswers(world: ClientWorld, random: SeededRandom, isOver: () => boolean): Promise<void> {
  const { scheduler } = world;
  const mostPauseMs = random.pick([100, 600]);
  while (!isOver()) {
    await scheduler.sleep(random.below(mostPauseMs), 'fault');
    const running = world.processes.filter(({ clock }) => clock.isRunning);
    const client = random.pick(running);
    const broker = random.pick(world.brokers);
    const forMs = random.between(1, random.oneIn(8) ? 10_000 : 500);
    const kind = random.pick(CLIENT_FAULTS);
    if (kind === 'late request') world.silence(client, broker, forMs);
    if (kind === 'overtaken request') client.stall(broker.port, 4 * Math.min(forMs, 2500));
    if (kind === 'late response' || kind === 'lost response') world.silence(broker, client, forMs);
    if (kind === 'pause') client.freeze(forMs);
    if (kind === 'cut') world.cut(client, broker, forMs);
    if (kind === 'lost response' || kind === 'overtaken request')
      scheduler.at(random.below(forMs), kind, () => client.cut(broker.port));
    world.count(kind);
  }
}

async function deleteAtRandom(client: ClusterClient, topic: TopicModel, isOver: () => boolean): Promise<void> {
  const targets = topic.partitions.map((model, index) => ({ topic: topic.name, topicId: topic.id, index, model }));
  while (!isOver()) {
    await client.rest(3000);
    await deleteRecords(client, client.random.pick(targets));
  }
}
