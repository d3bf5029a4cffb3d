/**
 * The metadata log as the quorum sees it: its records, its newest snapshot, and the voters that
 * they name.
 *
 * Invariants: no read overlaps with a truncation. The voters are those of the last Voters record,
 * committed or not. Source: Apache Kafka's KafkaRaftLog and KRaftControlRecordStateMachine.
 */
import type { LogReadResult, ReadBound } from '../../log/log-contract.ts';
import type { Log } from '../../log/log.ts';
import { OffsetOutOfRange } from '../../log/reading/offset-out-of-range.ts';
import { CorruptBatch } from '../../log/segments/corrupt-batch.ts';
import type { VoterSetFromLog, QuorumLog } from '../../machine/quorum/contract.ts';
import type { Voter } from '../../machine/quorum/messages.ts';
import { parseBatches, type RecordBatch } from '../../wire/record-batch.ts';
import { type Files, StorageFailure } from '../../world/files.ts';
import { decodeControlBatch } from '../metadata/metadata-batch.ts';
import { type SnapshotId, listSnapshots, readValidBatches } from '../metadata/metadata-snapshot.ts';
import { voterFromRecord } from '../metadata/quorum-records.ts';

export interface Snapshot {
  readonly id: SnapshotId;
  readonly batches: readonly RecordBatch[];
}

const NO_BATCHES = Buffer.alloc(0);

/**
 * Cuts `bytes` off before the first damaged batch. No checksum covers the base offset, but a wrong
 * one is detected because the metadata log has no gaps.
 */
function trimAtDamage(bytes: Buffer, fromOffset: number): Buffer {
  let nextOffset = fromOffset;
  let endPosition = 0;
  for (const { baseOffset, lastOffset, sizeInBytes } of readValidBatches(bytes)) {
    const isInOrder = endPosition === 0 ? baseOffset <= nextOffset : baseOffset === nextOffset;
    if (!isInOrder) break;

    nextOffset = lastOffset + 1;
    endPosition += sizeInBytes;
  }

  return bytes.subarray(0, endPosition);
}

export class ReplicatedLog implements QuorumLog {
  readonly files: Files;
  readonly log: Log;
  syncedOffset = 0;
  snapshot: SnapshotId | undefined;
  #voterHistory: VoterSetFromLog[] = [];
  #leaderChanges: { readonly offset: number; readonly voterIds: readonly number[] }[] = [];
  /**
   * Lets `sync` notice a truncation during its flush. Such a sync does not cover the records that
   * were appended after the truncation.
   */
  #truncationCount = 0;
  #pendingTruncation: Promise<void> | undefined;
  /** The reads that wait for the disk, each with its sequence number, oldest first. */
  readonly #pendingReads = new Map<Promise<unknown>, number>();
  #readCount = 0;

  private constructor(files: Files, log: Log) {
    this.files = files;
    this.log = log;
  }

  /**
   * Wraps an open log, and reads its control records to find the voters. `snapshot` is the newest
   * one, or the bootstrap checkpoint. `createCorruptionError` builds the error to throw for a batch
   * that cannot be read.
   */
  static async open(
    files: Files,
    log: Log,
    snapshot: Snapshot | undefined,
    createCorruptionError: (offset: number, error: unknown) => Error,
  ): Promise<ReplicatedLog> {
    const replicatedLog = new ReplicatedLog(files, log);
    if (snapshot !== undefined) replicatedLog.#resetToSnapshot(snapshot);

    const fromOffset = snapshot?.id.endOffset ?? 0;
    if (fromOffset >= log.logEndOffset) return replicatedLog;

    // Check the base offsets. Recovery has verified the checksums, but they do not cover that
    // field. The replay would skip a batch that seems to precede the snapshot, and with it perhaps
    // a topic or an ACL.
    let nextOffset = fromOffset;
    try {
      for await (const batch of log.readBatches(fromOffset)) {
        const { baseOffset } = batch;
        const isFirstBatch = nextOffset === fromOffset;
        const skipsRecords = isFirstBatch
          ? baseOffset > fromOffset || baseOffset < 0
          : baseOffset < fromOffset;
        if (skipsRecords) throw new Error(`the next batch has the offset ${baseOffset}`);

        replicatedLog.#trackControlRecords(batch);
        nextOffset = batch.lastOffset + 1;
      }
    } catch (error) {
      throw error instanceof StorageFailure ? error : createCorruptionError(nextOffset, error);
    }
    return replicatedLog;
  }

  get startOffset(): number {
    return this.log.logStartOffset;
  }

