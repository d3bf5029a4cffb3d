import { mkdtempSync, rmSync, statfsSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { preallocateSpace } from '../../../src/log/appending/reserved-space.ts';
import { NodeFiles } from '../../../src/world/node/node-files.ts';

const MIB = 1 << 20;

/** The ranges in MiB that are reserved while writes of `size` bytes fill `total` bytes. */
function reservedBy(size: number, total: number): number[][] {
  const ranges: number[][] = [];
  const reserve = (position: number, bytes: number): void => void ranges.push([position / MIB, (position + bytes) / MIB]);
  for (let position = 0; position + size <= total; position += size) preallocateSpace({ reserve }, position, size);
  return ranges;
}

describe('reserved disk space', () => {
  it('covers each step once, and ends with a full segment', () => {
    expect(reservedBy(MIB, 80 * MIB)).to.deep.equal([
      [64, 72],
      [72, 80],
    ]);
    expect(reservedBy(3 * MIB, 90 * MIB)).to.deep.equal([
      [72, 80],
      [78, 88],
      [87, 96],
    ]);
  });

  it('does not exist for small segments and small writes', () => {
    expect([reservedBy(MIB, 64 * MIB), reservedBy(16 * 1024, 100 * MIB)]).to.deep.equal([[], []]);
  });

  it('changes neither the size nor the content of a file, exists only on ext4, and ends with a truncation', () => {
    const directory = mkdtempSync(join(tmpdir(), 'blumfeld-'));
    const file = new NodeFiles().open(join(directory, 'file'), 'create');
    const isReserved = (): boolean => statSync(file.path).blocks * 512 >= MIB;
    try {
      file.write([Buffer.from('first')], 0);
      file.reserve?.(0, MIB);
      file.write([Buffer.from(' second')], 5);
      const content = Buffer.alloc(100);
      expect(content.toString('utf8', 0, file.read(content, 0))).to.equal('first second');
      expect(isReserved()).to.equal(process.platform === 'linux' && statfsSync(directory).type === 0xef53);
      file.truncate(5);
      expect(isReserved()).to.equal(false);
    } finally {
      file.close();
      rmSync(directory, { recursive: true });
    }
  });
});
