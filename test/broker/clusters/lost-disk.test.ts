/** All nodes of a cluster stop, and one of them comes back with an empty disk. */
import { rmSync } from 'node:fs';
import { expect } from 'chai';
import { directoryOf } from '../../../src/wire/directory-id.ts';
import { runClient } from '../../support/client-command.ts';
import { found, VotingCluster } from '../../support/voting-cluster.ts';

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
    const [, command = ''] = /`blumfeld (.+?)`/.exec(stderr) ?? [];
    expect((await runClient(servers(), command.split(' '))).code).to.equal(0);

    expect(await cluster.values('orders', 0)).to.deep.equal(VALUES);
    await logged(100, 'leads orders-0 after an unclean election');
    await found(() => image().brokers.get(empty)?.logDirs.includes(directoryOf(partition(), empty)));
    expect(partition().isr).to.include(empty);
    expect(endOffsetAt(empty)).to.equal(VALUES.length);
  });

  it('warns of the committed records that an unclean election removes', async () => {
    const [, ahead = -1, behind = -1] = replicas;
    await cluster.stop(behind);
    await cluster.produce('orders', 0, 'd');
    await found(() => cluster.running.get(ahead)?.services.partitions.find('orders', 0)?.highWatermark === 4);
    await cluster.stop(ahead);
    const empty = await killAllAndEmptyLeader();
    await cluster.start(empty, behind);
    const { stderr } = await runClient(servers(), ['topic', 'describe', 'orders']);
    expect(stderr).to.include(`Start broker ${ahead}`);
    const election = { electionType: 1, topicPartitions: null, timeoutMs: 30_000 };
    await cluster.ask('broker', behind, 'electLeaders', election, 2);
    await cluster.start(ahead);
    expect(await logged(ahead, 'orders-0 is truncated'))
      .to.include('from offset 4 to 3')
      .and.include('below offset 4 were committed');
  });
});
