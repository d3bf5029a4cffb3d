/** Tests clusters and secured brokers that imitate an older release. */
import { setTimeout as pause } from 'node:timers/promises';
import { expect } from 'chai';
import { APIS_WITH_ALL_VERSIONS } from '../../../src/api/older/codecs.ts';
import { Broker } from '../../../src/library/broker.ts';
import { Cluster } from '../../../src/library/cluster.ts';
import type { RemoteController } from '../../../src/host/metadata/remote-controller.ts';
import { ConfigResourceType } from '../../../src/wire/config-resource.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { eventually } from '../../support/kafkajs.ts';
import { address, PlainClient } from '../../support/plain-client.ts';
import { ScramClient } from '../../support/sasl-tokens.ts';
import { batchOf } from '../../support/small-broker.ts';

const TOPIC = 'orders';
/** How far a broker's metadata lags behind. A broker that does not wait for it responds much earlier. */
const LAG_MS = 300;
const AUTHORIZER = {
  'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
};
const ACL = { resourceType: 2, resourceName: TOPIC, principal: 'User:alice', host: '*', operation: 3, permissionType: 3 };
const clientOf = (server: string): PlainClient => new PlainClient(address(server), undefined, APIS_WITH_ALL_VERSIONS);
const succeeded = ({ errorCode }: { readonly errorCode: number }): boolean => errorCode === ErrorCode.NONE;

describe('A cluster like a release with ZooKeeper', () => {
  let cluster: Cluster;
  let clients: PlainClient[];
  /** Broker ids begin with 1. */
  const at = (brokerId: number): PlainClient => clients[brokerId - 1] as PlainClient;
  const start = async (like: string, settings = {}): Promise<void> => {
    cluster = await Cluster.start({ brokers: 2, like, settings, topics: { [TOPIC]: { replicas: 2 } } });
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
    expect(apiKeys.find(({ apiKey }) => apiKey === APIS_WITH_ALL_VERSIONS.writeTxnMarkers.key)?.maxVersion).to.equal(0);
  });

  describe('while the metadata of broker 2 lags behind', () => {
    const resource = { resourceType: ConfigResourceType.TOPIC, resourceName: TOPIC };
    /** Holds back the metadata during `write`, and for `LAG_MS` of `read`. */
    const lagging = async <T>(write: () => Promise<unknown>, read: () => Promise<T>): Promise<T> => {
      const controller = cluster.brokers[1]?.services.controller as RemoteController;
      const { reading } = await controller.withMetadataFrozen(async () => {
        await write();
        const begun = read();
        await Promise.race([begun, pause(LAG_MS)]);
        return { reading: begun };
      });
      return reading;
    };

    beforeEach(() => start('kafka:2.8', AUTHORIZER));

    it('shows a topic there as soon as that broker has created it', async () => {
      const name = 'invoices';
      const topic = { name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
      const { topics } = await lagging(
        () => Promise.resolve(),
        async () => {
          await at(2).call('createTopics', { topics: [topic], timeoutMs: 10_000 }, 2, 'test');
          return at(2).call('metadata', { topics: [{ name }], allowAutoTopicCreation: false }, 4, 'test');
        },
      );
      expect(topics[0]?.errorCode).to.equal(ErrorCode.NONE);
    });

    it('describes a config there that broker 1 has changed', async () => {
      const resources = [{ ...resource, configs: [{ name: 'retention.ms', value: '5000' }] }];
      const { results } = await lagging(
        () => at(1).call('alterConfigs', { resources, validateOnly: false }, 0, 'test'),
        () => at(2).call('describeConfigs', { resources: [{ ...resource, configurationKeys: ['retention.ms'] }] }, 1, 'test'),
      );
      expect(results[0]?.configs[0]?.value).to.equal('5000');
    });

    it('describes an ACL there that broker 1 has created', async () => {
      const anyName = { resourceNameFilter: null, principalFilter: null, hostFilter: null };
      const { resources } = await lagging(
        () => at(1).call('createAcls', { creations: [ACL] }, 1, 'test'),
        () => at(2).call('describeAcls', { ...anyName, resourceTypeFilter: 1, operation: 1, permissionType: 1 }, 0, 'test'),
      );
      expect(resources.map(({ resourceName }) => resourceName)).to.deep.equal([TOPIC]);
    });

    it('describes a quota there that broker 1 has set', async () => {
      const ops = [{ key: 'producer_byte_rate', value: 1000, remove: false }];
      const entries = [{ entity: [{ entityType: 'user', entityName: 'alice' }], ops }];
      const described = await lagging(
        () => at(1).call('alterClientQuotas', { entries, validateOnly: false }, 0, 'test'),
        () => at(2).call('describeClientQuotas', { components: [], strict: false }, 0, 'test'),
      );
      expect(described.entries?.map(({ values }) => values[0]?.value)).to.deep.equal([1000]);
    });
  });
});

