/** A broker or a controller. It has its own disk, clock and network, and can die at any time. */
import { OPTIONAL_DELAYS } from '../../src/lab/worst-case/selection.ts';
import { Broker } from '../../src/library/broker.ts';
import { parseBrokerOptions } from '../../src/library/options.ts';
import type { Facts } from '../../src/server/logger.ts';
import { registerWorkerJobHandlers } from '../../src/broker/storage/thread.ts';
import { OtherHistory } from '../../src/host/quorum/history.ts';
import { isDeletedFileName } from '../../src/log/segments/segment-names.ts';
import { StorageFailure } from '../../src/world/files.ts';
import { createInlineThreads } from '../../src/world/inline-threads.ts';
import './preloaded.ts';
import { createDiskTiming } from './disk-timing.ts';
import { FakeFiles, type SlowOperation } from './fake-files.ts';
import type { FakeSide } from './fake-network.ts';
import { idsOf, portOf, settingsOf } from './layouts.ts';
import { ProcessNetwork } from './process-network.ts';
import { type ClockError, clockError, EXACT, SimulatedClock } from './scheduler.ts';
import type { SeededRandom } from './seeded-random.ts';
import { checkStoppedDisk } from './stopped-disk.ts';
import { demand, Violation } from './violation.ts';
import type { Environment } from './environment.ts';

export type Death = 'kill' | 'power cut';
export type Harm = Death | 'lost disk';

interface Hooks {
  onReady(node: SimulatedNode): void;
  onHarm(node: SimulatedNode, harm: Harm): void;
}

/** What a voter has promised to the others. */
interface Promises {
  readonly epoch: number;
  /** The epoch of the last record in the metadata log. */
  readonly logEpoch: number;
  readonly endOffset: number;
  readonly syncedOffset: number;
}

export const CLUSTER_ID = 'AAAAAAAAAAAAAAAAAAAABQ';
/** A start that fails has closed its files after this time. */
const EXIT_MS = 1000;
/** Workloads do these on the disk of a stopped node, too. */
const READING: ReadonlySet<string> = new Set(['list', 'stat', 'read']);

export class SimulatedNode {
  readonly id: number;
  readonly port: number;
  /** The first one has the metadata log. */
  readonly logDirectories: readonly string[];
  state: 'down' | 'starting' | 'up' | 'stopping' = 'down';
  broker: Broker | undefined;
  starts = 0;
  /** The worst end of a process since the node was last ready. */
  lastEnd: Death | 'clean stop' = 'clean stop';
  /** True after a disk error. The node may then log errors, and exit. */
  isFailing = false;
  /** If set, the node may refuse a quorum with another history. It then stays down. */
  onRefusal: ((message: string) => void) | undefined;
  /** Called before each operation of the disk. It may kill the node, or throw a StorageFailure. */
  beforeOperation: ((operation: string, path: string) => void) | undefined;
  /** Additional time for an asynchronous operation of the disk that begins now. */
  diskDelayMs: (operation: SlowOperation, path: string) => number = () => 0;
  /** Until this time, the disk refuses to remove the files of deleted segments and partitions. */
  deletedInUseUntilMs = 0;
  /** The paths that the running process has promised to remove later. */
  refusedRemovals: string[] = [];
  /** Copies of the disk after each death. The world deletes their data at the end. */
  readonly disksAfterDeaths: FakeFiles[] = [];
  clock: SimulatedClock;
  files: FakeFiles;
  private process: ProcessNetwork;
  /** True from the end of a clean stop until the process exits. */
  private hasStopped = false;
  mayHaveLostFiles = false;
  hasDiedInStart = false;
  private sickUntilMs = 0;
  private lastPromises: Promises | undefined;
  private readonly world: Environment;
  private readonly hooks: Hooks;
  private readonly random: SeededRandom;
  private readonly clockError: ClockError;

