/**
 * Reads and writes snapshots of the metadata log (KIP-630). A snapshot is a file
 * `<endOffset>-<epoch>.checkpoint`, with 20 and 10 digits, which starts with a header record and
 * ends with a footer record. It replaces all records before endOffset; its own offsets start at 0.
 *
 * The snapshot with endOffset 0 is the bootstrap checkpoint: formatting the directory writes it,
 * and the first leader copies it into the log.
 */
import { internalSizes } from '../../config/internal-sizes.ts';
import { readBatchSize, MIN_BATCH_BYTES } from '../../log/segments/batch-header.ts';
import type { ControlRecordDraft } from '../../wire/control-record.ts';
import type { VotersRecordVoter } from '../../wire/generated/records/voters-record.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { RecordBatch } from '../../wire/record-batch.ts';
import type { Files } from '../../world/files.ts';
import type { TimeSlicer } from '../../world/slices.ts';
import { removeFileUnlessInUse } from '../../world/files-in-use.ts';
import { encodeControlBatch, decodeControlBatch, encodeMetadataBatch } from './metadata-batch.ts';

export interface SnapshotId {
  readonly endOffset: number;
  readonly epoch: number;
}

const SNAPSHOT_NAME_PATTERN = /^(\d{20})-(\d{10})\.checkpoint$/;

/**
 * Suffixes of a snapshot that is being written, and of one that will be deleted. Neither is loaded.
 */
const PARTIAL_SNAPSHOT_SUFFIX = '.part';
export const DELETED_SNAPSHOT_SUFFIX = '.deleted';

/** Apache Kafka adds a random number to the name of a snapshot that it writes. */
const TEMPORARY_NAME_PATTERN = /^\d{20}-\d{10}(?:-download|-\d+)?\.checkpoint\.(?:part|deleted)$/;

/** Recognizes the names of snapshots, also while they are written, downloaded or deleted. */
export function classifySnapshotFileName(name: string): 'current' | 'temporary' | undefined {
  if (SNAPSHOT_NAME_PATTERN.test(name)) return 'current';
  return TEMPORARY_NAME_PATTERN.test(name) ? 'temporary' : undefined;
}

/** Upper bound for the size of a snapshot's first batch, which holds the header and the voters. */
const MAX_HEADER_BYTES = 64 * 1024;

/**
 * The ids of the finished snapshot files in a directory, oldest first. Their contents are not
 * checked.
 */
export function listSnapshots(files: Files, directory: string): readonly SnapshotId[] {
  const ids: SnapshotId[] = [];
  for (const { name } of files.list(directory)) {
    const match = SNAPSHOT_NAME_PATTERN.exec(name);
    if (match !== null) ids.push({ endOffset: Number(match[1]), epoch: Number(match[2]) });
  }
  return ids.sort((a, b) => a.endOffset - b.endOffset || a.epoch - b.epoch);
}

export function formatSnapshotName({ endOffset, epoch }: SnapshotId): string {
  const paddedOffset = String(endOffset).padStart(20, '0');
  const paddedEpoch = String(epoch).padStart(10, '0');
  return `${paddedOffset}-${paddedEpoch}.checkpoint`;
}

/**
 * The file name of a snapshot that is being downloaded. It differs from the usual `.part` name,
 * because a follower may write its own snapshot with the same id during the download.
 */
export function formatDownloadName(id: SnapshotId): string {
  return formatSnapshotName(id).replace('.', '-download.') + PARTIAL_SNAPSHOT_SUFFIX;
}

/** The snapshot is truncated, but all batches before its end are valid. */
export class TruncatedSnapshot extends Error {
  override readonly name = 'TruncatedSnapshot';
}

/**
 * Returns all batches of a snapshot, including header and footer. Throws if the snapshot is
 * damaged: TruncatedSnapshot if it is only truncated.
 */
export function readSnapshot(
  files: Files,
  directory: string,
  id: SnapshotId,
  fileName = formatSnapshotName(id),
): RecordBatch[] {
  const path = `${directory}/${fileName}`;
  const bytes = files.readFile(path);
  const batches = readValidBatches(bytes);

  const lastBatch = batches.at(-1);
  const endPosition = lastBatch === undefined ? 0 : lastBatch.position + lastBatch.sizeInBytes;
  if (!isTruncatedAt(bytes, endPosition)) {
    throw new Error(
      formatCorruptionMessage(path, `there is no valid batch at position ${endPosition}`),
    );
  }

  const firstBatch = batches[0];
  const hasHeader =
    firstBatch?.isControl === true &&
    decodeControlBatch(firstBatch)[0]?.record.kind === 'SnapshotHeader';
  if (firstBatch !== undefined && !hasHeader) {
    throw new Error(formatCorruptionMessage(path, 'its header is missing'));
  }

  const hasFooter =
    lastBatch?.isControl === true &&
    decodeControlBatch(lastBatch).at(-1)?.record.kind === 'SnapshotFooter';
  if (!hasFooter || endPosition < bytes.length) {
    throw new TruncatedSnapshot(formatCorruptionMessage(path, 'its end is missing'));
  }

  return batches;
}

const formatCorruptionMessage = (path: string, reason: string): string =>
  `${path} is damaged: ${reason}; restore it, or remove it if an older snapshot and the log contain the same records`;

