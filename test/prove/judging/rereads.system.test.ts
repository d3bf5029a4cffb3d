/** Finds reads below a commit in made-up requests. `recovery.system.test.ts` runs a service that replays its input. */
import { expect } from 'chai';
import type { RecordedRequest } from '../../../src/lab/requests/recorded-request.ts';
import { findReread } from '../../../src/prove/judging/rereads.ts';

const assignment = (id: number) => ({ id, api: 'SyncGroup' });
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
