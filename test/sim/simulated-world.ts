/**
 * Simulates a machine with one broker, and its faults: the process dies during or between events, the power fails, the broker is
 * shut down cleanly, connections are lost, and the clock jumps.
 *
 * When the process dies, its timers, files and sockets stop working before the next event.
 */
import { Broker } from '../../src/broker/broker.ts';
import type { Facts } from '../../src/broker/logger.ts';
import type { Log } from '../../src/log/log.ts';
import { checkInvariants } from '../../src/log/invariants.ts';
import type { RecordBatch } from '../../src/wire/record-batch.ts';
import { StorageFailure } from '../../src/world/files.ts';
import { recordsOf } from '../../src/wire/record.ts';
import './preloaded.ts';
import { ClusterModel } from './cluster-model.ts';
import { FakeFiles, type FakeFilesHooks } from './fake-files.ts';
import { FakeNetwork } from './fake-network.ts';
import type { Link, LinkWorld } from './link.ts';
import type { StopKind, PartitionModel, SeenRecord } from './partition-model.ts';
import { Scheduler, SimulatedClock } from './scheduler.ts';
import { SeededRandom } from './seeded-random.ts';
import { Trace } from './trace.ts';
import { demand, Violation } from './violation.ts';

const DATA = '/data';
/** The broker always syncs this log before it advances the high watermark. */
const METADATA_TOPIC = '__cluster_metadata';
/** The maximum time from the first disk error until the process exits. */
const FAILING_FOR_MS = 2000;
const TOPIC_CONFIGS = 2;
/** Longer than any request may take. */
const LONGEST_REQUEST_MS = 60_000;

/** Additional checks of the logs. Each simulation can add its own. */
export interface Watcher {
  /** A quick check of one log after every step. */
  check(log: Log): void;
  /** A quick check of all logs together after every step. */
  checkTogether(logs: Iterable<Log>): void;
  /** A check that reads a whole log. Runs at intervals and after each restart. */
  checkThoroughly(log: Log): void;
}

export class SimulatedWorld implements LinkWorld {
  readonly seed: number;
  readonly random: SeededRandom;
  readonly trace: Trace;
  readonly scheduler: Scheduler;
  readonly network: FakeNetwork;
  readonly port = 9092;
  readonly links = new Set<Link>();
  readonly model = new ClusterModel();
  readonly watchers: Watcher[] = [];
  /** The producer ids that the broker has assigned. */
  readonly producerIds = new Set<number>();
  /** The first error of the simulation. */
  failure: unknown;
  state: 'down' | 'starting' | 'up' | 'stopping' = 'down';
  /** The number of times that the broker has started. */
  starts = 0;
  /** The number of power failures. */
  losses = 0;
  readonly events = new Map<string, number>();
  private readonly settings: Readonly<Record<string, string>>;
  private readonly disk: SeededRandom;
  private files: FakeFiles;
  private clock: SimulatedClock;
  private broker: Broker | undefined;
  private lastStop: StopKind = 'clean stop';
  private upSinceMs = 0;
  /** If set, the process dies before the disk operation with this number. */
  private deathAfter: { operations: number; readonly kind: 'kill' | 'power cut' } | undefined;
  /** True after a simulated disk error. The broker may then log errors. */
  private isFailing = false;
  private isChecking = false;
  private readonly highWatermarks = new Map<Log, number>();
  private readonly newestGenerations = new Map<string, number>();

  constructor(seed: number, settings: Readonly<Record<string, string>>, showTrace = false) {
    this.seed = seed;
    this.settings = settings;
    this.random = new SeededRandom(seed);
    this.trace = new Trace(showTrace);
    this.scheduler = new Scheduler(this.random.fork(), this.trace);
    const net = this.random.fork();
    this.network = new FakeNetwork({
      later: (deliver) => this.scheduler.at(net.oneIn(10) ? net.below(40) : net.below(3), 'network', deliver),
      cut: (size) => (net.oneIn(5) ? 1 + net.below(size) : size),
    });
    this.disk = this.random.fork();
    this.clock = new SimulatedClock(this.scheduler, this.disk);
    this.files = new FakeFiles(() => this.scheduler.wallMs(), this.hooksFor(this.clock));
  }