  get endOffset(): number {
    return this.log.logEndOffset;
  }

  get lastEpoch(): number {
    return Math.max(this.log.leaderEpochs.latestEpoch, this.snapshot?.epoch ?? 0);
  }

  get oldestPendingRead(): number | undefined {
    const [oldest] = this.#pendingReads.values();
    return oldest;
  }

  get voters(): VoterSetFromLog | undefined {
    return this.#voterHistory.at(-1);
  }

  get leaderChangeVoterIds(): readonly number[] {
    return this.#leaderChanges.at(-1)?.voterIds ?? [];
  }

  endOffsetForEpoch(epoch: number): ReturnType<Log['endOffsetForEpoch']> {
    const { log, lastEpoch } = this;
    if (epoch >= lastEpoch) return { leaderEpoch: lastEpoch, endOffset: log.logEndOffset };

    const epochEnd = log.endOffsetForEpoch(epoch);
    const { logStartOffset } = log;
    if (epochEnd.endOffset > logStartOffset) return epochEnd;

    // The epoch ends at or before the log's start. Take the epoch of the last record before the log
    // from the snapshot that ends there.
    const precedingSnapshot = listSnapshots(this.files, log.directory).find(
      ({ endOffset }) => endOffset === logStartOffset,
    );
    return { leaderEpoch: precedingSnapshot?.epoch ?? epoch, endOffset: logStartOffset };
  }

  /** Makes these the voters of a new log, as a bootstrap checkpoint does. */
  setInitialVoters(voters: readonly Voter[]): void {
    this.#voterHistory = [{ voters, offset: -1 }];
  }

  /** Throws StorageFailure, or an Error if the segments are too small. */
  appendAsLeader(batch: Buffer, epoch: number): void {
    const { log } = this;
    const { segmentBytes, maxMessageBytes } = log.config;
    const appendResult = log.append(batch, { leaderEpoch: epoch, origin: 'raft' });
    if (appendResult.ok) return this.#trackAllControlRecords(batch);

    if (log.failure !== undefined) throw log.failure;
    if (batch.length <= segmentBytes) {
      throw new Error(
        `the metadata log refused its own batch: error ${appendResult.error}, ${appendResult.message}`,
      );
    }
    throw new Error(
      `internal.metadata.log.segment.bytes is ${segmentBytes}, and a batch of metadata takes ${batch.length} bytes: ` +
        `remove that setting, or set it to ${maxMessageBytes}`,
    );
  }

  /**
   * Appends the batches that the leader of `epoch` has sent. Stops before a batch that is
   * incomplete or damaged, or that has a higher leader epoch.
   */
  appendAsFollower(records: Buffer, epoch: number): void {
    const { log } = this;
    for (const batch of readValidBatches(records)) {
      if (batch.partitionLeaderEpoch > epoch) return;
      if (batch.baseOffset !== log.logEndOffset) {
        throw new Error(
          `the quorum's leader has sent a batch at offset ${batch.baseOffset} for a log that ends at ${log.logEndOffset}`,
        );
      }

      // One batch at a time, since the leader's segments may be larger than those of this log.
      const appendResult = log.append(batch.bytes, { leaderEpoch: epoch, origin: 'replication' });
      if (!appendResult.ok) {
        if (log.failure !== undefined) throw log.failure;
        throw new Error(
          `the metadata log refuses its leader's records: error ${appendResult.error}`,
        );
      }
      this.#trackControlRecords(batch);
    }
  }

  /**
   * Writes the queued batches without further delay, syncs the log, and advances `syncedOffset`.
   * Rejects with StorageFailure.
   */
  async sync(): Promise<void> {
    const { endOffset } = this;
    const truncationCount = this.#truncationCount;
    await this.log.flush();
    if (truncationCount === this.#truncationCount) {
      this.syncedOffset = Math.max(this.syncedOffset, endOffset);
    }
  }

