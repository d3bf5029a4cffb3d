/**
 * The functions with which a test controls and inspects a broker. Each feature is loaded when it is
 * first used.
 */
import type { BrokerServices } from '../api/context.ts';
import type { SendRequest, Kafka } from '../client/kafka.ts';
import {
  createInProcessSender,
  createInProcessClient,
  createDelegatingClient,
} from './own-broker.ts';
import type { Explanation, Question } from './explain.ts';
import type { Faults } from './faults.ts';
import type { SharedCallCounter } from './faults/fault.ts';
import type { ScrapeResult } from '../metrics/exposition.ts';
import type { Metrics } from '../metrics/metrics.ts';
import type { RequestRecorder } from './requests/request-recorder.ts';
import type { Forks } from './snapshots/forks.ts';
import type { NodeRestartOptions } from './snapshots/restorable.ts';
import type { NodeSnapshots } from './snapshots/node-snapshots.ts';
import type { Snapshots } from './snapshots/snapshots.ts';
import type { RunningBroker, BrokerAccess } from './broker-access.ts';
import {
  PendingWorkWaiter,
  waitForPendingWorkOnAllNodes,
  formatPendingWorkWarning,
} from './settling.ts';
import { Refusal } from '../wire/refusal.ts';
import type { VirtualClock } from '../world/virtual-clock.ts';
import { createLocalBrokersInspectionSource } from './sources/own-source.ts';
import type { InspectionSource } from './sources/source.ts';

export interface BrokerIdentity {
  readonly nodeId: number;
  readonly clusterId: string;
  /** `host:port` of each listener, separated by commas. */
  readonly bootstrapServers: string;
  readonly version: string;
}

export interface BrokerHealth {
  readonly isReady: boolean;
  /** Why the broker is not ready, one sentence for each reason. */
  readonly reasons: readonly string[];
}

export class Laboratory {
  readonly #broker: BrokerAccess;
  readonly faults: Faults;
  /**
   * The configs, quotas, ACLs and users as they were when startup ended. A reset restores this
   * state.
   */
  readonly administered: BrokerAccess['startupAdminRecords'];
  readonly pendingWorkWaiter: PendingWorkWaiter;
  readonly inspectionSource: InspectionSource;
  readonly #resetHooks = new Set<() => Promise<void> | void>();
  readonly #shutdownController = new AbortController();
  #metrics: Promise<Metrics> | undefined;
  #requestRecorder: Promise<RequestRecorder> | undefined;
  #snapshotStore: Promise<Snapshots> | undefined;
  #nodeSnapshots: Promise<NodeSnapshots> | undefined;
  #forks: Promise<Forks> | undefined;

  constructor(broker: BrokerAccess) {
    this.#broker = broker;
    this.faults = broker.faults;
    this.administered = broker.startupAdminRecords;
    this.pendingWorkWaiter = new PendingWorkWaiter(
      () => this.services,
      broker.machineClock,
      () => this.running.worstCase,
    );

    const kafka = createDelegatingClient(() => this.running);
    this.inspectionSource = {
      ...createLocalBrokersInspectionSource(() => [this.running], kafka, broker.machineClock),
      faults: this.faults,
      shutdownSignal: this.shutdownSignal,
    };

    this.onReset(() => this.faults.clear());
  }

  /** The broker as it runs now. A restart replaces it. */
  get running(): RunningBroker {
    return this.#broker.getRunningBroker();
  }

  /** The services of the running broker, for reading its state. */
  get services(): BrokerServices {
    return this.running.services;
  }

  get nodeId(): number {
    return this.services.nodeId;
  }

  /**
   * Waits until the work behind already confirmed requests, such as replication and transaction
   * markers, is done on this broker and the `otherLaboratories` of its cluster. Resolves with a
   * warning if some is unfinished. With `topic`, other non-internal topics are not awaited.
   */
  async settle(
    topic?: string,
    otherLaboratories?: readonly Laboratory[],
    controllers?: readonly BrokerServices[],
  ): Promise<string | undefined> {
    if (otherLaboratories === undefined) {
      return formatPendingWorkWarning(await this.pendingWorkWaiter.settle({ topic }));
    }

    const waiters = [this, ...otherLaboratories].map(({ pendingWorkWaiter }) => pendingWorkWaiter);
    return waitForPendingWorkOnAllNodes(waiters, topic, controllers);
  }

