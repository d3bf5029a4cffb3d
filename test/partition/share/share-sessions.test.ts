/** Errors follow Apache Kafka's SharePartitionManager. */
import assert from 'node:assert/strict';
import { type ShareSessionRequest, ShareSessions } from '../../../src/partition/share/share-sessions.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { FakeConnection } from '../../support/small-broker.ts';

const { NONE, INVALID_SHARE_SESSION_EPOCH, SHARE_SESSION_NOT_FOUND } = ErrorCode;
const partitionAt = (index: number, topic?: string) => ({ topicId: 'id', topic, index });

describe('Share sessions', () => {
  let sessions: ShareSessions;
  let connection: FakeConnection;
  let lostPartitionCounts: number[];

  beforeEach(() => {
    lostPartitionCounts = [];
    sessions = new ShareSessions(2, ({ partitions }) => lostPartitionCounts.push(partitions.size));
    connection = new FakeConnection();
  });

  function open(epoch: number, fields: Partial<ShareSessionRequest> = {}) {
    const defaults = {
      groupId: 'group',
      memberId: 'anna',
      connection,
      partitions: [partitionAt(0)],
      forgottenPartitions: [],
      hasAcknowledgements: false,
    };
    return { error: NONE, session: undefined, ...sessions.open({ ...defaults, epoch, ...fields }) };
  }

  for (const [api, send] of [
    ['ShareFetch', (epoch: number) => open(epoch).error],
    ['ShareAcknowledge', (epoch: number) => sessions.advanceEpoch('group', 'anna', epoch)],
  ] as const) {
    it(`accept only the next or the final epoch in ${api}`, () => {
      assert.deepEqual([1, -1].map(send), [SHARE_SESSION_NOT_FOUND, SHARE_SESSION_NOT_FOUND]);
      open(0);
      assert.equal(send(1), NONE);
      for (const epoch of [-2, 1, 3]) assert.equal(send(epoch), INVALID_SHARE_SESSION_EPOCH);
      assert.deepEqual([2, -1].map(send), [NONE, NONE]);
    });

    it(`continue with epoch 1 after the largest int32 in ${api}`, () => {
      Object.assign(open(0).session ?? {}, { epoch: 0x7fff_ffff });
      assert.deepEqual([0x7fff_ffff, 1].map(send), [NONE, NONE]);
    });
  }

  it('do not begin with acknowledgements', () => {
    assert.equal(open(0, { hasAcknowledgements: true }).error, ErrorCode.INVALID_REQUEST);
    assert.equal(sessions.advanceEpoch('group', 'anna', 0), INVALID_SHARE_SESSION_EPOCH);
  });

  it('are limited, but a member may replace its own', () => {
    const errors = ['anna', 'ben', 'cleo', 'anna'].map((memberId) => open(0, { memberId }).error);
    assert.deepEqual(errors, [NONE, NONE, ErrorCode.SHARE_SESSION_LIMIT_REACHED, NONE]);
    assert.deepEqual([sessions.hasMemberOf('group'), sessions.hasMemberOf('other')], [true, false]);
  });

  it('put added partitions into the next response, and learn the names of known ones', () => {
    open(0, { partitions: [partitionAt(0), partitionAt(1)] });
    const { session } = open(1, {
      partitions: [partitionAt(0, 'orders'), partitionAt(2)],
      forgottenPartitions: [partitionAt(1)],
    });
    assert.deepEqual(
      [...(session?.partitions.values() ?? [])],
      [
        { ...partitionAt(0, 'orders'), isInNextResponse: false },
        { ...partitionAt(2), isInNextResponse: true },
      ],
    );
  });

  it('end with their connection, unless the member has moved to another one', () => {
    const other = new FakeConnection();
    open(0);
    open(0, { connection: other });
    connection.close();
    assert.deepEqual([sessions.size, lostPartitionCounts], [1, [0]]);

    other.close();
    assert.deepEqual([sessions.size, lostPartitionCounts], [0, [0, 1]]);
  });

  it('listen to a connection once', () => {
    let listenerCount = 0;
    connection.onClosed = () => {
      listenerCount++;
      return () => {};
    };
    open(0);
    open(0);
    assert.equal(listenerCount, 1);
  });

  it('end at once if their connection has already closed', () => {
    connection.close();
    connection.onClosed = (run) => {
      run();
      return () => {};
    };
    open(0);
    assert.equal(sessions.size, 0);
  });
});
