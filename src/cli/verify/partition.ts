/**
 * Verifies a partition directory: its segments in order, and whether leader epochs, producer
 * snapshots and transaction indexes match a replay of the log.
 */
import { classifyPartitionFile } from '../../broker/storage/partition-files.ts';
import { readCheckpoint } from '../../log/files/checkpoint-file.ts';
import { LEADER_EPOCH_FILE } from '../../log/leader-epochs.ts';
import {
  PARTITION_METADATA_FILE,
  readPartitionMetadata,
} from '../../log/directories/partition-metadata.ts';
import type { ProducerEntry } from '../../log/producers/producer-entry.ts';
import { parseProducerSnapshot } from '../../log/producers/snapshot-format.ts';
import { ProducerState } from '../../log/producers/producer-state.ts';
import {
  parseOffsetFromFileName,
  formatOffsetAsFileNamePrefix,
  SNAPSHOT_SUFFIX,
} from '../../log/segments/segment-names.ts';
import type { AbortedTransaction } from '../../log/indexes/transaction-index.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import type { Files } from '../../world/files.ts';
import { AbortMarkerCollector } from './abort-markers.ts';
import type { VerifyFindings } from './findings.ts';
import {
  type SegmentAborts,
  type SegmentFile,
  verifySegment,
  verifyTransactionIndex,
} from './segment.ts';

export interface VerifyPartitionOptions {
  readonly path: string;
  /** Whether the data directory was shut down cleanly. */
  readonly isCleanShutdown: boolean;
  readonly isMetadata: boolean;
  /** The partition's offset in `recovery-point-offset-checkpoint`, if it has one. */
  readonly recoveryPoint?: number | undefined;
  /** The partition's offset in `log-start-offset-checkpoint`, if it has one. */
  readonly logStartOffset?: number | undefined;
  /** From this offset on, the log has no gaps. */
  readonly gaplessFromOffset: number;
  /** Called with each valid batch. */
  onBatch?(batch: RecordBatch): void;
}

export interface VerifiedPartition {
  readonly firstOffset: number;
  readonly endOffset: number;
  /**
   * Where the first leader epoch begins, which follows the log's start. Undefined if there is none,
   * or if the batches before it have no epochs.
   */
  readonly firstEpochOffset: number | undefined;
}

export function verifyPartition(
  files: Files,
  options: VerifyPartitionOptions,
  findings: VerifyFindings,
): VerifiedPartition {
  const { path } = options;
  const names = listKnownFiles(files, options, findings);
  const segments = listSegments(options, names);
  const firstOffset = segments[0]?.baseOffset ?? 0;
  noteAttributeFiles(files, path, names, findings);

  const replay = new LogReplay(files, options, firstOffset, findings);
  let endOffset = firstOffset;
  for (const segment of segments) {
    const segmentEndOffset = verifySegment(files, segment, findings, (batch, file, position) => {
      replay.applyBatch(batch, file, position);
      options.onBatch?.(batch);
    });
    verifyTransactionIndex(files, segment, replay.drainAborts(), findings);
    endOffset = Math.max(endOffset, segmentEndOffset);
  }
  replay.end(endOffset);

  for (const name of names) {
    const offset = parseOffsetFromFileName(name);
    const isOrphan =
      /\.(index|timeindex|txnindex)$/.test(name) &&
      !segments.some(({ baseOffset }) => baseOffset === offset);
    if (isOrphan) findings.addError(`${path}/${name}`, 'an index without a log file');
  }
  if (segments.length === 0) {
    findings.addError(path, 'no log file: the next start creates an empty log');
  }

  return { firstOffset, endOffset, firstEpochOffset: replay.firstEpochOffset };
}

function listKnownFiles(
  files: Files,
  { path, isMetadata }: VerifyPartitionOptions,
  findings: VerifyFindings,
): string[] {
  const names: string[] = [];
  for (const { name, directory } of files.list(path)) {
    const kind = directory ? undefined : classifyPartitionFile(name, { isMetadata });
    if (kind === 'current') {
      names.push(name);
    } else if (kind === 'cut') {
      findings.addNote(
        `${path}/${name}`,
        'batches that a start has cut from the log: remove the file if you do not need them',
      );
    } else if (kind === 'temporary') {
      findings.addNote(
        `${path}/${name}`,
        'a temporary file of an interrupted change: the next start cleans it up',
      );
    } else {
      findings.addError(`${path}/${name}`, `an unknown ${directory ? 'directory' : 'file'}`);
    }
  }

  findings.fileCount += names.length;
  return names;
}

/**
 * Reports macOS's `._NAME` files, which `files.list` leaves out. Apache Kafka takes them for parts
 * of the log by their suffix, and fails to read an offset from their name.
 */
function noteAttributeFiles(
  files: Files,
  path: string,
  names: readonly string[],
  findings: VerifyFindings,
): void {
  for (const name of names) {
    const attributeFile = `${path}/._${name}`;
    if (/^\d{20}\./.test(name) && files.stat(attributeFile) !== undefined) {
      findings.addNote(
        attributeFile,
        'a file of macOS, which the broker ignores: Apache Kafka does not start with it',
      );
    }
  }
}

