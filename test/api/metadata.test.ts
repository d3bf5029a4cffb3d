/** Metadata through its handler, on a whole broker: responses, and auto-creation of topics. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { ZERO_UUID } from '../../src/wire/uuid.ts';
import { type Ask, handlersOf, versionsOf } from '../support/handlers.ts';

const NOT_ASKED = -2147483648;

/** Before version 4, requests cannot disable auto-creation of topics. */
const creating = (version: number, allowAutoTopicCreation: boolean) => (version >= 4 ? { allowAutoTopicCreation } : {});
const named = (version: number, ...names: string[]) => ({
  topics: names.map((name) => ({ name })),
  ...creating(version, false),
});

describe('Metadata', () => {
  let broker: Broker;
  let ask: Ask;

  before(async () => {
    broker = await Broker.start({
      port: 0,
      topics: { orders: 3, returns: 1 },
      settings: { 'num.partitions': 2, 'broker.rack': 'r1' },
    });
    ask = handlersOf(broker);
  });
  after(() => broker.stop());

  const idOf = (name: string) => broker.services.image.topicsByName.get(name)?.id ?? '';

  for (const version of versionsOf('metadata')) {
    it(`returns brokers, topics and partitions in version ${version}`, async () => {
      const answer = await ask('metadata', version, named(version, 'orders', 'orders', 'not a name'));
      expect(answer.brokers).to.deep.equal([{ nodeId: 1, host: '127.0.0.1', port: 9092, rack: version >= 1 ? 'r1' : null }]);
      if (version >= 1) expect(answer.controllerId).to.equal(1);
      if (version >= 2) expect(answer.clusterId).to.equal(broker.clusterId);
      expect(answer.topics.map(({ name, errorCode }) => [name, errorCode])).to.deep.equal([
        ['orders', 0],
        ['not a name', ErrorCode.INVALID_TOPIC_EXCEPTION],
      ]);
      const [orders] = answer.topics;
      expect(orders?.topicId).to.equal(version >= 10 ? idOf('orders') : ZERO_UUID);
      expect(orders?.partitions.map((one) => [one.partitionIndex, one.leaderId, one.replicaNodes, one.isrNodes])).to.deep.equal(
        [0, 1, 2].map((index) => [index, 1, [1], [1]]),
      );
    });
  }

  it('returns all topics for a null list and no topics for an empty list, except in version 0', async () => {
    const names = async (version: number, topics: [] | null) =>
      (await ask('metadata', version, { topics, ...creating(version, false) })).topics.map(({ name }) => name);
    expect(await names(0, [])).to.have.members(['orders', 'returns']);
    for (const version of [1, 8, 13]) {
      expect(await names(version, null)).to.have.members(['orders', 'returns']);
      expect(await names(version, [])).to.deep.equal([]);
    }
  });

  it('accepts topic ids from version 12 on, and ignores names if the request contains ids', async () => {
    const unknown = 'AAAAAAAAAAAAAAAAAAAAAQ';
    for (const version of [12, 13]) {
      const topics = [{ name: null, topicId: idOf('returns') }, { name: null, topicId: unknown }, { name: 'orders' }];
      const answer = await ask('metadata', version, { topics, allowAutoTopicCreation: true });
      expect(answer.topics.map(({ name, topicId, errorCode }) => [name, topicId, errorCode])).to.deep.equal([
        ['returns', idOf('returns'), 0],
        [null, unknown, ErrorCode.UNKNOWN_TOPIC_ID],
      ]);
    }
  });

  it('refuses topic ids before version 12', async () => {
    const answer = await ask('metadata', 11, { topics: [{ name: 'orders', topicId: idOf('orders') }] });
    expect(answer.topics[0]?.errorCode).to.equal(ErrorCode.INVALID_REQUEST);
  });

  it('returns authorized operations on request', async () => {
    const request = { ...named(8, 'orders'), includeClusterAuthorizedOperations: true, includeTopicAuthorizedOperations: true };
    const asked = await ask('metadata', 8, request);
    const notAsked = await ask('metadata', 8, named(8, 'orders'));
    // The operations of a cluster are CREATE, ALTER, DESCRIBE, CLUSTER_ACTION, DESCRIBE_CONFIGS, ALTER_CONFIGS and
    // IDEMPOTENT_WRITE. The second field has the operations of a topic.
    const bits = (...operations: number[]) => operations.reduce((field, bit) => field + 2 ** bit, 0);
    expect([asked.clusterAuthorizedOperations, asked.topics[0]?.topicAuthorizedOperations]).to.deep.equal([
      bits(5, 7, 8, 9, 10, 11, 12),
      bits(3, 4, 5, 6, 7, 8, 10, 11),
    ]);
    expect([notAsked.clusterAuthorizedOperations, notAsked.topics[0]?.topicAuthorizedOperations]).to.deep.equal([
      NOT_ASKED,
      NOT_ASKED,
    ]);
  });

  describe('if auto.create.topics.enable is true', () => {
    for (const version of versionsOf('metadata')) {
      it(`creates missing topics in version ${version}${version >= 4 ? ' unless the request forbids it' : ''}`, async () => {
        const wanted = `wanted-${version}`;
        const forbidden = `forbidden-${version}`;
        const first = await ask('metadata', version, { topics: [{ name: wanted }], ...creating(version, true) });
        expect(first.topics[0]?.errorCode).to.equal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
        if (version >= 4) await ask('metadata', version, named(version, forbidden));
        // The controller processes requests in order. When this topic is durable, the topics of earlier requests are durable as
        // well.
        const barrier = {
          topics: [{ name: `barrier-${version}`, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
        };
        await ask('createTopics', 7, { ...barrier, timeoutMs: 1000 });
        const again = await ask('metadata', version, named(version, wanted));
        expect(again.topics[0]?.partitions.length).to.equal(2);
        expect(broker.services.image.topicsByName.has(forbidden)).to.equal(false);
      });
    }

    it('never creates a topic with an invalid name', async () => {
      const { topics } = await ask('metadata', 13, { topics: [{ name: 'no such/name' }], allowAutoTopicCreation: true });
      expect(topics[0]?.errorCode).to.equal(ErrorCode.INVALID_TOPIC_EXCEPTION);
    });

    it('creates internal topics with the configs that their coordinators use, without loading a coordinator', async () => {
      const shareCoordinator = () => Promise.reject(new Error('the share coordinator was loaded'));
      const asked = handlersOf({ services: { ...broker.services, shareCoordinator } });
      for (const [name, policy] of [
        ['__consumer_offsets', 'compact'],
        ['__share_group_state', 'delete'],
      ] as const) {
        await asked('metadata', 13, { topics: [{ name }], allowAutoTopicCreation: true });
        await asked('createTopics', 7, {
          topics: [{ name: `after${name}`, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
          timeoutMs: 1000,
        });
        const { topics } = await asked('metadata', 13, named(13, name));
        expect(topics[0]).to.include({ isInternal: true, errorCode: 0 });
        expect(topics[0]?.partitions.length).to.equal(50);
        expect(broker.services.image.configsOf(2, name).get('cleanup.policy')).to.equal(policy);
      }
    });
  });

  it('creates no topic if auto.create.topics.enable is false', async () => {
    await using strict = await Broker.start({ port: 0, settings: { 'auto.create.topics.enable': false } });
    const asked = handlersOf(strict);
    for (const version of versionsOf('metadata')) {
      const { topics } = await asked('metadata', version, { topics: [{ name: 'wanted' }], ...creating(version, true) });
      expect(topics[0]?.errorCode).to.equal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    }
    await asked('createTopics', 7, {
      topics: [{ name: 'after', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
      timeoutMs: 1000,
    });
    expect(strict.services.image.topicsByName.has('wanted')).to.equal(false);
  });
});
