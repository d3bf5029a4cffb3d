/** All nodes of a cluster stop, and one of them comes back with an empty disk. */
import { rmSync } from 'node:fs';
import { expect } from 'chai';
import { directoryOf } from '../../../src/wire/directory-id.ts';
import { runClient } from '../../support/client-command.ts';
import { COMBINED, found, VotingCluster } from '../../support/voting-cluster.ts';

const ROLES = { 1: 'broker', 2: 'broker', 3: 'broker', 100: 'controller' };
const VALUES = ['a', 'b', 'c'];

describe('A cluster in which a broker has lost its disk', () => {
  let cluster: VotingCluster;
  let replicas: readonly number[];

  const image = () => cluster.running.get(100)?.services.image ?? expect.fail('the controller does not run');
  const partition = () => image().partition('orders', 0) ?? expect.fail('no partition orders-0');
  const endOffsetAt = (id: number) => cluster.running.get(id)?.services.partitions.find('orders', 0)?.log.logEndOffset;
  const servers = () => replicas.map((id) => `127.0.0.1:${cluster.port('broker', id)}`).join();
  const logged = (id: number, text: string) =>
    found(() => cluster.warnings.find((line) => line.startsWith(`${id}: `) && line.includes(text)));

  /** The first replica dies last, so it is the last known leader, and the first choice of an unclean election. */
  async function killAllAndEmptyLeader(): Promise<number> {
    for (const id of replicas.toReversed()) {
      await cluster.kill(id);
      await found(() => image().brokers.get(id)?.fenced);
    }
    const [last = -1] = partition().lastKnownElr;
    rmSync(cluster.dataDir(last), { recursive: true });
    return last;
  }

  beforeEach(async () => {
    cluster = await VotingCluster.of({ roles: ROLES });
    await cluster.start(...cluster.ids);
    await cluster.createTopic('orders', 1, 3);
    replicas = partition().replicas;
    for (const value of VALUES) await cluster.produce('orders', 0, value);
    await found(() => replicas.every((id) => endOffsetAt(id) === VALUES.length));
  });
  afterEach(() => cluster.end());

  it('waits, says why, and keeps all records after the election that it names', async () => {
    const empty = await killAllAndEmptyLeader();
    await cluster.start(empty);
    await cluster.kill(100);
    await cluster.start(...cluster.ids.filter((id) => id !== empty));
    expect(partition().leader).to.equal(-1);
    await cluster.everywhere(({ brokers }) => [...brokers.values()].every(({ fenced }) => !fenced));

    const reason = `roker ${empty} has lost the log directory of orders-0`;
    for (const id of [empty, 100]) expect(await logged(id, 'kafka-leader-election')).to.include(reason);
    const explained = await runClient(servers(), ['explain', 'topic', 'orders']);
    expect(explained.stdout.toString()).to.include(reason).and.include('kafka-leader-election');
    const { stderr } = await runClient(servers(), ['topic', 'describe', 'orders']);
    expect(stderr).to.include(reason);
    const [, command = ''] = /`blumfeld (kafka-.+?)`/.exec(stderr) ?? [];
    expect((await runClient(servers(), command.split(' '))).code).to.equal(0);

    expect(await cluster.values('orders', 0)).to.deep.equal(VALUES);
    await logged(100, 'leads orders-0 after an unclean election');
    await found(() => image().brokers.get(empty)?.logDirs.includes(directoryOf(partition(), empty)));
    expect(partition().isr).to.include(empty);
    expect(endOffsetAt(empty)).to.equal(VALUES.length);
  });

  it('names the shorter replica before an unclean election, and the committed records that it removes', async () => {
    const [, behind = -1, ahead = -1] = replicas;
    await cluster.stop(behind);
    await cluster.produce('orders', 0, 'd');
    await found(() => cluster.running.get(ahead)?.services.partitions.find('orders', 0)?.highWatermark === 4);
    await cluster.running.get(ahead)?.services.logDirectories[0]?.checkpoint();
    await cluster.kill(ahead);
    const empty = await killAllAndEmptyLeader();
    await cluster.start(empty, behind);
    await cluster.everywhere(({ brokers }) => [empty, behind].every((id) => brokers.get(id)?.fenced === false));
    const { stderr } = await runClient(servers(), ['topic', 'describe', 'orders']);
    expect(stderr).to.include(`Start broker ${ahead}`);
    await cluster.start(ahead);
    await cluster.everywhere(({ brokers }) => brokers.get(ahead)?.fenced === false);
    const compared = await runClient(servers(), ['topic', 'describe', 'orders']);
    expect(compared.stderr).to.include(`First stop broker ${behind} until the election is over`);
    const election = { electionType: 1, topicPartitions: null, timeoutMs: 30_000 };
    await cluster.ask('broker', behind, 'electLeaders', election, 2);
    expect(await logged(ahead, 'orders-0 is truncated'))
      .to.include('from offset 4 to 3')
      .and.include('below offset 4 were committed');
  });
});

