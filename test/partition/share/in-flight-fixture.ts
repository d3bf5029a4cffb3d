/**
 * In-flight records as text. `0-4 acquired 1 anna, 5-9 available 2 | 10-19 archived 1` is two batches, of which the first has two
 * runs. A run has its offsets, its state, its delivery count and its member.
 */
import type { AcquiredRecords } from '../../../src/partition/share/acquire.ts';
import type { ShareLimits } from '../../../src/partition/share/changes.ts';
import { InFlightRecords, type RecordRange, createRecordRange } from '../../../src/partition/share/in-flight.ts';
import { RecordState } from '../../../src/partition/share/record-state.ts';

export const LOCK_MS = 100;
export const LIMITS: ShareLimits = {
  maxDeliveryCount: 5,
  maxRecordLocks: 100,
  lockDurationMs: LOCK_MS,
  canRenewLocks: true,
  hasDeadLetterQueue: false,
};

const STATE_NAMES = Object.keys(RecordState).map((name) => name.toLowerCase());

export function parseRange(text: string): { firstOffset: number; lastOffset: number } {
  const [firstOffset = 0, lastOffset = firstOffset] = text.split('-').map(Number);
  return { firstOffset, lastOffset };
}

export function parseRun(text: string): RecordRange {
  const [range = '', stateName = '', deliveryCount, memberId] = text.split(' ');
  if (!STATE_NAMES.includes(stateName)) throw new Error(`the run '${text}' has no valid state`);

  const { firstOffset, lastOffset } = parseRange(range);
  const run = createRecordRange(firstOffset, lastOffset, STATE_NAMES.indexOf(stateName) as RecordState, Number(deliveryCount));
  return memberId === undefined ? run : { ...run, memberId, lockedUntilMs: LOCK_MS };
}

export function parseInFlight(text: string, startOffset = 0): InFlightRecords {
  const inFlight = new InFlightRecords(startOffset);
  for (const batch of text.split(' | ').filter(Boolean)) {
    const runs = batch.split(', ').map(parseRun);
    inFlight.add({
      firstOffset: runs[0]?.firstOffset ?? 0,
      lastOffset: runs.at(-1)?.lastOffset ?? 0,
      ranges: runs,
      tracksStatePerRecord: runs.length > 1,
    });
  }
  inFlight.markRecordsAvailable();
  return inFlight;
}

export function formatRun(run: AcquiredRecords & { readonly state: number; readonly memberId?: string }): string {
  return `${run.firstOffset}-${run.lastOffset} ${STATE_NAMES[run.state]} ${run.deliveryCount} ${run.memberId ?? ''}`.trim();
}

export function formatInFlight({ batches }: InFlightRecords): string {
  return batches.map(({ ranges }) => ranges.map(formatRun).join(', ')).join(' | ');
}

/** `0-4#2` is the second delivery of the offsets 0 to 4. */
export function formatAcquired(acquired: readonly AcquiredRecords[]): string {
  return acquired.map(({ firstOffset, lastOffset, deliveryCount }) => `${firstOffset}-${lastOffset}#${deliveryCount}`).join(' ');
}
