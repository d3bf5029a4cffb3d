/**
 * The metrics at `/metrics`. Counters start at the first scrape. Gauges show the current state of
 * the broker.
 *
 * Nothing is counted on a broker that nobody scrapes: the first scrape installs the middleware that
 * counts requests (`request-times.ts`), and the callbacks that count records (`traffic.ts`).
 */
import type { ConnectionInfo, BrokerServices } from '../api/context.ts';
import type { DispatchMiddleware } from '../api/dispatching.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Clock } from '../world/clock.ts';
import type { ProcessMetrics } from '../world/vitals.ts';
import { runInTimeSlices, ClockTimeSlicer } from '../world/slices.ts';
import { ClusterChangeCounters, writeClusterMetrics } from './cluster-metrics.ts';
import {
  CONTENT_TYPES,
  MetricsExposition,
  negotiateFormat,
  formatLabels,
  type ScrapeResult,
} from './exposition.ts';
import {
  CONNECTION_METRICS,
  DIRECTORY_METRICS,
  GROUP_METRICS,
  EVENT_LOOP_METRICS,
  PROCESS_METRICS,
} from './names.ts';
import { writePartitionMetrics } from './partition-metrics.ts';
import { RequestTimes } from './request-times.ts';
import type { ClientInstances } from './telemetry/client-instances.ts';
import { TopicTrafficCounters } from './traffic.ts';

/** The parts of a broker and its process that metrics are read from. */
export interface MetricsSource {
  /**
   * The parts of the running broker. Call this function each time, because a restart replaces them.
   */
  getRunningBroker(): MonitoredBroker;
  readonly clock: Clock;
  /** Measurements of the process, which may contain more than this broker. */
  readProcessStats(): Promise<ProcessMetrics>;
}

export interface MonitoredBroker {
  readonly services: BrokerServices;
  readonly listeners: readonly {
    readonly name: string;
    readonly host: string;
    readonly port: number;
  }[];
  readonly telemetry: Telemetry;
  /** Passes the requests of clients through `middleware`, until the returned function is called. */
  intercept(middleware: DispatchMiddleware): () => void;
  listConnections(): Iterable<ConnectionInfo>;
}

/** The metrics that clients push about themselves. */
export interface Telemetry {
  /**
   * Called with each scrape. For a few minutes afterwards, ApiVersions offers the telemetry APIs to
   * clients.
   */
  onScrape(): void;
  /**
   * The clients that push metrics. Undefined until a client has requested its telemetry
   * subscription.
   */
  readonly instances: Promise<ClientInstances> | undefined;
}

export class Metrics {
  readonly #source: MetricsSource;
  readonly #traffic = new TopicTrafficCounters();
  readonly #changeCounters = new ClusterChangeCounters();
  readonly #requestTimes: RequestTimes;
  #instrumentedBroker: MonitoredBroker | undefined;

  constructor(source: MetricsSource) {
    this.#source = source;
    this.#requestTimes = new RequestTimes(source.clock);
  }

