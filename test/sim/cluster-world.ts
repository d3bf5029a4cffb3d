/**
 * A simulated cluster in one process: controllers, brokers, their network, and faults.
 *
 * Brokers acknowledge records before they sync them. A record that all replicas have acknowledged must survive power failures, as
 * long as fewer than min.insync.replicas brokers have lost data without returning to the ISR. `die` refuses faults beyond that
 * limit.
 */
import type { MetadataImage } from '../../src/machine/metadata/image.ts';
import type { Partition } from '../../src/partition/partition.ts';
import { ClusterAuditor } from './cluster-auditor.ts';
import { FakeNetwork } from './fake-network.ts';
import type { Link, LinkWorld } from './link.ts';
import { MetadataAuditor } from './metadata-auditor.ts';
import { controllerPortOf } from './process-network.ts';
import { type ClockError, EXACT, Scheduler } from './scheduler.ts';
import { SeededRandom } from './seeded-random.ts';
import { LIKE, type NodeWorld, SimulatedNode } from './simulated-node.ts';
import { Trace } from './trace.ts';
import { demand } from './violation.ts';

export const MIN_INSYNC_REPLICAS = 2;
const CONTROLLER_ID = 100;
const CONTROLLERS = [CONTROLLER_ID, 101, 102] as const;
const BROKERS = [1, 2, 3] as const;
export const portOf = (id: number): number => 9000 + id;

const TIMES = {
  'broker.heartbeat.interval.ms': '300',
  'broker.session.timeout.ms': '1500',
  'replica.lag.time.max.ms': '1500',
  'request.timeout.ms': '4000',
};

const QUORUM_TIMES = {
  'controller.quorum.election.timeout.ms': '400',
  'controller.quorum.election.backoff.max.ms': '400',
  'controller.quorum.fetch.timeout.ms': '800',
  'controller.quorum.request.timeout.ms': '800',
};

/** Several controllers do not make up a cluster id if they are given one. */
const CLUSTER_ID = 'AAAAAAAAAAAAAAAAAAAABQ';

/** All layouts but the last have three brokers. */
export type Layout = 'one controller' | 'three controllers' | 'combined nodes' | 'only controllers';

/** Longer than a request timeout plus a broker session timeout. */
const RECOVERY_TIMEOUT_MS = 60_000;

/** The clocks of the nodes differ by up to an hour, and drift by up to two percent. */
const MAX_AHEAD_MS = 3_600_000;
const MAX_DRIFT = 0.02;

export function clockError(random: SeededRandom): ClockError {
  if (random.oneIn(3)) return { aheadMs: 0, rate: 1 };
  return { aheadMs: random.between(-MAX_AHEAD_MS, MAX_AHEAD_MS), rate: 1 + (MAX_DRIFT * random.between(-8, 8)) / 8 };
}

/** A node or a client, as the faults of the network see it. */
export type Endpoint = Pick<SimulatedNode, 'id' | 'port' | 'cut' | 'silence'>;

export class ClusterWorld implements NodeWorld {
  readonly seed: number;
  readonly random: SeededRandom;
  readonly trace: Trace;
  readonly scheduler: Scheduler;
  readonly network: FakeNetwork;
  readonly controllers: readonly SimulatedNode[];
  readonly brokers: readonly SimulatedNode[];
  /** Every node once, the controllers first. */
  readonly nodes: readonly SimulatedNode[];
  readonly metadataAuditor = new MetadataAuditor();
  readonly links = new Set<Link>();
  readonly events = new Map<string, number>();
  readonly callers = new Map<number, number>();
  failure: unknown;
  private clusterId: string | undefined;
  private readonly auditor = new ClusterAuditor();
  /** Blocked routes, each as `from-to`. Connection attempts on them fail at once. */
  private readonly ways = new Set<string>();
  /** Routes on which all packets are lost, each as `from-to`. The promise resolves when the route works again. */
  private readonly holes = new Map<string, Promise<void>>();
  /** Killed brokers that have not returned to the ISR yet. */
  private readonly behind = new Set<SimulatedNode>();
  private hasLost = false;

