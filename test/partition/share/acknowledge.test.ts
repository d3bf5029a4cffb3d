/** Errors and their order follow Apache Kafka's SharePartition.acknowledge. */
import assert from 'node:assert/strict';
import { applyAcknowledgements, AcknowledgeType } from '../../../src/partition/share/acknowledge.ts';
import type { ShareLimits } from '../../../src/partition/share/changes.ts';
import type { InFlightRecords } from '../../../src/partition/share/in-flight.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { formatInFlight, LIMITS, LOCK_MS, parseInFlight, parseRange } from './in-flight-fixture.ts';

const { GAP, ACCEPT, RELEASE, REJECT, RENEW } = AcknowledgeType;
const { INVALID_RECORD_STATE, INVALID_REQUEST } = ErrorCode;
const HELD = '5-9 acquired 1 anna';
const NOW_MS = 30;

function send(inFlight: InFlightRecords, ranges: string, types: readonly number[] = [ACCEPT], limits: Partial<ShareLimits> = {}) {
  const acknowledgements = ranges.split(' ').map((range) => ({ ...parseRange(range), types }));
  return applyAcknowledgements(inFlight, acknowledgements, { memberId: 'anna', limits: { ...LIMITS, ...limits }, nowMs: NOW_MS });
}

describe('An acknowledgement', () => {
  for (const [type, deliveryCount, hasDeadLetters, state, cause] of [
    [ACCEPT, 5, true, 'acknowledged', undefined],
    [GAP, 1, true, 'archived', undefined],
    [REJECT, 1, false, 'archived', undefined],
    [REJECT, 5, true, 'archiving', 'Offset rejected by client.'],
    [RELEASE, 4, true, 'available', undefined],
    [RELEASE, 5, false, 'archived', undefined],
    [RELEASE, 6, true, 'archiving', 'Offset delivery count exceeded the threshold.'],
  ] as const) {
    it(`of type ${type} after ${deliveryCount} of 5 deliveries makes a batch ${state}`, () => {
      const inFlight = parseInFlight(`5-9 acquired ${deliveryCount} anna`);
      const { changes } = send(inFlight, '5-9', [type], { hasDeadLetterQueue: hasDeadLetters });
      assert.equal(formatInFlight(inFlight), `5-9 ${state} ${deliveryCount}`);
      assert.deepEqual([changes[0]?.cause, inFlight.batches[0]?.tracksStatePerRecord], [cause, false]);
    });
  }

  for (const [before, startOffset, ranges, after] of [
    [HELD, 5, '0-4', HELD],
    [HELD, 5, '0-5', '5-5 acknowledged 1, 6-9 acquired 1 anna'],
    [HELD, 5, '5-8', '5-8 acknowledged 1, 9-9 acquired 1 anna'],
    [HELD, 5, '6-9', '5-5 acquired 1 anna, 6-9 acknowledged 1'],
    [HELD, 5, '5 9', '5-5 acknowledged 1, 6-8 acquired 1 anna, 9-9 acknowledged 1'],
    [HELD, 9, '5-9', '5-8 acquired 1 anna, 9-9 acknowledged 1'],
    [`0-4 acquired 1 ben | ${HELD}`, 5, '0-9', '0-4 acquired 1 ben | 5-9 acknowledged 1'],
    [`0-4 acquired 1 ben, ${HELD}`, 0, '5-9', '0-4 acquired 1 ben, 5-9 acknowledged 1'],
    [`0-2 acquired 2 anna | ${HELD}`, 0, '0-9', '0-2 acknowledged 2 | 5-9 acknowledged 1'],
  ] as const) {
    it(`of ${ranges} with the start offset ${startOffset} leaves ${after}`, () => {
      const inFlight = parseInFlight(before, startOffset);
      assert.equal(send(inFlight, ranges).failure, undefined);
      assert.equal(formatInFlight(inFlight), after);
    });
  }

  it('may have a type for each record', () => {
    const inFlight = parseInFlight(HELD);
    send(inFlight, '5-9', [RELEASE, ACCEPT, ACCEPT, RENEW, REJECT]);
    assert.equal(formatInFlight(inFlight), '5-5 available 1, 6-7 acknowledged 1, 8-8 acquired 1 anna, 9-9 archived 1');
  });

  for (const [before, ranges, error, message] of [
    ['', '5-9', INVALID_RECORD_STATE, /not found in the cache/],
    ['', '0-9', INVALID_RECORD_STATE, /not found in the cache/],
    [HELD, '9-10', INVALID_REQUEST, /last offset in request is past/],
    [HELD, '10-11 5-9', INVALID_REQUEST, /first offset in request is past/],
    ['5-9 available 1', '5-9', INVALID_RECORD_STATE, /batch is not in the acquired state/],
    ['5-9 acquired 1 ben', '5-6', INVALID_RECORD_STATE, /not the owner of batch record/],
    [`${HELD}, 10 acquired 1 ben`, '10', INVALID_RECORD_STATE, /not the owner of offset/],
    [`${HELD}, 10 available 1`, '10', INVALID_RECORD_STATE, /offset is not acquired/],
    [`${HELD}, 10 archived 1`, '10', INVALID_RECORD_STATE, /offset is not acquired/],
  ] as const) {
    it(`of ${ranges} is refused with '${before}' in flight`, () => {
      const { changes, failure } = send(parseInFlight(before, 5), ranges);
      assert.deepEqual([changes, failure?.error], [[], error]);
      assert.match(failure?.message ?? '', message);
    });
  }

  it('renews the locks of its records only, and only if the group allows it', () => {
    const inFlight = parseInFlight(HELD);
    for (const range of ['5-9', '7'])
      assert.match(send(inFlight, range, [RENEW], { canRenewLocks: false }).failure?.message ?? '', /not enabled/);

    assert.deepEqual(send(inFlight, '7', [RENEW]), { changes: [] });
    assert.deepEqual(
      inFlight.batches[0]?.ranges.map(({ lockedUntilMs }) => lockedUntilMs),
      [LOCK_MS, NOW_MS + LOCK_MS, LOCK_MS],
    );
  });

  it('splits none of the batches that it covers', () => {
    const inFlight = parseInFlight(`0-4 acquired 1 anna | ${HELD}`);
    send(inFlight, '0-9');
    assert.deepEqual(
      inFlight.batches.map(({ tracksStatePerRecord }) => tracksStatePerRecord),
      [false, false],
    );
  });
});
