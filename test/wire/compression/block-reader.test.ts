import { expect } from 'chai';
import {
  ensureDecoderMemory,
  createWasmDecoderRunner,
  OVERRUN_PADDING_BYTES,
} from '../../../src/wire/compression/block-reader.ts';
import { LZ4_BLOCK } from '../../../src/wire/generated/lz4-block.ts';

const MIB = 1024 * 1024;

describe('the memory of a decompressor', () => {
  /** Returns the size of the memory after each of the requests. */
  function sizesMib(...calls: readonly (readonly number[])[]): number[] {
    const withReader = createWasmDecoderRunner(LZ4_BLOCK);
    const sizes: number[] = [];
    for (const requestsMib of calls)
      withReader((reader) => {
        for (const sizeMib of requestsMib)
          sizes.push(ensureDecoderMemory(reader, sizeMib * MIB - OVERRUN_PADDING_BYTES).length / MIB);
        return Buffer.alloc(0);
      }, true);
    return sizes;
  }

  it('grows as needed up to 8 MiB, and then doubles', () => {
    expect(sizesMib([4, 5, 8, 8, 9])).to.deep.equal([4, 5, 8, 8, 16]);
  });

  it('is kept for the next call up to 8 MiB', () => {
    expect(sizesMib([8], [1])).to.deep.equal([8, 8]);
    expect(sizesMib([9], [1])).to.deep.equal([9, 1]);
  });
});
