import { expect } from 'chai';
import { GZIP } from '../../src/wire/compression/codec.ts';
import { DecodeError, ExpansionError } from '../../src/wire/decode-error.ts';
import { type BatchDraft, buildBatch } from '../../src/wire/record-batch-builder.ts';
import {
  parseBatches,
  CRC_POSITION,
  LENGTH_POSITION,
  LOG_OVERHEAD,
  MAGIC_POSITION,
  RECORD_COUNT_POSITION,
  RecordBatch,
  readCompleteBatchSize,
} from '../../src/wire/record-batch.ts';
import { iterateBatchRecords, decodeBatchRecords, decodeRecordSection } from '../../src/wire/record.ts';
import { legacyMessage } from '../support/wire-bytes.ts';

const RECORD = { key: null, value: null, timestamp: 5 };
const batchOf = (draft: Partial<BatchDraft> = {}) =>
  new RecordBatch(buildBatch({ baseOffset: 0, partitionLeaderEpoch: 0, records: [RECORD, RECORD], ...draft }));

/** Zeros, except for the length and the magic. */
function blankBatch(size: number, magic: number): Buffer {
  const bytes = Buffer.alloc(size);
  bytes.writeInt32BE(size - LOG_OVERHEAD, LENGTH_POSITION);
  bytes.writeInt8(magic, MAGIC_POSITION);
  return bytes;
}

describe('a record batch', () => {
  it('has sequence numbers that wrap to 0 after the largest int32', () => {
    const lastSequences = [-3, -1, 0, 2 ** 31 - 2, 2 ** 31 - 1].map((baseSequence) => batchOf({ baseSequence }).lastSequence);
    expect(lastSequences).to.deep.equal([-2, -1, 1, 2 ** 31 - 1, 0]);
  });

  it('has no producer, epoch or flags before magic 2', () => {
    for (const magic of [0, 1])
      expect(new RecordBatch(legacyMessage({ magic, attributes: 0x70, timestamp: 5, value: Buffer.alloc(60, 1) }))).to.include({
        partitionLeaderEpoch: -1,
        producerId: -1,
        producerEpoch: -1,
        baseSequence: -1,
        isTransactional: false,
        isControl: false,
        deleteHorizonMs: undefined,
        count: 1,
        baseTimestamp: magic === 0 ? -1 : 5,
      });
    expect(batchOf({ producerId: 7 }).producerId).to.equal(7);
  });

  it('is invalid with a lower or higher checksum', () => {
    for (const difference of [-1, 0, 1]) {
      const batch = batchOf();
      batch.buffer.writeUInt32BE(batch.crc + difference, CRC_POSITION);
      expect(batch.isValid).to.equal(difference === 0);
    }
  });

  it('is invalid without a whole header, even with the right checksum', () => {
    for (const size of [60, 61]) {
      const batch = new RecordBatch(blankBatch(size, 2));
      batch.buffer.writeUInt32BE(batch.computeCrc(), CRC_POSITION);
      expect(batch.isValid).to.equal(size === 61);
    }
  });

  it('stays valid with another timestamp or timestamp type', () => {
    const types = ['CreateTime', 'LogAppendTime'] as const;
    for (const formerType of types)
      for (const timestampType of types)
        for (const maxTimestamp of [4, 5, 6]) {
          const batch = batchOf({ timestampType: formerType });
          batch.setMaxTimestamp(timestampType, maxTimestamp);
          expect(batch).to.include({ timestampType, maxTimestamp, isValid: true });
        }
  });

  it('is refused as soon as an invalid length or magic has arrived', () => {
    expect(readCompleteBatchSize(blankBatch(25, 0), 0, 11)).to.equal(undefined);
    expect(() => readCompleteBatchSize(blankBatch(25, 0), 0, 12)).to.throw(DecodeError, 'Record size 13');
    for (const magic of [-1, 3]) {
      expect(new RecordBatch(blankBatch(61, magic)).magic).to.equal(magic);
      expect(readCompleteBatchSize(blankBatch(61, magic), 0, 16)).to.equal(undefined);
      expect(() => readCompleteBatchSize(blankBatch(61, magic), 0, 17)).to.throw(DecodeError, 'Invalid magic');
    }
  });

  it('needs the header of its magic, and all its bytes', () => {
    for (const [magic, size] of [26, 34, 61].entries()) {
      expect(parseBatches(blankBatch(size, magic))).to.have.length(1);
      expect(() => parseBatches(blankBatch(size - 1, magic))).to.throw(DecodeError, 'less than');
      expect(() => parseBatches(blankBatch(size, magic).subarray(0, -1))).to.throw(DecodeError, 'torn');
    }
  });

  for (const [way, read] of Object.entries({
    'at once': decodeBatchRecords,
    'one by one': (batch: RecordBatch) => [...iterateBatchRecords(batch)],
  }))
    it(`has exactly the declared number of records, read ${way}`, () => {
      const readWithCount = (count: number) => {
        const batch = batchOf();
        batch.buffer.writeInt32BE(count, RECORD_COUNT_POSITION);
        return read(batch);
      };
      expect(readWithCount(0)).to.deep.equal([]);
      expect(readWithCount(2).map(({ offset }) => offset)).to.deep.equal([0, 1]);
      expect(() => readWithCount(-1)).to.throw(DecodeError, 'record count -1');
      expect(() => readWithCount(1)).to.throw(DecodeError, 'bytes left after');
      expect(() => readWithCount(3)).to.throw(DecodeError);
      expect(read(new RecordBatch(legacyMessage()))).to.have.length(1);
    });

  it('yields the records before a damaged one', () => {
    const batch = batchOf();
    batch.buffer.writeInt32BE(3, RECORD_COUNT_POSITION);
    expect(iterateBatchRecords(batch).next().value).to.include({ offset: 0 });
  });

  it('may be empty after compaction', () => {
    expect(decodeRecordSection(new RecordBatch(blankBatch(61, 2)), Buffer.alloc(0))).to.deep.equal([]);
  });

  it('is limited in size only if it is compressed', () => {
    expect(decodeBatchRecords(batchOf(), 1)).to.have.length(2);
    expect(() => decodeBatchRecords(batchOf({ codec: GZIP }), 1)).to.throw(ExpansionError);
  });
});
