import { expect } from 'chai';
import { computeExactTimestampDelta, readExactTimestamps, findMaxTimestamp } from '../../src/wire/exact-timestamps.ts';
import { toWritableInt64 } from '../../src/wire/int64.ts';
import { assembleBatch } from '../../src/wire/record-batch-builder.ts';
import { RecordBatch, type TimestampType } from '../../src/wire/record-batch.ts';
import { fromHex } from '../support/wire-bytes.ts';

describe('exact timestamps', () => {
  const LARGE = 2n ** 60n + 1n;

  it('are those of the records, or that of the batch with LogAppendTime', () => {
    const section = fromHex('0c 00 04 00 01 01 00');
    const header = {
      baseOffset: 0,
      partitionLeaderEpoch: 0,
      lastOffsetDelta: 0,
      count: 1,
      baseTimestamp: LARGE,
      maxTimestamp: LARGE + 9n,
    };
    const read = (timestampType: TimestampType) =>
      readExactTimestamps(new RecordBatch(assembleBatch(section, { ...header, timestampType })), section, [0]);

    expect(read('CreateTime')).to.deep.equal([LARGE + 2n]);
    expect(read('LogAppendTime')).to.deep.equal([LARGE + 9n]);
  });

  it('differ by a number only if it is exact', () => {
    expect([computeExactTimestampDelta(LARGE + 2n, LARGE), computeExactTimestampDelta(LARGE, 0n)]).to.deep.equal([2, LARGE]);
  });

  it('have a newest one, or -1', () => {
    expect([findMaxTimestamp([1n, LARGE, 2n]), findMaxTimestamp([])]).to.deep.equal([LARGE, -1n]);
  });

  it('become the nearest int64 after they were rounded', () => {
    expect([5, 2 ** 60, 2 ** 63, -(2 ** 64)].map(toWritableInt64)).to.deep.equal([5, 2n ** 60n, 2n ** 63n - 1n, -(2n ** 63n)]);
  });
});
