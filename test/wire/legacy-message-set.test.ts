import { expect } from 'chai';
import { compress, GZIP, LZ4 } from '../../src/wire/compression/codec.ts';
import { DecodeError } from '../../src/wire/decode-error.ts';
import { readExactLegacyTimestamps, decodeLegacyRecords } from '../../src/wire/legacy-message-set.ts';
import { RecordBatch, TIMESTAMP_TYPE_BIT } from '../../src/wire/record-batch.ts';
import { fromHex, legacyMessage, legacyWrapper } from '../support/wire-bytes.ts';

const MAX_BYTES = 1000;
const read = (bytes: Buffer) => decodeLegacyRecords(new RecordBatch(bytes), MAX_BYTES);

describe('stored messages of magic 0 and 1', () => {
  const offsetsIn = (magic: number, offset: number) => {
    const inner = [legacyMessage({ magic }), legacyMessage({ magic, offset: 2 })];
    return read(legacyWrapper(inner, { magic, offset })).map((record) => record.offset);
  };

  it('have offsets relative to their wrapper only with magic 1', () => {
    expect([offsetsIn(0, 9), offsetsIn(0, 1), offsetsIn(1, 9), offsetsIn(1, 2)]).to.deep.equal([
      [0, 2],
      [0, 2],
      [7, 9],
      [0, 2],
    ]);
  });

  it('never get negative offsets from their wrapper', () => {
    expect(offsetsIn(1, 0)).to.deep.equal([0, 2]);
    for (const offset of [-1, 1]) expect(() => offsetsIn(1, offset)).to.throw(DecodeError, `has offset ${offset}`);
  });

  it('have the timestamp of their wrapper only with LogAppendTime', () => {
    const inner = legacyMessage({ timestamp: 5 });
    const sets = [inner, ...[0, TIMESTAMP_TYPE_BIT].map((attributes) => legacyWrapper([inner], { attributes, timestamp: 9 }))];
    expect(sets.flatMap(read).map(({ timestamp }) => timestamp)).to.deep.equal([5, 5, 9]);
    expect(sets.flatMap((bytes) => readExactLegacyTimestamps(new RecordBatch(bytes), MAX_BYTES))).to.deep.equal([5n, 5n, 9n]);
  });

  it('tell an empty value from null', () => {
    expect(read(legacyMessage({ value: Buffer.alloc(0) }))[0]).to.deep.include({ key: null, value: Buffer.alloc(0) });
  });

  it('may have a wrong lz4 header checksum only with magic 0', () => {
    const withWrongChecksum = (magic: number) =>
      legacyMessage({ magic, attributes: LZ4, value: compress(LZ4, legacyMessage({ magic })).fill(0, 6, 7) });
    expect(read(withWrongChecksum(0))).to.have.length(1);
    expect(() => read(withWrongChecksum(1))).to.throw(DecodeError, 'header checksum');
  });

  for (const [reason, bytes] of Object.entries({
    'ends within a length': legacyMessage({ fields: fromHex('ffffffff ffffff') }),
    'field of 2 bytes, 1 left': legacyMessage({ fields: fromHex('ffffffff 00000002 61') }),
    '1 bytes left after the message': legacyMessage({ fields: fromHex('ffffffff ffffffff 61') }),
    'without a value': legacyMessage({ attributes: GZIP }),
    'holds no messages': legacyWrapper([]),
    'magic 0 in one of 1': legacyWrapper([legacyMessage({ magic: 0 })]),
    'magic 1 in one of 0': legacyWrapper([legacyMessage()], { magic: 0 }),
    'in a compressed message': legacyWrapper([legacyWrapper([legacyMessage()])]),
    'is corrupt': legacyWrapper([legacyMessage({ crc: 1 })]),
  }))
    it(`are refused: ${reason}`, () => expect(() => read(bytes)).to.throw(DecodeError, reason));
});