  /**
   * Collects the current metrics. The client's `acceptHeader` selects the text format 0.0.4 or
   * OpenMetrics.
   */
  async scrape(acceptHeader?: string): Promise<ScrapeResult> {
    const { clock } = this.#source;
    const runningBroker = this.#source.getRunningBroker();
    if (this.#instrumentedBroker !== runningBroker) this.#instrumentBroker(runningBroker);
    const { services } = runningBroker;
    runningBroker.telemetry.onScrape();

    const exposition = new MetricsExposition();
    this.#traffic.write(exposition);
    this.#requestTimes.write(exposition);

    const timeSlicer = new ClockTimeSlicer(clock);
    await runInTimeSlices(writePartitionMetrics(services, exposition), timeSlicer);
    await runInTimeSlices(writeClusterMetrics(services, exposition), timeSlicer);

    this.#changeCounters.write(services, exposition);
    writeDirectoryMetrics(services, exposition);
    await writeGroupMetrics(services, exposition);
    writeConnectionMetrics(runningBroker, exposition);
    writeProcessMetrics(await this.#source.readProcessStats(), exposition);

    const clients = await runningBroker.telemetry.instances;
    for (const series of clients?.listSeries() ?? []) series.write(exposition);

    const format = negotiateFormat(acceptHeader);
    return { contentType: CONTENT_TYPES[format], chunks: exposition.render(format) };
  }

  /** Starts counting. After a restart of the broker, the counters continue with its new parts. */
  #instrumentBroker(runningBroker: MonitoredBroker): void {
    this.#instrumentedBroker = runningBroker;
    const { partitions, controller, nodeId } = runningBroker.services;
    runningBroker.intercept(this.#requestTimes.middleware);
    this.#traffic.installHooks(partitions.trafficHooks);

    const { onFetch: previousFetchHook } = partitions.trafficHooks;
    partitions.trafficHooks.onFetch = (replicaId, results) => {
      if (replicaId >= 0) this.#requestTimes.markAsFollowerFetch();
      previousFetchHook?.(replicaId, results);
    };

    controller.onChange((changes) => {
      this.#changeCounters.recordChanges(changes, nodeId);
      for (const change of changes) {
        if (change.kind === 'topicDeleted') this.#traffic.removeTopic(change.topic.name);
      }
    });
  }
}

function writeDirectoryMetrics(
  { logDirectories }: BrokerServices,
  exposition: MetricsExposition,
): void {
  const offlineCount = logDirectories.filter(({ failure }) => failure !== undefined).length;
  const cordonedCount = logDirectories.filter(({ isCordoned }) => isCordoned).length;
  exposition.add(DIRECTORY_METRICS.offline, offlineCount);
  exposition.add(DIRECTORY_METRICS.cordoned, cordonedCount);
}

async function writeGroupMetrics(
  { groups }: BrokerServices,
  exposition: MetricsExposition,
): Promise<void> {
  const { errorCode, groups: listedGroups } = await groups.listGroups({
    statesFilter: [],
    typesFilter: [],
  });
  // Omits the group metrics after an error, for example while some partitions of the coordinator
  // are still loading.
  if (errorCode !== ErrorCode.NONE) return;

  const { total: totalMetric, ...metricsByState } = GROUP_METRICS;
  exposition.add(totalMetric, listedGroups.length);
  for (const [state, metric] of Object.entries(metricsByState)) {
    const groupsInState = listedGroups.filter(({ groupState }) => groupState === state);
    exposition.add(metric, groupsInState.length);
  }
}

/**
 * All connections are reported under one network processor, because one event loop does the work of
 * Apache Kafka's network threads.
 */
const NETWORK_PROCESSOR_ID = '0';

function writeConnectionMetrics(
  runningBroker: MonitoredBroker,
  exposition: MetricsExposition,
): void {
  const countsBySoftwareLabels = new Map<string, number>();
  const countsByListener = new Map(runningBroker.listeners.map(({ name }) => [name, 0]));

  for (const connection of runningBroker.listConnections()) {
    const { listenerName: listener, clientSoftwareName, clientSoftwareVersion } = connection;
    countsByListener.set(listener, (countsByListener.get(listener) ?? 0) + 1);

    const labels = formatLabels({
      clientSoftwareName,
      clientSoftwareVersion,
      listener,
      networkProcessor: NETWORK_PROCESSOR_ID,
    });
    countsBySoftwareLabels.set(labels, (countsBySoftwareLabels.get(labels) ?? 0) + 1);
  }

  for (const [listener, count] of countsByListener) {
    const labels = formatLabels({ listener, networkProcessor: NETWORK_PROCESSOR_ID });
    exposition.add(CONNECTION_METRICS.count, count, labels);
  }
  for (const [labels, count] of countsBySoftwareLabels) {
    exposition.add(CONNECTION_METRICS.countByClientSoftware, count, labels);
  }
}

function writeProcessMetrics(processStats: ProcessMetrics, exposition: MetricsExposition): void {
  exposition.add(EVENT_LOOP_METRICS.networkProcessorIdleRatio, processStats.idleRatio);
  exposition.add(EVENT_LOOP_METRICS.requestHandlerIdleRatio, processStats.idleRatio);

  exposition.add(PROCESS_METRICS.diskRead, processStats.diskReadBytes);
  exposition.add(PROCESS_METRICS.diskWritten, processStats.diskWrittenBytes);
  exposition.add(PROCESS_METRICS.cpu, processStats.cpuSeconds);
  exposition.add(PROCESS_METRICS.startTime, processStats.startTimeSeconds);
  exposition.add(PROCESS_METRICS.residentMemory, processStats.residentBytes);
  exposition.add(PROCESS_METRICS.virtualMemory, processStats.virtualBytes);
  exposition.add(PROCESS_METRICS.openFiles, processStats.openFiles);
  exposition.add(PROCESS_METRICS.maxFiles, processStats.maxFiles);

  exposition.add(PROCESS_METRICS.memory, processStats.heapBytes, formatLabels({ area: 'heap' }));
  exposition.add(
    PROCESS_METRICS.memory,
    processStats.outsideHeapBytes,
    formatLabels({ area: 'nonheap' }),
  );

  for (const { kind, count, seconds } of processStats.garbageCollections) {
    exposition.add(PROCESS_METRICS.garbageCollections, count, formatLabels({ gc: kind }), '_count');
    exposition.add(PROCESS_METRICS.garbageCollections, seconds, formatLabels({ gc: kind }), '_sum');
  }

  exposition.add(PROCESS_METRICS.threads, processStats.threads);
}
