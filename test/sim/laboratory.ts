/** A workload: the laboratory resets, clears, saves, restores and forks a broker or a cluster, while clients work. */
import { asError } from '../../src/basics/thrown.ts';
import { Broker } from '../../src/broker/broker.ts';
import { createTopics } from '../../src/broker/topics.ts';
import type { BrokerAccess } from '../../src/lab/broker-access.ts';
import { NodeSnapshots, type SnapshotNode } from '../../src/lab/snapshots/node-snapshots.ts';
import { Snapshots } from '../../src/lab/snapshots/snapshots.ts';
import type { MetadataImage } from '../../src/machine/metadata/image.ts';
import { Refusal } from '../../src/wire/refusal.ts';
import { Client } from './client.ts';
import { FakeFiles, SHARED } from './fake-files.ts';
import { filesIn, LaboratoryChecker, type Saved } from './laboratory-checker.ts';
import { administrate, consume, TOPICS, write } from './laboratory-clients.ts';
import { finish, restartOne, underFaults } from './operator.ts';
import { SimulatedClock } from './scheduler.ts';
import type { SeededRandom } from './seeded-random.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { demand } from './violation.ts';
import { SimulatedWorld, type Workload } from './world.ts';

const OPERATIONS = ['reset', 'clear', 'snapshot', 'restore', 'jump', 'restart', 'truncate', 'fork'] as const;
const OF_SINGLE_BROKERS = ['truncate', 'fork'];
const ORDERS = { name: TOPICS[0], partitions: 2, replicationFactor: -1, configs: {} };
const EMPTY = { topics: 'orders with 2 partitions', logs: new Map() };
const WEEK_MS = 7 * 86_400_000;
/** A controller notices a fault only when a timeout has passed. */
const AFTER_EFFECTS_MS = 5000;

export const LABORATORY: Workload = {
  // `Cluster` starts no combined nodes, and these refuse to replace their topics.
  layouts: ['single broker', 'single broker', 'single broker', 'one controller', 'three controllers'],
  events: [...OPERATIONS.map((name) => `laboratory: ${name}`), 'laboratory: interrupted'],
  run(plan, random) {
    const settings = {
      ...plan.settings,
      'auto.create.topics.enable': 'true',
      'num.partitions': '2',
      'default.replication.factor': plan.layout === 'single broker' ? '1' : '3',
      // Snapshots share the closed segments with the logs.
      'log.roll.ms': random.pick(['50', '500']),
      'log.cleaner.backoff.ms': '300',
    };
    // A program stops a broker between two operations.
    const world = new SimulatedWorld({ ...plan, settings, faults: plan.faults.filter((name) => !name.includes('stop')) });
    return world.run(() => scenario(world, random));
  },
};

async function scenario(world: SimulatedWorld, random: SeededRandom): Promise<void> {
  const laboratory = new Operations(world, random);
  const possible = OPERATIONS.filter((name) => world.isSingle || !OF_SINGLE_BROKERS.includes(name));
  const chosen = ['snapshot' as const, ...possible.filter(() => random.oneIn(2))];
  const operate = async (): Promise<void> => {
    for (let left = random.between(4, world.isSingle ? 20 : 8); left > 0; left--) {
      if (random.oneIn(2)) await world.scheduler.sleep(random.below(500));
      await laboratory.run(random.pick(chosen));
    }
  };
  const mayBeLarge = random.oneIn(3);
  const mayBeWide = random.oneIn(world.isSingle ? 2 : 8);
  const mostPauseMs = world.isSingle ? 60 : 250;
  await laboratory.run('reset');
  await underFaults(world, random, [operate()], (isOver) => {
    const repeat = async (name: string, act: (client: Client) => Promise<void>, mostMs = mostPauseMs): Promise<void> => {
      for (const client = new Client(world, name); !isOver(); await client.pause(world.isWhole ? mostMs : 2000))
        await act(client);
    };
    return [
      repeat('writer', (client) => write(client, mayBeLarge)),
      repeat('writer-too', (client) => write(client, false)),
      repeat('consumer', (client) => consume(client, laboratory.checker)),
      repeat('admin', (client) => administrate(client, mayBeWide), 6 * mostPauseMs),
    ];
  });
  for (const name of possible.toReversed()) if (name !== 'restart') await laboratory.run(name);
  await finish(world);
}