  constructor(world: Environment, id: number, hooks: Hooks) {
    this.world = world;
    this.hooks = hooks;
    this.id = id;
    this.port = portOf(id);
    const { layout, moreLogDirectories = [] } = world.plan;
    this.logDirectories = ['/data', ...(idsOf(layout).brokers.includes(id) ? moreLogDirectories : [])];
    this.random = world.random.fork();
    this.clockError = world.plan.doClocksDiffer === true ? clockError(this.random) : EXACT;
    this.clock = new SimulatedClock(world.scheduler, this.random, this.clockError);
    this.files = new FakeFiles(() => this.clock.now());
    this.process = new ProcessNetwork(world, id, this.clock);
  }

  /** Since when the node has run without a fault. The time is in the future while it does not. */
  get healthySinceMs(): number {
    return this.state === 'up' && !this.isFailing ? this.sickUntilMs : Infinity;
  }

  get hasFault(): boolean {
    return this.sickUntilMs > this.world.scheduler.nowMs;
  }

  /** No progress is expected of the node for this time. */
  sicken(forMs: number): void {
    this.sickUntilMs = Math.max(this.sickUntilMs, this.world.scheduler.nowMs + forMs);
  }

  /** Undefined while the node starts, and after it has died before it was ready. */
  get promises(): Promises | undefined {
    const metadata = this.broker?.services.controller;
    if (metadata === undefined) return this.lastPromises;
    const { leaderEpochs, logEndOffset, recoveryPoint } = metadata.log;
    return {
      epoch: metadata.leaderEpoch,
      logEpoch: leaderEpochs.latestEpoch,
      endOffset: logEndOffset,
      syncedOffset: recoveryPoint,
    };
  }

  start(): void {
    if (this.state !== 'down') return;
    const { random, world, id } = this;
    const { plan, scheduler, trace } = world;
    const clock = new SimulatedClock(scheduler, random, this.clockError);
    const files = this.files.kill({
      ...createDiskTiming(plan.disk, clock, random, (operation, path) => this.diskDelayMs(operation, path)),
      beforeOperation: (operation, path) => {
        if (world.isChecking) return;
        if (!READING.has(operation)) this.checkNotStopped(`${operation} ${path}`);
        if (operation === 'read' && path.endsWith('.log')) world.beforeLogRead?.();
        this.beforeOperation?.(operation, path);
        const isInUse = scheduler.nowMs < this.deletedInUseUntilMs && (isDeletedFileName(path) || path.endsWith('-delete'));
        if (isInUse && operation === 'remove') throw new StorageFailure(operation, path, 'EBUSY');
      },
    });
    Object.assign(this, { clock, files, state: 'starting', isFailing: false, lastPromises: undefined, refusedRemovals: [] });
    this.process = new ProcessNetwork(world, id, clock);
    this.process.onAccept = (side) => this.watchEarlyConnection(side);
    this.process.onConnect = (address) => clock.isRunning && this.checkNotStopped(`connect to ${address}`);
    this.starts++;
    this.note('starts');
    const say = (sentence: string): void => trace.log(scheduler.nowMs, `${id} logs: ${sentence}`);
    const warn = (sentence: string): void => {
      const path = /^(\S+) cannot be removed yet/.exec(sentence)?.[1];
      if (path !== undefined && clock.isRunning) this.refusedRemovals.push(path);
      const isFalseLoss =
        sentence.includes(' lacks the log of ') && !this.mayHaveLostFiles && !(world.isSingle && plan.isTemporary === true);
      if (isFalseLoss && clock.isRunning) world.fail(new Violation(`node ${id} has lost no file, but warns: ${sentence}`));
      say(sentence);
    };
    const report = (sentence: string, facts: Facts = {}): void => {
      const why = facts['error'] instanceof Error ? facts['error'].stack : JSON.stringify(facts);
      // Only a power cut leaves intact batches behind a hole.
      const isExpectedCut = this.mayHaveLostFiles && sentence.startsWith('the start has cut ');
      const isExpected = isExpectedCut || world.expectedErrors.some((pattern) => pattern.test(sentence));
      if (this.isFailing || isExpected || (this.onRefusal !== undefined && sentence.includes('has another history')))
        say(sentence);
      else if (clock.isRunning) world.fail(new Violation(`node ${id} reports: ${sentence} ${why}`));
    };
    const exit = (error: unknown): void => {
      if (error instanceof OtherHistory && this.onRefusal !== undefined) {
        this.onRefusal(error.message);
        return void clock.after(EXIT_MS, () => this.die('kill'));
      }
      if (!this.isFailing) return report('cannot go on', { error });
      clock.after(0, () => this.die('kill', random.below(1000)));
    };
    const sources = parseBrokerOptions({
      clusterId: CLUSTER_ID,
      ...(plan.like !== undefined && { like: plan.like }),
      worstCase: plan.worstCase || false,
      settings: {
        'log.dirs': this.logDirectories.join(),
        ...settingsOf(plan.layout, id),
        ...plan.settings,
        ...plan.settingsOf?.(id),
      },
      world: {
        clock,
        files,
        network: this.process,
        random: random.fork(),
        threads: createInlineThreads(clock.ofThread(), (parent) => registerWorkerJobHandlers(parent, files)),
      },
      log: { error: report, warn, info: say, debug: () => undefined },
      onFatal: exit,
    });
    Broker.startFrom({ ...sources, ...plan.profile?.(), isTemporaryPath: () => plan.isTemporary === true }).then(
      (broker) => clock.isRunning && this.ready(broker),
      (error: unknown) => clock.isRunning && exit(error),
    );
  }

