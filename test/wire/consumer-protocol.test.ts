import { expect } from 'chai';
import { encodeSubscription, decodeSubscription, decodeSubscribedTopics } from '../../src/wire/consumer-protocol.ts';

describe('subscriptions of the classic protocol', () => {
  const withVersion = (version: number): Buffer => {
    const bytes = encodeSubscription({ topics: ['orders'] });
    bytes.writeInt16BE(version);
    return bytes;
  };

  it('are read in their version, and a future one like the newest', () => {
    expect([0, 3, 4].map((version) => decodeSubscription(withVersion(version))?.version)).to.deep.equal([0, 3, 3]);
    expect(decodeSubscribedTopics(withVersion(4))).to.deep.equal(['orders']);
  });

  it('are null if they are truncated or have a negative version', () => {
    expect(decodeSubscription(withVersion(-1))).to.equal(null);
    expect(decodeSubscription(withVersion(3).subarray(0, 8))).to.equal(null);
  });
});
