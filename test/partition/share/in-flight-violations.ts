/** Checks the invariants R1 to R6 of src/partition/share/SPEC.md. */
import { type InFlightRecords, isRangeAvailable } from '../../../src/partition/share/in-flight.ts';
import { isFinalRecordState, RecordState } from '../../../src/partition/share/record-state.ts';

export function violations(inFlight: InFlightRecords, maxDeliveryCount: number): string[] {
  const found: string[] = [];
  const check = (holds: boolean, text: string): void => void (holds || found.push(text));
  const { startOffset, endOffset, batches } = inFlight;
  check(startOffset <= endOffset, `R1: start ${startOffset} is past end ${endOffset}`);
  let behind = -1;
  let firstAvailable = endOffset;
  for (const batch of batches) {
    check(batch.firstOffset > behind, `R1: batch ${batch.firstOffset} overlaps the one before`);
    check(batch.lastOffset < endOffset, `R1: batch ${batch.firstOffset} reaches past the end offset ${endOffset}`);
    check(batch.tracksStatePerRecord || batch.ranges.length === 1, `R2: batch ${batch.firstOffset} has runs, but is not split`);
    let next = batch.firstOffset;
    for (const run of batch.ranges) {
      const name = `run ${run.firstOffset} to ${run.lastOffset}`;
      check(run.firstOffset === next && run.lastOffset >= run.firstOffset, `R2: ${name} should begin at ${next}`);
      next = run.lastOffset + 1;
      const isHeld = run.state === RecordState.ACQUIRED;
      check(isHeld === (run.memberId !== ''), `R3: ${name} in state ${run.state} has member '${run.memberId}'`);
      const isLocked = run.lockedUntilMs < Number.POSITIVE_INFINITY;
      check(isLocked === (isHeld || run.pendingChange !== undefined), `R3: ${name} in state ${run.state} is locked: ${isLocked}`);
      check(run.deliveryCount <= maxDeliveryCount, `R4: ${name} was delivered ${run.deliveryCount} times`);
      if (isRangeAvailable(run)) {
        check(run.firstOffset >= startOffset, `R5: ${name} is available before the start offset ${startOffset}`);
        check(run.deliveryCount < maxDeliveryCount, `R4: ${name} is available after its last delivery`);
        firstAvailable = Math.min(firstAvailable, run.firstOffset);
      }
    }
    check(next === batch.lastOffset + 1, `R2: the runs of batch ${batch.firstOffset} end at ${next}`);
    behind = batch.lastOffset;
  }
  check(inFlight.nextFetchOffset === firstAvailable, `R5: next is ${inFlight.nextFetchOffset}, not ${firstAvailable}`);
  const front = batches[0]?.ranges[0];
  if (front !== undefined) {
    check(
      !(isFinalRecordState(front.state) && front.pendingChange === undefined && batches[0]?.ranges.length === 1),
      'R6: the first batch is completed',
    );
  }
  return found;
}
