/**
 * Compares a secured cluster of an older release with one of Blumfeld. Each has two brokers and that release's authorizer, and
 * receives the same requests: about topics, configs, ACLs and a transaction whose coordinator does not lead all its partitions.
 * Then clients log in at the SASL listener of the second broker.
 */
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { APIS_WITH_ALL_VERSIONS } from '../../src/api/older/codecs.ts';
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { address, PlainClient } from '../../test/support/plain-client.ts';
import { type Broker, FEW_INTERNAL_PARTITIONS, runBlumfeld } from '../brokers.ts';
import type { Checks } from '../checks.ts';
import { freePort } from '../free-port.ts';
import { FIRST_IS_CONTROLLER, Nodes } from '../nodes.ts';
import { until } from '../until.ts';
import { addScramUser, startOlderKafka } from './kafka.ts';
import { ENABLED_MECHANISMS, loginsAt, TOPIC_OF_USER, USER, writeJaasFile } from './logins.ts';

const TOPIC = 'orders';
const TIMEOUT_MS = 30_000;
const CHANGES = 30;
const BROKER_IDS = [1, 2];
const ALLOWED_READ = { resourceType: 2, principal: `User:${USER.name}`, host: '*', operation: 3, permissionType: 3 };

type Call = <N extends ApiName>(
  brokerId: number,
  name: N,
  version: number,
  request: ApiTypes[N]['requestDraft'],
) => Promise<ApiTypes[N]['response']>;

const succeeded = ({ errorCode }: { readonly errorCode: number }): boolean => errorCode === ErrorCode.NONE;
const resultOf = ({ errorCode, errorMessage }: { readonly errorCode: number; readonly errorMessage: string | null }) => ({
  errorCode,
  errorMessage,
});

/** Each case returns what both clusters must have in common. Later cases use the topic of the first. */
const CASES: Readonly<Record<string, (call: Call, controllerId: number) => Promise<unknown>>> = {
  'CreateTopics with valid and invalid counts': async (call, controllerId) => {
    const assignments = BROKER_IDS.map((id, partitionIndex) => ({ partitionIndex, brokerIds: [id, 3 - id] }));
    const results = [];
    for (const topic of [
      { name: TOPIC, numPartitions: -1, replicationFactor: -1, assignments },
      { name: 'many-replicas', numPartitions: 1, replicationFactor: 3, assignments: [] },
      { name: 'no-replicas', numPartitions: 1, replicationFactor: 0, assignments: [] },
      { name: 'no-partitions', numPartitions: 0, replicationFactor: 1, assignments: [] },
    ]) {
      const { topics } = await call(controllerId, 'createTopics', 2, {
        topics: [{ ...topic, configs: [] }],
        timeoutMs: TIMEOUT_MS,
      });
      results.push(...topics.map(resultOf));
    }
    return results;
  },

  'DescribeConfigs right after each AlterConfigs': async (call, controllerId) => {
    const resource = { resourceType: ConfigResourceType.TOPIC, resourceName: TOPIC };
    const results = [];
    for (let change = 1; change <= CHANGES; change++) {
      const configs = [{ name: 'retention.ms', value: `${change}000000` }];
      const { responses } = await call(controllerId, 'alterConfigs', 0, {
        resources: [{ ...resource, configs }],
        validateOnly: false,
      });
      const resources = [{ ...resource, configurationKeys: ['retention.ms'] }];
      const described = await call(controllerId, 'describeConfigs', 0, { resources });
      results.push(
        responses.map(resultOf),
        described.results.map((one) => [resultOf(one), one.configs[0]?.value]),
      );
    }
    return results;
  },

  'a transaction on both brokers': async (call) => {
    const transactionalId = 'billing';
    const finding = { key: transactionalId, keyType: 1 };
    const { nodeId } = await until('there is a coordinator', () => call(1, 'findCoordinator', 1, finding), succeeded);
    const starting = { transactionalId, transactionTimeoutMs: 60_000 };
    const { producerId, producerEpoch } = await until(
      'it is loaded',
      () => call(nodeId, 'initProducerId', 0, starting),
      succeeded,
    );
    await call(nodeId, 'addPartitionsToTxn', 0, {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: [{ name: TOPIC, partitions: [0, 1] }],
    });
    const producer = { producerId: Number(producerId), producerEpoch, baseSequence: 0, transactional: true };
    const record = { key: null, value: Buffer.from('a'), timestamp: Date.now() };
    const records = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, ...producer, records: [record] });
    for (const [index, leaderId] of BROKER_IDS.entries()) {
      const topicData = [{ name: TOPIC, partitionData: [{ index, records }] }];
      await call(leaderId, 'produce', 3, { transactionalId, acks: -1, timeoutMs: TIMEOUT_MS, topicData });
    }
    await call(nodeId, 'endTxn', 0, { transactionalId, producerId, producerEpoch, committed: true });
    const stableOffsets = [];
    for (const [partition, leaderId] of BROKER_IDS.entries()) {
      const topics = [{ topic: TOPIC, partitions: [{ partition, fetchOffset: 0, partitionMaxBytes: 1000 }] }];
      const { responses } = await call(leaderId, 'fetch', 4, { maxWaitMs: 15_000, minBytes: 1, isolationLevel: 1, topics });
      stableOffsets.push(String(responses[0]?.partitions[0]?.lastStableOffset));
    }
    return stableOffsets;
  },

  'an ACL that is created, enforced and deleted': async (call, controllerId) => {
    const acl = { ...ALLOWED_READ, resourceName: 'secret' };
    const filter = {
      resourceTypeFilter: 2,
      resourceNameFilter: 'secret',
      principalFilter: null,
      hostFilter: null,
      operation: 1,
      permissionType: 1,
    };
    const created = await call(controllerId, 'createAcls', 0, { creations: [acl] });
    const described = await call(controllerId, 'describeAcls', 0, filter);
    const { topics } = await call(controllerId, 'metadata', 4, { topics: [{ name: 'secret' }], allowAutoTopicCreation: false });
    const deleted = await call(controllerId, 'deleteAcls', 0, { filters: [filter] });
    // Release 0.11 denies that the topic exists; see FINDINGS.md.
    const isHidden = process.env['LIKE'] === 'kafka:0.11' && topics[0]?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    return [created, described, isHidden ? ErrorCode.TOPIC_AUTHORIZATION_FAILED : topics[0]?.errorCode, deleted];
  },

  'a topic that only one user may describe': async (call, controllerId) => {
    const topic = { name: TOPIC_OF_USER, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
    const { topics } = await call(controllerId, 'createTopics', 2, { topics: [topic], timeoutMs: TIMEOUT_MS });
    const creations = [{ ...ALLOWED_READ, resourceName: TOPIC_OF_USER }];
    return [topics.map(resultOf), await call(2, 'createAcls', 0, { creations })];
  },
};

