/**
 * Applies acknowledgements, with the checks and messages of Apache Kafka's
 * SharePartition.acknowledge.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { RESPONSE_TEXTS } from '../../wire/generated/response-texts.ts';
import { beginRecordStateChange, type ShareLimits } from './changes.ts';
import { type RecordStateChange, RecordState } from './record-state.ts';
import {
  type InFlightBatch,
  type InFlightRecords,
  mergeAdjacentRanges,
  type RecordRange,
  splitAndSelectRanges,
} from './in-flight.ts';

export const AcknowledgeType = {
  /** The log contains no record at this offset. */
  GAP: 0,
  ACCEPT: 1,
  RELEASE: 2,
  REJECT: 3,
  /** Renews the acquisition lock. */
  RENEW: 4,
} as const;

export interface Acknowledgement {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** One type for each record, or a single type for all of them. */
  readonly types: readonly number[];
}

export interface SharePartitionFailure {
  readonly error: ErrorCode;
  readonly message: string | null;
}

export interface AcknowledgeOutcome {
  /** Changes to persist, or to roll back if there is a failure. */
  readonly changes: readonly RecordStateChange[];
  readonly failure?: SharePartitionFailure | undefined;
}

export interface AcknowledgeContext {
  readonly memberId: string;
  readonly limits: ShareLimits;
  readonly nowMs: number;
}

const TRANSITION_IN_PROGRESS_MESSAGE = RESPONSE_TEXTS.INVALID_RECORD_STATE;

const NOT_ACQUIRED_MESSAGE =
  'The batch cannot be acknowledged. The batch is not in the acquired state.';

const RENEWAL_DISABLED_MESSAGE = 'Renewing acquisition locks is not enabled for the group.';

/** Applies the acknowledgements in order. Stops at the first one that fails a check. */
export function applyAcknowledgements(
  inFlight: InFlightRecords,
  acknowledgements: readonly Acknowledgement[],
  context: AcknowledgeContext,
): AcknowledgeOutcome {
  const changes: RecordStateChange[] = [];
  for (const acknowledgement of acknowledgements) {
    const failure = applyAcknowledgement(inFlight, acknowledgement, context, changes);
    if (failure !== undefined) return { changes, failure };
  }
  return { changes };
}

function applyAcknowledgement(
  inFlight: InFlightRecords,
  acknowledgement: Acknowledgement,
  context: AcknowledgeContext,
  changes: RecordStateChange[],
): SharePartitionFailure | undefined {
  // Ignore an acknowledgement of records below the start offset. They are already completed, or
  // deleted from the log.
  if (acknowledgement.lastOffset < inFlight.startOffset) return undefined;

  const failure = validateOffsetRange(inFlight, acknowledgement);
  if (failure !== undefined) return failure;

  const { firstOffset, lastOffset } = acknowledgement;
  for (const batch of inFlight.findOverlappingBatches(firstOffset, lastOffset)) {
    if (batch.lastOffset < inFlight.startOffset) continue;
    const error = acknowledgeBatch(batch, inFlight.startOffset, acknowledgement, context, changes);
    if (error !== undefined) return { error: ErrorCode.INVALID_RECORD_STATE, message: error };
  }
  return undefined;
}

function validateOffsetRange(
  inFlight: InFlightRecords,
  { firstOffset, lastOffset }: Acknowledgement,
): SharePartitionFailure | undefined {
  if (inFlight.findFloorBatch(Math.max(firstOffset, inFlight.startOffset)) === undefined) {
    const message = 'Batch record not found. The request batch offsets are not found in the cache.';
    return { error: ErrorCode.INVALID_RECORD_STATE, message };
  }

  const lastInFlightOffset = inFlight.findFloorBatch(lastOffset)?.lastOffset ?? -1;
  if (lastOffset <= lastInFlightOffset) return undefined;

  const offsetLabel = lastInFlightOffset < firstOffset ? 'first' : 'last';
  const message = `Batch record not found. The ${offsetLabel} offset in request is past acquired records.`;
  return { error: ErrorCode.INVALID_REQUEST, message };
}

/**
 * Applies the acknowledgement to one in-flight batch, and adds its changes to `changes`. Returns
 * the message of the first check that fails, if any.
 */
