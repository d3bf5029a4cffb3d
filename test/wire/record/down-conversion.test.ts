import { expect } from 'chai';
import { ZSTD } from '../../../src/wire/compression/codec.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { type BatchDraft, buildBatch } from '../../../src/wire/record-batch-builder.ts';
import { parseBatches, trimIncompleteBatch } from '../../../src/wire/record-batch.ts';
import { downConvertRecords } from '../../../src/wire/record/down-conversion.ts';
import { fromHex, legacyMessage } from '../../support/wire-bytes.ts';

const batchAt = (baseOffset: number, draft: Partial<BatchDraft> = {}, valueBytes = 1): Buffer =>
  buildBatch({
    baseOffset,
    partitionLeaderEpoch: 0,
    records: [{ key: null, value: Buffer.alloc(valueBytes), timestamp: 1 }],
    ...draft,
  });

function offsetsOf(batches: readonly Buffer[], fetchOffset = 0): number[] {
  const { error, records } = downConvertRecords(Buffer.concat(batches), 1, fetchOffset);
  expect(error).to.equal(ErrorCode.NONE);
  return parseBatches(trimIncompleteBatch(records)).map(({ baseOffset }) => baseOffset);
}

describe('records for an old consumer', () => {
  it('are empty without a complete batch', () => {
    expect(downConvertRecords(batchAt(0).subarray(0, -1), 1, 0).records).to.have.length(0);
  });

  it('are the header of a torn message if no record is left', () => {
    expect(downConvertRecords(batchAt(0), 1, 1).records).to.deep.equal(fromHex('ffffffffffffffff 0000003d'));
  });

  it('stay as they are if their format is old enough', () => {
    for (const magic of [0, 1])
      expect(downConvertRecords(legacyMessage({ magic }), 1, 5).records).to.deep.equal(legacyMessage({ magic }));
  });

  it('have each batch once, in order', () => {
    expect(offsetsOf([batchAt(0), batchAt(1), batchAt(2, {}, 140_000), batchAt(3)])).to.deep.equal([0, 1, 2, 3]);
  });

  it('end before the group of 128 KiB that has a batch with zstd', () => {
    const zstd = batchAt(2, { codec: ZSTD });
    const overheadBytes = batchAt(1, {}, 100_000).length - 100_000;
    const fittingBytes = 128 * 1024 - zstd.length - overheadBytes;

    expect(offsetsOf([batchAt(0), batchAt(1, {}, fittingBytes), zstd, batchAt(3)])).to.deep.equal([0]);
    expect(offsetsOf([batchAt(0), batchAt(1, {}, fittingBytes + 1), zstd, batchAt(3)])).to.deep.equal([0, 1]);
  });
});
