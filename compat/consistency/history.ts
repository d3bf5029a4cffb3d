/**
 * The history of a run: all requests of the clients and their outcomes, as plain data. The checker uses no other input. All times
 * are in milliseconds and come from the same clock. Only their order matters.
 *
 * A transaction never sends the same value to a log twice. Therefore, each value identifies its transaction, and a repeated value
 * in a log is a duplicate.
 */

/** A record that a client read. */
export interface Entry {
  readonly offset: number;
  readonly value: string;
}

/** A batch that a client sent to a log. `offset` is the offset of its first record, or undefined if there was no response. */
export interface Send {
  readonly kind: 'send';
  readonly log: string;
  readonly values: readonly string[];
  readonly startedAt: number;
  readonly endedAt: number | undefined;
  readonly offset: number | undefined;
}

/**
 * A `read_committed` fetch from one log. `from` is the fetch offset, and `next` is the fetch offset of the following poll in the
 * same `session`.
 */
export interface Poll {
  readonly kind: 'poll';
  readonly log: string;
  readonly session: string;
  readonly from: number;
  readonly next: number;
  readonly entries: readonly Entry[];
  readonly startedAt: number;
  readonly endedAt: number;
}

/**
 * A group offset that was committed in the transaction. The transaction has processed the records from `from` up to `to`
 * (exclusive).
 */
export interface Move {
  readonly kind: 'move';
  readonly group: string;
  readonly log: string;
  readonly from: number;
  readonly to: number;
}

export type Step = Send | Poll | Move;

/**
 * The outcome of a transaction from the client's view:
 * - `committed`: the broker has acknowledged the commit.
 * - `aborted`: the client has never requested a commit, or its only request was rejected.
 * - `unknown`: there was no response to the commit.
 */
export type Outcome = 'committed' | 'aborted' | 'unknown';

/**
 * A transaction. For a client without transactions, this is a series of polls. `transactionalId` is then null, and `outcome` is
 * `committed`.
 */
export interface Attempt {
  readonly name: string;
  readonly transactionalId: string | null;
  readonly steps: readonly Step[];
  readonly startedAt: number;
  /** The time of the first commit request, or undefined if the client has not requested a commit. */
  readonly commitAt: number | undefined;
  readonly endedAt: number;
  readonly outcome: Outcome;
}

/** The committed records of a log in order, after all transactions have ended. */
export interface Survey {
  readonly log: string;
  readonly entries: readonly Entry[];
  readonly lastStableOffset: number;
  readonly highWatermark: number;
}

/** The group's last committed offset at the end, or -1 if there is none. */
export interface CommittedOffset {
  readonly group: string;
  readonly log: string;
  /** Undefined if a transaction with an offset of this group never ended. */
  readonly offset: number | undefined;
}

export interface History {
  readonly attempts: readonly Attempt[];
  readonly surveys: readonly Survey[];
  readonly offsets: readonly CommittedOffset[];
}
