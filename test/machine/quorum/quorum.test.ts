/** The election state and the voter set of one node. */
import { expect } from 'chai';
import { getLocalVoter } from '../../../src/machine/quorum/description.ts';
import type { Voter } from '../../../src/machine/quorum/messages.ts';
import {
  getCurrentLeader,
  isOnlyVoter,
  isVoterEntryOutdated,
  createQuorumState,
  stepAsOnlyVoter,
} from '../../../src/machine/quorum/quorum.ts';
import { stepQuorum } from '../../../src/machine/quorum/step.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { among, fetch, logOf, Node, OPTIONS, STORED } from './node.ts';
import { staticVoters, voterOf } from './simulated-voter.ts';

describe('the election state', () => {
  it('applies unless the log has a later epoch', () => {
    const nodes = [2, 3, 4].map((epoch) => new Node({}, { ...STORED, epoch, leaderId: 2 }));
    expect(nodes.map((node) => [node.q.epoch, node.q.leaderId, node.all('store').length])).to.deep.equal([
      [3, -1, 1],
      [3, 2, 0],
      [4, 2, 0],
    ]);
  });

  it('delays messages for a new epoch, but not for the leader of a known epoch', () => {
    const node = new Node();
    node.storesState = false;
    expect(node.follow(2, 3).lastReply).to.include({ errorCode: ErrorCode.NONE });
    expect(node.follow(3, 4).lastReply).to.equal(undefined);
    expect(node.all('store')).to.have.length(1);

    node.step({ kind: 'stored' });
    expect(node.lastReply).to.equal(undefined);
    node.step({ kind: 'stored' });
    expect(node.lastReply).to.include({ errorCode: ErrorCode.NONE });
    expect(node.all('store').map(({ state }) => state.leaderId)).to.deep.equal([2, 3]);
  });

  it('does not delay the announcement of an elected leader', () => {
    const node = new Node().grantFrom(2);
    node.storesState = false;
    expect(node.receivers('beginQuorumEpoch', () => node.grantFrom(2))).to.deep.equal([2, 3]);
    expect(node.all('store').at(-1)?.state).to.include({ epoch: 4, leaderId: 1 });
  });

  it('delays the replies of the only voter until its epoch is stored', () => {
    const q = createQuorumState({ ...OPTIONS, staticVoters: staticVoters([1]) }, logOf([3]), STORED);
    stepAsOnlyVoter(q, { kind: 'start' });
    expect(stepQuorum(q, { kind: 'request', requestId: 1, request: fetch(0, 0) }, { timeMs: 0, monotonicMs: 0 })).to.deep.equal(
      [],
    );
    expect(stepAsOnlyVoter(q, { kind: 'stored' }).map(({ kind }) => kind)).to.deep.equal(['reply']);
  });
});

describe('the voter set', () => {
  const endpoint = { name: 'CONTROLLER', host: 'node', port: 1 };

  it('makes a node the only voter if it names no other node', () => {
    expect([[1], [2], [1, 2]].map((ids) => isOnlyVoter(among(ids).q))).to.deep.equal([true, false, false]);
  });

  it('is outdated by any difference in endpoints or versions', () => {
    const endpoints = [{ name: 'OTHER' }, { host: 'other' }, { port: 2 }].map((change) => ({
      endpoints: [{ ...endpoint, ...change }],
    }));
    for (const change of [
      ...endpoints,
      { endpoints: [endpoint, { ...endpoint, name: 'OTHER' }] },
      { minVersion: 1 },
      { maxVersion: 2 },
    ]) {
      const changed = { ...voterOf(1), ...change };
      expect(
        [isVoterEntryOutdated([voterOf(1)], changed), isVoterEntryOutdated([changed], voterOf(1))],
        JSON.stringify(change),
      ).to.deep.equal([true, true]);
    }
  });

  it('is not outdated by an observer, or by a voter that does not know its endpoints', () => {
    for (const voter of [voterOf(1), voterOf(2), { ...voterOf(1), endpoints: [] }])
      expect(isVoterEntryOutdated([voterOf(1)], voter)).to.equal(false);
  });

  it('is written again by a new leader only if its own entry is outdated', () => {
    const writtenWith = (entry: Voter) => {
      const node = new Node();
      node.log.append(3, { voters: [voterOf(0), entry, voterOf(2)] });
      return node
        .wakeAt(0)
        .elect()
        .all('lead')
        .map(({ voters }) => voters);
    };
    expect(writtenWith(voterOf(1))).to.deep.equal([undefined]);
    expect(writtenWith({ ...voterOf(1), maxVersion: 2 })).to.deep.equal([[voterOf(0), voterOf(1), voterOf(2)]]);
  });

  it('supplies the endpoints of a leader only if the leader does not know them', () => {
    const moved = [{ ...endpoint, port: 10 }];
    for (const [endpoints, expected] of [
      [[], [endpoint]],
      [moved, moved],
    ] as const) {
      const { q } = new Node({ self: { ...voterOf(1), endpoints }, staticVoters: staticVoters([0, 2, 1]) }).elect();
      expect(getLocalVoter(q).endpoints).to.deep.equal(expected);
      expect(getCurrentLeader(q)).to.deep.equal({ id: 1, epoch: 4, endpoints: expected });
    }
  });
});
