import { expect } from 'chai';
import { type BatchFilter, filterBatch } from '../../../src/log/compaction/batch-filter.ts';
import { compress } from '../../../src/wire/compression/codec.ts';
import {
  readExactBaseTimestamp,
  readExactMaxTimestamp,
  readExactTimestamps,
  findMaxTimestamp,
} from '../../../src/wire/exact-timestamps.ts';
import { RecordBatch } from '../../../src/wire/record-batch.ts';
import {
  assembleBatch,
  type BatchDraft,
  type BatchHeader,
  buildBatch,
  encodeRecord,
} from '../../../src/wire/record-batch-builder.ts';
import { decompressRecordSection, decodeBatchRecords } from '../../../src/wire/record.ts';
import { RecordCursor } from '../../../src/wire/record-cursor.ts';
import { Writer } from '../../../src/wire/writer.ts';
import { legacyBatch } from '../../support/legacy-batch.ts';

const HORIZON = 1_800_000_000_000;

const built = (draft: Partial<BatchDraft> = {}): RecordBatch =>
  new RecordBatch(
    buildBatch({
      baseOffset: 1000,
      partitionLeaderEpoch: 3,
      records: [
        { key: Buffer.from('a'), value: Buffer.from('1'), timestamp: 5000, headers: [{ key: 'h', value: Buffer.from('x') }] },
        { key: Buffer.from('b'), value: null, timestamp: 9000 },
        { key: null, value: Buffer.from('3'), timestamp: 7000 },
      ],
      producerId: 77,
      producerEpoch: 2,
      baseSequence: 40,
      ...draft,
    }),
  );

const filter = (o: Partial<BatchFilter>): BatchFilter => ({
  emptyBatchRetention: 'dropped',
  needsDeleteHorizon: false,
  deleteHorizonMs: HORIZON,
  maxRecordBytes: 1_000_000,
  shouldRetainRecord: () => true,
  ...o,
});

const keyed =
  (wanted: string): BatchFilter['shouldRetainRecord'] =>
  (_offset, bytes, from, to) =>
    bytes.toString('utf8', from, to) === wanted;

function filtered(batch: RecordBatch, o: Partial<BatchFilter>): RecordBatch {
  const bytes = filterBatch(batch, filter(o));
  if (bytes === undefined) throw new Error('nothing is left');
  const left = new RecordBatch(bytes);
  expect(left.isValid).to.equal(true);
  expect(left.sizeInBytes).to.equal(bytes.length);
  return left;
}

