/** What the parts of a member share. */
import type { Kafka } from '../kafka.ts';

export interface GroupContext {
  readonly kafka: Kafka;
  readonly groupId: string;
  /** `group.instance.id`; null for a dynamic member. */
  readonly instanceId: string | null;
  readonly rebalanceTimeoutMs: number;
  /** Aborts after the last commit. */
  readonly signal: AbortSignal;
  /** Runs a task in the background. Its failure ends the member. */
  readonly runInBackground: (task: Promise<void>) => void;
  readonly warn: (text: string) => void;
}

/** The member's side of one of the two protocols. */
export interface Membership {
  readonly memberId: string;
  /** The generation or the member epoch. */
  readonly epoch: number;
  /** Joins the group and follows its rebalances, until the group's signal aborts. */
  run(): Promise<void>;
  /** Tells that the subscribed topics or their partitions may have changed. */
  onMetadata(): void;
  leave(signal: AbortSignal): Promise<void>;
}

/**
 * Heartbeats have their own connection, so that they do not wait behind commits, which the
 * coordinator answers only after their replication.
 */
export const HEARTBEAT_CONNECTION_KEY = 'heartbeat';
