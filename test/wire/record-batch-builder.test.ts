import { expect } from 'chai';
import {
  assembleBatch,
  buildBatch,
  encodeRecord,
  sizeOfRecord,
  type RecordDraft,
  copyRecordWithTimestampDelta,
} from '../../src/wire/record-batch-builder.ts';
import { RecordBatch } from '../../src/wire/record-batch.ts';
import { RecordCursor } from '../../src/wire/record-cursor.ts';
import { Writer } from '../../src/wire/writer.ts';

const RECORD = { key: null, value: Buffer.from('v'), timestamp: 5 };
const DRAFT = { baseOffset: 0, partitionLeaderEpoch: 0, records: [RECORD] };

/** The numbers on both sides of each power of two, with both signs. */
const aroundPowers = (exponents: readonly number[]): bigint[] =>
  exponents.map((exponent) => 2n ** BigInt(exponent)).flatMap((power) => [power - 1n, power, -power, -power - 1n]);

function pack(record: RecordDraft, offsetDelta: number, timestampDelta: number | bigint): Buffer {
  const writer = new Writer();
  encodeRecord(writer, record, offsetDelta, timestampDelta);
  return writer.concat();
}

function cursorAt(bytes: Buffer): RecordCursor {
  const cursor = new RecordCursor();
  cursor.open(bytes);
  cursor.next();
  return cursor;
}

describe('building a batch', () => {
  it('needs a record', () => {
    expect(() => buildBatch({ ...DRAFT, records: [] })).to.throw('at least one record');
  });

  it('writes the first and the largest timestamp', () => {
    const records = [5, 9, 3].map((timestamp) => ({ ...RECORD, timestamp }));
    expect(new RecordBatch(buildBatch({ ...DRAFT, records }))).to.include({ baseTimestamp: 5, maxTimestamp: 9 });
  });

  it('sets one bit for each attribute', () => {
    const header = { ...DRAFT, lastOffsetDelta: 0, count: 0, baseTimestamp: 0, maxTimestamp: 0 };
    const changes = [
      {},
      { timestampType: 'LogAppendTime' },
      { transactional: true },
      { control: true },
      { hasDeleteHorizon: true },
    ] as const;
    const attributes = changes.map(
      (change) => new RecordBatch(assembleBatch(Buffer.alloc(0), { ...header, ...change })).attributes,
    );
    expect(attributes).to.deep.equal([0, 0x08, 0x10, 0x20, 0x40]);
  });

  it('knows the size of a record for each length of its offset delta', () => {
    for (const offsetDelta of aroundPowers([6, 13, 20, 27]).map(Number))
      expect(cursorAt(pack(RECORD, offsetDelta, 0))).to.include({
        offsetDelta,
        sizeInBytes: sizeOfRecord(RECORD, offsetDelta, 0),
      });
  });

  it('writes timestamp deltas of each length, from numbers and bigints', () => {
    for (const delta of aroundPowers([0, 6, 13, 27, 30, 31, 34, 48])) {
      expect(cursorAt(pack(RECORD, 0, delta)).timestampDelta).to.equal(Number(delta));
      expect(pack(RECORD, 0, Number(delta))).to.deep.equal(pack(RECORD, 0, delta));
    }
  });

  it('copies a record with another timestamp delta', () => {
    for (const size of [0, 56, 57, 58, 200]) {
      const record = { ...RECORD, value: Buffer.alloc(size, 'v') };
      const writer = new Writer();
      copyRecordWithTimestampDelta(writer, pack(record, 3, 64), 0, -1);
      expect(writer.concat()).to.deep.equal(pack(record, 3, -1));
    }
  });
});
