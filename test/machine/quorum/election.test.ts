/** Votes, pre-votes and the announcements of a leader, from the view of one voter. */
import { expect } from 'chai';
import type { Leader, QuorumRequest, VoteRequest } from '../../../src/machine/quorum/messages.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { among, EMPTY_LOG, leaderOf, Node, preVote, STORED, vote } from './node.ts';
import { staticVoters, voterOf } from './simulated-voter.ts';

const { NONE, FENCED_LEADER_EPOCH, INVALID_REQUEST, INVALID_VOTER_KEY } = ErrorCode;

describe('a request for a vote', () => {
  const cases: readonly [string, Partial<VoteRequest>, ErrorCode, boolean][] = [
    ['from node 0', { candidate: voterOf(0) }, NONE, true],
    ['with a longer log', { logEnd: { epoch: 3, endOffset: 5 } }, NONE, true],
    ['with a shorter log of a later epoch', { epoch: 5, logEnd: { epoch: 4, endOffset: 1 } }, NONE, true],
    ['with a shorter log', { logEnd: { epoch: 3, endOffset: 3 } }, NONE, false],
    ['with an empty log', { logEnd: EMPTY_LOG }, NONE, false],
    ['with a negative log epoch', { logEnd: { epoch: -1, endOffset: 4 } }, INVALID_REQUEST, false],
    ['for node 0', { voter: voterOf(0) }, INVALID_VOTER_KEY, false],
    ['with the id of the receiver', { candidate: voterOf(1) }, NONE, false],
  ];
  for (const [what, request, errorCode, isGranted] of cases) {
    it(`${what} is ${isGranted ? 'granted' : 'refused'}, also as a pre-vote`, () => {
      for (const isPreVote of [false, true])
        expect(new Node().ask(vote({ ...request, isPreVote }))).to.include({ errorCode, isGranted });
    });
  }

  it('is refused if the epoch has a leader', () => {
    for (const id of [0, 3]) expect(among([1, 2, id]).follow(id, 4).ask(vote())).to.include({ isGranted: false });
  });

  it('is refused after a restart if the voter has voted for another node in the epoch', () => {
    const node = new Node({}, { ...STORED, epoch: 4, votedFor: voterOf(3) });
    expect(node.ask(vote())).to.include({ isGranted: false });
    expect(node.ask(vote({ candidate: voterOf(3, 'other') }))).to.include({ isGranted: false });
    expect(node.ask(vote({ candidate: voterOf(3) }))).to.include({ isGranted: true });
  });

  it('does not restart the timer of an unattached voter that refuses it', () => {
    const node = new Node();
    node.ask(vote({ logEnd: EMPTY_LOG }));
    node.wakeAt(99).ask(vote({ epoch: 5, logEnd: EMPTY_LOG }));
    expect(node.q).to.include({ role: 'unattached', epoch: 5 });
    expect(node.wakeAt(100).q.role).to.equal('prospective');
  });
});

describe('a request for a pre-vote', () => {
  it('is refused by the leader', () => {
    const node = new Node().elect();
    expect(node.ask(preVote({ epoch: 4, logEnd: { epoch: 4, endOffset: 5 } }))).to.include({ isGranted: false });
    expect(node.q.role).to.equal('leader');
  });

  it('is granted by a follower whose epoch it ends', () => {
    expect(new Node().follow(3, 4).ask(preVote({ epoch: 5 }))).to.include({ isGranted: true });
  });

  it('is refused by the lower id if it crosses a request with an equal log', () => {
    expect(new Node().wakeAt(99).ask(preVote())).to.include({ isGranted: false });
    expect(new Node().wakeAt(100).ask(preVote())).to.include({ isGranted: true });
    expect(new Node().ask(preVote({ logEnd: { epoch: 3, endOffset: 5 } }))).to.include({ isGranted: true });
    expect(among([0, 1, 2]).ask(preVote({ candidate: voterOf(0) }))).to.include({ isGranted: true });
  });

  it('crosses only a pre-vote in flight to the same voter', () => {
    for (const ids of [
      [1, 2, 3],
      [3, 2, 1],
    ]) {
      expect(among(ids).fail('vote', 2).ask(preVote())).to.include({ isGranted: true });
      expect(among(ids).fail('vote', 3).ask(preVote())).to.include({ isGranted: false });
    }
    expect(new Node().ask(preVote({ candidate: voterOf(9) }))).to.include({ isGranted: true });
    expect(new Node().grantFrom(2).ask(preVote({ epoch: 4 }))).to.include({ isGranted: true });
  });

  it('makes a voter with a longer log repeat its own request at once', () => {
    const askedAfter = (endOffset: number): number[] => {
      const node = new Node().fail('vote', 2);
      return node.receivers('vote', () => node.ask(preVote({ logEnd: { epoch: 3, endOffset } })));
    };
    expect([3, 4, 5].map(askedAfter)).to.deep.equal([[2], [], []]);
  });
});

