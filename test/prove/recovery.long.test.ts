/** The proofs of late mistakes that wait for many commit timers, or until a service counts as stuck. */
import { expect } from 'chai';
import { startStore } from '../../compat/prove/store.ts';
import { createService, findEvent, KILLED, proveAll } from './recovery-setups.ts';

describe('The late parts of an event', function () {
  this.timeout(240_000);

  it('hold one of 13 calls until a hidden timer has committed', async () => {
    const event = {
      ...KILLED,
      strikePoints: KILLED.strikePoints.filter(({ dependencyCall }) => dependencyCall?.selection === 'each'),
    };
    const verdicts = ['right', 'hidden-timer'].map(async (variant) => {
      const store = await startStore();
      const [outcome] = await proveAll(event, createService(variant, ...store.flags)).finally(store.stop);
      return outcome?.verdict;
    });
    expect(await Promise.all(verdicts)).to.deep.equal(['survived', 'failed']);
  });

  it('find old partitions that stall after a new one is assigned', async () => {
    const stalling = { ...createService('stalls-old'), stuckTimeoutMs: 12_000 };
    const [right, wrong] = await proveAll(findEvent('more-partitions'), createService('right'), stalling);
    expect(right?.verdict).to.be.oneOf(['survived', 'twice']);
    expect([wrong?.verdict, wrong?.halt]).to.deep.equal(['failed', 'stuck']);
    expect(wrong?.remedy).to.include('were there before have stalled');
  });
});
