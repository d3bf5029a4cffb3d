import { expect } from 'chai';
import { GroupMachine } from '../../../../src/machine/group/group-machine.ts';
import type { GroupProtocol, GroupProtocols } from '../../../../src/machine/group/protocol.ts';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import type { Groups } from '../groups.ts';
import { askShare, assignmentOf, beat, initialize, outcomeOf, shareGroups } from './sharers.ts';

const T = 't'.padEnd(22, 'A');

function withTopic(partitions = 2): Groups {
  const groups = shareGroups();
  groups.topics.put('t', partitions);
  return groups;
}

describe('A share group', () => {
  it('is stored as records until its code is loaded, and cannot be used before', () => {
    const groups = withTopic();
    beat(groups, 'a');
    initialize(groups);
    beat(groups, 'a', { epoch: 2 });
    const later: GroupProtocols = {};
    const machine = new GroupMachine(groups.config, groups.topics, later);
    for (const [offset, record] of groups.log.entries()) machine.apply(record, { offset, producerId: -1 });
    expect([...machine.protocolsToLoad]).to.deep.equal(['share']);
    expect(() => machine.onLoaded(groups.now)).to.throw('the code of share groups is not loaded');
    later.share = groups.protocols.share as GroupProtocol;
    machine.onLoaded(groups.now);
    expect([...machine.protocolsToLoad]).to.deep.equal([]);
    expect(machine.durable.groups.get('s')).to.deep.equal(groups.machine.durable.groups.get('s'));
  });

  it('assigns partitions once their state is initialized', () => {
    const groups = withTopic();
    const joined = beat(groups, 'a');
    expect(joined).to.deep.equal({
      throttleTimeMs: 0,
      errorCode: 0,
      memberId: 'a',
      memberEpoch: 2,
      heartbeatIntervalMs: 5000,
      assignment: { topicPartitions: [] },
    });
    expect(groups.effects).to.deep.equal([
      {
        kind: 'share',
        effect: {
          kind: 'initialize',
          request: {
            groupId: 's',
            topics: [
              {
                topicId: T,
                partitions: [
                  { partition: 0, stateEpoch: 2, startOffset: -1 },
                  { partition: 1, stateEpoch: 2, startOffset: -1 },
                ],
              },
            ],
          },
        },
      },
    ]);
    expect(beat(groups, 'a', { epoch: 2 }).assignment).to.equal(undefined);
    initialize(groups);
    const next = beat(groups, 'a', { epoch: 2 });
    expect([next.memberEpoch, assignmentOf(next)]).to.deep.equal([3, { [T]: [0, 1] }]);
  });

  it('writes the records that Apache Kafka writes, in its order', () => {
    const groups = withTopic(1);
    beat(groups, 'a');
    initialize(groups);
    expect(groups.log.map(({ kind }) => kind)).to.deep.equal([
      'ShareGroupMemberMetadata',
      'ShareGroupMetadata',
      'ShareGroupTargetAssignmentMember',
      'ShareGroupTargetAssignmentMetadata',
      'ShareGroupCurrentMemberAssignment',
      'ShareGroupStatePartitionMetadata',
      'ShareGroupStatePartitionMetadata',
    ]);
    expect(groups.log.at(-2)?.value).to.deep.equal({
      initializingTopics: [{ topicId: T, topicName: 't', partitions: [0] }],
      initializedTopics: [],
      deletingTopics: [],
    });
    expect(groups.log.at(-1)?.value).to.deep.equal({
      initializingTopics: [],
      initializedTopics: [{ topicId: T, topicName: 't', partitions: [0] }],
      deletingTopics: [],
    });
    groups.log.length = 0;
    beat(groups, 'a', { epoch: -1 });
    expect(groups.log.map(({ kind, value }) => [kind, value === null])).to.deep.equal([
      ['ShareGroupCurrentMemberAssignment', true],
      ['ShareGroupTargetAssignmentMember', true],
      ['ShareGroupMemberMetadata', true],
      ['ShareGroupMetadata', false],
      ['ShareGroupTargetAssignmentMetadata', false],
    ]);
  });

  it('repeats a failed initialization at once, and an unanswered initialization after 30 seconds', () => {
    const groups = withTopic(1);
    beat(groups, 'a');
    const refused = outcomeOf(groups, false);
    if (refused !== undefined) groups.ask(refused);
    beat(groups, 'a', { epoch: 2 });
    expect(groups.effects).to.have.length(1);
    groups.effects.length = 0;
    groups.pass(29_000);
    beat(groups, 'a', { epoch: 2 });
    expect(groups.effects).to.have.length(0);
    groups.pass(1000);
    beat(groups, 'a', { epoch: 2 });
    expect(groups.effects).to.have.length(1);
  });

  it('reads partitions that are added to a topic from their beginning', () => {
    const groups = withTopic(1);
    beat(groups, 'a');
    initialize(groups);
    const { id } = groups.topics.put('t', 2);
    groups.ask({
      kind: 'topicsChanged',
      change: { deletedTopics: [], createdOrExpandedTopics: [{ name: 't', id, partitions: 2 }] },
    });
    beat(groups, 'a', { epoch: 2 });
    const [asked] = groups.effects;
    expect(asked?.kind === 'share' && asked.effect.request.topics[0]?.partitions).to.deep.equal([
      { partition: 1, stateEpoch: 3, startOffset: 0 },
    ]);
  });

  it("returns Apache Kafka's error messages", () => {
    const groups = withTopic();
    const said = (answer: { readonly errorCode: number; readonly errorMessage?: string | null }) => [
      answer.errorCode,
      answer.errorMessage,
    ];
    expect(said(beat(groups, 'a', { epoch: 1 }))).to.deep.equal([ErrorCode.GROUP_ID_NOT_FOUND, 'Share group s not found.']);
    expect(said(beat(groups, 'a', { epoch: -1 }))).to.deep.equal([ErrorCode.GROUP_ID_NOT_FOUND, 'Group s not found.']);
    beat(groups, 'a');
    expect(said(beat(groups, 'b', { epoch: 1 }))).to.deep.equal([
      ErrorCode.UNKNOWN_MEMBER_ID,
      'Member b is not a member of group s.',
    ]);
    expect(said(beat(groups, 'a', { epoch: 7 }))).to.deep.equal([
      ErrorCode.FENCED_MEMBER_EPOCH,
      'The share group member has a greater member epoch (7) than the one known by the group coordinator (2). The member must abandon all its partitions and rejoin.',
    ]);
    expect(said(beat(groups, 'a', { epoch: 1 }))).to.deep.equal([
      ErrorCode.FENCED_MEMBER_EPOCH,
      'The share group member has a smaller member epoch (1) than the one known by the group coordinator (2), and it does not match the previous member epoch (0). The member must abandon all its partitions and rejoin.',
    ]);
    groups.enter({ groupId: 'classic' });
    expect(said(beat(groups, 'a', { groupId: 'classic' }))).to.deep.equal([
      ErrorCode.GROUP_ID_NOT_FOUND,
      'Group classic is not a share group.',
    ]);
  });

  it('removes a member whose session has expired, even after a restart', () => {
    const groups = withTopic();
    beat(groups, 'a');
    groups.restart();
    groups.pass(44_000);
    expect(beat(groups, 'a', { epoch: 2 }).errorCode).to.equal(ErrorCode.NONE);
    groups.pass(46_000);
    expect(beat(groups, 'a', { epoch: 2 }).errorCode).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
  });

  it('keeps a member whose removal could not be stored', () => {
    const groups = withTopic();
    beat(groups, 'a');
    groups.refusing = ErrorCode.NOT_ENOUGH_REPLICAS;
    groups.pass(46_000);
    groups.refusing = undefined;
    expect(beat(groups, 'a', { epoch: 2 }).errorCode).to.equal(ErrorCode.NONE);
  });

  it('can be deleted only without members, and after the state of its partitions', () => {
    const groups = withTopic(1);
    beat(groups, 'a');
    initialize(groups);
    const prepared = () => {
      const answer = askShare(groups, { kind: 'deleteStates', groupIds: ['s', 'other'] });
      return answer?.kind === 'deleteShareStates' ? Object.fromEntries(answer.groups) : answer;
    };
    expect(prepared()).to.deep.equal({ s: { error: ErrorCode.NON_EMPTY_GROUP, message: 'The group is not empty.' } });
    beat(groups, 'a', { epoch: -1 });
    expect(prepared()).to.deep.equal({ s: { groupId: 's', topics: [{ topicId: T, partitions: [{ partition: 0 }] }] } });
    groups.ask({ kind: 'deleteGroups', groupIds: ['s'] });
    expect(groups.machine.durable.groups.size).to.equal(0);
  });
});
