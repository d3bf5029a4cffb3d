/** Requests to the controller with a timeout of 0 or less. The comparison with Apache Kafka has more cases. */
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { type Ask, handlersOf } from '../../support/handlers.ts';
import { allowingOnly } from '../../support/small-authorizer.ts';

const { INVALID_REQUEST, NONE, REQUEST_TIMED_OUT, TOPIC_AUTHORIZATION_FAILED } = ErrorCode;

const errorsOf = (results: readonly { readonly errorCode?: number }[]) => results.map(({ errorCode }) => errorCode);

describe('Requests to the controller without time', () => {
  let broker: Broker;
  let ask: Ask;

  before(async () => {
    broker = await Broker.start({ port: 0, topics: { a: 1, b: 1 } });
    ask = handlersOf(broker);
  });
  after(() => broker.stop());

  const partitionCounts = () => ['a', 'b', 'new'].map((name) => broker.services.image.topicsByName.get(name)?.partitions.size);
  const create = async (names: readonly string[], timeoutMs: number, askAs = ask) => {
    const topics = names.map((name) => ({ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }));
    return errorsOf((await askAs('createTopics', 7, { topics, timeoutMs })).topics);
  };
  const grow = async (names: readonly string[], timeoutMs: number, askAs = ask) => {
    const topics = names.map((name) => ({ name, count: 2, assignments: null }));
    return errorsOf((await askAs('createPartitions', 3, { topics, timeoutMs, validateOnly: false })).results);
  };
  const remove = async (topicNames: string[], timeoutMs: number, askAs = ask) =>
    errorsOf((await askAs('deleteTopics', 5, { topicNames, timeoutMs })).responses);

  for (const timeoutMs of [0, -1]) {
    it(`fail as a whole and change no topic, with a timeout of ${timeoutMs}`, async () => {
      const topicId = broker.services.image.topicsByName.get('a')?.id ?? '';
      const byId = await ask('deleteTopics', 6, { topics: [{ name: null, topicId }], timeoutMs });

      expect(errorsOf(byId.responses)).to.deep.equal([REQUEST_TIMED_OUT]);
      expect(await create(['new', 'a'], timeoutMs)).to.deep.equal([REQUEST_TIMED_OUT, REQUEST_TIMED_OUT]);
      expect(await grow(['a', 'new'], timeoutMs)).to.deep.equal([REQUEST_TIMED_OUT, REQUEST_TIMED_OUT]);
      expect(await remove(['a', 'new'], timeoutMs)).to.deep.equal([REQUEST_TIMED_OUT, REQUEST_TIMED_OUT]);
      expect(partitionCounts()).to.deep.equal([1, 1, undefined]);
    });

    it(`elect and reassign nothing, with a timeout of ${timeoutMs}`, async () => {
      const topics = [{ name: 'a', partitions: [{ partitionIndex: 0, replicas: [broker.services.nodeId] }] }];
      const responses = [
        await ask('electLeaders', 2, { topicPartitions: null, timeoutMs }),
        await ask('alterPartitionReassignments', 0, { topics, timeoutMs }),
        await ask('electLeaders', 2, { topicPartitions: [], timeoutMs }),
        await ask('alterPartitionReassignments', 0, { topics: [], timeoutMs }),
        await ask('listPartitionReassignments', 0, { topics: null, timeoutMs }),
      ];
      expect(errorsOf(responses)).to.deep.equal([REQUEST_TIMED_OUT, REQUEST_TIMED_OUT, NONE, NONE, NONE]);
    });
  }

  it('succeed with a timeout of 1', async () => {
    expect([await create(['brief'], 1), await grow(['brief'], 1), await remove(['brief'], 1)]).to.deep.equal([
      [NONE],
      [NONE],
      [NONE],
    ]);
  });

  it('get the errors of their topics if none of them reaches the controller', async () => {
    expect(await create(['new', 'new', '__cluster_metadata'], 0)).to.deep.equal([INVALID_REQUEST, INVALID_REQUEST]);
    expect(await grow(['a', 'a'], 0)).to.deep.equal([INVALID_REQUEST]);
    expect(await remove(['a', 'a'], 0)).to.deep.equal([INVALID_REQUEST]);
  });

  it('time out for denied topics too, unless no topic is left to create or to grow', async () => {
    const restricted = handlersOf(broker, allowingOnly(['TOPIC', 'new', 'CREATE'], ['TOPIC', 'a', 'ALTER']));

    expect(await create(['new', 'denied'], 0, restricted)).to.deep.equal([REQUEST_TIMED_OUT, REQUEST_TIMED_OUT]);
    expect(await create(['denied'], 0, restricted)).to.deep.equal([TOPIC_AUTHORIZATION_FAILED]);
    expect(await grow(['a', 'b'], 0, restricted)).to.deep.equal([REQUEST_TIMED_OUT, REQUEST_TIMED_OUT]);
    expect(await grow(['b'], 0, restricted)).to.deep.equal([TOPIC_AUTHORIZATION_FAILED]);
    expect(await remove(['b'], 0, restricted)).to.deep.equal([REQUEST_TIMED_OUT]);
    expect(partitionCounts()).to.deep.equal([1, 1, undefined]);
  });
});
