/** Verifies one segment: each batch, and whether the indexes match the batches. */
import { readIndexEntries } from '../../log/indexes/index-entries.ts';
import { OFFSET_ENTRY_SIZE, OffsetIndex } from '../../log/indexes/offset-index.ts';
import { TIME_ENTRY_SIZE, TimeIndex } from '../../log/indexes/time-index.ts';
import {
  type AbortedTransaction,
  parseTransactionIndex,
  TRANSACTION_ENTRY_SIZE,
} from '../../log/indexes/transaction-index.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import { decodeBatchRecords } from '../../wire/record.ts';
import type { Files } from '../../world/files.ts';
import { readFileBatches } from '../file-batches.ts';
import type { VerifyFindings } from './findings.ts';

export interface SegmentFile {
  /** The path without `.log`. */
  readonly pathPrefix: string;
  readonly baseOffset: number;
  /** The base offset of the next segment. */
  readonly endOffset: number;
  /**
   * Whether an incomplete batch at the end is harmless: true for the last segment after an unclean
   * shutdown.
   */
  readonly mayBeTorn: boolean;
  /**
   * Whether the next start recovers this segment, as it does from the recovery point on after an
   * unclean shutdown.
   */
  readonly willBeRecovered: boolean;
}

interface BatchSummary {
  readonly lastOffset: number;
  /** Largest timestamp in the segment up to and including this batch. */
  readonly maxTimestamp: number;
}

/**
 * Verifies the batches and indexes. Calls `onBatch` with every valid batch, in order. Returns the
 * offset after the last batch.
 */
export function verifySegment(
  files: Files,
  segment: SegmentFile,
  findings: VerifyFindings,
  onBatch: (batch: RecordBatch, path: string, position: number) => void,
): number {
  const path = `${segment.pathPrefix}.log`;
  const batchByPosition = new Map<number, BatchSummary>();
  let nextOffset = segment.baseOffset;
  let maxTimestamp = -1;

  const file = files.open(path, 'read');
  try {
    for (const { batch, position } of readFileBatches(file)) {
      if (batch === undefined) {
        const message = `${file.size() - position} bytes that are not a complete batch`;
        if (segment.mayBeTorn) {
          findings.addNote(path, `${message}: the next start truncates them`, position);
        } else {
          findings.addError(path, message, position);
        }
        break;
      }

      const problem = findBatchProblem(batch, segment, nextOffset);
      if (problem === undefined) onBatch(batch, path, position);
      else findings.addError(path, problem, position);

      // Advance `nextOffset` only if the batch's last offset is plausible. After a damaged offset,
      // all later batches would look wrong.
      if (batch.lastOffset >= nextOffset && batch.lastOffset < segment.endOffset) {
        nextOffset = batch.lastOffset + 1;
      }
      maxTimestamp = Math.max(maxTimestamp, batch.maxTimestamp);
      batchByPosition.set(position, { lastOffset: batch.lastOffset, maxTimestamp });
    }
  } finally {
    file.close();
  }

  verifyOffsetIndex(files, segment, batchByPosition, findings);
  verifyTimeIndex(files, segment, batchByPosition, nextOffset, findings);
  return nextOffset;
}

function findBatchProblem(
  batch: RecordBatch,
  { baseOffset, endOffset }: SegmentFile,
  nextOffset: number,
): string | undefined {
  if (!batch.isValid) return `a batch whose checksum does not match (offset ${batch.baseOffset})`;
  if (batch.lastOffset < nextOffset || (batch.magic >= 2 && batch.baseOffset < nextOffset)) {
    return `offset ${batch.baseOffset} where ${nextOffset} or a later offset is expected`;
  }
  if (batch.lastOffset >= endOffset) {
    return `offset ${batch.lastOffset} in a segment of offsets ${baseOffset} to ${endOffset - 1}`;
  }

  try {
    const records = decodeBatchRecords(batch);
    const lastRecord = records[records.length - 1];
    if (lastRecord !== undefined && lastRecord.offset > batch.lastOffset) {
      return `a record at offset ${lastRecord.offset} in a batch that ends at offset ${batch.lastOffset}`;
    }
  } catch (error) {
    if (error instanceof DecodeError) {
      return `records that cannot be read (offset ${batch.baseOffset}): ${error.message}`;
    }
    throw error;
  }
  return undefined;
}

function verifyOffsetIndex(
  files: Files,
  segment: SegmentFile,
  batchByPosition: ReadonlyMap<number, BatchSummary>,
  findings: VerifyFindings,
): void {
  const path = `${segment.pathPrefix}.index`;
  const entries = readIndexOrReport(files, path, OFFSET_ENTRY_SIZE, findings);
  if (entries === undefined) return;

  const index = new OffsetIndex(segment.baseOffset, entries);
  let previousOffset = -1;
  for (let i = 0; i < index.count; i++) {
    const { offset, position } = index.getEntry(i);
    const batch = batchByPosition.get(position);
    if (batch === undefined) {
      findings.addError(
        path,
        `an entry for position ${position}, where no batch starts`,
        i * OFFSET_ENTRY_SIZE,
      );
    } else if (batch.lastOffset !== offset) {
      findings.addError(
        path,
        `an entry for offset ${offset}, but the batch at position ${position} ends at offset ${batch.lastOffset}`,
        i * OFFSET_ENTRY_SIZE,
      );
    } else if (offset <= previousOffset) {
      findings.addError(
        path,
        `an entry for offset ${offset} after the entry for offset ${previousOffset}`,
        i * OFFSET_ENTRY_SIZE,
      );
    }
    previousOffset = offset;
  }
}