  /**
   * Returns whole batches up to the first damaged one, and none if the offset is outside the log.
   */
  async read(offset: number, maxBytes: number, readBound: ReadBound): Promise<Buffer> {
    while (this.#pendingTruncation !== undefined) await this.#pendingTruncation;
    if (offset < this.startOffset || offset >= this.endOffset) return NO_BATCHES;

    try {
      const bytes = Buffer.concat([await this.#readUnchecked(offset, maxBytes, readBound)].flat());
      const batches = trimAtDamage(bytes, offset);
      if (batches.length === 0 && bytes.length > 0) {
        this.log.reportDamage(offset, 'its offset, length, magic or checksum is wrong');
      }
      return batches;
    } catch (error) {
      // Return nothing if the records were deleted during the read because a snapshot covers them.
      // Do the same for a CorruptBatch, which the log has already reported.
      if (error instanceof OffsetOutOfRange || error instanceof CorruptBatch) return NO_BATCHES;
      throw error;
    }
  }

  async #readUnchecked(
    offset: number,
    maxBytes: number,
    readBound: ReadBound,
  ): Promise<LogReadResult['records']> {
    const readResult = this.log.read(offset, { maxBytes, minOneBatch: true, readBound });
    if (!(readResult instanceof Promise)) return readResult.records;

    this.#pendingReads.set(readResult, ++this.#readCount);
    const { records } = await readResult.finally(() => this.#pendingReads.delete(readResult));
    return records;
  }

  truncateTo(offset: number): Promise<void> {
    return this.#truncate(async () => {
      await this.log.truncateTo(offset);
      // A Voters record takes effect before its commit, so its removal must bring back the earlier
      // voters.
      this.#voterHistory = this.#voterHistory.filter((entry) => entry.offset < offset);
      this.#leaderChanges = this.#leaderChanges.filter((entry) => entry.offset < offset);
    });
  }

  /** Replaces all records by a snapshot whose file is durable. */
  async replaceWithSnapshot(snapshot: Snapshot): Promise<void> {
    // First remove the records after the snapshot. Segments are deleted one by one, and a crash
    // must not leave one that starts after the snapshot.
    if (this.endOffset > snapshot.id.endOffset) await this.truncateTo(snapshot.id.endOffset);

    await this.#truncate(async () => {
      await this.log.truncateFullyAndStartAt(snapshot.id.endOffset);
      this.#resetToSnapshot(snapshot);
    });
  }

  /**
   * Notes a snapshot that this node has taken, and forgets the Voters and LeaderChange records that
   * are no longer needed.
   */
  onSnapshotTaken(id: SnapshotId): void {
    if (id.endOffset <= (this.snapshot?.endOffset ?? 0)) return;
    this.snapshot = id;

    // Keep the last entry before the snapshot's end: a truncation can make it the current one
    // again.
    const isNeeded = (
      _entry: unknown,
      index: number,
      entries: readonly { readonly offset: number }[],
    ): boolean => (entries[index + 1]?.offset ?? Infinity) >= id.endOffset;
    this.#voterHistory = this.#voterHistory.filter(isNeeded);
    this.#leaderChanges = this.#leaderChanges.filter(isNeeded);
  }

  /** Resolves when no read is in progress. */
  async waitForReads(): Promise<void> {
    await Promise.allSettled(this.#pendingReads.keys());
  }

  async #truncate(remove: () => Promise<void>): Promise<void> {
    const { log, files } = this;
    const removalPromise = this.waitForReads().then(remove);
    this.#pendingTruncation = removalPromise.catch(() => undefined);
    await removalPromise.finally(() => {
      this.#pendingTruncation = undefined;
    });

    this.#truncationCount++;
    this.syncedOffset = Math.min(this.syncedOffset, log.logEndOffset);

    // Sync the truncation, or a power failure could bring back removed records after those that
    // replace them.
    await Promise.all([
      log.segmentList().at(-1)?.sync({ withIndexes: false }),
      files.syncDirectory(log.directory),
      this.sync(),
    ]);
  }

  #resetToSnapshot({ id, batches }: Snapshot): void {
    this.snapshot = id.endOffset > 0 ? id : undefined;
    this.#leaderChanges = [];
    this.#voterHistory = [];
    for (const batch of batches) this.#trackControlRecords(batch, id.endOffset - 1);
  }

  #trackAllControlRecords(records: Buffer): void {
    for (const batch of parseBatches(records)) this.#trackControlRecords(batch);
  }

  /**
   * Notes the Voters and LeaderChange records of a batch. For a batch of a snapshot, whose offsets
   * are not those of the log, pass the `logOffset` at which to note them.
   */
  #trackControlRecords(batch: RecordBatch, logOffset?: number): void {
    if (!batch.isControl) return;

    for (const entry of decodeControlBatch(batch)) {
      const { kind, value } = entry.record;
      const offset = logOffset ?? entry.offset;
      if (kind === 'KRaftVoters' && value.voters.length > 0) {
        this.#voterHistory.push({ offset, voters: value.voters.map(voterFromRecord) });
      }
      if (kind === 'LeaderChange') {
        this.#leaderChanges.push({ offset, voterIds: value.voters.map(({ voterId }) => voterId) });
      }
    }
  }
}
