/** Groups whose assignment another thread computes, because the computation would delay all other requests. */
import { expect } from 'chai';
import type { ComputeAssignmentEffect } from '../../../../src/machine/group/input.ts';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { CONSUMER_CONFIG, CONSUMER_SETTINGS, Groups, assignedElsewhere } from '../groups.ts';
import { NewReader } from './consumers.ts';

describe('A large consumer group', () => {
  let groups: Groups;

  beforeEach(() => {
    const settingsOf = () => ({ ...CONSUMER_SETTINGS, maxInlineAssignmentSize: 10 });
    groups = new Groups({ consumer: { ...CONSUMER_CONFIG, getGroupSettings: settingsOf } });
    groups.topics.put('t', 12);
  });

  function joined(name: string, instanceId: string | null = null): NewReader {
    const reader = new NewReader(groups, name, instanceId);
    reader.subscribe(['t']);
    reader.turn();
    return reader;
  }

  function asked(): ComputeAssignmentEffect {
    const effect = groups.effects.shift();
    if (effect?.kind !== 'assign') throw new Error(`no assignment is asked for, but ${effect?.kind}`);
    return effect;
  }

  function answer(effect: ComputeAssignmentEffect): void {
    groups.ask(assignedElsewhere(effect, groups.topics));
  }

  const sizes = (...readers: NewReader[]): number[] => readers.map(({ positions }) => positions.size);

  function turns(...readers: NewReader[]): void {
    for (let round = 0; round < 3; round++) for (const reader of readers) reader.turn();
  }

  it('keeps the last assignment until the next assignment is computed', () => {
    const first = joined('a');
    expect(first.isOut).to.equal(false);
    turns(first);
    expect(sizes(first)).to.deep.equal([0]);
    answer(asked());
    turns(first);
    expect(sizes(first)).to.deep.equal([12]);
    const second = joined('b');
    turns(first, second);
    expect(sizes(first, second)).to.deep.equal([12, 0]);
    answer(asked());
    turns(first, second);
    expect(sizes(first, second)).to.deep.equal([6, 6]);
    expect(groups.effects).to.deep.equal([]);
  });

  it('accepts an assignment that is already outdated, and requests the next one', () => {
    const first = joined('a');
    const second = joined('b', 'instance');
    const behind = asked();
    const third = joined('c');
    second.leave();
    answer(behind);
    turns(first, third);
    expect(sizes(first, third)).to.deep.equal([12, 0]);
    answer(asked());
    turns(first, third);
    expect(sizes(first, third)).to.deep.equal([6, 6]);
  });

  it('requests an assignment again if its computation has failed', () => {
    const reader = joined('a');
    const { groupId, group } = asked();
    groups.ask({ kind: 'assigned', groupId, group, outcome: undefined });
    reader.turn();
    answer(asked());
    reader.turn();
    expect(sizes(reader)).to.deep.equal([12]);
  });

  it('ignores an assignment for a deleted group with the same name', () => {
    joined('a').leave();
    const old = asked();
    const request = { kind: 'deleteGroups', groupIds: ['g'] } as const;
    expect(groups.answerOf(groups.ask(request))).to.deep.include({ results: [{ groupId: 'g', errorCode: ErrorCode.NONE }] });
    const reader = joined('b');
    answer(old);
    turns(reader);
    expect(sizes(reader)).to.deep.equal([0]);
    answer(asked());
    turns(reader);
    expect(sizes(reader)).to.deep.equal([12]);
  });

  it('requests its assignment again at once if the log has refused it for lack of replicas', () => {
    const reader = joined('a');
    const first = asked();
    groups.refusing = ErrorCode.COORDINATOR_NOT_AVAILABLE;
    answer(first);
    groups.refusing = undefined;

    reader.turn();
    answer(asked());
    turns(reader);
    expect(sizes(reader)).to.deep.equal([12]);
  });

  it('returns an error while its assignment is too large for the log, and tries again later', () => {
    const reader = joined('a');
    const first = asked();
    groups.refusing = ErrorCode.UNKNOWN_SERVER_ERROR;
    answer(first);
    groups.refusing = undefined;
    const error = (): number | undefined => {
      const request = { ...QUIET, memberId: 'a', memberEpoch: reader.epoch };
      const client = { apiVersion: 1, clientId: 'a', host: '127.0.0.1' };
      const reply = groups.answerOf(groups.ask({ kind: 'consumerHeartbeat', request, client, newMemberUuid: '' }));
      return reply.kind === 'consumerHeartbeat' ? reply.response.errorCode : undefined;
    };
    expect(error()).to.equal(ErrorCode.UNKNOWN_SERVER_ERROR);
    expect(groups.effects).to.deep.equal([]);
    groups.pass(10_000);
    expect(error()).to.equal(ErrorCode.NONE);
    answer(asked());
    turns(reader);
    expect(sizes(reader)).to.deep.equal([12]);
  });
});

const QUIET = {
  groupId: 'g',
  instanceId: null,
  rackId: null,
  rebalanceTimeoutMs: -1,
  subscribedTopicNames: null,
  subscribedTopicRegex: null,
  serverAssignor: null,
  topicPartitions: null,
};
