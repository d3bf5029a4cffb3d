/**
 * `broker.faults`: the faults that a test injects. A fault applies as soon as it is set, so this file is loaded with the broker.
 * The code that executes faults is loaded with the first fault.
 *
 *     broker.faults.on('Produce', { topic: 'orders' }).after().disconnect().once();
 */
import type { Dispatch } from '../api/dispatching.ts';
import {
  checkedApi,
  spelledApi,
  checkedCount,
  checkedDelay,
  checkedError,
  checkedProbability,
  checkPretence,
  checkScope,
} from './faults/checks.ts';
import {
  type ActiveFault,
  type Fault,
  type FaultEffect,
  type FaultFrequency,
  type FaultPlan,
  type FaultPoint,
  type FaultScope,
  type FaultyBroker,
  PLAIN_EFFECTS,
  type SharedCount,
} from './faults/fault.ts';
import type { FaultyDispatch } from './faults/faulty-dispatch.ts';

export type { Fault, FaultFrequency, FaultPoint, FaultScope } from './faults/fault.ts';

interface Installation {
  remove?: () => void;
  loading?: Promise<FaultyDispatch>;
  loaded?: FaultyDispatch;
}

export class Faults {
  readonly #all = new Set<ActiveFault>();
  readonly #installations = new Map<FaultyBroker, Installation>();
  #nextId = 1;

  /** `api` is Kafka's name of the API, such as `Produce`. */
  on(api: string, scope: FaultScope = {}): FaultPoint {
    return this.onEach(undefined, api, scope);
  }

  /** @internal Sets a part of a fault that several brokers have. `count`: they count their requests together. */
  onEach(count: SharedCount | undefined, api: string, scope: FaultScope = {}): FaultPoint {
    const name = checkedApi(api);
    checkScope(name, scope);
    const pointOf = (isAfter: boolean): FaultPoint => {
      const often = (effect: FaultEffect): FaultFrequency => {
        if (effect.kind === 'pretend') checkPretence(name, isAfter);
        const set = (first: number, last: number, probability = 1, seed = 1): Fault =>
          this.#add(
            { api: spelledApi(api), name, scope: { ...scope }, isAfter, effect, frequency: { first, last, probability, seed } },
            count,
          );
        return {
          once: () => set(1, 1),
          onCall: (n) => set(checkedCount(n), n),
          times: (n) => set(1, checkedCount(n)),
          everyTime: () => set(1, Number.POSITIVE_INFINITY),
          withProbability: (p, seed) => set(1, Number.POSITIVE_INFINITY, checkedProbability(p), seed),
        };
      };
      const plain = PLAIN_EFFECTS.map((kind) => [kind, () => often({ kind })]);
      return {
        before: () => pointOf(false),
        after: () => pointOf(true),
        error: (error) => often(checkedError(name, scope, error)),
        delay: (ms) => often({ kind: 'delay', ms: checkedDelay(ms) }),
        ...(Object.fromEntries(plain) as Record<(typeof PLAIN_EFFECTS)[number], () => FaultFrequency>),
      };
    };
    return pointOf(false);
  }

  /** @internal Limits a fault to the requests for which `matches` returns true. */
  narrow(fault: Fault, matches: NonNullable<ActiveFault['matches']>): void {
    for (const one of this.#all) if (one === fault) one.matches = matches;
  }

  /** In the order in which they were set. Finished faults stay with their hits until they are removed. */
  list(): readonly Fault[] {
    return [...this.#all];
  }

  clear(): void {
    for (const fault of this.#all) fault.remove();
  }

  /** @internal Also applies the faults to this broker, until the returned function is called. */
  holdIn(broker: FaultyBroker): () => void {
    this.#installations.set(broker, {});
    this.#arrange();
    return () => {
      this.#installations.get(broker)?.remove?.();
      this.#installations.delete(broker);
    };
  }

  #add(plan: FaultPlan, shared: SharedCount | undefined): Fault {
    const all = this.#all;
    const { last } = plan.frequency;
    const count = Number.isFinite(last) ? shared : undefined;
    const heldRequests: ActiveFault['heldRequests'] = new Set();
    const listeners: ActiveFault['listeners'] = new Set();
    const fault: ActiveFault = {
      ...plan,
      id: this.#nextId++,
      hits: [],
      heldRequests,
      listeners,
      calls: 0,
      count,
      get isOver() {
        return this.calls >= last || count?.isTaken(last) === true || !all.has(this);
      },
      get held() {
        return heldRequests.size;
      },
      release: () => [...heldRequests].forEach((request) => request.release()),
      drop: () => [...heldRequests].forEach((request) => request.drop()),
      onHit: (run) => {
        listeners.add(run);
        return () => void listeners.delete(run);
      },
      remove: () => {
        all.delete(fault);
        if (plan.effect.kind === 'hold') fault.release();
        this.#arrange();
      },
    };
    all.add(fault);
    this.#arrange();
    return fault;
  }

  /** Installs the layers while a fault can still hit a request, and removes them afterwards. */
  #arrange(): void {
    const isNeeded = [...this.#all].some(({ isOver }) => !isOver);
    for (const [broker, installed] of this.#installations) {
      if (isNeeded && installed.remove === undefined)
        installed.remove = broker.intercept((onward) => this.#layer(broker, installed, onward));
      if (isNeeded || installed.remove === undefined) continue;
      installed.remove();
      delete installed.remove;
    }
  }

  #layer(broker: FaultyBroker, installed: Installation, onward: Dispatch): Dispatch {
    installed.loading ??= import('./faults/faulty-dispatch.ts').then(({ FaultyDispatch: Loaded }) => {
      return new Loaded(broker.services, { all: this.#all, onHit: () => this.#arrange() });
    });
    const { loading } = installed;
    // Registered first, so that `loaded` is set before the requests that wait for it continue.
    void loading.then((loaded) => void (installed.loaded = loaded));
    return (head, connection, isLate) => {
      if (installed.loaded !== undefined) return installed.loaded.dispatch(onward, head, connection, isLate);
      return loading.then((loaded) => loaded.dispatch(onward, head, connection, isLate));
    };
  }
}
