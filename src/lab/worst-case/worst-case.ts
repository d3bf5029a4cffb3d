/**
 * `--worst-case`: the broker takes its steps as late as a healthy cluster of Apache Kafka may. No handler knows of it, and no
 * response is invented: the errors follow from the state that handlers find. `delays.ts` lists the delays.
 *
 * Most steps are delayed where the broker takes them (`delayed-steps.ts`). New partitions, producer ids and fetched records are
 * late only in the services of clients' requests (`client-requests.ts`).
 */
import type { BrokerServices } from '../../api/context.ts';
import type { Dispatch } from '../../api/dispatching.ts';
import { FORWARDABLE } from '../../wire/generated/release.ts';
import type { Clock } from '../../world/clock.ts';
import { keepLatest, keptText } from '../client-errors.ts';
import { requestOf } from '../decoding.ts';
import { isOfBroker, isOtherBroker } from '../faults/fetches.ts';
import type { Part } from '../faults/parts.ts';
import { ClientRequests, partsOf } from './client-requests.ts';
import { DelayedSteps } from './delayed-steps.ts';
import { DELAYS, type DelayName } from './delays.ts';
import { type PendingStep, PendingSteps } from './pending-steps.ts';
import { Races } from './races.ts';

export interface WorstCaseOptions {
  /** Measures the delays. */
  readonly clock: Clock;
  /** Multiplies the length of each delay. */
  readonly scale: number;
  readonly hasZooKeeper: boolean;
}

/** The delays that also affect the broker's own requests. These wait instead of failing. */
const OF_WHOLE_BROKER: ReadonlySet<DelayName> = new Set(['topics', 'configs', 'election', 'loading']);
/** The delays of the work for which `lab/settling.ts` waits. */
const AWAITED: ReadonlySet<DelayName> = new Set(['topics', 'configs', 'loading', 'markers', 'high-watermark']);
const OF_METADATA: ReadonlySet<DelayName> = new Set(['topics', 'configs', 'leader']);

/** The settings that the mode changes, unless the user has set them. */
export function worstCaseSettings(scale: number): ReadonlyMap<string, string> {
  const names = ['group.initial.rebalance.delay.ms', 'group.streams.initial.rebalance.delay.ms'];
  return new Map(names.map((name) => [name, String(Math.round(DELAYS.rebalance.boundMs * scale))]));
}

export class WorstCase {
  readonly steps: DelayedSteps;
  readonly races = new Races();
  /** Call it once, when the broker has started. Nothing is delayed before. */
  readonly start: () => void;
  readonly #clock: Clock;
  readonly #pending: PendingSteps;
  readonly #clients: ClientRequests;
  #suspensions = 0;

  constructor({ clock, scale, hasZooKeeper }: WorstCaseOptions) {
    this.#clock = clock;
    this.#pending = new PendingSteps(clock, scale);
    this.steps = new DelayedSteps(this.#pending, hasZooKeeper);
    this.#clients = new ClientRequests(clock, this.#pending, this.steps, this.races);
    this.start = this.#suspendNewDelays();
  }

  /** Ends all delays. No further one begins until the returned function is called. */
  suspend(): () => void {
    const resume = this.#suspendNewDelays();
    for (const step of this.#pending.all) step.end();
    return resume;
  }

  /** Whether a broker of a cluster waits until it knows the topics that it has created. If not, this is noted for the races. */
  awaitsTopics(confirmed: readonly string[]): boolean {
    if (this.#suspensions > 0) return true;
    for (const topic of confirmed) keepLatest(this.races.creations, keptText(topic), this.#clock.monotonic());
    return false;
  }

  #suspendNewDelays(): () => void {
    const resume = this.#pending.suspend();
    this.#suspensions++;
    return () => {
      this.#suspensions--;
      resume();
    };
  }

  /** Ends the delays of the metadata, and begins none until `work` has ended. Test functions leave no race behind. */
  async withoutMetadataDelays<T>(work: () => Promise<T> | undefined): Promise<T | undefined> {
    const resume = this.#suspendNewDelays();
    for (const step of this.#pending.all) if (OF_METADATA.has(step.delay)) step.end();
    try {
      return await work();
    } finally {
      resume();
    }
  }

  /** Starts the countdown of the delays for which test functions wait. They keep their length, so a wait hides no race. */
  meetAwaited(): void {
    for (const step of this.#pending.all) if (AWAITED.has(step.delay)) step.meet(this);
  }

  async #waitFor(steps: readonly PendingStep[]): Promise<void> {
    if (steps.length === 0) return;
    for (const step of steps) step.meet(this);
    await Promise.all(steps.map(({ whenElapsed: over }) => over));
    // The broker takes the steps in this turn.
    await new Promise<void>((resolve) => this.#clock.endOfTurn(resolve));
  }

  /** The dispatch for the listeners. */
  forClients(services: BrokerServices, dispatchWith: (services: BrokerServices) => Dispatch): Dispatch {
    const late = this.#clients.dispatch(services, dispatchWith);
    const plain = dispatchWith(services);
    const own = this.forOwnRequests(services, plain);
    return (head, connection, isLate) => {
      if (!isOtherBroker(head.clientId, services)) return late(head, connection, isLate);
      if (head.servedApi.name !== 'fetch' || !isOfBroker(head, requestOf(head))) return own(head, connection, isLate);
      // A follower that knows a partition before its leader would back off, which never ends on a virtual clock.
      const steps = [...this.#pending.all].filter(({ delay }) => delay === 'topics');
      const isUnknown = ({ topic = '', partition }: Part): boolean =>
        partition !== undefined && services.image.partition(topic, partition) === undefined;
      const go = () => plain(head, connection, isLate);
      return steps.length > 0 && partsOf(head, services).some(isUnknown) ? this.#waitFor(steps).then(go) : go();
    };
  }

  /** The broker's own requests wait for the delays that they meet, and their changes take effect at once. */
  forOwnRequests(services: BrokerServices, dispatch: Dispatch): Dispatch {
    return async (head, connection, isLate) => {
      const { api, name } = head.servedApi;
      const parts = this.#pending.all.size === 0 ? [] : partsOf(head, services);
      // The end of one delay may begin the next one.
      for (const delay of OF_WHOLE_BROKER) {
        const met = name === 'listGroups' || name === 'listTransactions' ? this.#pending.all : this.#pending.metBy(parts).keys();
        await this.#waitFor([...met].filter((step) => step.delay === delay));
      }
      const isChange = (FORWARDABLE.has(api.key) && !/^(?:describe|list)/.test(name)) || name === 'findCoordinator';
      const resume = isChange ? this.#suspendNewDelays() : undefined;
      try {
        return await dispatch(head, connection, isLate);
      } finally {
        resume?.();
      }
    };
  }
}
