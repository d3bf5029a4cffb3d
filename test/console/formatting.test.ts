import { expect } from 'chai';
import { formatBytes, formatCountWithNoun, formatDateTime, formatRate, formatDuration } from '../../src/console/formatting.ts';

describe('formatting in the console', () => {
  it('shortens sizes, rates and durations', () => {
    expect([0, 999, 1000, 1_234_567, 123_456_789, 5e15].map(formatBytes)).to.deep.equal([
      '0 B',
      '999 B',
      '1.0 KB',
      '1.2 MB',
      '123 MB',
      '5.0 PB',
    ]);
    expect([0, 0.25, 9.96, 5000].map(formatRate)).to.deep.equal(['0/s', '0.3/s', '10.0/s', '5,000/s']);
    expect([-1, 250, 30_000, 5_400_000, 604_800_000].map(formatDuration)).to.deep.equal([
      'forever',
      '250 ms',
      '30 s',
      '1.5 h',
      '7 d',
    ]);
    expect([formatCountWithNoun(1, 'record'), formatCountWithNoun(12_408, 'record')]).to.deep.equal([
      '1 record',
      '12,408 records',
    ]);
  });

  it("formats times in the viewer's time zone, and times outside the calendar as numbers", () => {
    expect(formatDateTime(new Date(2026, 0, 2, 3, 4, 5, 6).getTime())).to.equal('2026-01-02 03:04:05.006');
    expect(formatDateTime(9e15)).to.equal('9000000000000000');
  });
});