describe('Two of three voters that have lost their disks, and are given no cluster id', () => {
  let cluster: VotingCluster;
  afterEach(() => cluster.end());

  it('found a new cluster without the third, whose remedy brings the records back', async () => {
    // The empty voters wait half of this time for an answer.
    const variables = () => ({ ...cluster.staticVoters(), KAFKA_CONTROLLER_QUORUM_ELECTION_TIMEOUT_MS: '6000' });
    const loseTwo = async (): Promise<void> => {
      await Promise.all(cluster.ids.map((id) => cluster.kill(id)));
      for (const id of [1, 2]) rmSync(cluster.dataDir(id), { recursive: true });
    };
    const warning = (text: string) => found(() => cluster.warnings.find((line) => line.startsWith('3: ') && line.includes(text)));
    cluster = await VotingCluster.of({ roles: COMBINED, variables });
    await cluster.start(...cluster.ids);
    await cluster.createTopic('orders', 1, 3);
    for (const value of VALUES) await cluster.produce('orders', 0, value);
    await found(() => cluster.running.get(3)?.services.partitions.find('orders', 0)?.log.writtenOffset === VALUES.length);
    await loseTwo();
    await cluster.start(1, 2);
    const late = cluster.start(3);
    expect(await warning('INCONSISTENT_CLUSTER_ID')).to.include('move the data directories of the other controllers away');
    await loseTwo();
    await late;
    await Promise.all([cluster.start(3), warning('waiting for a majority').then(() => cluster.start(1, 2))]);
    await cluster.ask('broker', 3, 'electLeaders', { electionType: 1, topicPartitions: null, timeoutMs: 30_000 }, 2);
    expect(await cluster.values('orders', 0)).to.deep.equal(VALUES);
  });
});

describe('A node that formats its empty disk with the id of the lost directory', () => {
  const DIRECTORIES = ['b25lb25lb25lb25lb25lMQ', 'dHdvdHdvdHdvdHdvdHdvMg', 'dGhyZWV0aHJlZXRocmVlMw'];
  let cluster: VotingCluster;
  afterEach(() => cluster.end());

  it('is not elected with its empty log', async () => {
    const variables = () => ({
      KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: cluster.ids.map((id) => cluster.controllerAddress(id)).join(),
      KAFKA_INITIAL_CONTROLLERS: DIRECTORIES.map((uuid, i) => `${i + 1}@${cluster.controllerAddress(i + 1)}:${uuid}`).join(),
    });
    cluster = await VotingCluster.of({
      roles: { 1: 'broker,controller', 2: 'controller', 3: 'controller', 4: 'broker' },
      variables,
    });
    await cluster.start(...cluster.ids);
    await cluster.createTopic('orders', 1, 2);
    for (const value of VALUES) await cluster.produce('orders', 0, value);
    await cluster.kill(4);
    await cluster.everywhere((image) => image.partition('orders', 0)?.isr.join() === '1');
    await cluster.kill(1);
    rmSync(cluster.dataDir(1), { recursive: true });
    await cluster.start(1);
    expect(cluster.running.get(1)?.services.image.partition('orders', 0)?.leader).to.equal(-1);
    await cluster.start(4);
    await cluster.ask('broker', 4, 'electLeaders', { electionType: 1, topicPartitions: null, timeoutMs: 30_000 }, 2);
    expect(await cluster.values('orders', 0)).to.deep.equal(VALUES);
    await cluster.everywhere((image) => image.partition('orders', 0)?.directories.includes(DIRECTORIES[0] ?? '') === true);
  });
});
