/**
 * Creates, rolls, deletes and replaces the segments of a log.
 *
 * Invariants: a rolled segment is written with its indexes and a producer snapshot before the next
 * one starts, and is synced in the background. A deleted segment is renamed immediately and removed
 * after file.delete.delay.ms, so that pending responses can still be sent from it. All functions
 * throw StorageFailure. Source: Apache Kafka's UnifiedLog.roll and LocalLog.deleteSegmentFiles.
 */
import { REMOVAL_RETRY_MS, tryRemoveDeletedPath } from '../files/deleted-files.ts';
import type { LogConfig } from '../log-config.ts';
import type { LogState } from '../log-state.ts';
import type { ValidatedRecords } from '../appending/validator-contract.ts';
import { createEmptySegment } from '../lifecycle/recovery.ts';
import { Segment } from './segment.ts';
import { CLEANED_SUFFIX, DELETED_SUFFIX, SWAP_SUFFIX } from './segment-names.ts';

export function shouldRoll(
  log: LogState,
  { records, lastOffset, maxTimestamp }: ValidatedRecords,
): boolean {
  const { segmentBytes, segmentIndexBytes } = log.config;
  const segment = log.segments.active;
  if (segment.size > segmentBytes - records.length || !segment.canHoldOffset(lastOffset)) {
    return true;
  }
  if (segment.size === 0) return false;

  const waitedMs = segment.computeAgeForRollMs(maxTimestamp);
  const isTooOld = waitedMs > computeMaxSegmentMs(log.config) - segment.rollJitterMs;
  return isTooOld || segment.indexes.areFull(segmentIndexBytes);
}

/**
 * Returns the age at which a segment is rolled: segment.ms, or for a compacted topic
 * max.compaction.lag.ms if that is less, because a record is compacted only once its segment is
 * rolled.
 */
function computeMaxSegmentMs({ cleanupPolicy, maxCompactionLagMs, segmentMs }: LogConfig): number {
  return cleanupPolicy.includes('compact') && maxCompactionLagMs > 0
    ? Math.min(maxCompactionLagMs, segmentMs)
    : segmentMs;
}

/** Chooses at random how much earlier than segment.ms the active segment is rolled. */
export function randomizeRollJitter({ segments, config, options }: LogState): void {
  const { segmentMs, segmentJitterMs } = config;
  if (segmentJitterMs > 0) {
    segments.active.rollJitterMs = options.random.below(Math.min(segmentJitterMs, segmentMs));
  }
}

function startNewSegment(log: LogState, offset: number): void {
  const { files, clock } = log.options;
  log.segments.add(
    createEmptySegment({ files, handles: log.handles, clock, directory: log.directory }, offset),
  );
  randomizeRollJitter(log);
}

/**
 * Starts the next segment at `offset`. Does nothing if the active segment is empty and already
 * starts there.
 */
export function rollSegment(log: LogState, offset: number): void {
  const { segments, writer, producerState } = log;
  const { active: activeSegment } = segments;
  if (activeSegment.baseOffset === offset && activeSegment.size === 0) return;

  writer.finishActiveSegment();
  activeSegment.indexes.finalizeAndUnload();
  startNewSegment(log, offset);

  // The snapshot preserves the producers when retention deletes the segments with their batches.
  producerState.endOffset = offset;
  producerState.takeSnapshot();
  producerState.snapshots.removeInvalidatedFiles();

  writer.onSegmentRolled(activeSegment);
  writer.advanceWrittenOffset();
}

export function discardSegments(log: LogState, segmentsToDelete: readonly Segment[]): void {
  const { segments, writer, producerState } = log;
  const deletedFileNames: string[] = [];
  for (const segment of segmentsToDelete) {
    segments.remove(segment);
    writer.onSegmentDeleted(segment);
    deletedFileNames.push(...segment.renameToDeleted());

    const snapshotPath = producerState.snapshots.detachSnapshotFile(segment.baseOffset);
    deletedFileNames.push(...renameSnapshotToDeleted(log, snapshotPath));
  }

  scheduleFileRemoval(log, segmentsToDelete, deletedFileNames);
}

