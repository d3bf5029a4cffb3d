/** Verifies one segment: each batch, and whether the indexes match the batches. */
import { readIndexEntries } from '../../log/index-entries.ts';
import { OFFSET_ENTRY_SIZE, OffsetIndex } from '../../log/offset-index.ts';
import { TIME_ENTRY_SIZE, TimeIndex } from '../../log/time-index.ts';
import { type AbortedTransaction, parseTransactionIndex, TRANSACTION_ENTRY_SIZE } from '../../log/transaction-index.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import { decodeBatchRecords } from '../../wire/record.ts';
import type { Files } from '../../world/files.ts';
import { batchesOfFile } from '../file-batches.ts';
import type { Findings } from './findings.ts';

export interface SegmentFile {
  /** The path without `.log`. */
  readonly prefix: string;
  readonly baseOffset: number;
  /** The base offset of the next segment. */
  readonly endOffset: number;
  /** After an unclean shutdown the last segment may end in an incomplete batch. */
  readonly mayBeTorn: boolean;
  /** After an unclean shutdown, the next start recovers the segments from the recovery point on. */
  readonly willBeRecovered: boolean;
}

interface Seen {
  readonly lastOffset: number;
  /** Largest timestamp in the segment up to and including this batch. */
  readonly maxTimestamp: number;
}

/** Verifies the batches and indexes. Calls `each` with every valid batch, in order. Returns the offset after the last batch. */
export function verifySegment(
  files: Files,
  segment: SegmentFile,
  findings: Findings,
  each: (batch: RecordBatch, path: string, position: number) => void,
): number {
  const path = `${segment.prefix}.log`;
  const byPosition = new Map<number, Seen>();
  let nextOffset = segment.baseOffset;
  let maxTimestamp = -1;
  const file = files.open(path, 'read');
  try {
    for (const { batch, position } of batchesOfFile(file)) {
      if (batch === undefined) {
        const what = `${file.size() - position} bytes that are not a complete batch`;
        if (segment.mayBeTorn) findings.note(path, `${what}: the next start truncates them`, position);
        else findings.wrong(path, what, position);
        break;
      }
      const flaw = flawOf(batch, segment, nextOffset);
      if (flaw === undefined) each(batch, path, position);
      else findings.wrong(path, flaw, position);
      if (batch.lastOffset >= nextOffset && batch.lastOffset < segment.endOffset) nextOffset = batch.lastOffset + 1;
      maxTimestamp = Math.max(maxTimestamp, batch.maxTimestamp);
      byPosition.set(position, { lastOffset: batch.lastOffset, maxTimestamp });
    }
  } finally {
    file.close();
  }
  verifyOffsetIndex(files, segment, byPosition, findings);
  verifyTimeIndex(files, segment, byPosition, nextOffset, findings);
  return nextOffset;
}

function flawOf(batch: RecordBatch, { baseOffset, endOffset }: SegmentFile, nextOffset: number): string | undefined {
  if (!batch.isValid) return `a batch whose checksum does not match (offset ${batch.baseOffset})`;
  if (batch.lastOffset < nextOffset || (batch.magic >= 2 && batch.baseOffset < nextOffset))
    return `offset ${batch.baseOffset} where ${nextOffset} or a later offset is expected`;
  if (batch.lastOffset >= endOffset)
    return `offset ${batch.lastOffset} in a segment of offsets ${baseOffset} to ${endOffset - 1}`;
  try {
    const records = decodeBatchRecords(batch);
    const last = records[records.length - 1];
    if (last !== undefined && last.offset > batch.lastOffset)
      return `a record at offset ${last.offset} in a batch that ends at offset ${batch.lastOffset}`;
  } catch (error) {
    if (error instanceof DecodeError) return `records that cannot be read (offset ${batch.baseOffset}): ${error.message}`;
    throw error;
  }
  return undefined;
}

