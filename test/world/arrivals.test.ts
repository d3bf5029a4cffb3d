import { expect } from 'chai';
import { Arrivals } from '../../src/world/arrivals.ts';

describe('Bytes that the disk may still be delivering', () => {
  it('are all bytes except those that consecutive reads have returned', () => {
    const arrivals = new Arrivals();
    arrivals.readBegins(100);
    expect(arrivals.mayBePending(100, 1)).to.equal(true);
    arrivals.readEnds(100, 100, 0);
    arrivals.noteArrived(200, 100);
    arrivals.noteArrived(350, 100);
    arrivals.readBegins(300);
    const ranges = [
      [100, 200],
      [99, 2],
      [299, 2],
      [350, 1],
    ] as const;
    expect(ranges.map(([position, size]) => arrivals.mayBePending(position, size))).to.deep.equal([false, true, true, true]);
  });

  it('include bytes that are read again, since they may have left the page cache', () => {
    const arrivals = new Arrivals();
    arrivals.readBegins(0);
    arrivals.readEnds(0, 1000, 0);
    arrivals.readBegins(100);
    expect(arrivals.mayBePending(500, 1)).to.equal(true);
  });

  it('have arrived some time after the last read has ended', () => {
    const arrivals = new Arrivals();
    arrivals.readBegins(0);
    expect(arrivals.areOver(60_000)).to.equal(false);
    arrivals.readEnds(0, 1000, 60_000);
    expect([arrivals.areOver(60_100), arrivals.areOver(70_000)]).to.deep.equal([false, true]);
  });
});
