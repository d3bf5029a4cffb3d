import { expect } from 'chai';
import type { LogConfig, MessageTimestampType } from '../../../src/log/log-config.ts';
import { runRecordCheck, validateRecords } from '../../../src/log/appending/record-validator.ts';
import type { ValidationOptions } from '../../../src/log/appending/validator-contract.ts';
import { CODEC_NAMES, ZSTD } from '../../../src/wire/compression/codec.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { assembleBatch } from '../../../src/wire/record-batch-builder.ts';
import { BASE_TIMESTAMP_POSITION } from '../../../src/wire/record-batch.ts';
import { accepted, altered, CODECS, NOW, options, produced, record, refused, withError } from './validator-fixture.ts';

describe('Validating records', () => {
  for (const codec of CODECS) {
    it(`reports each record whose timestamp is out of bounds (${CODEC_NAMES[codec]})`, () => {
      const records = [
        record('a', '1', NOW - 1001),
        record('b', '2', NOW - 1000),
        record('c', '3', NOW + 2000),
        record('d', '4', NOW + 2001),
        record('e', '5', -1),
      ];
      const o = options({ messageTimestampBeforeMaxMs: 1000, messageTimestampAfterMaxMs: 2000 });
      const invalid = refused(produced({ codec, records }), o);
      withError(ErrorCode.INVALID_TIMESTAMP, 'One or more records have been rejected due to invalid timestamp')(invalid);
      const bounds = `is out of range. The timestamp should be within [${NOW - 1000}, ${NOW + 2000}]`;
      expect(invalid.recordErrors).to.deep.equal([
        { batchIndex: 0, message: `Timestamp ${NOW - 1001} of message with offset 0 ${bounds}` },
        { batchIndex: 3, message: `Timestamp ${NOW + 2001} of message with offset 3 ${bounds}` },
      ]);
    });

    it(`refuses records without a key for a compacted topic (${CODEC_NAMES[codec]})`, () => {
      const records = [record(null, '1'), record('b', '2'), record(null, '3'), record(null, '4'), record(null, '5')];
      const invalid = refused(produced({ codec, records }), options({ cleanupPolicy: ['compact', 'delete'] }));
      const message = 'Compacted topic cannot accept message without key in topic partition orders-3';
      withError(
        ErrorCode.INVALID_RECORD,
        'One or more records have been rejected due to at least 3 record errors in total, and only showing the first 3 errors at most: ' +
          `[RecordError(batchIndex=0, message='${message}'), RecordError(batchIndex=2, message='${message}'), RecordError(batchIndex=3, message='${message}')]`,
      )(invalid);
      expect(invalid.recordErrors.map((e) => e.batchIndex)).to.deep.equal([0, 2, 3]);
    });

    it(`refuses fewer or more records than the header declares (${CODEC_NAMES[codec]})`, () => {
      for (const [count, reason] of [
        [4, /states 4 as its number of records, but has 3/],
        [2, /states 2 as its number of records, but has 3/],
      ] as const) {
        const change = (b: Buffer): void => {
          b.writeInt32BE(count, 57);
          b.writeInt32BE(count - 1, 23);
        };
        withError(ErrorCode.INVALID_RECORD, reason)(refused(altered(produced({ codec }), change)));
      }
    });
  }

  it('reports INVALID_TIMESTAMP even if other records of the batch have other errors', () => {
    const invalid = refused(
      produced({ records: [record(null, '1'), record('b', '2', NOW + 10_000_000)] }),
      options({ cleanupPolicy: ['compact'] }),
    );
    expect(invalid.error).to.equal(ErrorCode.INVALID_TIMESTAMP);
    expect(invalid.recordErrors.length).to.equal(2);
  });

  it('refuses timestamps beyond 2^53, and reports them exactly', () => {
    const records = altered(produced({ records: [record('a', '1')] }), (b) => b.writeBigInt64BE(0x7fff_ffff_ffff_fffen, 27));
    const invalid = refused(records, options({ messageTimestampAfterMaxMs: Number.MAX_SAFE_INTEGER }));
    expect(invalid.error).to.equal(ErrorCode.INVALID_TIMESTAMP);
    expect(invalid.recordErrors[0]?.message).to.include('Timestamp 9223372036854775806 of message with offset 0');
  });

  it('refuses a batch marked LogAppendTime if the topic uses LogAppendTime, and accepts it if the topic uses CreateTime', () => {
    const stamped = (): Buffer =>
      produced({ records: [record('key', 'value')], timestampType: 'LogAppendTime', maxTimestamp: NOW });
    withError(
      ErrorCode.INVALID_TIMESTAMP,
      'One or more records have been rejected due to invalid timestamp',
    )(refused(stamped(), options({ messageTimestampType: 'LogAppendTime' })));
    const message = refused(stamped(), options({ messageTimestampType: 'LogAppendTime' })).recordErrors[0]?.message;
    expect(message).to.equal(
      `Invalid timestamp type in message DefaultRecord(offset=0, timestamp=${NOW}, key=3 bytes, value=5 bytes). ` +
        'Producer should not set timestamp type to LogAppendTime.',
    );
    expect(accepted(stamped()).batch.timestampType).to.equal('CreateTime');
  });

  it('refuses compressed data if it is corrupt or has a record that is too large', () => {
    for (const codec of [1, 2, 3, 4] as const) {
      const bad = assembleBatch(Buffer.from('not compressed at all'), {
        baseOffset: 0,
        partitionLeaderEpoch: -1,
        codec,
        lastOffsetDelta: 0,
        count: 1,
        baseTimestamp: NOW,
        maxTimestamp: NOW,
      });
      withError(ErrorCode.UNKNOWN_SERVER_ERROR, /^Failed to decompress record stream/)(refused(bad));
      const large = produced({ codec, records: [record('k', 'x'.repeat(5000))] });
      withError(ErrorCode.INVALID_RECORD, /at most 5000 allowed/)(refused(large, options({ maxDecompressedMessageBytes: 5000 })));
    }
  });
});

