import { expect } from 'chai';
import { compressFrameSync } from 'lz4-napi';
import { compress, decompress, LZ4 } from '../../../src/wire/compression/codec.ts';
import { compressBlockHighCompression } from '../../../src/wire/compression/lz4-hc.ts';
import { xxhash32 } from '../../../src/wire/compression/xxhash32.ts';
import { DecodeError } from '../../../src/wire/decode-error.ts';
import { fromHex } from '../../support/wire-bytes.ts';

/** `descriptor`: the flags, the block size, and the content size if there is one. */
function frameOf(descriptor: string, blocks = '00000000'): Buffer {
  const header = fromHex(`04224d18 ${descriptor}`);
  return Buffer.concat([header, Buffer.of(xxhash32(header, 4, header.length) >>> 8), fromHex(blocks)]);
}

const read = (frame: Buffer): string => decompress(LZ4, frame, 100_000).toString();

describe('lz4 frames', () => {
  const withAllFields = () => frameOf('7c40 0300000000000000', '03000080 616263 ff53d132 00000000 ff53d132');

  it('may have a content size, and checksums of blocks and content', () => {
    expect(read(withAllFields())).to.equal('abc');
  });

  it('are refused at each truncation, with the missing part', () => {
    let size = 0;
    for (const [end, reason] of [
      [15, 'frame header'],
      [19, 'end mark'],
      [22, 'block of 3 bytes'],
      [26, 'block checksum'],
      [30, 'end mark'],
      [34, 'content checksum'],
    ] as const)
      for (; size < end; size++)
        expect(() => read(withAllFields().subarray(0, size)), `${size} bytes`).to.throw(DecodeError, reason);
    expect(() => read(frameOf('6040', ''))).to.throw(DecodeError, 'end mark');
  });

  it('are refused with a lower or higher magic or checksum', () => {
    for (const [position, reason] of [
      [0, 'not a frame'],
      [14, 'header checksum is wrong'],
      [23, 'block checksum is wrong'],
    ] as const)
      for (const byte of [0, 0xff])
        expect(() => read(withAllFields().fill(byte, position, position + 1))).to.throw(DecodeError, reason);
  });

  it('are refused with a descriptor that Apache Kafka refuses', () => {
    for (const [descriptor, reason] of Object.entries({
      '20 40': 'version 0',
      'a0 40': 'version 2',
      '40 40': 'depend on each other',
      '61 40': 'reserved bits',
      '60 30': 'block descriptor',
      '60 41': 'block descriptor',
    }))
      expect(() => read(frameOf(descriptor))).to.throw(DecodeError, reason);
  });

  it('have blocks of at most their declared size', () => {
    expect(read(frameOf('6040', `00000180 ${'61'.repeat(65_536)} 00000000`))).to.have.length(65_536);
    expect(() => read(frameOf('6040', '01000180'))).to.throw(DecodeError, 'more than 65536');
  });

  it('store a block that compression would not shorten', () => {
    expect(compress(LZ4, Buffer.from('abc'))).to.deep.equal(frameOf('6040', '03000080 616263 00000000'));
    expect(compress(LZ4, Buffer.alloc(0))).to.deep.equal(frameOf('6040'));
    expect(compress(LZ4, Buffer.alloc(1000)).length).to.be.below(40);
  });

  it('have the checksums of the reference implementation, for each length', () => {
    for (let size = 1; size <= 36; size++) {
      const content = Buffer.alloc(size, 'abcdefg');
      const frame = compressFrameSync(content, { contentChecksum: true });
      expect(xxhash32(content, 0, size), `${size} bytes`).to.equal(frame.readUInt32LE(frame.length - 4));
    }
  });
});

describe('lz4 levels', () => {
  it('select the tight compressor, except for the default', () => {
    const content = Buffer.from('-abcd.bcdefghi,abcdefghiMNOPQRSTUVWX');
    const blockAt = (level: number) => compress(LZ4, content, level).subarray(11, -4);
    for (const level of [8, 10]) expect(blockAt(level)).to.deep.equal(compressBlockHighCompression(content, level));
    expect(blockAt(9).length).to.be.above(blockAt(10).length);
  });

  it('store a block whose compressed size is the same', () => {
    const content = Buffer.from('-abcd.abcdMNOPQRSTUVWX');
    expect(compressBlockHighCompression(content, 1)).to.have.length(content.length);
    expect(compress(LZ4, content, 1).subarray(11, -4)).to.deep.equal(content);
  });
});
