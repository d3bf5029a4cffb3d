/**
 * State changes of acquired records. If they cannot be persisted, those that a member requested are
 * rolled back.
 */
import {
  findOverlappingRanges,
  type InFlightBatch,
  type InFlightRecords,
  mergeAdjacentRanges,
  type RecordRange,
  unlockRangeAndSetState,
  splitRangeAtOffset,
} from './in-flight.ts';
import { type RecordStateChange, RecordState } from './record-state.ts';

/**
 * The reasons for writing a record to the dead-letter queue. The dead letter contains the reason in
 * a header.
 */
const REJECTED_CAUSE = 'Offset rejected by client.';
const DELIVERY_COUNT_EXCEEDED_CAUSE = 'Offset delivery count exceeded the threshold.';

/** The group configs that govern in-flight records. */
export interface ShareLimits {
  readonly maxDeliveryCount: number;
  /** The maximum number of in-flight records. */
  readonly maxRecordLocks: number;
  readonly lockDurationMs: number;
  readonly canRenewLocks: boolean;
  readonly hasDeadLetterQueue: boolean;
}

/**
 * Begins a state change. The records cannot be acquired until it is persisted or rolled back.
 * Records that are released at the delivery limit are archived instead.
 */
export function beginRecordStateChange(
  range: RecordRange,
  state: RecordState,
  limits: ShareLimits,
): RecordStateChange {
  const stateChange = buildStateChange(range, state, limits);
  range.state = stateChange.state;
  range.memberId = '';
  range.pendingChange = stateChange;
  return stateChange;
}

/**
 * Changes the state of records whose acquisition lock has expired. The change takes effect before
 * it is persisted.
 */
function applyLockExpiry(
  range: RecordRange,
  state: RecordState,
  limits: ShareLimits,
): RecordStateChange {
  const stateChange = buildStateChange(range, state, limits);
  unlockRangeAndSetState(range, stateChange.state);
  return stateChange;
}

function buildStateChange(
  range: RecordRange,
  requestedState: RecordState,
  { maxDeliveryCount, hasDeadLetterQueue }: ShareLimits,
): RecordStateChange {
  const { firstOffset, lastOffset, deliveryCount, memberId } = range;

  // Without this limit, a record that no member can process would be delivered forever.
  const isDeliveryLimitReached =
    requestedState === RecordState.AVAILABLE && deliveryCount >= maxDeliveryCount;
  const archiveState = hasDeadLetterQueue ? RecordState.ARCHIVING : RecordState.ARCHIVED;
  const state = isDeliveryLimitReached ? archiveState : requestedState;

  let cause: string | undefined;
  if (state === RecordState.ARCHIVING) {
    cause = isDeliveryLimitReached ? DELIVERY_COUNT_EXCEEDED_CAUSE : REJECTED_CAUSE;
  }

  return { firstOffset, lastOffset, state, deliveryCount, cause, memberId, maxDeliveryCount };
}

/**
 * Ends pending changes: they become final if `arePersisted`, and are rolled back otherwise. A
 * rollback does not restore a lock that has expired in the meantime.
 */
export function commitOrRollBackChanges(
  inFlight: InFlightRecords,
  changes: readonly RecordStateChange[],
  arePersisted: boolean,
  nowMs: number,
): void {
  const changedBatches = new Set<InFlightBatch>();
  for (const stateChange of changes) {
    const { firstOffset, lastOffset } = stateChange;
    for (const batch of inFlight.findOverlappingBatches(firstOffset, lastOffset)) {
      for (const range of findOverlappingRanges(batch, firstOffset, lastOffset)) {
        if (range.pendingChange !== stateChange) continue;
        commitOrRollBackRange(range, stateChange, arePersisted, nowMs);
        if (range.state === RecordState.AVAILABLE) inFlight.markRecordsAvailable();
      }
      if (batch.tracksStatePerRecord) changedBatches.add(batch);
    }
  }
  for (const batch of changedBatches) mergeAdjacentRanges(batch);

  // The log may have deleted records while they were acquired. If those stayed available, fetches
  // would try to read below the log start offset.
  const [firstBatch] = inFlight.batches;
  if (firstBatch !== undefined && firstBatch.firstOffset < inFlight.startOffset) {
    inFlight.archiveRecordsInState(0, inFlight.startOffset - 1, RecordState.AVAILABLE);
  }
}