  constructor(
    seed: number,
    settings: Readonly<Record<string, string>> = {},
    showTrace = false,
    doClocksDiffer = false,
    layout: Layout = 'one controller',
  ) {
    this.seed = seed;
    this.random = new SeededRandom(seed);
    this.trace = new Trace(showTrace);
    this.scheduler = new Scheduler(this.random.fork(), this.trace);
    const net = this.random.fork();
    this.network = new FakeNetwork({
      later: (deliver) => this.scheduler.at(net.oneIn(10) ? net.below(40) : net.below(3), 'network', deliver),
      cut: (size) => (net.oneIn(5) ? 1 + net.below(size) : size),
    });
    const node = (id: number, own: Readonly<Record<string, string>>): SimulatedNode =>
      new SimulatedNode(this, {
        id,
        port: portOf(id),
        random: this.random.fork(),
        clockError: doClocksDiffer ? clockError(this.random) : EXACT,
        settings: () => ({
          'node.id': `${id}`,
          'controller.listener.names': 'CONTROLLER',
          ...TIMES,
          ...(layout !== 'one controller' && QUORUM_TIMES),
          ...settings,
          ...own,
          ...this.settingsOf(id),
        }),
        clusterId: () => this.clusterId,
      });
    const isCombined = layout === 'combined nodes';
    const addressOf = (id: number): string => `127.0.0.1:${isCombined ? controllerPortOf(portOf(id)) : portOf(id)}`;
    const voters = {
      'controller.quorum.voters': (isCombined ? BROKERS : CONTROLLERS).map((id) => `${id}@${addressOf(id)}`).join(),
    };
    const controller = (id: number) => ({
      'process.roles': 'controller',
      listeners: `CONTROLLER://${addressOf(id)}`,
      // The first controller stores this value, as a config of the whole cluster (KIP-966).
      'min.insync.replicas': `${MIN_INSYNC_REPLICAS}`,
      ...(layout !== 'one controller' && voters),
    });
    const broker = (id: number) => ({
      'process.roles': 'broker',
      listeners: `PLAINTEXT://127.0.0.1:${portOf(id)}`,
      'auto.create.topics.enable': 'false',
      // In older releases, each broker has its own value.
      ...(LIKE !== undefined && { 'min.insync.replicas': `${MIN_INSYNC_REPLICAS}` }),
    });
    if (layout !== 'one controller') this.clusterId = CLUSTER_ID;
    if (isCombined) {
      const both = (id: number) => ({
        'process.roles': 'broker,controller',
        listeners: `${broker(id).listeners},${controller(id).listeners}`,
      });
      this.brokers = BROKERS.map((id) => node(id, { ...controller(id), ...broker(id), ...both(id) }));
      this.controllers = this.brokers;
    } else {
      const ids = layout === 'one controller' ? [CONTROLLER_ID] : CONTROLLERS;
      const servers = { 'controller.quorum.bootstrap.servers': ids.map(addressOf).join() };
      this.controllers = ids.map((id) => node(id, controller(id)));
      this.brokers = layout === 'only controllers' ? [] : BROKERS.map((id) => node(id, { ...broker(id), ...servers }));
    }
    this.nodes = [...new Set([...this.controllers, ...this.brokers])];
  }

  /** Settings that a simulation adds for one node. */
  protected settingsOf(_id: number): Readonly<Record<string, string>> {
    return {};
  }

  /** The replicas whose committed batches must never change. */
  protected audited(replicas: Iterable<Partition>): Iterable<Partition> {
    return replicas;
  }

  /** The replicas on all running brokers. */
  protected *replicas(): Generator<Partition> {
    for (const { broker } of this.brokers) if (broker !== undefined) yield* broker.services.partitions.all();
  }

  fail(error: unknown): void {
    this.failure ??= error;
  }

  supervise(work: Promise<void>): Promise<void> {
    return work.catch((error: unknown) => this.fail(error));
  }

  count(event: string): void {
    this.events.set(event, (this.events.get(event) ?? 0) + 1);
  }

  start(): void {
    for (const controller of this.controllers) controller.start();
    void this.supervise(this.startBrokers());
  }

  private async startBrokers(): Promise<void> {
    const [controller] = this.controllers;
    await this.until(() => this.clusterId !== undefined || controller?.state === 'up');
    this.clusterId ??= controller?.broker?.services.clusterId;
    for (const broker of this.brokers) broker.start();
  }

  async until(isSo: () => boolean): Promise<void> {
    while (!isSo()) await this.scheduler.sleep(20, 'looks');
  }

  /** Returns the environment for a client's connection to a broker. */
  linkWorld({ port }: SimulatedNode): LinkWorld {
    const { scheduler, network, trace, links } = this;
    return { scheduler, network, trace, links, port, fail: (error) => this.fail(error) };
  }

  /** The newest image of any node. Undefined while no controller runs. */
  get image(): MetadataImage | undefined {
    if (this.controllers.every(({ broker }) => broker === undefined)) return undefined;
    const images = this.nodes.flatMap(({ broker }) => broker?.services.image ?? []);
    return images.reduce((newest, image) => (image.offset > newest.offset ? image : newest));
  }

  reaches(from: number, port: number): boolean {
    return !this.ways.has(`${from}-${port}`);
  }

  /** Closes all connections from `from` to `to`, and rejects new ones for a while. */
  cut(from: Endpoint, to: Endpoint, forMs: number): void {
    this.count('cut off');
    this.trace.record(this.scheduler.nowMs, `--- no way from ${from.id} to ${to.id} for ${forMs} ms`);
    const way = `${from.id}-${to.port}`;
    this.ways.add(way);
    from.cut(to.port);
    this.scheduler.at(forMs, 'way is open again', () => this.ways.delete(way));
  }

