/**
 * Observes the client requests of one period, which usually lasts from one reset to the next.
 * Passes each request to the trackers of writes, members, fetches and errors.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { READ_COMMITTED } from '../../wire/special-values.ts';
import { setAndEvictOldest } from '../client-errors.ts';
import { listEndLookupPartitions } from '../requests/consumer-positions.ts';
import {
  describeAction,
  extractRequestedResources,
  truncateResourceNames,
} from '../requests/requested-resources.ts';
import { LATE_MARKERS_ADVICE } from '../worst-case/cluster-advice.ts';
import { ErrorTracker } from './error-tracker.ts';
import { FetchTracker } from './fetch-tracker.ts';
import { createHarm, formatClient, type Harm } from './harm.ts';
import { MemberTracker } from './member-tracker.ts';
import type { FailedTest, ObservedPeriod } from './observations.ts';
import type { ObservedRequest, ResponseListener, TrackerContext } from './observed-request.ts';
import { ThrottleTracker } from './throttle-tracker.ts';
import { canStillBeStored, WriteTracker } from './write-tracker.ts';

/** The longest time that a client is assumed to wait before a retry. */
const MAX_BACKOFF_MS = 30_000;
/**
 * The delays of `--worst-case` whose late responses are not reported as a possible harm. The checks
 * of the consumer's start show whether they have done harm.
 */
const MEMBER_DELAYS: ReadonlySet<string> = new Set(['rebalance', 'offsets']);

export class PeriodTracker {
  readonly writes: WriteTracker;
  readonly members: MemberTracker;
  readonly failedTests: FailedTest[] = [];
  readonly #fetches: FetchTracker;
  readonly #errors: ErrorTracker;
  readonly #throttles: ThrottleTracker;
  readonly #harmByKey = new Map<string, Harm>();
  readonly #context: TrackerContext;
  readonly #startAtMs: number;

