/** The rules for frames, which node:zlib has changed within Node.js 26. */
import { expect } from 'chai';
import { decompressZstd } from '../../../src/wire/compression/zstd.ts';
import { DecodeError, ExpansionError } from '../../../src/wire/decode-error.ts';
import { fromHex } from '../../support/wire-bytes.ts';

const MIB = 1024 * 1024;
const bytes = (...hex: string[]): Buffer => Buffer.from(hex.join(''), 'hex');

/** Frames from the reference implementation. This frame has a size and a checksum; `ABC` has only a checksum. */
const LINES = bytes(
  '28b52ffd24ed2d020074026c696e652030206f662074686520746578740a36323237383935343139383134363131373333380c00800320c1c0c3c0c3c0c3c0c3c0c3',
  'c0c3c0c3c0c3371db77686016bec67b2',
);
const lines = Array.from({ length: 12 }, (_, i) => `line ${(i * 7919) % 97} of the text`).join('\n');
const ABC = bytes('28b52ffd0400190000616263990977ad');
const SKIPPED = bytes('502a4d1803000000aabbcc');

const altered = (frame: Buffer, at: number, byte: number): Buffer => {
  const copy = Buffer.from(frame);
  copy[at] = byte;
  return copy;
};

describe('zstd frames', () => {
  it('can follow each other, with skippable frames between them', () => {
    expect(String(decompressZstd(LINES, MIB))).to.equal(lines);
    expect(String(decompressZstd(Buffer.concat([SKIPPED, ABC, SKIPPED, LINES, ABC, SKIPPED]), MIB))).to.equal(`abc${lines}abc`);
  });

  it('may be missing', () => {
    expect(decompressZstd(Buffer.alloc(0), MIB)).to.have.length(0);
  });

  it('share one limit', () => {
    expect(String(decompressZstd(Buffer.concat([ABC, ABC]), 6))).to.equal('abcabc');
    expect(() => decompressZstd(Buffer.concat([ABC, ABC]), 5)).to.throw(ExpansionError);
  });

  it('may expand from a few bytes to megabytes, up to the limit', () => {
    const runs = bytes('28b52ffd0058', '02001061'.repeat(40), '010000');
    expect(decompressZstd(runs, 5 * MIB).equals(Buffer.alloc(5 * MIB, 'a'))).to.equal(true);
    expect(() => decompressZstd(runs, 5 * MIB - 1)).to.throw(ExpansionError);
  });

  it('must not be followed by other data', () => {
    const fillsOutputBuffer = bytes('28b52ffd0058', '030002', '61');
    expect(decompressZstd(fillsOutputBuffer, MIB)).to.have.length(16 * 1024);

    for (const frame of [ABC, fillsOutputBuffer])
      for (const rest of [bytes('00'), Buffer.alloc(20), bytes('28b5'), ABC.subarray(0, -1), SKIPPED.subarray(0, -1)])
        expect(() => decompressZstd(Buffer.concat([frame, rest]), MIB), rest.toString('hex')).to.throw(DecodeError);
  });

  it('are refused when truncated, at any length', () => {
    for (let length = 1; length < LINES.length; length++)
      expect(() => decompressZstd(LINES.subarray(0, length), MIB), `${length} bytes`).to.throw(DecodeError);
    expect(() => decompressZstd(SKIPPED.subarray(0, -1), MIB)).to.throw(DecodeError);
  });

  it('are refused if they have a wrong checksum or size, a dictionary, a reserved bit, or a window that is too large', () => {
    expect(() => decompressZstd(altered(ABC, 15, 0), MIB)).to.throw(DecodeError);
    expect(() => decompressZstd(altered(LINES, 5, 0xee), MIB)).to.throw(DecodeError);
    expect(() => decompressZstd(bytes('28b52ffd010007190000616263'), MIB)).to.throw(DecodeError);
    expect(() => decompressZstd(altered(ABC, 4, 0x0c), MIB)).to.throw(DecodeError);
    expect(String(decompressZstd(altered(ABC, 5, 17 << 3), MIB))).to.equal('abc');
    expect(() => decompressZstd(altered(ABC, 5, (17 << 3) | 1), MIB)).to.throw(DecodeError);
  });
});

describe('the fields of a zstd frame', () => {
  const read = (hex: string, maxBytes = MIB): string => String(decompressZstd(fromHex(`28b52ffd ${hex}`), maxBytes));

  it('have a content size of any width, and may name the dictionary 0', () => {
    for (const header of ['00 00', '01 00 00', '60 0000', 'a0 00010000', 'e0 0001000000000000'])
      expect(read(`${header} 030800 61`, 256), header).to.equal('a'.repeat(256));
    expect(read('00 00 100000 6162 130000 63')).to.equal('abcc');
    expect(decompressZstd(fromHex('502a4d18 00000000'), 0)).to.have.length(0);
  });

  it('exceed the limit with and without a declared size', () => {
    expect(() => read('60 0000 030800 61', 255)).to.throw(ExpansionError);
    expect(() => read('00 00 030800 61', 255)).to.throw(ExpansionError);
  });

  it('must have the magic and the checksum', () => {
    for (const byte of [0, 0xff]) {
      expect(() => decompressZstd(altered(ABC, 0, byte), MIB)).to.throw(DecodeError);
      expect(() => decompressZstd(altered(ABC, 15, byte), MIB)).to.throw(DecodeError);
    }
  });

  for (const [hex, reason] of [
    ['a0 000100', 'ends within a frame header'],
    ['a0 00010000', 'ends within a block header'],
    ['00 00 190000 6162', 'ends within a block'],
    ['00 00 070000', 'block of type 3'],
    ['00 00 0b2000 61', 'block of type 1 and 1025 bytes'],
    ['00 00 0d0000 ff', 'block is damaged'],
    ['80 00 02000000 1b0000 61', 'declares 2 bytes, unpacks to 3'],
    // libzstd 1.5 does not compare the sizes after an empty block, so this one has a byte.
    ['a0 01000008 090000 61', 'declares 134217729 bytes, unpacks to 1'],
    ['a0 02000008 010000', 'window of 134217730'],
  ] as const)
    it(`are refused: ${reason}`, () =>
      expect(() => read(hex))
        .to.throw(DecodeError)
        .that.is.not.instanceOf(ExpansionError));
});