  /** True if the broker syncs every record, so that a power failure loses no committed offsets. */
  get syncsEverything(): boolean {
    return this.settings['log.flush.interval.messages'] === '1';
  }

  fail(error: unknown): void {
    this.failure ??= error;
  }

  /** Fails the simulation if `work` rejects. */
  supervise(work: Promise<void>): Promise<void> {
    return work.catch((error: unknown) => this.fail(error));
  }

  private count(event: string): void {
    this.events.set(event, (this.events.get(event) ?? 0) + 1);
    this.trace.record(this.scheduler.nowMs, `--- ${event}`);
  }

  private hooksFor(clock: SimulatedClock): FakeFilesHooks {
    const { disk } = this;
    return {
      pause: () => clock.pause(disk.oneIn(8) ? disk.below(60) : disk.below(4), 'disk'),
      beforeOperation: (operation, path) => {
        if (clock !== this.clock || this.isChecking) return;
        this.trace.record(this.scheduler.nowMs, `${operation} ${path}`);
        if (this.deathAfter === undefined || this.deathAfter.operations-- > 0) return;
        this.die(this.deathAfter.kind, `, in the midst of: ${operation} ${path}`);
      },
    };
  }

  start(): void {
    const clock = new SimulatedClock(this.scheduler, this.disk);
    const kind = this.lastStop;
    this.clock = clock;
    this.files = this.files.kill(this.hooksFor(clock));
    this.state = 'starting';
    this.starts++;
    this.highWatermarks.clear();
    this.newestGenerations.clear();
    this.isFailing = false;
    this.count('start');
    const isThis = (): boolean => clock === this.clock && this.state !== 'down';
    const report = (sentence: string, facts: Facts = {}): void => {
      if (isThis() && this.isFailing) say(sentence);
      else if (isThis())
        this.fail(
          new Violation(
            `the broker reports: ${sentence} ${facts['error'] instanceof Error ? facts['error'].stack : JSON.stringify(facts)}`,
          ),
        );
    };
    const say = (sentence: string): void => this.trace.log(this.scheduler.nowMs, `log: ${sentence}`);
    const giveUp = (reason: Error): void => {
      if (isThis() && this.isFailing) this.scheduler.at(0, 'gives up', () => isThis() && this.die('kill'));
      else report('the broker cannot go on', { error: reason });
    };
    Broker.start({
      port: this.port,
      dataDir: DATA,
      settings: this.settings,
      world: { clock, files: this.files, network: this.network, random: this.random.fork() },
      log: { error: report, warn: say, info: say, debug: () => undefined },
      onFatal: giveUp,
    }).then(
      (broker) => {
        if (!isThis()) return;
        this.broker = broker;
        this.state = 'up';
        this.upSinceMs = this.scheduler.busyMs;
        this.count('ready');
        void this.supervise(this.checkEverything(broker, kind));
      },
      (error: unknown) => {
        if (!isThis()) return;
        if (this.isFailing && error instanceof StorageFailure) giveUp(error);
        else this.fail(error);
      },
    );
  }

  /**
   * Makes a later disk operation fail. If `forever` is true, all operations after it fail too. The broker's process must exit
   * soon afterwards.
   */
  failDisk(operations: number, code: 'EIO' | 'ENOSPC', forever: boolean): void {
    if (this.state !== 'up') return;
    const { clock } = this;
    this.count('disk fails');
    this.isFailing = true;
    this.files.failAfter(operations, code, forever);
    this.scheduler.at(this.random.between(1, FAILING_FOR_MS), 'given up', () => {
      if (clock === this.clock) this.die('kill');
    });
  }

