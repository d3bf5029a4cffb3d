/** Whole brokers with clients that connect over IPv4 and IPv6. */
import { networkInterfaces } from 'node:os';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { address, PlainClient } from '../support/plain-client.ts';

const interfaces = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
/** The loopback addresses that this machine has, each with the text that Java prints for it. */
const LOOPBACK = Object.entries({ '127.0.0.1': '/127.0.0.1', '::1': '/0:0:0:0:0:0:0:1' }).filter(([wanted]) =>
  interfaces.some((one) => one.address === wanted),
);

async function withClient<T>(host: string, port: number, use: (client: PlainClient) => Promise<T>): Promise<T> {
  const client = new PlainClient({ host, port });
  try {
    return await use(client);
  } finally {
    client.close();
  }
}

/** Joins a group as its only member, and returns the client host in the member's description. */
async function hostOfMember(client: PlainClient, groupId: string): Promise<string | undefined> {
  const join = (memberId: string) =>
    client.call(
      'joinGroup',
      {
        groupId,
        sessionTimeoutMs: 10_000,
        rebalanceTimeoutMs: 10_000,
        memberId,
        protocolType: 'consumer',
        protocols: [{ name: 'range', metadata: Buffer.alloc(0) }],
      },
      5,
      'c',
    );
  const { memberId } = await join('');
  await join(memberId);
  const { groups } = await client.call('describeGroups', { groups: [groupId] }, 5, 'c');
  return groups[0]?.members[0]?.clientHost;
}

describe('Clients over IPv4 and IPv6', () => {
  for (const host of ['localhost', '', '0.0.0.0', '[::]']) {
    it(`can reach a broker on '${host}:0', and get addresses that they can use`, async () => {
      await using broker = await Broker.start({ settings: { listeners: `PLAINTEXT://${host}:0` } });
      expect(broker.bootstrapServers).to.match(/^localhost:\d+$/);
      const { port } = address(broker.bootstrapServers);
      for (const [local, printed] of LOOPBACK) {
        await withClient(local, port, async (client) => {
          const { brokers } = await client.call('metadata', { topics: [] }, 12, 'c');
          expect(brokers[0]).to.include({ host: local, port });
          const cluster = await client.call('describeCluster', { includeClusterAuthorizedOperations: false }, 0, 'c');
          expect(cluster.brokers[0]).to.include({ host: local, port });
          let { coordinators } = await client.call('findCoordinator', { coordinatorKeys: [local] }, 4, 'c');
          while (coordinators[0]?.errorCode !== 0)
            ({ coordinators } = await client.call('findCoordinator', { coordinatorKeys: [local] }, 4, 'c'));
          expect(coordinators[0]).to.include({ host: local, port });
          expect(await hostOfMember(client, local)).to.equal(printed);
        });
      }
    });
  }

  it('can reach Broker.start only on 127.0.0.1 by default', async () => {
    await using broker = await Broker.start({ port: 0 });
    expect(broker.bootstrapServers).to.match(/^127\.0\.0\.1:\d+$/);
  });
});
