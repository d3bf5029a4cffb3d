/** All brokers of a cluster stop, and some or all come back without the log of a partition. */
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { directoryOf } from '../../../src/wire/directory-id.ts';
import { found, VotingCluster } from '../../support/voting-cluster.ts';

const ROLES = { 1: 'broker', 2: 'broker', 3: 'broker', 100: 'controller' };
const VALUES = ['a', 'b', 'c'];

describe('A cluster in which replicas have lost their logs', () => {
  let cluster: VotingCluster;
  let replicas: readonly number[];

  const image = () => cluster.running.get(100)?.services.image ?? expect.fail('the controller does not run');
  const partition = () => image().partition('orders', 0) ?? expect.fail('no partition orders-0');
  const endOffsetAt = (id: number) => cluster.running.get(id)?.services.partitions.find('orders', 0)?.log.logEndOffset;
  const logged = (id: number, text: string) =>
    found(() => cluster.warnings.find((line) => line.startsWith(`${id}: `) && line.includes(text)));

  beforeEach(async () => {
    cluster = await VotingCluster.of({ roles: ROLES });
    await cluster.start(...cluster.ids);
    await cluster.createTopic('orders', 1, 3);
    replicas = partition().replicas;
    for (const value of VALUES) await cluster.produce('orders', 0, value);
    await found(() => replicas.every((id) => endOffsetAt(id) === VALUES.length));
  });
  afterEach(() => cluster.end());

  const folderAt = (id: number) => `${cluster.dataDir(id)}/orders-0`;
  const remove = (path: string) => rmSync(path, { recursive: true });

  /** The first replica is the last leader. After clean stops, the second one is eligible too. */
  async function endAll(how: 'stop' | 'kill'): Promise<void> {
    for (const id of replicas.toReversed()) {
      await cluster.running.get(id)?.services.logDirectories[0]?.checkpoint();
      await cluster[how](id);
      await found(() => image().brokers.get(id)?.fenced);
    }
  }

  async function expectEverywhere(values: readonly string[]): Promise<void> {
    const isWhole = (id: number) =>
      partition().isr.includes(id) && image().brokers.get(id)?.logDirs.includes(directoryOf(partition(), id));
    await found(() => replicas.every(isWhole));
    expect(await cluster.values('orders', 0)).to.deep.equal(values);
    expect(replicas.map(endOffsetAt)).to.deep.equal(replicas.map(() => values.length));
  }

  for (const lost of ['directory', 'folder']) {
    it(`starts the partition empty, with a warning, if no replica has kept its ${lost}`, async () => {
      await endAll('stop');
      for (const id of replicas) remove(lost === 'folder' ? folderAt(id) : cluster.dataDir(id));
      await cluster.start(...replicas);
      expect(await logged(100, 'no replica has kept')).to.include('orders-0');
      expect(await cluster.produce('orders', 0, 'new')).to.equal(0);
      await found(() => replicas.every((id) => endOffsetAt(id) === 1));
      await expectEverywhere(['new']);
    });
  }

  for (const lost of ['folder', 'files']) {
    it(`keeps the records if the last leader lacks the partition's ${lost} after a clean stop`, async () => {
      const [last = -1, ...others] = replicas;
      await endAll('stop');
      remove(folderAt(last));
      if (lost === 'files') mkdirSync(folderAt(last));
      await cluster.start(last);
      // The empty log of the first start must not count as intact.
      await cluster.stop(last);
      await cluster.start(last);
      await cluster.start(...others);
      await expectEverywhere(VALUES);
      await logged(last, 'lacks the log of orders-0');
    });
  }

  it("keeps the records if the last leader has only a deleted topic's folder, in another directory", async () => {
    const [last = -1, ...others] = replicas;
    const second = `${cluster.folder}/second`;
    const folder = folderAt(last);
    const dataDir = cluster.dataDir.bind(cluster);
    cluster.dataDir = (id) => (id === last ? `${dataDir(id)},${second}` : dataDir(id));
    await endAll('stop');
    // This start formats the second directory.
    await cluster.start(last);
    await cluster.stop(last);
    renameSync(folder, `${second}/orders-0`);
    writeFileSync(`${second}/orders-0/partition.metadata`, 'version: 0\ntopic_id: dHdvdHdvdHdvdHdvdHdvMg');

    await cluster.start(last);
    expect(cluster.warnings.join()).to.include('lacks the log of orders-0');
    await cluster.start(...others);
    await expectEverywhere(VALUES);
  });

  it('waits for the election of the third replica if both eligible replicas lack the folder', async () => {
    await endAll('stop');
    for (const id of replicas.slice(0, 2)) remove(folderAt(id));
    await cluster.start(...replicas);
    expect(partition().leader).to.equal(-1);
    await logged(100, 'kafka-leader-election');
    await cluster.ask('broker', 1, 'electLeaders', { electionType: 1, topicPartitions: null, timeoutMs: 30_000 }, 2);
    await expectEverywhere(VALUES);
  });

  it('waits if the last leader lacks the folder after a crash, and elects it once the folder is back', async () => {
    const [last = -1] = replicas;
    await endAll('kill');
    renameSync(folderAt(last), `${cluster.folder}/aside`);
    await cluster.start(...replicas);
    expect(partition().leader).to.equal(-1);
    await cluster.stop(last);
    remove(folderAt(last));
    renameSync(`${cluster.folder}/aside`, folderAt(last));
    await cluster.start(last);
    await expectEverywhere(VALUES);
  });
});
