import { spawnSync } from 'node:child_process';
import { gzipSync } from 'node:zlib';
import { expect } from 'chai';
import * as fc from 'fast-check';
import { CODEC_NAMES, type CompressionCodec, compress, decompress } from '../../../src/wire/compression/codec.ts';
import { xxhash32 } from '../../../src/wire/compression/xxhash32.ts';
import { DecodeError, ExpansionError } from '../../../src/wire/decode-error.ts';
import { urlOfModule } from '../../support/locations.ts';
import { checked } from '../../support/property.ts';
import { needsLinux } from '../../support/skips.ts';

const codecs = [0, 1, 2, 3, 4] as const satisfies readonly CompressionCodec[];
const MIB = 1024 * 1024;

/** Data like that of typical batches, with some repetition. */
const data = fc
  .array(fc.tuple(fc.uint8Array({ minLength: 1, maxLength: 200 }), fc.integer({ min: 1, max: 400 })), { maxLength: 20 })
  .map((parts) => Buffer.concat(parts.flatMap(([bytes, times]) => Array.from({ length: times }, () => bytes))));

/** JSON text like that of typical programs. */
const words = Buffer.from(
  Array.from({ length: 5000 }, (_, i) => `{"id":${i},"name":"n${(i * 7919) % 997}","at":${i * i}}`).join(),
);

describe('compression', () => {
  for (const codec of codecs) {
    it(`${CODEC_NAMES[codec]}: decompresses its own output`, async () => {
      await checked(
        fc.property(data, (bytes) => {
          const compressed = compress(codec, bytes);
          expect(decompress(codec, compressed, bytes.length).equals(bytes)).to.equal(true);
          if (bytes.length > 0) expect(() => decompress(codec, compressed, bytes.length - 1)).to.throw(DecodeError);
        }),
        60,
      );
    });

    it(`${CODEC_NAMES[codec]}: refuses one byte with a limit of 0`, () => {
      expect(() => decompress(codec, compress(codec, Buffer.alloc(1)), 0)).to.throw(DecodeError);
    });

    it(`${CODEC_NAMES[codec]}: handles data of several blocks, and empty data`, () => {
      const large = Buffer.alloc(MIB + 77, 'a row of letters, and again ');
      for (let i = 0; i < large.length; i += 97) large[i] = i & 0xff;
      expect(decompress(codec, compress(codec, large), 2 * MIB).equals(large)).to.equal(true);
      expect(decompress(codec, compress(codec, Buffer.alloc(0)), 10).length).to.equal(0);
    });
  }

  it('refuses unknown codecs', () => {
    for (const codec of [5, 6, 7, -1])
      expect(() => decompress(codec, Buffer.alloc(10), 100)).to.throw(DecodeError, 'unknown compression codec');
  });
});

describe('lz4 blocks', () => {
  const frame = (block: string): Buffer => {
    const bytes = Buffer.from(block, 'hex');
    const size = Buffer.alloc(4);
    size.writeUInt32LE(bytes.length);
    return Buffer.concat([Buffer.from('04224d18604082', 'hex'), size, bytes, Buffer.alloc(4)]);
  };

  const read = (...parts: readonly string[]): string => decompress(3, frame(parts.join('')), 100_000).toString();
  const refused = (...parts: readonly string[]): Chai.Assertion => expect(() => read(...parts)).to.throw(DecodeError);
  const letters = (count: number): string => Buffer.alloc(count, 'bcdefghijklmnopqr').toString('hex');

  it('copy matches, including overlapping matches', () => {
    expect(read('1f61010000', '50', letters(5))).to.equal(`${'a'.repeat(20)}bcdef`);
    expect(read('346162630300', '50', letters(5))).to.equal('abcabcabcabbcdef');
  });

  // Apache Kafka's decoder accepts and refuses the same blocks.
  it('end with at least five literals', () => {
    refused('1f61010000');
    refused('14610100', '40', letters(4));
    expect(read('14610100', '50', letters(5))).to.equal(`${'a'.repeat(9)}bcdef`);
    refused('e0', letters(13));
    expect(read('d0', letters(13))).to.equal('bcdefghijklmn');
  });

  it('may end with fewer literals if a short run of literals or a match with extra length bytes comes before', () => {
    refused('d0', letters(13), '0100', '00');
    expect(read('e0', letters(14), '0100', '00')).to.equal('bcdefghijklmnooooo');
    expect(read('1f610100', 'ffff00', '30', letters(3))).to.equal(`${'a'.repeat(530)}bcd`);
    refused('1f610100', 'ffff00', '20', letters(2));
  });

  it('have no match that ends within five bytes of the largest size', () => {
    const bytesOf255 = 'ff'.repeat(256);
    expect(read('1f610100', bytesOf255, 'e7', '30', letters(3)).length).to.equal(65_534);
    refused('1f610100', bytesOf255, 'e8', '30', letters(3));
  });

  it('have no match that begins within twelve bytes of the largest size', () => {
    const to65520 = `1f610100${'ff'.repeat(256)}dc`;
    expect(read(to65520, '40', letters(4), '0100', '80', letters(8)).length).to.equal(65_536);
    refused(to65520, '50', letters(5), '0100', '70', letters(7));
  });

  it('decode an offset of zero as a run of zeros', () => {
    expect(read('14610000', '50', letters(5))).to.equal(`a${'\0'.repeat(8)}bcdef`);
  });

  it('never copy bytes from before the output', () => {
    for (const block of ['1f61020000', '0f010000']) {
      expect(() => read(block, '50', letters(5))).to.throw(DecodeError, 'block is damaged at byte');
    }
  });
});

