/** The partitions that a member owns: passes their records on, and commits how far they were written out. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { errorCodeOf } from '../../wire/refusal.ts';
import { placeOf, type TopicPartition } from '../partition-offsets.ts';
import type { Assignment } from '../reader/assigned-partition.ts';
import type { ConsumerRecord, Polled } from '../reader/fetched-records.ts';
import type { PartitionReader } from '../reader/partition-reader.ts';
import { isTransient, Retries } from '../retries.ts';
import { commitOffsets, committedOffsets, type Position } from './group-offsets.ts';
import type { Group, Membership } from './group.ts';

/**
 * Writes records of one partition out. All of them count as written when the promise resolves, unless it calls `onWritten` with a
 * smaller number. That number also counts if it rejects. The member stops if records are left.
 */
export type Write = (records: readonly ConsumerRecord[], onWritten: (count: number) => void) => Promise<void>;

export interface OwnedOptions {
  readonly reader: PartitionReader;
  readonly recordsAtOnce: number;
  readonly commits: boolean;
  readonly membership: () => Membership;
  readonly onAssignment: ((partitions: readonly TopicPartition[]) => void) | undefined;
}

/** Only the protocol `consumer` assigns partitions with the id of their topic. */
type Assigned = Pick<Assignment, 'topic' | 'topicId' | 'partition'>;

interface Owned extends Assigned {
  /** False from the moment in which the member begins to give the partition up. */
  isRead: boolean;
  /** All records before this offset were written out. */
  written?: Position | undefined;
  /** The same object as `written` after its commit. An equal offset may belong to a former topic. */
  committed?: Position | undefined;
  /** A commit without a response may still arrive, and overwrite a later one. Java's consumer always repeats its commits. */
  hasLostCommit?: boolean;
  writing?: Promise<boolean>;
}

/** The group has moved on without this member. Its heartbeats find that out, too. */
const OUTDATED: ReadonlySet<number> = new Set([
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.GROUP_ID_NOT_FOUND,
]);

/** A heartbeat in flight has raised the member epoch, so the next attempt has the new one. */
const isWorthRetry = (thrown: unknown): boolean => isTransient(thrown) || errorCodeOf(thrown) === ErrorCode.STALE_MEMBER_EPOCH;

const isUncommitted = ({ written, committed }: Owned): boolean => written !== committed;

const isDue = (one: Owned): boolean => one.hasLostCommit === true || isUncommitted(one);

/** Writes the records from `index` up to `end`. Resolves with false if `write` has left some of them. */
async function writeSome(
  write: Write,
  owned: Owned,
  { records, next, topicId }: Polled,
  index: number,
  end: number,
): Promise<boolean> {
  const some = records.slice(index, end);
  let writtenCount: number | undefined;
  const onWritten = (count: number): void => {
    const left = records[index + count];
    writtenCount = count;
    const position = left === undefined ? next : { offset: left.record.offset, leaderEpoch: left.leaderEpoch };
    owned.written = { ...position, topicId };
  };
  await write(some, onWritten);
  if (writtenCount === undefined) onWritten(some.length);
  return writtenCount === some.length;
}

export class OwnedPartitions {
  readonly #group: Group;
  readonly #o: OwnedOptions;
  readonly #owned = new Map<string, Owned>();
  /** The partitions of the last `revoke`. */
  #revoked = new Map<string, Owned>();
  #commits: Promise<unknown> = Promise.resolve();

  constructor(group: Group, o: OwnedOptions) {
    this.#group = group;
    this.#o = o;
  }

