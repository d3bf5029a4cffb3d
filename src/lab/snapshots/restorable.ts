/** The interface of a single broker or a whole cluster that can be reset, restored and forked. */
import type { ControllerState } from '../controllers.ts';
import type { Forks } from './forks.ts';
import type { SnapshotInfo } from './snapshot-folder.ts';

export interface SnapshotStore {
  /** Saves the current state under `name`, replacing a snapshot of that name. */
  snapshot(name: string): Promise<void>;
  restore(name: string): Promise<void>;
  /** Returns the snapshots, oldest first. */
  snapshots(): Promise<readonly SnapshotInfo[]>;
  truncate(truncation: Truncation): Promise<number>;
}

export interface Truncation {
  readonly topic: string;
  readonly partition: number;
  /** The first offset that is lost. */
  readonly offset: number;
}

export interface NodeRestartOptions {
  /** How long the broker stays stopped, in real time. Default: 0. */
  readonly pauseMs?: number | undefined;
  /** Stops the broker as `kill -9` does. Default: a clean shutdown. */
  readonly kill?: boolean | undefined;
}

export interface RestorableKafka {
  /** Returns to the state at startup. */
  reset(): Promise<void>;
  /** Deletes the records, but keeps topics and groups. */
  clear(): Promise<void>;
  /**
   * Stops a node of a cluster until `restart` is called for it. That call then ignores its
   * `pauseMs`.
   */
  stopNode(nodeId: number, options: Pick<NodeRestartOptions, 'kill'>): Promise<void>;
  /** Stops a broker, and starts it again on the same port. Resolves when it serves clients. */
  restart(nodeId: number, options: NodeRestartOptions): Promise<void>;
  /** Returns the states of a cluster's controllers. Empty for a single broker or node. */
  controllers(): Promise<readonly ControllerState[]>;
  /** Returns the active controller, after any election that is in progress. */
  activeController(): Promise<ControllerState>;
  readonly snapshotStore: Promise<SnapshotStore>;
  /** The running copies of this broker or cluster that were started over HTTP. */
  readonly forks: Promise<Forks>;
}
