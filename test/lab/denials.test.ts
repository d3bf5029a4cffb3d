/** The report names the ACL behind each refusal, and the test functions need no ACL. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { controlOf } from '../support/control.ts';
import { address, PlainClient } from '../support/plain-client.ts';
import { ScramClient } from '../support/sasl-tokens.ts';
import { batchOf } from '../support/small-broker.ts';

const USER = 'CN=billing,O=x';
const PRINCIPAL = `User:${USER}`;
const OPTIONS = {
  control: true,
  topics: { orders: 1 },
  users: { [USER]: 'secret' },
  settings: { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' },
};
const KINDS = {
  'a broker': () => Broker.start({ ...OPTIONS, port: 0 }),
  'a cluster': () => Cluster.start({ ...OPTIONS, brokers: 1 }),
};

for (const [kind, start] of Object.entries(KINDS))
  describe(`The ACLs of ${kind}`, function () {
    this.timeout(120_000);
    let kafka: Broker | Cluster;
    let client: PlainClient;
    const control = controlOf(() => kafka);

    before(async () => {
      kafka = await start();
      client = new PlainClient(address(kafka.bootstrapServers));
      await client.call('saslHandshake', { mechanism: 'SCRAM-SHA-256' }, 0, 'app');
      const scram = new ScramClient('sha256', USER, 'secret');
      await client.exchange(scram.final(await client.exchange(scram.first)));
    });
    afterEach(() => kafka.reset());
    after(async () => {
      client.close();
      await kafka.stop();
    });

    function addAcl(more: object): Promise<unknown> {
      const resource = { resourceType: 'TOPIC', resourceName: 'orders', patternType: 'LITERAL' };
      return control.ask('POST', 'acls', { ...resource, principal: PRINCIPAL, host: '*', permissionType: 'ALLOW', ...more });
    }
    const report = (): Promise<string> => kafka.report({ explainMs: 0 });
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records: batchOf(['a']) }] }];
    const produce = () => client.call('produce', { acks: -1, timeoutMs: 60_000, topicData }, 9, 'app');

    it('are named in the report for each kind of resource, also if the controller refuses', async () => {
      const topics = [{ topic: 'orders', partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 100 }] }];
      await client.call('fetch', { maxWaitMs: 0, minBytes: 0, topics }, 11, 'app');
      await client.call('findCoordinator', { key: 'readers', keyType: 0 }, 3, 'app');
      await client.call('findCoordinator', { key: 'payments', keyType: 1 }, 3, 'app');
      await client.call('initProducerId', { transactionalId: null, transactionTimeoutMs: 1000 }, 3, 'app');
      const created = { name: 'new', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
      await client.call('createTopics', { topics: [created] }, 5, 'app');
      await client.call('listPartitionReassignments', { topics: null }, 0, 'app');
      const { denials, text } = await control.ask<{ denials: string[]; text: string }>('GET', 'report?explainMs=0');
      expect(denials.map((line) => line.split('--operation ')[1])).to.deep.equal([
        'Describe --cluster',
        'Create --topic new',
        'Write --topic NAME',
        'Write --transactional-id payments',
        'Read --group readers',
        'Read --topic orders',
      ]);
      expect(text)
        .to.include(`The ACLs have refused clients:\n  ${PRINCIPAL} may not describe the cluster. `)
        .and.include('and 1 more');
      expect((await kafka.explain({ topic: 'orders' })).text).to.include(`${PRINCIPAL} may not read the topic orders`);
    });

    it('are not in the report if they allow a request or only filter a list, and do not limit the test functions', async () => {
      await client.call('metadata', { topics: null }, 9, 'app');
      await addAcl({ operation: 'WRITE' });
      await produce();
      await kafka.snapshot('one');
      await kafka.restore('one');
      expect(await kafka.messages('orders')).to.have.length(1);
      expect(await report()).not.to.include('ACL');
    });

    it('are named if they deny, or allow only another host', async () => {
      await addAcl({ operation: 'WRITE', host: '10.0.0.5' });
      await produce();
      expect(await report()).to.include('They allow it only from 10.0.0.5, and the client is at ');
      await addAcl({ operation: 'ALL', permissionType: 'DENY', patternType: 'PREFIXED', resourceName: 'ord' });
      await produce();
      expect(await report())
        .to.include(`An ACL denies ${PRINCIPAL} ALL on every topic with the prefix ord.`)
        .and.not.include('--add');
    });

    it('protect the log levels of the broker', async () => {
      const { brokers } = await client.call('metadata', { topics: [] }, 9, 'app');
      const configs = [{ name: 'kafka.authorizer.logger', configOperation: 0, value: 'ERROR' }];
      const resources = [{ resourceType: ConfigResourceType.BROKER_LOGGER, resourceName: `${brokers[0]?.nodeId}`, configs }];
      const change = async () =>
        (await client.call('incrementalAlterConfigs', { resources, validateOnly: false }, 1, 'app')).responses[0]?.errorCode;
      expect(await change()).to.equal(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
      await addAcl({ operation: 'ALTER_CONFIGS', resourceType: 'CLUSTER', resourceName: 'kafka-cluster' });
      expect(await change()).to.equal(ErrorCode.NONE);
    });
  });