function listSegments(options: VerifyPartitionOptions, names: readonly string[]): SegmentFile[] {
  const { path, isCleanShutdown, recoveryPoint = 0, logStartOffset = 0 } = options;
  const logFileNames = names.filter((name) => name.endsWith('.log')).toSorted();
  const getEndOffset = (index: number): number =>
    parseOffsetFromFileName(logFileNames[index + 1] ?? '') ?? Number.MAX_SAFE_INTEGER;

  return logFileNames.map((name, index) => ({
    pathPrefix: `${path}/${name.slice(0, -'.log'.length)}`,
    baseOffset: parseOffsetFromFileName(name) ?? 0,
    endOffset: getEndOffset(index),
    mayBeTorn: !isCleanShutdown && index === logFileNames.length - 1,
    willBeRecovered:
      options.isMetadata ||
      (!isCleanShutdown && getEndOffset(index) > recoveryPoint) ||
      !names.includes(name.replace(/log$/, 'index')),
    gaplessFromOffset: Math.max(options.gaplessFromOffset, logStartOffset),
  }));
}

/**
 * Replays the batches to compare epochs, producers and transactions with the files that record
 * them.
 */
class LogReplay {
  readonly #path: string;
  readonly #findings: VerifyFindings;
  readonly #producerState: ProducerState;
  readonly #producersBySnapshotOffset = new Map<number, readonly ProducerEntry[]>();
  readonly #epochs: readonly { readonly epoch: number; readonly startOffset: number }[];
  readonly #logStartOffset: number;
  readonly #abortMarkers = new AbortMarkerCollector();
  #abortedTransactions: AbortedTransaction[] = [];
  /**
   * True if the replay has no gap since offset 0. Only then is the state of producers and
   * transactions complete.
   */
  #isComplete: boolean;
  #nextOffset: number;
  #hasEpochMismatch = false;
  #hasBatchWithoutEpoch = false;

  constructor(
    files: Files,
    { path, logStartOffset = 0 }: VerifyPartitionOptions,
    firstOffset: number,
    findings: VerifyFindings,
  ) {
    this.#path = path;
    this.#findings = findings;
    this.#logStartOffset = logStartOffset;
    this.#nextOffset = firstOffset;
    this.#isComplete = firstOffset === 0;
    this.#producerState = new ProducerState({
      files,
      directory: path,
      partitionName: path,
      expirationMs: Number.MAX_SAFE_INTEGER,
    });

    this.#epochs = readLeaderEpochs(files, path, findings);
    for (const { name } of files.list(path)) {
      if (name.endsWith('.snapshot')) this.#readSnapshot(files, name);
    }
  }

  #readSnapshot(files: Files, name: string): void {
    const path = `${this.#path}/${name}`;
    const entries = parseProducerSnapshot(files.readFile(path));
    if (entries === undefined) {
      this.#findings.addError(
        path,
        'its version is unknown or its checksum does not match: producers are read from the log',
      );
    } else {
      this.#producersBySnapshotOffset.set(parseOffsetFromFileName(name) ?? 0, entries);
    }
  }

  applyBatch(batch: RecordBatch, path: string, position: number): void {
    // A gap may come from compaction. The removed batches may have changed the producers, so a
    // comparison would report damage where there is none.
    if (batch.magic >= 2 && batch.baseOffset > this.#nextOffset) this.#isComplete = false;
    this.#compareSnapshot(batch.baseOffset);
    this.#nextOffset = batch.lastOffset + 1;

    this.#hasBatchWithoutEpoch ||= batch.magic < 2 || batch.partitionLeaderEpoch < 0;
    if (batch.magic < 2) return;

    this.#compareEpoch(batch, path, position);
    this.#producerState.replay(batch, (transaction, lastStableOffset) => {
      if (transaction.isAborted) {
        this.#abortedTransactions.push({ ...transaction, lastStableOffset });
      }
    });

    if (batch.isControl) this.#abortMarkers.addControlBatch(batch);
    else if (batch.lastOffset >= this.#logStartOffset) this.#abortMarkers.addRecords(batch);
  }

  get firstEpochOffset(): number | undefined {
    return this.#hasBatchWithoutEpoch ? undefined : this.#epochs[0]?.startOffset;
  }

  /** Returns what was aborted since the last call. */
  drainAborts(): SegmentAborts {
    const transactions = this.#isComplete ? this.#abortedTransactions : undefined;
    this.#abortedTransactions = [];
    return { transactions, markers: this.#abortMarkers.drain() };
  }

  end(endOffset: number): void {
    this.#compareSnapshot(endOffset);
    for (const offset of this.#producersBySnapshotOffset.keys()) {
      if (offset > endOffset) {
        this.#findings.addError(
          this.#getSnapshotPath(offset),
          `a snapshot beyond the end of the log, ${endOffset}`,
        );
      }
    }

    for (const { epoch, startOffset } of this.#epochs) {
      if (startOffset > endOffset) {
        this.#findings.addError(
          `${this.#path}/${LEADER_EPOCH_FILE}`,
          `epoch ${epoch} begins at ${startOffset}, beyond the end of the log, ${endOffset}`,
        );
      }
    }
  }

  #getSnapshotPath(offset: number): string {
    return `${this.#path}/${formatOffsetAsFileNamePrefix(offset)}${SNAPSHOT_SUFFIX}`;
  }

  /**
   * Compares the producer snapshot at this offset, if there is one, with the replayed state.
   * Producers that are missing from the snapshot are no error, because they may have expired.
   */
  #compareSnapshot(offset: number): void {
    const entries = this.#producersBySnapshotOffset.get(offset);
    if (entries === undefined || !this.#isComplete) return;

    for (const entry of entries) {
      const replayedEntry = this.#producerState.get(entry.producerId);
      const isMatch =
        replayedEntry !== undefined &&
        formatProducerEntry(replayedEntry) === formatProducerEntry(entry);
      if (isMatch) continue;

      const replayedText =
        replayedEntry === undefined
          ? 'does not contain it'
          : `has ${formatProducerEntry(replayedEntry)}`;
      this.#findings.addError(
        this.#getSnapshotPath(offset),
        `producer ${entry.producerId} with ${formatProducerEntry(entry)}, but the log ${replayedText}`,
      );
      return;
    }
  }

  #compareEpoch(batch: RecordBatch, path: string, position: number): void {
    if (this.#hasEpochMismatch) return;

    const [earliestEpoch] = this.#epochs;
    // Skip batches before the first epoch entry. The checkpoint has no entries for records that are
    // deleted or due for deletion.
    if (earliestEpoch === undefined || batch.baseOffset < earliestEpoch.startOffset) return;

    const entry = this.#epochs.findLast(({ startOffset }) => startOffset <= batch.baseOffset);
    if (entry?.epoch === batch.partitionLeaderEpoch || batch.partitionLeaderEpoch < 0) return;

    this.#hasEpochMismatch = true;
    const file = `${this.#path}/${LEADER_EPOCH_FILE}`;
    const recordedEpochText = entry === undefined ? 'none' : `${entry.epoch}`;
    const segmentName = path.slice(this.#path.length + 1);
    const batchLabel = `the batch at offset ${batch.baseOffset} (position ${position} of ${segmentName})`;
    this.#findings.addError(
      file,
      `${batchLabel} has leader epoch ${batch.partitionLeaderEpoch}, but this file has ${recordedEpochText}`,
    );
  }
}

