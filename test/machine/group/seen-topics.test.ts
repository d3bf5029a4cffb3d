import { expect } from 'chai';
import { computeGroupHash, computeTopicHash } from '../../../src/machine/group/metadata-hash.ts';
import { toTopicNameSet } from '../../../src/machine/group/topic-names.ts';
import { ConsumerGroups } from './consumer/consumer-groups.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';

describe('The hash of a large subscription that was prepared ahead', () => {
  const names = ['t', ...Array.from({ length: 10_000 }, (_, index) => `missing-${index}`)];
  const cases: [string, (groups: ConsumerGroups) => unknown, string[], string[]][] = [
    ['a topic has grown', (groups) => groups.grow('t', 3), names, ['t']],
    ['the group has other topics', (groups) => groups.add('b', { subscribedTopicNames: ['u'] }), names, ['t', 'u']],
    ['the member names other topics', () => {}, ['u'], ['u']],
  ];

  for (const [title, change, subscribedTopicNames, existing] of cases) {
    it(`is not used if ${title}`, () => {
      const groups = new ConsumerGroups({ maxInlineAssignmentSize: 0 });
      groups.ask({ kind: 'lookAhead', topicNames: ['t'], allTopicNames: toTopicNameSet(names) });
      change(groups);

      groups.add('a', { subscribedTopicNames });

      const hashes = new Map(
        existing.map((name) => [name, computeTopicHash(groups.topics.getByName(name) ?? expect.fail(name))]),
      );
      expect(groups.stored.metadataHash).to.equal(computeGroupHash(hashes));
    });
  }

  it('is used if nothing has changed', () => {
    const groups = new ConsumerGroups({ maxInlineAssignmentSize: 0 });
    groups.ask({ kind: 'lookAhead', topicNames: ['t'], allTopicNames: toTopicNameSet(names) });
    groups.ask({ kind: 'lookAhead', topicNames: ['u'] });
    const first = groups.topics.getByName('t');
    groups.topics.getByName = (name) => (name === 't' ? first : expect.fail(`topic ${name} is read`));

    expect(groups.add('a', { subscribedTopicNames: names })?.errorCode).to.equal(ErrorCode.NONE);
    expect(groups.add('b', { subscribedTopicNames: [...names] })?.errorCode).to.equal(ErrorCode.NONE);
    expect(groups.member('b').topicNames).to.equal(groups.member('a').topicNames);

    groups.beat('b', { subscribedTopicRegex: 'u.*' });
    expect([...groups.stored.subscriptions.memberCountByRegex.keys()]).to.deep.equal(['u.*']);
  });
});
