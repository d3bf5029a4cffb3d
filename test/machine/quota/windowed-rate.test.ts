/** Expected values follow the rules of Apache Kafka's Rate. */
import { expect } from 'chai';
import { WindowedRate } from '../../../src/machine/quota/windowed-rate.ts';

const TEN_SECONDS = { count: 11, sizeMs: 1000 };

describe('the rate over windows', () => {
  it('is computed over at least all windows but one, so that a burst does not look like a high rate', () => {
    const rate = new WindowedRate(TEN_SECONDS);
    rate.record(1000, 500);
    expect(rate.measureRatePerSecond(500)).to.equal(100);
    expect(rate.measureRatePerSecond(1400)).to.be.closeTo(1000 / 10.9, 1e-9);
    expect(rate.measureRatePerSecond(1500)).to.equal(100);
  });

  it('is computed over at least one window for replicas, so that their bursts count', () => {
    const rate = new WindowedRate(TEN_SECONDS, { allowsSingleWindowSpan: true });
    rate.record(1000, 0);
    expect(rate.measureRatePerSecond(500)).to.equal(1000);
    expect(rate.measureRatePerSecond(4000)).to.equal(250);
  });

  it('returns the time until it is back at the limit', () => {
    const rate = new WindowedRate(TEN_SECONDS);
    rate.record(1500, 0);
    expect(rate.computeThrottleTimeMs(150, 0)).to.equal(0);
    expect(rate.computeThrottleTimeMs(100, 0)).to.equal(5000);
    expect(rate.computeThrottleTimeMs(75, 0)).to.equal(10_000);
  });

  it('drops samples older than all windows', () => {
    const rate = new WindowedRate(TEN_SECONDS);
    rate.record(1000, 0);
    rate.record(500, 5000);
    expect(rate.measureRatePerSecond(10_999)).to.be.closeTo(1500 / 10.999, 1e-9);
    expect(rate.measureRatePerSecond(11_000)).to.be.closeTo(500 / 10, 1e-9);
    expect(rate.measureRatePerSecond(16_000)).to.equal(0);
  });

  it('is stable for a steady load', () => {
    const rate = new WindowedRate(TEN_SECONDS);
    for (let ms = 0; ms < 60_000; ms += 100) rate.record(10, ms);
    expect(rate.measureRatePerSecond(60_000)).to.be.closeTo(100, 2);
  });

  it('accepts negative values, which undo earlier usage', () => {
    const rate = new WindowedRate(TEN_SECONDS);
    rate.record(700, 0);
    rate.record(-700, 0);
    expect(rate.measureRatePerSecond(0)).to.equal(0);
  });

  it('begins a new sample after exactly one window', () => {
    const rate = new WindowedRate(TEN_SECONDS);
    rate.record(1000, 0);
    rate.record(500, 1000);
    expect(rate.measureRatePerSecond(11_000)).to.equal(50);
  });
});
