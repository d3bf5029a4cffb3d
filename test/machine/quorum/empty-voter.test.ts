/** The rules of SPEC.md for a voter that starts with an empty log. */
import { expect } from 'chai';
import { hasVotedWithEmptyLog } from '../../../src/machine/quorum/empty-voter.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { EMPTY_LOG, emptyNode, logOf, Node, preVote, STORED, vote } from './node.ts';
import { voterOf } from './simulated-voter.ts';

describe('a voter with an empty log', () => {
  it('abstains for ten election timeouts', () => {
    const node = emptyNode();
    expect(node.wakeAt(9999).ask(vote())).to.include({ isGranted: false });
    expect(hasVotedWithEmptyLog(node.wakeAt(10_000).q)).to.equal(false);
    expect(node.ask(vote())).to.include({ isGranted: true });
    expect(hasVotedWithEmptyLog(node.q)).to.equal(true);
  });

  it('votes at once for another empty voter', () => {
    const node = emptyNode();
    expect(node.ask(vote({ logEnd: EMPTY_LOG }))).to.include({ isGranted: true });
    expect(hasVotedWithEmptyLog(node.q)).to.equal(false);
  });

  it('does not report a vote from before its start', () => {
    expect(hasVotedWithEmptyLog(new Node({}, { ...STORED, votedFor: voterOf(2) }, logOf([])).q)).to.equal(false);
  });

  for (const [highWatermark, isCaughtUp] of [
    [-1, false],
    [0, false],
    [1, true],
    [2, true],
    [3, false],
  ] as const) {
    it(`${isCaughtUp ? 'campaigns' : 'abstains'} with two records if the high watermark is ${highWatermark}`, () => {
      const node = emptyNode().follow(2, 4);
      node.answer('fetch', 2, { hasRecords: true, highWatermark });
      logOf([4, 4], node.log);
      node.step({ kind: 'written' });
      expect(node.wakeAt(2000).grantFrom(3).q.role).to.equal(isCaughtUp ? 'candidate' : 'prospective');
    });
  }

  it('founds a cluster once the last voter has granted, has failed, or has been silent for half an election timeout', () => {
    expect(emptyNode().grantFrom(2).grantFrom(3).q.role).to.equal('candidate');
    expect(emptyNode().grantFrom(2).fail('vote', 3).q.role).to.equal('candidate');
    expect(emptyNode().grantFrom(2).wakeAt(499).q).to.include({ role: 'prospective', wakeAtMs: 500 });

    const node = emptyNode().grantFrom(2);
    node.storesState = false;
    expect(node.wakeAt(500).q).to.include({ role: 'candidate', wakeAtMs: 1500 });
  });

  it('asks a voter again that was down before there was a majority', () => {
    const node = emptyNode().fail('vote', 3);
    expect(node.receivers('vote', () => node.grantFrom(2))).to.deep.equal([3]);
    expect(node.q.role).to.equal('prospective');
  });

  it('takes a refusal as an objection, until a request to that voter fails', () => {
    for (const errorCode of [ErrorCode.NONE, ErrorCode.FENCED_LEADER_EPOCH]) {
      const node = emptyNode().grantFrom(2);
      expect(node.receivers('vote', () => node.answer('vote', 3, { errorCode, isGranted: false }))).to.deep.equal([]);
      expect(node.wakeAt(999).q.role).to.equal('prospective');
      expect(node.fail('vote', 3).q.role).to.equal('candidate');
    }
  });

  it('takes other errors as no objection', () => {
    for (const errorCode of [ErrorCode.UNKNOWN_SERVER_ERROR, ErrorCode.INVALID_REQUEST, ErrorCode.INVALID_VOTER_KEY]) {
      const node = emptyNode().grantFrom(2);
      node.answer('vote', 3, { errorCode });
      expect(node.q.role).to.equal('candidate');
    }
  });

  it('takes the log of a voter as an objection, but not that of another node', () => {
    const roleAfter = (id: number): string => {
      const node = emptyNode().grantFrom(2);
      node.ask(preVote({ candidate: voterOf(id) }));
      return node.wakeAt(500).q.role;
    };
    expect([3, 0, 9].map(roleAfter)).to.deep.equal(['prospective', 'candidate', 'candidate']);
  });

  it('lets the lower id found the cluster if two voters wait for the third', () => {
    expect(
      emptyNode()
        .grantFrom(2)
        .ask(preVote({ logEnd: EMPTY_LOG })),
    ).to.include({ isGranted: false });
    expect(
      emptyNode()
        .wakeAt(100)
        .ask(preVote({ logEnd: EMPTY_LOG })),
    ).to.include({ isGranted: true });

    const node = emptyNode([0, 1, 2]).grantFrom(0);
    expect(node.ask(preVote({ candidate: voterOf(0), logEnd: EMPTY_LOG }))).to.include({ isGranted: true });
    expect(node.wakeAt(500).q.role).to.equal('prospective');
  });

  it('has caught up if its high watermark is above that of its leader', () => {
    const node = emptyNode().follow(2, 4);
    node.answer('fetch', 2, { hasRecords: true, highWatermark: 3 });
    logOf([4, 4], node.log);
    node.step({ kind: 'written' });
    node.answer('fetch', 2, { highWatermark: 1 });
    expect(node.wakeAt(2000).grantFrom(3).q.role).to.equal('candidate');
  });
});
