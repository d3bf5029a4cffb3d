import { expect } from 'chai';
import type { LogConfig } from '../../../src/log/log-config.ts';
import { validateRecords } from '../../../src/log/appending/record-validator.ts';
import { CODEC_NAMES, type CompressionCodec, compress } from '../../../src/wire/compression/codec.ts';
import type { AppendOrigin, RecordValidationFailure } from '../../../src/log/appending/validator-contract.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { RecordBatch } from '../../../src/wire/record-batch.ts';
import { assembleBatch } from '../../../src/wire/record-batch-builder.ts';
import { decodeBatchRecords } from '../../../src/wire/record.ts';
import { legacyBatch } from '../../support/legacy-batch.ts';
import { batchesAt } from '../log-fixture.ts';
import { accepted, altered, CODECS, NOW, options, produced, record, refused, withError } from './validator-fixture.ts';

const recordSection = (batch: Buffer): Buffer => Buffer.from(batch.subarray(61));
/** Position of the offset delta in the first record. The size, attributes and timestamp delta before it have one byte each. */
const OFFSET_DELTA_AT = 3;

describe('Validating produced records', () => {
  for (const codec of CODECS) {
    it(`assigns offsets and leader epoch in place (${CODEC_NAMES[codec]})`, () => {
      const records = produced({ codec, producerId: 5, producerEpoch: 1, baseSequence: 9 });
      const crc = new RecordBatch(records).crc;
      const result = accepted(records);
      expect(result.records.buffer, 'the same memory').to.equal(records.buffer);
      expect(result).to.include({
        firstOffset: 1000,
        lastOffset: 1002,
        maxTimestamp: NOW + 7,
        logAppendTimeMs: -1,
      });
      expect(result.batch).to.include({
        baseOffset: 1000,
        lastOffset: 1002,
        partitionLeaderEpoch: 7,
        crc,
        producerId: 5,
        baseSequence: 9,
      });
      expect(decodeBatchRecords(result.batch).map((r) => [r.offset, r.timestamp])).to.deep.equal([
        [1000, NOW],
        [1001, NOW - 5],
        [1002, NOW + 7],
      ]);
    });

    it(`sets the append time if the topic uses LogAppendTime (${CODEC_NAMES[codec]})`, () => {
      const records = produced({ codec });
      const result = accepted(records, options({ messageTimestampType: 'LogAppendTime' }, { nowMs: NOW + 99 }));
      expect(result.records.buffer).to.equal(records.buffer);
      expect(result).to.include({ maxTimestamp: NOW + 99, logAppendTimeMs: NOW + 99 });
      expect(result.batch).to.include({ timestampType: 'LogAppendTime', maxTimestamp: NOW + 99, baseTimestamp: NOW });
      expect(decodeBatchRecords(result.batch).map((r) => r.timestamp)).to.deep.equal([NOW + 99, NOW + 99, NOW + 99]);
    });

    it(`sets the greatest timestamp of the records (${CODEC_NAMES[codec]})`, () => {
      const records = altered(produced({ codec }), (b) => b.writeBigInt64BE(BigInt(NOW + 500), 35));
      const result = accepted(records);
      expect(result.maxTimestamp).to.equal(NOW + 7);
      expect(result.batch.maxTimestamp).to.equal(NOW + 7);
    });
  }

  it('refuses batches with an invalid header, and batches that only brokers may write', () => {
    const header = (change: (b: Buffer) => void): RecordValidationFailure => refused(altered(produced(), change));
    withError(
      ErrorCode.INVALID_RECORD,
      'The baseOffset of the record batch in the append to orders-3 should be 0, but it is 12',
    )(header((b) => b.writeBigInt64BE(12n, 0)));
    withError(
      ErrorCode.INVALID_RECORD,
      'Clients are not allowed to write control records in topic partition orders-3',
    )(header((b) => b.writeInt16BE(0x20, 21)));
    withError(
      ErrorCode.INVALID_RECORD,
      'Invalid sequence number -1 in record batch with producerId 9 in topic partition orders-3',
    )(header((b) => b.writeBigInt64BE(9n, 43)));
    withError(
      ErrorCode.INVALID_RECORD,
      'Batch has an invalid offset range: [0, -1] in topic partition orders-3',
    )(header((b) => b.writeInt32BE(-1, 23)));
    withError(
      ErrorCode.INVALID_RECORD,
      'Invalid reported count for record batch: 0 in topic partition orders-3',
    )(header((b) => b.writeInt32BE(0, 57)));
    withError(
      ErrorCode.INVALID_RECORD,
      'Inconsistent batch offset range [0, 5] and count of records 3 in topic partition orders-3',
    )(header((b) => b.writeInt32BE(5, 23)));
    const two = Buffer.concat([produced(), produced()]);
    withError(ErrorCode.INVALID_RECORD, 'Compressed outer record has more than one batch')(refused(two));
  });

  it('refuses batches larger than a segment', () => {
    withError(
      ErrorCode.RECORD_LIST_TOO_LARGE,
      /exceeds the maximum configured segment size of 50\.$/,
    )(refused(produced(), options({ segmentBytes: 50 })));
  });

  it('refuses producer ids beyond 2^53', () => {
    const id = altered(produced(), (b) => b.writeBigInt64BE(4611686018427387905n, 43));
    withError(ErrorCode.INVALID_RECORD, /Producer id 4611686018427387905/)(refused(id));
  });

  it('refuses wrong offset deltas, whether or not the batch is compressed or rebuilt', () => {
    const gap = (codec: CompressionCodec): Buffer => {
      const section = recordSection(produced());
      section[OFFSET_DELTA_AT] = 20;
      return assembleBatch(codec === 0 ? section : compress(codec, section), {
        baseOffset: 0,
        partitionLeaderEpoch: -1,
        codec,
        lastOffsetDelta: 2,
        count: 3,
        baseTimestamp: NOW,
        maxTimestamp: NOW + 7,
      });
    };
    const message = 'Record 0 has offset delta 10 but expected 0 in topic partition orders-3';

    for (const invalid of [refused(gap(0)), refused(gap(1)), refused(gap(1), options({ compressionType: 'lz4' }))])
      expect(invalid).to.deep.include({ error: ErrorCode.INVALID_RECORD, recordErrors: [{ batchIndex: 0, message }] });
  });
});

