/**
 * `--worst-case`: the broker carries out its internal actions (steps), such as electing a leader,
 * as late as a healthy cluster of Apache Kafka may. No response is invented: the errors follow from
 * the state that the request handlers find. `delays.ts` lists the delays.
 *
 * Most steps are delayed where the broker takes them (`delayed-steps.ts`). New partitions, producer
 * ids and fetched records are late only for the requests of clients (`client-requests.ts`).
 */
import type { BrokerServices } from '../../api/context.ts';
import type { Dispatch } from '../../api/dispatching.ts';
import { FORWARDABLE } from '../../wire/generated/release.ts';
import type { Clock } from '../../world/clock.ts';
import { setAndEvictOldest, truncateToLimitMemory } from '../client-errors.ts';
import { decodeRequestBody } from '../decoding.ts';
import { isRequestOfOtherBroker } from '../faults/fetches.ts';
import { isInterBrokerRequest } from '../inter-broker-request.ts';
import type { MessageResource } from '../faults/message-resources.ts';
import { extractRequestedResources } from '../requests/requested-resources.ts';
import { ClientRequestDelayer } from './client-requests.ts';
import { DelayedSteps } from './delayed-steps.ts';
import { type PendingStep, PendingSteps } from './pending-steps.ts';
import { RaceRegistry } from './races.ts';
import { type DelayName, type DelaySelection, formatDelaySelection } from './selection.ts';

export interface WorstCaseOptions {
  /** Measures the delays. */
  readonly clock: Clock;
  readonly selection: DelaySelection;
  readonly hasZooKeeper: boolean;
}

/** The delays that also affect the broker's own requests. These wait instead of failing. */
const BROKER_WIDE_DELAYS: ReadonlySet<DelayName> = new Set([
  'topics',
  'configs',
  'election',
  'loading',
]);

/**
 * The delays of background work that test functions wait for before they read the broker's state.
 */
const DELAYS_AWAITED_BY_TESTS: ReadonlySet<DelayName> = new Set([
  'topics',
  'configs',
  'loading',
  'markers',
  'high-watermark',
]);

const METADATA_DELAYS: ReadonlySet<DelayName> = new Set(['topics', 'configs', 'leader']);

export class WorstCase {
  /** The selection as a value of `--worst-case`, such as `2,-leader`. */
  readonly option: string;
  readonly delayedSteps: DelayedSteps;
  /** Records the client requests that ran into a delay. */
  readonly races = new RaceRegistry();
  /** Enables the delays. Call it once, when the broker has started. */
  readonly start: () => void;
  readonly #clock: Clock;
  readonly #pendingSteps: PendingSteps;
  readonly #clientRequestDelayer: ClientRequestDelayer;
  /** Set by `createClientDispatch`, before the listeners serve requests. */
  #services: BrokerServices | undefined;
  #suspensionCount = 0;

  constructor({ clock, selection, hasZooKeeper }: WorstCaseOptions) {
    this.option = formatDelaySelection(selection);
    this.#clock = clock;
    this.#pendingSteps = new PendingSteps(
      clock,
      selection,
      () => (this.#services?.image.brokers.size ?? 0) > 1,
    );
    this.delayedSteps = new DelayedSteps(this.#pendingSteps, hasZooKeeper, () => this.#services);
    this.#clientRequestDelayer = new ClientRequestDelayer(
      clock,
      this.#pendingSteps,
      this.delayedSteps,
      this.races,
    );
    this.start = this.#suspendNewDelays();
  }

  isSelected(delay: DelayName): boolean {
    return this.#pendingSteps.isSelected(delay);
  }

  /** Ends all delays. No further one begins until the returned function is called. */
  suspend(): () => void {
    const resume = this.#suspendNewDelays();
    for (const step of this.#pendingSteps.activeSteps) step.end();
    return resume;
  }

  /**
   * Whether a broker of a cluster should wait to answer until its own metadata shows the topics
   * that it has created. If not, the time of their creation is kept for the detection of races.
   */
  shouldWaitToSeeCreatedTopics(createdTopics: readonly string[]): boolean {
    if (this.#suspensionCount > 0 || !this.delayedSteps.shouldDelayTopics(createdTopics)) {
      return true;
    }

    for (const topic of createdTopics) {
      setAndEvictOldest(
        this.races.creationMsByTopic,
        truncateToLimitMemory(topic),
        this.#clock.monotonic(),
      );
    }
    return false;
  }

  #suspendNewDelays(): () => void {
    const resume = this.#pendingSteps.suspend();
    this.#suspensionCount++;
    return () => {
      this.#suspensionCount--;
      resume();
    };
  }