function acknowledgeBatch(
  batch: InFlightBatch,
  startOffset: number,
  { firstOffset, lastOffset, types }: Acknowledgement,
  context: AcknowledgeContext,
  changes: RecordStateChange[],
): string | undefined {
  const [firstRange] = batch.ranges;
  const coversWholeBatch =
    firstOffset <= batch.firstOffset &&
    lastOffset >= batch.lastOffset &&
    startOffset <= batch.firstOffset;

  if (!batch.tracksStatePerRecord && firstRange !== undefined) {
    // Once its lock has expired, a member must not decide about records that another member may be
    // processing.
    if (firstRange.memberId === '') return NOT_ACQUIRED_MESSAGE;
    if (firstRange.memberId !== context.memberId) return 'Member is not the owner of batch record';
    if (coversWholeBatch && types.length === 1) {
      return acknowledgeRange(firstRange, types[0] ?? AcknowledgeType.GAP, context, changes);
    }
  }

  batch.tracksStatePerRecord = true;
  for (const range of splitAndSelectRanges(batch, Math.max(firstOffset, startOffset), lastOffset)) {
    const stateProblem = findRangeStateProblem(range, context.memberId);
    if (stateProblem !== undefined) return stateProblem;

    for (const segment of splitByAcknowledgeType(range, firstOffset, types)) {
      const [matchingRange] = splitAndSelectRanges(batch, segment.firstOffset, segment.lastOffset);
      if (matchingRange === undefined) continue;

      const errorMessage = acknowledgeRange(matchingRange, segment.type, context, changes);
      if (errorMessage !== undefined) return errorMessage;
    }
  }

  // Merge ranges only after a RENEW: every other acknowledgement gives its range a pending change
  // of its own, so it cannot equal its neighbour.
  if (types.includes(AcknowledgeType.RENEW)) mergeAdjacentRanges(batch);
  return undefined;
}

function findRangeStateProblem(range: RecordRange, memberId: string): string | undefined {
  if (range.state !== RecordState.ACQUIRED) {
    return 'The offset cannot be acknowledged. The offset is not acquired.';
  }
  if (range.pendingChange !== undefined) return TRANSITION_IN_PROGRESS_MESSAGE;
  return range.memberId === memberId ? undefined : 'Member is not the owner of offset';
}

interface SameTypeSegment {
  readonly firstOffset: number;
  lastOffset: number;
  readonly type: number;
}

/** Splits the range into parts whose records have the same acknowledgement type. */
function splitByAcknowledgeType(
  { firstOffset, lastOffset }: RecordRange,
  typesBaseOffset: number,
  types: readonly number[],
): readonly SameTypeSegment[] {
  if (types.length === 1) {
    return [{ firstOffset, lastOffset, type: types[0] ?? AcknowledgeType.GAP }];
  }

  const segments: SameTypeSegment[] = [];
  for (let offset = firstOffset; offset <= lastOffset; offset++) {
    const type = types[offset - typesBaseOffset] ?? AcknowledgeType.GAP;
    const lastSegment = segments.at(-1);
    if (lastSegment?.type === type) lastSegment.lastOffset = offset;
    else segments.push({ firstOffset: offset, lastOffset: offset, type });
  }
  return segments;
}

function acknowledgeRange(
  range: RecordRange,
  type: number,
  { limits, nowMs }: AcknowledgeContext,
  changes: RecordStateChange[],
): string | undefined {
  if (type === AcknowledgeType.RENEW) {
    if (!limits.canRenewLocks) return RENEWAL_DISABLED_MESSAGE;
    range.lockedUntilMs = nowMs + limits.lockDurationMs;
    return undefined;
  }

  changes.push(beginRecordStateChange(range, toRecordState(type, limits), limits));
  return undefined;
}

function toRecordState(type: number, { hasDeadLetterQueue }: ShareLimits): RecordState {
  if (type === AcknowledgeType.ACCEPT) return RecordState.ACKNOWLEDGED;
  if (type === AcknowledgeType.RELEASE) return RecordState.AVAILABLE;
  if (type === AcknowledgeType.REJECT && hasDeadLetterQueue) return RecordState.ARCHIVING;
  return RecordState.ARCHIVED;
}
