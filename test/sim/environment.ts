/** What all processes of a simulation share: the time, the network with its routes and names, and the record of events. */
import type { InternalSizes } from '../../src/config/internal-sizes.ts';
import type { BrokerSources } from '../../src/library/options.ts';
import type { DiskTraits } from './disk-timing.ts';
import { FakeNetwork } from './fake-network.ts';
import { type Layout, portOf, type Settings } from './layouts.ts';
import { Scheduler, type SimulatedClock } from './scheduler.ts';
import { SeededRandom } from './seeded-random.ts';
import { Trace } from './trace.ts';
import { demand } from './violation.ts';

export interface Plan {
  readonly seed: number;
  readonly layout: Layout;
  /** The names of the faults that may happen. */
  readonly faults: readonly string[];
  /** Settings of all nodes, in addition to those of the layout. */
  readonly settings?: Settings;
  settingsOf?(nodeId: number): Settings;
  /** The older release that all nodes imitate. */
  readonly like?: string | undefined;
  /** The profile from which all nodes start. */
  readonly profile?: (() => Pick<BrokerSources, 'imitation' | 'brokersOfCluster'>) | undefined;
  /** The value of `--worst-case`. Default: 0. */
  readonly worstCase?: number | string;
  /** Unused partitions get no folders, as in a temporary data directory. */
  readonly isTemporary?: boolean;
  readonly doClocksDiffer?: boolean;
  /** The internal sizes that differ from their defaults. */
  readonly sizes?: Partial<InternalSizes>;
  readonly disk?: DiskTraits;
  /** No packet takes longer than two milliseconds. */
  readonly hasQuickNetwork?: boolean;
  /** The log directories of each broker besides `/data`. All lose power together. A disk error or a new disk hits one. */
  readonly moreLogDirectories?: readonly string[];
  readonly limits?: ClientLimits | undefined;
  /** Clients send requests behind waiting ones, leave requests behind when they close, and go on during a shutdown. */
  readonly areClientsImpatient?: boolean;
}

export interface ClientLimits {
  /** The value of `queued.max.request.bytes`. */
  readonly memoryBytes: number | undefined;
  /** The value of `max.connection.creation.rate`. */
  readonly connectionsPerSecond: number | undefined;
  readonly hasQuotas: boolean;
}

/** A node or a client, as the faults of the network see it. */
export interface Endpoint {
  readonly id: number;
  readonly port: number;
  cut(port: number): void;
  /** Starts or stops losing everything that the process at `port` sends to this one. */
  silence(port: number, isSilent: boolean): void;
}

export interface ClientEndpoint extends Endpoint {
  readonly clock: SimulatedClock;
  stall(port: number, forMs: number): void;
  freeze(forMs: number): void;
}

/** A connection of a simulated client. */
interface OpenLink {
  readonly name: string;
  /** The oldest request without a response. */
  readonly waitingFor: { readonly api: string; readonly sinceMs: number } | undefined;
  close(): void;
}

/** Knows the current address of every host. */
class NameServer {
  private readonly moves = new Map<string, number>();
  private readonly failures = new Map<string, { readonly delayMs: number; readonly untilMs: number }>();

  addressOf(host: string): string {
    return host.startsWith('node-') ? `127.0.${this.moves.get(host) ?? 0}.${host.slice('node-'.length)}` : host;
  }

  move(host: string): void {
    this.moves.set(host, (this.moves.get(host) ?? 0) + 1);
  }

  fail(host: string, delayMs: number, untilMs: number): void {
    this.failures.set(host, { delayMs, untilMs });
  }

  /** How long a look-up takes to fail. Undefined if it succeeds. */
  failureMs(host: string, nowMs: number): number | undefined {
    const found = this.failures.get(host);
    return found !== undefined && nowMs < found.untilMs ? Math.min(found.delayMs, found.untilMs - nowMs) : undefined;
  }
}

/** The connections of a stopped node have to close before it exits. */
const MAX_QUIET_MS = 50;

