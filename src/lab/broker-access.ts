/** The parts of the broker that the test functions (reset, snapshots, faults and so on) use. */
import type { Dispatch, MutableConnection } from '../api/dispatching.ts';
import type { InternalTopic } from '../host/coordinated-topic.ts';
import type { RemoteBrokerClient } from '../host/coordinators.ts';
import type { ListenerSecurity } from '../server/connection.ts';
import type { ApiName } from '../wire/generated/apis.ts';
import type { MetadataRecordDraft } from '../wire/metadata-record.ts';
import type { Clock } from '../world/clock.ts';
import type { Fork } from './snapshots/forks.ts';
import type { ClientErrors } from './client-errors.ts';
import type { InterceptionLayer } from './interception.ts';
import type { WorstCase } from './worst-case/worst-case.ts';
import type { Faults } from './faults.ts';
import type { VirtualClock } from '../world/virtual-clock.ts';
import type { MetricsSource, MonitoredBroker } from '../metrics/metrics.ts';
import type { Files } from '../world/files.ts';
import type { Profile } from '../profile/profile.ts';

export interface BrokerAccess extends MetricsSource {
  /**
   * The broker's services. Call this function each time, because a restart replaces the services.
   */
  getRunningBroker(): RunningBroker;
  readonly faults: Faults;
  /** The machine's real time, for timeouts. Tests cannot advance it. */
  readonly machineClock: Clock;
  /** The clock that tests can advance. Throws if the program has passed its own clock. */
  getVirtualClock(): VirtualClock;
  /**
   * Sets how far the clock is ahead of the machine's, without firing timers. A virtual clock
   * returns to its start.
   */
  setClockOffset(offsetMs: number): void;
  readonly files: Files;
  /** For a node of a cluster in one process: files that still work once the node is killed. */
  readonly filesOfCluster?: Files | undefined;
  /** The configs, quotas, ACLs and users that existed after startup, without topic configs. */
  readonly startupAdminRecords: readonly MetadataRecordDraft[];
  /** The end offset of the metadata log when `startupAdminRecords` was taken. */
  readonly startupMetadataOffset: number;
  /**
   * Creates `internalTopics` and the topics that the broker was started with. The metadata log
   * contains them when the call returns.
   */
  createTopics(internalTopics: readonly InternalTopic[]): Promise<void>;
  /** Registers the schemas from the profile (the file of `--like`). Undefined if there are none. */
  readonly writeProfileSchemas?: ((broker: RunningBroker) => Promise<unknown>) | undefined;
  /**
   * Set only with a profile (`--like FILE`). Lists the topics of `createTopics` that exist and
   * still have the counts and configs with which they were created.
   */
  readonly listUnchangedTopics?: (() => readonly string[]) | undefined;
  /** Stops this broker, and starts it again after `pauseMs`. */
  restart(options: { readonly pauseMs?: number | undefined }): Promise<void>;
  /** Starts a copy of this broker, with its own control interface. */
  fork(): Promise<Fork>;
  /** `host:port` of each listener, separated by commas. */
  readonly bootstrapServers: string;
  getVersion(): Promise<string>;
  /** Writes the first records of the topics that a reset has created again. */
  readonly writeSeeds?: () => Promise<void>;
}

export interface RunningBroker extends MonitoredBroker {
  /**
   * Adds a layer that intercepts requests, and returns a function that removes it. With
   * `isOutermost`, the layer sees the same responses as clients.
   */
  intercept(layer: InterceptionLayer, isOutermost?: boolean): () => void;
  listConnections(): Iterable<ClientConnection>;
  readonly clientErrors: ClientErrors;
  /** The security of each listener, by listener name. PLAINTEXT listeners have no entry. */
  readonly securities: ReadonlyMap<string, ListenerSecurity>;
  /** Describes the cluster that the broker imitates. Set only with `--like FILE`. */
  readonly profile?: Profile | undefined;
  /** Delays the broker's steps to expose races in clients. Set only with `--worst-case`. */
  readonly worstCase?: WorstCase | undefined;
  /** Processes the broker's own requests, without layers and ACLs. */
  getInternalDispatch(): Dispatch;
  /** Sends requests to other brokers. Absent on a single broker. */
  readonly remoteBrokers?: Pick<RemoteBrokerClient, 'listOffsets' | 'request'> | undefined;
}

export interface ClientConnection extends MutableConnection {
  /** Whether the client has closed the connection. Its earlier requests may still be processed. */
  readonly isClosedByClient: boolean;
  /** Whether a Fetch request waits for records. */
  readonly isFetching: boolean;
  /** The client id of the latest request. */
  readonly clientId: string;
  /** The API of the latest request; undefined before the first. */
  readonly api: ApiName | undefined;
  /** When the connection was opened, by the monotonic clock. */
  readonly openedAtMs: number;
  /** Whether bytes have arrived whose request has not started. */
  readonly hasQueuedRequests: boolean;
  /** When bytes last arrived or left, by the monotonic clock. */
  readonly lastActiveMs: number;
  /** The remaining time for which a quota mutes the connection. */
  readonly remainingThrottleMs: number;
  endThrottling(): void;
}