/** Called before each step of a node. */
type Hook = (step: string) => void;

class Operations {
  readonly checker: LaboratoryChecker;
  private readonly world: SimulatedWorld;
  private readonly random: SeededRandom;
  /** The disk that all nodes of a cluster share. */
  private readonly shared = new FakeFiles();
  private forks = 0;

  constructor(world: SimulatedWorld, random: SeededRandom) {
    this.world = world;
    this.random = random;
    this.checker = new LaboratoryChecker(world.isSingle);
    world.checkers.push(this.checker);
    this.shared.makeDirectory(SHARED);
  }

  async run(name: (typeof OPERATIONS)[number]): Promise<void> {
    await this.world.until(() => this.world.isWhole && !this.node.isFailing);
    this.world.note(`laboratory: ${name}`);
    await this[name]();
    await this.settled(() => this.checker.checkFiles(this.files, this.folderOf));
  }

  private reset(): Promise<void> {
    return this.replace('reset', undefined, (store) => store.reset());
  }

  private async restore(): Promise<void> {
    const { snapshots } = this.checker;
    if (snapshots.size === 0) return;
    const [name, saved] = this.random.pick([...snapshots]);
    await this.replace('restore', saved, (store) => (snapshots.has(name) ? store.restore(name) : Promise.resolve()));
    if (this.checker.isReplacing) await this.reset();
  }

  /** Repeats an interrupted operation, as the manual advises. */
  private async replace(what: string, saved: Saved | undefined, run: (store: Snapshots) => Promise<void>): Promise<void> {
    const { checker } = this;
    checker.replacements++;
    checker.isReplacing = true;
    await this.rewriting(async () => {
      let verdict: (() => void) | undefined;
      const onStep: Hook = (step) => {
        if (step !== 'release' || verdict !== undefined) return;
        checker.replaced(saved);
        verdict = this.judge(() => checker.compare(this.image, this.services, saved ?? EMPTY));
      };
      const isDone = await this.attempt(what, run, onStep);
      if (isDone && verdict !== undefined) checker.isReplacing = false;
      if (isDone) verdict?.();
      return isDone;
    });
  }

  /** Repeats `attempt` until it succeeds. Meanwhile, committed records may change. */
  private async rewriting(attempt: () => Promise<boolean>): Promise<void> {
    const { checkers, replicaChecker } = this.world;
    checkers.splice(checkers.indexOf(replicaChecker), 1);
    replicaChecker.onLoss();
    while (!(await attempt()));
    checkers.push(replicaChecker);
  }

  private async snapshot(): Promise<void> {
    const name = this.random.pick(['first', 'second']);
    const { powerCuts } = this.checker;
    let saved: Saved | undefined;
    const isDone = await this.attempt(
      'snapshot',
      (store) => store.snapshot(name),
      (step) => void (step === 'copy' && (saved ??= this.save())),
    );
    if (!isDone) while (!(await this.attempt('list', async (store) => void (await store.snapshots()))));
    const files = await this.settled(() => filesIn(this.files, this.folderOf(name)));
    // An interrupted snapshot is either complete, or the previous one remains.
    const isNew = isDone || files.join() !== (this.checker.snapshots.get(name)?.files ?? []).join();
    if (saved !== undefined && isNew && powerCuts === this.checker.powerCuts)
      this.checker.snapshots.set(name, { ...saved, files });
  }