function verifyOffsetIndex(files: Files, segment: SegmentFile, batches: ReadonlyMap<number, Seen>, findings: Findings): void {
  const path = `${segment.prefix}.index`;
  const entries = indexEntries(files, path, OFFSET_ENTRY_SIZE, findings);
  if (entries === undefined) return;
  const index = new OffsetIndex(segment.baseOffset, entries);
  let previous = -1;
  for (let i = 0; i < index.count; i++) {
    const { offset, position } = index.getEntry(i);
    const batch = batches.get(position);
    if (batch === undefined)
      findings.wrong(path, `an entry for position ${position}, where no batch starts`, i * OFFSET_ENTRY_SIZE);
    else if (batch.lastOffset !== offset)
      findings.wrong(
        path,
        `an entry for offset ${offset}, but the batch at position ${position} ends at offset ${batch.lastOffset}`,
        i * OFFSET_ENTRY_SIZE,
      );
    else if (offset <= previous)
      findings.wrong(path, `an entry for offset ${offset} after the entry for offset ${previous}`, i * OFFSET_ENTRY_SIZE);
    previous = offset;
  }
}

function verifyTimeIndex(
  files: Files,
  segment: SegmentFile,
  batches: ReadonlyMap<number, Seen>,
  nextOffset: number,
  findings: Findings,
): void {
  const path = `${segment.prefix}.timeindex`;
  const entries = indexEntries(files, path, TIME_ENTRY_SIZE, findings);
  if (entries === undefined) return;
  const index = new TimeIndex(segment.baseOffset, entries);
  const ends = [...batches.values()];
  let at = 0;
  let previous = { timestamp: -1, offset: -1 };
  for (let i = 0; i < index.count; i++) {
    const entry = index.getEntry(i);
    const position = i * TIME_ENTRY_SIZE;
    if (entry.timestamp <= previous.timestamp || entry.offset < previous.offset)
      findings.wrong(
        path,
        `an entry (${entry.timestamp}, ${entry.offset}) after (${previous.timestamp}, ${previous.offset})`,
        position,
      );
    else if (entry.offset >= nextOffset)
      findings.wrong(path, `an entry for offset ${entry.offset}, which is after the end of the segment`, position);
    else {
      while (at < ends.length - 1 && (ends[at]?.lastOffset ?? 0) < entry.offset) at++;
      const end = ends[at];
      const isWrong =
        end !== undefined &&
        (end.lastOffset === entry.offset ? end.maxTimestamp !== entry.timestamp : end.maxTimestamp > entry.timestamp);
      if (isWrong)
        findings.wrong(
          path,
          `an entry with ${entry.timestamp} as the greatest timestamp up to offset ${entry.offset}, but it is ${end.maxTimestamp}`,
          position,
        );
    }
    previous = entry;
  }
}

function indexEntries(files: Files, path: string, entrySize: number, findings: Findings) {
  if (files.stat(path) === undefined) {
    findings.note(path, 'missing: the next start rebuilds it');
    return undefined;
  }
  const entries = readIndexEntries(files, path, entrySize);
  if (entries === undefined) findings.wrong(path, `its size is not a multiple of ${entrySize}`);
  return entries;
}

/** `expected` contains the aborted transactions that the replay has found. It is undefined if the replay is incomplete. */
export function verifyTransactionIndex(
  files: Files,
  segment: SegmentFile,
  expected: readonly AbortedTransaction[] | undefined,
  findings: Findings,
): void {
  const path = `${segment.prefix}.txnindex`;
  const bytes = files.stat(path) === undefined ? Buffer.alloc(0) : files.readFile(path);
  const report = (what: string, position?: number): void => {
    if (segment.willBeRecovered) findings.note(path, `${what}: the next start rebuilds this index`, position);
    else findings.wrong(path, what, position);
  };
  const entries = parseTransactionIndex(bytes, segment.baseOffset);
  if (entries === undefined) return report('an entry has an unknown version, or ends before the segment starts');
  const torn = bytes.length % TRANSACTION_ENTRY_SIZE;
  if (torn > 0) report('a truncated entry', bytes.length - torn);
  if (expected === undefined) return;
  const text = (each: AbortedTransaction | undefined): string =>
    each === undefined
      ? 'nothing'
      : `producer ${each.producerId}, offsets ${each.firstOffset} to ${each.lastOffset}, stable before ${each.lastStableOffset}`;
  for (let i = 0; i < Math.max(entries.length, expected.length); i++) {
    if (text(entries[i]) === text(expected[i])) continue;
    report(
      `the entry is ${text(entries[i])}, but the aborted transaction in the log is ${text(expected[i])}`,
      i * TRANSACTION_ENTRY_SIZE,
    );
    return;
  }
}