  get all(): TopicPartition[] {
    return [...this.#owned.values()].map(({ topic, partition }) => ({ topic, partition }));
  }

  /**
   * Begins to read these partitions at their committed offsets. With `continues`, no other member has had a partition since the
   * last `revoke`. Those that return then continue where they were, even if nothing was committed.
   */
  add(partitions: readonly Assigned[], continues = false): void {
    const added = partitions.map(({ topic, topicId, partition }): Owned => {
      const written = continues ? this.#revoked.get(placeOf({ topic, partition }))?.written : undefined;
      return { topic, topicId, partition, isRead: true, written };
    });
    for (const one of added) this.#owned.set(placeOf(one), one);
    this.#group.spawn(this.#start(added));
    this.#revoked = new Map();
    this.#o.onAssignment?.(this.all);
  }

  /** Waits for the records that are being written, commits, and gives the partitions up. */
  async revoke(partitions: readonly TopicPartition[]): Promise<void> {
    const revoked = partitions.flatMap((one) => this.#owned.get(placeOf(one)) ?? []);
    if (revoked.length === 0) return;
    for (const one of revoked) this.#stopReading(one);
    await Promise.allSettled(revoked.flatMap(({ writing }) => writing ?? []));
    await this.tryToCommit(this.#group.rebalanceTimeoutMs);
    const kept = revoked.filter((one) => this.#owned.get(placeOf(one)) === one);
    this.#revoked = new Map(kept.map((one) => [placeOf(one), one]));
    this.#drop(kept);
  }

  /** Gives up all partitions without a commit, because other members may own them already. */
  lose(): void {
    this.#revoked = new Map();
    for (const one of this.#owned.values()) this.#stopReading(one);
    this.#drop([...this.#owned.values()]);
  }

  /** Passes records to `write`, until the signal aborts or `write` leaves records. */
  async read(write: Write, signal: AbortSignal): Promise<void> {
    const { recordsAtOnce } = this.#o;
    while (!signal.aborted) {
      const polled = await this.#o.reader.poll(signal);
      if (polled === undefined) return;
      const owned = this.#owned.get(placeOf(polled));
      if (owned === undefined) continue;
      const { records, next, topicId } = polled;
      if (records.length === 0 && owned.isRead) owned.written = { ...next, topicId };
      for (let index = 0; index < records.length && owned.isRead && !signal.aborted; index += recordsAtOnce) {
        owned.writing = writeSome(write, owned, polled, index, index + recordsAtOnce);
        if (!(await owned.writing)) return;
      }
    }
  }

  /** Commits what was written out. Throws a Refusal if that has not succeeded after `timeoutMs`. */
  async commit(timeoutMs: number): Promise<void> {
    const { kafka, signal } = this.#group;
    const retries = new Retries(kafka, timeoutMs);
    for (;;) {
      // One commit runs at a time, so that an earlier offset cannot overtake a later one.
      const attempt = this.#commits.then(() => this.#commitOnce());
      this.#commits = attempt.catch(() => undefined);
      try {
        return await attempt;
      } catch (thrown) {
        const isDeleted = errorCodeOf(thrown) === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
        if (isDeleted || !isWorthRetry(thrown) || retries.isOver || signal.aborted) throw thrown;
      }
      await retries.pause(signal);
    }
  }

  /** Like `commit`, but throws only if later commits would fail, too. */
  async tryToCommit(timeoutMs: number): Promise<void> {
    try {
      await this.commit(timeoutMs);
    } catch (thrown) {
      if (!isWorthRetry(thrown) && !OUTDATED.has(errorCodeOf(thrown))) throw thrown;
    }
  }

  async #commitOnce(): Promise<void> {
    const due = this.#o.commits ? [...this.#owned.values()].filter(isDue) : [];
    if (due.length === 0) return;
    const positions = due.map(({ written }) => written);
    const offsets = due.map(({ topic, partition, written }) => ({ topic, partition, ...(written as Position) }));
    try {
      await commitOffsets(this.#group, this.#o.membership(), offsets);
    } catch (thrown) {
      if (isTransient(thrown)) for (const one of due) one.hasLostCommit = true;
      throw thrown;
    }
    for (const [index, one] of due.entries()) one.committed = positions[index];
  }

  async #start(added: readonly Owned[]): Promise<void> {
    const { kafka, signal } = this.#group;
    const stillRead = (): Owned[] => added.filter(({ isRead }) => isRead);
    const committed = await new Retries(kafka, Infinity).run(
      async () => (stillRead().length === 0 ? undefined : committedOffsets(this.#group, stillRead())),
      signal,
    );
    for (const one of stillRead()) {
      const { topic, topicId, partition, written } = one;
      const found = committed?.get(placeOf(one));
      if (written?.offset === found?.offset) one.committed = written;
      this.#o.reader.assign({ topic, topicId: written?.topicId ?? topicId, partition, start: written ?? found });
    }
  }

  #stopReading(one: Owned): void {
    one.isRead = false;
    this.#o.reader.unassign(one);
  }

  #drop(partitions: readonly Owned[]): void {
    if (partitions.length === 0) return;
    const { groupId, signal, warn } = this.#group;
    const places = partitions.filter(isUncommitted).map(placeOf);
    if (this.#o.commits && places.length > 0 && !signal.aborted)
      warn(`Group ${groupId} has taken back ${places.join(', ')} before a commit; the last records may be read again`);
    for (const one of partitions) this.#owned.delete(placeOf(one));
    this.#o.onAssignment?.(this.all);
  }
}