  /** Kills the process or cuts the power. The broker restarts after a while. */
  die(kind: 'kill' | 'power cut', how = ''): void {
    if (this.state === 'down') return;
    this.deathAfter = undefined;
    this.state = 'down';
    this.broker = undefined;
    this.clock.stop();
    this.network.kill();
    this.count(`${kind}${how}`.replace(/,.*/, ', in the midst of an operation'));
    if (kind === 'kill') {
      this.files = this.files.kill();
      if (this.lastStop === 'clean stop') this.lastStop = 'kill';
    } else {
      this.files = this.files.crash(this.disk);
      this.losses++;
      this.lastStop = 'power cut';
      for (const link of [...this.links]) link.close();
      if (!this.syncsEverything) this.model.commitsMayBeLost();
      // From now on, clients must accept that records may be lost. The restart shows which ones are missing.
      for (const topic of this.model.topics.values()) {
        for (const partition of topic.partitions) if (!partition.isSynced) partition.losses++;
      }
    }
    this.scheduler.at(this.random.below(300), 'power is back', () => this.start());
  }

  dieSoon(kind: 'kill' | 'power cut', operations: number): void {
    this.deathAfter = { operations, kind };
  }

  async isUp(): Promise<void> {
    while (this.state !== 'up') await this.scheduler.sleep(20);
  }

  /** Shuts the broker down cleanly. Returns false if it was not running, or if it died during the shutdown. */
  async stop(): Promise<boolean> {
    const { broker, clock } = this;
    if (this.state !== 'up' || broker === undefined) return false;
    this.state = 'stopping';
    this.count('clean stop');
    try {
      await Promise.race([broker.stop(), clock.ended]);
    } catch (error) {
      if (clock.isRunning && !this.isFailing) throw error;
      if (clock.isRunning) this.die('kill');
    }
    if (!clock.isRunning) return false;
    if (!this.isFailing) this.checkReleased();
    // Waits until the bytes in transit have arrived.
    await Promise.race([this.scheduler.sleep(100), clock.ended]);
    if (!clock.isRunning) return false;
    const { connections } = this.network.inUse;
    demand(connections === 0, () => `${connections} connections are left after a stop`);
    this.state = 'down';
    this.lastStop = 'clean stop';
    this.deathAfter = undefined;
    clock.stop();
    return true;
  }

  private checkReleased(): void {
    const { ports } = this.network.inUse;
    demand(this.clock.pending === 0, () => `${this.clock.pending} timers are left after a stop`);
    demand(ports.length === 0, () => `ports ${ports.join()} are left after a stop`);
    const open = [...this.files.openFiles].map(({ path }) => path);
    demand(open.length === 0, () => `files are left open after a stop: ${open.join(' ')}`);
  }

  cutConnections(): void {
    this.count('connections cut');
    for (const link of [...this.links]) if (this.random.oneIn(2)) link.close();
  }

  setClock(byMs: number): void {
    this.count('clock set');
    this.scheduler.skewMs += byMs;
  }

  stall(ms: number): void {
    this.count('machine stalled');
    this.scheduler.stall(ms);
  }

  generationSeen(group: string, generation: number): void {
    this.newestGenerations.set(group, Math.max(generation, this.newestGenerations.get(group) ?? -1));
  }

  isNewestGeneration(group: string, generation: number): boolean {
    return generation >= (this.newestGenerations.get(group) ?? -1);
  }

  *logs(): Generator<Log> {
    for (const directory of this.broker?.services.logDirectories ?? []) yield* directory.logs();
  }

  /** Runs the quick checks after every step. */
  check(): void {
    if (this.state !== 'up') return;
    for (const log of this.logs()) {
      const { highWatermark, writtenOffset, logEndOffset, logStartOffset, lastStableOffset, recoveryPoint } = log;
      const ordered = logStartOffset <= lastStableOffset && lastStableOffset <= highWatermark && highWatermark <= writtenOffset;
      demand(
        ordered && writtenOffset <= logEndOffset && recoveryPoint <= logEndOffset,
        () =>
          `${log.directory}: start ${logStartOffset}, last stable ${lastStableOffset}, high watermark ${highWatermark}, ` +
          `written ${writtenOffset}, end ${logEndOffset}, recovery point ${recoveryPoint}`,
      );
      const before = this.highWatermarks.get(log) ?? 0;
      demand(highWatermark >= before, () => `${log.directory}: the high watermark falls from ${before} to ${highWatermark}`);
      this.highWatermarks.set(log, highWatermark);
      if (log.config.flushMessages === 1 || log.topic === METADATA_TOPIC)
        demand(
          highWatermark <= Math.max(recoveryPoint, before),
          () => `${log.directory}: offsets up to ${highWatermark} are shown, and synced up to ${recoveryPoint}`,
        );
      for (const watcher of this.watchers) watcher.check(log);
    }
    this.checkTogether();
  }

