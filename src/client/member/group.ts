/** The state and services that the classes of one group member share. */
import type { Kafka } from '../kafka.ts';

export interface GroupContext {
  readonly kafka: Kafka;
  readonly groupId: string;
  /** `group.instance.id`; null for a dynamic member. */
  readonly instanceId: string | null;
  readonly rebalanceTimeoutMs: number;
  /**
   * Ends the member's requests and background tasks. It aborts when the member shuts down, after
   * its final commit.
   */
  readonly signal: AbortSignal;
  /** Runs a task in the background. Its failure ends the member. */
  readonly runInBackground: (task: Promise<void>) => void;
  readonly warn: (text: string) => void;
}

/** The member's side of a group protocol: `classic` or `consumer`. */
export interface Membership {
  readonly memberId: string;
  /** The generation or the member epoch. */
  readonly epoch: number;
  /** Joins the group and follows its rebalances, until the group's signal aborts. */
  run(): Promise<void>;
  /** Call it when the subscribed topics or their partitions may have changed. */
  onMetadata(): void;
  leave(signal: AbortSignal): Promise<void>;
}

/**
 * Heartbeats have their own connection, so that they do not wait behind commits, which the
 * coordinator answers only after their replication.
 */
export const HEARTBEAT_CONNECTION_KEY = 'heartbeat';