export class Environment {
  readonly plan: Plan;
  readonly random: SeededRandom;
  readonly trace = new Trace(process.env['TRACE'] === '1');
  readonly scheduler: Scheduler;
  readonly network: FakeNetwork;
  readonly names = new NameServer();
  readonly links = new Set<OpenLink>();
  /** Maps the local port of each connection between processes to the listening port of the one that opened it. */
  readonly callers = new Map<number, number>();
  /** How often each fault has happened, and each other event that the simulation has to reach. */
  readonly events = new Map<string, number>();
  /** The errors that nodes may log, because the workload has given them a reason. */
  readonly expectedErrors: RegExp[] = [];
  isChecking = false;
  protected failure: unknown;
  /** The number of faults that block each route, by `from-to`. Connection attempts fail at once until the last one ends. */
  private readonly blocked = new Map<string, number>();
  /** Routes on which all packets are lost, each as `from-to`. The promise resolves when the route works again. */
  private readonly holes = new Map<string, Promise<void>>();

  constructor(plan: Plan) {
    this.plan = plan;
    this.random = new SeededRandom(plan.seed);
    this.scheduler = new Scheduler(this.random.fork(), this.trace);
    const net = this.random.fork();
    this.network = new FakeNetwork({
      later: (deliver) =>
        this.scheduler.at(plan.hasQuickNetwork !== true && net.oneIn(10) ? net.below(40) : net.below(3), 'network', deliver),
      cut: (size) => (net.oneIn(5) ? 1 + net.below(size) : size),
      ...(plan.areClientsImpatient === true && { whenQuiet: (run) => this.scheduler.at(net.below(MAX_QUIET_MS), 'quiet', run) }),
    });
  }

  get isSingle(): boolean {
    return this.plan.layout === 'single broker';
  }

  /** True if the nodes imitate a release before this one, such as `kafka:4.1`. */
  isBefore(release: string): boolean {
    return this.plan.like !== undefined && this.plan.like < release;
  }

  /** True if the brokers sync every record, so that a power failure loses nothing that is acknowledged. */
  get syncsEverything(): boolean {
    return this.plan.settings?.['log.flush.interval.messages'] === '1';
  }

  beforeLogRead?(): void;

  fail(error: unknown): void {
    this.failure ??= error;
  }

  /** Fails the simulation if `work` rejects. */
  async supervise(work: Promise<unknown>): Promise<void> {
    await work.catch((error: unknown) => this.fail(error));
  }

  count(event: string): void {
    this.events.set(event, (this.events.get(event) ?? 0) + 1);
  }

  note(what: string): void {
    this.trace.record(this.scheduler.nowMs, `--- ${what}`);
  }

  async until(isSo: () => boolean): Promise<void> {
    while (!isSo()) await this.scheduler.sleep(20, 'looks');
  }

  /** Like `until`, for something that must happen within this time. */
  async within(ms: number, problem: () => string, isSo: () => boolean): Promise<void> {
    const endMs = this.scheduler.nowMs + ms;
    await this.until(() => {
      demand(this.scheduler.nowMs < endMs, problem);
      return isSo();
    });
  }

  reaches(from: number, port: number): boolean {
    return (this.blocked.get(`${from}-${port}`) ?? 0) === 0;
  }

  /** Closes all connections from `from` to `to`, and rejects new ones for a while. */
  cut(from: Endpoint, to: Endpoint, forMs: number): void {
    this.note(`no route from ${from.id} to ${to.id} for ${forMs} ms`);
    const route = `${from.id}-${to.port}`;
    const countFault = (change: number): void => void this.blocked.set(route, (this.blocked.get(route) ?? 0) + change);
    countFault(1);
    from.cut(to.port);
    this.scheduler.at(forMs, 'route is open again', () => countFault(-1));
  }

  /** Resolves when packets arrive in both directions. Returns undefined if they already do. */
  whenDelivering(from: number, port: number): Promise<void> | undefined {
    if (this.holes.size === 0) return undefined;
    const open = this.holes.get(`${portOf(from)}-${port}`) ?? this.holes.get(`${port}-${portOf(from)}`);
    return open?.then(() => this.whenDelivering(from, port));
  }

  /** Loses all packets from `from` to `to` for a while. Neither side gets an error. */
  silence(from: Endpoint, to: Endpoint, forMs: number): void {
    const route = `${from.port}-${to.port}`;
    if (from === to) return;
    this.note(`what ${from.id} sends to ${to.id} gets lost for ${forMs} ms`);
    to.silence(from.port, true);

    const earlierFault = this.holes.get(route);
    const isOver: Promise<void> = this.scheduler.sleep(forMs, 'packets arrive again').then(async () => {
      if (earlierFault !== undefined) await earlierFault;
      // A later fault on this route ends the silence.
      if (this.holes.get(route) !== isOver) return;

      this.holes.delete(route);
      to.silence(from.port, false);
    });
    this.holes.set(route, isOver);
  }
}