  /** Resolves when packets arrive in both directions. Returns undefined if they already do. */
  whenDelivering(from: number, port: number): Promise<void> | undefined {
    if (this.holes.size === 0) return undefined;
    const open = this.holes.get(`${portOf(from)}-${port}`) ?? this.holes.get(`${port}-${portOf(from)}`);
    return open?.then(() => this.whenDelivering(from, port));
  }

  /** Loses all packets from `from` to `to` for a while. Neither side gets an error. */
  silence(from: Endpoint, to: Endpoint, forMs: number): void {
    const way = `${from.port}-${to.port}`;
    if (from === to || this.holes.has(way)) return;
    this.count('silence');
    this.trace.record(this.scheduler.nowMs, `--- what ${from.id} sends to ${to.id} gets lost for ${forMs} ms`);
    to.silence(from.port, true);
    const isOver = this.scheduler.sleep(forMs, 'packets arrive again').then(() => {
      this.holes.delete(way);
      to.silence(from.port, false);
    });
    this.holes.set(way, isOver);
  }

  /** Suspends the process of a node, sometimes for longer than its session timeout. */
  freeze(node: SimulatedNode, forMs: number): void {
    if (node.freeze(forMs)) this.count('freeze');
  }

  /** True if every partition has a leader and all of its replicas are in the ISR, according to the controller's metadata. */
  get isWhole(): boolean {
    const { image } = this;
    if (image === undefined || this.brokers.some(({ state }) => state !== 'up')) return false;
    for (const topic of image.topicsByName.values())
      for (const { isr, replicas, leader } of topic.partitions.values())
        if (isr.length < replicas.length || leader < 0) return false;
    return true;
  }

  /** Starts all stopped nodes, and waits until all replicas are in the ISR. */
  async recover(): Promise<void> {
    for (const node of this.nodes) if (node.state === 'down') node.start();
    const sinceMs = this.scheduler.nowMs;
    await this.until(() => {
      demand(this.scheduler.nowMs < sinceMs + RECOVERY_TIMEOUT_MS, () => `some replicas do not get in sync: ${this.shown()}`);
      return this.isWhole;
    });
  }

  private shown(): string {
    const { image } = this;
    const lines = [...(image?.topicsByName.values() ?? [])].flatMap(({ name, partitions }) =>
      [...partitions].map(([index, partition]) => `${name}-${index} is ${JSON.stringify(partition)}`),
    );
    for (const { id, state, broker } of this.brokers) {
      lines.push(`node ${id} is ${state}${image?.brokers.get(id)?.fenced === false ? '' : ', fenced'}`);
      for (const { name, leaderId, leaderEpoch, partitionEpoch, isr, log, followers } of broker?.services.partitions.all() ??
        []) {
        const { writtenOffset, highWatermark } = log;
        const has = {
          leaderId,
          leaderEpoch,
          partitionEpoch,
          isr,
          writtenOffset,
          highWatermark,
          followers: [...(followers ?? [])],
        };
        lines.push(`  ${name}: ${JSON.stringify(has)}`);
      }
    }
    return lines.join('\n');
  }

  private isInSync({ id, state }: SimulatedNode): boolean {
    const { image } = this;
    if (image === undefined || state !== 'up' || image.brokers.get(id)?.fenced !== false) return false;
    for (const topic of image.topicsByName.values())
      for (const { isr, replicas } of topic.partitions.values()) if (replicas.includes(id) && !isr.includes(id)) return false;
    return true;
  }

  /** Kills the node, or cuts its power. Returns false and does nothing if this fault could lose replicated records. */
  die(node: SimulatedNode, kind: 'kill' | 'power cut'): boolean {
    if (node.state === 'down') return false;
    if (this.brokers.includes(node)) {
      for (const other of [...this.behind]) if (this.isInSync(other)) this.behind.delete(other);
      if (this.behind.size === 0) this.hasLost = false;
      const isTooMany = new Set([...this.behind, node]).size >= MIN_INSYNC_REPLICAS;
      if (isTooMany && (this.hasLost || kind === 'power cut')) return false;
      this.behind.add(node);
      this.hasLost ||= kind === 'power cut';
    }
    this.count(kind);
    node.die(kind);
    return true;
  }

  check(): void {
    for (const { broker } of this.nodes) if (broker !== undefined) this.metadataAuditor.check(broker.services.controller);
    for (const { id, broker } of this.brokers) {
      if (broker !== undefined) this.auditor.check(id, this.audited(broker.services.partitions.all()));
    }
  }

  checkThoroughly(): void {
    // Does nothing, because the auditor already reads the changed logs after every step.
  }

  /** Checks all replicas completely, beginning at their log start offset. */
  checkEverything(): void {
    for (const { id, broker } of this.brokers)
      for (const partition of this.audited(broker?.services.partitions.all() ?? [])) this.auditor.look(id, partition);
  }
}
