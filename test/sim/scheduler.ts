/**
 * Controls the time and the order of events in a simulation.
 *
 * All timers, network transfers and disk syncs are events of this scheduler. Each step runs one event, or all callbacks at the
 * end of a turn, and then waits until all promises settle. Simulated code never waits for the real machine, so its microtasks
 * finish within the step. The seed determines the order of simultaneous events. A turn contains a few events, and ends before the
 * time advances.
 */
import type { Clock, Timer } from '../../src/world/clock.ts';
import type { SeededRandom } from './seeded-random.ts';
import type { Trace } from './trace.ts';

const EPOCH_MS = 1_700_000_000_000;
/** After this many turns without a rest, each takes time. Code that polls in every turn would otherwise stop the clock. */
const FREE_TURNS = 1000;

interface Event {
  readonly atMs: number;
  /** A random number that determines the order of simultaneous events. */
  readonly rank: number;
  readonly order: number;
  readonly label: string;
  run: (() => void) | undefined;
}

const before = (a: Event, b: Event): boolean =>
  a.atMs < b.atMs || (a.atMs === b.atMs && (a.rank < b.rank || (a.rank === b.rank && a.order < b.order)));

export class Scheduler {
  /** The time since the start of the simulation. */
  nowMs = 0;
  /** The part of `nowMs` during which the machine was stalled. */
  stalledMs = 0;
  /** The sum of all adjustments of the wall clock. */
  skewMs = 0;
  /** The longest time that a turn computes. Without it, no disk operation ends in the middle of work in slices. */
  mostTurnMs = 0;
  private readonly random: SeededRandom;
  private readonly trace: Trace;
  /** The next event is the last one. */
  private readonly events: Event[] = [];
  private ending: { readonly clock: SimulatedClock; readonly run: () => void }[] = [];
  private readonly restOfTurn: (() => void)[] = [];
  private order = 0;
  private busyTurns = 0;

  constructor(random: SeededRandom, trace: Trace) {
    this.random = random;
    this.trace = trace;
  }

  at(delayMs: number, label: string, run: () => void): { cancel(): void } {
    const event: Event = { atMs: this.nowMs + delayMs, rank: this.random.below(1024), order: this.order++, label, run };
    this.push(event);
    return { cancel: () => void (event.run = undefined) };
  }

  sleep(delayMs: number, label = 'sleep'): Promise<void> {
    return new Promise((resolve) => void this.at(delayMs, label, resolve));
  }

  wallMs(): number {
    return Math.floor(EPOCH_MS + this.nowMs + this.skewMs);
  }

  endOfTurn(clock: SimulatedClock, run: () => void): void {
    this.ending.push({ clock, run });
  }

  /** Runs these as the next steps. No turn ends between them, and no time passes. */
  inOneTurn(runs: readonly (() => void)[]): void {
    this.restOfTurn.push(...runs);
  }

  /** Simulates a stalled machine: advances the time, so that all due events run late. */
  stall(ms: number): void {
    this.nowMs += ms;
    this.stalledMs += ms;
  }

  /** The time since the start, without the time during which the machine was stalled. */
  get busyMs(): number {
    return this.nowMs - this.stalledMs;
  }

  /** Runs the next event. Returns false if there is none. */
  async step(): Promise<boolean> {
    while (this.events.length > 0 && this.events.at(-1)?.run === undefined) this.events.pop();
    const next = this.events.at(-1);
    if (this.ending.length === 0) this.busyTurns = 0;
    const isDue = next !== undefined && next.atMs <= this.nowMs;
    if (this.restOfTurn.length > 0) this.restOfTurn.shift()?.();
    else if (this.ending.length > 0 && (!isDue || this.random.oneIn(3))) this.endTurn();
    else if (next === undefined) return false;
    else this.runEvent(next);
    await settled();
    return true;
  }

  private runEvent(event: Event): void {
    this.events.pop();
    this.nowMs = Math.max(this.nowMs, event.atMs);
    this.trace.record(this.nowMs, event.label);
    const { run } = event;
    event.run = undefined;
    run?.();
  }

  private endTurn(): void {
    const runs = this.ending;
    this.ending = [];
    if (++this.busyTurns > FREE_TURNS) this.nowMs++;
    if (this.mostTurnMs > 0) this.nowMs += this.random.below(this.mostTurnMs + 1);
    this.trace.record(this.nowMs, 'end of turn');
    for (const { clock, run } of runs) clock.run(run);
  }

  private push(event: Event): void {
    let low = 0;
    let high = this.events.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (before(event, this.events[middle] as Event)) low = middle + 1;
      else high = middle;
    }
    this.events.splice(low, 0, event);
  }
}

/** Resolves when all promises have settled: Node.js empties the microtask queue before it runs an immediate. */
const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** The error of a machine's clock, relative to the simulated time. */
export interface ClockError {
  /** How far the wall clock is ahead. */
  readonly aheadMs: number;
  /** How many milliseconds pass on this clock in one simulated millisecond. */
  readonly rate: number;
}

export const EXACT: ClockError = { aheadMs: 0, rate: 1 };

/** A broker refuses timestamps that are over an hour ahead of its clock. The rest of the hour is left for the drift. */
const MAX_LAG_MS = 3_500_000;

