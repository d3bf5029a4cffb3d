/**
 * Converts in-flight records to the state batches that the share coordinator stores, and state
 * batches to in-flight records.
 */
import { createUndeliveredRecordsBatch } from './acquire.ts';
import type { RecordStateChange, RecordState } from './record-state.ts';
import {
  createInFlightBatch,
  InFlightRecords,
  isRangeAvailable,
  createRecordRange,
} from './in-flight.ts';

export interface StateBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryState: number;
  readonly deliveryCount: number;
}

/**
 * Converts changes to state batches. Joins adjacent changes with the same state, as the coordinator
 * would.
 */
export function toStateBatches(changes: readonly RecordStateChange[]): readonly StateBatch[] {
  const batches: StateBatch[] = [];
  for (const { firstOffset, lastOffset, state, deliveryCount } of changes) {
    const lastBatch = batches.at(-1);
    const extendsLastBatch =
      lastBatch?.lastOffset === firstOffset - 1 &&
      lastBatch.deliveryState === state &&
      lastBatch.deliveryCount === deliveryCount;

    if (lastBatch !== undefined && extendsLastBatch) {
      batches[batches.length - 1] = { ...lastBatch, lastOffset };
    } else {
      batches.push({ firstOffset, lastOffset, deliveryState: state, deliveryCount });
    }
  }
  return batches;
}

/**
 * Rebuilds the in-flight records from stored batches. Records between the batches are available.
 * Returns undefined if batches overlap or start before the start offset.
 */
export function restoreInFlightRecords(
  startOffset: number,
  batches: readonly StateBatch[],
): InFlightRecords | undefined {
  const inFlight = new InFlightRecords(startOffset);
  let nextOffset = startOffset;

  for (const { firstOffset, lastOffset, deliveryState, deliveryCount } of batches) {
    if (firstOffset < nextOffset || lastOffset < firstOffset) return undefined;
    if (firstOffset > nextOffset) {
      inFlight.add(createUndeliveredRecordsBatch(nextOffset, firstOffset - 1));
    }

    const range = createRecordRange(
      firstOffset,
      lastOffset,
      deliveryState as RecordState,
      deliveryCount,
    );
    inFlight.add(createInFlightBatch(range));
    if (firstOffset > nextOffset || isRangeAvailable(range)) inFlight.markRecordsAvailable();
    nextOffset = lastOffset + 1;
  }

  inFlight.advanceStartOffset();
  return inFlight;
}
