/** Quorums whose voters are named in the metadata log (kraft.version 1). */
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { runCommand } from '../../support/child-broker.ts';
import { COMBINED, found, type Variables, VotingCluster } from '../../support/voting-cluster.ts';

const DIRECTORIES = ['b25lb25lb25lb25lb25lMQ', 'dHdvdHdvdHdvdHdvdHdvMg', 'dGhyZWV0aHJlZXRocmVlMw'];
const METADATA_LOG = { topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] };

describe('A dynamic quorum', () => {
  let cluster: VotingCluster;
  afterEach(() => cluster.end());

  const servers = (...ids: number[]): Variables => ({
    KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: ids.map((id) => cluster.controllerAddress(id)).join(),
  });
  const initial = (): string => DIRECTORIES.map((uuid, i) => `${i + 1}@${cluster.controllerAddress(i + 1)}:${uuid}`).join();
  const withoutHosts = (id: number): string =>
    `PLAINTEXT://:${cluster.port('broker', id)},CONTROLLER://:${cluster.port('controller', id)}`;
  const described = async (id: number) =>
    (await cluster.ask('broker', id, 'describeQuorum', METADATA_LOG, 2)).topics[0]?.partitions[0];

  for (const [vendor, variables] of [
    ['Apache Kafka', () => ({ STORAGE_FORMAT_ARGS: `--initial-controllers ${initial()}`, CLUSTER_ID: 'one' })],
    ['Bitnami', (id: number) => ({ KAFKA_INITIAL_CONTROLLERS: initial(), KAFKA_LISTENERS: withoutHosts(id) })],
  ] as const) {
    it(`starts with the variables of the image of ${vendor}, and survives its leader`, async () => {
      cluster = await VotingCluster.of({ roles: COMBINED, variables: (id) => ({ ...servers(1, 2, 3), ...variables(id) }) });
      await cluster.start(1, 2, 3);
      const voters = (await described(1))?.currentVoters.map(({ replicaDirectoryId }) => replicaDirectoryId);
      expect(voters).to.have.members(DIRECTORIES);
      const former = await cluster.leader();
      await cluster.kill(former);
      expect(await cluster.createTopic('orders', 1, 1)).to.equal(ErrorCode.NONE);
      await cluster.start(former);
      expect(cluster.running.get(former)?.services.controller.kraftVersion).to.equal(1);
      await cluster.everywhere(({ topicsByName, controllers }) => topicsByName.has('orders') && controllers.size === 3);
      const { controller, image } = cluster.running.get(former)?.services ?? expect.fail('the node does not run');
      const hosts = [...controller.voters(), ...image.controllers.values()].map(({ endpoints }) => endpoints[0]?.host);
      expect([...new Set(hosts)]).to.deep.equal(['127.0.0.1']);
    });
  }

  it('starts from formatted directories, has an observing controller, and refuses to change its voters', async () => {
    cluster = await VotingCluster.of({ roles: { ...COMBINED, 4: 'controller' }, variables: () => servers(1) });
    const formats = cluster.ids.map(async (id) => {
      const config = join(cluster.folder, `${id}.properties`);
      const address = cluster.controllerAddress(1);
      writeFileSync(config, `node.id=${id}\nlog.dirs=${cluster.dataDir(id)}\ncontroller.quorum.bootstrap.servers=${address}\n`);
      const how = id === 4 ? ['--no-initial-controllers'] : ['--initial-controllers', initial()];
      return (await runCommand(['kafka-storage', 'format', '-t', 'one', '-c', config, ...how]).ended).stdout;
    });
    expect((await Promise.all(formats)).map((line) => line.split(' directory ')[0])).to.deep.equal([
      ...DIRECTORIES.map(() => 'Formatting dynamic metadata voter'),
      'Formatting metadata',
    ]);
    await cluster.start(1, 2, 3, 4);
    const observer = await found(async () => (await described(2))?.observers[0]);
    expect(observer.replicaId).to.equal(4);
    await cluster.everywhere(({ controllers }) => controllers.size === 4);

    const listeners = [{ name: 'CONTROLLER', host: '127.0.0.1', port: cluster.port('controller', 4) }];
    const added = { clusterId: 'one', timeoutMs: 1000, voterId: 4, voterDirectoryId: observer.replicaDirectoryId, listeners };
    const removed = { clusterId: 'one', voterId: 3, voterDirectoryId: DIRECTORIES[2] ?? '' };
    for (const { errorCode, errorMessage } of [
      await cluster.ask('broker', 1, 'addRaftVoter', added, 1),
      await cluster.ask('broker', 2, 'removeRaftVoter', removed, 0),
    ]) {
      expect(errorCode).to.equal(ErrorCode.UNSUPPORTED_VERSION);
      expect(errorMessage).to.match(/the leader of the quorum, node \d, runs Blumfeld, which does not add or remove voters/);
    }
  });

  for (const way of ['kafka-storage', 'STORAGE_FORMAT_ARGS']) {
    it(`is led by the node that ${way} has formatted with --standalone, although three bootstrap servers are listed`, async () => {
      const formatting = (id: number): Variables => {
        if (id > 1) return { STORAGE_FORMAT_ARGS: '--no-initial-controllers' };
        return way === 'kafka-storage' ? {} : { STORAGE_FORMAT_ARGS: '--standalone' };
      };
      cluster = await VotingCluster.of({ roles: COMBINED, variables: (id) => ({ ...servers(1, 2, 3), ...formatting(id) }) });
      if (way === 'kafka-storage') {
        const config = join(cluster.folder, '1.properties');
        const addresses = cluster.ids.map((id) => cluster.controllerAddress(id));
        const listeners = `PLAINTEXT://127.0.0.1:${cluster.port('broker', 1)},CONTROLLER://${addresses[0]}`;
        const settings = `log.dirs=${cluster.dataDir(1)}\nlisteners=${listeners}\ncontroller.quorum.bootstrap.servers=${addresses.join()}`;
        writeFileSync(config, settings);
        const { stdout } = await runCommand(['kafka-storage', 'format', '-t', 'one', '-c', config, '--standalone']).ended;
        expect(stdout).to.contain('Formatting dynamic metadata voter directory');
      }
      await cluster.start(1);
      await cluster.start(2, 3);
      const [voter, ...others] = cluster.running.get(3)?.services.controller.voters() ?? [];
      expect([voter?.voterId, voter?.endpoints[0]?.port, others]).to.deep.equal([1, cluster.port('controller', 1), []]);
      expect(await cluster.createTopic('orders', 1, 3)).to.equal(ErrorCode.NONE);
      expect(await cluster.produce('orders', 0, 'a')).to.equal(0);
    });
  }

  it('starts from the directories of export-quorum', async () => {
    const roles = { 1: 'broker', 2: 'controller', 3: 'controller', 4: 'controller' };
    cluster = await VotingCluster.of({ roles, variables: () => servers(2, 3, 4) });
    await (await Broker.start({ port: 0, dataDir: cluster.dataDir(1), topics: { orders: 1 } })).stop();
    const controllers = cluster.staticVoters()['KAFKA_CONTROLLER_QUORUM_VOTERS'] ?? '';
    await runCommand(['export-quorum', cluster.dataDir(1), '--controllers', controllers, '--to', cluster.folder]).ended;
    for (const id of [2, 3, 4]) renameSync(join(cluster.folder, `controller-${id}`), cluster.dataDir(id));
    await cluster.start(1, 2, 3, 4);
    expect(await cluster.produce('orders', 0, 'a')).to.equal(0);
  });

  it('names the variable and the mistake', async () => {
    for (const [variables, message] of [
      [
        { KAFKA_INITIAL_CONTROLLERS: '1@one..invalid:9093' },
        /KAFKA_INITIAL_CONTROLLERS: '1@one..invalid:9093' is not an initial controller; write/,
      ],
      [
        { STORAGE_FORMAT_ARGS: `-I 1@a..invalid:1:${DIRECTORIES[0]},1@b..invalid:1:${DIRECTORIES[1]}` },
        /STORAGE_FORMAT_ARGS: .* node 1 twice/,
      ],
      [{ STORAGE_FORMAT_ARGS: '--standalone --no-initial-controllers' }, /STORAGE_FORMAT_ARGS: .*can't be used with/],
      [{ KAFKA_CONTROLLER_QUORUM_VOTERS: '1@a..invalid:1,1@b..invalid:1' }, /controller.quorum.voters names node 1 twice/],
      [
        { KAFKA_CONTROLLER_QUORUM_VOTERS: '1@a..invalid:1,2@b..invalid:1', KAFKA_LISTENERS: 'PLAINTEXT://127.0.0.1:0' },
        /has no listener CONTROLLER/,
      ],
    ] as const) {
      cluster = await VotingCluster.of({ roles: { 1: 'broker,controller' }, variables: () => variables });
      expect(await cluster.start(1).catch(String)).to.match(message);
      await cluster.end();
    }
  });
});
