/** The rules of SPEC.md for data of earlier releases. */
import { expect } from 'chai';
import type { QuorumOptions } from '../../../src/machine/quorum/contract.ts';
import { createQuorumState } from '../../../src/machine/quorum/quorum.ts';
import { EMPTY_LOG, leaderOf, logOf, Node, OPTIONS, preVote, STORED, vote } from './node.ts';
import { SimulatedLog } from './simulated-log.ts';
import { staticVoters, voterOf } from './simulated-voter.ts';

const ALL = [0, 1, 2, 3];

/** Node 1 among four voters, of which `founderId` has led alone. */
const withFounder = (founderId: number, epochs = [1, 1, 3, 3]): Node =>
  new Node({ staticVoters: staticVoters(ALL) }, { ...STORED, voterIds: [founderId] }, logOf(epochs));

function logLedBy(voterIds: readonly number[]): SimulatedLog {
  const log = new SimulatedLog();
  log.append(3, { voterIds });
  return logOf([], log);
}

describe('the founder of a quorum', () => {
  const cases: readonly [string, Partial<QuorumOptions>, SimulatedLog, number[], number][] = [
    ['is the first listed voter', { staticVoters: staticVoters([2, 1]) }, logOf([]), [], 2],
    ['can be node 0', { staticVoters: staticVoters([0, 1]) }, logOf([]), [], 0],
    ['is the only voter in quorum-state', {}, logOf([3]), [3], 3],
    ['is the only voter in the last LeaderChange record', {}, logLedBy([2]), [3], 2],
    ['is released if its log is empty', {}, logOf([]), [1], -1],
    ['does not concern a broker', { isController: false }, logOf([3]), [2], -1],
    ['does not concern the only voter', { staticVoters: staticVoters([1]) }, logOf([3]), [1], -1],
    ['does not concern voters in the log', {}, new SimulatedLog([voterOf(1), voterOf(2)]), [2], -1],
    ['does not concern a node that has stored several voters', {}, logLedBy([2]), [2, 1], -1],
    ['does not concern a node with the record of an elected leader', {}, logLedBy([2, 1]), [2], -1],
  ];
  for (const [title, options, log, voterIds, founderId] of cases) {
    it(title, () =>
      expect(createQuorumState({ ...OPTIONS, ...options }, log, { ...STORED, voterIds }).legacyLeaderId).to.equal(founderId),
    );
  }

  it('stores all voters before it announces its election', () => {
    for (const id of [0, 1]) {
      const node = new Node({ self: voterOf(id), staticVoters: staticVoters([id, 2]) }, { ...STORED, voterIds: [id] }).grantFrom(
        2,
      );
      node.storesState = false;
      expect(node.receivers('beginQuorumEpoch', () => node.grantFrom(2))).to.deep.equal([]);
      expect(node.all('store').map(({ state }) => state.voterIds)).to.deep.equal([[id], [id, 2]]);
    }
  });

  it('releases no voter by a grant of another epoch', () => {
    const node = withFounder(2);
    node.answer('vote', 2, { isGranted: true, leader: leaderOf(-1, 4) });
    expect(node.q.legacyLeaderId).to.equal(2);
  });

  it('is awaited by an empty voter, which keeps its other pre-votes meanwhile', () => {
    const node = withFounder(2, []).grantFrom(0).grantFrom(3);
    expect(node.receivers('vote', () => node.ask(preVote({ candidate: voterOf(3), logEnd: EMPTY_LOG })))).to.deep.equal([]);
  });
});

