/** The leader of epoch 4, whose log has the epochs 1, 1, 3, 3, 4. */
import { expect } from 'chai';
import { describeQuorum, buildVotersForKraftVersionUpgrade } from '../../../src/machine/quorum/description.ts';
import type { FetchRequest, QuorumRequest, QuorumResponse, Voter } from '../../../src/machine/quorum/messages.ts';
import { getCurrentLeader } from '../../../src/machine/quorum/quorum.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { ZERO_UUID } from '../../../src/wire/uuid.ts';
import { among, fetch, leaderOf, logOf, Node, WALL_CLOCK_MS, withLoggedVoters } from './node.ts';
import { staticVoters, voterOf } from './simulated-voter.ts';

const { NONE, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH, INVALID_REQUEST, REQUEST_TIMED_OUT, VOTER_NOT_FOUND } = ErrorCode;

const fetchSnapshot = (epoch: number, position = 0): QuorumRequest => ({
  kind: 'fetchSnapshot',
  epoch,
  replica: voterOf(2),
  snapshot: { epoch: 3, endOffset: 4 },
  position,
});
const update = (voter: Partial<Voter> = {}, epoch = 4): QuorumRequest => ({
  kind: 'updateRaftVoter',
  epoch,
  voter: { ...voterOf(2), ...voter },
});
const offsetsOf = (node: Node) => describeQuorum(node.q, node.now)?.voters.map(({ logEndOffset }) => logEndOffset);

/** Elects the node, and commits its first record. */
function established(node = new Node()): Node {
  node.elect().ask(fetch(4, 5, { maxWaitMs: 0 }));
  return node;
}

describe('the high watermark of the leader', () => {
  it('does not advance for records of earlier epochs alone', () => {
    const node = among([0, 1, 2]).elect();
    node.ask(fetch(3, 4));
    expect(node.q.highWatermark).to.equal(0);
    node.ask(fetch(4, 5, { replica: voterOf(0) }));
    expect(node.q.highWatermark).to.equal(5);
  });

  it('is not told while it is that of an earlier leader', () => {
    const node = new Node().follow(2, 3);
    node.answer('fetch', 2, { highWatermark: 4 });
    expect(node.wakeAt(2000).elect().ask(fetch(3, 4))).to.include({ highWatermark: -1 });
  });

  it('does not fall back with a follower', () => {
    const node = established();
    logOf([4, 4], node.log);
    node.ask(fetch(4, 6));
    expect(node.ask(fetch(4, 5))).to.include({ highWatermark: 6 });
  });

  it('does not count a diverging log, or another directory of a voter in the log', () => {
    const node = withLoggedVoters([voterOf(1), voterOf(2), voterOf(3)]).elect();
    node.ask(fetch(3, 5));
    node.ask(fetch(4, 5, { replica: voterOf(2, 'other') }));
    expect(node.q.highWatermark).to.equal(0);
  });

  it('does not advance for a part of the records of earlier epochs', () => {
    const node = new Node().elect();
    node.ask(fetch(3, 3));
    expect(node.q.highWatermark).to.equal(0);
  });
});

describe('a fetch from the leader', () => {
  it('is held only if the follower knows the high watermark', () => {
    const replies = [4, 5, 6].map((highWatermark) => established().ask(fetch(4, 5, { highWatermark }))?.highWatermark);
    expect(replies).to.deep.equal([5, undefined, undefined]);
  });

  it('is answered when the high watermark advances', () => {
    const node = new Node().elect();
    node.ask(fetch(4, 5, { replica: voterOf(9) }));
    node.ask(fetch(4, 5));
    expect(node.all('reply').map(({ requestId, response }) => [requestId, response.highWatermark])).to.deep.equal([[1, 5]]);
  });

  it('is invalid with a negative log epoch', () => {
    expect(established().ask(fetch(-1, 4))?.errorCode).to.equal(INVALID_REQUEST);
  });

  it('gets no records and leaves no trace in another epoch', () => {
    for (const epoch of [3, 5]) {
      const node = new Node().elect();
      expect(node.ask(fetch(3, 4, { epoch }))).to.have.keys('errorCode', 'leader');
      expect(offsetsOf(node)).to.deep.equal([5, -1, -1]);
    }
  });

  const cases: readonly [string, snapshotOffset: number, startOffset: number, FetchRequest, Partial<QuorumResponse>][] = [
    ['an epoch that the leader lacks', 0, 0, fetch(2, 2), { divergingEpoch: { epoch: 1, endOffset: 2 } }],
    ['an empty log', 3, 0, fetch(0, 0), { snapshot: { epoch: 3, endOffset: 3 } }],
    ['an epoch before the first record', 3, 0, fetch(0, 1), { divergingEpoch: { epoch: 0, endOffset: 0 } }],
    ['an offset before the start', 4, 3, fetch(3, 2), { snapshot: { epoch: 3, endOffset: 4 } }],
    ['the start offset', 4, 3, fetch(3, 3), { hasRecords: true }],
    ['a longer log in the epoch of the snapshot', 3, 3, fetch(3, 5), { divergingEpoch: { epoch: 3, endOffset: 4 } }],
    ['the offset of the snapshot in a later epoch', 2, 0, fetch(2, 2), { divergingEpoch: { epoch: 1, endOffset: 2 } }],
  ];
  for (const [what, snapshotOffset, startOffset, request, expected] of cases) {
    it(`with ${what} is answered with the field ${Object.keys(expected).join()}`, () => {
      const node = established();
      node.log.takeSnapshot(snapshotOffset, false);
      node.log.startOffset = startOffset;
      expect(node.ask(request)).to.deep.include(expected);
    });
  }

  it('is answered with its records, even if the leader resigns in the same step', () => {
    for (const request of [fetch(3, 4), fetch(4, 5, { maxWaitMs: 0 })]) {
      const node = established();
      node.nowMs = 3000;
      expect(node.ask({ ...request, replica: voterOf(9) })?.errorCode).to.equal(NONE);
      expect(node.q.role).to.equal('resigned');
    }
  });
});

