import { expect } from 'chai';
import { OffsetWaiters } from '../../src/partition/offset-waiters.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';

describe('Offset waiters', () => {
  it('run in the order of their offsets', () => {
    const waiters = new OffsetWaiters();
    const seen: number[] = [];
    for (const offset of [3, 5, 4, 1, 5]) waiters.add(offset, () => seen.push(offset));
    waiters.notifyReached(4);
    expect(seen).to.deep.equal([1, 3, 4]);
    waiters.notifyReached(9);
    expect(seen).to.deep.equal([1, 3, 4, 5, 5]);
    expect(waiters.size).to.equal(0);
  });

  it('all fail exactly once', () => {
    const waiters = new OffsetWaiters();
    const seen: ErrorCode[] = [];
    waiters.add(1, (failure) => seen.push(failure));
    waiters.add(2, (failure) => seen.push(failure));
    waiters.notifyReached(1);
    waiters.fail(ErrorCode.KAFKA_STORAGE_ERROR);
    waiters.notifyReached(2);
    expect(seen).to.deep.equal([ErrorCode.NONE, ErrorCode.KAFKA_STORAGE_ERROR]);
  });

  it('may add new waiters when they run', () => {
    const waiters = new OffsetWaiters();
    const seen: string[] = [];
    waiters.add(1, () => {
      seen.push('first');
      waiters.add(1, () => seen.push('second'));
    });
    waiters.notifyReached(1);
    expect(seen).to.deep.equal(['first']);
    waiters.notifyReached(1);
    expect(seen).to.deep.equal(['first', 'second']);
  });

  it('for the same offset run in the order of their arrival', () => {
    const waiters = new OffsetWaiters();
    const seen: number[] = [];
    for (const [arrival, offset] of [1, 2, 2, 1].entries()) waiters.add(offset, () => seen.push(arrival));
    waiters.notifyReached(2);
    expect(seen).to.deep.equal([0, 3, 1, 2]);
  });
});