for (const [founderId, otherId] of [
  [0, 2],
  [2, 0],
] as const) {
  describe(`a voter whose founder is node ${founderId}`, () => {
    const founder = voterOf(founderId);
    const other = voterOf(otherId);

    it('votes only for the founder', () => {
      for (const requestOf of [vote, preVote]) {
        expect(withFounder(founderId).ask(requestOf({ candidate: founder }))).to.include({ isGranted: true });
        expect(withFounder(founderId).ask(requestOf({ candidate: other }))).to.include({ isGranted: false });
      }
    });

    it('also votes for any candidate with a log if its own log is empty', () => {
      const node = withFounder(founderId, []);
      expect(node.ask(vote({ candidate: other, logEnd: EMPTY_LOG }))).to.include({ isGranted: false });
      expect(node.ask(vote({ candidate: other }))).to.include({ isGranted: true });
    });

    it('becomes a candidate only after the founder has granted a pre-vote', () => {
      const node = withFounder(founderId).grantFrom(otherId).grantFrom(3);
      node.answer('vote', founderId, { isGranted: false });
      expect(node.q.role).to.equal('prospective');
      expect(node.wakeAt(20).grantFrom(founderId).q.role).to.equal('candidate');
    });

    it('is released when the founder shows an empty log', () => {
      const node = withFounder(founderId);
      node.ask(vote({ candidate: founder }));
      node.ask(vote({ candidate: founder, logEnd: EMPTY_LOG }));
      expect(node.all('store').map(({ state }) => state.voterIds)).to.deep.equal([[founderId], ALL]);
    });

    it('is released by a record of an elected leader', () => {
      const founderAfter = (epoch: number, record: Parameters<SimulatedLog['append']>[1]): number => {
        const node = withFounder(founderId).follow(3, 4);
        node.answer('fetch', 3, { hasRecords: true });
        node.log.append(epoch, record);
        node.step({ kind: 'written' });
        return node.q.legacyLeaderId;
      };
      expect(founderAfter(3, {})).to.equal(founderId);
      expect(founderAfter(4, { voterIds: [founderId] })).to.equal(founderId);
      expect(founderAfter(3, { voterIds: ALL })).to.equal(-1);
      expect(founderAfter(3, { voters: [founder, other] })).to.equal(-1);
      expect(founderAfter(4, {})).to.equal(-1);
    });

    it('asks its leader for a pre-vote if its log lacks the LeaderChange record, and is released by the answer', () => {
      const node = withFounder(founderId);
      expect(node.receivers('vote', () => node.answer('fetch', 2, { leader: leaderOf(2, 3) }))).to.deep.equal([2]);
      expect(node.q.legacyLeaderId).to.equal(founderId);

      node.fail('vote', 2);
      expect(node.receivers('vote', () => node.wakeAt(999))).to.deep.equal([]);
      expect(node.receivers('vote', () => node.wakeAt(1000))).to.deep.equal([2]);

      node.answer('vote', 2, { isGranted: false });
      expect(node.receivers('vote', () => node.wakeAt(1500))).to.deep.equal([]);
      node.answer('fetch', 2, {});
      expect(node.q.legacyLeaderId).to.equal(-1);
    });

    it('is not released by an answer of another voter, or of an earlier epoch', () => {
      for (const [from, epoch] of [
        [0, 3],
        [3, 3],
        [2, 2],
      ] as const) {
        const node = withFounder(founderId);
        node.answer('vote', from, { leader: leaderOf(2, epoch) });
        node.answer('fetch', 2, { leader: leaderOf(2, 3) });
        expect(node.q).to.include({ role: 'follower', legacyLeaderId: founderId });
      }
    });
  });
}

describe('a follower asks its leader for no pre-vote', () => {
  it('if it is released, or is no voter', () => {
    for (const node of [new Node(), new Node({ self: voterOf(9) }, { ...STORED, voterIds: [2] })]) {
      expect(node.receivers('vote', () => node.answer('fetch', 2, { leader: leaderOf(2, 3) }))).to.deep.equal([]);
    }
  });

  it('without a pause, if the leader has resigned and grants it', () => {
    const node = withFounder(0);
    node.answer('fetch', 2, { leader: leaderOf(2, 3) });
    const grant = () => node.answer('vote', 2, { isGranted: true, leader: leaderOf(-1, 3) });
    expect(node.receivers('vote', grant)).to.deep.equal([]);

    node.wakeAt(2000);
    expect(node.receivers('vote', grant)).to.deep.equal([]);
  });
});
