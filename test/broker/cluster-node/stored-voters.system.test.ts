/**
 * Clusters that the release 98233ab ran with three listed voters, without CLUSTER_ID. Only the first voter was a controller.
 *
 * In `combined`, the voters are listed as 1, 2, 3. Node 1 created the topic `late` after the others had stopped, so their copies
 * of the metadata log lack it. In `dedicated`, they are listed as 3, 1, 2, the controllers 1 and 2 have no data, and node 4 is
 * the broker.
 *
 * `apache` has the same topics, from three combined nodes of Apache Kafka 4.4.0. Node 3 stopped before `late` was created, and
 * the others were killed.
 */
import { execFileSync } from 'node:child_process';
import { expect } from 'chai';
import { freePort } from '../../../compat/free-port.ts';
import { Broker } from '../../../src/library/broker.ts';
import { readMetaProperties } from '../../../src/log/directories/meta-properties.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { NodeFiles } from '../../../src/world/node/node-files.ts';
import { COMBINED, found, VotingCluster } from '../../support/voting-cluster.ts';

const RELEASED = {
  apache: { roles: COMBINED, listed: [1, 2, 3] },
  combined: { roles: COMBINED, listed: [1, 2, 3] },
  dedicated: { roles: { 1: 'controller', 2: 'controller', 3: 'controller', 4: 'broker' }, listed: [3, 1, 2] },
};

describe('The stored data of three listed voters', () => {
  let cluster: VotingCluster;
  afterEach(() => cluster.end());

  /** Returns the cluster id. */
  async function unpack(kind: keyof typeof RELEASED, clusterId?: () => string): Promise<string> {
    const { roles, listed } = RELEASED[kind];
    // The stored records are older than the default retention.
    const variables = () => ({ ...cluster.staticVoters(listed), CLUSTER_ID: clusterId?.() ?? '', KAFKA_LOG_RETENTION_MS: '-1' });
    cluster = await VotingCluster.of({ roles, variables });
    const archive = `test/fixtures/voters-${kind === 'apache' ? 'apache-kafka' : '98233ab'}.tar.gz`;
    execFileSync('tar', ['xzf', archive, '-C', cluster.folder, '--strip-components=1', kind]);
    return readMetaProperties(new NodeFiles(), cluster.dataDir(listed[0] ?? 0))?.clusterId ?? '';
  }

  async function expectEverything(clusterId: string, firstListed: number): Promise<void> {
    expect([...cluster.running.values()].map((node) => node.clusterId)).to.deep.equal(cluster.ids.map(() => clusterId));
    await cluster.everywhere(({ topicsByName }) => topicsByName.has('late'));
    expect(await cluster.values('late', 0)).to.deep.equal(['last word']);
    for (const index of [0, 1, 2])
      expect(await cluster.values('orders', index)).to.deep.equal([`order ${index}`, `order ${index + 3}`]);
    await cluster.kill(firstListed);
    expect(await cluster.createTopic('afterwards', 1, 1)).to.equal(ErrorCode.NONE);
    expect(cluster.warnings.filter((line) => /fatal|stray/.test(line))).to.deep.equal([]);
  }

  it('opens as Apache Kafka has left it, also without the first node', async () => {
    const clusterId = await unpack('apache');
    await cluster.start(2, 3);
    await cluster.everywhere(({ topicsByName }) => topicsByName.has('late'));
    await cluster.start(1);
    await expectEverything(clusterId, 1);
  });

  it('keeps its only voter if the log names it, even with an outdated address, and says so', async () => {
    cluster = await VotingCluster.of({ roles: { ...COMBINED, 4: 'broker' } });
    const settings = { listeners: `PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:${await freePort()}` };
    await (await Broker.start({ dataDir: cluster.dataDir(1), settings, topics: { orders: 1 } })).stop();
    await cluster.start(...cluster.ids);
    await cluster.stop(2);
    await cluster.stop(4);
    await cluster.start(2, 4);
    expect(await cluster.createTopic('afterwards', 1, 4)).to.equal(ErrorCode.NONE);
    await cluster.everywhere(({ topicsByName }) => topicsByName.has('orders') && topicsByName.has('afterwards'));
    const warned = cluster.warnings.filter((line) => line.includes('the metadata log names the voters (1), so the other nodes'));
    expect(warned.map((line) => line[0])).to.have.members(['1', '2', '2', '3']);
  });

  const isWaiting = (id: number, first: number): boolean =>
    cluster.warnings.some((line) => new RegExp(`^${id}: .*wait.* ${first}@`).test(line));

  for (const kind of ['combined', 'dedicated'] as const) {
    const [first = 0, second = 0, third = 0] = RELEASED[kind].listed;
    const brokers = kind === 'dedicated' ? [4] : [];

    it(`keeps everything if all ${kind} nodes are upgraded at once`, async () => {
      const clusterId = await unpack(kind);
      await cluster.start(...cluster.ids);
      await expectEverything(clusterId, first);
    });

    it(`keeps everything if the first of the ${kind} nodes is upgraded first`, async () => {
      const clusterId = await unpack(kind);
      await cluster.start(first, third, ...brokers);
      await cluster.start(second);
      await expectEverything(clusterId, first);
    });

    for (const isGiven of kind === 'dedicated' ? [false, true] : [false]) {
      it(`elects no leader until the first of the ${kind} nodes runs${isGiven ? ', with CLUSTER_ID' : ''}`, async () => {
        const clusterId: string = await unpack(kind, () => (isGiven ? clusterId : ''));
        const others = cluster.start(second, third);
        await found(() => cluster.running.size > 0 || (isWaiting(second, first) && isWaiting(third, first)));
        expect([...cluster.running.keys()]).to.deep.equal([]);
        await Promise.all([others, cluster.start(first, ...brokers)]);
        await expectEverything(clusterId, first);
      });
    }
  }
});
