/** How a node finds its leader, and what it does with the responses to its fetches. */
import { expect } from 'chai';
import type { Leader, QuorumResponse } from '../../../src/machine/quorum/messages.ts';
import { getCurrentLeader } from '../../../src/machine/quorum/quorum.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { among, leaderOf, logOf, Node, vote, withLoggedVoters } from './node.ts';
import { staticVoters, voterOf } from './simulated-voter.ts';

const SNAPSHOT = { epoch: 4, endOffset: 9 };
const endpointsAt = (port: number) => voterOf(port).endpoints;

/** Follows node 2 in epoch 4, after these responses. */
function followerAfter(...responses: readonly Partial<QuorumResponse>[]): Node {
  const node = new Node().follow(2, 4);
  for (const response of responses) node.answer('fetch', 2, response);
  return node;
}

describe('an observer whose voters do not respond', () => {
  for (const leaderId of [-1, 2]) {
    it(`waits between its steps, ${leaderId < 0 ? 'without' : 'with'} a known leader`, () => {
      const voterIds = [2, 3, 4];
      const node = new Node({ staticVoters: staticVoters(voterIds) }, { epoch: 3, leaderId, votedFor: undefined, voterIds });

      for (const nowMs of [2000, 5000, 60_000]) expect(node.wakeAt(nowMs).q.wakeAtMs).to.be.above(nowMs);
    });
  }
});

describe('a node without a leader', () => {
  it('asks every address once, at the controller listener', () => {
    const third = { ...voterOf(3), endpoints: [{ name: 'OTHER', host: 'node', port: 30 }, ...endpointsAt(3)] };
    const bootstrapServers = [
      { host: 'node', port: 2 },
      { host: 'other', port: 2 },
    ];
    const node = new Node({ isController: false, staticVoters: [voterOf(0), voterOf(1), voterOf(2), third], bootstrapServers });
    expect(node.all('send').map(({ destination }) => `${destination.host}:${destination.port}`)).to.deep.equal([
      'node:2',
      'other:2',
      'node:0',
      'node:3',
    ]);
    expect(node.lastSent('fetch')).to.include({ maxWaitMs: 0, highWatermark: -1 });
  });

  it('fetches only from the leader that a response names', () => {
    for (const epoch of [3, 4]) {
      for (const from of [2, 3]) {
        const node = new Node();
        const response = { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, leader: leaderOf(2, epoch) };
        expect(node.receivers('fetch', () => node.answer('fetch', from, response))).to.deep.equal([2]);
        expect(node.lastSent('fetch')).to.include({ epoch, maxWaitMs: 500 });
        expect(node.lastSent('updateRaftVoter')).to.equal(undefined);
      }
    }
  });

  it('takes records only from another node that leads the epoch of the request', () => {
    const appendsFrom = (leader: Leader): number => {
      const node = new Node();
      node.answer('fetch', 2, { leader, hasRecords: true });
      return node.all('append').length;
    };
    expect([2, 3, 4].map((epoch) => appendsFrom(leaderOf(2, epoch)))).to.deep.equal([0, 1, 0]);
    expect([-1, 0, 1].map((id) => appendsFrom(leaderOf(id, 3)))).to.deep.equal([0, 1, 0]);
  });

  it('ignores the leader of an earlier epoch', () => {
    const node = new Node();
    node.answer('fetch', 2, { leader: leaderOf(2, 2) });
    expect(node.q).to.include({ role: 'prospective', leaderId: -1 });
  });

  it('goes on asking all nodes if it has no address of the leader', () => {
    const node = new Node();
    expect(node.receivers('fetch', () => node.follow(9, 4))).to.deep.equal([2, 3]);
    expect(getCurrentLeader(node.q).id).to.equal(-1);
  });

  it('asks all nodes after a vote, and none as a candidate', () => {
    const node = new Node();
    expect(node.receivers('fetch', () => node.grantFrom(2))).to.deep.equal([]);
    expect(node.receivers('fetch', () => node.ask(vote({ epoch: 5 })))).to.deep.equal([2, 3]);
  });

  it('asks all nodes when its leader is replaced by an unknown one', () => {
    const node = followerAfter({});
    expect(node.receivers('fetch', () => node.ask(vote({ epoch: 5 })))).to.deep.equal([2, 3]);
  });
});

