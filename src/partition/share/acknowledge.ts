/** Applies acknowledgements, with the checks and messages of Apache Kafka's SharePartition.acknowledge. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { RESPONSE_TEXTS } from '../../wire/generated/response-texts.ts';
import { change, type ShareLimits } from './changes.ts';
import { type Change, RecordState } from './record-state.ts';
import { type Batch, type InFlight, joinRuns, type Run, runsWithin } from './in-flight.ts';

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

export interface Refusal {
  readonly error: ErrorCode;
  readonly message: string | null;
}

export interface Acknowledged {
  /** Changes to persist, or to roll back if there is a refusal. */
  readonly changes: readonly Change[];
  readonly refusal?: Refusal | undefined;
}

export interface Acknowledger {
  readonly memberId: string;
  readonly limits: ShareLimits;
  readonly nowMs: number;
}

const UNDER_WAY = RESPONSE_TEXTS.INVALID_RECORD_STATE;
const NOT_ACQUIRED = 'The batch cannot be acknowledged. The batch is not in the acquired state.';
const NO_RENEWAL = 'Renewing acquisition locks is not enabled for the group.';

/** Applies the acknowledgements in order. Stops at the first one that fails a check. */
export function acknowledge(inFlight: InFlight, all: readonly Acknowledgement[], by: Acknowledger): Acknowledged {
  const changes: Change[] = [];
  for (const one of all) {
    const refusal = acknowledgeOne(inFlight, one, by, changes);
    if (refusal !== undefined) return { changes, refusal };
  }
  return { changes };
}

function acknowledgeOne(inFlight: InFlight, one: Acknowledgement, by: Acknowledger, changes: Change[]): Refusal | undefined {
  // The log no longer contains these records.
  if (one.lastOffset < inFlight.startOffset) return undefined;
  const refusal = refusalOfRange(inFlight, one);
  if (refusal !== undefined) return refusal;
  for (const batch of inFlight.within(one.firstOffset, one.lastOffset)) {
    if (batch.lastOffset < inFlight.startOffset) continue;
    const error = acknowledgeIn(batch, inFlight.startOffset, one, by, changes);
    if (error !== undefined) return { error: ErrorCode.INVALID_RECORD_STATE, message: error };
  }
  return undefined;
}

function refusalOfRange(inFlight: InFlight, { firstOffset, lastOffset }: Acknowledgement): Refusal | undefined {
  if (inFlight.floor(Math.max(firstOffset, inFlight.startOffset)) === undefined) {
    const message = 'Batch record not found. The request batch offsets are not found in the cache.';
    return { error: ErrorCode.INVALID_RECORD_STATE, message };
  }
  const known = inFlight.floor(lastOffset)?.lastOffset ?? -1;
  if (lastOffset <= known) return undefined;
  const which = known < firstOffset ? 'first' : 'last';
  const message = `Batch record not found. The ${which} offset in request is past acquired records.`;
  return { error: ErrorCode.INVALID_REQUEST, message };
}

/** Returns the message of the first check that fails. */
function acknowledgeIn(
  batch: Batch,
  startOffset: number,
  { firstOffset, lastOffset, types }: Acknowledgement,
  by: Acknowledger,
  changes: Change[],
): string | undefined {
  const [whole] = batch.runs;
  const isWhole = firstOffset <= batch.firstOffset && lastOffset >= batch.lastOffset && startOffset <= batch.firstOffset;
  if (!batch.isSplit && whole !== undefined) {
    if (whole.memberId === '') return NOT_ACQUIRED;
    if (whole.memberId !== by.memberId) return 'Member is not the owner of batch record';
    if (isWhole && types.length === 1) return acknowledgeRun(whole, types[0] ?? AcknowledgeType.GAP, by, changes);
  }
  batch.isSplit = true;
  for (const run of runsWithin(batch, Math.max(firstOffset, startOffset), lastOffset)) {
    const wrong = wrongWith(run, by.memberId);
    if (wrong !== undefined) return wrong;
    for (const part of partsOf(run, firstOffset, types)) {
      const [found] = runsWithin(batch, part.firstOffset, part.lastOffset);
      const refused = found === undefined ? undefined : acknowledgeRun(found, part.type, by, changes);
      if (refused !== undefined) return refused;
    }
  }
  joinRuns(batch);
  return undefined;
}

function wrongWith(run: Run, memberId: string): string | undefined {
  if (run.state !== RecordState.ACQUIRED) return 'The offset cannot be acknowledged. The offset is not acquired.';
  if (run.change !== undefined) return UNDER_WAY;
  return run.memberId === memberId ? undefined : 'Member is not the owner of offset';
}

interface Part {
  readonly firstOffset: number;
  lastOffset: number;
  readonly type: number;
}

/** Splits the run into parts whose records have the same acknowledgement type. */
function partsOf({ firstOffset, lastOffset }: Run, typesFrom: number, types: readonly number[]): readonly Part[] {
  if (types.length === 1) return [{ firstOffset, lastOffset, type: types[0] ?? AcknowledgeType.GAP }];
  const parts: Part[] = [];
  for (let offset = firstOffset; offset <= lastOffset; offset++) {
    const type = types[offset - typesFrom] ?? AcknowledgeType.GAP;
    const last = parts.at(-1);
    if (last?.type === type) last.lastOffset = offset;
    else parts.push({ firstOffset: offset, lastOffset: offset, type });
  }
  return parts;
}

function acknowledgeRun(run: Run, type: number, { limits, nowMs }: Acknowledger, changes: Change[]): string | undefined {
  if (type === AcknowledgeType.RENEW) {
    if (!limits.mayRenew) return NO_RENEWAL;
    run.lockedUntilMs = nowMs + limits.lockDurationMs;
    return undefined;
  }
  changes.push(change(run, stateAfter(type, limits), limits));
  return undefined;
}

function stateAfter(type: number, { hasDeadLetters }: ShareLimits): RecordState {
  if (type === AcknowledgeType.ACCEPT) return RecordState.ACKNOWLEDGED;
  if (type === AcknowledgeType.RELEASE) return RecordState.AVAILABLE;
  return type === AcknowledgeType.REJECT && hasDeadLetters ? RecordState.ARCHIVING : RecordState.ARCHIVED;
}