/** The clocks of machines differ by up to an hour, and drift by up to two percent. */
export function clockError(random: SeededRandom): ClockError {
  if (random.oneIn(3)) return EXACT;

  const aheadMs = Math.max(-MAX_LAG_MS, random.between(-3_600_000, 3_600_000));
  return { aheadMs, rate: 1 + random.between(-8, 8) / 400 };
}

/**
 * The clock of one process. When the process dies, all its timers are cancelled. While the process is suspended, its due timers
 * wait.
 */
export class SimulatedClock implements Clock {
  isRunning = true;
  /** Set when the process gets an event. The world clears it after each step. */
  wasWoken = true;
  /** So small that ordinary requests give way, and other events and crashes happen in the middle of their work. */
  readonly maxItemsPerSlice = 3;
  /** Ignores `skip`. */
  readonly steady: Clock = this.createSteadyClock();
  private skippedMs = 0;
  /** Resolves when the process exits or dies. */
  readonly ended: Promise<void>;
  private end: () => void = () => undefined;
  private readonly scheduler: Scheduler;
  private readonly random: SeededRandom;
  private readonly error: ClockError;
  private readonly timers = new Set<Timer & { shorten(ms: number): void }>();
  /** Timer callbacks that wait because the process is suspended. Undefined while the process runs. */
  private late: (() => void)[] | undefined;

  constructor(scheduler: Scheduler, random: SeededRandom, error: ClockError = EXACT) {
    this.scheduler = scheduler;
    this.random = random;
    this.error = error;
    this.ended = new Promise((resolve) => {
      this.end = resolve;
    });
  }

  /** The number of active timers. */
  get pending(): number {
    return this.timers.size;
  }

  now(): number {
    const { scheduler, error } = this;
    return Math.floor(scheduler.wallMs() + error.aheadMs + scheduler.nowMs * (error.rate - 1));
  }

  monotonic(): number {
    return this.scheduler.nowMs * this.error.rate + this.skippedMs;
  }

  private createSteadyClock(): Clock {
    return {
      maxItemsPerSlice: this.maxItemsPerSlice,
      now: () => this.now(),
      monotonic: () => this.scheduler.nowMs * this.error.rate,
      after: (delayMs, run) => this.after(delayMs, () => void run(), true),
      endOfTurn: (run) => this.endOfTurn(run),
      get steady() {
        return this;
      },
    };
  }

  /** One step of a test's `advance`: timers become due, but no time passes between the nodes. The date stays. */
  skip(ms: number): void {
    this.skippedMs += ms * this.error.rate;
    for (const timer of this.timers) timer.shorten(ms);
  }

  after(delayMs: number, run: () => void, isSteady = false): Timer {
    if (!this.isRunning) return { cancel: () => undefined };
    // Real timers never run early, but sometimes late.
    const lateMs = this.random.oneIn(4) ? this.random.below(3) : 0;
    const fire = (): void => {
      // After the process resumes, the callback of another due timer may already have cancelled this timer.
      if (!this.timers.has(timer)) return;
      if (this.late !== undefined) return void this.late.push(fire);
      this.timers.delete(timer);
      this.run(run);
    };
    const waitMs = Math.max(0, Math.ceil(delayMs / this.error.rate)) + lateMs;
    let dueMs = this.scheduler.nowMs + waitMs;
    let event = this.scheduler.at(waitMs, 'timer', fire);
    const timer = {
      shorten: (ms: number) => {
        if (isSteady || dueMs <= this.scheduler.nowMs) return;
        dueMs -= ms;
        event.cancel();
        event = this.scheduler.at(Math.max(0, dueMs - this.scheduler.nowMs), 'timer', fire);
      },
      cancel: () => {
        this.timers.delete(timer);
        event.cancel();
      },
    };
    this.timers.add(timer);
    return timer;
  }

  /** Runs a callback of the process. If the process dies during the callback, ignores the callback's error. */
  run(run: () => void): void {
    if (!this.isRunning) return;
    if (this.late !== undefined) return void this.late.push(() => this.run(run));
    this.wasWoken = true;
    try {
      run();
    } catch (error) {
      if (this.isRunning) throw error;
    }
  }

  endOfTurn(run: () => void): void {
    if (this.isRunning) this.scheduler.endOfTurn(this, run);
  }

  /** Waits for a given time, for example during a disk operation. Never resolves if the process dies. */
  pause(delayMs: number, label: string): Promise<void> {
    return new Promise((resolve) => {
      this.scheduler.at(delayMs, label, () => this.run(resolve));
    });
  }

  /** The clock for the messages of a worker thread. They arrive in order, and sometimes much later. */
  ofThread(): Clock {
    let delivered = Promise.resolve();
    const endOfTurn = (run: () => void): void => {
      const delayMs = this.random.below(this.random.oneIn(4) ? 100 : 2);
      delivered = delivered.then(() => this.pause(delayMs, 'thread')).then(() => this.run(run));
    };
    return { now: () => this.now(), monotonic: () => this.monotonic(), after: this.after.bind(this), endOfTurn, steady: this };
  }

  get isFrozen(): boolean {
    return this.late !== undefined;
  }

  freeze(): void {
    this.late ??= [];
  }

  /** Resumes the process: runs all waiting timer callbacks at once, in random order. */
  thaw(): void {
    const { late = [] } = this;
    this.late = undefined;
    for (const run of late) this.scheduler.at(0, 'late', run);
  }

  stop(): void {
    this.isRunning = false;
    this.end();
    for (const timer of [...this.timers]) timer.cancel();
  }
}