describe('The batch filter', () => {
  it('returns the same bytes if all records stay and none is a tombstone', () => {
    const batch = built({ records: [{ key: Buffer.from('a'), value: Buffer.from('1'), timestamp: 5000 }], codec: 1 });
    expect(filtered(batch, {}).bytes).to.deep.equal(batch.bytes);
  });

  for (const codec of [0, 1, 2, 3, 4] as const) {
    it(`keeps the offsets, producer, sequences and codec ${codec} of the batch when records are removed`, () => {
      const left = filtered(built({ codec, transactional: true }), { shouldRetainRecord: keyed('a') });
      expect({
        base: left.baseOffset,
        last: left.lastOffset,
        count: left.count,
        codec: left.codec,
        producer: [left.producerId, left.producerEpoch, left.baseSequence, left.lastSequence],
        transactional: left.isTransactional,
        epoch: left.partitionLeaderEpoch,
        times: [left.baseTimestamp, left.maxTimestamp],
      }).to.deep.equal({
        base: 1000,
        last: 1002,
        count: 1,
        codec,
        producer: [77, 2, 40, 42],
        transactional: true,
        epoch: 3,
        times: [5000, 5000],
      });
      expect(decodeBatchRecords(left)).to.deep.equal(decodeBatchRecords(built()).slice(0, 1));
    });
  }

  it('sets the delete horizon of tombstones only once, and keeps the timestamps', () => {
    const once = filtered(built(), {});
    expect(once.deleteHorizonMs).to.equal(HORIZON);
    expect(once.maxTimestamp).to.equal(9000);
    expect(decodeBatchRecords(once)).to.deep.equal(decodeBatchRecords(built()));
    expect(filtered(once, { deleteHorizonMs: HORIZON + 5 }).bytes).to.deep.equal(once.bytes);
    const less = filtered(once, { deleteHorizonMs: HORIZON + 5, shouldRetainRecord: keyed('b') });
    expect(less.deleteHorizonMs).to.equal(HORIZON);
    expect(decodeBatchRecords(less)).to.deep.equal(decodeBatchRecords(built()).slice(1, 2));
  });

  it('does not compress an unchanged batch again, and gives no delete horizon to values', () => {
    const stored = built({ codec: 1, level: 0, records: [{ key: null, value: Buffer.alloc(100), timestamp: 1 }] });
    expect(filtered(stored, {}).bytes).to.deep.equal(stored.bytes);
    expect(filtered(built(), { shouldRetainRecord: keyed('a') }).deleteHorizonMs).to.equal(undefined);
  });

  it('keeps the timestamp type of a message of magic 1', () => {
    const typeWith = (attributes: number): string =>
      filtered(new RecordBatch(legacyBatch([0]).fill(attributes, 17, 18)), {}).timestampType;
    expect([0, 8].map(typeWith)).to.deep.equal(['CreateTime', 'LogAppendTime']);
  });

  it('sets no delete horizon beyond 2^53', () => {
    expect(filtered(built(), { deleteHorizonMs: undefined }).bytes).to.deep.equal(built().bytes);
  });

  it('sets a delete horizon on a marker whose transaction has no batches left', () => {
    const marker = built({
      control: true,
      transactional: true,
      records: [{ key: Buffer.alloc(4), value: Buffer.alloc(6), timestamp: 1 }],
    });
    const left = filtered(marker, { needsDeleteHorizon: true });
    expect([left.isControl, left.deleteHorizonMs]).to.deep.equal([true, HORIZON]);
    expect(decodeBatchRecords(left)).to.deep.equal(decodeBatchRecords(marker));
  });

  it('keeps the append time of a batch with LogAppendTime', () => {
    const left = filtered(built({ timestampType: 'LogAppendTime', maxTimestamp: 12_345 }), { shouldRetainRecord: keyed('b') });
    expect([left.timestampType, left.maxTimestamp, left.deleteHorizonMs]).to.deep.equal(['LogAppendTime', 12_345, HORIZON]);
    expect(decodeBatchRecords(left).map(({ timestamp }) => timestamp)).to.deep.equal([12_345]);
  });

  it('drops a batch that becomes empty, or keeps only its header', () => {
    const none = { shouldRetainRecord: () => false };
    expect(filterBatch(built(), filter(none))).to.equal(undefined);
    const left = filtered(built({ codec: 1 }), { ...none, emptyBatchRetention: 'kept' });
    expect({ size: left.sizeInBytes, count: left.count, last: left.lastOffset, codec: left.codec }).to.deep.equal({
      size: 61,
      count: 0,
      last: 1002,
      codec: 0,
    });
    expect([left.baseTimestamp, left.maxTimestamp, left.lastSequence]).to.deep.equal([-1, 9000, 42]);
    expect(filtered(left, { emptyBatchRetention: 'kept' }).bytes).to.deep.equal(left.bytes);
  });

  it('throws an error for negative timestamps, as Apache Kafka does', () => {
    const odd = built({
      records: [
        { key: null, value: Buffer.from('x'), timestamp: -7 },
        ...[1, 2].map((n) => ({ key: Buffer.from(`${n}`), value: null, timestamp: 1 })),
      ],
    });
    expect(() => filterBatch(odd, filter({}))).to.throw('the batch at offset 1000 has a record with timestamp -7');
  });

  it('converts message sets of magic 1 to batches of magic 2', () => {
    const body = Buffer.concat([Buffer.from([1, 0]), Buffer.alloc(8), Buffer.from([0, 0, 0, 1, 0x6b, 0, 0, 0, 1, 0x76])]);
    const message = Buffer.concat([Buffer.alloc(16), body]);
    message.writeBigInt64BE(500n, 0);
    message.writeInt32BE(4 + body.length, 8);
    message.writeBigInt64BE(1234n, 18);
    const left = filtered(new RecordBatch(message), {});
    expect([left.magic, left.baseOffset, left.lastOffset, left.producerId]).to.deep.equal([2, 500, 500, -1]);
    expect(decodeBatchRecords(left)).to.deep.equal([
      { offset: 500, timestamp: 1234, key: Buffer.from('k'), value: Buffer.from('v'), headers: [] },
    ]);
  });

  describe('with timestamps beyond 2^53', () => {
    const FAR = 2n ** 61n + 12_345n;
    const LAST = 2n ** 63n - 1n;

    /** Records with keys a, b and so on; b is a tombstone. */
    function distant(timestamps: readonly bigint[], o: Partial<BatchHeader> = {}): RecordBatch {
      const [baseTimestamp = 0n] = timestamps;
      const w = new Writer();
      for (const [index, timestamp] of timestamps.entries()) {
        const key = Buffer.from('abcd'.slice(index, index + 1));
        const value = index === 1 ? null : Buffer.from(`${index}`);
        const record = { key, value, timestamp: 0 };
        encodeRecord(w, record, index, BigInt.asIntN(64, timestamp - baseTimestamp));
      }
      const plain = w.concat();
      const maxTimestamp = findMaxTimestamp(timestamps);
      const surroundings = { baseOffset: 1000, partitionLeaderEpoch: 3, lastOffsetDelta: timestamps.length - 1 };
      const header = { ...surroundings, count: timestamps.length, baseTimestamp, maxTimestamp, ...o };
      return new RecordBatch(assembleBatch(o.codec === undefined ? plain : compress(o.codec, plain), header));
    }

    function timesOf(batch: RecordBatch): unknown {
      const section = decompressRecordSection(batch, 1_000_000);
      const cursor = new RecordCursor();
      cursor.open(section);
      const positions = Array.from({ length: batch.count }, () => {
        cursor.next();
        return cursor.position;
      });
      return {
        base: readExactBaseTimestamp(batch),
        greatest: readExactMaxTimestamp(batch),
        records: readExactTimestamps(batch, section, positions),
      };
    }

    for (const codec of [0, 1] as const) {
      it(`keeps the timestamps exactly (codec ${codec})`, () => {
        const left = filtered(distant([FAR, 5n, FAR + 7n, LAST], { codec }), {
          shouldRetainRecord: (offset) => offset === 1000 || offset === 1002,
        });
        expect(timesOf(left)).to.deep.equal({ base: FAR, greatest: FAR + 7n, records: [FAR, FAR + 7n] });
        expect([left.baseOffset, left.lastOffset, left.count, left.codec]).to.deep.equal([1000, 1003, 2, codec]);
        const late = filtered(distant([3n, 5n, FAR, LAST], { codec }), { shouldRetainRecord: (offset) => offset !== 1001 });
        expect(timesOf(late)).to.deep.equal({ base: 3n, greatest: LAST, records: [3n, FAR, LAST] });
      });
    }

    it('keeps a small timestamp exactly if its base or its delta is beyond 2^53', () => {
      const timestamp = 2n ** 52n + 1n;
      for (const base of [2n ** 53n + 1n, -(2n ** 52n)]) {
        const left = filtered(distant([base, 0n, timestamp]), { shouldRetainRecord: keyed('c') });
        expect(readExactMaxTimestamp(left)).to.equal(timestamp);
      }
    });

    it('sets a delete horizon on tombstones, and keeps an existing horizon beyond 2^53', () => {
      const left = filtered(distant([FAR, FAR + 1n, LAST]), {});
      const records = [FAR, FAR + 1n, LAST];
      expect(timesOf(left)).to.deep.equal({ base: BigInt(HORIZON), greatest: LAST, records });
      expect(timesOf(filtered(left, { deleteHorizonMs: 5, shouldRetainRecord: keyed('c') }))).to.deep.equal({
        base: BigInt(HORIZON),
        greatest: LAST,
        records: [LAST],
      });
      const farHorizon = distant([FAR, FAR + 1n, FAR + 2n], { hasDeleteHorizon: true });
      const less = filtered(farHorizon, { shouldRetainRecord: (offset) => offset !== 1000 });
      expect(timesOf(less)).to.deep.equal({ base: FAR, greatest: FAR + 2n, records: [FAR + 1n, FAR + 2n] });
    });

    it('keeps the max timestamp with LogAppendTime, and in a batch that becomes empty', () => {
      const stamped = distant([1n, 2n, 3n], { timestampType: 'LogAppendTime', maxTimestamp: LAST });
      expect(timesOf(filtered(stamped, { shouldRetainRecord: keyed('a') }))).to.deep.equal({
        base: LAST,
        greatest: LAST,
        records: [LAST],
      });
      const empty = filtered(distant([FAR, LAST]), { shouldRetainRecord: () => false, emptyBatchRetention: 'kept' });
      expect(timesOf(empty)).to.deep.equal({ base: -1n, greatest: LAST, records: [] });
    });

    it('throws an error for timestamps that overflow to negative values in Apache Kafka', () => {
      const batch = distant([LAST, 1n]);
      batch.buffer.writeBigInt64BE(-(2n ** 62n), 27);
      expect(() => filterBatch(batch, filter({ shouldRetainRecord: (offset) => offset === 1000 }))).to.throw(
        'cannot be rewritten',
      );
    });

    it('keeps the timestamps when it converts message sets of magic 1', () => {
      for (const [codec, count] of [
        ['none', 1],
        ['gzip', 3],
      ] as const) {
        const offsets = [500, 501, 502].slice(0, count);
        const left = filtered(new RecordBatch(legacyBatch(offsets, codec, FAR)), {});
        const records = [FAR, FAR + 1n, FAR + 2n].slice(0, count);
        expect(timesOf(left)).to.deep.equal({ base: FAR, greatest: records.at(-1), records });
      }
    });
  });
});
