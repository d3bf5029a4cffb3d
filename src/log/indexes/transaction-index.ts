/**
 * The transaction index: the aborted transactions whose markers are in one segment, in the order of
 * the markers. The file exists only if there is an entry. Source: Apache Kafka's TransactionIndex.
 */
import { Reader } from '../../wire/reader.ts';
import { Writer } from '../../wire/writer.ts';
import { readAbortedTxn, writeAbortedTxn } from '../../wire/generated/records/aborted-txn.ts';

export const TRANSACTION_ENTRY_SIZE = 34;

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

/**
 * Adds the transactions that overlap [startOffset, endOffset) to `transactions`. Returns true if
 * later segments cannot have more.
 */
export function collectOverlappingAbortedTransactions(
  entries: readonly AbortedTransaction[],
  startOffset: number,
  endOffset: number,
  transactions: AbortedTransaction[],
): boolean {
  for (const entry of entries) {
    if (entry.lastOffset >= startOffset && entry.firstOffset < endOffset) transactions.push(entry);
    // No later entry can overlap the range: at this marker, all transactions that began below
    // `endOffset` had ended.
    if (entry.lastStableOffset >= endOffset) return true;
  }
  return false;
}
