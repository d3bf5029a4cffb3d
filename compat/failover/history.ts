/**
 * The events that a client program prints, each as a JSON object on its own line. Times are in milliseconds, by the clock of the
 * machine. `ms` is the time at which the line was printed.
 */

/**
 * The outcome of a record that the producer has sent. The record was acknowledged at an offset, or it has failed. The offset is
 * -1 if the client does not report it.
 */
export interface Write {
  readonly op: 'write';
  readonly key: string;
  readonly value: string;
  readonly sentMs: number;
  readonly partition?: number;
  readonly offset?: number;
  readonly error?: string;
  readonly ms: number;
}

export interface Read {
  readonly op: 'read';
  readonly key: string;
  readonly value: string;
  readonly partition: number;
  readonly offset: number;
  readonly ms: number;
}

/** A successful or failed offset commit. It contains the committed offset of each partition. */
export interface Commit {
  readonly op: 'commit';
  readonly offsets: Readonly<Record<string, number>>;
  readonly error?: string;
  readonly ms: number;
}

/**
 * The end of a transaction with `count` records, whose numbers begin at `first`. After an error, the program continues with a
 * new producer and the next transaction.
 */
export interface Transaction {
  readonly op: 'transaction';
  readonly first: number;
  readonly count: number;
  /** Whether the program has asked for a commit. If it has got an error, the outcome is unknown. */
  readonly commits: boolean;
  readonly error?: string;
  readonly ms: number;
}

/** An error that does not concern a single record or commit. */
export interface ErrorTold {
  readonly op: 'error';
  readonly by: 'writer' | 'reader';
  readonly error: string;
  readonly ms: number;
}

/** The producer or the consumer has closed. */
export interface End {
  readonly op: 'end';
  readonly by: 'writer' | 'reader';
  readonly ms: number;
}

export type Line = Write | Read | Commit | Transaction | ErrorTold | End;

export type Acknowledged = Write & { readonly partition: number; readonly offset: number };

export const isAcknowledged = (line: Line): line is Acknowledged => line.op === 'write' && line.error === undefined;

export const isCommitted = (line: Line): line is Transaction =>
  line.op === 'transaction' && line.commits && line.error === undefined;

/**
 * The values in a partition. Their index is the offset, so markers and aborted records leave gaps. Only this client writes to
 * the partition.
 */
export type Log = readonly (string | undefined)[];
