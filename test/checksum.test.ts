/** The checksum of the code caches. */
import { expect } from 'chai';
import { prependChecksum, verifyChecksum } from '../packaging/checksum.ts';

describe('The checksum of a code cache', () => {
  const createContent = (size: number): Buffer => Buffer.alloc(size, 'some bytes, and more');

  it('accepts whole bytes, whatever it has checked before', () => {
    const sizes = [200_000, 0, 1, 127, 128, 129, 65_535, 65_536, 65_537];
    const stored = sizes.map((size) => prependChecksum(createContent(size))).reverse();
    expect(stored.map(verifyChecksum).reverse()).to.deep.equal(sizes.map(createContent));
  });

  it('notices each changed bit', () => {
    const stored = prependChecksum(createContent(300));
    for (let bit = 0; bit < 8 * stored.length; bit++) {
      const changed = Buffer.from(stored);
      changed.writeUInt8(stored.readUInt8(bit >> 3) ^ (1 << (bit & 7)), bit >> 3);
      expect(() => verifyChecksum(changed), `bit ${bit}`).to.throw('damaged');
    }
  });

  it('notices exchanged pages, a lost zero and a file of zeros', () => {
    const stored = prependChecksum(Buffer.concat([createContent(200_000), Buffer.alloc(1)]));
    const exchanged = Buffer.from(stored);
    stored.copy(exchanged, 4096, 8192, 12_288);
    stored.copy(exchanged, 8192, 4096, 8192);

    for (const damaged of [exchanged, stored.subarray(0, -1), Buffer.alloc(8), Buffer.alloc(4096)]) {
      expect(() => verifyChecksum(damaged)).to.throw('damaged');
    }
  });
});
