/**
 * Observes client requests, so that `judge.ts` can find harm to clients, such as lost writes or
 * skipped records. It sees each response as the client gets it. Under load, it examines only
 * samples of the successful Produce, Fetch and OffsetCommit requests.
 *
 * Observations are kept in periods, and a reset or clear ends a period. A single broker judges that
 * period at once. A broker of a cluster keeps its observations, up to a limit, because the other
 * brokers' observations are missing.
 */
import type { BrokerServices } from '../../api/context.ts';
import type { Dispatch, MutableConnection, ResponseChunks } from '../../api/dispatching.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import { getResponseIfHasError, type ParsedRequestHeader } from '../../wire/header.ts';
import { UnreportedError } from '../../wire/protocol-violation.ts';
import type { Clock } from '../../world/clock.ts';
import type { RunningBroker } from '../broker-access.ts';
import { isRequestOfOtherBroker } from '../faults/fetches.ts';
import { AS_OUTERMOST_LAYER } from '../interception.ts';
import { createRequestAnnotations, deleteRequestAnnotations } from '../requests/request-notes.ts';
import { type HarmFindings, mergeHarmFindings } from './harm.ts';
import { judgeHarms } from './judge.ts';
import type { HarmObservations, ObservedPeriod } from './observations.ts';
import { ObservedRequest, type TrackerContext } from './observed-request.ts';
import { PeriodTracker } from './period-tracker.ts';
import { listRefusals } from './refusals.ts';
import { ReleaseObstacleTracker } from './release-obstacles.ts';
import { TrafficSampler } from './traffic-sampler.ts';

const MAX_OBSERVATIONS_PER_PERIOD = 10_000;
const MAX_ARCHIVED_OBSERVATIONS = 20_000;
const MAX_FAILED_TESTS_PER_PERIOD = 100;
const NO_FINDINGS: HarmFindings = { harms: [], gaps: [] };

const OVERFLOW_GAP =
  'there were too many clients, partitions or errors to check all of them for harm';

/**
 * After a request of these APIs, a consumer may fetch from new partitions, so sampling starts
 * afresh.
 */
const CONSUMER_START_APIS: ReadonlySet<string> = new Set([
  'syncGroup',
  'offsetFetch',
  'listOffsets',
]);

type SampledApi = 'produce' | 'fetch' | 'offsetCommit';

interface ObservedConnection {
  readonly connection: MutableConnection;
  readonly firstRequestAtMs: number;
  readonly samplerByApi: Readonly<Record<SampledApi, TrafficSampler>>;
}

const isSampledApi = (api: string): api is SampledApi =>
  api === 'produce' || api === 'fetch' || api === 'offsetCommit';

/** Keyed by a node's `loggers`, because that service stays the same when the node restarts. */
const observerByLoggers = new WeakMap<object, HarmObserver>();

/** Returns the one observer of this node. Call it again after each restart. */
export function observeHarms(runningBroker: RunningBroker): HarmObserver {
  const observer = observerByLoggers.getOrInsertComputed(
    runningBroker.services.loggers,
    () => new HarmObserver(runningBroker),
  );
  observer.followRestart(runningBroker);
  return observer;
}

export const findHarmObserver = ({ services }: RunningBroker): HarmObserver | undefined =>
  observerByLoggers.get(services.loggers);

export class HarmObserver implements TrackerContext {
  /**
   * Counts the examined requests and closed connections. A change tells callers that there may be
   * new observations.
   */
  requestCount = 0;
  #runningBroker: RunningBroker;
  readonly #clock: Clock;
  #latestAtMs = 0;
  #period: PeriodTracker;
  #obstacles = new ReleaseObstacleTracker();
  /** The periods that have ended. Those since `#resetAtMs` belong to the current test. */
  #archive: { readonly period: ObservedPeriod; readonly observationCount: number }[] = [];
  #earlierFindings = NO_FINDINGS;
  readonly #startedAtMs: number;
  #completeFromAtMs = 0;
  #resetAtMs = 0;
  #overflowAtMs = -1;
  readonly #connections = new WeakMap<object, ObservedConnection>();
  readonly #observedFailures = new WeakSet<object>();
  #samplingEpoch = 0;