describe('a follower', () => {
  it('keeps its high watermark within its log, never lowers it, and tells it to the leader', () => {
    const node = followerAfter();
    for (const [told, highWatermark] of [
      [0, -1],
      [1, 1],
      [3, 3],
      [2, 3],
      [5, 4],
    ] as const) {
      node.answer('fetch', 2, { highWatermark: told });
      expect(node.lastSent('fetch')).to.include({ highWatermark });
    }
  });

  it('fetches again only when the records are written and synced', () => {
    const node = followerAfter();
    node.syncsLog = false;
    expect(node.receivers('fetch', () => node.answer('fetch', 2, { hasRecords: true }))).to.deep.equal([]);
    node.log.append(4);
    expect(node.receivers('fetch', () => node.step({ kind: 'written' }))).to.deep.equal([]);
    node.log.syncedOffset = 5;
    expect(node.receivers('fetch', () => node.step({ kind: 'logChanged' }))).to.deep.equal([2]);
  });

  it('truncates to the earlier end of the diverging epoch', () => {
    for (const [epoch, endOffset, offset] of [
      [1, 1, 1],
      [1, 3, 2],
      [0, 1, 0],
      [4, 3, 3],
    ] as const) {
      expect(followerAfter({ divergingEpoch: { epoch, endOffset } }).all('truncate')).to.deep.equal([
        { kind: 'truncate', offset },
      ]);
    }
  });

  it('gives up only uncommitted records for a truncation or a snapshot', () => {
    for (const field of ['divergingEpoch', 'snapshot']) {
      const failures = [1, 2, 3].map(
        (endOffset) => followerAfter({ highWatermark: 2 }, { [field]: { epoch: 3, endOffset } }).all('fail').length,
      );
      expect(failures, field).to.deep.equal([1, 0, 0]);
    }
  });

  it('asks all nodes after an error, and campaigns soon', () => {
    for (const errorCode of [
      ErrorCode.UNKNOWN_SERVER_ERROR,
      ErrorCode.NOT_LEADER_OR_FOLLOWER,
      ErrorCode.INCONSISTENT_CLUSTER_ID,
    ]) {
      const node = followerAfter();
      expect(node.receivers('fetch', () => node.answer('fetch', 2, { errorCode }))).to.deep.equal([3]);
      expect(node.wakeAt(99).q.role).to.equal('follower');
      expect(node.wakeAt(100).q.role).to.equal('prospective');
    }
  });

  it('keeps its place among the successors when its fetch fails', () => {
    const node = followerAfter();
    node.ask({ kind: 'endQuorumEpoch', leader: leaderOf(2, 4), successors: staticVoters([3, 4, 1]) });
    expect(node.fail('fetch', 2).wakeAt(199).q.role).to.equal('follower');
  });

  it('follows again if the leader answers after the fetch timeout', () => {
    const node = followerAfter().wakeAt(2000);
    expect(node.q.role).to.equal('prospective');
    node.answer('fetch', 2, {});
    node.answer('fetch', 3, { hasRecords: true });
    expect(node.q).to.include({ role: 'follower', wakeAtMs: 4000 });
    expect(node.all('append')).to.deep.equal([]);
  });

  it('takes new endpoints only for a new leader, or for one that does not answer', () => {
    const node = new Node();
    const portAfter = (epoch: number, endpoints: Leader['endpoints']) =>
      node.ask({ kind: 'beginQuorumEpoch', leader: { id: 0, epoch, endpoints }, voter: voterOf(1) })?.leader.endpoints[0]?.port;
    expect(portAfter(4, endpointsAt(20))).to.equal(20);
    expect(portAfter(4, endpointsAt(21))).to.equal(20);
    expect(portAfter(5, endpointsAt(22))).to.equal(22);
    node.fail('fetch', 22);
    expect(portAfter(5, [])).to.equal(22);
    expect(portAfter(5, endpointsAt(23))).to.equal(23);
  });

  it('stores nothing and never campaigns if it is only a broker', () => {
    const node = new Node({ isController: false, staticVoters: staticVoters([0, 1]) });
    expect(node.q.role).to.equal('unattached');
    expect(node.follow(0, 4).wakeAt(2000).q).to.include({ role: 'follower', wakeAtMs: Infinity });
    expect(node.all('store')).to.deep.equal([]);
  });

  it('goes on following while it stops', () => {
    const node = followerAfter();
    expect(node.receivers('fetch', () => node.resign(true))).to.deep.equal([]);
  });

  it('writes its election state once for a leader', () => {
    const node = followerAfter({ hasRecords: true });
    node.log.append(4, { voterIds: [1, 2, 3] });
    node.step({ kind: 'written' });
    expect(node.all('store')).to.have.length(1);
  });

  it('stays with its leader if a fetch from another node fails', () => {
    const node = new Node().follow(9, 4);
    expect(node.fail('fetch', 2).wakeAt(100).q.role).to.equal('follower');
  });
});