describe('a campaign', () => {
  it('needs more than half of an even number of voters', () => {
    const node = among([0, 1, 2, 3]);
    const roles = [2, 3, 2, 3].map((id) => node.grantFrom(id).q.role);
    expect(roles).to.deep.equal(['prospective', 'candidate', 'candidate', 'leader']);
    expect(node.all('lead')[0]?.grantingVoterIds).to.deep.equal([1, 2, 3]);
  });

  it('repeats a refused pre-vote after a pause, and no granted one', () => {
    const node = among([1, 2, 3, 4, 5]).grantFrom(2);
    node.answer('vote', 3, { isGranted: false });
    expect(node.q.wakeAtMs).to.equal(20);
    expect(node.receivers('vote', () => node.wakeAt(19))).to.deep.equal([]);
    expect(node.receivers('vote', () => node.wakeAt(20))).to.deep.equal([3]);
    expect(node.all('send').filter(({ request }) => request.kind === 'vote')).to.have.length(5);
  });

  it('asks a voter again as soon as the next round begins', () => {
    const node = among([1, 2, 3, 4, 5]).wakeAt(999).grantFrom(2);
    expect(node.receivers('vote', () => node.wakeAt(1000))).to.deep.equal([2]);
  });

  it('ends early after a refused vote, which it does not repeat', () => {
    const node = new Node().grantFrom(2);
    node.answer('vote', 2, { isGranted: false });
    expect(node.receivers('vote', () => node.wakeAt(99))).to.deep.equal([]);
    expect(node.q.role).to.equal('candidate');
    expect(node.wakeAt(100).q.role).to.equal('prospective');
  });

  it('repeats a vote after an error, or after a response of an earlier epoch', () => {
    for (const response of [
      { errorCode: INVALID_VOTER_KEY },
      { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR },
      { leader: leaderOf(-1, 3) },
    ]) {
      const node = new Node().grantFrom(2);
      node.answer('vote', 2, { isGranted: true, ...response });
      expect(node.receivers('vote', () => node.wakeAt(999))).to.deep.equal([2]);
      expect(node.q.role).to.equal('candidate');
    }
  });

  it('ends with a response of a later epoch', () => {
    const node = new Node().grantFrom(2);
    node.answer('vote', 2, { isGranted: true, leader: leaderOf(-1, 5) });
    expect(node.q).to.include({ role: 'unattached', epoch: 5 });
  });

  it('does not count a late vote as a pre-vote', () => {
    expect(new Node().grantFrom(2).wakeAt(1000).grantFrom(2).q).to.include({ role: 'prospective', epoch: 4 });
  });

  it('assumes only the pre-vote of a voter without pre-votes, and no vote', () => {
    expect(new Node().wakeAt(2000).fail('vote', 2).q.role).to.equal('prospective');
    expect(new Node().wakeAt(2000).grantFrom(2).fail('vote', 2, true).q.role).to.equal('candidate');
  });

  it('enters no new epoch until the log is synced', () => {
    const node = new Node();
    node.syncsLog = false;
    node.log.syncedOffset = 3;
    expect(node.grantFrom(2).q.role).to.equal('prospective');

    node.log.syncedOffset = 4;
    node.step({ kind: 'logChanged' });
    expect(node.q.role).to.equal('candidate');
  });

  it('enters no new epoch while a write of the election state hangs', () => {
    const node = new Node().grantFrom(2);
    node.storesState = false;
    node.grantFrom(2).wakeAt(3000).wakeAt(4000).grantFrom(2);
    expect(node.q).to.include({ role: 'prospective', isDiskStalled: true });

    node.step({ kind: 'stored' });
    expect(node.q.role).to.equal('candidate');
  });

  it('ends when the node stops', () => {
    for (const node of [new Node(), new Node().grantFrom(2)]) expect(node.resign(true).q.role).to.equal('unattached');
  });

  it('keeps the pre-vote of a voter to which it grants one', () => {
    const node = among([1, 2, 3, 4, 5]).grantFrom(2);
    node.ask(preVote());
    expect(node.grantFrom(3).q.role).to.equal('candidate');
  });

  it('does not block a rival while it waits for its own disk', () => {
    const node = new Node();
    node.syncsLog = false;
    node.log.syncedOffset = 3;
    expect(node.grantFrom(2).ask(preVote())).to.include({ isGranted: true });
  });

  it('goes on if other voters name this node as the leader that it was', () => {
    const node = new Node();
    node.answer('vote', 2, { isGranted: false, leader: leaderOf(1, 3) });
    expect(node.q.role).to.equal('prospective');
  });
});

