/** `explain` blames only what is linked to the question, and keeps the link to a member that has gone. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { CLIENT_SOFTWARE } from '../../src/client/kafka-client.ts';
import type { Explanation } from '../../src/inspect/explain/cause.ts';
import { encodeSubscription } from '../../src/wire/consumer-protocol.ts';
import { subtopology } from '../machine/group/streams/applications.ts';
import { explainRemotely } from '../support/explain-remotely.ts';
import { address, PlainClient } from '../support/plain-client.ts';

const GROUP = { group: 'billing' };
const groupId = 'billing';
const INTERNAL = 'billing-counts-repartition';
const NOBODY = 'seen: No consumer is in the group billing';

const causesIn = async (answer: Promise<Explanation>): Promise<readonly string[]> =>
  (await answer).causes.map(({ basis, cause }) => `${basis}: ${cause}`);

describe('the link between a cause and the question', () => {
  let broker: Broker;
  const clients: PlainClient[] = [];
  beforeEach(async () => {
    const settings = { 'group.initial.rebalance.delay.ms': 0 };
    broker = await Broker.start({ port: 0, logLevel: 'error', topics: { orders: 1 }, settings });
  });
  afterEach(async () => {
    await disconnect();
    await broker.stop();
  });

  function connect(): PlainClient {
    const one = new PlainClient(address(broker.bootstrapServers));
    clients.push(one);
    return one;
  }
  async function disconnect(): Promise<void> {
    for (const one of clients.splice(0)) one.close();
    const { running } = await broker.laboratory;
    await broker.waitFor(() => [...running.listConnections()].length === 0);
  }
  const lookUp = (name: string, clientId: string, to = connect()) =>
    to.call('metadata', { topics: [{ name }], allowAutoTopicCreation: false }, 12, clientId);
  const find = (clientId: string, to = connect()) => to.call('findCoordinator', { key: groupId, keyType: 0 }, 3, clientId);
  async function die(): Promise<void> {
    await disconnect();
    await broker.time.advance('70s');
  }

  const JOINS = {
    async classic(topics: readonly string[], sessionTimeoutMs = 45_000) {
      const to = connect();
      await find('app', to);
      const protocols = [{ name: 'stream', metadata: encodeSubscription({ topics, ownedPartitions: [] }) }];
      const request = { groupId, sessionTimeoutMs, rebalanceTimeoutMs: 3e5, memberId: '', protocolType: 'consumer', protocols };
      const { memberId, generationId, errorCode } = await to.call('joinGroup', request, 3, 'app');
      if (errorCode === 0) await to.call('syncGroup', { groupId, generationId, memberId, assignments: [] }, 2, 'app');
    },
    async consumer(subscribedTopicNames: readonly string[]) {
      await find('app');
      const member = { groupId, memberId: 'm', memberEpoch: 0, rebalanceTimeoutMs: 3e5 };
      await connect().call('consumerGroupHeartbeat', { ...member, subscribedTopicNames, topicPartitions: [] }, 1, 'app');
    },
    async streams(topics: readonly string[]) {
      await find('app');
      const member = { groupId, memberId: 'm', memberEpoch: 0, rebalanceTimeoutMs: 3e5, endpointInformationEpoch: -1 };
      const tasks = { activeTasks: [], standbyTasks: [], warmupTasks: [], processId: 'p', clientTags: [] };
      const topology = {
        epoch: 0,
        subtopologies: [subtopology('0', { sourceTopics: topics.filter((one) => one !== INTERNAL) })],
      };
      await connect().call('streamsGroupHeartbeat', { ...member, ...tasks, topology }, 0, 'app');
    },
  };

  it('is not a look-up of our own commands, even if they name the group', async () => {
    const own = connect();
    await own.call('apiVersions', CLIENT_SOFTWARE, 3, 'any');
    await find('any', own);
    for (const name of ['_schemas', 'order']) await lookUp(name, 'any', own);
    expect(await causesIn(broker.explain(GROUP))).to.eql([NOBODY]);
    expect(await causesIn(broker.explain({ topic: 'orders' }))).to.eql(['seen: orders is empty']);
  });

  it('is not a missing topic of a client that has left or has gone on', async () => {
    await lookUp('invoices', 'tool');
    await disconnect();
    const busy = connect();
    await lookUp('refunds', 'shop', busy);
    await busy.call('listOffsets', { replicaId: -1, isolationLevel: 0, topics: [] }, 7, 'shop');
    expect(await causesIn(broker.explain(GROUP))).to.eql([NOBODY]);
    expect((await broker.explain({ transactionalId: 'payments' })).text).not.to.include('no topic');
    await lookUp('lines', 'waiting');
    expect(await causesIn(broker.explain(GROUP))).to.eql(['guess: There is no topic lines', NOBODY]);
  });

  it('is not a topic that the last member did not read, even with its client id', async () => {
    for (const topic of ['lines', 'orders']) {
      await JOINS.classic([topic]);
      await lookUp('lines', 'app');
      await die();
    }
    await lookUp('invoices', 'other');
    expect((await broker.explain(GROUP)).text).not.to.include('no topic');
  });

  it("puts an earlier error of the group's own client before a failure of an unknown one", async () => {
    await JOINS.classic(['orders'], 1);
    await broker.time.advance('6m');
    await lookUp('order', 'other');
    expect((await broker.explain(GROUP)).causes[0]?.error).to.equal('INVALID_SESSION_TIMEOUT');
  });

  for (const [protocol, join] of Object.entries(JOINS))
    it(`leads to the missing source topic of a member with the ${protocol} protocol, also after its end`, async () => {
      await join([INTERNAL, 'lines']);
      for (const name of ['lines', INTERNAL]) await lookUp(name, 'app');
      await lookUp('order', 'other');
      expect(await causesIn(explainRemotely(broker, GROUP))).to.eql(['seen: There is no topic lines']);
      await die();
      expect(await causesIn(explainRemotely(broker, GROUP))).to.eql(['seen: There is no topic lines']);
      expect(await causesIn(broker.explain(GROUP))).to.eql(['told: There is no topic lines']);
      await broker.time.advance('20m');
      expect(await causesIn(broker.explain(GROUP))).to.eql(['told: There is no topic lines']);
    });

  it('does not lead to the advice to create an internal topic of Kafka Streams', async () => {
    await JOINS.classic([INTERNAL, 'orders']);
    const [first] = (await explainRemotely(broker, GROUP)).causes;
    expect(first).to.include({ cause: `Kafka Streams has not created its internal topic ${INTERNAL}` });
    expect(first).not.to.have.property('action');
  });
});