describe('the description of a quorum', () => {
  it('is known only to the leader', () => {
    expect(offsetsOf(new Node())).to.equal(undefined);
    expect(offsetsOf(established(among([0, 1, 2])))).to.deep.equal([-1, 5, 5]);
  });

  it('lists each directory of an observer, and no clients', () => {
    const node = established();
    const observers = [voterOf(8, 'a'), voterOf(0, 'a'), voterOf(9, 'a'), voterOf(9, 'b')];
    for (const replica of [voterOf(-1), voterOf(1), ...observers, ...observers]) node.ask(fetch(3, 4, { replica }));
    const listed = describeQuorum(node.q, node.now)?.observers.map(({ id, directoryId }) => voterOf(id, directoryId));
    expect(listed).to.deep.equal(observers);
  });

  it('forgets silent observers when a new one comes', () => {
    const node = among([1]);
    node.ask(fetch(3, 4, { replica: voterOf(7) }));
    node.wakeAt(1).ask(fetch(3, 4, { replica: voterOf(8) }));
    for (const id of [1, 9]) node.wakeAt(300_000).ask(fetch(3, 4, { replica: voterOf(id) }));
    expect(node.q.leadership?.replicas.map(({ id }) => id)).to.deep.equal([8, 9]);
  });

  it('forgets the old directory of a static voter', () => {
    const node = established();
    node.ask(fetch(3, 4, { replica: voterOf(3) }));
    node.ask(fetch(0, 0, { replica: voterOf(2, 'new') }));
    expect(offsetsOf(node)).to.deep.equal([5, 0, 4]);
  });

  it('takes a voter as caught up at its previous fetch if it has all records of that time', () => {
    const caughtUpMs = (endOffset: number) => {
      const node = new Node().elect();
      node.log.append(4);
      node.ask(fetch(3, 4));
      logOf([4, 4], node.log);
      node.wakeAt(7).ask(fetch(4, endOffset));
      return describeQuorum(node.q, node.now)?.voters[1]?.lastCaughtUpMs;
    };
    expect([5, 6, 7, 8].map(caughtUpMs)).to.deep.equal([-1, WALL_CLOCK_MS, WALL_CLOCK_MS, WALL_CLOCK_MS + 7]);
  });
});

