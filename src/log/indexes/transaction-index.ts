/**
 * The transaction index: the aborted transactions whose markers are in one segment, in the order of
 * the markers. The file exists only if there is an entry. Source: Apache Kafka's TransactionIndex.
 */
import { findFloorIndex } from '../../basics/binary-search.ts';
import { readInt64 } from '../../wire/int64.ts';
import { Reader } from '../../wire/reader.ts';
import { Writer } from '../../wire/writer.ts';
import { readAbortedTxn, writeAbortedTxn } from '../../wire/generated/records/aborted-txn.ts';
import type { Files } from '../../world/files.ts';

export const TRANSACTION_ENTRY_SIZE = 34;
/** The version, the producer id and the first offset come before it. */
const LAST_OFFSET_POSITION = 18;
const ENTRIES_PER_READ = 64;

export interface AbortedTransaction {
  readonly producerId: number;
  readonly firstOffset: number;
  /** Offset of the abort marker. */
  readonly lastOffset: number;
  /** The last stable offset right after the marker. */
  readonly lastStableOffset: number;
}

/**
 * Undefined if the bytes are not the index of a segment at `baseOffset`. Ignores a torn last entry.
 */
export function parseTransactionIndex(
  bytes: Buffer,
  baseOffset: number,
): AbortedTransaction[] | undefined {
  const transactions: AbortedTransaction[] = [];
  const reader = new Reader(bytes);

  while (reader.remaining >= TRANSACTION_ENTRY_SIZE) {
    const version = reader.int16();
    if (version !== 0) return undefined;

    const entry = readAbortedTxn(reader, 0);
    const transaction = {
      producerId: Number(entry.producerId),
      firstOffset: Number(entry.firstOffset),
      lastOffset: Number(entry.lastOffset),
      lastStableOffset: Number(entry.lastStableOffset),
    };

    const areFieldsValid = Object.values(transaction).every(
      (value) => Number.isSafeInteger(value) && value >= 0,
    );
    // Impossible numbers are corruption: the index is rebuilt.
    if (transaction.lastOffset < baseOffset || !areFieldsValid) return undefined;
    transactions.push(transaction);
  }

  return transactions;
}

/**
 * Corrects last stable offsets that are too high. An Apache Kafka follower writes them if it
 * appends several transactions at once. A reader would stop at such an entry, and miss that the
 * producer's next transaction is aborted, too.
 */
export const clampLastStableOffsets = (
  entries: readonly AbortedTransaction[],
): AbortedTransaction[] =>
  entries.map((entry) => ({
    ...entry,
    lastStableOffset: Math.min(entry.lastStableOffset, entry.lastOffset + 1),
  }));

export function formatTransactionIndex(transactions: readonly AbortedTransaction[]): Buffer {
  const writer = new Writer();
  for (const transaction of transactions) {
    writer.int16(0);
    writeAbortedTxn(writer, transaction, 0);
  }
  return writer.concat();
}

/** The searches by offset rely on this order. */
export const areMarkersAscending = (entries: readonly AbortedTransaction[]): boolean =>
  entries.every(({ lastOffset }, index) => lastOffset > (entries[index - 1]?.lastOffset ?? -1));

/** Yields the entries whose markers are at or after `startOffset`. */
export function* iterateTransactionsFrom(
  entries: readonly AbortedTransaction[],
  startOffset: number,
): Generator<AbortedTransaction> {
  const getLastOffset = (index: number): number =>
    (entries[index] as AbortedTransaction).lastOffset;
  const firstIndex = findFloorIndex(entries.length, getLastOffset, startOffset - 1) + 1;
  for (let index = firstIndex; index < entries.length; index++) {
    yield entries[index] as AbortedTransaction;
  }
}

/** Like `iterateTransactionsFrom` for a file. Reads little more than the caller takes. */
export function* readTransactionsFrom(
  files: Files,
  path: string,
  baseOffset: number,
  startOffset: number,
): Generator<AbortedTransaction> {
  const file = files.open(path, 'read');
  try {
    const count = Math.floor(file.size() / TRANSACTION_ENTRY_SIZE);
    const offsetBytes = Buffer.alloc(8);
    const readLastOffset = (index: number): number => {
      file.read(offsetBytes, index * TRANSACTION_ENTRY_SIZE + LAST_OFFSET_POSITION);
      return readInt64(offsetBytes, 0);
    };
    const firstIndex = findFloorIndex(count, readLastOffset, startOffset - 1) + 1;

    const block = Buffer.allocUnsafe(ENTRIES_PER_READ * TRANSACTION_ENTRY_SIZE);
    for (let index = firstIndex; index < count; index += ENTRIES_PER_READ) {
      const bytesRead = file.read(block, index * TRANSACTION_ENTRY_SIZE);
      const entries = parseTransactionIndex(block.subarray(0, bytesRead), baseOffset);
      yield* clampLastStableOffsets(entries ?? []);
    }
  } finally {
    file.close();
  }
}

/**
 * Adds the transactions that overlap [startOffset, endOffset) to `transactions`. Returns true if
 * later segments cannot have more, or if the list has reached `maxCount`.
 */
export function collectOverlappingAbortedTransactions(
  entries: Iterable<AbortedTransaction>,
  startOffset: number,
  endOffset: number,
  transactions: AbortedTransaction[],
  maxCount = Number.POSITIVE_INFINITY,
): boolean {
  for (const entry of entries) {
    if (entry.lastOffset >= startOffset && entry.firstOffset < endOffset) transactions.push(entry);
    if (transactions.length >= maxCount) return true;
    // No later entry can overlap the range: at this marker, all transactions that began below
    // `endOffset` had ended.
    if (entry.lastStableOffset >= endOffset) return true;
  }
  return false;
}