describe('The authorizers of releases with ZooKeeper', () => {
  for (const name of ['kafka.security.auth.SimpleAclAuthorizer', 'kafka.security.authorizer.AclAuthorizer']) {
    const settings = { ...AUTHORIZER, 'authorizer.class.name': name };

    it(`${name} enforces ACLs, and successful responses have no message`, async () => {
      const broker = await Broker.start({ port: 0, like: 'kafka:2.4', settings, topics: { [TOPIC]: 1 }, logLevel: 'error' });
      const client = clientOf(broker.bootstrapServers);
      try {
        const { results } = await client.call('createAcls', { creations: [ACL] }, 1, 'test');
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

describe('The messages of SaslAuthenticate', () => {
  const mechanism = 'SCRAM-SHA-256';
  const settings = {
    listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
    'sasl.enabled.mechanisms': mechanism,
    'listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config':
      'org.apache.kafka.common.security.scram.ScramLoginModule required user_alice="secret";',
  };
  for (const [like, ofSuccess, failed] of [
    ['kafka:2.1', null, 'Authentication failed'],
    ['kafka:2.2', null, 'Authentication failed during authentication'],
    ['kafka:2.3', '', 'Authentication failed during authentication'],
  ] as const) {
    it(`are those of ${like} for a challenge and a wrong password`, async () => {
      const broker = await Broker.start({ like, settings, logLevel: 'error' });
      const client = clientOf(broker.bootstrapServers);
      try {
        const scram = new ScramClient('sha256', 'alice', 'wrong');
        await client.call('saslHandshake', { mechanism }, 1, 'test');
        const challenge = await client.call('saslAuthenticate', { authBytes: scram.first }, 0, 'test');
        expect(challenge.errorMessage).to.equal(ofSuccess);
        const refusal = await client.call('saslAuthenticate', { authBytes: scram.final(challenge.authBytes) }, 0, 'test');
        expect(refusal.errorMessage).to.equal(`${failed} due to invalid credentials with SASL mechanism ${mechanism}`);
      } finally {
        client.close();
        await broker.stop();
      }
    });
  }
});

describe('A cluster that gets a timeout of 0', () => {
  const { NONE, REQUEST_TIMED_OUT, TOPIC_ALREADY_EXISTS } = ErrorCode;
  /** The errors of CreateTopics without time, and of the same request with time. */
  const RESULTS_BY_RELEASE = [
    [undefined, [REQUEST_TIMED_OUT, NONE]],
    ['kafka:3.9-kraft', [REQUEST_TIMED_OUT, NONE]],
    ['kafka:3.9', [REQUEST_TIMED_OUT, TOPIC_ALREADY_EXISTS]],
  ] as const;

  for (const [like, expectedErrors] of RESULTS_BY_RELEASE) {
    it(`creates the topic only with ZooKeeper, like ${like ?? 'the newest release'}`, async () => {
      const cluster = await Cluster.start({ brokers: 2, ...(like && { like }) });
      const client = clientOf(cluster.bootstrapServers.split(',')[1] ?? '');
      try {
        const topics = [{ name: TOPIC, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
        const create = async (timeoutMs: number) =>
          (await client.call('createTopics', { topics, timeoutMs }, 7, 'test')).topics[0]?.errorCode;
        expect([await create(0), await create(10_000)]).to.deep.equal(expectedErrors);
      } finally {
        client.close();
        await cluster.stop();
      }
    });
  }
});