async function resultsOf(brokers: readonly Broker[], saslPort: number): Promise<Map<string, unknown>> {
  const clients = brokers.map((broker) => new PlainClient(address(broker.address), 2 * TIMEOUT_MS, APIS_WITH_ALL_VERSIONS));
  const call: Call = (brokerId, name, version, request) =>
    (clients[brokerId - 1] as PlainClient).call(name, request, version, 'clusters');
  try {
    const { controllerId } = await until(
      'both brokers are known',
      () => call(2, 'metadata', 1, { topics: [] }),
      (answer) => answer.brokers.length === brokers.length && answer.controllerId > 0,
    );
    const results = new Map<string, unknown>();
    for (const [name, run] of Object.entries(CASES)) results.set(name, await run(call, controllerId));
    return new Map([...results, ...(await loginsAt({ host: '127.0.0.1', port: saslPort }))]);
  } finally {
    for (const client of clients) client.close();
  }
}

const listenersAt = (port: number, saslPort: number): string =>
  `listeners=PLAINTEXT://127.0.0.1:${port},SASL_PLAINTEXT://127.0.0.1:${saslPort}`;

export async function compareClusters(folder: string, jars: string, like: string, checks: Checks): Promise<void> {
  const hasNewerAuthorizer = Number.parseFloat(like.replace('kafka:', '')) >= 2.5;
  const settings = [
    `authorizer.class.name=kafka.security.${hasNewerAuthorizer ? 'authorizer.AclAuthorizer' : 'auth.SimpleAclAuthorizer'}`,
    'allow.everyone.if.no.acl.found=true',
    'transaction.state.log.replication.factor=1',
    'transaction.state.log.min.isr=1',
    ENABLED_MECHANISMS,
    ...FEW_INTERNAL_PARTITIONS,
  ];
  const kafka: Broker[] = [];
  const blumfeld: Broker[] = [];
  try {
    const zooKeeperPort = await freePort();
    const jaasFlag = writeJaasFile(folder);
    // Release 0.11 cannot respond to Metadata on a listener that another broker lacks.
    const saslPorts = [await freePort(), await freePort()] as const;
    let kafkaSaslPort = 0;
    for (const id of BROKER_IDS) {
      kafkaSaslPort = await freePort();
      const zooKeeper = { port: zooKeeperPort, isRunning: id > 1 };
      const port = await freePort();
      const ofKafka = [...settings, listenersAt(port, kafkaSaslPort), `broker.id=${id}`];
      kafka.push(await startOlderKafka(join(folder, `kafka-${id}`), jars, port, ofKafka, zooKeeper, [jaasFlag]));
    }
    const nodes = await new Nodes('', join(folder, 'cluster'), {
      ...FIRST_IS_CONTROLLER,
      brokers: ['Blumfeld'],
      settingsOf: ({ id, port, controllers }) => [
        ...settings,
        id === 1 ? `${listenersAt(port, saslPorts[0])},CONTROLLER://${controllers}` : listenersAt(port, saslPorts[1]),
      ],
      run: (args) => runBlumfeld(args, { BLUMFELD_LIKE: like, KAFKA_OPTS: jaasFlag }),
    }).open();
    blumfeld.push(...BROKER_IDS.map((id) => nodes.processOf(id)));
    await addScramUser(jars, zooKeeperPort, USER.name, USER.password);
    const [theirs, own] = await Promise.all([resultsOf(kafka, kafkaSaslPort), resultsOf(blumfeld, saslPorts[1])]);
    for (const [name, expected] of theirs) {
      const shown = `Apache Kafka: ${JSON.stringify(expected)}\nBlumfeld: ${JSON.stringify(own.get(name))}`;
      checks.check(`in a secured cluster: ${name}`, isDeepStrictEqual(expected, own.get(name)) ? undefined : shown);
    }
  } catch (error) {
    checks.broke('the comparison of clusters', error);
  } finally {
    await Promise.all([...kafka, ...blumfeld].map((broker) => broker.kill()));
  }
}
