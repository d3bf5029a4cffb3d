/** Finds reads below a commit in made-up requests. The tests of recovery run services that replay their input. */
import { expect } from 'chai';
import type { RecordedRequest } from '../../../src/lab/requests/recorded-request.ts';
import { findReread } from '../../../src/prove/judging/rereads.ts';

const assignment = (id: number) => ({ id, api: 'SyncGroup' });
const offsetFetch = (id: number) => ({ id, api: 'OffsetFetch' });
const write = (id: number) => ({ id, api: 'Produce' });
const commit = (id: number, committedOffset: number) => ({
  id,
  api: 'OffsetCommit',
  error: 'NONE',
  request: { groupId: 'shop', topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset }] }] },
});
const at = (requestId: number, offset: number) => ({ requestId, partitionName: 'orders-0', offset });

/** 90 records arrive after the second request. */
const findIn = (requests: readonly object[], ...readStarts: ReturnType<typeof at>[]) =>
  findReread(requests as RecordedRequest[], readStarts, [at(2, 90)]);

describe('A read below a commit', () => {
  const replay = { partitionName: 'orders-0', fetchOffset: 0, committedOffset: 83, uncommittedCount: 7 };

  it('is found after an assignment', () => {
    expect(findIn([assignment(1), commit(3, 83), assignment(4)], at(2, 0), at(5, 0))).to.deep.equal(replay);
  });

  it('is found if the consumer goes back in a partition that it has kept', () => {
    expect(findIn([assignment(1), commit(3, 83)], at(2, 0), at(5, 0))).to.deep.equal(replay);
  });

  it('is found if the consumer never gets an assignment', () => {
    expect(findIn([commit(3, 83)], at(2, 0), at(5, 0))).to.deep.equal(replay);
  });

  it('is none if a new connection only continues a read that began before a late commit', () => {
    const reconnect = { ...at(6, 0), continuesRead: true };
    expect(findIn([assignment(1), commit(3, 2)], at(2, 0), reconnect)).to.equal(undefined);
  });

  it('is none if the consumer returns to its commit, or if the former owner commits late', () => {
    expect(findIn([assignment(1), commit(3, 83)], at(2, 0), at(5, 83))).to.equal(undefined);
    expect(findIn([assignment(1), commit(3, 40), assignment(4), commit(5, 83)], at(2, 0), at(6, 40))).to.equal(undefined);
  });
});

describe('The uncommitted records that a replay may repeat', () => {
  /** The first read has left 7 records uncommitted, and the consumer gets the partition again. */
  const reassignment = [assignment(1), commit(3, 83), assignment(4)];
  const countIn = (requests: readonly object[], ...readStarts: ReturnType<typeof at>[]) =>
    findIn(requests, at(2, 0), ...readStarts)?.uncommittedCount;

  it('count once if the consumer goes back right after its first fetch', () => {
    expect(countIn(reassignment, at(5, 83), at(7, 0))).to.equal(7);
  });

  it('count once if the consumer goes back in several steps', () => {
    expect(countIn(reassignment, at(5, 40), at(7, 20), at(9, 0))).to.equal(7);
  });

  it('count once if a member asks for its offsets before it goes back', () => {
    expect(countIn([...reassignment, offsetFetch(6)], at(5, 83), at(7, 0))).to.equal(7);
  });

  it('do not count at the first read, which repeats nothing', () => {
    expect(findIn([assignment(3), commit(5, 83), assignment(6)], at(4, 0), at(7, 0))?.uncommittedCount).to.equal(7);
  });

  it('include those that have arrived between two reads', () => {
    const reread = findReread(reassignment as RecordedRequest[], [at(2, 0), at(5, 83), at(7, 0)], [at(2, 90), at(6, 95)]);
    expect(reread?.uncommittedCount).to.equal(12);
  });

  it('count again after a write or a commit, which shows that the service has worked', () => {
    expect(countIn([...reassignment, write(6)], at(5, 83), at(7, 0))).to.equal(7 + 7);
    expect(countIn([...reassignment, commit(6, 85)], at(5, 83), at(7, 0))).to.equal(7 + 5);
  });

  it('count again for each assignment, also for one by hand', () => {
    expect(countIn([...reassignment, assignment(6)], at(5, 0), at(7, 0))).to.equal(7 + 7);
    expect(countIn([offsetFetch(1), commit(3, 83), offsetFetch(4), offsetFetch(6)], at(5, 0), at(7, 0))).to.equal(7 + 7);
  });
});
