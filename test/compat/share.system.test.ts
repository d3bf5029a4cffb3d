/** Tests the checks of `compat/share`: they must accept valid histories of share consumers, and reject invalid ones. */
import { expect } from 'chai';
import { faultsOf, faultsOfQueue, summary } from '../../compat/share/judge.ts';
import type { Line } from '../../compat/share/sharer.ts';

const member = (...lines: readonly Line[]) => ({ lines });
const told = (ms: number, op: 'read' | 'acknowledging' | 'acknowledged', ...values: readonly number[]): Line => ({
  op,
  values,
  ms,
});

/** The values of all records. Members reject records 0 and 23. */
const ALL = [0, 1, 2, 3, 23];
const done = member(told(1, 'read', ...ALL), told(1, 'acknowledging', ...ALL), told(2, 'acknowledged', ...ALL));

describe('the history of a share group during a failover', () => {
  it('is valid if records are redelivered whose acknowledgement was not confirmed', () => {
    const killed = member(told(1, 'read', 0, 1), told(1, 'acknowledging', 0, 1));
    const other = member(told(3, 'read', 1, 2), told(3, 'acknowledging', 1, 2), told(4, 'acknowledged', 1, 2));
    expect(faultsOf([killed, other], 3)).to.deep.equal([]);
    expect(summary([])).to.equal(undefined);
  });

  it('is invalid if a record is lost, acknowledged twice, or redelivered after a confirmed acknowledgement', () => {
    expect(faultsOf([done], 5)).to.deep.equal(['record 4 was lost']);
    expect(faultsOf([done, member(told(3, 'acknowledged', 2))], 4)).to.deep.equal(['record 2 was acknowledged twice']);
    const again = faultsOf([done, member(told(9, 'read', 3))], 4);
    expect(again).to.deep.equal(['record 3 was read again 7 ms after its acknowledgement']);
    expect(summary(again)).to.match(/^1 faults\nrecord 3 /);
  });

  it('is invalid if a rejected record is missing from the dead-letter queue, or any other record is in it', () => {
    expect(faultsOfQueue([done], [0, 23, 23])).to.deep.equal([]);
    expect(faultsOfQueue([done], [0])).to.deep.equal(['record 23 was rejected and is not in the queue']);
    const others = ['record 3 is in the queue and was not rejected', 'record 46 is in the queue and was not rejected'];
    expect(faultsOfQueue([done], [0, 23, 3, 46])).to.deep.equal(others);
  });
});

describe('the judge of share consumers after the kill of a broker', () => {
  const first = { lines: [{ op: 'acknowledged', values: [0], ms: 20 }] } as const;
  const read = { op: 'read', values: [0], ms: 30 } as const;
  const failure = { op: 'error', error: 'connection refused', ms: 40 } as const;
  const READ_AGAIN = ['record 0 was read again 10 ms after its acknowledgement'];

  it('excuses a record from the buffer of a member, whose acknowledgement then fails', () => {
    expect(faultsOf([first, { lines: [read, failure] }], 1, [10])).to.deep.equal([]);
  });

  it('does not excuse it without that failure, or if it was acknowledged before the kill', () => {
    expect(faultsOf([first, { lines: [read] }], 1, [10])).to.deep.equal(READ_AGAIN);
    expect(faultsOf([first, { lines: [read, failure] }], 1, [25])).to.deep.equal(READ_AGAIN);
  });
});
