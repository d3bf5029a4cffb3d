/**
 * Decides when to take snapshots of the metadata log, and how much history to keep (KIP-630).
 *
 * A snapshot is due after enough bytes, or after enough time if anything was appended. It always
 * ends at the end of a batch.
 *
 * Old snapshots are deleted when they exceed the retention time, or when the snapshots and the log
 * together exceed the retention size. The log before the oldest remaining snapshot is deleted with
 * them. The newest snapshot always stays.
 *
 * Source: Apache Kafka's SnapshotGenerator, KafkaMetadataLog.maybeClean and
 * RaftMetadataLogCleanerManager.
 */
import { JobScheduler } from '../../log/directories/jobs.ts';
import type { Log } from '../../log/log.ts';
import { generateImageRecords } from '../../machine/metadata/image-records.ts';
import type { Clock } from '../../world/clock.ts';
import type { Files } from '../../world/files.ts';
import { ClockTimeSlicer } from '../../world/slices.ts';
import {
  DELETED_SNAPSHOT_SUFFIX,
  type SnapshotId,
  formatSnapshotName,
  listSnapshots,
  readSnapshotTimestamp,
  writeSnapshot,
} from './metadata-snapshot.ts';
import type { MetadataState } from './metadata-state.ts';

export interface SnapshotRules {
  /** metadata.log.max.record.bytes.between.snapshots */
  readonly maxBytesBetweenSnapshots: number;
  /** metadata.log.max.snapshot.interval.ms; 0 disables snapshots by time. */
  readonly maxIntervalMs: number;
  /**
   * metadata.max.retention.bytes, for the log and its snapshots together; negative means unlimited.
   */
  readonly retentionBytes: number;
  /** metadata.max.retention.ms; negative means unlimited. */
  readonly retentionMs: number;
}

export const DEFAULT_SNAPSHOT_RULES: SnapshotRules = {
  maxBytesBetweenSnapshots: 20 * 1024 * 1024,
  maxIntervalMs: 3_600_000,
  retentionBytes: 100 * 1024 * 1024,
  retentionMs: 604_800_000,
};

const CLEANING_INTERVAL_MS = 60_000;

export interface MetadataSnapshotsOptions {
  readonly files: Files;
  readonly clock: Clock;
  readonly log: Log;
  readonly state: MetadataState;
  readonly rules: SnapshotRules;
  onDue(): void;
  onFailure(error: unknown): void;
}

export class MetadataSnapshots {
  readonly #options: MetadataSnapshotsOptions;
  readonly #jobs: JobScheduler;
  #bytesSinceSnapshot: number;
  /** Time of the last snapshot; before the first snapshot, time of startup. */
  #lastSnapshotMs: number;
  #isWritingSnapshot = false;

