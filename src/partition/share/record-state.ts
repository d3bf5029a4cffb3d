/**
 * The states of a record in a share group. The ids are also used in the share coordinator's
 * records. Source: RecordState.
 */
export const RecordState = {
  AVAILABLE: 0,
  ACQUIRED: 1,
  ACKNOWLEDGED: 2,
  /** The record is being written to the dead-letter queue. */
  ARCHIVING: 3,
  ARCHIVED: 4,
} as const;

export type RecordState = (typeof RecordState)[keyof typeof RecordState];

/** Whether the state is one of the two that a record never leaves. */
export function isFinalRecordState(state: RecordState): boolean {
  return state === RecordState.ACKNOWLEDGED || state === RecordState.ARCHIVED;
}

/**
 * A new state for consecutive records that a member had acquired. The change is written to the
 * share coordinator.
 */
export interface RecordStateChange {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly state: RecordState;
  readonly deliveryCount: number;
  /** Why the records are written to the dead-letter queue. Set only if the state is ARCHIVING. */
  readonly cause: string | undefined;
  /** The member that had acquired the records. */
  readonly memberId: string;
  readonly maxDeliveryCount: number;
}