/** Marks the snapshot as deleted; returns its new name, if it exists. */
function renameSnapshotToDeleted(
  { handles, options: { files } }: LogState,
  path: string | undefined,
): string[] {
  if (path === undefined) return [];

  handles.closeFile(path);
  if (files.stat(path) === undefined) return [];

  files.rename(path, path + DELETED_SUFFIX);
  return [path.slice(path.lastIndexOf('/') + 1) + DELETED_SUFFIX];
}

/**
 * Removes the files after file.delete.delay.ms. If the log is closed before that, the files are
 * removed when it is opened again.
 */
export function scheduleFileRemoval(
  log: LogState,
  discardedSegments: readonly Segment[],
  fileNames: readonly string[],
  isRetry = false,
): void {
  if (fileNames.length === 0 || log.isClosed) return;

  const delayMs = isRetry ? REMOVAL_RETRY_MS : log.config.fileDeleteDelayMs;
  const timer = log.options.clock.after(delayMs, () => {
    for (const segment of discardedSegments) segment.markFilesRemoved();
    log.removalTimers = log.removalTimers.filter((otherTimer) => otherTimer !== timer);

    const previousRemoval = log.pendingRemoval ?? Promise.resolve();
    log.pendingRemoval = previousRemoval
      .then(() => removeFiles(log, fileNames, isRetry))
      .catch((error: unknown) => {
        log.writer.fail(error);
      });
  });
  log.removalTimers = [...log.removalTimers, timer];
}

async function removeFiles(
  log: LogState,
  fileNames: readonly string[],
  isRetry: boolean,
): Promise<void> {
  const namesInUse: string[] = [];
  for (const name of fileNames) {
    if (log.isClosed || log.failure !== undefined) return;
    const isRemoved = await tryRemoveDeletedPath(log.options, `${log.directory}/${name}`, isRetry);
    if (!isRemoved) namesInUse.push(name);
  }

  scheduleFileRemoval(log, [], namesInUse, true);
}

export function resetSegments(log: LogState, offset: number): void {
  discardSegments(log, log.segments.values());
  startNewSegment(log, offset);
  log.writer.markDirectoryDirty();
}

/**
 * Replaces segments by their compacted segment, so that readers and crashes see either the old or
 * the new state. The segments in `oldSegments` must be adjacent and must not include the active
 * segment. The new segment has the base offset of the first one.
 *
 * The new files are renamed from `.cleaned` to `.swap` and then to their final names; in between,
 * the old files are renamed to `.deleted`. If a crash leaves a `.swap` file, recovery completes the
 * replacement. If there is none, recovery keeps the old segments. Each step is synced before the
 * next one. Readers see all segments change in one turn of the event loop. Source: Apache Kafka's
 * LocalLog.replaceSegments, which does not sync between its renames.
 */
export async function replaceSegments(
  log: LogState,
  cleanedSegment: { readonly size: number },
  oldSegments: readonly Segment[],
): Promise<void> {
  const { handles, segments, writer, producerState } = log;
  const { files, clock } = log.options;
  const { directory } = log;
  const [firstOldSegment] = oldSegments;
  if (firstOldSegment === undefined) return;

  const segment = new Segment(
    { files, handles, clock, directory },
    firstOldSegment.baseOffset,
    cleanedSegment.size,
    CLEANED_SUFFIX,
  );
  segment.rename(SWAP_SUFFIX);
  await files.syncDirectory(directory);

  const lastOldSegment = oldSegments.at(-1) ?? firstOldSegment;
  const nextSegment = segments.higherSegment(lastOldSegment.baseOffset);
  const endOffset = nextSegment?.baseOffset ?? writer.fileEndOffset;

  const deletedFileNames: string[] = [];
  for (const oldSegment of oldSegments) {
    segments.remove(oldSegment);
    writer.onSegmentDeleted(oldSegment);
    // The first snapshot stays, since the new segment starts at the same offset.
    const snapshotPath =
      oldSegment === firstOldSegment
        ? undefined
        : producerState.snapshots.detachSnapshotFile(oldSegment.baseOffset);
    deletedFileNames.push(
      ...oldSegment.renameToDeleted(),
      ...renameSnapshotToDeleted(log, snapshotPath),
    );
  }

  segments.add(segment);
  log.tailCache.evictBelow(endOffset);
  log.reader.invalidateCachedPositions();
  scheduleFileRemoval(log, oldSegments, deletedFileNames);
  await files.syncDirectory(directory);

  segment.rename('');
  await files.syncDirectory(directory);
}
