import { expect } from 'chai';
import type { QuorumInput } from '../../../src/machine/quorum/contract.ts';
import { describeQuorum, buildVotersForKraftVersionUpgrade } from '../../../src/machine/quorum/description.ts';
import type { VoteRequest } from '../../../src/machine/quorum/messages.ts';
import { createQuorumState, stepAsOnlyVoter } from '../../../src/machine/quorum/quorum.ts';
import { stepQuorum } from '../../../src/machine/quorum/step.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { ZERO_UUID } from '../../../src/wire/uuid.ts';
import { fetch, logOf, Node, OPTIONS, STORED, vote, WALL_CLOCK_MS } from './node.ts';
import { SimulatedLog } from './simulated-log.ts';
import { staticVoters, voterOf } from './simulated-voter.ts';

describe('the only voter', () => {
  it('leads in its first step, with one write of its election state and no timer', () => {
    const log = new SimulatedLog([voterOf(1)]);
    const q = createQuorumState({ ...OPTIONS, staticVoters: [] }, log, undefined);
    expect(stepAsOnlyVoter(q, { kind: 'start' })).to.deep.equal([
      { kind: 'lead', epoch: 1, voterIds: [1], grantingVoterIds: [1], voters: [voterOf(1)] },
      { kind: 'store', state: { epoch: 1, leaderId: 1, votedFor: { id: 1, directoryId: 'directory-1' }, voterIds: [1] } },
    ]);
    log.append(1);
    expect([stepAsOnlyVoter(q, { kind: 'stored' }), stepAsOnlyVoter(q, { kind: 'logChanged' }), q.highWatermark]).to.deep.equal([
      [],
      [],
      0,
    ]);
    log.syncedOffset = 1;
    stepAsOnlyVoter(q, { kind: 'logChanged' });
    expect([q.role, q.highWatermark, q.wakeAtMs]).to.deep.equal(['leader', 1, Infinity]);
  });

  it('does the same in the step for several nodes, after the higher epoch of its log and its file', () => {
    const node = new Node({ staticVoters: staticVoters([1]) }, { ...STORED, epoch: 2, voterIds: [1] });
    expect(node.effects.map(({ kind }) => kind)).to.deep.equal(['lead', 'store']);
    expect([node.q.epoch, node.q.wakeAtMs]).to.deep.equal([4, Infinity]);
  });
});

describe('a voter whose log has a higher epoch than its election state', () => {
  it('stores that epoch before it sends a request', () => {
    const q = createQuorumState(OPTIONS, logOf([1, 4]), STORED);
    const kindsAfter = (input: QuorumInput) => stepQuorum(q, input, { timeMs: 0, monotonicMs: 0 }).map(({ kind }) => kind);
    expect(kindsAfter({ kind: 'start' })).to.deep.equal(['store']);
    expect(kindsAfter({ kind: 'stored' })).to.include('send');
  });
});

describe('a voter that is asked for its vote', () => {
  const refusals: readonly [string, Partial<VoteRequest>, ErrorCode][] = [
    ['an earlier epoch', { epoch: 2, logEnd: { epoch: 1, endOffset: 9 } }, ErrorCode.FENCED_LEADER_EPOCH],
    ['a log that already has the new epoch', { logEnd: { epoch: 4, endOffset: 9 } }, ErrorCode.NONE],
    ['a log with a later epoch', { logEnd: { epoch: 5, endOffset: 9 } }, ErrorCode.INVALID_REQUEST],
    ['a negative offset', { logEnd: { epoch: 3, endOffset: -1 } }, ErrorCode.INVALID_REQUEST],
    ['a negative id', { candidate: voterOf(-1) }, ErrorCode.INVALID_REQUEST],
    ['a request for another node', { voter: voterOf(3) }, ErrorCode.INVALID_VOTER_KEY],
    ['a request for another directory', { voter: voterOf(1, 'other') }, ErrorCode.INVALID_VOTER_KEY],
    ['a shorter log', { logEnd: { epoch: 3, endOffset: 3 } }, ErrorCode.NONE],
    ['a longer log of an earlier epoch', { logEnd: { epoch: 2, endOffset: 9 } }, ErrorCode.NONE],
  ];
  for (const [what, request, errorCode] of refusals) {
    it(`refuses ${what}`, () => {
      expect(new Node().ask(vote(request))).to.include({ errorCode, isGranted: false });
    });
  }

  it('grants it to one candidate, also in version 0, which names no voter', () => {
    const node = new Node();
    const candidates = [2, 3, 2].map((id) => voterOf(id, ZERO_UUID));
    const answers = candidates.map((candidate) => node.ask(vote({ candidate, voter: voterOf(-1, ZERO_UUID) }))?.isGranted);
    expect(answers).to.deep.equal([true, false, true]);
  });

  it('replies only once the vote is stored', () => {
    const { q, now } = new Node();
    expect(stepQuorum(q, { kind: 'request', requestId: 1, request: vote() }, now).map(({ kind }) => kind)).to.deep.equal([
      'store',
    ]);
    expect(stepQuorum(q, { kind: 'stored' }, now).map(({ kind }) => kind)).to.include('reply');
  });

  it('grants a pre-vote only after it has lost its leader, and stores nothing for it', () => {
    const node = new Node().follow(3, 4);
    const stores = node.all('store').length;
    expect(node.ask(vote({ isPreVote: true }))).to.include({ isGranted: false });
    node.step({ kind: 'failure', requestId: node.sentId('fetch', 3) });
    expect(node.ask(vote({ isPreVote: true }))).to.include({ isGranted: true });
    expect(node.all('store')).to.have.length(stores);
  });
});