  private async clear(): Promise<void> {
    const { world } = this;
    const ends = world.replicas().map(({ partition }) => ({ partition, offset: partition.highWatermark }));
    if (!(await this.attempt('clear', (store) => store.clear()))) return;
    for (const { partition, offset } of ends) {
      const isCleared =
        partition.isInternal || partition.failure !== 0 || !partition.isLeader || partition.log.logStartOffset >= offset;
      demand(isCleared, () => `${partition.name} still has records below offset ${offset} after clear`);
    }
  }

  /** For the brokers and their clients, an advance looks as if the machine had been suspended. */
  private jump(): void {
    const { world, random } = this;
    this.checker.hasJumped = true;
    world.scheduler.skewMs += random.below(2 * WEEK_MS);
    world.scheduler.stall(random.below(70_000));
    for (const node of world.nodes) node.sicken(0);
    world.count('laboratory: jump');
  }

  private async restart(): Promise<void> {
    if (this.world.nodes.some(({ hasFault }) => hasFault)) return;
    await restartOne(this.world, this.random);
    this.world.count('laboratory: restart');
  }

  private truncate(): Promise<void> {
    return this.rewriting(() => this.attempt('truncate', (store) => this.truncateOn(store, this.node.broker as Broker)));
  }

  private async truncateOn(store: Snapshots, { services }: Broker): Promise<void> {
    const { logStartOffset = 0, logEndOffset = 0 } = services.partitions.find(ORDERS.name, 0)?.log ?? {};
    const place = { topic: ORDERS.name, partition: 0, offset: this.random.between(logStartOffset, logEndOffset) };
    await store.truncate(place).catch((error: unknown) => {
      // Retention has deleted the offset meanwhile.
      if (!(error instanceof Refusal && error.kind === 'invalid' && this.checker.hasJumped)) throw error;
    });
  }

  /** The fork runs in the process of the broker. Its truncation must not reach the files that it shares. */
  private async fork(): Promise<void> {
    const { world, node, checker } = this;
    let saved: Saved | undefined;
    const run = async (store: Snapshots): Promise<void> => {
      const dataDir = `/fork-${++this.forks}`;
      const machine = { clock: node.clock, files: node.files, network: world.network, random: this.random.fork() };
      const settings = { listeners: 'PLAINTEXT://127.0.0.1:0' };
      const log = { error: ignore, warn: ignore, info: ignore, debug: ignore };
      const fork = await Broker.start({ dataDir, settings, world: machine, log, onFatal: ignore });
      const steps = await this.stepsOf(node, fork, () => undefined);
      const other = new Snapshots(
        node.files,
        [dataDir],
        () => Promise.resolve({ controller: steps, brokers: [steps] }),
        node.clock,
      );
      await store.fork(other);
      if (!node.isFailing) this.judge(() => checker.compare(fork.services.image, [fork.services], saved ?? EMPTY))();
      await this.truncateOn(other, fork);
      await fork.stop();
    };
    await this.attempt('fork', run, (step) => void (step === 'copy' && (saved ??= this.save())));
  }

