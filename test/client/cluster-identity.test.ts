import { expect } from 'chai';
import { freePort } from '../../compat/free-port.ts';
import { createKafkaClient, loadClientConfig } from '../../src/cli/client/client-config.ts';
import type { ClientConfig } from '../../src/client/kafka-client.ts';
import { Broker } from '../../src/library/broker.ts';
import { AnsweringRelay } from '../support/answering-relay.ts';
import { eventually } from '../support/kafkajs.ts';
import { address } from '../support/plain-client.ts';

const NO_TOPICS = { topics: [], allowAutoTopicCreation: false };

function connect(servers: string, config: Partial<ClientConfig> = {}) {
  const client = createKafkaClient({ ...loadClientConfig({ servers, file: undefined }, {}), ...config });
  return Object.assign(client, {
    /** Resolves with the id of the cluster that broker 1 belongs to, or with the error's message. */
    askBroker: () =>
      client.sendToBroker(1, 'metadata', NO_TOPICS).then(
        ({ clusterId }) => clusterId,
        (error: Error) => error.message,
      ),
    [Symbol.dispose]: () => client.close(),
  });
}

const startAdvertising = async (advertised: string): Promise<{ broker: Broker; servers: string }> => {
  const port = await freePort();
  const broker = await Broker.start({ port, settings: { 'advertised.listeners': `PLAINTEXT://${advertised}` } });
  return { broker, servers: `127.0.0.1:${port}` };
};

describe("the cluster of a client's connections", () => {
  it('is not left for another one at an advertised address', async () => {
    await using local = await Broker.start({ port: 0 });
    const { broker, servers } = await startAdvertising(local.bootstrapServers);
    await using remote = broker;

    const expected = `the cluster on ${servers} (id ${remote.clusterId}) advertises ${local.bootstrapServers}, but the broker there has id ${local.clusterId}`;
    using client = connect(servers);
    expect(await client.askBroker()).to.include(`${local.bootstrapServers} leads to another cluster: ${expected}`);

    // FindCoordinator names an address before the client has seen any Metadata.
    using groupClient = connect(servers);
    const deletion = groupClient.sendToCoordinator('billing', 'deleteGroups', { groupsNames: ['billing'] });
    expect(await deletion.catch((error: Error) => error.message)).to.include(expected);
  });

  for (const [what, isSame] of [
    ['also has no id', true],
    ['has an id', false],
  ] as const) {
    it(`may have no id, and ${isSame ? 'includes' : 'excludes'} an advertised broker that ${what}`, async () => {
      await using broker = await Broker.start({ port: 0 });
      const startWithoutId = (advertised: string) =>
        AnsweringRelay.start(
          { metadata: () => ({ brokers: [{ nodeId: 1, ...address(advertised) }], topics: [], clusterId: null }) },
          address(broker.bootstrapServers),
        );
      const other = await startWithoutId(broker.bootstrapServers);
      const bootstrap = await startWithoutId(isSame ? other.address : broker.bootstrapServers);

      const client = connect(bootstrap.address);
      const answer = await client.askBroker();
      client.close();
      await Promise.all([other.stop(), bootstrap.stop()]);
      if (isSame) expect(answer).to.equal(null);
      else expect(answer).to.include('(no id) advertises');
    });
  }

  for (const host of ['127.0.0.1', 'localhost']) {
    it(`is a fresh one on the same port of ${host}, unless the client stays with the first`, async () => {
      const port = await freePort();
      using following = connect(`${host}:${port}`);
      using staying = connect(`${host}:${port}`, { staysWithFirstCluster: true });

      await using first = await Broker.start({ port });
      expect([await following.askBroker(), await staying.askBroker()]).to.deep.equal([first.clusterId, first.clusterId]);
      await first.stop();

      await using second = await Broker.start({ port });
      // A broker that is shutting down still responds for a moment.
      const askAfterFirst = (client: typeof staying) => eventually(client.askBroker, (id) => id !== first.clusterId);
      expect(await askAfterFirst(following)).to.equal(second.clusterId);
      expect(await askAfterFirst(staying)).to.include(`this command began with the cluster with id ${first.clusterId}`);
    });
  }
});