const formatProducerEntry = (entry: ProducerEntry): string =>
  `epoch ${entry.producerEpoch}, last sequence ${entry.lastSequence} at ${entry.lastBatch?.lastOffset ?? -1}, transaction from ${entry.currentTxnFirstOffset}, coordinator epoch ${entry.coordinatorEpoch}`;

function readLeaderEpochs(
  files: Files,
  directory: string,
  findings: VerifyFindings,
): { readonly epoch: number; readonly startOffset: number }[] {
  const path = `${directory}/${LEADER_EPOCH_FILE}`;
  const getFileSize = (file: string): number => files.stat(file)?.size ?? 0;
  // An empty file is valid while the log is empty: Apache Kafka creates it empty, and writes to it
  // with the first record.
  const hasRecords = files
    .list(directory)
    .some(({ name }) => name.endsWith('.log') && getFileSize(`${directory}/${name}`) > 0);
  if (files.stat(path) === undefined || (getFileSize(path) === 0 && !hasRecords)) return [];

  const lines = readCheckpoint(files, path);
  if (lines === undefined) {
    findings.addError(path, 'its version is not 0, or the number of lines does not match');
    return [];
  }

  const entries = lines.map(([epoch, startOffset]) => ({
    epoch: Number(epoch),
    startOffset: Number(startOffset),
  }));
  for (const [index, { epoch, startOffset }] of entries.entries()) {
    const previousEntry = entries[index - 1];
    const isAscending =
      previousEntry === undefined ||
      (epoch > previousEntry.epoch && startOffset > previousEntry.startOffset);
    const isEpochValid = Number.isSafeInteger(epoch) && epoch >= 0;
    const isOffsetValid = Number.isSafeInteger(startOffset) && startOffset >= 0;
    if (isEpochValid && isOffsetValid && isAscending) continue;

    findings.addError(
      path,
      `line ${index + 3} is out of order or invalid: ${lines[index]?.join(' ')}`,
    );
    return [];
  }
  return entries;
}

/**
 * Returns the topic id in partition.metadata. If the file contains no id, reports a finding and
 * returns undefined.
 */
export function verifyPartitionMetadata(
  files: Files,
  directory: string,
  findings: VerifyFindings,
): string | undefined {
  const path = `${directory}/${PARTITION_METADATA_FILE}`;
  const topicId = readPartitionMetadata(files, directory);
  if (topicId === undefined) {
    findings.addError(
      path,
      files.stat(path) === undefined
        ? 'missing: Apache Kafka would treat this directory as stray'
        : 'no topic id in it',
    );
  }
  return topicId;
}