  /** `bytesSinceSnapshot`: bytes in the log after the newest snapshot. */
  constructor(options: MetadataSnapshotsOptions, bytesSinceSnapshot = 0) {
    this.#options = options;
    this.#bytesSinceSnapshot = bytesSinceSnapshot;
    this.#lastSnapshotMs = options.clock.monotonic();
    this.#jobs = new JobScheduler({
      clock: options.clock,
      isStopped: () => options.log.failure !== undefined,
      onFailure: (error) => options.onFailure(error),
    });
  }

  start(): void {
    const { rules, onDue } = this.#options;
    this.#jobs.schedulePeriodic(CLEANING_INTERVAL_MS, async () => this.clean());

    if (rules.maxIntervalMs <= 0) return;
    this.#jobs.schedulePeriodic(Math.min(rules.maxIntervalMs, CLEANING_INTERVAL_MS), async () => {
      if (this.isDue) onDue();
    });
  }

  addAppendedBytes(bytes: number): void {
    this.#bytesSinceSnapshot += bytes;
  }

  get isDue(): boolean {
    const { maxBytesBetweenSnapshots, maxIntervalMs } = this.#options.rules;
    if (this.#bytesSinceSnapshot === 0 || this.#isWritingSnapshot) return false;
    // Take no snapshot before the bootstrap records of a new cluster are committed: until then,
    // there is no metadata.version that determines the format of the records.
    if (this.#options.state.committedImage.features.size === 0) return false;

    const isIntervalElapsed =
      maxIntervalMs > 0 && this.#options.clock.monotonic() - this.#lastSnapshotMs >= maxIntervalMs;
    return isIntervalElapsed || this.#bytesSinceSnapshot >= maxBytesBetweenSnapshots;
  }

  /**
   * Writes a snapshot of `committedImage`. The caller must not change that image until `onWritten`
   * is called or the promise resolves. Resolves with undefined if no new snapshot is needed.
   * Rejects with StorageFailure.
   */
  async takeSnapshot(onWritten?: () => void): Promise<SnapshotId | undefined> {
    const { files, clock, log, state } = this.#options;
    const { committedImage, committedTimestampMs, kraftVersion, voters } = state;
    const id: SnapshotId = { endOffset: committedImage.offset + 1, epoch: committedImage.epoch };
    this.#bytesSinceSnapshot = 0;
    this.#lastSnapshotMs = clock.monotonic();

    const newestId = listSnapshots(files, log.directory).at(-1);
    if (newestId !== undefined && newestId.endOffset >= id.endOffset) return undefined;

    const contents = {
      id,
      lastTimestampMs: committedTimestampMs,
      kraftVersion,
      voters,
      records: generateImageRecords(committedImage),
    };

    this.#isWritingSnapshot = true;
    await writeSnapshot(
      files,
      log.directory,
      contents,
      clock.now(),
      new ClockTimeSlicer(clock, { mayItemsBeSlow: true }),
      onWritten,
    );
    this.#isWritingSnapshot = false;
    return id;
  }

  /** Deletes old snapshots, and the log before the oldest remaining one. Throws StorageFailure. */
  clean(): void {
    const { files, clock, log, rules } = this.#options;
    const { directory } = log;
    const snapshotIds = listSnapshots(files, directory);
    // The newest snapshot always stays. Delete nothing while a snapshot is being written: followers
    // can fetch the new snapshot only after its sync, and need the log until then.
    if (snapshotIds.length < 2 || this.#isWritingSnapshot) return;

    const sizes = new Map<SnapshotId, number>();
    for (const id of snapshotIds) {
      sizes.set(id, files.stat(`${directory}/${formatSnapshotName(id)}`)?.size ?? 0);
    }
    let snapshotBytes = 0;
    for (const size of sizes.values()) snapshotBytes += size;

    this.#deleteWhile([...sizes.keys()], (id) => {
      if (rules.retentionBytes < 0 || log.sizeInBytes + snapshotBytes <= rules.retentionBytes) {
        return false;
      }
      snapshotBytes -= sizes.get(id) ?? 0;
      return true;
    });

    this.#deleteWhile(listSnapshots(files, directory), (id) => {
      if (rules.retentionMs < 0) return false;
      const timestamp = readSnapshotTimestamp(files, directory, id);
      return timestamp !== undefined && clock.now() - timestamp > rules.retentionMs;
    });
  }

  /** Deletes snapshots, oldest first, while `mayDelete` allows it and a newer one exists. */
  #deleteWhile(ids: readonly SnapshotId[], mayDelete: (id: SnapshotId) => boolean): void {
    for (const [index, id] of ids.entries()) {
      const nextId = ids[index + 1];
      if (nextId === undefined) return;
      // A snapshot that ends above the high watermark has just been fetched from the leader, and is
      // about to replace this follower's log. Keep the older snapshots until it has done so.
      if (nextId.endOffset > this.#options.log.highWatermark) return;
      if (!mayDelete(id)) return;

      this.#deleteBefore(nextId, ids.slice(0, index + 1));
    }
  }

  #deleteBefore(id: SnapshotId, olderIds: readonly SnapshotId[]): void {
    const { files, log } = this.#options;
    // The log of a follower may already start at the snapshot, if it has fetched that from its
    // leader.
    if (log.logStartOffset < id.endOffset) log.advanceLogStartOffset(id.endOffset);
    log.deleteOldSegments();

    for (const olderId of olderIds) {
      const path = `${log.directory}/${formatSnapshotName(olderId)}`;
      if (files.stat(path) === undefined) continue;
      files.rename(path, path + DELETED_SNAPSHOT_SUFFIX);
      log.scheduleFileRemoval(formatSnapshotName(olderId) + DELETED_SNAPSHOT_SUFFIX);
    }
  }

  stop(): void {
    this.#jobs.stop();
  }
}