  /** Clients fail their sends if a broker that is not ready accepts a connection and closes it without a response. */
  private watchEarlyConnection(side: FakeSide): void {
    const { world, id, clock, port, state } = this;
    if (state === 'up' || side.localPort !== port || settingsOf(world.plan.layout, id)['process.roles'] === 'controller') return;

    // A stop has to close the connections that it accepted while it still served, but only after it has closed its port.
    side.onHangUp = () => {
      const isNotReady = clock.isRunning && this.state === state && !this.isFailing;
      const isUnanswered = side.takenBytes + side.peer.bufferedBytes === 0;
      const isTurnedAway = state === 'starting' ? isUnanswered : !side.isStarted;
      if (isNotReady && isTurnedAway && world.network.inUse.ports.includes(port))
        world.fail(new Violation(`node ${id} accepts a connection and closes it while it is ${state}`));
    };
  }

  private ready(broker: Broker): void {
    // Checkers skip a failing node. They learn what the power cut has cost at the next start, before clients write again.
    if (this.isFailing && this.lastEnd === 'power cut' && this.world.isSingle) return this.die('kill', 0);
    Object.assign(this, { broker, state: 'up' });
    this.sicken(0);
    this.note('is ready');
    if (broker.services.partitions.worstCaseDelays !== undefined) this.world.count(`worst case: ${this.world.plan.layout}`);
    for (const delay of OPTIONAL_DELAYS) if (broker.timed.worstCase?.isSelected(delay)) this.world.count(`worst case: ${delay}`);
    this.hooks.onReady(this);
    this.lastEnd = 'clean stop';
  }

  private note(what: string): void {
    this.world.note(`node ${this.id} ${what}`);
  }

  /** Starts the node after this time, unless it has been started meanwhile. */
  startAfter(ms: number): void {
    const { starts } = this;
    this.sicken(ms);
    this.world.scheduler.at(ms, 'back', () => starts === this.starts && this.start());
  }

  /** Kills the process. A power failure also loses data that was not synced. Without `downMs`, the node stays down. */
  die(kind: Death, downMs?: number): void {
    if (this.state === 'down') return;
    this.note(kind);
    this.hasDiedInStart ||= this.state === 'starting';
    this.end(kind === 'power cut' && !this.world.isSingle);
    this.files = kind === 'kill' ? this.files.kill() : this.files.crash(this.random);
    this.disksAfterDeaths.push(this.files.copy());
    this.mayHaveLostFiles ||= kind === 'power cut';
    if (this.lastEnd !== 'power cut') this.lastEnd = kind;
    this.hooks.onHarm(this, kind);
    if (downMs !== undefined) this.startAfter(downMs);
  }

