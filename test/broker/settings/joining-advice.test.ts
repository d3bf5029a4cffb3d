/** Brokers whose settings rely on ZooKeeper to find each other. */
import { rmSync } from 'node:fs';
import { expect } from 'chai';
import { readEnvironmentSettings } from '../../../src/broker/settings/environment.ts';
import { formatClusterSetupAdvice } from '../../../src/broker/settings/joining-advice.ts';
import { Settings, type SettingsSource } from '../../../src/broker/settings/settings.ts';
import { PlainClient } from '../../support/plain-client.ts';
import { COMBINED, type Variables, VotingCluster } from '../../support/voting-cluster.ts';

const ZOOKEEPER = { KAFKA_ZOOKEEPER_CONNECT: 'zookeeper.invalid:2181' };
const ALONE = /This broker stays alone: .* KAFKA_ZOOKEEPER_CONNECT are separate clusters/;

const assignmentsIn = (text: string): Variables =>
  Object.fromEntries([...text.matchAll(/(\S+)=(\S+)/g)].map(([, name = '', value = '']) => [name, value]));

describe('A broker with KAFKA_ZOOKEEPER_CONNECT', () => {
  let cluster: VotingCluster;
  afterEach(() => cluster.end());

  const variablesOf = (id: number): Variables => ({
    ...ZOOKEEPER,
    KAFKA_PROCESS_ROLES: '',
    KAFKA_LISTENERS: `INSIDE://127.0.0.1:${cluster.port('broker', id)}`,
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'INSIDE:PLAINTEXT',
    KAFKA_INTER_BROKER_LISTENER_NAME: 'INSIDE',
  });

  it('logs that it stays alone, and the variables that join it with others', async () => {
    const advised = new Map<number, Variables>();
    cluster = await VotingCluster.of({ roles: COMBINED, variables: (id) => ({ ...variablesOf(id), ...advised.get(id) }) });
    await cluster.start(...cluster.ids);
    const voters = cluster.ids.map((id) => `${id}@${cluster.controllerAddress(id)}`).join();
    for (const id of cluster.ids) {
      const warning =
        cluster.warnings.find((line) => line.startsWith(`${id}: `) && ALONE.test(line)) ?? expect.fail('no warning');
      const filledIn = warning.replace(/ID@HOST\S+/, voters).replace(/:9190\b/, `:${cluster.port('controller', id)}`);
      advised.set(id, assignmentsIn(filledIn));
      await cluster.stop(id);
      rmSync(cluster.dataDir(id), { recursive: true });
    }
    cluster.warnings.length = 0;
    await cluster.start(...cluster.ids);
    expect(new Set([...cluster.running.values()].map(({ clusterId }) => clusterId)).size).to.equal(1);
    await cluster.createTopic('orders', 1, 3);
    expect(cluster.warnings.join()).to.not.match(ALONE);
  });

  for (const like of ['', 'kafka:2.8']) {
    it(`names that cause when it refuses three replicas${like && `, like ${like}`}`, async () => {
      const more = { BLUMFELD_LIKE: like };
      cluster = await VotingCluster.of({ roles: { 1: COMBINED[1] }, variables: (id) => ({ ...variablesOf(id), ...more }) });
      await cluster.start(1);
      const client = new PlainClient({ host: '127.0.0.1', port: cluster.port('broker', 1) });
      const topics = [
        { name: 'placed', replicationFactor: 3, assignments: [] },
        { name: 'assigned', replicationFactor: -1, assignments: [{ partitionIndex: 0, brokerIds: [1, 2, 3] }] },
      ].map((topic) => ({ ...topic, numPartitions: -1, configs: [] }));
      const answer = await client.call('createTopics', { topics, timeoutMs: 60_000 }, 5, 'test');
      client.close();
      for (const index of [0, 1]) expect(answer.topics[index]?.errorMessage).to.match(ALONE);
    });
  }
});

describe('The settings that join brokers', () => {
  const advised = (source: SettingsSource): Variables =>
    assignmentsIn(formatClusterSetupAdvice(new Settings([source]), [source]));

  it('are properties if zookeeper.connect is one', () => {
    expect(advised({ origin: 'server.properties', values: new Map([['zookeeper.connect', 'zk:2181']]) })).to.deep.equal({
      listeners: 'PLAINTEXT://:9092,CONTROLLER://:9190',
      'controller.quorum.voters': 'ID@HOST:9190,ID@HOST:9190,...',
    });
  });

  it("are spelled like the user's variables, and avoid the ports of other listeners", () => {
    const variables = { KAFKA_CFG_ZOOKEEPER_CONNECT: 'zk:2181', KAFKA_LISTENERS: 'PLAINTEXT://:9190' };
    expect(advised(readEnvironmentSettings(variables))).to.deep.equal({
      KAFKA_LISTENERS: 'PLAINTEXT://:9190,CONTROLLER://:9191',
      KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: 'ID@HOST:9191,ID@HOST:9191,...',
    });
  });

  it('keep an existing controller listener', () => {
    const variables = { ...ZOOKEEPER, KAFKA_LISTENERS: 'PLAINTEXT://:9092,CONTROLLER://:9093' };
    expect(advised(readEnvironmentSettings(variables))).to.deep.equal({
      KAFKA_CONTROLLER_QUORUM_VOTERS: 'ID@HOST:9093,ID@HOST:9093,...',
    });
  });

  it('are not suggested without zookeeper.connect, or to a node of a cluster', () => {
    for (const variables of [
      {},
      { ...ZOOKEEPER, KAFKA_PROCESS_ROLES: 'controller' },
      { ...ZOOKEEPER, KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: 'one:9093' },
    ])
      expect(new Settings([readEnvironmentSettings(variables)]).whyAlone).to.equal(undefined);
  });
});
