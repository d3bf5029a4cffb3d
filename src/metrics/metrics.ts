/**
 * The metrics at `/metrics`. Counters start at the first scrape. Gauges show the current state of the broker.
 *
 * A broker that nobody scrapes pays nothing: the first scrape installs the layer that counts requests (`request-times.ts`), and
 * the callbacks that count records (`partition/traffic.ts`).
 */
import type { ConnectionInfo, BrokerServices } from '../api/context.ts';
import type { DispatchMiddleware } from '../api/dispatching.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Clock } from '../world/clock.ts';
import type { Vitals } from '../world/vitals.ts';
import { inSlices, Slices } from '../world/slices.ts';
import { ClusterChanges, writeCluster } from './cluster-figures.ts';
import { CONTENT_TYPES, Exposition, formatFor, labelsOf, type Scrape } from './exposition.ts';
import { CONNECTION_METRICS, DIRECTORY_METRICS, GROUP_METRICS, LOOP_METRICS, PROCESS_METRICS } from './names.ts';
import { writePartitions } from './partition-figures.ts';
import { RequestTimes } from './request-times.ts';
import type { ClientInstances } from './telemetry/client-instances.ts';
import { Traffic } from './traffic.ts';

/** The parts of a broker and its process that metrics are read from. */
export interface Measured {
  /** The parts of the running broker. Call this function each time, because a restart replaces them. */
  getRunningBroker(): MeasuredParts;
  readonly clock: Clock;
  /** Measurements of the process, which may contain more than this broker. */
  vitals(): Promise<Vitals>;
}

export interface MeasuredParts {
  readonly services: BrokerServices;
  readonly listeners: readonly { readonly name: string }[];
  readonly telemetry: Telemetry;
  /** Passes all client requests through a layer, until the returned function is called. */
  intercept(layer: DispatchMiddleware): () => void;
  connections(): Iterable<ConnectionInfo>;
}

/** The metrics that clients push about themselves. */
export interface Telemetry {
  /** Called with each scrape. For a few minutes afterwards, ApiVersions offers the telemetry APIs to clients. */
  onScrape(): void;
  /** Undefined until a client has requested its subscription. */
  readonly instances: Promise<ClientInstances> | undefined;
}

export class Metrics {
  readonly #measured: Measured;
  readonly #traffic = new Traffic();
  readonly #changes = new ClusterChanges();
  readonly #times: RequestTimes;
  #watched: MeasuredParts | undefined;

  constructor(measured: Measured) {
    this.#measured = measured;
    this.#times = new RequestTimes(measured.clock);
  }

  /** `accept`: the client's Accept header, which selects the text format 0.0.4 or OpenMetrics. */
  async scrape(accept?: string): Promise<Scrape> {
    const { clock } = this.#measured;
    const running = this.#measured.getRunningBroker();
    if (this.#watched !== running) this.#watch(running);
    const { services } = running;
    running.telemetry.onScrape();
    const to = new Exposition();
    this.#traffic.write(to);
    this.#times.write(to);
    const pace = new Slices(clock);
    await inSlices(writePartitions(services, to), pace);
    await inSlices(writeCluster(services, to), pace);
    this.#changes.write(services, to);
    writeDirectories(services, to);
    await writeGroups(services, to);
    writeConnections(running, to);
    writeProcess(await this.#measured.vitals(), to);
    const clients = await running.telemetry.instances;
    for (const series of clients?.series() ?? []) series.write(to);
    const format = formatFor(accept);
    return { contentType: CONTENT_TYPES[format], pieces: to.text(format) };
  }

  /** Starts counting. After a restart of the broker, the counters continue with its new parts. */
  #watch(running: MeasuredParts): void {
    this.#watched = running;
    const { partitions, controller, nodeId } = running.services;
    running.intercept(this.#times.layer);
    this.#traffic.watch(partitions.trafficHooks);
    const { onFetch: fetching } = partitions.trafficHooks;
    partitions.trafficHooks.onFetch = (replicaId, results) => {
      if (replicaId >= 0) this.#times.noteFollower();
      fetching?.(replicaId, results);
    };
    controller.onChange((changes) => {
      this.#changes.note(changes, nodeId);
      for (const change of changes) if (change.kind === 'topicDeleted') this.#traffic.forget(change.topic.name);
    });
  }
}

function writeDirectories({ logDirectories }: BrokerServices, to: Exposition): void {
  to.add(DIRECTORY_METRICS.offline, logDirectories.filter(({ failure }) => failure !== undefined).length);
  to.add(DIRECTORY_METRICS.cordoned, logDirectories.filter(({ isCordoned }) => isCordoned).length);
}

async function writeGroups({ groups }: BrokerServices, to: Exposition): Promise<void> {
  const { errorCode, groups: listed } = await groups.listGroups({ statesFilter: [], typesFilter: [] });
  // Some partitions of the coordinator may still be loading.
  if (errorCode !== ErrorCode.NONE) return;
  const { all, ...states } = GROUP_METRICS;
  to.add(all, listed.length);
  for (const [state, metric] of Object.entries(states)) {
    to.add(metric, listed.filter(({ groupState }) => groupState === state).length);
  }
}

/** One event loop does the work of all network processors. */
const PROCESSOR = '0';

function writeConnections(running: MeasuredParts, to: Exposition): void {
  const software = new Map<string, number>();
  const listeners = new Map(running.listeners.map(({ name }) => [name, 0]));
  for (const { listenerName: listener, clientSoftwareName, clientSoftwareVersion } of running.connections()) {
    listeners.set(listener, (listeners.get(listener) ?? 0) + 1);
    const labels = labelsOf({ clientSoftwareName, clientSoftwareVersion, listener, networkProcessor: PROCESSOR });
    software.set(labels, (software.get(labels) ?? 0) + 1);
  }
  for (const [listener, count] of listeners) {
    to.add(CONNECTION_METRICS.count, count, labelsOf({ listener, networkProcessor: PROCESSOR }));
  }
  for (const [labels, count] of software) to.add(CONNECTION_METRICS.software, count, labels);
}

function writeProcess(vitals: Vitals, to: Exposition): void {
  to.add(LOOP_METRICS.network, vitals.idleRatio);
  to.add(LOOP_METRICS.requests, vitals.idleRatio);
  to.add(PROCESS_METRICS.diskRead, vitals.diskReadBytes);
  to.add(PROCESS_METRICS.diskWritten, vitals.diskWrittenBytes);
  to.add(PROCESS_METRICS.cpu, vitals.cpuSeconds);
  to.add(PROCESS_METRICS.start, vitals.startTimeSeconds);
  to.add(PROCESS_METRICS.resident, vitals.residentBytes);
  to.add(PROCESS_METRICS.virtual, vitals.virtualBytes);
  to.add(PROCESS_METRICS.openFiles, vitals.openFiles);
  to.add(PROCESS_METRICS.maxFiles, vitals.maxFiles);
  to.add(PROCESS_METRICS.memory, vitals.heapBytes, labelsOf({ area: 'heap' }));
  to.add(PROCESS_METRICS.memory, vitals.outsideHeapBytes, labelsOf({ area: 'nonheap' }));
  for (const { kind, count, seconds } of vitals.collections) {
    to.add(PROCESS_METRICS.collections, count, labelsOf({ gc: kind }), '_count');
    to.add(PROCESS_METRICS.collections, seconds, labelsOf({ gc: kind }), '_sum');
  }
  to.add(PROCESS_METRICS.threads, vitals.threads);
}