function commitOrRollBackRange(
  range: RecordRange,
  { state, memberId, maxDeliveryCount }: RecordStateChange,
  isPersisted: boolean,
  nowMs: number,
): void {
  if (isPersisted) {
    unlockRangeAndSetState(range, state);
  } else if (range.lockedUntilMs <= nowMs) {
    // The change was not persisted, and the lock has expired. At the delivery limit, the records
    // are archived without a dead letter, as in Apache Kafka 4.4.
    const isDeliveryLimitReached = range.deliveryCount >= maxDeliveryCount;
    unlockRangeAndSetState(
      range,
      isDeliveryLimitReached ? RecordState.ARCHIVED : RecordState.AVAILABLE,
    );
  } else {
    range.state = RecordState.ACQUIRED;
    range.memberId = memberId;
    range.pendingChange = undefined;
  }
}

/** Archives records that are in the dead-letter queue or could not be written to it. */
export function completeArchiving(
  inFlight: InFlightRecords,
  { firstOffset, lastOffset }: RecordStateChange,
): void {
  inFlight.archiveRecordsInState(firstOffset, lastOffset, RecordState.ARCHIVING);
}

/**
 * Returns the records that were being written to the dead-letter queue when the previous leader
 * stopped.
 */
export function listInterruptedDeadLetterWrites(
  inFlight: InFlightRecords,
  { maxDeliveryCount }: ShareLimits,
): RecordStateChange[] {
  const ranges = inFlight.batches
    .flatMap((batch) => batch.ranges)
    .filter((range) => range.state === RecordState.ARCHIVING);

  return ranges.map(({ firstOffset, lastOffset, state, deliveryCount, memberId }) => {
    const cause =
      deliveryCount >= maxDeliveryCount ? DELIVERY_COUNT_EXCEEDED_CAUSE : REJECTED_CAUSE;
    return { firstOffset, lastOffset, state, deliveryCount, cause, memberId, maxDeliveryCount };
  });
}

export function releaseMemberRecords(
  inFlight: InFlightRecords,
  memberId: string,
  limits: ShareLimits,
): RecordStateChange[] {
  const changes: RecordStateChange[] = [];
  for (const batch of inFlight.batches) {
    const memberRanges = findAcquiredRanges(
      batch,
      inFlight,
      (range) => range.memberId === memberId,
    );
    for (const range of memberRanges) {
      changes.push(beginRecordStateChange(range, getStateAfterRelease(range, inFlight), limits));
    }
  }
  return changes;
}

export function expireAcquisitionLocks(
  inFlight: InFlightRecords,
  nowMs: number,
  limits: ShareLimits,
): RecordStateChange[] {
  const changes: RecordStateChange[] = [];
  for (const batch of inFlight.batches) {
    const expiredRanges = findAcquiredRanges(
      batch,
      inFlight,
      (range) => range.lockedUntilMs <= nowMs,
    );
    for (const range of expiredRanges) {
      changes.push(applyLockExpiry(range, getStateAfterRelease(range, inFlight), limits));
    }
    if (batch.tracksStatePerRecord) mergeAdjacentRanges(batch);
  }

  if (changes.length > 0) inFlight.markRecordsAvailable();
  return changes;
}

/** Returns the acquired ranges that match. Ranges are split at the start offset. */
function findAcquiredRanges(
  batch: InFlightBatch,
  { startOffset }: InFlightRecords,
  predicate: (range: RecordRange) => boolean,
): readonly RecordRange[] {
  const isAcquiredMatch = (range: RecordRange): boolean =>
    range.state === RecordState.ACQUIRED && predicate(range);
  if (!batch.ranges.some(isAcquiredMatch)) return [];

  splitRangeAtOffset(batch, startOffset);
  return batch.ranges.filter(isAcquiredMatch);
}

function getStateAfterRelease(range: RecordRange, { startOffset }: InFlightRecords): RecordState {
  return range.lastOffset < startOffset ? RecordState.ARCHIVED : RecordState.AVAILABLE;
}
