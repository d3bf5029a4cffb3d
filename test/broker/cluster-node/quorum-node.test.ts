/** Clusters with three voters, whose nodes are killed and stopped. */
import { rmSync } from 'node:fs';
import { expect } from 'chai';
import { createCertificate } from '../../../src/security/auto/certificates.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { COMBINED, found, type Layout, type Variables, VotingCluster } from '../../support/voting-cluster.ts';

const PARTITIONS = [0, 1, 2];
const DEDICATED = { 1: 'controller', 2: 'controller', 3: 'controller', 4: 'broker' };

describe('A quorum of three voters', () => {
  let cluster: VotingCluster;
  async function started(layout: Layout): Promise<void> {
    cluster = await VotingCluster.of(layout);
    await cluster.start(...cluster.ids);
  }
  afterEach(async () => {
    await cluster.end();
    expect(cluster.warnings.filter((line) => line.includes('fatal'))).to.deep.equal([]);
  });

  const clusterIds = (): string[] => [...new Set([...cluster.running.values()].map(({ clusterId }) => clusterId))];
  const inSync = (topic: string): Promise<void> =>
    cluster.everywhere((image) =>
      PARTITIONS.every((index) => image.topicsByName.get(topic)?.partitions.get(index)?.isr.length === 3),
    );

  /** Kills the active controller, and expects another one to take over. */
  async function expectFailover(): Promise<void> {
    const former = await cluster.leader();
    await cluster.kill(former);
    expect(await cluster.createTopic('afterwards', 1, 1)).to.equal(ErrorCode.NONE);
    expect(await cluster.leader()).to.not.equal(former);
  }

  it('takes writes with acks=all and new topics while each combined node is killed in turn, and loses nothing', async () => {
    await started({ roles: COMBINED });
    await cluster.everywhere(({ brokers }) => cluster.ids.every((id) => brokers.get(id)?.fenced === false));
    expect(await cluster.createTopic('orders', 3, 3)).to.equal(ErrorCode.NONE);
    const acknowledged = PARTITIONS.map(() => new Map<number, string>());
    let isWriting = true;
    const writers = acknowledged.map(async (values, index) => {
      for (let count = 0; isWriting; count++) values.set(await cluster.produce('orders', index, `${count}`), `${count}`);
    });
    const moreWrites = async (): Promise<void> => {
      const before = acknowledged.map(({ size }) => size);
      await found(() => acknowledged.every(({ size }, index) => size > (before[index] ?? 0) + 2));
    };
    const first = await cluster.leader();
    for (const id of [first, ...cluster.ids.filter((one) => one !== first)]) {
      await inSync('orders');
      await moreWrites();
      await cluster.kill(id);
      await moreWrites();
      expect(await cluster.createTopic(`without-${id}`, 1, 2)).to.equal(ErrorCode.NONE);
      await cluster.start(id);
    }
    isWriting = false;
    await Promise.all(writers);
    for (const [index, values] of acknowledged.entries()) {
      const stored = await cluster.values('orders', index);
      expect([...values].filter(([offset, value]) => stored[offset] !== value)).to.deep.equal([]);
    }
    await cluster.everywhere(({ topicsByName }) => cluster.ids.every((id) => topicsByName.has(`without-${id}`)));
  });

  it('forms one cluster if each node lists the voters in another order', async () => {
    const orders = [[2, 3, 1], [3, 1, 2], [3, 2, 1]]; // biome-ignore format: one list for each node
    await started({ roles: COMBINED, variables: (id, { ids }) => cluster.staticVoters(orders[id - 1] ?? ids) });
    expect(clusterIds()).to.have.length(1);
    await cluster.everywhere(({ brokers, controllers }) => brokers.size === 3 && controllers.size === 3);
  });

  it('has dedicated controllers, of which one may lose its disk', async () => {
    await started({ roles: DEDICATED });
    await cluster.kill(1);
    rmSync(cluster.dataDir(1), { recursive: true });
    expect(await cluster.createTopic('orders', 1, 1)).to.equal(ErrorCode.NONE);
    await cluster.start(1);
    expect(clusterIds()).to.have.length(1);
    await cluster.everywhere(({ topicsByName }) => topicsByName.has('orders'));
    await expectFailover();
  });

  it('starts a combined node that is not listed, and warns that it has no vote', async () => {
    await started({ roles: { ...COMBINED, 4: 'broker,controller' }, variables: () => cluster.staticVoters([1, 2, 3]) });
    expect(cluster.warnings.filter((line) => line.includes('no vote'))).to.deep.equal([
      '4: controller.quorum.voters does not name node.id=4, so this controller has no vote; correct one of the two',
    ]);
    expect(await cluster.createTopic('orders', 1, 4)).to.equal(ErrorCode.NONE);
  });

  it('creates the topics of KAFKA_CREATE_TOPICS with their replicas', async () => {
    await started({ roles: COMBINED, variables: () => ({ ...cluster.staticVoters(), KAFKA_CREATE_TOPICS: 'orders:3:3' }) });
    await inSync('orders');
    expect(cluster.running.get(2)?.services.image.topicsByName.get('orders')?.partitions.get(0)?.replicas).to.have.length(3);
  });

  it('hands over the partitions and the quorum when a node stops, and stops without a majority', async () => {
    const patient = { KAFKA_BROKER_SESSION_TIMEOUT_MS: '600000', KAFKA_CONTROLLER_QUORUM_FETCH_TIMEOUT_MS: '600000' };
    await started({ roles: COMBINED, variables: () => ({ ...cluster.staticVoters(), ...patient }) });
    await cluster.everywhere(({ brokers }) => cluster.ids.every((id) => brokers.get(id)?.fenced === false));
    await cluster.createTopic('orders', 3, 3);
    const first = await cluster.leader();
    await cluster.stop(first);
    const second = await cluster.leader();
    for (const index of PARTITIONS) expect(await cluster.produce('orders', index, 'a')).to.equal(0);
    await cluster.kill(second);
    await Promise.all(cluster.ids.map((id) => cluster.stop(id)));
  });

  it('refuses voters that are not separated by commas', async () => {
    for (const separator of [' ', ';']) {
      const voters = ['1@localhost:9093', '2@localhost:9094', '3@localhost:9095'].join(separator);
      cluster = await VotingCluster.of({ roles: COMBINED, variables: () => ({ KAFKA_CONTROLLER_QUORUM_VOTERS: voters }) });
      expect(await cluster.start(1).catch(String)).to.contain('write id@host:port, with commas between the voters');
      await cluster.end();
    }
  });

  it("logs why a node waits if the voters have the brokers' ports, or if a dynamic quorum is not formatted", async () => {
    const variables = (id: number): Variables =>
      id === 1
        ? { KAFKA_CONTROLLER_QUORUM_VOTERS: cluster.ids.map((one) => `${one}@127.0.0.1:${cluster.port('broker', one)}`).join() }
        : { KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: [2, 3].map((one) => cluster.controllerAddress(one)).join() };
    cluster = await VotingCluster.of({ roles: COMBINED, variables });
    void cluster.start(1, 2);
    const warningOf = (id: number): Promise<string> => found(() => cluster.warnings.find((line) => line.startsWith(`${id}: `)));
    expect(await warningOf(1)).to.contain(
      `has port ${cluster.port('broker', 1)} for node.id=1, but this node's listener CONTROLLER has port ${cluster.port('controller', 1)}`,
    );
    expect(await warningOf(2)).to.match(/has no data and is no voter.*format a new cluster with --initial-controllers$/);
  });

  it('logs which controllers are missing, and turns clients away until a majority runs', async () => {
    cluster = await VotingCluster.of({
      roles: COMBINED,
      variables: (id) => ({ ...cluster.staticVoters(), ...(id === 1 ? { CLUSTER_ID: 'one' } : {}) }),
    });
    const other = await VotingCluster.of({ roles: COMBINED });
    const starting = cluster.start(1);
    void other.start(2);
    try {
      expect(await found(() => cluster.warnings[0])).to.equal(
        `1: waiting for a majority of the 3 controllers: no answer from 2@${cluster.controllerAddress(2)}, 3@${cluster.controllerAddress(3)}; start them, or correct their addresses`,
      );
      expect(await found(() => other.warnings[0])).to.match(
        /^2: this node has no data, and waits for the cluster id from 1@.*, 3@/,
      );
    } finally {
      await other.end();
    }
    const refusal = await cluster.ask('broker', 1, 'metadata', { topics: [] }, 4).catch(String);
    expect(refusal).to.equal('NoAnswer: closed');
    await Promise.all([starting, cluster.start(3)]);
    expect(clusterIds()).to.deep.equal(['one']);
  });

  describe('with a secured controller listener', () => {
    const times = { notBeforeMs: Date.now() - 3_600_000, notAfterMs: Date.now() + 100 * 86_400_000 };
    const authority = createCertificate({ subject: [{ CN: 'CA' }], isAuthority: true, ...times });
    const node = createCertificate({ subject: [{ CN: 'node' }], hosts: ['127.0.0.1'], issuer: authority, ...times });
    const stores = {
      KAFKA_SSL_KEYSTORE_TYPE: 'PEM',
      KAFKA_SSL_KEYSTORE_CERTIFICATE_CHAIN: node.certificate,
      KAFKA_SSL_KEYSTORE_KEY: node.key,
      KAFKA_SSL_TRUSTSTORE_TYPE: 'PEM',
      KAFKA_SSL_TRUSTSTORE_CERTIFICATES: authority.certificate,
    };
    const login = (mechanism: string, module: string, users: string): Variables => ({
      KAFKA_SASL_ENABLED_MECHANISMS: mechanism,
      KAFKA_SASL_MECHANISM_CONTROLLER_PROTOCOL: mechanism,
      [`KAFKA_LISTENER_NAME_CONTROLLER_${mechanism.replaceAll('-', '___')}_SASL_JAAS_CONFIG`]: `org.apache.kafka.common.security.${module}LoginModule required username="node" password="secret"${users};`,
    });
    const acls = (user: string): Variables => ({
      KAFKA_AUTHORIZER_CLASS_NAME: 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      KAFKA_SUPER_USERS: `User:${user};User:ANONYMOUS`,
    });
    const formatted = { CLUSTER_ID: 'one', STORAGE_FORMAT_ARGS: "--add-scram 'SCRAM-SHA-256=[name=node,password=secret]'" };

    for (const [name, protocol, variables] of [
      ['certificates and ACLs', 'SSL', { ...stores, KAFKA_SSL_CLIENT_AUTH: 'required', ...acls('CN=node') }],
      ['PLAIN over TLS', 'SASL_SSL', { ...stores, ...login('PLAIN', 'plain.Plain', ' user_node="secret"'), ...acls('node') }],
      ['a SCRAM user from the formatting', 'SASL_PLAINTEXT', { ...login('SCRAM-SHA-256', 'scram.Scram', ''), ...formatted }],
    ] as const) {
      it(`elects leaders with ${name}`, async () => {
        const protocols = { KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: `CONTROLLER:${protocol},PLAINTEXT:PLAINTEXT` };
        await started({ roles: COMBINED, variables: () => ({ ...cluster.staticVoters(), ...protocols, ...variables }) });
        await expectFailover();
      });
    }

    it('applies the ACLs of its own log while it waits for a majority', async () => {
      const open = { ...acls('nobody'), KAFKA_SUPER_USERS: 'User:nobody', KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND: 'true' };
      await started({ roles: COMBINED, variables: () => ({ ...cluster.staticVoters(), ...open }) });
      const CLUSTER_ACTION = 9;
      const acl = { resourceType: 4, resourceName: 'kafka-cluster', resourcePatternType: 3, host: '*', permissionType: 3 };
      await cluster.ask(
        'broker',
        1,
        'createAcls',
        { creations: [{ ...acl, principal: 'User:*', operation: CLUSTER_ACTION }] },
        3,
      );
      await cluster.everywhere((image) => image.acls.size === 1);
      await Promise.all(cluster.ids.map((id) => cluster.kill(id)));
      const starting = cluster.start(1);
      const described = await found(() =>
        cluster.ask('controller', 1, 'describeQuorum', { topics: [] }, 2).catch(() => undefined),
      );
      expect(described.errorCode).to.equal(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
      await Promise.all([starting, cluster.start(2)]);
    });
  });
});
