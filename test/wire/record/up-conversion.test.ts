import { expect } from 'chai';
import { compress, GZIP, LZ4, ZSTD } from '../../../src/wire/compression/codec.ts';
import { DecodeError, ExpansionError } from '../../../src/wire/decode-error.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { RecordBatch, BATCH_HEADER_BYTES, TIMESTAMP_TYPE_BIT } from '../../../src/wire/record-batch.ts';
import { decompressRecordSection, decodeBatchRecords } from '../../../src/wire/record.ts';
import {
  runConversion,
  type ConversionRules,
  LATEST_CONVERSION_RULES,
  decodeOrFailConversion,
} from '../../../src/wire/record/conversion.ts';
import { type UpConversionTopicConfig, upConvertMessageSet } from '../../../src/wire/record/up-conversion.ts';
import { legacyMessage, legacyWrapper } from '../../support/wire-bytes.ts';

const TOPIC: UpConversionTopicConfig = {
  compressionType: 'producer',
  compressionLevels: { gzip: 1, lz4: 9, zstd: 3 },
  maxMessageBytes: 1000,
  messageTimestampType: 'CreateTime',
};
const { CORRUPT_MESSAGE, INVALID_RECORD, INVALID_TIMESTAMP, UNKNOWN_SERVER_ERROR } = ErrorCode;

/** Returns the timestamps of the converted records, or the error code. */
function convert(bytes: Buffer, topic: Partial<UpConversionTopicConfig> = {}, rules: Partial<ConversionRules> = {}) {
  const { error, records } = upConvertMessageSet(bytes, { ...TOPIC, ...topic }, { ...LATEST_CONVERSION_RULES, ...rules });
  return error === ErrorCode.NONE ? decodeBatchRecords(new RecordBatch(records)).map(({ timestamp }) => timestamp) : error;
}

describe('a produced message set', () => {
  const message = legacyMessage();
  const oldest = legacyMessage({ magic: 0 });
  const third = legacyMessage({ offset: 2 });

  for (const [title, bytes, expected] of [
    ['magic 1 after magic 0', Buffer.concat([oldest, message]), INVALID_RECORD],
    ['a plain message after a wrapper', Buffer.concat([legacyWrapper([message]), message]), INVALID_RECORD],
    ['magic 0 inside magic 1', legacyWrapper([legacyMessage({ magic: 0, crc: 1 })]), INVALID_RECORD],
    ['magic 1 inside magic 0', legacyWrapper([legacyMessage({ crc: 1 })], { magic: 0 }), INVALID_RECORD],
    ['a wrapper without a value', legacyMessage({ attributes: GZIP }), INVALID_RECORD],
    ['an empty wrapper', legacyWrapper([]), INVALID_RECORD],
    ['nested wrappers', legacyWrapper([legacyWrapper([message])]), INVALID_RECORD],
    ['a wrong inner checksum', legacyWrapper([legacyMessage({ crc: 1 })]), CORRUPT_MESSAGE],
    ['an inner length of 0', legacyWrapper([message, Buffer.alloc(12)]), CORRUPT_MESSAGE],
    ['a torn inner message', legacyWrapper([message, message.subarray(0, -1)]), [1000]],
    ['a wrapper at offset 0', legacyWrapper([third]), [1000]],
    ['a wrapper at a negative offset', legacyWrapper([third], { offset: -1 }), INVALID_RECORD],
    ['a wrapper below its last offset', legacyWrapper([third], { offset: 1 }), INVALID_RECORD],
    ['a wrapper at its last offset', legacyWrapper([third], { offset: 2 }), [1000]],
    ['a wrapper above its last offset', legacyWrapper([third], { offset: 3 }), [1000]],
    ['a wrapper of magic 0 at any offset', legacyWrapper([oldest], { magic: 0, offset: -1 }), [-1]],
    ['a timestamp below -1', legacyMessage({ timestamp: -2 }), UNKNOWN_SERVER_ERROR],
    ['a timestamp beyond 2^53', legacyMessage({ timestamp: 2 ** 60 }), INVALID_TIMESTAMP],
    ['a create time in its wrapper', legacyWrapper([message], { timestamp: 7 }), [1000]],
    ['an append time in its wrapper', legacyWrapper([message], { attributes: TIMESTAMP_TYPE_BIT, timestamp: 7 }), [7]],
    ['an append time of -1', legacyMessage({ attributes: TIMESTAMP_TYPE_BIT, timestamp: -1 }), INVALID_TIMESTAMP],
    ['a timestamp type in magic 0', legacyMessage({ magic: 0, attributes: TIMESTAMP_TYPE_BIT }), [-1]],
  ] as const)
    it(`is ${typeof expected === 'number' ? 'refused' : 'accepted'} with ${title}`, () =>
      expect(convert(bytes)).to.deep.equal(expected));

  it('may have the largest size of the topic', () => {
    expect(convert(message, { maxMessageBytes: message.length })).to.deep.equal([1000]);
  });

  it('may have any large timestamp if the topic replaces it', () => {
    expect(convert(legacyMessage({ timestamp: 2 ** 60 }), { messageTimestampType: 'LogAppendTime' })).to.deep.equal([-1]);
  });

  it('has no append time in releases that refuse it', () => {
    expect(convert(legacyMessage({ attributes: TIMESTAMP_TYPE_BIT }), {}, { allowsAppendTime: false })).to.equal(
      INVALID_TIMESTAMP,
    );
  });

  it('is never mixed with a record batch', () => {
    const mixed = Buffer.concat([message, upConvertMessageSet(message, TOPIC).records]);
    expect(convert(mixed, {}, { allowsMixedSets: true })).to.equal(INVALID_RECORD);
  });

  it('cannot use zstd, and may have a wrong lz4 header checksum only with magic 0', () => {
    const withWrongChecksum = (magic: number) =>
      legacyMessage({ magic, attributes: LZ4, value: compress(LZ4, legacyMessage({ magic })).fill(0, 6, 7) });
    expect([convert(withWrongChecksum(0)), convert(withWrongChecksum(1))]).to.deep.equal([[-1], UNKNOWN_SERVER_ERROR]);
    expect(convert(legacyMessage({ attributes: ZSTD, value: compress(ZSTD, message) }))).to.equal(INVALID_RECORD);
  });

  it('is compressed with the level of the topic', () => {
    const { records } = upConvertMessageSet(message, { ...TOPIC, compressionType: 'gzip' });
    const section = decompressRecordSection(new RecordBatch(records), 1000);
    expect(records.subarray(BATCH_HEADER_BYTES)).to.deep.equal(compress(GZIP, section, 1));
  });

  it('is refused only for errors of its bytes', () => {
    const failWith = (error: Error) =>
      runConversion(() =>
        decodeOrFailConversion(CORRUPT_MESSAGE, () => {
          throw error;
        }),
      ).error;
    expect(failWith(new ExpansionError('too large', 0))).to.equal(ErrorCode.MESSAGE_TOO_LARGE);
    expect(failWith(new DecodeError('damaged', 0))).to.equal(CORRUPT_MESSAGE);
    expect(() => failWith(new TypeError('a bug'))).to.throw(TypeError);
  });
});
