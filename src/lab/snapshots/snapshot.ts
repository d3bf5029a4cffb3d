/** Copies the logs and the metadata of a node into a snapshot. */
import { generateImageRecords } from '../../machine/metadata/image-records.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import type { Log } from '../../log/log.ts';
import type { Partition } from '../../partition/partition.ts';
import { formatPartitionDirectoryName } from '../../log/directories/partition-directory-name.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import type { Files } from '../../world/files.ts';
import { forEachConcurrently, type TimeSlicerClock } from '../../world/slices.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { CopiedPartition } from './snapshot-folder.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import { createIgnoredDirectory } from '../../log/directories/ignored-directory.ts';

/**
 * An active segment above this size is rolled before the snapshot, because the files of closed
 * segments can be shared instead of copied.
 */
const MAX_COPIED_SEGMENT_BYTES = 1024 * 1024;

/** Records that describe this node, and not the state of the cluster. */
const NODE_RECORD_KINDS: ReadonlySet<string> = new Set([
  'FeatureLevelRecord',
  'RegisterBrokerRecord',
  'RegisterControllerRecord',
]);

export interface LogToCopy {
  readonly topic: string;
  readonly index: number;
  readonly log: Log;
  /** Index of the snapshot folder to which the log is copied. */
  readonly folderIndex: number;
}

export function assertPartitionOnline({ unavailabilityError, name }: Partition): void {
  if (unavailabilityError !== ErrorCode.NONE) {
    throw new Refusal(
      'conflict',
      `the log directory of ${name} is offline; a snapshot needs all log directories`,
    );
  }
}

/**
 * Copies that were made before clients were held, by their folders. A copy that has failed is
 * undefined.
 */
export type PrecopiedLogsByFolder = Map<string, LogCopy | undefined>;

interface LogCopy {
  readonly log: Log;
  readonly fingerprint: string;
  readonly copiedPartition: CopiedPartition;
}

export interface LogCopyContext {
  readonly listLogs: () => readonly LogToCopy[];
  readonly files: Files;
  readonly clock: TimeSlicerClock;
  readonly folders: readonly string[];
  readonly isTemporary: boolean;
}

const getTargetFolder = (
  { topic, index, folderIndex }: LogToCopy,
  { folders }: LogCopyContext,
): string => `${folders[folderIndex]}/${formatPartitionDirectoryName(topic, index)}`;

/**
 * Identifies a log's contents, to detect changes since its early copy. It includes the leader
 * epoch, which a truncation raises, so equal fingerprints mean equal records.
 */
const computeLogFingerprint = (log: Log): string =>
  `${log.logStartOffset} ${log.logEndOffset} ${log.leaderEpochs.latestEpoch}`;

/**
 * Copies the logs before client requests are held. Ignores failures: `copyLogs` repeats those
 * copies, and reports their errors.
 */
export async function precopyLogsWhileClientsRun(
  context: LogCopyContext,
): Promise<PrecopiedLogsByFolder> {
  const earlyCopies: PrecopiedLogsByFolder = new Map();
  await forEachFlushedLog(context, async (logToCopy) => {
    const folder = getTargetFolder(logToCopy, context);
    earlyCopies.set(folder, undefined);
    earlyCopies.set(folder, await copyLog(logToCopy, folder).catch(() => undefined));
  }).catch(() => undefined);
  return earlyCopies;
}

/**
 * Copies the logs in time slices, except those that have not changed since their early copy.
 * Clients are held meanwhile. Coordinators may still write, which is harmless: they also write
 * between the copies that the brokers of a cluster make.
 */
export async function copyLogs(
  context: LogCopyContext,
  earlyCopies: PrecopiedLogsByFolder,
): Promise<CopiedPartition[]> {
  const copiedPartitions: CopiedPartition[] = [];
  const unchangedLogs = new Set<Log>();
  const outdatedFolders = new Set(earlyCopies.keys());
  for (const logToCopy of context.listLogs()) {
    if (logToCopy.log.isDormant) continue;

    const folder = getTargetFolder(logToCopy, context);
    const copy = earlyCopies.get(folder);
    const isUnchanged =
      copy?.log === logToCopy.log && copy.fingerprint === computeLogFingerprint(logToCopy.log);
    if (!isUnchanged) continue;

    copiedPartitions.push(copy.copiedPartition);
    unchangedLogs.add(logToCopy.log);
    outdatedFolders.delete(folder);
  }

  // These copies have failed, or their logs have changed or gone. Their files must not stay in the
  // snapshot.
  await forEachConcurrently([...outdatedFolders], context.clock, (folder) =>
    context.files.removeLater(folder),
  );

  const listLogs = (): readonly LogToCopy[] =>
    context.listLogs().filter(({ log }) => !unchangedLogs.has(log));
  await forEachFlushedLog({ ...context, listLogs }, async (logToCopy) => {
    const { copiedPartition } = await copyLog(logToCopy, getTargetFolder(logToCopy, context));
    copiedPartitions.push(copiedPartition);
  });
  return copiedPartitions;
}

/**
 * Calls `run` for each log that has records, once its closed segments are on disk and can be
 * shared.
 */
function forEachFlushedLog(
  { listLogs, files, clock, folders, isTemporary }: LogCopyContext,
  run: (logToCopy: LogToCopy) => Promise<void>,
): Promise<void> {
  const logs = listLogs().map(({ log }) => log);
  return withCompactionPaused(logs, async () => {
    const activeLogs = logs.filter(({ isDormant }) => !isDormant);
    await forEachConcurrently(activeLogs, clock, async (log) => {
      if (log.isClosed) return;
      const activeSegmentBytes = log.segmentList().at(-1)?.size ?? 0;
      if (activeSegmentBytes > MAX_COPIED_SEGMENT_BYTES) log.roll();
      await log.flush();
    });

    // Puts a .gitignore into each snapshot's own folder instead of their parent, because earlier
    // releases cannot list the snapshots if there is a file beside their folders.
    for (const folder of folders) createIgnoredDirectory(files, folder, isTemporary);
    await forEachConcurrently(listLogs(), clock, async (logToCopy) => {
      // A closed log is passed on so that its copy fails. It would otherwise be missing without
      // notice.
      if (logToCopy.log.isClosed || logToCopy.log.logEndOffset > 0) await run(logToCopy);
    });
  });
}

async function copyLog(
  { topic, index, folderIndex, log }: LogToCopy,
  folder: string,
): Promise<LogCopy> {
  if (log.isClosed) {
    throw new Refusal(
      'conflict',
      `${formatPartitionName(topic, index)} was deleted or moved during the snapshot; try again`,
    );
  }

  const { completion: segmentSharingPromise, ...offsets } = log.copyTo(folder);
  const fingerprint = computeLogFingerprint(log);
  await segmentSharingPromise;
  return { log, fingerprint, copiedPartition: { topic, index, place: folderIndex, ...offsets } };
}

export const collectClusterMetadataRecords = (
  image: MetadataImage,
): readonly MetadataRecordDraft[] =>
  Array.from(generateImageRecords(image)).filter(({ kind }) => !NODE_RECORD_KINDS.has(kind));

/** Pauses the log cleaner, which would replace segments during the copy. */
async function withCompactionPaused<T>(logs: readonly Log[], run: () => Promise<T>): Promise<T> {
  const pausedLogs: Log[] = [];
  try {
    for (const log of logs) {
      pausedLogs.push(log);
      await log.compactionGate.pause();
    }
    return await run();
  } finally {
    for (const log of pausedLogs) log.compactionGate.resume();
  }
}
