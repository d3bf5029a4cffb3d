/** Whole brokers with clients that connect over IPv4 and IPv6. */
import { networkInterfaces } from 'node:os';
import { expect } from 'chai';
import { freePort } from '../../compat/free-port.ts';
import { Broker } from '../../src/library/broker.ts';
import { createLogger } from '../../src/server/logger.ts';
import { NodeClock } from '../../src/world/node/node-clock.ts';
import { NodeNetwork } from '../../src/world/node/node-network.ts';
import { address, PlainClient } from '../support/plain-client.ts';
import { needs } from '../support/skips.ts';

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

  it('get the address 127.0.0.1 from Broker.start by default', async () => {
    await using broker = await Broker.start({ port: 0 });
    expect(broker.bootstrapServers).to.match(/^127\.0\.0\.1:\d+$/);
  });
});

describe('The default listener of Broker.start', () => {
  const occupyIpv6 = (port: number) => new NodeNetwork().listen('::1', port, (connection) => connection.destroy());
  const askForBroker = (host: string, port: number) =>
    withClient(host, port, async (client) => (await client.call('metadata', { topics: [] }, 12, 'c')).brokers[0]);

  async function expectFreeOnIpv6(port: number): Promise<void> {
    const socket = await occupyIpv6(port);
    await socket.close();
    expect(socket).to.include({ host: '::1', port });
  }

  before(function () {
    needs(this, 'IPv6 on loopback', LOOPBACK.length >= 2);
  });

  for (const kind of ['fixed', 'free']) {
    it(`has its ${kind} port on ::1 until it stops, and advertises 127.0.0.1`, async () => {
      await using broker = await Broker.start({ port: kind === 'fixed' ? await freePort() : 0 });
      const { port } = address(broker.bootstrapServers);
      expect(await askForBroker('::1', port)).to.include({ host: '127.0.0.1', port });

      await broker.restart();
      expect(await askForBroker('::1', port)).to.include({ host: '127.0.0.1', port });

      await broker.stop();
      await expectFreeOnIpv6(port);
    });
  }

  it('applies the rules for 127.0.0.1 to a client on ::1', async () => {
    const settings = { 'max.connections.per.ip': 0, 'max.connections.per.ip.overrides': '127.0.0.1:10' };
    await using broker = await Broker.start({ port: 0, settings });
    const { port } = address(broker.bootstrapServers);
    expect(await askForBroker('::1', port)).to.include({ port });
  });

  it('warns if another program has the port on ::1, and takes it at a restart once it is free', async () => {
    const port = await freePort();
    const otherProgram = await occupyIpv6(port);
    const lines: string[] = [];
    const log = createLogger(new NodeClock(), (line) => void lines.push(line));

    await using broker = await Broker.start({ port, log }).finally(() => void otherProgram.close());
    expect(await askForBroker('127.0.0.1', port)).to.include({ port });

    await broker.restart();
    expect(await askForBroker('::1', port)).to.include({ port });
    expect(lines.filter((line) => line.includes(`Port ${port} is in use by another process on ::1`))).to.have.length(1);
  });

  it('yields to listeners with 127.0.0.1, which leave ::1 alone', async () => {
    const port = await freePort();
    await using _broker = await Broker.start({ settings: { listeners: `PLAINTEXT://127.0.0.1:${port}` } });
    await expectFreeOnIpv6(port);
  });
});