  async identity(): Promise<BrokerIdentity> {
    const { nodeId, clusterId } = this.services;
    return {
      nodeId,
      clusterId,
      bootstrapServers: this.#broker.bootstrapServers,
      version: await this.#broker.getVersion(),
    };
  }

  /** The requests of clients. Recording begins with the first call. */
  requests(): Promise<RequestRecorder> {
    this.#requestRecorder ??= import('./requests/request-recorder.ts').then(
      ({ RequestRecorder: RequestRecorderClass }) => {
        const recorder = new RequestRecorderClass();
        recorder.record(this.running);
        this.onReset(() => recorder.clear());
        return recorder;
      },
    );
    return this.#requestRecorder;
  }

  health(): BrokerHealth {
    const { controller, image, nodeId, settings, logDirectories } = this.services;

    const reasons = logDirectories.flatMap(({ path, failure }) =>
      failure === undefined ? [] : [`the log directory ${path} is offline: ${failure.message}`],
    );
    if (controller.isClosed) reasons.push('the broker is stopping, or its metadata log has failed');
    if (controller.outageReason !== undefined) reasons.push(controller.outageReason);

    if (settings.list('process.roles').includes('broker')) {
      const registration = image.brokers.get(nodeId);
      if (registration === undefined) {
        reasons.push('the controller has not registered this broker');
      } else if (registration.inControlledShutdown) {
        reasons.push('the broker is in controlled shutdown');
      } else if (registration.fenced) {
        reasons.push(
          'the controller has fenced this broker: no heartbeats arrive, or the broker has only just started',
        );
      }
    }

    return { isReady: reasons.length === 0, reasons };
  }

  /**
   * `resetHook` runs on each reset, after the broker has been emptied and before clients are
   * served again.
   */
  onReset(resetHook: () => Promise<void> | void): void {
    this.#resetHooks.add(resetHook);
  }

  /**
   * Returns a counter for the requests that match a fault which is set on all brokers of the
   * cluster. Brokers that pass the same name share one counter.
   */
  async sharedCount(name: string): Promise<SharedCallCounter> {
    const { createSharedCallCounter } = await import('./faults/shared-count.ts');
    return createSharedCallCounter(
      this.#broker.filesOfCluster ?? this.#broker.files,
      this.services.logDirectories[0]?.path ?? '',
      name,
    );
  }

  /**
   * Removes faults and recorded requests, and resets the clock. Every reset of the broker includes
   * this step.
   */
  async undo(): Promise<void> {
    for (const resetHook of this.#resetHooks) await resetHook();
  }

  /**
   * Restores the state after startup: only the topics that the broker was started with, and
   * their seeds.
   */
  async reset(): Promise<void> {
    const snapshotStore = await this.snapshotStore;
    await snapshotStore.reset(this.#broker.writeSeeds);
  }

  /** Deletes the records, and moves the groups to the end. */
  async clear(): Promise<void> {
    const snapshotStore = await this.snapshotStore;
    await snapshotStore.clear();
  }

  stopNode(): Promise<never> {
    const alternatives = 'restart it with a pause, or end its process';
    throw new Refusal(
      'conflict',
      `a single broker stops together with its control interface; ${alternatives}`,
    );
  }

  controllers(): Promise<readonly never[]> {
    return Promise.resolve([]);
  }

  activeController(): Promise<never> {
    throw new Refusal(
      'conflict',
      'this is the control interface of one node, not of a cluster; GET brokers has the controllerId',
    );
  }

  async restart(nodeId: number, { pauseMs, kill = false }: NodeRestartOptions): Promise<void> {
    if (nodeId !== this.nodeId) {
      throw new Refusal('missing', `there is no broker ${nodeId}; this is broker ${this.nodeId}`);
    }
    if (kill) {
      throw new Refusal(
        'conflict',
        'this broker can only stop cleanly; to kill it, kill its process',
      );
    }

    await this.#broker.restart({ pauseMs });
  }

  /** Makes the request recorder follow the restarted broker. Call it after each restart. */
  async restarted(): Promise<void> {
    const recorder = await this.#requestRecorder;
    recorder?.record(this.running);
  }

  get snapshotStore(): Promise<Snapshots> {
    this.#snapshotStore ??= import('./snapshots/snapshots.ts').then(
      ({ Snapshots: SnapshotsClass }) => {
        const dataDirs = this.services.logDirectories.map(({ path }) => path);
        const getNodes = async () => {
          const node = await this.nodeSnapshots;
          return { controller: node, brokers: [node] };
        };
        return new SnapshotsClass(this.#broker.files, dataDirs, getNodes, this.services.clock);
      },
    );
    return this.#snapshotStore;
  }

  /** The steps that this node performs when its cluster is reset, saved or restored. */
  get nodeSnapshots(): Promise<NodeSnapshots> {
    this.#nodeSnapshots ??= import('./snapshots/node-snapshots.ts').then(
      ({ NodeSnapshots: NodeSnapshotsClass }) =>
        new NodeSnapshotsClass(this.#broker, () => this.undo()),
    );
    return this.#nodeSnapshots;
  }

  /** The running copies of this broker that were started over HTTP. */
  get forks(): Promise<Forks> {
    this.#forks ??= import('./snapshots/forks.ts').then(({ Forks: ForksClass }) => {
      const forks = new ForksClass(() => this.#broker.fork());
      this.onReset(() => forks.stopAll());
      return forks;
    });
    return this.#forks;
  }

  /** Aborted when the broker stops. */
  get shutdownSignal(): AbortSignal {
    return this.#shutdownController.signal;
  }

  /**
   * Aborts `shutdownSignal`, releases held requests and stops the forks. Call it before the broker
   * stops.
   */
  async close(): Promise<void> {
    this.#shutdownController.abort();

    const nodeSnapshots = await this.#nodeSnapshots;
    await nodeSnapshots?.release();

    const forks = await this.#forks;
    await forks?.close();
  }

  /** The broker's clock, which a test can move. */
  get time(): VirtualClock {
    return this.#broker.getVirtualClock();
  }

  get machineClock(): BrokerAccess['machineClock'] {
    return this.#broker.machineClock;
  }

  /** Waits in real time, independent of the broker's clock. */
  readonly pause = (ms: number): Promise<void> =>
    new Promise((resolve) => void this.#broker.machineClock.after(ms, resolve));

  /**
   * Removes members from a group as if their sessions had expired. `member` is a member id, a group
   * instance id or a client id. Default: all members.
   */
  async expel(groupId: string, member?: string): Promise<readonly string[]> {
    const { expelMembers } = await import('./members.ts');
    return expelMembers(this.running, groupId, member);
  }

  async rebalance(groupId: string): Promise<number> {
    const { triggerRebalance } = await import('./members.ts');
    return triggerRebalance(this.running, groupId);
  }

  async explain(question: Question): Promise<Explanation> {
    const { explain } = await import('./explain.ts');
    return explain(question, this.running, this.pause, (await this.#requestRecorder)?.list() ?? []);
  }

  /** Sends requests of Kafka's protocol to this broker, without a connection. */
  get kafka(): Kafka {
    return createInProcessClient(this.running);
  }

  /** Like `kafka`, but with the latest version of each API. */
  get ask(): SendRequest {
    return createInProcessSender(this.running);
  }

  /** The metrics for Prometheus, in the format that the client's Accept header selects. */
  async scrape(accept?: string): Promise<ScrapeResult> {
    this.#metrics ??= import('../metrics/metrics.ts').then(
      ({ Metrics: MetricsClass }) => new MetricsClass(this.#broker),
    );
    return (await this.#metrics).scrape(accept);
  }
}