function verifyTimeIndex(
  files: Files,
  segment: SegmentFile,
  batchByPosition: ReadonlyMap<number, BatchSummary>,
  nextOffset: number,
  findings: VerifyFindings,
): void {
  const path = `${segment.pathPrefix}.timeindex`;
  const entries = readIndexOrReport(files, path, TIME_ENTRY_SIZE, findings);
  if (entries === undefined) return;

  const index = new TimeIndex(segment.baseOffset, entries);
  const batchSummaries = [...batchByPosition.values()];
  let batchIndex = 0;
  let previousEntry = { timestamp: -1, offset: -1 };

  for (let i = 0; i < index.count; i++) {
    const entry = index.getEntry(i);
    const position = i * TIME_ENTRY_SIZE;
    if (entry.timestamp <= previousEntry.timestamp || entry.offset < previousEntry.offset) {
      findings.addError(
        path,
        `an entry (${entry.timestamp}, ${entry.offset}) after (${previousEntry.timestamp}, ${previousEntry.offset})`,
        position,
      );
    } else if (entry.offset >= nextOffset) {
      findings.addError(
        path,
        `an entry for offset ${entry.offset}, which is after the end of the segment`,
        position,
      );
    } else {
      while (
        batchIndex < batchSummaries.length - 1 &&
        (batchSummaries[batchIndex]?.lastOffset ?? 0) < entry.offset
      ) {
        batchIndex++;
      }
      const batch = batchSummaries[batchIndex];
      if (batch !== undefined && contradictsTimeEntry(batch, entry)) {
        findings.addError(
          path,
          `an entry with ${entry.timestamp} as the greatest timestamp up to offset ${entry.offset}, but it is ${batch.maxTimestamp}`,
          position,
        );
      }
    }
    previousEntry = entry;
  }
}

function contradictsTimeEntry(
  batch: BatchSummary,
  entry: { readonly timestamp: number; readonly offset: number },
): boolean {
  if (batch.lastOffset === entry.offset) return batch.maxTimestamp !== entry.timestamp;
  return batch.maxTimestamp > entry.timestamp;
}

function readIndexOrReport(
  files: Files,
  path: string,
  entrySize: number,
  findings: VerifyFindings,
) {
  if (files.stat(path) === undefined) {
    findings.addNote(path, 'missing: the next start rebuilds it');
    return undefined;
  }

  const entries = readIndexEntries(files, path, entrySize);
  if (entries === undefined) findings.addError(path, `its size is not a multiple of ${entrySize}`);
  return entries;
}

/**
 * Checks the segment's `.txnindex` against `expectedTransactions`, the aborted transactions found
 * by replaying the log. If the log has gaps, these are undefined, and only the file's format is
 * checked.
 */
export function verifyTransactionIndex(
  files: Files,
  segment: SegmentFile,
  expectedTransactions: readonly AbortedTransaction[] | undefined,
  findings: VerifyFindings,
): void {
  const path = `${segment.pathPrefix}.txnindex`;
  const bytes = files.stat(path) === undefined ? Buffer.alloc(0) : files.readFile(path);

  const report = (message: string, position?: number): void => {
    if (segment.willBeRecovered) {
      findings.addNote(path, `${message}: the next start rebuilds this index`, position);
    } else {
      findings.addError(path, message, position);
    }
  };

  const entries = parseTransactionIndex(bytes, segment.baseOffset);
  if (entries === undefined) {
    return report('an entry has an unknown version, or ends before the segment starts');
  }
  const trailingBytes = bytes.length % TRANSACTION_ENTRY_SIZE;
  if (trailingBytes > 0) report('a truncated entry', bytes.length - trailingBytes);

  if (expectedTransactions === undefined) return;
  const formatTransaction = (transaction: AbortedTransaction | undefined): string =>
    transaction === undefined
      ? 'nothing'
      : `producer ${transaction.producerId}, offsets ${transaction.firstOffset} to ${transaction.lastOffset}, stable before ${transaction.lastStableOffset}`;

  for (let i = 0; i < Math.max(entries.length, expectedTransactions.length); i++) {
    const actualText = formatTransaction(entries[i]);
    const expectedText = formatTransaction(expectedTransactions[i]);
    if (actualText === expectedText) continue;

    report(
      `the entry is ${actualText}, but the aborted transaction in the log is ${expectedText}`,
      i * TRANSACTION_ENTRY_SIZE,
    );
    return;
  }
}
