/**
 * Manages the partitions that a group member owns: passes their records to a `RecordSink`, and
 * commits the offsets up to which the sink has written them out.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { errorCodeOf } from '../../wire/refusal.ts';
import { toPartitionKey, type TopicPartition } from '../partition-offsets.ts';
import type { Assignment } from '../reader/assigned-partition.ts';
import type { ConsumerRecord, PollResult } from '../reader/fetched-records.ts';
import type { PartitionReader } from '../reader/partition-reader.ts';
import { isRetriableRequestError, RetryBackoff } from '../retries.ts';
import {
  commitOffsets,
  fetchStableCommittedOffsets,
  type CommitPosition,
} from './group-offsets.ts';
import type { GroupContext, Membership } from './group.ts';

/**
 * Writes records of one partition out. If it does not call `onWritten`, all records count as
 * written when the promise resolves. If it does, that number counts, even if the promise rejects.
 * The member stops if some records were not written.
 */
export type RecordSink = (
  records: readonly ConsumerRecord[],
  onWritten: (count: number) => void,
) => Promise<void>;

export interface OwnedPartitionsOptions {
  readonly reader: PartitionReader;
  readonly maxPollRecords: number;
  readonly shouldCommit: boolean;
  readonly getMembership: () => Membership;
  readonly onAssignment: ((partitions: readonly TopicPartition[]) => void) | undefined;
}

/**
 * Identifies a partition. `topicId` is set only with the protocol `consumer`, whose assignments
 * have topic ids.
 */
type PartitionIdentity = Pick<Assignment, 'topic' | 'topicId' | 'partition'>;

interface OwnedPartition extends PartitionIdentity {
  /** False from the moment in which the member begins to give the partition up. */
  isBeingRead: boolean;
  /** All records before this offset were written out. */
  writtenPosition?: CommitPosition | undefined;
  /**
   * The `writtenPosition` that was last committed. The two are compared by identity, because an
   * equal offset may belong to a former topic of the same name.
   */
  committedPosition?: CommitPosition | undefined;
  /**
   * Set once a commit has failed with a retriable error. That commit may still arrive and overwrite
   * a later one, so from then on every commit includes this partition, as all commits of Java's
   * consumer do.
   */
  hasLostCommit?: boolean;
  pendingWrite?: Promise<boolean>;
}

/**
 * Commit errors that mean the group has rebalanced or removed this member. They need no handling
 * here, because the member's heartbeats get them, too.
 */
const STALE_MEMBERSHIP_ERROR_CODES: ReadonlySet<number> = new Set([
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.GROUP_ID_NOT_FOUND,
]);

/**
 * STALE_MEMBER_EPOCH is retriable, too: a heartbeat in flight has raised the member epoch, and the
 * next attempt uses the new epoch.
 */
const isRetriableCommitError = (error: unknown): boolean =>
  isRetriableRequestError(error) || errorCodeOf(error) === ErrorCode.STALE_MEMBER_EPOCH;

const isUncommitted = ({ writtenPosition, committedPosition }: OwnedPartition): boolean =>
  writtenPosition !== committedPosition;

const needsCommit = (ownedPartition: OwnedPartition): boolean =>
  ownedPartition.hasLostCommit === true || isUncommitted(ownedPartition);

/**
 * Writes the records from `startIndex` up to `endIndex`, and advances the partition's
 * `writtenPosition`. Resolves with false if `write` has not written all of them.
 */
async function writeRecordSlice(
  write: RecordSink,
  ownedPartition: OwnedPartition,
  { records, nextPosition, topicId }: PollResult,
  startIndex: number,
  endIndex: number,
): Promise<boolean> {
  const slice = records.slice(startIndex, endIndex);
  let writtenCount: number | undefined;

  const onWritten = (count: number): void => {
    const firstUnwrittenRecord = records[startIndex + count];
    writtenCount = count;
    const position =
      firstUnwrittenRecord === undefined
        ? nextPosition
        : {
            offset: firstUnwrittenRecord.record.offset,
            leaderEpoch: firstUnwrittenRecord.leaderEpoch,
          };
    ownedPartition.writtenPosition = { ...position, topicId };
  };

  await write(slice, onWritten);
  if (writtenCount === undefined) onWritten(slice.length);
  return writtenCount === slice.length;
}

