import { expect } from 'chai';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { ConsumerGroups, owning } from './consumer-groups.ts';
import { mapOf } from '../kafka-answers.ts';

describe('Regular expressions of a consumer group', () => {
  let groups: ConsumerGroups;

  const add = (memberId: string, subscribedTopicRegex: string) =>
    groups.add(memberId, { subscribedTopicNames: [], subscribedTopicRegex });
  const change = (memberId: string, subscribedTopicRegex: string) =>
    groups.writtenBy(() => groups.beat(memberId, { subscribedTopicRegex }));
  const takeRequests = () => groups.effects.splice(0).map((effect) => effect.kind === 'resolveExpressions' && effect.expressions);

  function resolve(matches: Record<string, string[]>, groupId = 'g'): string[] {
    const resolved = mapOf(matches, (topics) => ({
      topics: new Set(topics),
      version: groups.topics.metadataRevision,
      timestampMs: groups.now.timeMs,
    }));
    return groups.writtenBy(() => groups.ask({ kind: 'expressionsResolved', groupId, resolvedRegexes: resolved }));
  }

  function requestsAfter(ms: number) {
    groups.pass(ms);
    groups.beat('a');
    return takeRequests();
  }

  function expectCurrentHash(): void {
    groups.restart();
    expect(groups.writtenBy(() => groups.beat('a'))).to.not.include('Metadata');
  }

  beforeEach(() => {
    groups = new ConsumerGroups({ regexRefreshIntervalMs: 20_000 });
    groups.grow('v', 1);
    add('a', 't.*');
    expect(takeRequests()).to.deep.equal([['t.*']]);

    resolve({ 't.*': ['t'] });
    groups.beat('a');
    expect(groups.show('a')).to.equal('2 STABLE t0 t1');
  });

  it('are matched again after the refresh interval, by one request at a time', () => {
    groups.remove('v');

    expect([20_000, 1, 1].map(requestsAfter)).to.deep.equal([[], [['t.*']], []]);
  });

  it('are matched again for a new topic, after more than ten seconds', () => {
    groups.grow('t2', 1);

    expect([10_000, 1].map(requestsAfter)).to.deep.equal([[], [['t.*']]]);
  });

  it('are matched together with one that has been added meanwhile, and raise no epoch before', () => {
    add('b', 'u.*');
    add('c', 'u.*');

    expect(requestsAfter(10_001)[0]).to.have.members(['t.*', 'u.*']);
    expect(groups.stored.epoch).to.equal(2);
  });

  it('are matched at the request of a member that has none', () => {
    groups.pass(20_001);

    groups.add('b');

    expect(takeRequests()).to.deep.equal([['t.*']]);
  });

  it('lose their topics as soon as they are replaced, even if the first attempt cannot be stored', () => {
    groups.pass(10_001);
    groups.failAppends(() => change('a', 'u.*'));

    expect(change('a', 'u.*')).to.deep.equal(['MemberMetadata a', '-RegularExpression', 'CurrentMemberAssignment a']);
    expect(takeRequests()).to.deep.equal([['u.*']]);
    expect(groups.show('a')).to.equal('2 UNREVOKED -t0 -t1');
  });

  it('are removed when their last member unsubscribes', () => {
    expect(add('b', 't.*')?.memberEpoch).to.equal(3);

    expect(change('b', '')).to.include('Metadata').and.not.include('-RegularExpression');
    expectCurrentHash();
    expect(groups.deleteOffset('t')).to.equal(ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC);

    groups.pass(10_001);
    expect(change('a', '')).to.include.members(['Metadata', '-RegularExpression']);
    expect(takeRequests()).to.deep.equal([]);
    expectCurrentHash();
    expect(groups.deleteOffset('t')).to.equal(ErrorCode.NONE);
  });

  it('are removed when their last member leaves', () => {
    add('b', 't.*');
    const leave = (memberId: string) => groups.writtenBy(() => groups.beat(memberId, { memberEpoch: -1 }));

    expect(leave('b')).to.not.include('-RegularExpression');
    expect(leave('a')).to.include('-RegularExpression');
  });

  it('keep their topics when the member changes its names', () => {
    for (const name of ['u', 'v']) {
      groups.beat('a', { subscribedTopicNames: [name] });
      expectCurrentHash();
    }
  });

  it('raise the group epoch only if their topics change', () => {
    // The topics of the whole group stay the same.
    groups.add('b', { subscribedTopicNames: ['t', 'u'] });

    expect(resolve({ 't.*': ['t'] })).to.deep.equal(['RegularExpression']);
    for (const topics of [['t', 'u'], ['t'], ['u']])
      expect(resolve({ 't.*': topics })).to.deep.equal(['RegularExpression', 'Metadata']);

    for (const partitions of [2, 3, 2]) {
      groups.grow('u', partitions);
      expect(resolve({ 't.*': ['u'] })).to.deep.equal(['RegularExpression', 'Metadata']);
    }
  });

  it('are not stored if their members or their group are gone', () => {
    expect(resolve({ 'u.*': ['u'] })).to.deep.equal([]);
    expect(resolve({ 't.*': ['t'] }, 'missing')).to.deep.equal([]);
  });

  it('must be valid, which the host may have checked before', () => {
    expect(add('b', '[')?.errorCode).to.equal(ErrorCode.INVALID_REGULAR_EXPRESSION);
    expect(groups.add('b', { subscribedTopicRegex: 'u', regexValidation: { error: 'too long' } })?.errorMessage).to.contain(
      'too long',
    );
    expect([...groups.stored.members.keys()]).to.deep.equal(['a']);
  });

  it('are dropped by a member that continues with the classic protocol', () => {
    groups.join({ memberId: 'a', topics: [] });

    expect(groups.show('a')).to.equal('3 STABLE');
  });

  it('give the partitions of a member to others when its new expression matches no topic', () => {
    add('b', 't.*');
    groups.beat('a', owning([0]));
    groups.beat('b');
    expect(groups.show('b')).to.equal('3 STABLE t1');

    groups.beat('b', { subscribedTopicRegex: 'nothing', topicPartitions: [] });
    resolve({ 't.*': ['t'], nothing: [] });
    groups.beat('a');

    expect(groups.show('a')).to.equal('4 STABLE t0 t1');
  });

  for (const [cause, topic] of [
    ['a new topic', 't2'],
    ['the refresh interval', undefined],
  ] as const) {
    it(`are matched again for ${cause} after the clock was set back`, () => {
      groups.clockErrorMs = -8 * 24 * 3600_000;
      if (topic !== undefined) groups.grow(topic, 1);

      expect(requestsAfter(topic === undefined ? 20_001 : 10_001)).to.deep.equal([['t.*']]);
    });
  }
});