describe('the download of a snapshot', () => {
  const partAt = (position: number, bytes: number) => ({ snapshotChunk: { position, sizeBytes: bytes, snapshotBytes: 10 } });

  function afterFirstPart(): Node {
    const node = followerAfter({ snapshot: SNAPSHOT });
    node.answer('fetchSnapshot', 2, partAt(0, 9));
    node.step({ kind: 'written' });
    return node;
  }

  it('advances the high watermark only with the last part', () => {
    const node = afterFirstPart();
    expect(node.q.highWatermark).to.equal(0);
    expect(node.lastSent('fetchSnapshot')).to.deep.include({ snapshot: SNAPSHOT, position: 9 });

    node.answer('fetchSnapshot', 2, partAt(9, 1));
    logOf([4, 4, 4, 4, 4], node.log);
    expect(node.receivers('fetch', () => node.step({ kind: 'written' }))).to.deep.equal([2]);
    expect(node.all('writeSnapshot').map(({ isLast }) => isLast)).to.deep.equal([false, true]);
    expect(node.q.highWatermark).to.equal(9);
  });

  it('starts again after a wrong part, or if the leader has deleted the snapshot', () => {
    const errors = [ErrorCode.SNAPSHOT_NOT_FOUND, ErrorCode.POSITION_OUT_OF_RANGE].map((errorCode) => ({ errorCode }));
    for (const response of [partAt(8, 1), partAt(10, 1), partAt(9, 0), {}, ...errors]) {
      const node = afterFirstPart();
      expect(node.receivers('fetch', () => node.answer('fetchSnapshot', 2, response))).to.deep.equal([2]);
      expect(node.all('writeSnapshot')).to.have.length(1);
      expect(node.all('send').filter(({ request }) => request.kind === 'updateRaftVoter')).to.have.length(1);
    }
  });

  it('asks all nodes after a failure, and uses only the first answer', () => {
    for (const response of [partAt(9, 1), { errorCode: ErrorCode.SNAPSHOT_NOT_FOUND }]) {
      const node = afterFirstPart();
      expect(node.receivers('fetchSnapshot', () => node.fail('fetchSnapshot', 2).wakeAt(20))).to.deep.equal([3, 2]);
      node.answer('fetchSnapshot', 2, response);
      const { length } = node.all('writeSnapshot');
      node.answer('fetchSnapshot', 3, partAt(9, 1));
      expect(node.all('writeSnapshot')).to.have.length(length);
    }
  });
});

describe('UpdateRaftVoter', () => {
  it('is sent by static voters, and by voters whose entry in the log is outdated', () => {
    const nodes = [
      new Node(),
      among([2, 3]),
      withLoggedVoters([voterOf(1), voterOf(2)]),
      withLoggedVoters([{ ...voterOf(1), maxVersion: 2 }, voterOf(2)]),
    ];
    expect(nodes.map((node) => node.receivers('updateRaftVoter', () => node.follow(2, 4)))).to.deep.equal([[2], [], [], [2]]);
  });

  it('is repeated only if it has timed out', () => {
    const repeatsAfter = (errorCode: ErrorCode): number[] => {
      const node = followerAfter();
      node.answer('updateRaftVoter', 2, { errorCode });
      node.answer('fetch', 2, {});
      return node.receivers('updateRaftVoter', () => node.wakeAt(1000));
    };
    expect([ErrorCode.NONE, ErrorCode.REQUEST_TIMED_OUT, ErrorCode.UNSUPPORTED_VERSION].map(repeatsAfter)).to.deep.equal([
      [],
      [2],
      [],
    ]);
  });

  it('is sent to a new leader that its response names', () => {
    const node = followerAfter();
    node.answer('updateRaftVoter', 2, { errorCode: ErrorCode.FENCED_LEADER_EPOCH, leader: leaderOf(3, 5) });
    expect(node.receivers('updateRaftVoter', () => node.answer('fetch', 3, {}))).to.deep.equal([3]);
  });

  it('does not count as a pre-vote if its response is late', () => {
    const node = followerAfter().wakeAt(2000);
    node.answer('updateRaftVoter', 2, {});
    expect(node.q.role).to.equal('prospective');
  });
});