export class OwnedPartitions {
  readonly #group: GroupContext;
  readonly #options: OwnedPartitionsOptions;
  readonly #ownedByKey = new Map<string, OwnedPartition>();
  /** The partitions of the last `revoke`. */
  #lastRevokedByKey = new Map<string, OwnedPartition>();
  #commitQueue: Promise<unknown> = Promise.resolve();

  constructor(group: GroupContext, options: OwnedPartitionsOptions) {
    this.#group = group;
    this.#options = options;
  }

  get topicPartitions(): TopicPartition[] {
    return [...this.#ownedByKey.values()].map(({ topic, partition }) => ({ topic, partition }));
  }

  /**
   * Begins to read these partitions at their committed offsets. `shouldResumePositions` means that
   * no other member has had a partition since the last `revoke`. Partitions that this member gets
   * back then continue at their written positions, even if nothing was committed.
   */
  add(partitions: readonly PartitionIdentity[], shouldResumePositions = false): void {
    const addedPartitions = partitions.map(({ topic, topicId, partition }): OwnedPartition => {
      const writtenPosition = shouldResumePositions
        ? this.#lastRevokedByKey.get(toPartitionKey({ topic, partition }))?.writtenPosition
        : undefined;
      return { topic, topicId, partition, isBeingRead: true, writtenPosition };
    });
    for (const ownedPartition of addedPartitions) {
      this.#ownedByKey.set(toPartitionKey(ownedPartition), ownedPartition);
    }

    this.#group.runInBackground(this.#startReading(addedPartitions));
    this.#lastRevokedByKey = new Map();
    this.#options.onAssignment?.(this.topicPartitions);
  }

  /** Waits for the records that are being written, commits, and gives the partitions up. */
  async revoke(partitions: readonly TopicPartition[]): Promise<void> {
    const revokedPartitions = partitions.flatMap(
      (topicPartition) => this.#ownedByKey.get(toPartitionKey(topicPartition)) ?? [],
    );
    if (revokedPartitions.length === 0) return;

    for (const ownedPartition of revokedPartitions) this.#stopReading(ownedPartition);
    await Promise.allSettled(revokedPartitions.flatMap(({ pendingWrite }) => pendingWrite ?? []));
    await this.tryToCommit(this.#group.rebalanceTimeoutMs);

    // The member may have lost the partitions during the wait. Their positions must not be resumed
    // then.
    const stillOwnedPartitions = revokedPartitions.filter(
      (ownedPartition) => this.#ownedByKey.get(toPartitionKey(ownedPartition)) === ownedPartition,
    );
    this.#lastRevokedByKey = new Map(
      stillOwnedPartitions.map((ownedPartition) => [
        toPartitionKey(ownedPartition),
        ownedPartition,
      ]),
    );
    this.#drop(stillOwnedPartitions);
  }

  /** Gives up all partitions without a commit, because other members may own them already. */
  handlePartitionsLost(): void {
    this.#lastRevokedByKey = new Map();
    for (const ownedPartition of this.#ownedByKey.values()) this.#stopReading(ownedPartition);
    this.#drop([...this.#ownedByKey.values()]);
  }

  /**
   * Passes records to `write`, until the signal aborts or `write` reports that it has not written
   * all records.
   */
  async read(write: RecordSink, signal: AbortSignal): Promise<void> {
    const { maxPollRecords } = this.#options;
    while (!signal.aborted) {
      const pollResult = await this.#options.reader.poll(signal);
      if (pollResult === undefined) return;
      const ownedPartition = this.#ownedByKey.get(toPartitionKey(pollResult));
      if (ownedPartition === undefined) continue;

      const { records, nextPosition, topicId } = pollResult;
      // The position has moved without records, as it does past transaction markers. Unless that is
      // committed, the group keeps a lag with nothing to read.
      if (records.length === 0 && ownedPartition.isBeingRead) {
        ownedPartition.writtenPosition = { ...nextPosition, topicId };
      }

      for (let index = 0; index < records.length; index += maxPollRecords) {
        if (!ownedPartition.isBeingRead || signal.aborted) break;

        const endIndex = index + maxPollRecords;
        ownedPartition.pendingWrite = writeRecordSlice(
          write,
          ownedPartition,
          pollResult,
          index,
          endIndex,
        );
        if (!(await ownedPartition.pendingWrite)) return;
      }
    }
  }

  /** Commits what was written out. Throws a Refusal if that has not succeeded after `timeoutMs`. */
  async commit(timeoutMs: number): Promise<void> {
    const { kafka, signal } = this.#group;
    const retries = new RetryBackoff(kafka, timeoutMs);

    for (;;) {
      // One commit runs at a time, so that an earlier offset cannot overtake a later one.
      const attempt = this.#commitQueue.then(() => this.#commitOnce());
      this.#commitQueue = attempt.catch(() => undefined);

      try {
        return await attempt;
      } catch (error) {
        const isDeleted = errorCodeOf(error) === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
        if (isDeleted || !isRetriableCommitError(error) || retries.isExpired || signal.aborted) {
          throw error;
        }
      }

      await retries.pause(signal);
    }
  }

  /** Like `commit`, but ignores retriable errors and errors from a rebalance. */
  async tryToCommit(timeoutMs: number): Promise<void> {
    try {
      await this.commit(timeoutMs);
    } catch (error) {
      if (!isRetriableCommitError(error) && !STALE_MEMBERSHIP_ERROR_CODES.has(errorCodeOf(error))) {
        throw error;
      }
    }
  }

  async #commitOnce(): Promise<void> {
    if (!this.#options.shouldCommit) return;
    const partitionsToCommit = [...this.#ownedByKey.values()].filter(needsCommit);
    if (partitionsToCommit.length === 0) return;

    // Remembers the positions that this request sends. `writtenPosition` may advance during the
    // request, and the new value must not count as committed.
    const positions = partitionsToCommit.map(({ writtenPosition }) => writtenPosition);
    const offsets = partitionsToCommit.map(({ topic, partition, writtenPosition }) => ({
      topic,
      partition,
      ...(writtenPosition as CommitPosition),
    }));

    try {
      await commitOffsets(this.#group, this.#options.getMembership(), offsets);
    } catch (error) {
      if (isRetriableRequestError(error)) {
        for (const ownedPartition of partitionsToCommit) ownedPartition.hasLostCommit = true;
      }
      throw error;
    }

    for (const [index, ownedPartition] of partitionsToCommit.entries()) {
      ownedPartition.committedPosition = positions[index];
    }
  }

  async #startReading(addedPartitions: readonly OwnedPartition[]): Promise<void> {
    const { kafka, signal } = this.#group;
    const listActivePartitions = (): OwnedPartition[] =>
      addedPartitions.filter(({ isBeingRead }) => isBeingRead);

    const retries = new RetryBackoff(kafka, Infinity);
    const committedOffsetsByKey = await retries.run(async () => {
      const activePartitions = listActivePartitions();
      if (activePartitions.length === 0) return undefined;
      return fetchStableCommittedOffsets(this.#group, activePartitions);
    }, signal);

    for (const ownedPartition of listActivePartitions()) {
      const { topic, topicId, partition, writtenPosition } = ownedPartition;
      const committedOffset = committedOffsetsByKey?.get(toPartitionKey(ownedPartition));
      if (writtenPosition?.offset === committedOffset?.offset) {
        ownedPartition.committedPosition = writtenPosition;
      }

      this.#options.reader.assign({
        topic,
        topicId: writtenPosition?.topicId ?? topicId,
        partition,
        start: writtenPosition ?? committedOffset,
      });
    }
  }

  #stopReading(ownedPartition: OwnedPartition): void {
    ownedPartition.isBeingRead = false;
    this.#options.reader.unassign(ownedPartition);
  }

  #drop(partitions: readonly OwnedPartition[]): void {
    if (partitions.length === 0) return;

    const { groupId, signal, warn } = this.#group;
    const uncommittedKeys = partitions.filter(isUncommitted).map(toPartitionKey);
    if (this.#options.shouldCommit && uncommittedKeys.length > 0 && !signal.aborted) {
      warn(
        `Group ${groupId} has taken back ${uncommittedKeys.join(', ')} before a commit; the last records may be read again`,
      );
    }

    for (const ownedPartition of partitions) {
      this.#ownedByKey.delete(toPartitionKey(ownedPartition));
    }
    this.#options.onAssignment?.(this.topicPartitions);
  }
}