describe('codecs in WebAssembly', () => {
  const room = urlOfModule('src/wire/compression/codec.ts');
  const program = `import('${room}').then(({ compress, decompress }) => console.log(String(decompress(3, compress(3, Buffer.from('abc')), 3))))`;

  it('work with little address space', function () {
    needsLinux(this, 'other systems refuse ulimit -v');
    const command = 'ulimit -v 8000000; exec "$0" -e "$1"';
    const { stdout, stderr } = spawnSync('bash', ['-c', command, process.execPath, program], { encoding: 'utf8' });
    expect(`${stdout}${stderr}`).to.equal('abc\n');
  });
});

describe('gzip', () => {
  it('applies the compression level, and uses its default for level -1', () => {
    const [fastest = 0, usual, sixth = 0, tightest] = [1, -1, 6, 9].map((level) => compress(1, words, level).length);
    expect(usual).to.equal(sixth);
    expect(sixth)
      .to.be.lessThan(fastest)
      .and.greaterThan(tightest as number);
  });
});

describe('zstd', () => {
  it('applies the compression level', () => {
    const text = Buffer.from(Array.from({ length: 20_000 }, (_, i) => `{"id":${i},"name":"n${i % 97}"}`).join());
    const [fastest = 0, usual = 0] = [-5, 3, 19].map((level) => {
      const compressed = compress(4, text, level);
      expect(decompress(4, compressed, text.length).equals(text), `level ${level}`).to.equal(true);
      return compressed.length;
    });
    expect(usual)
      .to.be.lessThan(fastest / 2)
      .and.lessThan(text.length / 5);
    expect(decompress(4, compress(4, Buffer.alloc(0)), 0).length).to.equal(0);
  });

  it('compresses less with every lower negative level, and uses its default for level 0', () => {
    const sizes = [-131_072, -100, -7, -2, -1, 0].map((level) => compress(4, words, level).length);
    for (const [i, size] of sizes.slice(1).entries()) expect(size, sizes.join()).to.be.lessThan(sizes[i] as number);
    expect(compress(4, words, 0)).to.deep.equal(compress(4, words, 3));
  });
});

describe('decompression bombs', () => {
  const bounded = (codec: CompressionCodec, compressed: Buffer): void => {
    const before = process.memoryUsage().rss;
    expect(() => decompress(codec, compressed, MIB)).to.throw(DecodeError);
    expect(process.memoryUsage().rss - before).to.be.lessThan(64 * MIB);
  };

  it('are refused in gzip data', () => bounded(1, gzipSync(Buffer.alloc(200 * MIB), { level: 1 })));

  it('are refused in snappy data, with and without framing', () => {
    const huge = Buffer.from('ffffffff0700', 'hex');
    bounded(2, huge);
    bounded(2, Buffer.concat([Buffer.from('82534e4150505900000000010000000100000006', 'hex'), huge]));
    expect(() => decompress(2, huge, 2 ** 31)).to.throw(DecodeError, /cannot unpack to/);
  });

  it('are refused in lz4 data', () => {
    const match = Buffer.concat([Buffer.from('1f610100', 'hex'), Buffer.alloc(100_000, 0xff), Buffer.from('00', 'hex')]);
    const size = Buffer.alloc(4);
    size.writeUInt32LE(match.length);
    const header = Buffer.from('04224d186070', 'hex');
    const checksum = Buffer.from([(xxhash32(header, 4, 6) >>> 8) & 0xff]);
    bounded(3, Buffer.concat([header, checksum, size, match, Buffer.alloc(4)]));
  });

  it('are refused in zstd data, by declared size, window size or total size of the blocks', () => {
    bounded(4, Buffer.from('28b52ffde0ffffffffffff0f00010000', 'hex'));
    bounded(4, Buffer.from('28b52ffd00f84d0000000000000000000000', 'hex'));
    const runs = Array.from({ length: 300 }, () => Buffer.from('02001000', 'hex'));
    bounded(4, Buffer.concat([Buffer.from('28b52ffd0058', 'hex'), ...runs, Buffer.from('010000', 'hex')]));
  });
});

describe('decompressed data', () => {
  it('without a codec may reach the limit', () => {
    expect(String(decompress(0, Buffer.from('abc'), 3))).to.equal('abc');
  });

  for (const codec of [1, 2, 3, 4] as const) {
    it(`of ${CODEC_NAMES[codec]} may reach the limit, and a larger size is told from damage`, () => {
      const compressed = compress(codec, Buffer.from('abc'));
      expect(String(decompress(codec, compressed, 3))).to.equal('abc');
      expect(() => decompress(codec, compressed, 2)).to.throw(ExpansionError);
      expect(() => decompress(codec, compressed.subarray(0, -1), 3))
        .to.throw(DecodeError)
        .that.is.not.instanceOf(ExpansionError);
    });
  }

  it('of lz4 is overwritten by the next call only if it is transient', () => {
    const read = (text: string, transient: boolean) =>
      decompress(3, compress(3, Buffer.from(text)), 3, { canReuseOutputBuffer: transient });
    expect([read('abc', false), read('def', true), read('ghi', true)].map(String)).to.deep.equal(['abc', 'ghi', 'ghi']);
  });
});
