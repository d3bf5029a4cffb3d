/** Lets the requests of clients meet the delays. Followers get the plain services. */
import type { BrokerServices } from '../../api/context.ts';
import type { ResponseChunks, Dispatch } from '../../api/dispatching.ts';
import { ControllerUnavailable } from '../../host/metadata/controller.ts';
import type { FetchedData } from '../../partition/fetch-sessions.ts';
import type { FetchOptions, ReadPartitions } from '../../partition/fetch.ts';
import type { Partition } from '../../partition/partition.ts';
import type { Partitions } from '../../partition/partitions.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { PLACES } from '../../wire/generated/places.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import type { Clock } from '../../world/clock.ts';
import { requestOf } from '../decoding.ts';
import { fetchedBy, isOfBroker } from '../faults/fetches.ts';
import { type Part, sift } from '../faults/parts.ts';
import type { DelayedSteps } from './delayed-steps.ts';
import { ALL, type Asked, DELAYS, ofMember } from './delays.ts';
import type { PendingStep, PendingSteps } from './pending-steps.ts';
import { type ClientRequest, RaceWatch } from './race-watch.ts';
import type { Races } from './races.ts';
import { separated } from './separate-partitions.ts';

interface Fetcher {
  readonly watch: RaceWatch;
  /** The current Fetch request. */
  readonly request: ClientRequest;
  /** The partitions that the last response left out. */
  postponed: readonly string[];
}

export class ClientRequests {
  readonly #clock: Clock;
  readonly #pending: PendingSteps;
  readonly #steps: DelayedSteps;
  readonly #races: Races;
  /** By connection. */
  readonly #fetchers = new WeakMap<object, Fetcher>();
  #hasProducerIds = false;

  constructor(clock: Clock, pending: PendingSteps, steps: DelayedSteps, races: Races) {
    this.#clock = clock;
    this.#pending = pending;
    this.#steps = steps;
    this.#races = races;
  }

  dispatch(services: BrokerServices, dispatchWith: (services: BrokerServices) => Dispatch): Dispatch {
    const plain = dispatchWith(services);
    const late = dispatchWith({
      ...services,
      partitions: this.#latePartitions(services.partitions),
      nextProducerId: () =>
        this.#pending.find('producer-ids', ALL) === undefined
          ? services.nextProducerId()
          : Promise.reject(new ControllerUnavailable('no producer ids have arrived', ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)),
    });
    const watch = new RaceWatch(services, this.#clock, this.#pending, this.#races);
    return (head, connection, isLate) => {
      const parts = partsOf(head, services);
      const [first] = parts;
      if (first === undefined || isOfBroker(head, first.request)) return plain(head, connection, isLate);
      const request = { head, connection, parts };
      this.#beginDelaysOf(first, services);
      if (first.api === 'fetch')
        this.#fetchers.set(connection, { postponed: [], ...this.#fetchers.get(connection), watch, request });
      let held: Promise<void> | undefined;
      for (const step of this.#pending.metBy(parts).keys()) {
        step.meet(connection);
        if (step.delay === 'offsets') held = step.whenElapsed;
        // A process that has waited for a CPU reads its sockets before it runs its timers.
        else if (first.api === 'metadata' && step.isOverdue()) held = this.#takeNow(step);
      }
      const go = (): ResponseChunks | Promise<ResponseChunks> => late(head, connection, isLate);
      return watch.around(request, () => held?.then(go) ?? go());
    };
  }

  #takeNow(step: PendingStep): Promise<void> {
    step.end();
    return new Promise((resolve) => this.#clock.endOfTurn(resolve));
  }

  /** Some delays begin with a request. */
  #beginDelaysOf(asked: Asked, { olderRelease }: BrokerServices): void {
    const { api, request, groupId = '' } = asked;
    if (
      !this.#hasProducerIds &&
      !olderRelease?.behaviour.waitsForProducerIds &&
      DELAYS['producer-ids'].subjectOf(asked) === ALL
    ) {
      this.#hasProducerIds = true;
      this.#pending.begin('producer-ids', 'the broker asked for its first producer ids', [ALL]);
    }
    if (api === 'syncGroup' || (api === 'consumerGroupHeartbeat' && request['memberEpoch'] === 0))
      this.#pending.begin('offsets', `it joined ${groupId}`, [ofMember(asked)]);
  }

  #latePartitions(partitions: Partitions): Partitions {
    const ifTaken = (partition: Partition | undefined): Partition | undefined =>
      partition && this.#pending.find('leader', partition.name) === undefined ? partition : undefined;
    const late: Pick<Partitions, 'find' | 'findById' | 'fetch'> = {
      find: (topic, index) => ifTaken(partitions.find(topic, index)),
      findById: (topicId, index) => ifTaken(partitions.findById(topicId, index)),
      fetch: (options) => partitions.fetch(options, (read) => this.#fetchSeparately(options, read)),
    };
    return new Proxy(partitions, {
      get: (_target, name) => {
        const member: unknown = Reflect.get(Object.hasOwn(late, name) ? late : partitions, name);
        return typeof member === 'function' ? (member.bind(partitions) as unknown) : member;
      },
    });
  }

  async #fetchSeparately(options: FetchOptions, read: ReadPartitions): Promise<readonly FetchedData[]> {
    const fetcher = this.#fetchers.get(options.connection);
    // A response with fewer than minBytes has to wait.
    if (fetcher === undefined || options.partitions.length < 2 || options.minBytes > 1) return read(options);
    const now = { ...options, maxWaitMs: 0 };
    const event = 'several partitions had records';
    let results = await read(now);
    if (!results.some(hasRecords)) {
      results = await read(options);
      if (!results.some(hasRecords)) return results;
      // A consumer that keeps up would still get the records in the order of their writes.
      await this.#pending.begin('partitions', event, [])?.whenElapsed;
      results = await read(now);
    }
    const split = separated(results, fetcher.postponed, ({ partition }) => {
      const found = options.findPartition(partition);
      return typeof found === 'number' ? 0 : this.#steps.latestWriteOf(found);
    });
    fetcher.postponed = split.postponed;
    const left = results.find((result, index) => result !== split.results[index]);
    const sent = split.results.find(hasRecords);
    if (left !== undefined && sent !== undefined) fetcher.watch.separated(fetcher.request, partOf(sent), partOf(left));
    return split.results;
  }
}

const partOf = ({ partition: { topic, index } }: FetchedData): Part => ({ topic, partition: index });
const hasRecords = ({ sizeInBytes }: FetchedData): boolean => sizeInBytes > 0;

/** Empty for a version that the broker does not serve. */
export function partsOf(head: ParsedRequestHeader, services: BrokerServices): readonly Asked[] {
  const { servedApi, apiVersion: version, clientId } = head;
  if (version < servedApi.minVersion || version > servedApi.maxVersion) return [];
  const api = servedApi.name;
  const request = api === 'fetch' ? fetchedBy(requestOf(head), services) : requestOf(head);
  const parts: Asked[] = [];
  sift(request, PLACES[api].request, { version, names: services.image }, (part) => {
    parts.push({ ...part, api, request, clientId });
    return true;
  });
  return parts;
}
