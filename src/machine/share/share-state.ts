/** The stored state of one partition that a share group consumes. */
import { clampToSafeInteger } from '../../basics/safe-integer.ts';
import type { StateBatch } from './state-batches.ts';

export interface SharePartitionKey {
  readonly groupId: string;
  readonly topicId: string;
  readonly partition: number;
}

export interface ShareState {
  /** Counts the snapshots of this partition. */
  readonly snapshotEpoch: number;
  /**
   * Fences writes from before a reset of the start offset. The group coordinator sets it when it
   * initializes the state.
   */
  readonly stateEpoch: number;
  readonly leaderEpoch: number;
  /**
   * The first offset whose delivery may not be complete. -1 if nothing has been delivered yet; the
   * group's `share.auto.offset.reset` then decides where delivery starts.
   */
  readonly startOffset: number;
  /** Number of records after the start offset whose delivery is complete; -1 when unknown. */
  readonly deliveryCompleteCount: number;
  readonly stateBatches: readonly StateBatch[];
  readonly createTimestamp: number;
  /**
   * When the snapshot was written. It is later than `createTimestamp` only for a copy that was
   * written to refresh an old snapshot.
   */
  readonly writeTimestamp: number;
}

export type ShareUpdate = Pick<
  ShareState,
  'snapshotEpoch' | 'leaderEpoch' | 'startOffset' | 'deliveryCompleteCount' | 'stateBatches'
>;

/**
 * A snapshot contains the whole state, an update only the new values. A snapshot of null deletes
 * the state.
 */
export type ShareRecord =
  | {
      readonly kind: 'snapshot';
      readonly key: SharePartitionKey;
      readonly state: ShareState | null;
    }
  | { readonly kind: 'update'; readonly key: SharePartitionKey; readonly update: ShareUpdate };

/**
 * Converts an offset that a client has sent. Clients may send any number, but offsets in the log
 * are always safe integers.
 */
export const clampOffsetToSafeInteger = clampToSafeInteger;