  private end(isSilent: boolean): void {
    this.lastPromises = this.promises;
    this.state = 'down';
    this.hasStopped = false;
    this.broker = undefined;
    this.clock.stop();
    this.process.kill(isSilent);
  }

  /** The node must be down. `--initial-controllers` gives a new disk the directory id of the old one. */
  replaceDisk(keepsId: boolean): void {
    this.note(`gets an empty disk${keepsId ? ' with the old id' : ''}`);
    const files = new FakeFiles(() => this.clock.now());
    for (const directory of keepsId ? this.logDirectories : []) {
      const path = `${directory}/meta.properties`;
      if (this.files.stat(path) !== undefined && files.makeDirectory(directory))
        void Promise.all([files.syncDirectory(''), files.replaceFile(path, this.files.readFile(path))]);
    }
    this.files = files;
    this.lastPromises = undefined;
    this.hooks.onHarm(this, 'lost disk');
  }

  /** The node must be down, and keeps its other directories. */
  replaceDirectory(path: string): void {
    this.note(`gets an empty disk at ${path}`);
    this.files.unmount(path);
    this.hooks.onHarm(this, 'lost disk');
  }

  /** Makes the current operation of the disk fail. */
  failDisk(operation: string, path: string, code: 'EIO' | 'ENOSPC'): never {
    if (!this.isFailing) this.note(`gets ${code}: ${operation} ${path}`);
    this.isFailing = true;
    this.hooks.onHarm(this, 'kill');
    throw new StorageFailure(operation, path, code);
  }

  /** Shuts the node down cleanly. Returns false if it was not running, or if it died during the shutdown. */
  async stop(): Promise<boolean> {
    const { broker, clock } = this;
    if (this.state !== 'up' || broker === undefined) return false;
    this.state = 'stopping';
    this.note('stops');
    await Promise.race([broker.stop(), clock.ended]).catch((error: unknown) => {
      if (clock.isRunning && !this.isFailing) throw error;
    });
    if (clock.isRunning && this.isFailing) this.die('kill', 0);
    if (clock.isRunning) this.hasStopped = true;
    // Bytes in transit arrive first.
    await Promise.race([clock.pause(Math.max(100, this.process.lingerMs), 'exits'), clock.ended]);
    if (!clock.isRunning) return false;
    this.checkReleased();
    for (const path of this.logDirectories) checkStoppedDisk(this.files, path, { isOnlyBroker: this.world.isSingle });
    this.end(false);
    this.note('has stopped');
    return true;
  }

  /** A program may remove the data directory, or start the next broker in it, as soon as the stop has ended. */
  private checkNotStopped(action: string): void {
    if (!this.hasStopped) return;
    // Unlike a Violation, an Error is printed with its stack, which names the culprit.
    this.world.fail(new Error(`node ${this.id} has stopped, and goes on: ${action}`));
  }

  /** Nothing may keep a real process running. */
  private checkReleased(): void {
    const left = { ...this.process.inUse, files: [...this.files.openFiles].map(({ path }) => path) };
    const isReleased = left.timers + left.ports + left.connections + left.files.length === 0;
    demand(isReleased, () => `node ${this.id} has stopped, and these are left: ${JSON.stringify(left)}`);
  }

  get isFrozen(): boolean {
    return this.clock.isFrozen;
  }

  cut(port: number): void {
    this.process.cut(port);
  }

  silence(port: number, isSilent: boolean): void {
    this.process.silence(port, isSilent);
  }

  holdOneConnection(port: number, forMs: number): boolean {
    return this.process.holdOne(port, forMs, this.random);
  }

  freeze(forMs: number): void {
    if (this.state !== 'down') this.process.freeze(forMs);
  }
}
