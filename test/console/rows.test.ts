import { expect } from 'chai';
import { RowBuffer } from '../../src/console/rows.ts';

const all = (rows: RowBuffer<number>): number[] => rows.slice(0, rows.length);

describe('long lists', () => {
  it('grow at both ends, and count indexes from the top', () => {
    const rows = new RowBuffer<number>(100);
    rows.append([3, 2, 1]);
    rows.prepend([4, 5]);
    rows.append([0]);
    expect(all(rows)).to.deep.equal([5, 4, 3, 2, 1, 0]);
    for (let from = 0; from <= 6; from++)
      for (let to = from; to <= 8; to++)
        expect(rows.slice(from, to), `${from} to ${to}`).to.deep.equal([5, 4, 3, 2, 1, 0].slice(from, to));
    expect([rows.first, rows.prependedCount]).to.deep.equal([5, 2]);
  });

  it('drop rows at the lower end when they exceed their maximum length', () => {
    const rows = new RowBuffer<number>(50);
    rows.append([-1, -2, -3]);
    for (let next = 0; next < 1000; next += 3) {
      rows.prepend([next, next + 1, next + 2]);
      expect(rows.length).to.be.at.most(50);
      const shown = all(rows);
      expect(shown).to.deep.equal(shown.map((_, index) => next + 2 - index));
    }
    rows.append(Array.from({ length: 100 }, () => 0));
    expect([rows.length, rows.isFull]).to.deep.equal([50, true]);
  });

  it('keep their rows in place while they are held', () => {
    const rows = new RowBuffer<number>(5);
    rows.prepend([1, 2]);
    rows.setPaused(true);
    rows.prepend([3, 4]);
    expect([all(rows), rows.pendingCount, rows.getNewest(3)]).to.deep.equal([[2, 1], 2, [4, 3, 2]]);
    rows.prepend([5, 6, 7, 8]);
    expect(rows.pendingCount).to.equal(5);
    rows.setPaused(false);
    expect([all(rows), rows.pendingCount]).to.deep.equal([[8, 7, 6, 5, 4], 0]);
  });

  it('sort late rows among the newest ones, but show much older rows at the top', () => {
    const rows = new RowBuffer<number>(100, (timeMs) => timeMs);
    rows.prepend([100_000, 103_000, 101_000]);
    rows.prepend([102_000]);
    expect(all(rows)).to.deep.equal([103_000, 102_000, 101_000, 100_000]);
    rows.prepend([0]);
    rows.prepend([104_000]);
    expect(all(rows)).to.deep.equal([104_000, 0, 103_000, 102_000, 101_000, 100_000]);
  });
});