describe('Validating a single record', () => {
  for (const headers of [[], [{ key: 'header', value: null }]]) {
    const single = (timestamp: number, key: string | null = ''): Buffer =>
      produced({ records: [{ ...record(key, 'value', timestamp), headers }] });

    it(`allows timestamps exactly at the bounds, and any with LogAppendTime (${headers.length} headers)`, () => {
      const bounds = { messageTimestampBeforeMaxMs: 10, messageTimestampAfterMaxMs: 20 };
      const allowed = (messageTimestampType: MessageTimestampType): number[] =>
        [-NOW - 2, -11, -10, 20, 21].filter(
          (deltaMs) => validateRecords(single(NOW + deltaMs), options({ ...bounds, messageTimestampType })).ok,
        );
      expect(allowed('CreateTime')).to.deep.equal([-10, 20]);
      expect(allowed('LogAppendTime')).to.have.length(5);
      expect(accepted(single(-2)).maxTimestamp).to.equal(-1);
    });

    it(`counts an empty key as a key (${headers.length} headers)`, () => {
      const o = options({ cleanupPolicy: ['compact'] });
      expect(['', null].map((key) => validateRecords(single(NOW, key), o).ok)).to.deep.equal([true, false]);
    });
  }

  it('limits the decompressed size only of compressed records', () => {
    expect(accepted(produced(), options({ maxDecompressedMessageBytes: 1 })).lastOffset).to.equal(1002);
  });

  it('reports the timestamp of the header for a batch marked LogAppendTime, and the range as Java computes it', () => {
    const { recordErrors } = refused(produced({ timestampType: 'LogAppendTime', maxTimestamp: 2 * NOW }));
    expect(recordErrors[2]?.message)
      .to.include(`Timestamp ${2 * NOW} of`)
      .and.include(`[${BigInt(NOW) - (2n ** 63n - 1n)}, `);
  });

  for (const [codec, kind, size] of [
    [0, 'DefaultRecord', 0],
    [1, 'PartialDefaultRecord', -1],
  ] as const) {
    it(`reports a refusal of the record check as a ${kind}, unless the record has another error`, () => {
      const recordCheck: ValidationOptions['recordCheck'] = {
        allowedKeySchemaIds: new Set(),
        allowedValueSchemaIds: undefined,
        findRejectionReason: ({ valueLength }) => (valueLength < 0 ? 'Test' : undefined),
      };
      const records = [record('a', '1'), record(null, null), record(null, null, 2 * NOW)];
      const { recordErrors } = refused(produced({ codec, records }), options({}, { recordCheck }));
      expect(recordErrors[0]?.message).to.equal(
        `Log record ${kind}(offset=1, timestamp=${NOW}, key=${size} bytes, value=${size} bytes) is rejected by the record interceptor Test`,
      );
      expect(recordErrors[1]?.message).to.include('is out of range');
    });
  }
});

describe('Validating extreme records', () => {
  it('refuses a timestamp beyond 2^53 even without bounds', () => {
    const unbounded = options({ messageTimestampAfterMaxMs: Number.MAX_SAFE_INTEGER });
    const bytes = altered(produced({ records: [record('a', '1', 0), record('b', '2', 1)] }), (batch) =>
      batch.writeBigInt64BE(2n ** 53n - 1n, BASE_TIMESTAMP_POSITION),
    );
    expect(refused(bytes, unbounded).recordErrors.map(({ batchIndex }) => batchIndex)).to.deep.equal([1]);
  });

  it('tells the producer about a batch that expands beyond the limit of the broker', () => {
    const header = {
      baseOffset: 0,
      partitionLeaderEpoch: -1,
      codec: ZSTD,
      count: 1,
      lastOffsetDelta: 0,
      baseTimestamp: NOW,
      maxTimestamp: NOW,
    } as const;
    // Runs of 128 KiB, and a last one of one byte, are one byte more than 256 MiB.
    const frame = Buffer.from(`28b52ffd0058${'02001000'.repeat(2048)}0b000000`, 'hex');
    const invalid = refused(assembleBatch(frame, header));
    expect(invalid).to.include({ error: ErrorCode.MESSAGE_TOO_LARGE, exceedsNonKafkaLimit: true, message: invalid.reason });
  });

  it('does not take a bug for an invalid record', () => {
    const recordCheck = {
      allowedKeySchemaIds: new Set<number>(),
      allowedValueSchemaIds: undefined,
      findRejectionReason: () => expect.fail('bug'),
    };
    expect(() => validateRecords(produced(), options({}, { recordCheck }))).to.throw('bug');
  });

  it('asks the record check only about batches that are not ordinary', () => {
    const recordCheck = { allowedKeySchemaIds: undefined, allowedValueSchemaIds: undefined, findRejectionReason: () => 'asked' };
    const isAsked = (timestamp: number, config: Partial<LogConfig>): boolean =>
      runRecordCheck(produced({ records: [record('a', '1', timestamp)] }), options(config, { recordCheck })) !== undefined;
    const strict = { messageTimestampBeforeMaxMs: 0, messageTimestampAfterMaxMs: 0 };
    expect([
      isAsked(NOW, strict),
      isAsked(0, { ...strict, messageTimestampType: 'LogAppendTime' }),
      isAsked(-1, strict),
    ]).to.deep.equal([false, false, true]);
  });
});
