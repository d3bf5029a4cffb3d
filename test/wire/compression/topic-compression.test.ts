import { expect } from 'chai';
import { compressionLevelOf } from '../../../src/wire/compression/topic-compression.ts';

describe('the compression of a topic', () => {
  it('has the level of its own codec, if that codec has levels', () => {
    const compressionLevels = { gzip: 1, lz4: 2, zstd: 3 };
    const types = ['gzip', 'lz4', 'zstd', 'snappy', 'producer'] as const;
    expect(types.map((compressionType) => compressionLevelOf({ compressionType, compressionLevels }))).to.deep.equal([
      1,
      2,
      3,
      undefined,
      undefined,
    ]);
  });
});
