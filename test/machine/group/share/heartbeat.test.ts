import { expect } from 'chai';
import { askShare, assignedShareGroup, assignmentOf, beat, initialize, recordedStates, SHARE_CONFIG } from './sharers.ts';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import type { Groups } from '../groups.ts';
import { idOf } from '../consumer/consumer-groups.ts';
import { setsOf } from '../kafka-answers.ts';
import { MemberState } from '../../../../src/machine/group/epoch-group.ts';

const T = idOf('t');
const WITH_INTERVAL = { getGroupSettings: () => ({ ...SHARE_CONFIG.getGroupSettings('s'), assignmentIntervalMs: 1000 }) };

describe('ShareGroupHeartbeat', () => {
  it('accepts the current and the previous member epoch, and writes nothing for them', () => {
    const groups = assignedShareGroup();
    groups.restart();
    const { length } = groups.log;

    const errors = [1, 2, 3, 4].map((epoch) => beat(groups, 'a', { epoch }).errorCode);

    expect(errors).to.deep.equal([ErrorCode.FENCED_MEMBER_EPOCH, ErrorCode.NONE, ErrorCode.NONE, ErrorCode.FENCED_MEMBER_EPOCH]);
    expect(groups.log).to.have.length(length);
  });

  it('lets no further member join a full group, or leave it', () => {
    const groups = assignedShareGroup({ maxSize: 1 });

    expect(beat(groups, 'b').errorCode).to.equal(ErrorCode.GROUP_MAX_SIZE_REACHED);
    expect(beat(groups, 'b', { epoch: -1 }).errorCode).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
  });

  it('repeats the assignment for a join or a full request', () => {
    const groups = assignedShareGroup();

    for (const request of [{ epoch: 3, topics: ['t'] }, { topics: null }])
      expect(assignmentOf(beat(groups, 'a', request))).to.deep.equal({ [T]: [0, 1] });
  });

  it('stores only the targets that are new or have changed', () => {
    const groups = assignedShareGroup();
    const targetsAfterJoin = (memberId: string, topic: string) =>
      groups
        .writtenBy(() => beat(groups, memberId, { topics: [topic] }))
        .filter((name) => name.startsWith('TargetAssignmentMember'));

    expect(targetsAfterJoin('b', 'missing')).to.deep.equal(['TargetAssignmentMember b']);
    expect(targetsAfterJoin('c', 't')).to.deep.equal(['TargetAssignmentMember a', 'TargetAssignmentMember c']);
    expect(beat(groups, 'a', { epoch: 3 }).memberEpoch).to.equal(5);
  });

  it('takes an unsubscribed topic at once, and assigns a new one after the assignment interval', () => {
    const groups = assignedShareGroup(WITH_INTERVAL);
    expect(assignmentOf(beat(groups, 'a', { epoch: 3, topics: ['u'] }))).to.deep.equal({});
    initialize(groups);

    groups.pass(999);
    expect(beat(groups, 'a', { epoch: 2 }).memberEpoch).to.equal(3);

    groups.pass(1);
    expect(assignmentOf(beat(groups, 'a', { epoch: 3 }))).to.deep.equal({ [idOf('u')]: [0] });
    expect(beat(groups, 'a', { epoch: 4 }).memberEpoch).to.equal(4);
  });

  it('raises no epoch for the state of a topic that has lost its subscribers', () => {
    const groups = assignedShareGroup();
    beat(groups, 'a', { epoch: 3, topics: ['missing'] });

    expect(groups.writtenBy(() => beat(groups, 'a', { epoch: 4 }))).to.deep.equal([]);
  });

  it('keeps the epoch of a group that has never had a topic', () => {
    const groups = assignedShareGroup();
    beat(groups, 'a', { groupId: 'new', topics: ['missing'] });

    expect(beat(groups, 'a', { groupId: 'new', epoch: 2 }).memberEpoch).to.equal(2);
  });

  it('stores the member as STABLE while it waits for the next assignment', () => {
    const groups = assignedShareGroup(WITH_INTERVAL);

    beat(groups, 'a', { epoch: 3, topics: ['missing'] });

    expect(groups.log.at(-1)?.value).to.deep.include({ state: MemberState.STABLE, assignedPartitions: [] });
  });

  it('raises the epoch when a topic grows, and again when the new partition has state', () => {
    const groups = assignedShareGroup();

    for (const [partitions, epoch] of [
      [3, 3],
      [4, 5],
      [5, 7],
    ] as const) {
      groups.grow('t', partitions);
      expect(beat(groups, 'a', { epoch }).memberEpoch).to.equal(epoch + 1);

      initialize(groups);
      expect(assignmentOf(beat(groups, 'a', { epoch: epoch + 1 }))?.[T]).to.have.length(partitions);
    }
  });
});

describe('The initialization of share partitions', () => {
  function initializing(): Groups {
    const groups = assignedShareGroup();
    beat(groups, 'b', { topics: ['u'] });
    return groups;
  }

  it('is not repeated at once after a restart', () => {
    const groups = initializing();

    groups.restart();
    beat(groups, 'b', { epoch: 4 });

    expect(groups.effects).to.have.length(1);
  });

  it('tracks a partition that is added meanwhile separately, and starts it at offset 0', () => {
    const groups = initializing();
    groups.grow('u', 2);
    beat(groups, 'b', { epoch: 4 });

    expect(groups.effects.pop()).to.nested.include({ 'effect.request.topics[0].partitions[0].startOffset': 0 });
    initialize(groups);

    expect(recordedStates(groups)).to.deep.equal(['initializing u 1', 'initialized t 0,1', 'initialized u 0']);
  });

  it('is dropped for a topic or a group that has been deleted', () => {
    const groups = initializing();
    expect(groups.writtenBy(() => groups.remove('other'))).to.deep.equal([]);

    groups.remove('u');
    expect(recordedStates(groups)).to.deep.equal(['initialized t 0,1']);
    expect(groups.writtenBy(() => initialize(groups))).to.deep.equal([]);
    expect(
      groups.writtenBy(() =>
        askShare(groups, { kind: 'initialized', groupId: 'gone', partitions: setsOf({ [T]: [0] }), hasSucceeded: true }),
      ),
    ).to.deep.equal([]);

    groups.offset({ topic: 'other' });
    groups.remove('t');
    expect(recordedStates(groups)).to.deep.equal([]);
  });
});