/** Whether `endPosition` is followed by nothing, or only by an incomplete batch. */
function isTruncatedAt(bytes: Buffer, endPosition: number): boolean {
  const remainingBytes = bytes.length - endPosition;
  return remainingBytes < MIN_BATCH_BYTES || readBatchSize(bytes, endPosition) > remainingBytes;
}

/** Returns the batches before the first one that is incomplete or fails its checksum. */
export function readValidBatches(bytes: Buffer): RecordBatch[] {
  const batches: RecordBatch[] = [];
  for (let position = 0; ;) {
    const remainingBytes = bytes.length - position;
    if (remainingBytes < MIN_BATCH_BYTES) return batches;
    const size = readBatchSize(bytes, position);
    if (size < 0 || size > remainingBytes) return batches;

    const batch = new RecordBatch(bytes, position);
    if (batch.magic !== 2 || !batch.isValid) return batches;
    batches.push(batch);
    position += size;
  }
}

export interface SnapshotContents {
  readonly id: SnapshotId;
  /** Timestamp of the last record before endOffset. */
  readonly lastTimestampMs: number;
  readonly kraftVersion: number;
  /** Undefined for a static quorum. */
  readonly voters: readonly VotersRecordVoter[] | undefined;
  readonly records: Iterable<MetadataRecordDraft>;
}

/**
 * The file is durable when the promise resolves. `onWritten` is called before its sync. Rejects
 * with StorageFailure.
 */
export async function writeSnapshot(
  files: Files,
  directory: string,
  contents: SnapshotContents,
  nowMs: number,
  slicer?: TimeSlicer,
  onWritten?: () => void,
): Promise<void> {
  const path = `${directory}/${formatSnapshotName(contents.id)}`;
  files.remove(path + PARTIAL_SNAPSHOT_SUFFIX);
  const file = files.open(path + PARTIAL_SNAPSHOT_SUFFIX, 'create');

  let position = 0;
  try {
    for (const batch of generateSnapshotBatches(contents, nowMs)) {
      file.write([batch], position);
      position += batch.length;
      if (slicer?.shouldYield() === true) await slicer.yieldToEventLoop();
    }
    onWritten?.();
    await file.sync();
  } finally {
    file.close();
  }

  // Rename only after the sync, or a crash could leave an incomplete file under a snapshot's name.
  files.rename(path + PARTIAL_SNAPSHOT_SUFFIX, path);
  await files.syncDirectory(directory);
}

function* generateSnapshotBatches(
  { id, lastTimestampMs, kraftVersion, voters, records }: SnapshotContents,
  nowMs: number,
) {
  let baseOffset = 0;
  const getBatchHeader = () => ({ baseOffset, leaderEpoch: id.epoch, nowMs });

  const header: ControlRecordDraft[] = [
    { kind: 'SnapshotHeader', value: { version: 0, lastContainedLogTimestamp: lastTimestampMs } },
  ];
  if (kraftVersion > 0) {
    header.push({ kind: 'KRaftVersion', value: { version: 0, kRaftVersion: kraftVersion } });
    if (voters !== undefined) header.push({ kind: 'KRaftVoters', value: { version: 0, voters } });
  }
  yield encodeControlBatch(header, getBatchHeader());
  baseOffset += header.length;

  let batchDrafts: MetadataRecordDraft[] = [];
  for (const record of records) {
    batchDrafts.push(record);
    if (batchDrafts.length < internalSizes.snapshotRecordsPerBatch) continue;

    yield encodeMetadataBatch(batchDrafts, getBatchHeader()).bytes;
    baseOffset += batchDrafts.length;
    batchDrafts = [];
  }

  if (batchDrafts.length > 0) yield encodeMetadataBatch(batchDrafts, getBatchHeader()).bytes;
  baseOffset += batchDrafts.length;

  yield encodeControlBatch([{ kind: 'SnapshotFooter', value: { version: 0 } }], getBatchHeader());
}

/** Timestamp of the last record that the snapshot covers; undefined if it has no valid header. */
export function readSnapshotTimestamp(
  files: Files,
  directory: string,
  id: SnapshotId,
): number | undefined {
  const file = files.open(`${directory}/${formatSnapshotName(id)}`, 'read');
  const bytes = Buffer.alloc(MAX_HEADER_BYTES);
  try {
    file.read(bytes, 0);
  } finally {
    file.close();
  }

  const size = readBatchSize(bytes, 0);
  if (size < 0 || size > MAX_HEADER_BYTES) return undefined;
  const firstBatch = new RecordBatch(bytes, 0);
  if (!firstBatch.isValid || !firstBatch.isControl) return undefined;

  const header = decodeControlBatch(firstBatch)[0]?.record;
  if (header?.kind !== 'SnapshotHeader') return undefined;
  return Number(header.value.lastContainedLogTimestamp);
}

/**
 * Removes files of interrupted snapshots and deletions, and snapshots that end before the log
 * starts.
 */
export function removeStaleSnapshotFiles(
  files: Files,
  directory: string,
  logStartOffset: number,
): void {
  for (const { name } of files.list(directory)) {
    if (classifySnapshotFileName(name) === 'temporary') {
      removeFileUnlessInUse(files, `${directory}/${name}`);
    }
  }

  // Remove the snapshots that end before the log starts. The records between them and the log are
  // gone, so no replay can start from them.
  for (const id of listSnapshots(files, directory)) {
    if (id.endOffset < logStartOffset) files.remove(`${directory}/${formatSnapshotName(id)}`);
  }
}
