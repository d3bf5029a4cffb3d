import { expect } from 'chai';
import { DecodeError } from '../../src/wire/decode-error.ts';
import { Reader } from '../../src/wire/reader.ts';
import { fromHex } from '../support/wire-bytes.ts';

const over = (hex: string): Reader => new Reader(fromHex(hex));

describe('a reader', () => {
  it('refuses an array with more elements than bytes remain', () => {
    for (const length of [0, 1, 2]) {
      expect(over(`0000000${length} aabb`).arrayLength()).to.equal(length);
      expect(over(`0${length + 1} aabb`).compactArrayLength()).to.equal(length);
    }

    const reason = 'array of 3 elements with 2 bytes left';
    expect(() => over('00000003 aabb').arrayLength()).to.throw(DecodeError, reason);
    expect(() => over('00000003 aabb').nullableArrayLength()).to.throw(DecodeError, reason);
    expect(() => over('04 aabb').compactArrayLength()).to.throw(DecodeError, reason);
    expect(() => over('04 aabb').compactNullableArrayLength()).to.throw(DecodeError, reason);
    expect(() => new Reader(fromHex('04 aabbcc'), 0, 3).compactArrayLength()).to.throw(DecodeError, reason);
  });

  it('reads nothing beyond its end', () => {
    expect(() => new Reader(Buffer.alloc(4), 0, 3).int32()).to.throw(DecodeError, '4 bytes wanted, 3 left');
  });

  it('takes a negative length for null, if the schema allows it', () => {
    for (const method of ['nullableString', 'nullableBytes', 'nullableArrayLength'] as const)
      expect(over('ffffffff')[method]()).to.equal(null);
    for (const method of ['string', 'bytes', 'arrayLength'] as const)
      expect(() => over('ffffffff')[method]()).to.throw(DecodeError, 'null where');
  });

  it('limits compact strings to 32767 bytes', () => {
    const withLength = (hex: string) => new Reader(Buffer.concat([fromHex(hex), Buffer.alloc(32_768)]));
    expect(withLength('808002').compactString()).to.have.length(32_767);
    expect(() => withLength('818002').compactString()).to.throw(DecodeError, 'string of 32768 bytes');
  });

  it('limits varints to five bytes, and varlongs to ten', () => {
    expect(() => over(`${'80'.repeat(5)}00`).uvarint()).to.throw(DecodeError, 'longer than 5');
    expect(() => over(`${'80'.repeat(10)}00`).varlong()).to.throw(DecodeError, 'longer than 10');
  });

  it('keeps all unknown tagged fields', () => {
    const reader = over('aabb');
    expect(reader.unknownTag(7, 1, reader.unknownTag(5, 1, undefined))).to.deep.equal([
      { tag: 5, data: fromHex('aa') },
      { tag: 7, data: fromHex('bb') },
    ]);
  });
});
