/** What logs, commands and `/health` say while a quorum has no majority, or a controller has no vote. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { freePort } from '../../../compat/free-port.ts';
import { Cluster } from '../../../src/library/cluster.ts';
import type { ClusterOptions } from '../../../src/library/cluster/cluster-options.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { runCommand } from '../../support/child-broker.ts';
import { runClient } from '../../support/client-command.ts';
import { controlOf } from '../../support/control.ts';
import { address, PlainClient } from '../../support/plain-client.ts';
import { COMBINED, found, VotingCluster } from '../../support/voting-cluster.ts';

const METADATA_LOG = { topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] };

describe('Three combined nodes', function () {
  this.timeout(120_000);
  let cluster: VotingCluster;
  afterEach(() => cluster.end());

  const said = (id: number, part: string): Promise<string> =>
    found(() => cluster.warnings.find((line) => line.startsWith(`${id}: `) && line.includes(part)));
  const voters = (...ids: number[]): string => ids.map((id) => `${id}@${cluster.controllerAddress(id)}`).join(', ');

  it('name the missing voters in the log and in the commands that need a controller', async () => {
    cluster = await VotingCluster.of({ roles: COMBINED });
    await cluster.start(1, 2, 3);
    await cluster.everywhere(({ brokers }) => cluster.ids.every((id) => brokers.get(id)?.fenced === false));
    await cluster.createTopic('orders', 1, 3);
    await cluster.everywhere(({ topicsByName }) => topicsByName.has('orders'));
    const leader = await cluster.leader();
    const survivor = leader === 1 ? 2 : 1;
    const lost = cluster.ids.filter((id) => id !== survivor);
    await Promise.all(lost.map((id) => cluster.kill(id)));
    const sentence = `no active controller: no majority of the 3 controllers answers; missing: ${voters(...lost)}; start 1 of them`;
    await said(survivor, sentence);

    const run = (line: string) => runClient(`127.0.0.1:${cluster.port('broker', survivor)}`, line.split(' '), 'a\n');
    const lines = ['topic create late', 'topic delete orders', 'produce orders', 'produce absent', 'consume orders --group g'];
    for (const { code, stderr } of await Promise.all(lines.map(run))) {
      expect(stderr).to.contain(sentence);
      expect(code).to.equal(3);
    }
    expect((await run('topic list')).stdout.toString()).to.contain('orders');

    await cluster.start(leader);
    await said(survivor, 'a controller is active again');
    expect((await run('topic create late')).stderr).to.equal('');
  });

  it('warn while a new disk has no vote, and get the vote back with the remedy', async () => {
    const directories = ['b25lb25lb25lb25lb25lMQ', 'dHdvdHdvdHdvdHdvdHdvMg', 'dGhyZWV0aHJlZXRocmVlMw'];
    let isNewCluster = true;
    const variables = () => {
      const initial = directories.map((uuid, i) => `${voters(i + 1)}:${uuid}`).join();
      return {
        KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: cluster.ids.map((id) => cluster.controllerAddress(id)).join(),
        ...(isNewCluster ? { KAFKA_INITIAL_CONTROLLERS: initial } : {}),
      };
    };
    cluster = await VotingCluster.of({ roles: COMBINED, variables });
    await cluster.start(1, 2, 3);
    isNewCluster = false;
    await cluster.stop(3);
    rmSync(cluster.dataDir(3), { recursive: true });
    await cluster.start(3);
    const file = join(cluster.dataDir(3), 'meta.properties');
    expect(await said(3, 'this controller has no vote')).to.contain(`set directory.id=${directories[2]} in ${file}`);

    await cluster.everywhere(({ brokers }) => cluster.ids.every((id) => brokers.get(id)?.fenced === false));
    await cluster.createTopic('single', 3, 1);
    for (const index of [0, 1, 2]) await cluster.produce('single', index, 'a');

    await cluster.stop(3);
    writeFileSync(file, readFileSync(file, 'utf8').replace(/(?<=directory\.id=).*/, directories[2] ?? ''));
    await cluster.start(3);
    for (const index of [0, 1, 2]) expect(await cluster.values('single', index)).to.deep.equal(['a']);
    await cluster.kill(1);
    expect(await cluster.createTopic('orders', 1, 1)).to.equal(ErrorCode.NONE);
    // On a busy machine, the warning of an outage may mention the vote, too.
    expect(cluster.warnings.filter((line) => line.includes('this controller has no vote'))).to.have.length(1);
  });
});