describe('the announcement of a leader', () => {
  const announce = (leader: Leader, voter = voterOf(1)): QuorumRequest => ({ kind: 'beginQuorumEpoch', leader, voter });
  const end = (leader: Leader, ids = [1]): QuorumRequest => ({ kind: 'endQuorumEpoch', leader, successors: staticVoters(ids) });

  it('is refused for an earlier epoch or a negative id', () => {
    for (const requestOf of [announce, end]) {
      const leaders = [leaderOf(2, 2), leaderOf(2, 3), leaderOf(0, 4), leaderOf(-1, 4)];
      const errors = leaders.map((leader) => new Node().ask(requestOf(leader))?.errorCode);
      expect(errors).to.deep.equal([FENCED_LEADER_EPOCH, NONE, NONE, INVALID_REQUEST]);
    }
  });

  it('is followed, but answered with an error, if it is for another directory', () => {
    const node = new Node();
    expect(node.ask(announce(leaderOf(2, 4), voterOf(1, 'other')))?.errorCode).to.equal(INVALID_VOTER_KEY);
    expect(node.q).to.include({ role: 'follower', leaderId: 2 });
  });

  it('does not make up for a failed fetch', () => {
    for (const id of [0, 3]) {
      const node = among([1, 2, id]).follow(id, 4).fail('fetch', id).follow(id, 4);
      expect(node.ask(preVote({ epoch: 4 }))).to.include({ isGranted: true });
    }
  });

  it('stops the node if the epoch has another leader, but not if an earlier epoch had', () => {
    for (const [first, second] of [
      [0, 2],
      [2, 0],
    ] as const) {
      expect(new Node().follow(first, 4).follow(second, 4).all('fail')).to.have.length(1);
      expect(new Node().follow(first, 4).follow(second, 5).q).to.include({ leaderId: second, epoch: 5 });
    }
  });

  it('of its end starts the campaigns in the order of the successors', () => {
    for (const [successors, delayMs] of [
      [[1, 3], 0],
      [[3, 1], 100],
      [[3, 4], 200],
    ] as const) {
      const node = new Node().follow(2, 4);
      node.ask(end(leaderOf(2, 4), [...successors]));
      if (delayMs > 0) expect(node.wakeAt(delayMs - 1).q.role).to.equal('follower');
      expect(node.wakeAt(delayMs).q.role).to.equal('prospective');
    }
  });

  it('of its end changes nothing if it names the receiver, or if the receiver already campaigns', () => {
    for (const id of [0, 2]) {
      const follower = among([0, 1, 2]).follow(id, 4);
      follower.ask(end(leaderOf(1, 4)));
      expect(follower.q.role).to.equal('follower');
    }

    const prospective = new Node().follow(2, 4).wakeAt(2000);
    prospective.ask(end(leaderOf(2, 4), [3, 1]));
    expect(prospective.q.wakeAtMs).to.equal(3000);
  });
});