describe('Validating replicated records', () => {
  const at = (baseOffset: number, partitionLeaderEpoch = 7): Buffer => produced({ baseOffset, partitionLeaderEpoch });

  it('keeps offsets, epochs and timestamps of several batches', () => {
    const records = Buffer.concat([at(1000), at(1003), at(1010)]);
    const copy = Buffer.from(records);
    const result = accepted(records, options({ messageTimestampType: 'LogAppendTime' }, { origin: 'replication' }));
    expect(result.records.equals(copy)).to.equal(true);
    expect(result).to.include({ firstOffset: 1000, lastOffset: 1012, maxTimestamp: NOW + 7 });
  });

  it('refuses offsets below the log end offset', () => {
    const o = options({}, { origin: 'replication' });
    withError(ErrorCode.UNKNOWN_SERVER_ERROR, /First offset 999 is less than the next offset 1000/)(refused(at(999), o));
  });
});

describe('Validating the bounds of a batch header', () => {
  const errorOf = (bytes: Buffer, o = options()): number => {
    const result = validateRecords(bytes, o);
    return result.ok ? ErrorCode.NONE : result.error;
  };
  const isAccepted = (bytes: Buffer, o = options()): boolean => errorOf(bytes, o) === ErrorCode.NONE;

  it('requires base offset 0 and a matching last offset only from clients', () => {
    const withDelta = (delta: number): Buffer => altered(produced(), (bytes) => bytes.writeInt32BE(delta, 23));
    for (const bytes of [produced({ baseOffset: -1 }), produced({ baseOffset: 1 }), ...[-1, 1, 3].map(withDelta)]) {
      expect(errorOf(bytes)).to.equal(ErrorCode.INVALID_RECORD);
      expect(accepted(bytes, options({}, { origin: 'coordinator' })).lastOffset).to.equal(1002);
    }
  });

  it('requires the exact epoch from the quorum leader, no later one from a replica, and ignores that of a client', () => {
    const storedEpochs = (origin: AppendOrigin, baseOffset: number): number[] =>
      [6, 7, 8].filter((partitionLeaderEpoch) => {
        const result = validateRecords(produced({ baseOffset, partitionLeaderEpoch }), options({}, { origin }));
        return result.ok && result.lastOffset === Math.max(1000, baseOffset) + 2;
      });
    expect(storedEpochs('raft', 1005)).to.deep.equal([7]);
    expect(storedEpochs('replication', 1005)).to.deep.equal([6, 7]);
    expect(storedEpochs('client', 0)).to.deep.equal([6, 7, 8]);
  });

  it('requires rising offsets of replicated batches', () => {
    const o = options({}, { origin: 'replication' });
    expect([1000, 1001, 1002].filter((offset) => isAccepted(batchesAt(1001, offset), o))).to.deep.equal([1002]);
  });

  it('stores magic 1 only on a follower', () => {
    expect(errorOf(legacyBatch([1000]))).to.equal(ErrorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT);
    expect(accepted(legacyBatch([1000]), options({}, { origin: 'replication' })).firstOffset).to.equal(1000);
  });

  it('allows exactly segment.bytes and max.message.bytes, as stored', () => {
    const records = [record('key', 'x'.repeat(500))];
    const size = produced({ records }).length;
    for (const codec of [0, 1] as const) {
      for (const limit of ['segmentBytes', 'maxMessageBytes']) {
        const fits = (bytes: number): boolean =>
          isAccepted(produced({ records, codec }), options({ compressionType: 'uncompressed', [limit]: bytes }));
        expect([size - 1, size].filter(fits), limit).to.deep.equal([size]);
      }
    }
    expect(isAccepted(produced({ records }), options({ compressionType: 'gzip', segmentBytes: size - 1 }))).to.equal(true);
  });

  it('keeps the timestamps that consumers would see when it rebuilds single records', () => {
    const stamped = produced({ timestampType: 'LogAppendTime', maxTimestamp: NOW + 3 });
    const timesOf = (bytes: Buffer, config: Partial<LogConfig> = {}): number[] =>
      decodeBatchRecords(accepted(bytes, options({ compressionType: 'gzip', ...config })).batch).map(
        ({ timestamp }) => timestamp - NOW,
      );
    expect(timesOf(stamped)).to.deep.equal([3, 3, 3]);
  });

  it('refuses a negative offset delta', () => {
    const bytes = altered(produced(), (batch) => batch.writeInt8(1, 61 + OFFSET_DELTA_AT));
    withError(ErrorCode.INVALID_RECORD, /Record 0 has offset delta -1 /)(refused(bytes));
  });
});
