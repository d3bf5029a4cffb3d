import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import castagnoli from 'crc-32/crc32c.js';
import { crc32c } from '../../src/wire/crc32c.ts';
import { urlOfModule } from '../support/locations.ts';
import { vectors } from '../support/protocol-data.ts';

interface Row {
  readonly bytes: string;
  readonly crc32c: number;
}

describe('crc32c', () => {
  const rows = vectors<Row>('crc32c.jsonl').map((row) => ({ bytes: Buffer.from(row.bytes, 'hex'), expected: row.crc32c }));

  it('matches the golden values, for whole buffers and parts of them', () => {
    expect(rows.length).to.be.greaterThan(5);
    for (const { bytes, expected } of rows) {
      expect(crc32c(bytes)).to.equal(expected);
      const larger = Buffer.concat([Buffer.from('before'), bytes, Buffer.from('after')]);
      expect(crc32c(larger, 6, 6 + bytes.length)).to.equal(expected);
    }
  });

  it('gives the same result for long input, which native code may process', () => {
    for (const size of [299, 300, 301, 70_001]) {
      const long = Buffer.alloc(size, 'some bytes, and more');
      expect(crc32c(long), `${size} bytes`).to.equal(castagnoli.buf(long, 0) >>> 0);
    }
  });

  it('agrees with the package crc-32 for each length, before and after it has filled all tables', async () => {
    const url = `${urlOfModule('src/wire/crc32c-tables.ts')}?unused`;
    const { computeWithTables } = (await import(url)) as { readonly computeWithTables: (bytes: Buffer) => number };
    for (let size = 0; size < 1000; size++) {
      const bytes = Buffer.from(Array.from({ length: size }, (_, index) => size * 31 + index * index));
      expect(computeWithTables(bytes), `${size} bytes`).to.equal(castagnoli.buf(bytes, 0) >>> 0);
    }
  });

  it('depends on a release of the native package that is known to be fast', () => {
    const manifest = JSON.parse(readFileSync('package.json', 'utf8')) as { optionalDependencies: Record<string, string> };
    expect(manifest.optionalDependencies['@node-rs/crc32'], 'read src/wire/crc32c.ts before upgrading').to.equal('1.10.7');
  });
});

describe('the checksum of a range', () => {
  it('ignores the bytes after it', () => {
    expect(crc32c(Buffer.from('123456789abc'), 0, 9)).to.equal(0xe306_9283);
  });
});
