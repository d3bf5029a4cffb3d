/** Applies the delays of `--worst-case` to the requests of clients, but not of followers. */
import type { BrokerServices } from '../../api/context.ts';
import type { Dispatch } from '../../api/dispatching.ts';
import { ControllerUnavailable } from '../../host/metadata/controller.ts';
import type { FetchedData } from '../../partition/fetch-sessions.ts';
import type { FetchOptions, FetchPartitionsFunction } from '../../partition/fetch.ts';
import type { Partition } from '../../partition/partition.ts';
import type { Partitions } from '../../partition/partitions.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Clock } from '../../world/clock.ts';
import { isInterBrokerRequest } from '../inter-broker-request.ts';
import type { MessageResource } from '../faults/message-resources.ts';
import { extractRequestedResources } from '../requests/requested-resources.ts';
import type { DelayedSteps } from './delayed-steps.ts';
import { WILDCARD_DELAY_KEY, type RequestedResource, DELAYS, toMemberDelayKey } from './delays.ts';
import type { PendingStep, PendingSteps } from './pending-steps.ts';
import { type ClientRequest, RaceDetector } from './race-watch.ts';
import type { RaceRegistry } from './races.ts';
import { splitFetchResults } from './separate-partitions.ts';
import { forwardWithOptionalDelays, waitForOptionalDelay } from './slow-requests.ts';
import { StartingConsumers, revealRecords } from './starting-consumers.ts';

const TOPIC_CHANGE_API_PATTERN = /^(?:createTopics|createPartitions|deleteTopics)$/;

interface Fetcher {
  readonly raceDetector: RaceDetector;
  /** The connection's current Fetch request. */
  readonly request: ClientRequest;
  /** The partitions that the last response left out. */
  postponedPartitions: readonly string[];
}

export class ClientRequestDelayer {
  readonly #clock: Clock;
  /** The broker's actions that are being delayed now, by subject, such as a partition. */
  readonly #pendingSteps: PendingSteps;
  /**
   * The hooks through which the broker starts delays. Also used to find the partition that was
   * written last.
   */
  readonly #delayedSteps: DelayedSteps;
  /** Which clients have run into a delay, and what they did next. */
  readonly #races: RaceRegistry;
  readonly #fetchersByConnection = new WeakMap<object, Fetcher>();
  readonly #startingConsumers: StartingConsumers;
  #hasRequestedProducerIds = false;

  constructor(
    clock: Clock,
    pendingSteps: PendingSteps,
    delayedSteps: DelayedSteps,
    races: RaceRegistry,
  ) {
    this.#clock = clock;
    this.#pendingSteps = pendingSteps;
    this.#delayedSteps = delayedSteps;
    this.#races = races;
    this.#startingConsumers = new StartingConsumers(clock, pendingSteps);
  }

