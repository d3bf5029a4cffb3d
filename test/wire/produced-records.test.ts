import { expect } from 'chai';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { checkProducedRecords, isIdempotent } from '../../src/wire/produced-records.ts';
import { ATTRIBUTES_POSITION } from '../../src/wire/record-batch.ts';
import { type BatchDraft, buildBatch } from '../../src/wire/record-batch-builder.ts';

const produced = (draft: Partial<BatchDraft> = {}): Buffer =>
  buildBatch({
    baseOffset: 0,
    partitionLeaderEpoch: -1,
    records: [{ key: Buffer.from('k'), value: Buffer.from('v'), timestamp: 1 }],
    ...draft,
  });

describe('record sets of Produce requests', () => {
  it('must be one batch of magic 2', () => {
    const invalid = (records: Buffer | null, reason: RegExp): void => {
      const result = checkProducedRecords(records, 9);
      expect(result?.error).to.equal(ErrorCode.INVALID_RECORD);
      expect(result?.reason).to.match(reason);
    };
    expect(checkProducedRecords(produced(), 3)).to.equal(undefined);
    expect(checkProducedRecords(Buffer.concat([produced(), Buffer.from([1, 2, 3])]), 9)).to.equal(undefined);
    invalid(null, /are null/);
    invalid(Buffer.alloc(0), /have 0 bytes/);
    invalid(produced().subarray(0, -1), /states the length 58, but 57 bytes follow/);
    invalid(Buffer.concat([produced(), produced()]), /second batch begins at byte 70 of 140/);
    const old = produced();
    old[16] = 1;
    invalid(old, /states the magic 1, but Produce version 9 requires 2/);
  });

  it('fail the whole request when the first batch has an invalid size or magic', () => {
    const short = produced();
    short.writeInt32BE(13, 8);
    expect(checkProducedRecords(short, 9)).to.include({
      error: ErrorCode.CORRUPT_MESSAGE,
      message: 'Record size 13 is less than the minimum record overhead (14)',
      failsWholeRequest: true,
    });
    const unknown = produced();
    unknown[16] = 3;
    expect(checkProducedRecords(unknown, 9)).to.include({ message: 'Invalid magic found in record: 3', failsWholeRequest: true });
  });

  it('fail only their own partition when the bytes after the first batch are invalid', () => {
    const behind = produced();
    behind[16] = 3;
    expect(checkProducedRecords(Buffer.concat([produced(), behind]), 9)).to.include({
      error: ErrorCode.CORRUPT_MESSAGE,
      message: null,
      failsWholeRequest: false,
    });
  });

  it('fail the whole request before version 7 when the codec is unknown', () => {
    const unknown = produced();
    unknown.writeInt16BE(7, ATTRIBUTES_POSITION);
    expect(checkProducedRecords(unknown, 6)).to.include({ error: ErrorCode.UNKNOWN_SERVER_ERROR, failsWholeRequest: true });
    expect(checkProducedRecords(unknown, 7)).to.equal(undefined);
  });

  it('must not use zstd before version 7', () => {
    expect(checkProducedRecords(produced({ codec: 4 }), 7)).to.equal(undefined);
    expect(checkProducedRecords(produced({ codec: 4 }), 6)?.error).to.equal(ErrorCode.UNSUPPORTED_COMPRESSION_TYPE);
  });
});

describe('the header of a produced batch', () => {
  it('must be complete', () => {
    const errors = [60, 61].map((size) => {
      const batch = produced().subarray(0, size);
      batch.writeInt32BE(size - 12, 8);
      return checkProducedRecords(batch, 9)?.error;
    });
    expect(errors).to.deep.equal([ErrorCode.CORRUPT_MESSAGE, undefined]);
  });

  it('is idempotent if it has magic 2 and a producer id', () => {
    const header = () => produced({ producerId: 0 }).subarray(0, 61);
    expect(isIdempotent(header())).to.equal(true);
    for (const other of [produced(), header().subarray(0, 60), header().fill(1, 16, 17), header().fill(3, 16, 17)])
      expect(isIdempotent(other)).to.equal(false);
  });
});
