/** What storage needs to know about this node's role in its cluster. */
import type { OlderRelease } from '../../api/context.ts';
import type { Controller, Metadata } from '../../host/metadata/controller.ts';
import type { RemoteBrokerClient } from '../../host/coordinators.ts';
import type { WorstCase } from '../../lab/worst-case/worst-case.ts';
import type { Replication } from '../../partition/replication.ts';
import type { World } from '../../world/world.ts';
import type { MetadataLog } from '../../host/metadata/metadata-log.ts';
import type { StorageFormatOptions } from '../storage/formatting.ts';
import type { Loggers } from '../loggers.ts';
import type { NodeSecurity } from '../security/security.ts';
import type { Settings } from '../settings/settings.ts';

export interface StorageOptions {
  readonly world: World;
  readonly settings: Settings;
  readonly loggers: Loggers;
  /**
   * The file system with the files that settings name, such as key stores. Default: that of this
   * machine.
   */
  readonly configuredFiles?: World['files'] | undefined;
  /** Undefined if this node's own listeners, and those that it connects to, are all PLAINTEXT. */
  readonly security?: NodeSecurity | undefined;
  /** The cluster id for data directories that are not formatted yet. */
  readonly clusterId: string | undefined;
  /**
   * Replaces the check whether a path is a temporary directory, so that the simulation can treat
   * its data directories as temporary.
   */
  readonly isTemporaryPath?: ((path: string) => boolean) | undefined;
  /** What a new metadata log starts with. */
  readonly formatOptions?: StorageFormatOptions | undefined;
  /** The older Apache Kafka release that the broker imitates. Undefined for the newest release. */
  readonly olderRelease?: OlderRelease | undefined;
  /** Injects the faults and delays of `--worst-case`. Undefined without that flag. */
  readonly worstCase?: WorstCase | undefined;
  /**
   * Called when the broker cannot continue, because its metadata or all of its data has become
   * unavailable.
   */
  onFatal(reason: Error): void;
  /**
   * Called with the reason while this node waits for its controllers, and with undefined
   * afterwards.
   */
  onControllerWaitReason?(reason: string | undefined): void;
  /**
   * Called during shutdown with a description of each next step, such as "stops its coordinators".
   */
  onStopStep?(step: string): void;
}

/**
 * This node in its cluster: the only voter of its quorum, one of several controllers, or a broker
 * with remote controllers.
 */
export interface ClusterNode {
  /** This node's copy of the metadata log. */
  readonly metadata: MetadataLog;
  /** Reaches the active controller. For the only voter, this is `metadata`. */
  readonly controller: Controller & Metadata;
  /**
   * Replicates partitions between this broker and the others. Undefined if every partition has a
   * single replica.
   */
  readonly replication?: Replication;
  /** Access to coordinators on other brokers; absent on a single broker. */
  readonly remoteBrokers?: RemoteBrokerClient;
  /** Blocks metadata changes until `run` has finished. */
  withMetadataFrozen<T>(run: () => Promise<T>): Promise<T>;
  unfenceBroker(): Promise<unknown>;
  /** Controlled shutdown: moves this broker's leaderships to other brokers before it stops. */
  readonly runControlledShutdown?: (() => Promise<void>) | undefined;
  /**
   * Closes connections, stops heartbeats and leaves the quorum, including after a failed startup.
   */
  close?(): void | Promise<void>;
}
