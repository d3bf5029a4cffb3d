import { expect } from 'chai';
import { TopicRateTracker } from '../../src/console/topics/rates.ts';

describe('rates of topics', () => {
  it('are calculated from their end offsets', () => {
    const rates = new TopicRateTracker();
    for (const [end, atMs] of [
      [100, 0],
      [300, 2000],
      [300, 4000],
    ] as const)
      rates.addSample('orders', end, atMs);
    expect(rates.getRates('orders')).to.deep.equal([100, 0]);
    expect(rates.getRates('payments')).to.deep.equal([]);
  });

  it('start again when a topic is recreated', () => {
    const rates = new TopicRateTracker();
    rates.addSample('orders', 100, 0);
    rates.addSample('orders', 200, 1000);
    rates.addSample('orders', 5, 2000);
    expect(rates.getRates('orders')).to.deep.equal([]);
  });
});
