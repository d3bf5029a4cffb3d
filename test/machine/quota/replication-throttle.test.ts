import { expect } from 'chai';
import { ReplicationThrottle } from '../../../src/machine/quota/replication-throttle.ts';

const throttleOf = (limit: number | undefined, replicasOf = () => '*') =>
  new ReplicationThrottle({
    nodeId: 1,
    windows: { count: 11, sizeMs: 1000 },
    now: () => 0,
    getLimitBytesPerSecond: () => limit,
    getThrottledReplicas: replicasOf,
  });

describe('the throttle of replication', () => {
  it('holds the replicas of this broker that the topic lists now', () => {
    let replicas = '';
    const throttle = throttleOf(100, () => replicas);
    for (const [list, isHeld] of [
      ['', false],
      ['*', true],
      ['0:2,1:1', false],
      ['0:2, 0:1', true],
    ] as const) {
      replicas = list;
      expect(throttle.isThrottled('t', 0), list).to.equal(isHeld);
    }
  });

  it('holds nothing without a limit', () => {
    expect(throttleOf(undefined).isThrottled('t', 0)).to.equal(false);
  });

  it('is exceeded only above its limit', () => {
    const throttles = [99, 100, 101, undefined].map((limit) => throttleOf(limit));
    for (const throttle of throttles) throttle.record(100);
    expect(throttles.map(({ isExceeded }) => isExceeded)).to.deep.equal([true, false, false, false]);
  });
});
