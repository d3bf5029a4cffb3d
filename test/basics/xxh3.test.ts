import { expect } from 'chai';
import { xxh3 } from '../../src/basics/xxh3.ts';

/**
 * Hashes that hash4j has computed, by input length. The test derives the input bytes from the length. The algorithm has a variant
 * for each range of lengths; these are the shortest and longest input of each variant.
 */
const KNOWN: Record<number, string> = {
  0: '2d06800538d394c2',
  1: 'e12ef9d2eb86ceeb',
  3: 'a9088dda485b481c',
  4: '57648c318a7a307e',
  8: 'b0fb3e3c3f94990a',
  9: '8aca5cb309437c2e',
  16: '2bd926d88792965a',
  17: '621f018aad19b14a',
  128: 'e9549af9a74093e6',
  129: 'b54ad1cd8a4c84b9',
  240: '3e136902ec966624',
  241: 'bd7d29b6ba966d6a',
  1024: 'dc5acf0b043c445b',
  1025: 'c856c953bbdbc807',
  2200: '56093a6ee8384251',
};

describe('xxh3', () => {
  it('gives the known hashes for the shortest and longest input of each variant', () => {
    const hashes = Object.keys(KNOWN).map((key) => {
      const length = Number(key);
      return [key, xxh3(Uint8Array.from({ length }, (_, index) => index * 7 + length)).toString(16)];
    });
    expect(Object.fromEntries(hashes)).to.deep.equal(KNOWN);
  });

  it('hashes a part of a buffer', () => {
    const bytes = Buffer.from('before, the part, after');
    expect(xxh3(bytes.subarray(8, 16))).to.equal(xxh3(Buffer.from('the part')));
  });
});
