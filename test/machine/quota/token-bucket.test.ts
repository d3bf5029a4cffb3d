import { expect } from 'chai';
import { TokenBucket } from '../../../src/machine/quota/token-bucket.ts';

describe('the token bucket', () => {
  it('starts full, can be overdrawn, and returns the time until the balance is positive', () => {
    const bucket = new TokenBucket({ count: 11, sizeMs: 1000 });
    bucket.take(20, 2, 0);
    expect(bucket.computeThrottleTimeMs(2, 0)).to.equal(0);
    bucket.take(10, 2, 0);
    expect(bucket.computeThrottleTimeMs(2, 0)).to.equal(4000);
    expect(bucket.computeThrottleTimeMs(2, 1000)).to.equal(3000);
    expect(bucket.computeThrottleTimeMs(2, 4000)).to.equal(0);
  });

  it('holds at most the quota of all windows', () => {
    const bucket = new TokenBucket({ count: 2, sizeMs: 1000 });
    bucket.take(0, 5, 0);
    bucket.take(15, 5, 1_000_000);
    expect(bucket.computeThrottleTimeMs(5, 1_000_000)).to.equal(1000);
  });

  it('keeps its balance when the rate changes', () => {
    const bucket = new TokenBucket({ count: 11, sizeMs: 1000 });
    bucket.take(0, 2 ** 63, 0);
    bucket.take(13, 1, 0);
    expect(bucket.computeThrottleTimeMs(1, 0)).to.equal(2000);
    expect(bucket.computeThrottleTimeMs(4, 0)).to.equal(500);
  });
});
