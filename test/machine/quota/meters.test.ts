import { expect } from 'chai';
import { QuotaMeterRegistry } from '../../../src/machine/quota/meters.ts';

const HOUR_MS = 3_600_000;

describe('meters', () => {
  it('exist once per holder, and are dropped after an hour without use', () => {
    let made = 0;
    const meters = new QuotaMeterRegistry(() => ++made);
    const one = { user: 'ann', clientId: 'one' };
    const two = { user: 'ann', clientId: 'two' };
    expect([meters.getOrCreate(one, 0), meters.getOrCreate(two, 0), meters.getOrCreate(one, HOUR_MS)]).to.deep.equal([1, 2, 1]);
    expect(meters.getOrCreate({ user: 'bob', clientId: '' }, HOUR_MS + 1)).to.equal(3);
    expect(meters.size).to.equal(2);
    expect(meters.getOrCreate(two, HOUR_MS + 2)).to.equal(4);
  });

  it('are searched for expired ones at most every 30 seconds', () => {
    const meters = new QuotaMeterRegistry(() => 0);
    const sizes = [0, HOUR_MS, HOUR_MS + 29_999, HOUR_MS + 30_000].map((nowMs) => {
      meters.getOrCreate({ user: `user-${nowMs}`, clientId: '' }, nowMs);
      return meters.size;
    });
    expect(sizes).to.deep.equal([1, 2, 3, 3]);
  });
});
