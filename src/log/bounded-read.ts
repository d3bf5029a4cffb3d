/**
 * Reads batches up to the reader's bound: recent batches from memory, others from the files.
 *
 * Invariants: a read returns only written batches below the bound. Batches and their aborted transactions come from the same
 * state of the log; if compaction replaces segments during a read, the read starts again. Source: Apache Kafka's UnifiedLog.read.
 */
import { baseOffsetAt } from './batch-header.ts';
import { StorageFailure } from '../world/files.ts';
import type { LogRead, ReadBound, ReadOptions } from './log-contract.ts';
import { guarded, guardedLater, lastStableOffset, type LogParts } from './log-parts.ts';
import { OffsetOutOfRange } from './offset-out-of-range.ts';
import type { TailRead } from './tail-memory.ts';
import type { UnreadPart } from './unread-part.ts';
import { partitionName } from '../wire/topic-name.ts';

export function read(log: LogParts, offset: number, o: ReadOptions): LogRead | Promise<LogRead> {
  const endOffset = log.writer.queuedOffset;
  if (offset < log.startOffset || offset > endOffset) {
    throw new OffsetOutOfRange(
      `offset ${offset} of ${partitionName(log.o.topic, log.o.partition)} is outside [${log.startOffset}, ${endOffset}]`,
    );
  }
  const { upTo } = o;
  const allowed = upTo === 'logEnd' ? endOffset : upTo === 'highWatermark' ? log.highWatermark : lastStableOffset(log);
  const bound = Math.min(allowed, log.writer.writtenOffset);
  if (offset >= bound) return asRead(log, offset, upTo, { chunks: [], sizeInBytes: 0, nextOffset: offset });
  const recent = readTail(log, offset, o, bound);
  if (recent !== undefined) return guarded(log, () => asRead(log, offset, upTo, recent));
  requireOpen(log);
  return guarded(log, () => readFiles(log, offset, o, bound));
}

/** A read during shutdown must not open files again. */
function requireOpen(log: LogParts): void {
  if (log.closed) throw new StorageFailure('read', log.directory, 'closed');
}

/** Returns batches of one segment only, as a read from the files does. */
function readTail({ tail, segments }: LogParts, offset: number, o: ReadOptions, bound: number): TailRead | undefined {
  for (let from = offset; ; ) {
    const end = segments.higher(from)?.baseOffset ?? bound;
    const read = tail.read(offset, o.maxBytes, o.minOneBatch, Math.min(end, bound), o.cutsLast);
    if (read === undefined || read.sizeInBytes > 0 || end >= bound) return read;
    from = end;
  }
}

function readFiles(log: LogParts, offset: number, o: ReadOptions, bound: number): LogRead | Promise<LogRead> {
  const { reader } = log;
  const { generation } = reader;
  const found = reader.read(offset, o, bound);
  if ('segment' in found) return asUnread(log, offset, o.upTo, found);
  if (!(found instanceof Promise)) return asRead(log, offset, o.upTo, found);
  return guardedLater(log, () => found).then((later) => {
    const isStale = generation !== reader.generation;
    if (isStale || later.sizeInBytes === 0) requireOpen(log);
    return guarded(log, () => {
      if (isStale) return readFiles(log, offset, o, bound);
      return 'segment' in later ? asUnread(log, offset, o.upTo, later) : asRead(log, offset, o.upTo, later);
    });
  });
}

function asRead(log: LogParts, offset: number, upTo: ReadBound, { chunks, sizeInBytes, nextOffset }: TailRead): LogRead {
  const records = chunks.length === 1 && chunks[0] !== undefined ? chunks[0] : chunks;
  if (upTo !== 'lastStable') return { records, sizeInBytes, nextOffset };
  const [first] = chunks;
  const abortedTransactions =
    first === undefined ? [] : abortedIn(log, offset, { baseOffset: baseOffsetAt(first, 0), sizeInBytes, nextOffset });
  return { records, sizeInBytes, nextOffset, abortedTransactions };
}

function asUnread(log: LogParts, offset: number, upTo: ReadBound, part: UnreadPart): LogRead {
  const { segment, position, sizeInBytes, nextOffset } = part;
  const unread = segment.range(position, sizeInBytes, () => log.closed);
  if (upTo !== 'lastStable') return { records: [], unread, sizeInBytes, nextOffset };
  return { records: [], unread, sizeInBytes, nextOffset, abortedTransactions: abortedIn(log, offset, part) };
}

/**
 * The aborted transactions that Apache Kafka returns with these batches, which are all in one segment. It does not read the
 * records to find their last offset. It returns the aborted transactions up to the next offset index entry after the records, or
 * up to the end of the segment if there is no such entry. Source: Apache Kafka's LocalLog.addAbortedTransactions.
 */
function abortedIn(
  { segments, reader, writer }: LogParts,
  offset: number,
  { baseOffset, sizeInBytes, nextOffset }: Pick<UnreadPart, 'baseOffset' | 'sizeInBytes' | 'nextOffset'>,
): NonNullable<LogRead['abortedTransactions']> {
  const from = Math.max(offset, baseOffset);
  const endOffset = segments.higher(from)?.baseOffset ?? writer.fileOffset;
  let found = reader.abortedTransactions(from, endOffset, offset);
  // If both bounds give the same transactions, the offset index is not needed.
  if (found.length > 0 && found.length !== reader.abortedTransactions(from, nextOffset, offset).length) {
    const segment = segments.floor(from) ?? segments.first;
    const upperBound = segment.indexes.offsetFrom(segment.positionOf(from, segment.size) + sizeInBytes);
    if (upperBound !== undefined) found = reader.abortedTransactions(from, upperBound, offset);
  }
  return found.map(({ producerId, firstOffset }) => ({ producerId, firstOffset }));
}

export function readQueued(log: LogParts, offset: number, maxBytes: number): TailRead | undefined {
  const { tail, writer, reader } = log;
  const held = tail.read(offset, maxBytes, true, writer.queuedOffset);
  if (held !== undefined) return held;
  return guarded(log, () => {
    writer.write();
    return reader.readRecent(offset, maxBytes, writer.queuedOffset);
  });
}
