/** Tests clusters and secured brokers that imitate an older release. */
import { expect } from 'chai';
import { ALL_VERSIONS } from '../../../src/api/older/codecs.ts';
import { Broker } from '../../../src/broker/broker.ts';
import { Cluster } from '../../../src/broker/cluster.ts';
import { ConfigResourceType } from '../../../src/wire/config-resource.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { eventually } from '../../support/kafkajs.ts';
import { address, PlainClient } from '../../support/plain-client.ts';
import { batchOf } from '../../support/small-broker.ts';

const TOPIC = 'orders';
const clientOf = (server: string): PlainClient => new PlainClient(address(server), undefined, ALL_VERSIONS);
const succeeded = ({ errorCode }: { readonly errorCode: number }): boolean => errorCode === ErrorCode.NONE;

describe('A cluster like a release with ZooKeeper', () => {
  let cluster: Cluster;
  let clients: PlainClient[];
  /** Broker ids begin with 1. */
  const at = (brokerId: number): PlainClient => clients[brokerId - 1] as PlainClient;
  const start = async (like: string): Promise<void> => {
    cluster = await Cluster.start({ brokers: 2, like, topics: { [TOPIC]: { replicas: 2 } } });
    clients = cluster.bootstrapServers.split(',').map(clientOf);
  };

  afterEach(async () => {
    for (const client of clients) client.close();
    await cluster.stop();
  });

  for (const like of ['kafka:0.11', 'kafka:2.4']) {
    it(`ends a transaction whose coordinator does not lead its partition, like ${like}`, async () => {
      await start(like);
      const transactionalId = 'billing';
      const { nodeId } = await eventually(
        () => at(1).call('findCoordinator', { key: transactionalId, keyType: 1 }, 1, 'test'),
        succeeded,
      );
      const leaderId = 3 - nodeId;
      await cluster.moveLeader(TOPIC, 0, leaderId);
      const { producerId, producerEpoch } = await eventually(
        () => at(nodeId).call('initProducerId', { transactionalId, transactionTimeoutMs: 60_000 }, 0, 'test'),
        succeeded,
      );
      const adding = {
        v3AndBelowTransactionalId: transactionalId,
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: [{ name: TOPIC, partitions: [0] }],
      };
      await at(nodeId).call('addPartitionsToTxn', adding, 0, 'test');
      const records = batchOf(['a'], { producerId: Number(producerId), producerEpoch, baseSequence: 0, transactional: true });
      const topicData = [{ name: TOPIC, partitionData: [{ index: 0, records }] }];
      await at(leaderId).call('produce', { transactionalId, acks: -1, timeoutMs: 10_000, topicData }, 3, 'test');
      await at(nodeId).call('endTxn', { transactionalId, producerId, producerEpoch, committed: true }, 0, 'test');
      const topics = [{ topic: TOPIC, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }] }];
      const fetch = { maxWaitMs: 15_000, minBytes: 1, isolationLevel: 1, topics };
      const { responses } = await at(leaderId).call('fetch', fetch, 4, 'test');
      expect(responses[0]?.partitions[0]?.lastStableOffset).to.equal(2n);
    });
  }

  it('advertises the versions of that release to clients, even if their id is that of a broker', async () => {
    await start('kafka:2.4');
    const { apiKeys } = await at(1).call('apiVersions', { clientSoftwareName: 'app', clientSoftwareVersion: '1' }, 3, '2');
    expect(apiKeys.find(({ apiKey }) => apiKey === ALL_VERSIONS.writeTxnMarkers.key)?.maxVersion).to.equal(0);
  });

  it('shows a new topic at the broker that created it, and changed configs at every broker', async () => {
    await start('kafka:2.4');
    const resourceType = ConfigResourceType.TOPIC;
    const retentionAt = async (brokerId: number, resourceName: string) => {
      const resources = [{ resourceType, resourceName, configurationKeys: ['retention.ms'] }];
      return (await at(brokerId).call('describeConfigs', { resources }, 1, 'test')).results[0]?.configs[0]?.value;
    };
    for (let round = 0; round < 20; round++) {
      const name = `new-${round}`;
      const topic = { name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
      await at(2).call('createTopics', { topics: [topic], timeoutMs: 10_000 }, 2, 'test');
      const { topics } = await at(2).call('metadata', { topics: [{ name }], allowAutoTopicCreation: false }, 4, 'test');
      expect(topics[0]?.errorCode).to.equal(ErrorCode.NONE);
      const resources = [{ resourceType, resourceName: name, configs: [{ name: 'retention.ms', value: '5000' }] }];
      await at(1).call('alterConfigs', { resources, validateOnly: false }, 0, 'test');
      expect(await Promise.all([retentionAt(1, name), retentionAt(2, name)])).to.deep.equal(['5000', '5000']);
    }
  });
});

describe('The authorizers of releases with ZooKeeper', () => {
  for (const name of ['kafka.security.auth.SimpleAclAuthorizer', 'kafka.security.authorizer.AclAuthorizer']) {
    const settings = { 'authorizer.class.name': name, 'allow.everyone.if.no.acl.found': 'true' };

    it(`${name} enforces ACLs, and successful responses have no message`, async () => {
      const broker = await Broker.start({ port: 0, like: 'kafka:2.4', settings, topics: { [TOPIC]: 1 }, logLevel: 'error' });
      const client = clientOf(broker.bootstrapServers);
      try {
        const acl = { resourceType: 2, resourceName: TOPIC, principal: 'User:alice', host: '*', operation: 3, permissionType: 3 };
        const { results } = await client.call('createAcls', { creations: [acl] }, 1, 'test');
        expect(results).to.deep.equal([{ errorCode: ErrorCode.NONE, errorMessage: null }]);
        const { topics } = await client.call('metadata', { topics: [{ name: TOPIC }] }, 1, 'test');
        expect(topics[0]?.errorCode).to.equal(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
      } finally {
        client.close();
        await broker.stop();
      }
    });

    it(`${name} stops a broker without ZooKeeper, and the error names --like`, async () => {
      const error = await Broker.start({ port: 0, like: 'kafka:3.9-kraft', settings }).catch((reason: unknown) => reason);
      expect((error as Error).message).to.match(/ZooKeeper.*--like/);
    });
  }
});
