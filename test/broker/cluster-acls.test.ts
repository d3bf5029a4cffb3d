/**
 * ACLs in a cluster. Every broker enforces them. For a forwarded request, the controller checks the permissions of the client,
 * not of the forwarding broker.
 */
import { expect } from 'chai';
import { AclOperation, ResourceType } from '../../src/wire/acl.ts';
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { address, PlainClient } from '../support/plain-client.ts';
import { CONTROLLER_ID, SmallCluster } from '../support/small-cluster.ts';

const USERS = ['node', 'alice', 'bob'] as const;
type User = (typeof USERS)[number];

const login = `org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="of node" ${USERS.map(
  (user) => `user_${user}="of ${user}"`,
).join(' ')};`;

const SECURED = {
  'listener.security.protocol.map': 'CONTROLLER:SASL_PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT',
  'sasl.enabled.mechanisms': 'PLAIN',
  'sasl.mechanism.controller.protocol': 'PLAIN',
  'listener.name.controller.plain.sasl.jaas.config': login,
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:node',
};
const OF_BROKERS = {
  ...SECURED,
  listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
  'security.inter.broker.protocol': 'SASL_PLAINTEXT',
  'sasl.mechanism.inter.broker.protocol': 'PLAIN',
  'listener.name.sasl_plaintext.plain.sasl.jaas.config': login,
};
const BROKERS = [1, 2] as const;
const LITERAL = 3;
const ANY = 1;
const ALLOW = 3;

describe('ACLs in a cluster', () => {
  let cluster: SmallCluster;
  before(async () => {
    cluster = await SmallCluster.start(0, SECURED);
    await Promise.all(BROKERS.map((id) => cluster.join(id, OF_BROKERS)));
  });
  after(() => cluster.stop());

  /** Sends one request as a user that has authenticated. */
  async function ask<N extends ApiName>(
    user: User,
    nodeId: number,
    name: N,
    request: ApiTypes[N]['requestDraft'],
    version: number,
  ): Promise<ApiTypes[N]['response']> {
    const node = nodeId === CONTROLLER_ID ? cluster.controller : cluster.brokers.get(nodeId);
    const client = new PlainClient(address(node?.bootstrapServers ?? ''));
    try {
      await client.call('saslHandshake', { mechanism: 'PLAIN' }, 1, 'test');
      const authBytes = Buffer.from(`\0${user}\0of ${user}`);
      expect((await client.call('saslAuthenticate', { authBytes }, 2, 'test')).errorCode).to.equal(ErrorCode.NONE);
      return await client.call(name, request, version, 'test');
    } finally {
      client.close();
    }
  }

  const aclFor = (user: User, resourceName: string, operation: AclOperation) => ({
    resourceType: ResourceType.TOPIC,
    resourceName,
    resourcePatternType: LITERAL,
    principal: `User:${user}`,
    host: '*',
    operation,
    permissionType: ALLOW,
  });

  const allow = async (user: User, topic: string, operation: AclOperation): Promise<void> => {
    const { results } = await ask('node', 1, 'createAcls', { creations: [aclFor(user, topic, operation)] }, 3);
    expect(results.map(({ errorCode }) => errorCode)).to.deep.equal([ErrorCode.NONE]);
    // Wait until broker 2 has got the change from the controller.
    const size = cluster.controller.services.image.acls.size;
    await cluster.until(() => BROKERS.every((id) => cluster.brokers.get(id)?.services.image.acls.size === size));
  };

  const create = async (user: User, nodeId: number, name: string): Promise<ErrorCode | undefined> => {
    const topic = { name, numPartitions: 1, replicationFactor: 2, assignments: [], configs: [] };
    return (await ask(user, nodeId, 'createTopics', { topics: [topic], timeoutMs: 10_000 }, 7)).topics[0]?.errorCode as ErrorCode;
  };

  const write = async (user: User, nodeId: number, name: string): Promise<number | undefined> => {
    const records = buildBatch({
      baseOffset: 0,
      partitionLeaderEpoch: -1,
      records: [{ key: null, value: Buffer.from('a'), timestamp: 1 }],
    });
    const request = {
      transactionalId: null,
      acks: -1,
      timeoutMs: 10_000,
      topicData: [{ name, partitionData: [{ index: 0, records }] }],
    };
    return (await ask(user, nodeId, 'produce', request, 9)).responses[0]?.partitionResponses[0]?.errorCode;
  };

  /** Creates a topic, and checks that an ACL lets Alice write to it. */
  const createForAlice = async (topic: string): Promise<void> => {
    expect(await create('node', 1, topic)).to.equal(ErrorCode.NONE);
    await allow('alice', topic, AclOperation.WRITE);
    const places = () => BROKERS.map((id) => cluster.brokers.get(id)?.services.image.topicsByName.get(topic)?.partitions.get(0));
    await cluster.until(() => places().every((place) => place?.isr.length === 2));
    const leader = places()[0]?.leader ?? 0;
    expect(await write('alice', leader, topic)).to.equal(ErrorCode.NONE);
  };

  it('apply to the client if a broker forwards its request to the controller', async () => {
    for (const id of BROKERS) expect(await create('alice', id, 'orders')).to.equal(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    await allow('alice', 'orders', AclOperation.CREATE);
    expect(await create('bob', 2, 'orders')).to.equal(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    expect(await create('alice', 2, 'orders')).to.equal(ErrorCode.NONE);
    const own = { creations: [aclFor('alice', 'orders', AclOperation.WRITE)] };
    const { results } = await ask('alice', 2, 'createAcls', own, 3);
    expect(results.map(({ errorCode }) => errorCode)).to.deep.equal([ErrorCode.CLUSTER_AUTHORIZATION_FAILED]);
  });

  it('apply on every broker', async () => {
    await createForAlice('payments');
    for (const id of BROKERS) {
      expect(await write('bob', id, 'payments')).to.equal(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
      const { topics } = await ask('bob', id, 'metadata', { topics: [{ name: 'payments' }] }, 12);
      expect(topics[0]?.errorCode).to.equal(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    }
  });

  it('stop applying on every broker once they are deleted', async () => {
    await createForAlice('refunds');
    const filters = [
      {
        resourceTypeFilter: ResourceType.TOPIC,
        resourceNameFilter: 'refunds',
        patternTypeFilter: LITERAL,
        principalFilter: null,
        hostFilter: null,
        operation: ANY,
        permissionType: ANY,
      },
    ];
    const { filterResults } = await ask('node', 2, 'deleteAcls', { filters }, 3);
    expect(filterResults[0]?.matchingAcls).to.have.length(1);
    const left = cluster.controller.services.image.acls.size;
    await cluster.until(() => BROKERS.every((id) => cluster.brokers.get(id)?.services.image.acls.size === left));
    for (const id of BROKERS) expect(await write('alice', id, 'refunds')).to.equal(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  });

  it('allow only brokers to forward requests', async () => {
    const answer = await ask(
      'alice',
      CONTROLLER_ID,
      'envelope',
      { requestData: Buffer.alloc(8), requestPrincipal: Buffer.alloc(0), clientHostAddress: Buffer.from([127, 0, 0, 1]) },
      0,
    );
    expect(answer.errorCode).to.equal(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
  });
});
