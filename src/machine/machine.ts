/**
 * The interface between a pure state machine, such as a coordinator, and its host, which runs it on
 * a partition. The machine takes input and the current time, and returns records to append, replies
 * and effects.
 *
 * Invariants: only `apply` and `applyTransactionEnd` change durable state, both live and during a
 * replay. All other methods change volatile state only. Between a step and the `apply` of its
 * records, the host makes no other call.
 */
import type { ErrorCode } from '../wire/generated/errors.ts';

/**
 * Two clocks: records carry wall-clock time, deadlines use monotonic time because it never jumps.
 */
export interface Instant {
  readonly timeMs: number;
  readonly monotonicMs: number;
}

export interface RecordLocation {
  readonly offset: number;
  /** -1 for a record outside a transaction. */
  readonly producerId: number;
}

/** The part of a metadata change that coordinators need. */
export interface TopicsChange {
  readonly deletedTopics: readonly { readonly name: string; readonly id: string }[];
  /** Topics that were created or got more partitions. */
  readonly createdOrExpandedTopics: readonly {
    readonly name: string;
    readonly id: string;
    readonly partitions: number;
  }[];
  /** Topics whose replicas have moved to other brokers. */
  readonly reassignedTopics?: readonly { readonly name: string }[];
}

export interface MachineStep<Record, Reply, FollowUp, Effect = never> {
  readonly records: readonly Record[];
  /**
   * True: the host appends all records in one batch, so that all or none are stored. False: it may
   * split them into batches by size.
   */
  readonly isAtomic: boolean;
  /** The host releases replies once these records and all earlier ones are committed. */
  readonly replies: readonly { readonly requestId: number; readonly reply: Reply }[];
  /**
   * Notes of the machine to itself. The host passes each back to `onStored` once the records are
   * committed, or to `onNotStored` if the append fails.
   */
  readonly followUps: readonly FollowUp[];
  /** Work for the host, to start once these records and all earlier ones are committed. */
  readonly effects: readonly Effect[];
  /** Monotonic time of the next deadline; Infinity when there is none. */
  readonly wakeAtMs: number;
}

/** A step in progress: its time and its outcome so far. */
export interface StepContext<Record, Reply, FollowUp> {
  readonly now: Instant;
  readonly records: Record[];
  readonly replies: { readonly requestId: number; readonly reply: Reply }[];
  readonly followUps: FollowUp[];
}

export interface Machine<Input, Record, Reply, FollowUp, Effect = never> {
  apply(record: Record, recordLocation: RecordLocation): void;
  /** Applies the marker that commits or aborts this producer's transaction. */
  applyTransactionEnd(producerId: number, isCommitted: boolean): void;
  /** Called after the last `apply` of a replay and before the first step. */
  onLoaded(now: Instant): MachineStep<Record, Reply, FollowUp, Effect>;
  step(requestId: number, input: Input, now: Instant): MachineStep<Record, Reply, FollowUp, Effect>;
  /** Called when the `wakeAtMs` of the last step has passed. */
  onDeadline(now: Instant): MachineStep<Record, Reply, FollowUp, Effect>;
  onStored(followUp: FollowUp, now: Instant): MachineStep<Record, Reply, FollowUp, Effect>;
  onNotStored(
    followUp: FollowUp,
    error: ErrorCode,
    now: Instant,
  ): MachineStep<Record, Reply, FollowUp, Effect>;
}
