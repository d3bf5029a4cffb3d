/** What a broker tells its log, its clients and `/health` while no controller is active. */
import { expect } from 'chai';
import { Cluster } from '../../../src/library/cluster.ts';
import type { ClusterOptions } from '../../../src/library/cluster/cluster-options.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { controlOf } from '../../support/control.ts';
import { address, PlainClient } from '../../support/plain-client.ts';
import { found } from '../../support/voting-cluster.ts';

const METADATA_LOG = { topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] };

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
