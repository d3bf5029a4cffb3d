import { expect } from 'chai';
import { DecodeError } from '../../src/wire/decode-error.ts';
import { readProtobufFields } from '../../src/wire/protobuf-fields.ts';
import { fromHex } from '../support/wire-bytes.ts';

const read = (hex: string) => [...readProtobufFields(fromHex(hex))];

describe('the fields of a Protocol Buffers message', () => {
  const EACH_TYPE = '08 9601  11 000000000000f83f  1a 02 6869  23 0801 24  2d 01020304';

  it('are split by their wire types', () => {
    expect(read(EACH_TYPE).map(({ number, type, content }) => `${number} ${type} ${content.toString('hex')}`)).to.deep.equal([
      '1 0 9601',
      '2 1 000000000000f83f',
      '3 2 6869',
      '4 3 0801',
      '5 5 01020304',
    ]);
    expect(read('f8ffffff0f 00')[0]?.number).to.equal(2 ** 29 - 1);
  });

  it('may be groups of all other types', () => {
    expect(read('33 0a02 3434 34').map(({ content }) => content)).to.deep.equal([fromHex('0a02 3434')]);
    expect(read(`33 ${EACH_TYPE} 34`).map(({ content }) => content)).to.deep.equal([fromHex(EACH_TYPE)]);
  });

  it('have values only of their own wire type', () => {
    const [varint, fixed64, delimited, , fixed32] = read(EACH_TYPE);
    expect([varint?.int64, fixed64?.double, delimited?.text]).to.deep.equal([150, 1.5, 'hi']);
    expect([varint?.varints, delimited?.varints]).to.deep.equal([[150n], [0x68n, 0x69n]]);
    for (const readWrongly of [() => varint?.text, () => fixed32?.text, () => fixed64?.varints, () => fixed32?.varints])
      expect(readWrongly).to.throw(DecodeError, 'has wire type');
  });

  it('have negative numbers of ten bytes', () => {
    expect(read('08 feffffffffffffffff01')[0]?.int64).to.equal(-2);
  });

  for (const [hex, reason] of [
    ['00 00', 'the number 0'],
    ['8080808010 00', 'too large'],
    ['ffffffff0f 00', 'unknown wire type 7'],
    ['0e 00', 'unknown wire type 6'],
    ['0a 02 61', 'field 1 is truncated'],
    ['08 80', 'a varint is truncated'],
    ['08 ffffffffffffffffffff01', 'too long'],
    ['0c', 'field 1 ends a group'],
    ['13 0c', 'field 1 ends a group'],
    ['13 1c', 'field 3 ends a group'],
  ] as const)
    it(`are refused: ${hex} (${reason})`, () => expect(() => read(hex)).to.throw(DecodeError, reason));
});