  /**
   * `previousTracker` is set if the period begins without a reset. Its fetching connections are
   * then taken over, so that they are not mistaken for new consumers.
   */
  constructor(context: TrackerContext, previousTracker?: PeriodTracker) {
    this.#context = context;
    this.#startAtMs = context.readMonotonicMs();
    this.writes = new WriteTracker(context);
    this.members = new MemberTracker(context);
    this.#fetches = new FetchTracker(
      context,
      this.writes,
      previousTracker && previousTracker.#fetches,
    );
    this.#errors = new ErrorTracker(context);
    this.#throttles = new ThrottleTracker(context);
  }

  get observationCount(): number {
    return (
      this.writes.observationCount +
      this.members.observationCount +
      this.#fetches.observationCount +
      this.#errors.observationCount +
      this.#throttles.observationCount
    );
  }

  observe(request: ObservedRequest, wasConnectedBeforeReset: boolean): ResponseListener {
    const { api, annotations } = request;
    const retriedErrors = this.#errors.recordAttempt(request);
    const onResponse =
      api === 'fetch' ? this.#fetches.observeFetch(request) : this.members.observe(request);
    if (api === 'metadata') this.writes.recordMetadataRequest(request);
    if (api === 'deleteTopics') this.#errors.recordDeletion(request);

    return () => {
      onResponse?.();
      if (api === 'listOffsets') this.#fetches.recordListOffsets(request);
      if (annotations.race !== undefined) this.#recordDelayedResponse(request);
      else if (api === 'listOffsets') this.#recordMissingMarkers(request);
      if (this.#context.services.quotas.hasAnyQuota) this.#throttles.recordResponse(request);

      const hasFailed = request.failedResponse !== undefined;
      if (hasFailed) this.#errors.recordErrors(request, retriedErrors, wasConnectedBeforeReset);
      if (hasFailed && api === 'produce') this.writes.recordUnstoredBatches(request);
    };
  }

  /**
   * Records a request at once when a fault or a delay hits it, because it may never get a response.
   */
  recordHeldRequest(request: ObservedRequest): void {
    const mayBeDropped = request.api === 'produce' && request.annotations.faults !== undefined;
    if (mayBeDropped) this.writes.recordUnstoredBatches(request);
    this.#recordDelayedResponse(request);
  }

  #recordDelayedResponse(request: ObservedRequest): void {
    const { api, clientId, header } = request;
    const { race } = request.annotations;
    if (race === undefined || race.error !== undefined || MEMBER_DELAYS.has(race.delay)) return;
    // A stale Fetch or ApiVersions response does no harm, because clients repeat these requests by
    // themselves.
    if (race.isStale === true && (api === 'fetch' || api === 'apiVersions')) return;
    if (request.isDelayRecorded) return;
    request.isDelayRecorded = true;

    const { services } = this.#context;
    const names = truncateResourceNames(
      race.resource ?? extractRequestedResources(header, services)[0] ?? {},
    );
    this.#countHarm(
      createHarm(
        { ...names, clientId, timeMs: services.clock.now() },
        {
          kind: 'delayed-response',
          isCertain: false,
          api: header.servedApi.api.name,
          delays: [race.delay],
          cause:
            race.cause ??
            `${formatClient(clientId)} ${describeAction(header, names)}, and had to wait`,
          evidence:
            race.isStale === true
              ? 'The application may have used this response'
              : 'The application may rely on the timing of this response',
          remedy: race.remedy,
        },
      ),
    );
  }

  /**
   * Records a possible harm if a read_committed client gets an end offset before an open
   * transaction. The harm is not certain, because only the coordinator knows whether the
   * transaction has ended and only its markers are late.
   */
  #recordMissingMarkers(request: ObservedRequest): void {
    const { services, hasLateRemoteMarkers } = this.#context;
    if (!hasLateRemoteMarkers || request.body['isolationLevel'] !== READ_COMMITTED) return;

    const { header, clientId } = request;
    const endPartitionNames = listEndLookupPartitions(request.body);
    for (const resource of extractRequestedResources(header, services)) {
      const partition = services.partitions.find(resource.topic ?? '', resource.partition ?? -1);
      if (partition?.isLeader !== true || partition.unavailabilityError !== ErrorCode.NONE) {
        continue;
      }
      if (partition.log.lastStableOffset >= partition.highWatermark) continue;
      if (!endPartitionNames.has(partition.name)) continue;

      this.#countHarm(
        createHarm(
          { topic: partition.topic, clientId, timeMs: services.clock.now() },
          {
            kind: 'delayed-response',
            isCertain: false,
            api: header.servedApi.api.name,
            delays: ['markers'],
            cause: `${formatClient(clientId)} ${describeAction(header, resource)}, and got the end before a transaction`,
            evidence: 'The transaction was still open, or its markers had not arrived',
            remedy: LATE_MARKERS_ADVICE,
          },
        ),
      );
    }
  }

  #countHarm(harm: Harm): void {
    const key = JSON.stringify([harm.delays, harm.api, harm.clientIds, harm.topics, harm.groups]);
    const count = (this.#harmByKey.get(key)?.count ?? 0) + 1;
    setAndEvictOldest(this.#harmByKey, key, { ...harm, count });
  }

  /**
   * Whether the topic is known to have no records. False if this broker cannot read one of its
   * partitions.
   */
  #isTopicEmpty(topic: string): boolean {
    const { image, partitions } = this.#context.services;
    return [...(image.topicsByName.get(topic)?.partitions.keys() ?? [])].every((index) => {
      const partition = partitions.find(topic, index);
      return (
        partition?.unavailabilityError === ErrorCode.NONE &&
        partition.log.logEndOffset === partition.log.logStartOffset
      );
    });
  }

  /** Returns a copy of the observations, which later requests do not change. */
  collect(): ObservedPeriod {
    const memberObservations = this.members.collect();
    const errorObservations = this.#errors.collect();
    const topics = new Set([
      ...memberObservations.members.flatMap(
        (member) => member.assignedTopics ?? member.subscribedTopics,
      ),
      ...errorObservations.lastErrors.flatMap(({ topic }) => topic ?? []),
    ]);

    const period: ObservedPeriod = {
      ...this.writes.collect(),
      ...memberObservations,
      ...this.#fetches.collect(),
      ...errorObservations,
      emptyTopics: [...topics].filter((topic) => this.#isTopicEmpty(topic)),
      harms: [...this.#harmByKey.values(), ...this.#throttles.collect()],
      startAtMs: this.#startAtMs,
      endAtMs: this.#context.readMonotonicMs(),
    };
    return JSON.parse(JSON.stringify(period)) as ObservedPeriod;
  }

  /**
   * Like `collect`, for a period that ends within a test. Leaves out recent errors and unstored
   * writes, which clients may still retry.
   */
  collectSettled(): ObservedPeriod {
    const period = this.collect();
    const settledAtMs = period.endAtMs - MAX_BACKOFF_MS;
    const settledTimeMs = this.#context.services.clock.now() - MAX_BACKOFF_MS;
    return {
      ...period,
      members: period.members.map((member) => ({
        ...member,
        isOutcomeUnknown: member.leftAtMs === undefined,
      })),
      lastErrors: period.lastErrors.filter(({ monotonicMs }) => monotonicMs < settledAtMs),
      unstoredWrites: period.unstoredWrites.filter(
        (write) => !canStillBeStored(write) || write.timeMs < settledTimeMs,
      ),
    };
  }
}