describe('the leader of several voters', () => {
  const cases: readonly [string, QuorumRequest, QuorumRequest, string][] = [
    ['advances', fetch(3, 3), fetch(3, 4), 'leader'],
    ['has truncated its log', fetch(3, 7), fetch(3, 4), 'leader'],
    ['waits at the end of the log', fetch(4, 5), fetch(4, 5), 'leader'],
    ['repeats an offset beyond the log', fetch(3, 7), fetch(3, 7), 'resigned'],
    ['advances in a snapshot', fetchSnapshot(4), fetchSnapshot(4, 1), 'leader'],
    ['fetches a snapshot in another epoch', fetchSnapshot(4), fetchSnapshot(3, 1), 'resigned'],
  ];
  for (const [what, first, second, role] of cases) {
    it(`is ${role} after 1.5 fetch timeouts if its only follower ${what}`, () => {
      const node = among([0, 1, 2]).elect();
      node.ask(first);
      node.wakeAt(2999).ask(second);
      expect(node.wakeAt(3000).q.role).to.equal(role);
    });
  }

  it('announces itself to voters that have been silent for half a fetch timeout', () => {
    const node = new Node().elect();
    for (const id of [2, 3]) node.answer('beginQuorumEpoch', id, {});
    node.wakeAt(10).ask(fetch(3, 4));
    const announced = [999, 1000, 1009, 1010].map((ms) => node.receivers('beginQuorumEpoch', () => node.wakeAt(ms)));
    expect(announced).to.deep.equal([[], [3], [], [2]]);
  });

  it('resigns when a sync has not advanced for 1.5 fetch timeouts', () => {
    const node = established();
    node.syncsLog = false;
    node.log.append(4);
    node.log.append(4);
    node.wakeAt(0);
    node.log.syncedOffset++;
    node.wakeAt(10).wakeAt(2999).ask(fetch(4, 7));
    expect(node.q.wakeAtMs).to.equal(3010);
    expect(node.wakeAt(3009).q.role).to.equal('leader');
    expect(node.wakeAt(3010).q).to.include({ role: 'resigned', wakeAtMs: 4010 });
  });

  it('orders its successors by their offsets, and then by their last fetch', () => {
    const node = among([1, 2, 3, 4, 5]).grantFrom(3).elect().grantFrom(3);
    node.ask(fetch(4, 5, { replica: voterOf(5) }));
    for (const id of [3, 4]) node.wakeAt(id).ask(fetch(3, 4, { replica: voterOf(id) }));
    expect(node.resign().lastSent('endQuorumEpoch')).to.deep.include({ successors: staticVoters([5, 4, 3, 2]) });
  });

  it('repeats its resignation until each voter has answered, and names no leader', () => {
    const node = established().resign();
    expect(node.receivers('endQuorumEpoch', () => node.answer('endQuorumEpoch', 2, {}))).to.deep.equal([]);
    expect(node.receivers('endQuorumEpoch', () => node.fail('endQuorumEpoch', 3).wakeAt(20))).to.deep.equal([3]);
    node.answer('endQuorumEpoch', 3, {});
    expect(node.q.role).to.equal('resigned');
    expect(getCurrentLeader(node.q)).to.deep.equal(leaderOf(-1, 4));
  });

  it('stops after one attempt to tell each voter', () => {
    const node = established().resign(true).fail('endQuorumEpoch', 2).fail('beginQuorumEpoch', 3);
    expect(node.q.role).to.equal('resigned');
    expect(node.fail('endQuorumEpoch', 3).q.role).to.equal('unattached');
  });

  it('does not count a late answer to its resignation as a pre-vote', () => {
    const node = established().resign().wakeAt(1000);
    node.answer('endQuorumEpoch', 2, {});
    expect(node.q.role).to.equal('prospective');
  });
});

describe('the update of a voter', () => {
  it('needs the current epoch, as the fetch of a snapshot does', () => {
    for (const requestOf of [(epoch: number) => update({}, epoch), fetchSnapshot]) {
      const errors = [3, 4, 5].map((epoch) => established().ask(requestOf(epoch))?.errorCode);
      expect(errors).to.deep.equal([FENCED_LEADER_EPOCH, NONE, UNKNOWN_LEADER_EPOCH]);
    }
  });

  const cases: readonly [Partial<Voter>, ErrorCode][] = [
    [{ id: -1 }, INVALID_REQUEST],
    [{ id: 0 }, VOTER_NOT_FOUND],
    [{ directoryId: ZERO_UUID }, INVALID_REQUEST],
    [{ minVersion: -1 }, INVALID_REQUEST],
    [{ minVersion: 1 }, INVALID_REQUEST],
    [{ maxVersion: 0 }, NONE],
    [{ endpoints: [{ name: 'OTHER', host: 'node', port: 2 }] }, INVALID_REQUEST],
  ];
  for (const [voter, errorCode] of cases) {
    it(`to ${JSON.stringify(voter)} gets error code ${errorCode}`, () => {
      expect(established().ask(update(voter))?.errorCode).to.equal(errorCode);
    });
  }

  it('waits for the first commit of the leader', () => {
    expect(new Node().elect().ask(update())?.errorCode).to.equal(REQUEST_TIMED_OUT);
  });

  it('appends nothing if nothing has changed', () => {
    const node = established(withLoggedVoters([voterOf(1), voterOf(2)]));
    expect(node.ask(update())?.errorCode).to.equal(NONE);
    expect(node.all('appendVoters')).to.deep.equal([]);
  });

  it('lets the leader raise kraft.version only if all voters support it', () => {
    const node = established(among([0, 1, 2]));
    node.ask(update());
    node.ask(update({ ...voterOf(0), maxVersion: 0 }));
    expect(buildVotersForKraftVersionUpgrade(node.q)).to.equal(undefined);
    node.ask(update(voterOf(0)));
    expect(buildVotersForKraftVersionUpgrade(node.q)).to.deep.equal([voterOf(0), voterOf(1), voterOf(2)]);
    expect(buildVotersForKraftVersionUpgrade(among([1]).resign().q)).to.equal(undefined);
  });
});
