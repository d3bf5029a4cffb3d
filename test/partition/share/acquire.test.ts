import assert from 'node:assert/strict';
import { acquireRecords, type AcquireOptions, type LogBatch } from '../../../src/partition/share/acquire.ts';
import type { ShareLimits } from '../../../src/partition/share/changes.ts';
import { formatAcquired, formatInFlight, LIMITS, parseInFlight, parseRange } from './in-flight-fixture.ts';
import { violations } from './in-flight-violations.ts';

interface Case
  extends Partial<Pick<AcquireOptions, 'isRecordLimitStrict' | 'batchSize' | 'maxRecords' | 'fetchOffset'>>,
    Partial<ShareLimits> {
  readonly before?: string;
  readonly startOffset?: number;
  /** The batches that were read from the log. */
  readonly log?: string;
  readonly aborted?: string;
  readonly gets: string;
  readonly after?: string;
  readonly isSplit?: boolean;
}

const CASES: Record<string, readonly Case[]> = {
  'takes nothing from an empty read, or before the start offset': [
    { log: '', gets: '' },
    { startOffset: 15, gets: '' },
    { startOffset: 14, gets: '14-14#1' },
  ],
  'rounds maxRecords up to the end of a batch of the log': [
    { maxRecords: 1, gets: '0-4#1' },
    { maxRecords: 5, gets: '0-4#1' },
    { maxRecords: 6, gets: '0-9#1' },
    { maxRecords: 5, log: '0-4 5', gets: '0-4#1' },
    { maxRecords: 16, gets: '0-14#1' },
    { maxRecords: 2, before: '0-4 available 1', gets: '0-4#2', isSplit: false },
    { maxRecords: 2, before: '0-3 available 1, 4 archived 1', gets: '0-3#2' },
    { maxRecords: 5, before: '0-4 available 1 | 5-9 available 1', gets: '0-4#2' },
    { maxRecords: 5, before: '0-4 available 1', gets: '0-4#2' },
    { maxRecords: 6, before: '0-4 available 1', gets: '0-4#2 5-9#1' },
  ],
  'splits a batch for a strict limit': [
    { isRecordLimitStrict: true, maxRecords: 4, gets: '0-3#1', after: '0-3 acquired 1 anna, 4-4 available 0' },
    { isRecordLimitStrict: true, maxRecords: 5, gets: '0-4#1', isSplit: false },
    { isRecordLimitStrict: true, maxRecords: 4, before: '0-4 available 1', gets: '0-3#2' },
    { isRecordLimitStrict: true, maxRecords: 5, before: '0-4 available 1', gets: '0-4#2', isSplit: false },
    { isRecordLimitStrict: true, maxRecords: 2, before: '0-1 available 1, 2-4 available 0', gets: '0-1#2' },
    { isRecordLimitStrict: true, maxRecords: 2, before: '0-4 acquired 1 ben', gets: '5-6#1', isSplit: false },
  ],
  'groups new records by batchSize': [
    { batchSize: 5, gets: '0-4#1 5-9#1 10-14#1' },
    { batchSize: 4, maxRecords: 5, log: '0-4 7-9', gets: '0-4#1' },
    { batchSize: 6, gets: '0-9#1 10-14#1' },
    { batchSize: 5, maxRecords: 10, gets: '0-4#1 5-9#1' },
    { batchSize: 5, isRecordLimitStrict: true, gets: '0-14#1' },
  ],
  'takes only released records once the locks are used up': [
    { maxRecordLocks: 6, before: '0-4 acquired 1 ben', gets: '5-9#1' },
    { maxRecordLocks: 5, before: '0-4 acquired 1 ben', gets: '' },
    { maxRecordLocks: 10, before: '0-4 available 1 | 5-9 acquired 1 ben', gets: '0-4#2' },
    { maxRecordLocks: 9, before: '0-4 available 1 | 5-9 acquired 1 ben', gets: '0-4#2' },
  ],
  'takes only the released records that were read': [
    { before: '0-9 available 1', log: '0-9', gets: '0-9#2', isSplit: false },
    { before: '2-9 available 1', log: '0-9', gets: '2-9#2', isSplit: false },
    { before: '0-9 available 1', log: '0-8', gets: '0-8#2' },
    { before: '0-9 available 1', log: '1-9', fetchOffset: 1, gets: '1-9#2' },
    {
      before: '0 available 1, 1 acquired 1 ben, 2 available 1, 3 available 2, 4 available 1',
      gets: '0-0#2 2-2#2 3-3#3 4-4#2 5-14#1',
    },
    { before: '0-1 available 1, 2-14 available 1', gets: '0-14#2' },
    { before: '0-1 available 0, 2-14 acquired 1 ben', gets: '0-1#1' },
    { before: '0-4 acquired 1 ben | 5-9 archived 0', gets: '10-14#1' },
  ],
  'archives released records that compaction has removed': [
    { before: '0-4 available 1 | 5-9 available 1', log: '5-9', gets: '5-9#2', after: '5-9 acquired 2 anna' },
  ],
  'treats records without stored state as new': [
    {
      before: '0-9 available 0 | 10-14 archived 1',
      maxRecords: 5,
      gets: '0-4#1',
      after: '0-4 acquired 1 anna | 5-9 available 0 | 10-14 archived 1',
    },
    { before: '0-14 available 0', batchSize: 10, gets: '0-9#1 10-14#1' },
    {
      before: '0-5 available 0',
      log: '1-4',
      fetchOffset: 1,
      gets: '1-4#1',
      after: '0-0 available 0 | 1-4 acquired 1 anna | 5-5 available 0',
    },
  ],
  'halves a batch with each delivery after half of the limit': [
    { maxDeliveryCount: 8, before: '0-7 available 3', gets: '0-7#4 8-14#1' },
    { maxDeliveryCount: 8, before: '0-7 available 4', gets: '0-3#5' },
    { maxDeliveryCount: 8, before: '0-7 available 5', gets: '0-1#6' },
    { maxDeliveryCount: 8, before: '0 available 4, 1-7 available 5', gets: '0-0#5 1-3#6' },
    { maxDeliveryCount: 8, before: '0 available 3, 1-7 available 4', gets: '0-0#4 1-3#5' },
    { maxDeliveryCount: 8, before: '0-3 available 1, 4-7 available 4', gets: '0-3#2 4-7#5' },
    { before: '0-4 available 1 | 5-9 available 3', gets: '0-4#2' },
  ],
  'counts only the deliveries of available records that were read': [
    { before: '0-4 available 1 | 5-9 acquired 3 ben', gets: '0-4#2 10-14#1' },
    { before: '0-4 available 1 | 5-14 available 1, 15 available 3', gets: '0-4#2 5-14#2' },
    { before: '0-4 available 1 | 5-13 available 1, 14 available 3', gets: '0-4#2' },
    { before: '0 available 3, 1-3 available 1', log: '1-9', fetchOffset: 1, gets: '1-3#2 4-9#1' },
    { before: '0 available 3, 1-3 archived 1', gets: '0-0#4' },
  ],
  'delivers a record alone for the last time, if the limit is above 2': [
    { before: '0-14 available 4', gets: '0-0#5' },
    { before: '0 available 4, 1-14 available 1', gets: '0-0#5' },
    { before: '0 available 1, 1-14 available 4', gets: '0-0#2' },
    { maxDeliveryCount: 3, before: '0-14 available 2', gets: '0-0#3' },
    { maxDeliveryCount: 2, before: '0-13 available 1, 14 archived 1', gets: '0-13#2' },
  ],
  'archives the records of aborted transactions': [
    { aborted: '0-4', startOffset: 2, gets: '5-14#1' },
    { aborted: '5-9', gets: '0-4#1 10-14#1' },
    { aborted: '0-4 10-14', gets: '5-9#1' },
    { aborted: '0 2', log: '0 1 2', gets: '1-1#1', after: '0-0 archived 1, 1-1 acquired 1 anna, 2-2 archived 1' },
    { aborted: '0', log: '0 1', gets: '1-1#1' },
    { aborted: '0 3', log: '0 1 2 3', batchSize: 1, gets: '1-1#1 2-2#1' },
  ],
};

