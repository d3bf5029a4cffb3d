/** Damages a data directory, and follows the remedy in the node's message. */
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { getErrorMessage } from '../../../src/basics/thrown.ts';
import { runKafkaStorage } from '../../../src/cli/kafka-storage/kafka-storage.ts';
import { found, type Layout, VotingCluster } from '../../support/voting-cluster.ts';

const SINGLE: Layout = { roles: { 1: 'broker,controller' }, variables: () => ({}) };
const WITH_BROKER: Layout = { roles: { 1: 'broker,controller', 2: 'broker' } };
const VOTER_DIRECTORY = 'b25lb25lb25lb25lb25lMQ';

describe('The remedy', () => {
  let cluster: VotingCluster;
  afterEach(() => cluster.end());

  const refusal = () => cluster.start(1).then(() => expect.fail('the node has started'), getErrorMessage);
  const metaFile = () => `${cluster.dataDir(1)}/meta.properties`;

  /** Node 1 stops last. Returns the cluster id. */
  async function writeAndStop(layout: Layout): Promise<string> {
    cluster = await VotingCluster.of(layout);
    await cluster.start(...cluster.ids);
    await cluster.createTopic('orders', 1, cluster.ids.length);
    await cluster.produce('orders', 0, 'a');
    const clusterId = cluster.running.get(1)?.clusterId ?? '';
    for (const id of cluster.ids.toReversed()) await cluster.stop(id);
    return clusterId;
  }

  async function runCommandIn(message: string, values: Readonly<Record<string, string>>): Promise<void> {
    const file = `${cluster.folder}/server.properties`;
    writeFileSync(file, `node.id=1\nlog.dirs=${cluster.dataDir(1)}\n`);
    const [, command = ''] = /`blumfeld kafka-storage (.+?)`/.exec(message) ?? expect.fail(`no command in: ${message}`);
    expect(await runKafkaStorage(command.split(' ').map((word) => (word === 'FILE' ? file : (values[word] ?? word))))).to.equal(
      0,
    );
  }

  const dynamic: Layout = {
    ...SINGLE,
    variables: () => ({ KAFKA_INITIAL_CONTROLLERS: `1@${cluster.controllerAddress(1)}:${VOTER_DIRECTORY}` }),
  };
  for (const [name, layout] of Object.entries({
    'a single broker': SINGLE,
    'a voter': dynamic,
    'the last leader': WITH_BROKER,
  })) {
    for (const damage of ['deleted', 'emptied']) {
      it(`for the ${damage} meta.properties of ${name} brings the records back`, async () => {
        const CLUSTER_ID = await writeAndStop(layout);
        const directoryId = () => /directory\.id=.+/.exec(readFileSync(metaFile(), 'utf8'))?.[0];
        const before = directoryId();
        if (damage === 'deleted') rmSync(metaFile());
        else writeFileSync(metaFile(), '');
        const message = await refusal();
        if (message.includes('remove it')) rmSync(metaFile());
        await runCommandIn(message, { CLUSTER_ID });
        expect(directoryId()).to.equal(before);
        await cluster.start(...cluster.ids);
        expect(await cluster.values('orders', 0)).to.deep.equal(['a']);
      });
    }
  }

  it("for a directory id other than the voter's brings the records back", async () => {
    await writeAndStop(dynamic);
    const text = readFileSync(metaFile(), 'utf8');
    writeFileSync(metaFile(), text.replace(VOTER_DIRECTORY, 'dHdvdHdvdHdvdHdvdHdvMg'));
    const [, id = ''] = /directory (\S+): put that id/.exec(await refusal()) ?? [];
    writeFileSync(metaFile(), text.replace(VOTER_DIRECTORY, id));
    await cluster.start(1);
    expect(await cluster.values('orders', 0)).to.deep.equal(['a']);
  });

  it('for a damaged quorum-state brings the records back', async () => {
    await writeAndStop(SINGLE);
    const path = `${cluster.dataDir(1)}/__cluster_metadata-0/quorum-state`;
    writeFileSync(path, 'damaged');
    expect(await refusal())
      .to.include(path)
      .and.include('Remove the file');
    rmSync(path);
    await cluster.start(1);
    expect(await cluster.values('orders', 0)).to.deep.equal(['a']);
  });

  it("for a single broker without a partition's folder brings the records back", async () => {
    await writeAndStop(SINGLE);
    const folder = `${cluster.dataDir(1)}/orders-0`;
    renameSync(folder, `${cluster.folder}/aside`);
    await cluster.start(1);
    expect(cluster.warnings.join()).to.include('lacks the log of orders-0').and.include('replace the new folder');
    expect(await cluster.values('orders', 0)).to.deep.equal([]);
    await cluster.stop(1);
    rmSync(folder, { recursive: true });
    renameSync(`${cluster.folder}/aside`, folder);
    await cluster.start(1);
    expect(await cluster.values('orders', 0)).to.deep.equal(['a']);
  });

  it('is not needed if the only voter lacks a folder that another broker has', async () => {
    await writeAndStop(WITH_BROKER);
    rmSync(`${cluster.dataDir(1)}/orders-0`, { recursive: true });
    for (const id of cluster.ids) await cluster.start(id);
    expect(await cluster.values('orders', 0)).to.deep.equal(['a']);
  });

  it('is not named for a deleted topic that the checkpoints list after a crash', async () => {
    await writeAndStop(SINGLE);
    await cluster.start(1);
    await cluster.ask('broker', 1, 'deleteTopics', { topicNames: ['orders'], timeoutMs: 30_000 }, 5);
    await cluster.kill(1);
    await cluster.start(1);
    expect(cluster.warnings.join()).not.to.include('lacks the log');
  });

  it('is not named for a replica that has moved to another directory before a crash', async () => {
    await writeAndStop(SINGLE);
    const paths = `${cluster.dataDir(1)},${cluster.dataDir(2)}`;
    cluster.dataDir = () => paths;
    await cluster.start(1);
    const { partitions, logDirectories } = cluster.running.get(1)?.services ?? expect.fail('node 1 does not run');
    const other = logDirectories.find((one) => one.get('orders', 0) === undefined) ?? expect.fail('no second directory');
    await partitions.alterLogDir('orders', 0, other.path);
    await found(() => other.get('orders', 0));
    await cluster.kill(1);
    await cluster.start(1);
    expect(cluster.warnings.join()).not.to.include('lacks the log');
    expect(await cluster.values('orders', 0)).to.deep.equal(['a']);
  });

  it('for a controller that has started without initial controllers founds the cluster', async () => {
    const CLUSTER_ID = 'dHdvdHdvdHdvdHdvdHdvMg';
    const servers = () => cluster.ids.map((id) => cluster.controllerAddress(id)).join();
    cluster = await VotingCluster.of({
      roles: { 1: 'broker,controller', 2: 'controller' },
      variables: () => ({ CLUSTER_ID, KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: servers() }),
    });
    const starting = cluster.start(1);
    const message = await found(() => cluster.warnings.find((line) => line.includes('--initial-controllers')));
    await cluster.kill(1);
    await starting;
    if (message.includes('empty their data directories')) rmSync(cluster.dataDir(1), { recursive: true });
    await runCommandIn(message, { CLUSTER_ID, VOTERS: `1@${cluster.controllerAddress(1)}:${VOTER_DIRECTORY}` });
    await cluster.start(1);
    expect(await cluster.createTopic('orders', 1, 1)).to.equal(0);
  });
});