  constructor(runningBroker: RunningBroker) {
    const { clock } = runningBroker.services;
    this.#runningBroker = runningBroker;
    this.#clock = clock.steady;
    this.#startedAtMs = this.readMonotonicMs();
    this.#period = new PeriodTracker(this);
    this.#attach();
  }

  get services(): BrokerServices {
    return this.#runningBroker.services;
  }

  get isInCluster(): boolean {
    return this.services.image.brokers.size > 1;
  }

  get hasLateRemoteMarkers(): boolean {
    return this.isInCluster && this.#runningBroker.worstCase?.isSelected('markers') === true;
  }

  readMonotonicMs(): number {
    // Each reading is later than the one before, so that events keep their order when a virtual
    // clock stands still.
    this.#latestAtMs = Math.max(this.#latestAtMs + 0.0001, this.#clock.monotonic());
    return this.#latestAtMs;
  }

  followRestart(runningBroker: RunningBroker): void {
    if (runningBroker.services === this.services) return;

    this.#period.members.recordRestart();
    this.#addFindings({ harms: listRefusals(this.#runningBroker), gaps: [] });
    this.#runningBroker = runningBroker;
    this.#attach();
  }

  #attach(): void {
    const { intercept, clientErrors, services, worstCase } = this.#runningBroker;
    if (worstCase !== undefined) {
      worstCase.races.listHarms = () => judgeHarms([this.collectTest(0)]).harms;
    }

    intercept((next, hasInnerLayers) => {
      // Requests are sampled only without faults and `--worst-case`, because these can annotate
      // only the requests that are examined.
      const maySkip = !hasInnerLayers && worstCase === undefined;
      return (header, connection, isDuringShutdown) => {
        if (isDuringShutdown === true || (maySkip && this.#trySkip(header, connection))) {
          return next(header, connection, isDuringShutdown);
        }
        if (isClientRequest(header, connection, services)) {
          return this.#observe(next, header, connection);
        }

        if (!isServedVersion(header)) this.#obstacles.recordRefusedVersion(header);
        return next(header, connection, isDuringShutdown);
      };
    }, AS_OUTERMOST_LAYER);
    clientErrors.onErrorResponse = (header, peer, response) =>
      this.#observeSkippedFailure(header, peer, response);

    // Records writes with a hook on the partitions, which also sees the records that test functions
    // append.
    services.partitions.trafficHooks.onClientAppend = (partition, records, result, clientId) =>
      this.#period.writes.recordAppend(partition, records, result, clientId);

    clientErrors.onBeforeClear = () => {
      const period = this.#collectForRun();
      this.#resetAtMs = this.readMonotonicMs();
      this.#endPeriod(period, new PeriodTracker(this));
      this.#obstacles = new ReleaseObstacleTracker();
    };
  }

  #trySkip({ servedApi: { name } }: ParsedRequestHeader, connection: MutableConnection): boolean {
    // In a cluster, no OffsetCommit is skipped, because it may be the retry of a commit that
    // another broker has refused.
    if (name === 'offsetCommit' && this.isInCluster) return false;