  private checkTogether(): void {
    if (this.isFailing) return;
    this.isChecking = true;
    for (const watcher of this.watchers) watcher.checkTogether(this.logs());
    this.isChecking = false;
  }

  /** Runs the checks that read whole logs, at intervals. */
  checkThoroughly(): void {
    if (this.state !== 'up') return;
    if (!this.isFailing) this.readEveryLog();
    for (const link of this.links) {
      const { waitingFor } = link;
      if (waitingFor === undefined) continue;
      const waitedMs = this.scheduler.busyMs - Math.max(waitingFor.sinceMs, this.upSinceMs);
      demand(waitedMs < LONGEST_REQUEST_MS, () => `${link.name} waits for an answer to ${waitingFor.api} for ${waitedMs} ms`);
    }
  }

  private readEveryLog(): void {
    this.isChecking = true;
    for (const log of this.logs()) {
      checkInvariants(log);
      for (const watcher of this.watchers) watcher.checkThoroughly(log);
    }
    this.isChecking = false;
  }

  /** Compares the restarted broker with the model. */
  private async checkEverything(broker: Broker, kind: StopKind): Promise<void> {
    const reading: Promise<void>[] = [];
    this.checkTopics(broker);
    for (const topic of this.model.topics.values()) {
      for (const [index, model] of topic.partitions.entries()) {
        const log = broker.services.partitions.find(topic.name, index)?.log;
        if (log === undefined) throw new Violation(`${model.name} does not exist`);
        model.restarted(kind, log.logEndOffset);
        reading.push(this.supervise(this.checkLog(log, model)));
      }
    }
    this.lastStop = 'clean stop';
    this.checkThoroughly();
    await Promise.all(reading);
  }

  checkAgain(): Promise<void> {
    if (this.broker === undefined) throw new Error('the broker is down');
    return this.checkEverything(this.broker, 'clean stop');
  }

  private async checkLog(log: Log, model: PartitionModel): Promise<void> {
    const { logStartOffset, writtenOffset } = log;
    const { clock } = this;
    const records: SeenRecord[] = [];
    try {
      for await (const batch of log.batches()) {
        if (batch.baseOffset >= writtenOffset) break;
        records.push(...seenIn(batch));
      }
    } catch (error) {
      if (clock.isRunning && !this.isFailing) throw error;
    }
    const isWhole = clock.isRunning && !this.isFailing && this.state === 'up' && log.logStartOffset === logStartOffset;
    if (isWhole) model.seeAll(records, logStartOffset, writtenOffset);
  }

  private checkTopics(broker: Broker): void {
    const { image } = broker.services;
    for (const topic of this.model.topics.values()) {
      const found = image.topicsByName.get(topic.name);
      if (found === undefined) throw new Violation(`topic ${topic.name} is lost`);
      demand(found.id === topic.id, () => `topic ${topic.name} has the id ${found.id}, and had ${topic.id}`);
      const { size } = found.partitions;
      demand(
        size >= topic.partitionCount && size <= topic.partitionsAtMost,
        () => `topic ${topic.name} has ${size} partitions, and was acknowledged with ${topic.partitionCount}`,
      );
      const configs = image.configsOf(TOPIC_CONFIGS, topic.name);
      for (const [name, value] of topic.configs) {
        const now = configs.get(name) ?? '';
        demand(
          now === value || topic.uncertain.get(name)?.has(now) === true,
          () => `topic ${topic.name} has ${name}=${now}, and ${value} was acknowledged`,
        );
      }
    }
    for (const name of this.model.deletedTopics) {
      demand(!image.topicsByName.has(name), () => `topic ${name} is back after it was deleted`);
    }
  }
}

/** Returns what a consumer sees of a batch. Transaction markers contain no records for consumers. */
function seenIn(batch: RecordBatch): SeenRecord[] {
  return batch.isControl ? [{ offset: batch.baseOffset }] : recordsOf(batch);
}
