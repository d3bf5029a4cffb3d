/** CreatePartitions through its handler, on a whole broker. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { type Ask, handlersOf, versionsOf } from '../support/handlers.ts';

describe('CreatePartitions', () => {
  let broker: Broker;
  let ask: Ask;

  before(async () => {
    const names = ['few', ...versionsOf('createPartitions').map((version) => `at-${version}`)];
    broker = await Broker.start({ port: 0, topics: Object.fromEntries(names.map((name) => [name, 2])) });
    ask = handlersOf(broker);
  });
  after(() => broker.stop());

  const more = (name: string, count: number, assignments: { brokerIds: number[] }[] | null = null) => ({
    topics: [{ name, count, assignments }],
    timeoutMs: 1000,
    validateOnly: false,
  });
  const count = (name: string) => broker.services.image.topicsByName.get(name)?.partitions.size;

  for (const version of versionsOf('createPartitions')) {
    it(`responds in version ${version} once the new partitions have leaders`, async () => {
      const name = `at-${version}`;
      const { results } = await ask('createPartitions', version, more(name, 4));
      expect(results).to.deep.equal([{ name, errorCode: 0, errorMessage: null }]);
      for (const index of [2, 3]) expect(broker.services.partitions.find(name, index)?.isLeader).to.equal(true);
    });
  }

  it('changes nothing if validateOnly is true', async () => {
    const { results } = await ask('createPartitions', 3, { ...more('few', 5), validateOnly: true });
    expect(results[0]?.errorCode).to.equal(0);
    expect(count('few')).to.equal(2);
  });

  const refusals: Record<string, readonly [ReturnType<typeof more>, number, string | null]> = {
    'fewer partitions than exist': [
      more('few', 1),
      ErrorCode.INVALID_PARTITIONS,
      'The topic few currently has 2 partition(s); 1 would not be an increase.',
    ],
    'the current number of partitions': [more('few', 2), ErrorCode.INVALID_PARTITIONS, 'Topic already has 2 partition(s).'],
    'an unknown topic': [more('none', 2), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, null],
    'a wrong number of assignments': [
      more('few', 4, [{ brokerIds: [1] }]),
      ErrorCode.INVALID_REPLICA_ASSIGNMENT,
      'Attempted to add 2 additional partition(s), but only 1 assignment(s) were specified.',
    ],
  };
  for (const [what, [request, errorCode, errorMessage]] of Object.entries(refusals)) {
    it(`refuses ${what}`, async () => {
      const { results } = await ask('createPartitions', 3, request);
      expect(results.map((one) => [one.errorCode, one.errorMessage])).to.deep.equal([[errorCode, errorMessage]]);
      expect(count('few')).to.equal(2);
    });
  }
});
