/**
 * Copies a log that is in use, as it would be after a crash at this moment. Everything that may change is copied before the
 * function returns.
 */
import { formatCheckpoint } from './checkpoint-file.ts';
import { copyNow, share } from './opened-file.ts';
import { LEADER_EPOCH_FILE } from './leader-epochs.ts';
import type { LogParts } from './log-parts.ts';
import { writePartitionMetadata } from './partition-metadata.ts';
import { INDEX_SUFFIXES } from './segment-indexes.ts';
import { LOG_SUFFIX, offsetOfName, paddedOffset, SNAPSHOT_SUFFIX } from './segment-names.ts';

/** The offsets of a log that are stored in the checkpoint files of its log directory. */
export interface LogOffsets {
  readonly recoveryPoint: number;
  readonly logStartOffset: number;
}

export interface LogCopy extends LogOffsets {
  /** Resolves when the copy has the shared segments, too. */
  readonly shared: Promise<void>;
}

export function copyLog(log: LogParts, folder: string): LogCopy {
  const { segments, writer, leaderEpochs, topicId } = log;
  const { files } = log.o;
  writer.write();
  const { active } = segments;
  files.makeDirectory(folder);
  const sharing: Promise<void>[] = [];
  // Segments with uncommitted records may still change, since a follower may truncate them.
  const isFinal = (baseOffset: number): boolean =>
    (segments.higher(baseOffset)?.baseOffset ?? Number.POSITIVE_INFINITY) <= log.highWatermark;
  const place = (baseOffset: number, suffix: string): string => `${folder}/${paddedOffset(baseOffset)}${suffix}`;
  const shareLater = (from: string, to: string): void => {
    const shared = share(files, from, to);
    // Avoids an unhandled rejection: if this function throws, nothing awaits the promise.
    shared.catch(() => undefined);
    sharing.push(shared);
  };
  for (const segment of segments.values()) {
    const { baseOffset } = segment;
    // The indexes of the active segment are in memory. They are rebuilt when the copy is opened.
    if (isFinal(baseOffset)) shareLater(segment.path, place(baseOffset, LOG_SUFFIX));
    else copyNow(files, segment.path, place(baseOffset, LOG_SUFFIX), segment.size);
    if (segment === active) continue;
    for (const suffix of INDEX_SUFFIXES)
      if (files.stat(segment.pathOf(suffix)) !== undefined) copyNow(files, segment.pathOf(suffix), place(baseOffset, suffix));
  }
  for (const { name } of files.list(log.directory)) {
    const isBefore = (offsetOfName(name) ?? Number.POSITIVE_INFINITY) <= active.baseOffset;
    if (isBefore && name.endsWith(SNAPSHOT_SUFFIX)) copyNow(files, `${log.directory}/${name}`, `${folder}/${name}`);
  }
  const epochs = leaderEpochs.entries().map(({ epoch, startOffset }) => `${epoch} ${startOffset}`);
  files.writeFile(`${folder}/${LEADER_EPOCH_FILE}`, formatCheckpoint(epochs));
  if (topicId !== null) writePartitionMetadata(files, folder, topicId);
  return {
    recoveryPoint: active.baseOffset,
    logStartOffset: log.startOffset,
    shared: Promise.all(sharing).then(() => undefined),
  };
}

/** Copies a folder that `copyLog` has made. The same folder can be copied any number of times. */
export async function copyAgain(files: Parameters<typeof share>[0], from: string, to: string): Promise<void> {
  files.makeDirectory(to);
  const names = files.list(from).map(({ name }) => name);
  const last = names
    .filter((name) => name.endsWith(LOG_SUFFIX))
    .sort()
    .at(-1);
  for (const name of names) {
    if (name.endsWith(LOG_SUFFIX) && name !== last) await share(files, `${from}/${name}`, `${to}/${name}`);
    else copyNow(files, `${from}/${name}`, `${to}/${name}`);
  }
}
