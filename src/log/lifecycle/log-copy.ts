/**
 * Copies a log that is in use, as it would be after a crash at this moment. Everything that may
 * change is copied before the function returns.
 */
import { formatCheckpoint } from '../files/checkpoint-file.ts';
import { copyFilePrefixSync, linkOrCopyFile } from '../files/opened-file.ts';
import { LEADER_EPOCH_FILE } from '../leader-epochs.ts';
import type { LogState } from '../log-state.ts';
import { writePartitionMetadata } from '../directories/partition-metadata.ts';
import { INDEX_SUFFIXES } from '../indexes/segment-indexes.ts';
import {
  LOG_SUFFIX,
  parseOffsetFromFileName,
  formatOffsetAsFileNamePrefix,
  SNAPSHOT_SUFFIX,
} from '../segments/segment-names.ts';

/** The offsets of a log that are stored in the checkpoint files of its log directory. */
export interface CheckpointedLogOffsets {
  readonly recoveryPoint: number;
  readonly logStartOffset: number;
}

export interface LogCopy extends CheckpointedLogOffsets {
  /** Resolves when the segments that no longer change are linked or copied, too. */
  readonly completion: Promise<void>;
}

export function copyLog(log: LogState, targetDirectory: string): LogCopy {
  const { segments, writer, leaderEpochs, topicId } = log;
  const { files } = log.options;

  writer.writeQueuedBatches();
  const { active: activeSegment } = segments;
  files.makeDirectory(targetDirectory);

  const pendingLinks: Promise<void>[] = [];

  // Only a rolled segment below the high watermark can be hard-linked. Other segments may still be
  // appended to or truncated.
  const isImmutableSegment = (baseOffset: number): boolean => {
    const endOffset = segments.higherSegment(baseOffset)?.baseOffset ?? Number.POSITIVE_INFINITY;
    return endOffset <= log.highWatermark;
  };

  const buildTargetPath = (baseOffset: number, suffix: string): string =>
    `${targetDirectory}/${formatOffsetAsFileNamePrefix(baseOffset)}${suffix}`;

  const startLinkOrCopy = (sourcePath: string, targetPath: string): void => {
    const pendingLink = linkOrCopyFile(files, sourcePath, targetPath);
    // Avoids an unhandled rejection: if this function throws, nothing awaits the promise.
    pendingLink.catch(() => undefined);
    pendingLinks.push(pendingLink);
  };

  for (const segment of segments.values()) {
    const { baseOffset } = segment;
    const targetPath = buildTargetPath(baseOffset, LOG_SUFFIX);
    if (isImmutableSegment(baseOffset)) startLinkOrCopy(segment.path, targetPath);
    else copyFilePrefixSync(files, segment.path, targetPath, segment.size);

    // The indexes of the active segment are in memory. They are rebuilt when the copy is opened.
    if (segment === activeSegment) continue;
    for (const suffix of INDEX_SUFFIXES) {
      if (files.stat(segment.pathOf(suffix)) !== undefined) {
        copyFilePrefixSync(files, segment.pathOf(suffix), buildTargetPath(baseOffset, suffix));
      }
    }
  }

  for (const { name } of files.list(log.directory)) {
    const offset = parseOffsetFromFileName(name) ?? Number.POSITIVE_INFINITY;
    if (offset <= activeSegment.baseOffset && name.endsWith(SNAPSHOT_SUFFIX)) {
      copyFilePrefixSync(files, `${log.directory}/${name}`, `${targetDirectory}/${name}`);
    }
  }

  const epochLines = leaderEpochs
    .entries()
    .map(({ epoch, startOffset }) => `${epoch} ${startOffset}`);
  files.writeFile(`${targetDirectory}/${LEADER_EPOCH_FILE}`, formatCheckpoint(epochLines));
  if (topicId !== null) writePartitionMetadata(files, targetDirectory, topicId);

  return {
    recoveryPoint: activeSegment.baseOffset,
    logStartOffset: log.startOffset,
    completion: Promise.all(pendingLinks).then(() => undefined),
  };
}

/** Copies a folder that `copyLog` has made. The same folder can be copied any number of times. */
export async function cloneLogCopy(
  files: Parameters<typeof linkOrCopyFile>[0],
  sourceDirectory: string,
  targetDirectory: string,
): Promise<void> {
  files.makeDirectory(targetDirectory);
  const fileNames = files.list(sourceDirectory).map(({ name }) => name);
  const lastSegmentName = fileNames
    .filter((name) => name.endsWith(LOG_SUFFIX))
    .sort()
    .at(-1);

  for (const name of fileNames) {
    // Copy the last segment instead of linking it. The clone appends to it, which would change the
    // source through a link.
    if (name.endsWith(LOG_SUFFIX) && name !== lastSegmentName) {
      await linkOrCopyFile(files, `${sourceDirectory}/${name}`, `${targetDirectory}/${name}`);
    } else {
      copyFilePrefixSync(files, `${sourceDirectory}/${name}`, `${targetDirectory}/${name}`);
    }
  }
}
