import { expect } from 'chai';
import { askShare, assignedShareGroup, beat, recordedStates } from './sharers.ts';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import type { Groups } from '../groups.ts';
import { idOf } from '../consumer/consumer-groups.ts';
import type { Lists } from '../kafka-answers.ts';

const T = idOf('t');
const ALL_OF_T = [{ topicId: T, partitions: [{ partition: 0 }, { partition: 1 }] }];
const UNKNOWN = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;

describe('Offsets of a share group', () => {
  let groups: Groups;

  beforeEach(() => {
    groups = assignedShareGroup();
    beat(groups, 'a', { epoch: -1 });
  });

  function alter(indexes: Lists, groupId = 's') {
    const topics = Object.entries(indexes).map(([topicName, partitions]) => ({
      topicName,
      partitions: partitions.map((partitionIndex) => ({ partitionIndex, startOffset: 5n })),
    }));
    return groups.call('alterShareOffsets', { kind: 'share', input: { kind: 'alterOffsets', request: { groupId, topics } } })
      .outcome;
  }

  const remove = (topicNames: string[], groupId = 's') =>
    groups.call('deleteShareOffsets', { kind: 'share', input: { kind: 'deleteOffsets', groupId, topicNames } }).outcome;

  const removeAll = (groupId = 's') =>
    Object.fromEntries(
      groups.call('deleteShareStates', { kind: 'share', input: { kind: 'deleteStates', groupIds: [groupId] } }).groups,
    );

  it('cannot be changed while the group has members, or in a group of another type', () => {
    beat(groups, 'a');
    groups.offset();

    for (const outcome of [alter({ t: [0] }), remove(['t'])]) expect(outcome).to.include({ error: ErrorCode.NON_EMPTY_GROUP });
    for (const outcome of [alter({ t: [0] }, 'g'), remove(['t'], 'g')])
      expect(outcome).to.include({ error: ErrorCode.GROUP_ID_NOT_FOUND });
  });

  it('are altered only for partitions that exist', () => {
    expect(groups.writtenBy(() => alter({ missing: [0] }))).to.deep.equal([]);

    const outcome = alter({ t: [1, 2], u: [], missing: [0], omitted: [] });

    if ('error' in outcome) return expect.fail(`error ${outcome.error}`);
    const errors = outcome.response.responses.map(({ topicName, partitions }) => [
      topicName,
      partitions.map(({ errorCode }) => errorCode),
    ]);
    expect(Object.fromEntries(errors)).to.deep.equal({ t: [ErrorCode.NONE, UNKNOWN], u: [], missing: [UNKNOWN] });
    expect(outcome.initializeRequest.topics).to.deep.equal([
      { topicId: T, partitions: [{ partition: 1, stateEpoch: 4, startOffset: 5n }] },
    ]);
    expect(recordedStates(groups)).to.include('initializing t 1');
  });

  it('are deleted only for topics with state, again and again until the deletion has succeeded', () => {
    for (const attempt of ['first', 'second']) {
      expect(remove(['t', 'u', 'missing']), attempt).to.deep.nested.include({
        'deleteStateRequest.topics': ALL_OF_T,
        'failedTopics[0].errorMessage': 'There is no offset information to delete.',
        'failedTopics[1].errorMessage': 'This server does not host this topic-partition.',
      });
      expect(recordedStates(groups)).to.deep.equal(['deleting t']);
    }

    askShare(groups, { kind: 'offsetsDeleted', groupId: 's', topicIds: [T] });

    expect(recordedStates(groups)).to.deep.equal([]);
  });

  it('are deleted with the group if their deletion has begun and their topic exists', () => {
    remove(['t']);
    expect(removeAll()).to.deep.equal({ s: { groupId: 's', topics: ALL_OF_T } });

    groups.topics.remove('t');
    expect(removeAll()).to.deep.equal({});
  });

  it('need no further deletion once their topic is deleted', () => {
    remove(['t']);

    groups.remove('t');

    expect(recordedStates(groups)).to.deep.equal([]);
  });

  it('need no deletion in a group that has never had a topic', () => {
    for (const epoch of [0, -1]) beat(groups, 'a', { groupId: 'new', topics: ['missing'], epoch });

    expect(remove(['t'], 'new')).to.deep.equal({ failedTopics: [], deleteStateRequest: { groupId: 'new', topics: [] } });
    expect(removeAll('new')).to.deep.equal({});
    expect(groups.writtenBy(() => askShare(groups, { kind: 'offsetsDeleted', groupId: 'new', topicIds: [T] }))).to.deep.equal([]);
  });
});