function parseLog(text: string): LogBatch[] {
  const ranges = text.split(' ').filter(Boolean).map(parseRange);
  return ranges.map(({ firstOffset, lastOffset }) => ({ baseOffset: firstOffset, lastOffset }));
}

function check({ before = '', startOffset, log = '0-4 5-9 10-14', aborted = '', gets, after, isSplit, ...options }: Case): void {
  const inFlight = parseInFlight(before, startOffset);
  const limits = { ...LIMITS, ...options };
  const defaults = {
    memberId: 'anna',
    isRecordLimitStrict: false,
    batchSize: 100,
    maxRecords: 100,
    fetchOffset: inFlight.nextFetchOffset,
    nowMs: 0,
  };
  const acquired = acquireRecords(inFlight, {
    ...defaults,
    ...options,
    limits,
    logBatches: parseLog(log),
    abortedBatches: parseLog(aborted),
  });

  assert.equal(formatAcquired(acquired), gets);
  assert.deepEqual(violations(inFlight, limits.maxDeliveryCount), []);
  if (after !== undefined) assert.equal(formatInFlight(inFlight), after);
  if (isSplit !== undefined) assert.equal(inFlight.batches[0]?.tracksStatePerRecord, isSplit);
}

describe('An acquisition', () => {
  for (const [behaviour, cases] of Object.entries(CASES)) {
    for (const example of cases) it(`${behaviour}: ${JSON.stringify(example)}`, () => check(example));
  }
});
