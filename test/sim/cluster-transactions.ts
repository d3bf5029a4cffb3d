/**
 * Simulates transactions in a cluster, with all random choices derived from one seed. Producers use several transactional ids,
 * some of which two producers share. `read_committed` consumers read the records, and the brokers and the controller fail at
 * random.
 */
import { injectClusterFaults } from './cluster-simulation.ts';
import { ClusterTransactionWatcher } from './cluster-transactions-watcher.ts';
import { ClusterWorld } from './cluster-world.ts';
import { moveLeaders } from './elections.ts';
import { read, readingsOf } from './fetcher.ts';
import type { Target } from './producer.ts';
import { createTopicInCluster, RoutedClient } from './routed-client.ts';
import { runCluster } from './run.ts';
import { SeededRandom } from './seeded-random.ts';
import { describe, ABORT_INTERVAL_MS, checkOffsets } from './transaction-auditor.ts';
import { type TransactionalId, TransactionModel } from './transaction-model.ts';
import { NEWEST_LEVEL, offsetsAtEnd, plansFor } from './transaction-simulation.ts';
import { TransactionalProducer } from './transactional-producer.ts';
import { demand } from './violation.ts';

export interface ClusterTransactionOutcome {
  readonly hash: string;
  readonly events: ReadonlyMap<string, number>;
  readonly committed: number;
  readonly aborted: number;
  /** The number of transactions whose partitions had different leaders. */
  readonly spread: number;
}

const TIMEOUTS_MS = [1000, 3000, 8000];
/** A request can take effect this late, because a new coordinator may first have to load it from the log. */
export const LATE_REQUEST_MS = 30_000;
/** The maximum time to write the markers and complete a transaction while all brokers run. */
const GRACE_MS = 5000;
const READ_COMMITTED = 1;

export const COORDINATOR_SETTINGS = {
  'offsets.topic.num.partitions': '2',
  'offsets.topic.replication.factor': '3',
  'transaction.state.log.num.partitions': '2',
  'transaction.state.log.replication.factor': '3',
  'transaction.state.log.min.isr': '2',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': `${ABORT_INTERVAL_MS}`,
};

class TransactionsWorld extends ClusterWorld {
  readonly transactions = new TransactionModel(() => {
    const { nowMs, busyMs } = this.scheduler;
    return { nowMs, busyMs, clockSets: 0 };
  }, LATE_REQUEST_MS);
  readonly watcher = new ClusterTransactionWatcher(this.transactions);

  override check(): void {
    super.check();
    this.watcher.check(this.replicas());
  }
}

export async function simulateClusterTransactions(seed: number, showTrace = false): Promise<ClusterTransactionOutcome> {
  const world = new TransactionsWorld(seed, COORDINATOR_SETTINGS, showTrace);
  await runCluster(world, scenario(world, new SeededRandom(seed ^ 0x5a17_90c3)));
  const { attempts } = world.transactions;
  const ended = (ending: string): number => attempts.filter(({ seen }) => seen?.ending === ending).length;
  const { events, trace, watcher } = world;
  return { hash: trace.hash, events, committed: ended('Commit'), aborted: ended('Abort'), spread: watcher.spread };
}

async function scenario(world: TransactionsWorld, random: SeededRandom): Promise<void> {
  const { transactions, watcher } = world;
  await world.until(() => world.brokers.every(({ state }) => state === 'up'));
  const admin = new RoutedClient(world, 'admin');
  const topics = [
    await createTopicInCluster(admin, 'orders', random.between(1, 3)),
    await createTopicInCluster(admin, 'payments', 1),
  ];
  const targets = topics.flatMap((topic) => topic.partitions.map((_, index): Target => ({ topic, index })));
  let isWorking = true;
  let isReading = true;
  const faults = world.supervise(injectClusterFaults(world, random.fork(), () => !isWorking));
  const names = topics.map(({ name }) => name);
  const moving = world.supervise(moveLeaders(new RoutedClient(world, 'mover'), names, () => !isWorking));
  const plans = plansFor(random, transactions, targets, NEWEST_LEVEL, TIMEOUTS_MS);
  const producing = plans.map((plan, i) =>
    world.supervise(new TransactionalProducer(new RoutedClient(world, `tx-${i}`), plan).run()),
  );
  const read = new Map<string, readonly string[]>();
  const reading = targets.map((target, i) =>
    world.supervise(
      readCommitted(new RoutedClient(world, `committed-${i}`), target, watcher, transactions, () => isReading, read),
    ),
  );
  const auditing = world.supervise(audit(new RoutedClient(world, 'auditor'), transactions, targets, () => isWorking));
  await Promise.all(producing);
  isWorking = false;
  await Promise.all([faults, moving, auditing]);
  const last = new RoutedClient(world, 'last');
  const before = await restOfAll(world, last);
  const node = random.pick(world.brokers);
  if (random.oneIn(3)) await node.stop();
  else if (!world.die(node, 'kill')) world.trace.record(world.scheduler.nowMs, 'no broker killed');
  const after = await restOfAll(world, last);
  demand(before === after, () => `transactional ids were ${before} before the last restart, and are ${after}`);
  isReading = false;
  await Promise.all(reading);
  watcher.checkEnd(read);
  await offsetsAtEnd(last, transactions, targets);
}