    return (
      isSampledApi(name) &&
      this.#connections.get(connection)?.samplerByApi[name].trySkip(this.#samplingEpoch) === true
    );
  }

  #observeSkippedFailure(header: ParsedRequestHeader, peer: object, response: object): void {
    const observedConnection = this.#connections.get(peer);
    if (observedConnection === undefined || !isSampledApi(header.servedApi.name)) return;

    const { connection, firstRequestAtMs } = observedConnection;
    if (!isClientRequest(header, connection, this.services)) return;

    this.#samplingEpoch++;
    if (this.#observedFailures.has(response)) return;

    this.requestCount++;
    const request = new ObservedRequest(header, connection, {}, this.readMonotonicMs());
    request.failedResponse = response;
    request.isSample = true;
    ignoreInvalidBytes(() => this.#period.observe(request, firstRequestAtMs < this.#resetAtMs)());
  }

  #observe(
    next: Dispatch,
    header: ParsedRequestHeader,
    connection: MutableConnection,
  ): ReturnType<Dispatch> {
    this.requestCount++;
    if (this.#period.observationCount > MAX_OBSERVATIONS_PER_PERIOD) {
      this.#overflowAtMs = this.readMonotonicMs();
      this.#endPeriod(this.#period.collectSettled(), new PeriodTracker(this, this.#period));
    }

    const period = this.#period;
    const annotations = createRequestAnnotations(connection, header.correlationId);
    const request = new ObservedRequest(header, connection, annotations, this.readMonotonicMs());
    const { firstRequestAtMs, samplerByApi } = this.#registerConnection(request);
    if (isSampledApi(request.api)) {
      samplerByApi[request.api].recordSample(this.#samplingEpoch, request.monotonicMs);
      request.isSample = samplerByApi[request.api].isSkipping;
    }

    const { services } = this;
    if (services.olderRelease !== undefined) {
      ignoreInvalidBytes(() => this.#obstacles.recordRequest(header, services));
    }

    const wasConnectedBeforeReset = firstRequestAtMs < this.#resetAtMs;
    const onResponse = ignoreInvalidBytes(() => period.observe(request, wasConnectedBeforeReset));

    const handleResponse = (
      responseChunks: ResponseChunks,
      failedResponse = responseChunks && getResponseIfHasError(responseChunks),
    ): ResponseChunks => {
      request.responseChunks = responseChunks;
      request.failedResponse = failedResponse;
      if (failedResponse !== undefined) this.#observedFailures.add(failedResponse);
      if (CONSUMER_START_APIS.has(request.api)) this.#samplingEpoch++;

      deleteRequestAnnotations(connection, header.correlationId);
      // Ignores the response on a closed connection: the client does not get it, and the request's
      // memory may have been reused.
      if (onResponse !== undefined && !connection.closed) ignoreInvalidBytes(onResponse);
      return responseChunks;
    };
    const handleError = (error: unknown): never => {
      // A failed Produce request with acks=0 throws this error, with the response that is not sent.
      if (error instanceof UnreportedError) handleResponse(undefined, error.response);
      throw error;
    };

    try {
      const response = next(header, connection, false);
      if (annotations.faults !== undefined || annotations.race !== undefined) {
        ignoreInvalidBytes(() => period.recordHeldRequest(request));
      }
      return response instanceof Promise
        ? response.then(handleResponse, handleError)
        : handleResponse(response);
    } catch (error) {
      return handleError(error);
    }
  }

  #registerConnection({ connection, monotonicMs }: ObservedRequest): ObservedConnection {
    return this.#connections.getOrInsertComputed(connection, () => {
      connection.onClosed(this.#recordClosedConnection.bind(this, connection));
      return {
        connection,
        firstRequestAtMs: monotonicMs,
        samplerByApi: {
          produce: new TrafficSampler(),
          fetch: new TrafficSampler(),
          offsetCommit: new TrafficSampler(),
        },
      };
    });
  }

  #recordClosedConnection(connection: MutableConnection): void {
    this.requestCount++;
    this.#period.members.recordClosedConnection(connection);
  }

  #endPeriod(period: ObservedPeriod, nextTracker: PeriodTracker): void {
    if (this.#period.writes.hasOmittedWrites) {
      this.#addFindings({ harms: [], gaps: [OVERFLOW_GAP] });
    }
    this.#archive.push({
      period,
      observationCount: 1 + this.#period.observationCount + period.harms.length,
    });
    this.#period = nextTracker;
    this.#samplingEpoch++;

    let observationCount = this.#archive.reduce((sum, entry) => sum + entry.observationCount, 0);
    this.#archive = this.#archive.filter((entry) => {
      const isNeeded = this.isInCluster || entry.period.endAtMs > this.#resetAtMs;
      if (isNeeded && observationCount <= MAX_ARCHIVED_OBSERVATIONS) return true;

      observationCount -= entry.observationCount;
      this.#retirePeriod(entry.period);
      return false;
    });
  }

  #retirePeriod(period: ObservedPeriod): void {
    if (this.isInCluster) {
      this.#completeFromAtMs = period.endAtMs;
      this.#addFindings({ harms: period.harms, gaps: [...period.gaps, OVERFLOW_GAP] });
    } else {
      this.#addFindings(judgeHarms([this.#toObservations([period], NO_FINDINGS, 0)]));
    }
  }

  #addFindings(findings: HarmFindings): void {
    this.#earlierFindings = mergeHarmFindings([this.#earlierFindings, findings]);
  }

  #collect(): ObservedPeriod {
    return { ...this.#period.collect(), releaseObstacles: this.#obstacles.collect() };
  }

  #collectForRun(): ObservedPeriod {
    const period = this.#collect();
    return {
      ...period,
      failedTests: [...this.#period.failedTests],
      harms: [...period.harms, ...listRefusals(this.#runningBroker)],
    };
  }

  /** Records that a test has failed and ends at this moment, although its clients may go on. */
  recordFailedTest(startTimeMs: number): void {
    const { failedTests } = this.#period;
    if (failedTests.length >= MAX_FAILED_TESTS_PER_PERIOD) return;

    const endTimeMs = this.services.clock.now();
    failedTests.push({ startTimeMs, endTimeMs, endAtMs: this.readMonotonicMs() });
  }

  /** Returns all observations since the broker started, as if the run ended at this moment. */
  collectRun(): HarmObservations {
    const periods = [...this.#archive.map(({ period }) => period), this.#collectForRun()];
    const { harms, gaps } = this.#earlierFindings;
    return this.#toObservations(periods, { harms, gaps: [...gaps, ...this.#listGapsSince(0)] }, 0);
  }

  /**
   * Returns the observations since the latest reset or clear. Refusals, such as denials by ACLs,
   * are left out, because a failure report lists them anyway.
   */
  collectTest(sinceMs: number): HarmObservations {
    const periods = this.#archive
      .map(({ period }) => period)
      .filter(({ endAtMs }) => endAtMs > this.#resetAtMs);
    const findings = { harms: [], gaps: this.#listGapsSince(this.#resetAtMs) };
    return this.#toObservations([...periods, this.#collect()], findings, sinceMs);
  }

  #listGapsSince(monotonicMs: number): readonly string[] {
    return this.#overflowAtMs >= monotonicMs || this.#period.writes.hasOmittedWrites
      ? [OVERFLOW_GAP]
      : [];
  }

  #toObservations(
    periods: readonly ObservedPeriod[],
    earlierFindings: HarmFindings,
    sinceMs: number,
  ): HarmObservations {
    const { nodeId, image } = this.services;
    return {
      nodeId,
      brokerIds: [...image.brokers.keys()],
      worstCase: this.#runningBroker.worstCase?.option,
      sinceMs,
      startedAtMs: this.#startedAtMs,
      completeFromAtMs: this.#completeFromAtMs,
      periods,
      earlierFindings,
    };
  }
}

const isServedVersion = ({ servedApi, apiVersion }: ParsedRequestHeader): boolean =>
  apiVersion >= servedApi.minVersion && apiVersion <= servedApi.maxVersion;

const isClientRequest = (
  header: ParsedRequestHeader,
  connection: MutableConnection,
  services: BrokerServices,
): boolean => isServedVersion(header) && !isRequestOfOtherBroker(header, connection, services);

/**
 * Ignores a request that cannot be decoded. The broker has its own reaction to invalid bytes, which
 * the observer must not change.
 */
function ignoreInvalidBytes<T>(observe: () => T): T | undefined {
  try {
    return observe();
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}
