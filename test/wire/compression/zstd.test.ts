import { expect } from 'chai';
import type * as Zstd from '../../../src/wire/compression/zstd.ts';
import { decompressZstd, MAX_BLOCK_BYTES } from '../../../src/wire/compression/zstd-frames.ts';
import { urlOfModule } from '../../support/locations.ts';

let instances = 0;

/** Returns an instance of the module that has loaded no compressor yet. */
async function freshModule(): Promise<typeof Zstd> {
  const url = `${urlOfModule('src/wire/compression/zstd.ts')}?${instances++}`;
  return (await import(url)) as typeof Zstd;
}

describe('zstd right after the start', () => {
  it('writes valid frames, and short ones for a repeated byte', async () => {
    const zstd = await freshModule();
    const run = Buffer.alloc(MAX_BLOCK_BYTES, 'a');
    for (const content of [Buffer.alloc(0), Buffer.from('ab'), Buffer.from('ba'), run, Buffer.concat([run, Buffer.from('bc')])]) {
      const frame = zstd.compressZstd(content);
      expect(decompressZstd(frame, content.length).equals(content), `${content.length} bytes`).to.equal(true);
      expect(frame.length).to.be.below(40);
    }
  });

  it('compresses once the compressor is loaded', async () => {
    const zstd = await freshModule();
    await zstd.loadZstd();
    expect(zstd.compressZstd(Buffer.alloc(1000, 'abc')).length).to.be.below(40);
  });
});
