import { expect } from 'chai';
import { compress, decompress, SNAPPY } from '../../../src/wire/compression/codec.ts';
import { DecodeError } from '../../../src/wire/decode-error.ts';
import { fromHex } from '../../support/wire-bytes.ts';

const HEADER = '82534e4150505900 00000001 00000001';
const read = (hex: string): string => decompress(SNAPPY, fromHex(hex), 1000).toString();

describe('snappy data', () => {
  it('is one bare block, or a header with any number of blocks', () => {
    expect(read(`10 3c ${'61'.repeat(16)}`)).to.equal('a'.repeat(16));
    expect(read('8001 0061 fe0100 fa0100')).to.equal('a'.repeat(128));
    expect(read(`${HEADER} 00000003 010061 00000003 010062`)).to.equal('ab');
    expect(compress(SNAPPY, Buffer.alloc(0))).to.deep.equal(fromHex(HEADER));
  });

  it('is refused if a length or a size is incomplete or impossible', () => {
    for (const [hex, reason] of [
      [HEADER.slice(0, -2), 'cannot unpack'],
      [`${HEADER} 000000`, 'within a block length'],
      [`${HEADER} 00000001`, 'block of 1 bytes, 0 left'],
      [`${HEADER} ffffffff`, 'block of -1 bytes'],
      [`${HEADER} 00000000`, 'no size'],
      ['808080808000', 'no size'],
    ] as const)
      expect(() => read(hex), hex).to.throw(DecodeError, reason);
  });
});
