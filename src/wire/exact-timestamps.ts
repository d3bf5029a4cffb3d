/**
 * Exact int64 timestamps, for the few batches with timestamps beyond 2^53, which a number would
 * round. Apache Kafka accepts such timestamps when message.timestamp.after.max.ms allows it.
 *
 * Invariant: sums overflow as Java's longs do.
 */
import {
  BASE_TIMESTAMP_POSITION,
  MAX_TIMESTAMP_POSITION,
  type RecordBatch,
} from './record-batch.ts';
import { RecordCursor } from './record-cursor.ts';

const wrapToInt64 = (value: bigint): bigint => BigInt.asIntN(64, value);

export const readExactBaseTimestamp = ({ buffer, position }: RecordBatch): bigint =>
  buffer.readBigInt64BE(position + BASE_TIMESTAMP_POSITION);

export const readExactMaxTimestamp = ({ buffer, position }: RecordBatch): bigint =>
  buffer.readBigInt64BE(position + MAX_TIMESTAMP_POSITION);

/**
 * Timestamps of the records at `positions` in `recordBytes`, the decompressed records of a batch of
 * magic 2.
 */
export function readExactTimestamps(
  batch: RecordBatch,
  recordBytes: Buffer,
  positions: readonly number[],
): bigint[] {
  if (batch.timestampType === 'LogAppendTime') {
    return positions.map(() => readExactMaxTimestamp(batch));
  }

  const baseTimestamp = readExactBaseTimestamp(batch);
  const cursor = new RecordCursor();
  return positions.map((position) => {
    cursor.open(recordBytes, position);
    cursor.next();
    return wrapToInt64(baseTimestamp + cursor.readExactTimestampDelta());
  });
}

/** The difference as a number if that is exact, otherwise as a bigint. */
export function computeExactTimestampDelta(
  timestamp: bigint,
  baseTimestamp: bigint,
): number | bigint {
  const delta = wrapToInt64(timestamp - baseTimestamp);
  return Number.isSafeInteger(Number(delta)) ? Number(delta) : delta;
}

/** The greatest timestamp; -1 when there are none. */
export const findMaxTimestamp = (timestamps: readonly bigint[]): bigint =>
  timestamps.reduce(
    (maxTimestamp, timestamp) => (timestamp > maxTimestamp ? timestamp : maxTimestamp),
    -1n,
  );