  createDispatch(
    services: BrokerServices,
    buildDispatch: (services: BrokerServices) => Dispatch,
  ): Dispatch {
    const plainDispatch = buildDispatch(services);
    const delayedDispatch = buildDispatch({
      ...services,
      partitions: this.#createDelayedPartitions(services.partitions),
      nextProducerId: () => {
        const pendingStep = this.#pendingSteps.find('producer-ids', WILDCARD_DELAY_KEY);
        if (pendingStep === undefined) return services.nextProducerId();

        return Promise.reject(
          new ControllerUnavailable(
            'no producer ids have arrived',
            ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
          ),
        );
      },
    });

    const raceDetector = new RaceDetector(services, this.#clock, this.#pendingSteps, this.#races);
    return (header, connection, isDuringShutdown) => {
      const resources = extractRequestedResources(header, services);
      const [firstResource] = resources;
      if (firstResource === undefined || isInterBrokerRequest(header, firstResource.request)) {
        return plainDispatch(header, connection, isDuringShutdown);
      }

      const request = { header, connection, resources };
      this.#startingConsumers.recordRequest(request);
      this.#beginRequestDelays(firstResource, services);
      if (firstResource.api === 'fetch') {
        this.#fetchersByConnection.set(connection, {
          postponedPartitions: [],
          ...this.#fetchersByConnection.get(connection),
          raceDetector,
          request,
        });
      }

      const runHandler = () => delayedDispatch(header, connection, isDuringShutdown);
      // The `topics` delay makes a change to topics show in the metadata only some time after the
      // response. Skip it when imitating a release with ZooKeeper, whose brokers respond only when
      // their own metadata shows the change.
      if (
        services.olderRelease?.hasZooKeeper === true &&
        TOPIC_CHANGE_API_PATTERN.test(firstResource.api)
      ) {
        return raceDetector.observeRequest(request, () =>
          this.#delayedSteps.withoutTopicsDelay(runHandler),
        );
      }

      const runAfterSteps = () => {
        const holdPromise = this.#meetPendingSteps(request);
        return raceDetector.observeRequest(
          request,
          () => holdPromise?.then(runHandler) ?? runHandler(),
        );
      };
      return forwardWithOptionalDelays(this.#pendingSteps, request, () => {
        const preparation = this.#startingConsumers.prepareRequest(request, services.partitions);
        return preparation?.then(runAfterSteps) ?? runAfterSteps();
      });
    };
  }

  /**
   * Starts the countdown of each delay that affects the request. Returns a promise if the request
   * has to wait.
   */
  #meetPendingSteps({ header, connection, resources }: ClientRequest): Promise<void> | undefined {
    let holdPromise: Promise<void> | undefined;
    for (const step of this.#pendingSteps.findAffectingSteps(resources).keys()) {
      step.startDelayCountdown(connection);
      if (step.delay === 'offsets') {
        holdPromise = step.whenElapsed;
      } else if (header.servedApi.name === 'metadata' && step.isOverdue()) {
        // Ends an overdue delay before Metadata is answered. Its timer may be late, because a
        // process that has waited for a CPU reads its sockets before it runs its timers.
        holdPromise = this.#endStepNow(step);
      }
    }
    return holdPromise;
  }

  #endStepNow(step: PendingStep): Promise<void> {
    step.end();
    return new Promise((resolve) => this.#clock.endOfTurn(resolve));
  }

  /** Begins the delays that a request triggers: `producer-ids` and `offsets`. */
  #beginRequestDelays(resource: RequestedResource, { olderRelease }: BrokerServices): void {
    const { api, request, groupId = '' } = resource;
    const needsFirstProducerIds =
      !this.#hasRequestedProducerIds &&
      !olderRelease?.behaviourFlags.waitsForProducerIds &&
      DELAYS['producer-ids'].getSubject(resource) === WILDCARD_DELAY_KEY;
    if (needsFirstProducerIds) {
      this.#hasRequestedProducerIds = true;
      this.#pendingSteps.beginDelay('producer-ids', 'the broker asked for its first producer ids', [
        WILDCARD_DELAY_KEY,
      ]);
    }

    if (api === 'syncGroup' || (api === 'consumerGroupHeartbeat' && request['memberEpoch'] === 0)) {
      this.#pendingSteps.beginDelay('offsets', `it joined ${groupId}`, [
        toMemberDelayKey(resource),
      ]);
    }
  }

  #createDelayedPartitions(partitions: Partitions): Partitions {
    const hideIfLeaderDelayed = (partition: Partition | undefined): Partition | undefined =>
      partition && this.#pendingSteps.find('leader', partition.name) === undefined
        ? partition
        : undefined;
    const overrides: Pick<Partitions, 'find' | 'findById' | 'fetch'> = {
      find: (topic, index) => hideIfLeaderDelayed(partitions.find(topic, index)),
      findById: (topicId, index) => hideIfLeaderDelayed(partitions.findById(topicId, index)),
      fetch: (options) =>
        partitions.fetch(options, (read) => this.#fetchLate(options, read, partitions)),
    };

    return new Proxy(partitions, {
      get: (_target, name) => {
        const owner = Object.hasOwn(overrides, name) ? overrides : partitions;
        const member: unknown = Reflect.get(owner, name);
        return typeof member === 'function' ? (member.bind(partitions) as unknown) : member;
      },
    });
  }

  async #fetchLate(
    options: FetchOptions,
    read: FetchPartitionsFunction,
    partitions: Partitions,
  ): Promise<readonly FetchedData[]> {
    const request = this.#fetchersByConnection.get(options.connection)?.request;
    if (request === undefined || !this.#pendingSteps.isSelected('fetch')) {
      return this.#fetchSeparately(options, read);
    }

    // Begins the delay only once there are records. If the fetch were delayed on arrival, it would
    // afterwards wait for records as usual, and return the first write alone.
    const results = await read(options);
    if (!results.some(hasRecords)) return results;

    await waitForOptionalDelay(this.#pendingSteps, 'fetch', request);
    await revealRecords(this.#pendingSteps, request.resources, partitions);
    return this.#fetchSeparately({ ...options, maxWaitMs: 0 }, read);
  }

  async #fetchSeparately(
    options: FetchOptions,
    read: FetchPartitionsFunction,
  ): Promise<readonly FetchedData[]> {
    if (!this.#pendingSteps.isSelected('partitions')) return read(options);

    const fetcher = this.#fetchersByConnection.get(options.connection);
    // A fetch with minBytes above 1 is not split, because a response with fewer than minBytes would
    // have to wait.
    if (fetcher === undefined || options.partitions.length < 2 || options.minBytes > 1) {
      return read(options);
    }

    const immediateOptions = { ...options, maxWaitMs: 0 };
    const event = 'several partitions had records';
    let results = await read(immediateOptions);
    if (!results.some(hasRecords)) {
      results = await read(options);
      if (!results.some(hasRecords)) return results;
      // Waits for further writes, and reads again. Otherwise a consumer that keeps up would still
      // get the records in the order of their writes.
      await this.#pendingSteps.beginDelay('partitions', event, [])?.whenElapsed;
      results = await read(immediateOptions);
    }

    const split = splitFetchResults(results, fetcher.postponedPartitions, ({ partition }) => {
      const partitionOrError = options.findPartition(partition);
      return typeof partitionOrError === 'number'
        ? 0
        : this.#delayedSteps.getLatestWriteSequence(partitionOrError);
    });
    fetcher.postponedPartitions = split.postponedPartitions;

    const postponedResult = results.find((result, index) => result !== split.results[index]);
    const sentResult = split.results.find(hasRecords);
    if (postponedResult !== undefined && sentResult !== undefined) {
      fetcher.raceDetector.recordSplitFetch(
        fetcher.request,
        toResource(sentResult),
        toResource(postponedResult),
      );
    }

    return split.results;
  }
}

const toResource = ({ partition: { topic, index } }: FetchedData): MessageResource => ({
  topic,
  partition: index,
});

const hasRecords = ({ sizeInBytes }: FetchedData): boolean => sizeInBytes > 0;
