import { expect } from 'chai';
import { DiskReadTracker } from '../../src/world/disk-read-tracker.ts';

describe('Bytes that the disk may still be delivering', () => {
  it('are all bytes except those that consecutive reads have returned', () => {
    const arrivals = new DiskReadTracker();
    arrivals.onReadStarted(100);
    expect(arrivals.mayStillBeLoading(100, 1)).to.equal(true);
    arrivals.onReadFinished(100, 100, 0);
    arrivals.markLoaded(200, 100);
    arrivals.markLoaded(350, 100);
    arrivals.onReadStarted(300);
    const ranges = [
      [100, 200],
      [99, 2],
      [299, 2],
      [350, 1],
    ] as const;
    expect(ranges.map(([position, size]) => arrivals.mayStillBeLoading(position, size))).to.deep.equal([false, true, true, true]);
  });

  it('are not those before the lowest read', () => {
    const arrivals = new DiskReadTracker();
    for (const position of [500, 100, 900]) arrivals.onReadStarted(position);
    expect([99, 100, 101].map((size) => arrivals.mayStillBeLoading(0, size))).to.deep.equal([false, false, true]);
  });

  it('include bytes that are read again, since they may have left the page cache', () => {
    const arrivals = new DiskReadTracker();
    arrivals.onReadStarted(0);
    arrivals.onReadFinished(0, 1000, 0);
    arrivals.onReadStarted(100);
    expect(arrivals.mayStillBeLoading(500, 1)).to.equal(true);
  });

  it('have arrived some time after the last read has ended', () => {
    const arrivals = new DiskReadTracker();
    arrivals.onReadStarted(0);
    expect(arrivals.isIdle(60_000)).to.equal(false);
    arrivals.onReadFinished(0, 1000, 60_000);
    expect([arrivals.isIdle(60_100), arrivals.isIdle(70_000)]).to.deep.equal([false, true]);
  });
});
