/** The transitions of src/partition/share/SPEC.md. */
import assert from 'node:assert/strict';
import {
  expireAcquisitionLocks,
  releaseMemberRecords,
  commitOrRollBackChanges,
  listInterruptedDeadLetterWrites,
} from '../../../src/partition/share/changes.ts';
import { RecordState } from '../../../src/partition/share/record-state.ts';
import { formatInFlight, LIMITS, LOCK_MS, parseInFlight } from './in-flight-fixture.ts';

describe('Records in flight', () => {
  for (const [isPersisted, nowMs, deliveryCount, after, nextFetchOffset] of [
    [true, 0, 1, '0-4 available 1', 0],
    [false, LOCK_MS - 1, 1, '0-4 acquired 1 anna', 5],
    [false, LOCK_MS, 4, '0-4 available 4', 0],
    [false, LOCK_MS + 1, 5, '0-4 archived 5', 5],
  ] as const) {
    it(`are ${after} if the write of their release ${isPersisted ? 'succeeds' : 'fails'} after ${nowMs} ms`, () => {
      const inFlight = parseInFlight(`0-4 acquired ${deliveryCount} anna`);
      const changes = releaseMemberRecords(inFlight, 'anna', LIMITS);
      inFlight.advanceStartOffset();
      assert.deepEqual(
        [inFlight.startOffset, inFlight.nextFetchOffset, expireAcquisitionLocks(inFlight, nowMs, LIMITS)],
        [0, 5, []],
      );

      commitOrRollBackChanges(inFlight, changes, isPersisted, nowMs);
      assert.deepEqual([formatInFlight(inFlight), inFlight.nextFetchOffset], [after, nextFetchOffset]);
    });
  }

  it('are released for one member, and join only equal neighbours', () => {
    const others = '2-2 available 2, 3-3 available 1, 4-4 acquired 1 ben, 5-5 acquired 1 cleo, 6-6 acknowledged 1';
    const inFlight = parseInFlight(`0 available 1, 1 acquired 1 anna, ${others}, 7 archived 1, 8 archived 2, 9 available 1`);
    commitOrRollBackChanges(inFlight, releaseMemberRecords(inFlight, 'anna', LIMITS), true, 0);
    assert.equal(formatInFlight(inFlight), `0-1 available 1, ${others}, 7-8 archived 1, 9-9 available 1`);
  });

  it('return to their own members if their changes are rolled back', () => {
    const before = '0-0 acquired 1 anna, 1-1 acquired 1 ben';
    const inFlight = parseInFlight(before);
    const changes = ['anna', 'ben'].flatMap((memberId) => releaseMemberRecords(inFlight, memberId, LIMITS));
    expireAcquisitionLocks(inFlight, 0, LIMITS);
    commitOrRollBackChanges(inFlight, changes, false, 0);
    assert.equal(formatInFlight(inFlight), before);
  });

  it('become available at the end of their lock', () => {
    const inFlight = parseInFlight('0-1 acquired 1 anna, 2-4 acquired 1 ben');
    assert.deepEqual([expireAcquisitionLocks(inFlight, LOCK_MS - 1, LIMITS), inFlight.nextFetchOffset], [[], 5]);
    assert.deepEqual([inFlight.findNextLockExpiryMs(LOCK_MS - 1), inFlight.findNextLockExpiryMs(LOCK_MS)], [LOCK_MS, Infinity]);

    expireAcquisitionLocks(inFlight, LOCK_MS, LIMITS);
    assert.deepEqual([formatInFlight(inFlight), inFlight.nextFetchOffset], ['0-4 available 1', 0]);
  });

  for (const [startOffset, after] of [
    [0, '0-4 available 1'],
    [4, '0-3 archived 1, 4-4 available 1'],
    [5, '0-4 archived 1'],
  ] as const) {
    it(`are ${after} if they return when the log starts at ${startOffset}`, () => {
      const expired = parseInFlight('0-4 acquired 1 anna');
      expired.applyLogStartOffset(startOffset);
      releaseMemberRecords(expired, 'ben', LIMITS);
      assert.equal(formatInFlight(expired), '0-4 acquired 1 anna');
      expireAcquisitionLocks(expired, LOCK_MS, LIMITS);
      assert.deepEqual([formatInFlight(expired), expired.batches[0]?.tracksStatePerRecord], [after, startOffset === 4]);

      const released = parseInFlight('0-4 acquired 1 anna');
      const changes = releaseMemberRecords(released, 'anna', LIMITS);
      commitOrRollBackChanges(released, changes, true, 0);
      released.applyLogStartOffset(startOffset);
      assert.equal(released.nextFetchOffset, startOffset);
    });
  }

  it('are archived if the log has lost them before their release is persisted', () => {
    const inFlight = parseInFlight('0-4 acquired 1 anna', 2);
    const changes = releaseMemberRecords(inFlight, 'anna', LIMITS);
    commitOrRollBackChanges(inFlight, changes, false, LOCK_MS);
    assert.equal(formatInFlight(inFlight), '0-1 archived 1, 2-4 available 1');
  });

  it('are archived by range and state', () => {
    const inFlight = parseInFlight(
      '0-1 available 1, 2-3 acquired 1 anna, 4 acknowledged 1 | 5-9 acknowledged 1 | 10-14 available 1',
    );
    inFlight.archiveRecordsInState(0, 7, RecordState.ACQUIRED);
    inFlight.archiveRecordsInState(12, 20, RecordState.ACQUIRED);
    assert.equal(
      formatInFlight(inFlight),
      '0-1 available 1, 2-3 archived 1, 4-4 acknowledged 1 | 5-9 acknowledged 1 | 10-14 available 1',
    );
  });

  it('stay in one batch if they are released above the start offset', () => {
    const inFlight = parseInFlight('0-4 acquired 1 ben | 5-9 acquired 1 anna');
    releaseMemberRecords(inFlight, 'anna', LIMITS);
    assert.equal(inFlight.batches[1]?.tracksStatePerRecord, false);
  });

  it('continue on their way to the dead-letter queue, with their cause', () => {
    const changes = listInterruptedDeadLetterWrites(
      parseInFlight('0 available 1 | 1 archiving 4 | 2 archiving 5 | 3 archived 5'),
      LIMITS,
    );
    assert.deepEqual(
      changes.map(({ cause }) => cause),
      ['Offset rejected by client.', 'Offset delivery count exceeded the threshold.'],
    );
  });

  for (const [before, startOffset, expected] of [
    ['0-4 acknowledged 1 | 5-9 archived 1', 0, 10],
    ['0-4 archived 1 | 7-9 available 1', 0, 7],
    ['0-1 archived 1, 2-4 archiving 1', 0, 2],
    ['0-4 acquired 1 anna | 5-9 archived 1', 0, 0],
    ['0-1 archived 1, 2-4 acquired 1 anna', 3, 3],
  ] as const) {
    it(`start at ${expected} if they are ${before}`, () => {
      const inFlight = parseInFlight(before, startOffset);
      inFlight.advanceStartOffset();
      inFlight.applyLogStartOffset(0);
      assert.equal(inFlight.startOffset, expected);
    });
  }

  it('are counted and found by range', () => {
    const inFlight = parseInFlight('2-4 available 1 | 5-6 acknowledged 1, 7-8 archiving 1, 9 archived 1');
    assert.deepEqual([inFlight.startOffset, inFlight.deliveryCompleteCount, inFlight.countAvailable(3, 10)], [2, 3, 3]);
    assert.deepEqual(
      [1, 2, 4, 5, 9, 10].map((offset) => inFlight.findOverlappingBatches(offset, offset)[0]?.firstOffset),
      [undefined, 2, 2, 5, 5, undefined],
    );
  });
});