describe('a prospective voter', () => {
  it('follows another leader if it is listed first, and no file tells who its voters were', () => {
    const node = new Node({}, { ...STORED, voterIds: [] }).follow(2, 4);
    expect([node.q.role, node.all('fail')]).to.deep.equal(['follower', []]);
  });

  it('counts a voter without pre-votes only after the fetch timeout', () => {
    const node = new Node();
    node.step({ kind: 'failure', requestId: node.sentId('vote', 2), isPreVoteUnsupported: true });
    expect(node.q.role).to.equal('prospective');
    node.nowMs = 2000;
    node.step({ kind: 'wake' });
    node.step({ kind: 'failure', requestId: node.sentId('vote', 2), isPreVoteUnsupported: true });
    expect(node.q.role).to.equal('candidate');
  });
});

describe('the leader', () => {
  it('tells no high watermark until a majority has a record of its epoch', () => {
    const node = new Node().elect();
    expect(node.ask(fetch(3, 4))).to.include({ highWatermark: -1, hasRecords: true });
    expect(node.ask(fetch(4, 5, { replica: voterOf(9), maxWaitMs: 0 }))).to.include({ highWatermark: -1 });
    expect(node.ask(fetch(4, 5, { highWatermark: -1 }))).to.include({ highWatermark: 5, hasRecords: false });
  });

  it('tells a follower where its log diverges', () => {
    const node = new Node().elect();
    expect(node.ask(fetch(2, 3))?.divergingEpoch).to.deep.equal({ epoch: 1, endOffset: 2 });
    expect(node.ask(fetch(3, 7))?.divergingEpoch).to.deep.equal({ epoch: 3, endOffset: 4 });
  });

  it('offers its snapshot for an empty log, and for one that it cannot compare', () => {
    const node = new Node().elect();
    node.log.takeSnapshot(4, true);
    const offered = [fetch(0, 0), fetch(3, 3), fetch(1, 4), fetch(3, 4)].map((request) => node.ask(request)?.snapshot?.endOffset);
    expect(offered).to.deep.equal([4, 4, 4, undefined]);
  });

  it('refuses invalid fetches and those of other epochs', () => {
    const node = new Node().elect();
    const requests = [
      fetch(5, 5),
      fetch(3, -1),
      fetch(3, 4, { maxWaitMs: -1 }),
      fetch(3, 4, { epoch: 3 }),
      fetch(3, 4, { epoch: 5 }),
    ];
    const { INVALID_REQUEST, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH } = ErrorCode;
    expect(requests.map((request) => node.ask(request)?.errorCode)).to.deep.equal([
      INVALID_REQUEST,
      INVALID_REQUEST,
      INVALID_REQUEST,
      FENCED_LEADER_EPOCH,
      UNKNOWN_LEADER_EPOCH,
    ]);
  });

  it('holds a fetch until there are records, its time is up, or the leader resigns', () => {
    const node = new Node().elect();
    expect(node.ask(fetch(4, 5))).to.equal(undefined);
    node.log.append(4);
    node.step({ kind: 'logChanged' });
    expect(node.lastReply).to.include({ hasRecords: true });
    expect(node.ask(fetch(4, 6))).to.equal(undefined);
    node.nowMs = node.q.wakeAtMs;
    node.step({ kind: 'wake' });
    expect([node.nowMs, node.lastReply?.hasRecords]).to.deep.equal([500, false]);
    node.ask(fetch(4, 6));
    node.step({ kind: 'resign', isStopping: false });
    expect(node.lastReply).to.include({ errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER });
  });

  it('resigns if the voters only repeat a fetch whose response they never get', () => {
    const node = new Node().elect();
    for (; node.nowMs <= 3000; node.nowMs += 500) node.ask(fetch(3, 4));
    expect(node.q.role).to.equal('resigned');
  });

  it('describes its voters, and its observers for five minutes', () => {
    const node = new Node().elect();
    node.nowMs = 7;
    node.ask(fetch(3, 4));
    node.ask(fetch(4, 5, { replica: voterOf(9) }));
    const timeMs = WALL_CLOCK_MS + 7;
    const described = describeQuorum(node.q, node.now);
    expect(described?.voters.map((one) => [one.id, one.logEndOffset, one.lastFetchMs, one.lastCaughtUpMs])).to.deep.equal([
      [1, 5, timeMs, timeMs],
      [2, 4, timeMs, -1],
      [3, -1, -1, -1],
    ]);
    expect(described?.observers).to.deep.equal([
      { id: 9, directoryId: 'directory-9', logEndOffset: 5, lastFetchMs: timeMs, lastCaughtUpMs: timeMs },
    ]);
    node.nowMs += 300_000;
    expect(describeQuorum(node.q, node.now)?.observers).to.deep.equal([]);
  });

  it('can raise kraft.version once all static voters have reported', () => {
    const node = new Node().elect();
    node.ask(fetch(4, 5));
    node.ask({ kind: 'updateRaftVoter', epoch: 4, voter: voterOf(2) });
    expect(buildVotersForKraftVersionUpgrade(node.q)).to.equal(undefined);
    node.ask({ kind: 'updateRaftVoter', epoch: 4, voter: voterOf(3) });
    expect(buildVotersForKraftVersionUpgrade(node.q)).to.deep.equal([voterOf(1), voterOf(2), voterOf(3)]);
  });

  it('updates the voters in the log one at a time', () => {
    const voters = [voterOf(1), voterOf(2), voterOf(3)];
    const node = new Node({}, STORED, logOf([1, 1, 3, 3], new SimulatedLog(voters))).elect();
    const update = (id: number, more: object = {}) =>
      node.ask({ kind: 'updateRaftVoter', epoch: 4, voter: { ...voterOf(id), maxVersion: 2, ...more } })?.errorCode;
    expect(update(2)).to.equal(ErrorCode.REQUEST_TIMED_OUT);
    node.ask(fetch(4, 5));
    expect(update(2, { directoryId: 'other' })).to.equal(ErrorCode.VOTER_NOT_FOUND);
    expect([update(2, { endpoints: [] }), update(2, { maxVersion: 0 })]).to.deep.equal([
      ErrorCode.INVALID_REQUEST,
      ErrorCode.INVALID_REQUEST,
    ]);
    expect([update(2), update(3)]).to.deep.equal([ErrorCode.NONE, ErrorCode.REQUEST_TIMED_OUT]);
    expect(node.log.voters?.voters.map(({ maxVersion }) => maxVersion)).to.deep.equal([1, 2, 1]);
  });
});

describe('a node stops with a message', () => {
  const failure = (node: Node): string | undefined => node.all('fail')[0]?.message;

  it('if the leader lacks committed records', () => {
    const node = new Node().follow(2, 4);
    node.answer('fetch', 2, { highWatermark: 4 });
    node.answer('fetch', 2, { divergingEpoch: { epoch: 1, endOffset: 2 } });
    expect(failure(node)).to.include('ends at offset 2, and 4 were committed');
  });

  it('if an epoch has two leaders', () => {
    expect(failure(new Node().follow(2, 4).follow(3, 4))).to.include('nodes 2 and 3 have both been');
  });

  it('if others have elected a leader without the log that it wrote alone', () => {
    const node = new Node({}, { ...STORED, leaderId: 1, voterIds: [1] });
    expect(node.ask(vote({ logEnd: { epoch: 3, endOffset: 9 } }))).to.include({ isGranted: false });
    expect(failure(node.follow(2, 4))).to.include('node 2 leads the quorum without it');
  });

  it('but passes on an unexpected error', () => {
    const node = new Node().elect();
    node.log.endOffsetForEpoch = () => {
      throw new Error('the log is closed');
    };
    expect(() => node.ask(fetch(3, 4))).to.throw('the log is closed');
  });
});