describe('A node that is started alone', function () {
  this.timeout(120_000);

  for (const [what, roles, clusterId] of [
    ['a formatted voter', 'broker,controller', 'one'],
    ['a voter without a cluster id', 'broker,controller', undefined],
    ['a broker', 'broker', undefined],
  ] as const) {
    it(`names the missing voters in its log, in /health and in commands, as ${what}`, async () => {
      const [port, control, ...ports] = await Promise.all([0, 1, 2, 3, 4].map(() => freePort()));
      const voters = ports.map((one, index) => `${index + 1}@127.0.0.1:${one}`);
      const isVoter = roles !== 'broker';
      const child = runCommand(['start', '--temporary', '--control', String(control)], {
        KAFKA_NODE_ID: isVoter ? '1' : '4',
        KAFKA_PROCESS_ROLES: roles,
        KAFKA_LISTENERS: `PLAINTEXT://127.0.0.1:${port}${isVoter ? `,CONTROLLER://127.0.0.1:${ports[0]}` : ''}`,
        KAFKA_CONTROLLER_QUORUM_VOTERS: voters.join(),
        ...(clusterId === undefined ? {} : { CLUSTER_ID: clusterId }),
      });
      child.ready.catch(() => undefined);
      const health = () => fetch(`http://localhost:${control}/health`).then((response) => response.text(), String);
      const missing = voters.slice(1).join(', ');
      try {
        expect(await found(() => health().then((text) => text.includes(missing) && text))).to.contain('majority');
        const { code, stderr } = await runClient(`127.0.0.1:${port}`, ['topic', 'list']);
        expect(stderr).to.contain('majority').and.contain(missing);
        expect(code).to.equal(3);
      } finally {
        child.process.kill('SIGTERM');
      }
      expect((await child.ended).stderr).to.contain(missing);
    });
  }
});

describe('A broker of dedicated controllers', function () {
  this.timeout(120_000);
  let cluster: Cluster;
  let warnings: string[];
  afterEach(() => cluster.stop());

  const control = controlOf(() => cluster);
  const outages = (): string[] => warnings.filter((line) => line.includes('no active controller'));
  async function started(options: ClusterOptions): Promise<void> {
    warnings = [];
    const warn = (line: string): void => void warnings.push(line);
    const log = { error: warn, warn, info: () => undefined, debug: () => undefined };
    cluster = await Cluster.start({ brokers: 1, controllers: 3, clock: 'virtual', control: true, log, ...options });
  }
  async function advancing<T>(work: Promise<T>): Promise<T> {
    let isOver = false;
    void Promise.allSettled([work]).then(() => (isOver = true));
    await found(() => cluster.time.advance(250).then(() => isOver));
    return work;
  }
  async function health(): Promise<string> {
    const response = await fetch(`${cluster.controlUrl}/health`);
    return `${response.status} ${((await response.json()) as { reasons: string[] }).reasons.join()}`;
  }

  it('names the missing voters in /health and in the control interface, until a majority runs', async () => {
    await started({});
    const active = await cluster.activeController();
    const lost = cluster.controllers.filter((one) => one !== active);
    await Promise.all(lost.map((one) => one.kill()));
    await advancing(found(() => outages().length === 2));
    const missing = lost.map(({ id }) => `${id}@127\\.0\\.0\\.1:\\d+`).join(', ');
    const sentence = `no active controller: no majority of the 3 controllers answers; missing: ${missing}; start 1 of them`;
    for (const line of outages()) expect(line).to.match(new RegExp(sentence));
    expect(await health()).to.match(new RegExp(`^503 broker 1: ${sentence}`));
    expect(await advancing(control.refused('POST', 'topics', { name: 'orders' }))).to.match(new RegExp(`^409 .*${sentence}`));
    expect(await advancing(control.ask('GET', 'brokers'))).to.have.property('brokers');

    await lost[0]?.restart();
    await advancing(found(async () => (await health()) === '200 '));
    await advancing(control.ask('POST', 'topics', { name: 'payments' }));
  });

  it("lets other clients wait for request.timeout.ms, and gives them Apache Kafka's error code", async () => {
    await started({ controllers: 1, settings: { 'request.timeout.ms': '8000' } });
    await cluster.controller.kill();
    const client = new PlainClient(address(cluster.bootstrapServers));
    const sentence = /^no active controller: the controller .*127\.0\.0\.1:\d+ does not answer; start it/;
    expect((await advancing(client.call('describeQuorum', METADATA_LOG, 2, 'test'))).errorMessage).to.match(sentence);
    const topics = [{ name: 'orders', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
    const sentMs = cluster.time.now();
    const [topic] = (await advancing(client.call('createTopics', { topics, timeoutMs: 30_000 }, 7, 'test'))).topics;
    client.close();
    expect(cluster.time.now() - sentMs).to.be.at.least(8000);
    expect(topic?.errorCode).to.equal(ErrorCode.REQUEST_TIMED_OUT);
    expect(topic?.errorMessage).to.match(sentence);
  });

  it('hides the voters from a client that may not describe the cluster', async () => {
    const authorizer = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';
    await started({ controllers: 1, settings: { 'authorizer.class.name': authorizer } });
    await cluster.controller.kill();
    const client = new PlainClient(address(cluster.bootstrapServers));
    const { errorMessage } = await advancing(client.call('describeQuorum', METADATA_LOG, 2, 'test'));
    client.close();
    expect(errorMessage).to.equal('no active controller: its log says why');
  });

  it('waits for a slow election without a warning', async () => {
    await started({
      settings: { 'controller.quorum.election.timeout.ms': '40000', 'controller.quorum.fetch.timeout.ms': '40000' },
    });
    await (await cluster.activeController()).kill();
    const killedMs = cluster.time.now();
    await advancing(control.ask('POST', 'topics', { name: 'orders' }));
    expect(cluster.time.now() - killedMs).to.be.at.least(4000);
    expect(outages()).to.deep.equal([]);
  });
});