  /**
   * Ends the delays of the metadata, and begins no delay until `work` has ended. Test functions use
   * it, so that clients cannot run into a delay that a test function has caused.
   */
  async withoutMetadataDelays<T>(work: () => Promise<T> | undefined): Promise<T | undefined> {
    const resume = this.#suspendNewDelays();
    for (const step of this.#pendingSteps.activeSteps) {
      if (METADATA_DELAYS.has(step.delay)) step.end();
    }

    try {
      return await work();
    } finally {
      resume();
    }
  }

  /**
   * Starts the countdown of the delays for which test functions wait. The delays are not ended
   * early, so waiting for them hides no race.
   */
  startTimersOfAwaitedDelays(): void {
    for (const step of this.#pendingSteps.activeSteps) {
      if (DELAYS_AWAITED_BY_TESTS.has(step.delay)) step.startDelayCountdown(this);
    }
  }

  async #waitForSteps(steps: readonly PendingStep[]): Promise<void> {
    if (steps.length === 0) return;

    for (const step of steps) step.startDelayCountdown(this);
    await Promise.all(steps.map(({ whenElapsed }) => whenElapsed));
    // Waits for the end of this turn of the event loop, in which the broker takes the delayed
    // steps.
    await new Promise<void>((resolve) => this.#clock.endOfTurn(resolve));
  }

  /**
   * Creates the dispatch for the listeners. Requests of clients get the delays; those of other
   * brokers are not failed by them, but may have to wait.
   */
  createClientDispatch(
    services: BrokerServices,
    buildDispatch: (services: BrokerServices) => Dispatch,
  ): Dispatch {
    this.#services = services;
    const delayedDispatch = this.#clientRequestDelayer.createDispatch(services, buildDispatch);
    const plainDispatch = buildDispatch(services);
    const internalDispatch = this.createInternalDispatch(services, plainDispatch);

    return (header, connection, isDuringShutdown) => {
      if (!isRequestOfOtherBroker(header, connection, services)) {
        return delayedDispatch(header, connection, isDuringShutdown);
      }
      if (
        header.servedApi.name !== 'fetch' ||
        !isInterBrokerRequest(header, decodeRequestBody(header))
      ) {
        return internalDispatch(header, connection, isDuringShutdown);
      }

      // A follower's fetch of a partition that this leader does not know yet waits for the `topics`
      // delay. After an error, the follower would back off, which never ends on a virtual clock.
      const steps = [...this.#pendingSteps.activeSteps].filter(({ delay }) => delay === 'topics');
      const isUnknownPartition = ({ topic = '', partition }: MessageResource): boolean =>
        partition !== undefined && services.image.partition(topic, partition) === undefined;
      const forward = () => plainDispatch(header, connection, isDuringShutdown);
      const mustWait =
        steps.length > 0 && extractRequestedResources(header, services).some(isUnknownPartition);
      return mustWait ? this.#waitForSteps(steps).then(forward) : forward();
    };
  }

  /**
   * Wraps `dispatch` for the broker's own requests. They wait for running delays to end instead of
   * failing, and their metadata changes begin no new delay.
   */
  createInternalDispatch(services: BrokerServices, dispatch: Dispatch): Dispatch {
    return async (header, connection, isDuringShutdown) => {
      const { api, name } = header.servedApi;
      const resources =
        this.#pendingSteps.activeSteps.size === 0
          ? []
          : extractRequestedResources(header, services);

      // Waits for the delays one after another, because the end of one may begin the next.
      for (const delay of BROKER_WIDE_DELAYS) {
        const affectingSteps =
          name === 'listGroups' || name === 'listTransactions'
            ? this.#pendingSteps.activeSteps
            : this.#pendingSteps.findAffectingSteps(resources).keys();
        await this.#waitForSteps([...affectingSteps].filter((step) => step.delay === delay));
      }

      const mayChangeMetadata =
        (FORWARDABLE.has(api.key) && !/^(?:describe|list)/.test(name)) ||
        name === 'findCoordinator';
      const resume = mayChangeMetadata ? this.#suspendNewDelays() : undefined;
      try {
        return await dispatch(header, connection, isDuringShutdown);
      } finally {
        resume?.();
      }
    };
  }
}
