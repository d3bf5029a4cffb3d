/** Time, the network and the checks of a simulated quorum. Its nodes run the quorum machine without sockets or files. */
import { Heap } from '../../../src/machine/heap.ts';
import type { QuorumTimeouts } from '../../../src/machine/quorum/contract.ts';
import type { QuorumRequest, QuorumResponse } from '../../../src/machine/quorum/messages.ts';
import type { stepQuorum } from '../../../src/machine/quorum/step.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { QuorumAuditor } from './invariants.ts';
import type { Entry } from './simulated-log.ts';

export interface Conditions {
  /** One in this many messages is lost, doubled or late, and one in this many writes is slow. 0 means none. */
  accidentsOneIn: number;
  /** A node crashes after one in this many steps that change its election state or tell others about it. 0 means never. */
  crashesOneIn: number;
  /** Whether most leaders are killed within their first round trips, which leaves logs that diverge in many ways. */
  killsNewLeaders: boolean;
  maxLatencyMs: number;
  maxSyncMs: number;
  maxRecordsPerFetch: number;
}

/** A request on its way. `settle` passes its outcome to the sender, and ignores all calls but the first. */
export interface Call {
  readonly from: number;
  readonly to: number;
  readonly request: QuorumRequest;
  settle(response?: QuorumResponse, entries?: readonly Entry[]): void;
}

interface Event {
  readonly atMs: number;
  readonly order: number;
  run(): void;
}

export class SimulatedQuorum {
  readonly random: SeededRandom;
  readonly auditor = new QuorumAuditor();
  readonly receivers = new Map<number, (call: Call) => void>();
  readonly conditions: Conditions = {
    accidentsOneIn: 0,
    crashesOneIn: 0,
    killsNewLeaders: false,
    maxLatencyMs: 2,
    maxSyncMs: 5,
    maxRecordsPerFetch: 100,
  };
  readonly timeouts: QuorumTimeouts;
  readonly step: typeof stepQuorum;
  trace: ((line: string) => void) | undefined;
  nowMs = 0;
  events = 0;
  #order = 0;
  readonly #queue = new Heap<Event>((a, b) => a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order));
  /** `connections`: requests in this direction are lost. `packets`: responses are lost, too. */
  readonly #cuts = new Map<number, 'connections' | 'packets'>();

  constructor(seed: number, timeouts: QuorumTimeouts, machine: typeof stepQuorum) {
    this.random = new SeededRandom(seed);
    this.timeouts = timeouts;
    this.step = machine;
  }

  after(ms: number, run: () => void): void {
    this.#queue.add({ atMs: this.nowMs + ms, order: this.#order++, run });
  }

  /** Returns false if the time ran out first. */
  runUntil(isDone: () => boolean, withinMs: number): boolean {
    const endMs = this.nowMs + withinMs;
    while (!isDone()) {
      const event = this.#queue.first;
      if (event === undefined || event.atMs > endMs) {
        this.nowMs = endMs;
        return false;
      }
      this.#queue.pop();
      this.nowMs = event.atMs;
      this.events++;
      event.run();
    }
    return true;
  }

  run(ms: number): void {
    this.runUntil(() => false, ms);
  }

  cut(from: number, to: number, what: 'connections' | 'packets' = 'packets'): void {
    this.trace?.(`cut ${what} from ${from} to ${to}`);
    this.#cuts.set(linkOf(from, to), what);
  }

  /** Mends the links among these nodes. */
  mend(ids: readonly number[]): void {
    this.trace?.(`mend the links among ${ids.join()}`);
    for (const from of ids) for (const to of ids) this.#cuts.delete(linkOf(from, to));
  }

  isAccident(): boolean {
    return this.conditions.accidentsOneIn > 0 && this.random.oneIn(this.conditions.accidentsOneIn);
  }

  syncMs(): number {
    return this.random.between(1, this.isAccident() ? this.timeouts.fetchTimeoutMs : this.conditions.maxSyncMs);
  }

  call(call: Call): void {
    // The default request timeout equals the default fetch timeout.
    this.after(this.timeouts.fetchTimeoutMs, () => call.settle());
    if (this.#cuts.has(linkOf(call.from, call.to))) return;
    const deliver = (): void => this.receivers.get(call.to)?.(call);
    this.#transmit(deliver);
    if (this.isAccident()) this.#transmit(deliver);
  }

  /** Without a response, the connection is closed or refused. */
  respond(call: Call, response?: QuorumResponse, entries?: readonly Entry[]): void {
    if (this.#cuts.get(linkOf(call.to, call.from)) !== 'packets') this.#transmit(() => call.settle(response, entries));
  }

  #transmit(deliver: () => void): void {
    if (this.isAccident()) return;
    const maxMs = this.isAccident() ? 3 * this.timeouts.fetchTimeoutMs : this.conditions.maxLatencyMs;
    this.after(this.random.between(1, maxMs), deliver);
  }
}

const linkOf = (from: number, to: number): number => from * 1000 + to;