/** Reads until `isReading` returns false and all committed records have been read. */
async function readCommitted(
  client: RoutedClient,
  target: Target,
  watcher: ClusterTransactionWatcher,
  transactions: TransactionModel,
  isReading: () => boolean,
  values: Map<string, readonly string[]>,
): Promise<void> {
  const [reading] = readingsOf([target], true);
  if (reading === undefined) return;
  const { topic, index, model } = reading;
  values.set(model.name, reading.committed ?? []);
  while (isReading() || reading.position < watcher.endOf(model.name)) {
    // Followers reject fetches in these versions, so every fetch goes to the leader.
    const apiVersion = client.random.between(4, 10);
    const partitions = [{ partition: index, fetchOffset: reading.position, partitionMaxBytes: 20_000 }];
    const request = { maxWaitMs: 300, minBytes: 1, maxBytes: 100_000, isolationLevel: READ_COMMITTED };
    const answer = await client.ask(target, 'fetch', apiVersion, { ...request, topics: [{ topic: topic.name, partitions }] });
    const data = answer?.responses[0]?.partitions[0];
    // A new leader may report lower offsets until its followers have fetched. The watcher checks the offsets of each leader
    // separately.
    reading.highWatermark = 0;
    reading.lastStableOffset = 0;
    if (data === undefined || !read(client.name, reading, data, transactions)) client.refreshMetadata();
    await client.rest();
  }
}

async function audit(
  client: RoutedClient,
  transactions: TransactionModel,
  targets: readonly Target[],
  isWorking: () => boolean,
): Promise<void> {
  const { random, world } = client;
  while (isWorking()) {
    for (const id of transactions.ids.values()) {
      await describe(client, id);
      await checkOffsets(client, transactions, id, random.pick(targets));
    }
    await world.scheduler.sleep(random.between(100, 1000));
  }
}

/** Starts all nodes, and waits until every transaction has ended. Returns the states of all transactional ids. */
async function restOfAll(world: TransactionsWorld, client: RoutedClient): Promise<string> {
  for (const node of world.nodes) if (node.state === 'down') node.start();
  await world.until(() => world.isWhole);
  const sinceMs = world.scheduler.wallMs();
  const all: string[] = [];
  for (const id of world.transactions.ids.values()) all.push(await restOf(client, id, sinceMs));
  return all.join(' ');
}

async function restOf(client: RoutedClient, id: TransactionalId, sinceMs: number): Promise<string> {
  const { scheduler } = client.world;
  for (;;) {
    const found = await describe(client, id);
    if (found === undefined && id.newest === undefined) return `${id.name} does not exist`;
    const isOpen = found?.transactionState === 'Ongoing' || found?.transactionState.startsWith('Prepare') === true;
    if (found !== undefined && !isOpen)
      return JSON.stringify(found, (_key, value: unknown) => (typeof value === 'bigint' ? String(value) : value));
    const endsAtMs = found === undefined ? 0 : Number(found.transactionStartTimeMs) + found.transactionTimeoutMs;
    const isLate = scheduler.wallMs() > Math.max(sinceMs, endsAtMs) + GRACE_MS;
    demand(!isLate, () => `${id.name} is stuck in ${found?.transactionState} although all brokers run`);
    await scheduler.sleep(100);
  }
}