  /** Returns false if a fault has interrupted the operation. It must not fail for any other reason. */
  private async attempt(
    what: string,
    run: (store: Snapshots) => Promise<void>,
    onStep: Hook = () => undefined,
  ): Promise<boolean> {
    const { world, node } = this;
    await world.until(() => world.isWhole && !node.isFailing && world.controllers.some(isActive));
    const sinceMs = world.scheduler.nowMs - (world.isSingle ? 0 : AFTER_EFFECTS_MS);
    const before = world.nodes.map(({ broker }) => broker);
    const isBroken = (): boolean => world.nodes.some(({ broker, isFailing }, at) => isFailing || broker !== before[at]);
    const { clock } = node;
    const outcome = async (): Promise<void> => {
      const steps = new Map<SimulatedNode, SnapshotNode>();
      for (const one of world.nodes) {
        one.files.shared = this.shared;
        steps.set(one, await this.stepsOf(one, one.broker as Broker, (step) => void (isBroken() || onStep(step))));
      }
      const of = (nodes: readonly SimulatedNode[]) => nodes.flatMap((one) => steps.get(one) ?? []);
      const [controller, ...standbys] = of(world.controllers.toSorted((a, b) => Number(isActive(b)) - Number(isActive(a))));
      const nodes = { controller: controller as SnapshotNode, brokers: of(world.brokers), ...(!world.isSingle && { standbys }) };
      const store = new Snapshots(this.files, [this.dataDir], () => Promise.resolve(nodes), world.isSingle ? clock : undefined);
      await (world.isSingle ? Promise.race([run(store), clock.ended]) : run(store));
    };
    const error = await outcome().then(() => undefined, asError);
    const isExcused =
      isBroken() || (error instanceof Refusal && world.nodes.some(({ healthySinceMs }) => healthySinceMs > sinceMs));
    demand(error === undefined || isExcused, () => `${what} fails without a fault: ${error?.stack}`);
    const isDone = error === undefined && !isBroken();
    world.note(`laboratory: ${what} ${isDone ? 'is done' : `is interrupted: ${error?.message}`}`);
    world.count(`laboratory: ${isDone ? what : 'interrupted'}`);
    return isDone;
  }

  /** The broker's own laboratory measures its timeouts in real time. A step fails if its node dies, as it does over HTTP. */
  private async stepsOf({ id, clock, files }: SimulatedNode, broker: Broker, onStep: Hook): Promise<SnapshotNode> {
    const { running, administered } = await broker.laboratory;
    const machineClock = new SimulatedClock(this.world.scheduler, this.random);
    const died = clock.ended.then(() => machineClock.stop()).then(() => Promise.reject(new Error(`node ${id} has died`)));
    died.catch(() => undefined);
    const create: BrokerAccess['createTopics'] = (others) => createTopics(running.services.controller, [ORDERS, ...others]);
    const access: Partial<BrokerAccess> = {
      running: () => running,
      clock,
      machineClock,
      files,
      administered,
      createTopics: create,
    };
    const undo = () => Promise.resolve(void (this.world.scheduler.skewMs = 0));
    return new Proxy(new NodeSnapshots(access as BrokerAccess, undo), {
      get(steps, step: string) {
        const member: unknown = Reflect.get(steps, step);
        if (typeof member !== 'function') return member;
        return async (...given: unknown[]): Promise<unknown> => {
          onStep(step);
          return Promise.race([member.apply(steps, given), died]);
        };
      },
    });
  }

  private save(): Saved {
    return this.reading(() => this.checker.save(this.image, this.services));
  }

  /** Runs a check now. The returned function throws its failure, which counts only if the operation succeeds. */
  private judge(check: () => void): () => void {
    try {
      this.reading(check);
      return () => undefined;
    } catch (error) {
      return () => this.world.fail(error);
    }
  }

  private async settled<T>(read: () => T): Promise<T> {
    await this.world.until(() => !this.world.isSingle || this.node.state === 'up');
    return this.reading(read);
  }

  private reading<T>(read: () => T): T {
    this.world.isChecking = true;
    try {
      return read();
    } finally {
      this.world.isChecking = false;
    }
  }

  private get node(): SimulatedNode {
    return this.world.brokers[0] as SimulatedNode;
  }

  private get image() {
    return this.world.image as MetadataImage;
  }

  private get services() {
    return this.world.brokers.flatMap(({ broker }) => broker?.services ?? []);
  }

  private get files(): FakeFiles {
    return this.world.isSingle ? this.node.files : this.shared;
  }

  private get dataDir(): string {
    return this.world.isSingle ? '/data' : `${SHARED}/cluster`;
  }

  private readonly folderOf = (name: string): string => `${this.dataDir}.snapshots/${name}`;
}

const ignore = (): void => undefined;
const isActive = ({ broker }: SimulatedNode): boolean => broker?.services.controller.isActive === true;
