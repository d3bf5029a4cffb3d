/** Creates the topics, groups and transactions that the requests of the ACL table name, on Blumfeld or on Apache Kafka. */
import { until } from '../../../compat/until.ts';
import { subtopology } from '../../machine/group/streams/applications.ts';
import type { Ask } from '../../support/handlers.ts';

export const TOPICS = ['hidden', 'seen'];
export const STREAMS_TOPICS = ['source', 'sink', 'repartition', 'changelog'];
export const UNKNOWN_ID = 'BBBBBBBBBBBBBBBBBBBBBA';

/** Members and transactions outlast the table without heartbeats. */
const LIFETIME_MS = 900_000;

export const ACL_TABLE_SETTINGS: Readonly<Record<string, string>> = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS',
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
  'share.coordinator.state.topic.num.partitions': '1',
  ...Object.fromEntries(
    ['consumer', 'share', 'streams'].flatMap((type) => [
      [`group.${type}.session.timeout.ms`, String(LIFETIME_MS)] as const,
      [`group.${type}.max.session.timeout.ms`, String(LIFETIME_MS)] as const,
    ]),
  ),
};

export interface AclResources {
  readonly askAsAdmin: Ask;
  readonly topicIds: ReadonlyMap<string, string>;
  /** Returns the id of the topic, also if it exists already. */
  createTopic(name: string): Promise<string>;
}

export const newTopic = (name: string) => ({ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] });

const JOIN = { memberId: 'member', memberEpoch: 0, rebalanceTimeoutMs: LIFETIME_MS };

/** The source topic is missing, so the broker creates no internal topics. */
export function streamsJoin(groupId: string, sourceTopic = 'source') {
  const topics = {
    ...subtopology('0', { sourceTopics: [sourceTopic], keeps: ['changelog'] }),
    repartitionSinkTopics: ['sink'],
    repartitionSourceTopics: [{ name: 'repartition', partitions: 1, replicationFactor: 1, topicConfigs: [] }],
  };
  const tasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] };
  return {
    groupId,
    ...JOIN,
    ...tasks,
    endpointInformationEpoch: -1,
    processId: 'p',
    clientTags: [],
    topology: { epoch: 0, subtopologies: [topics] },
  };
}

const hasError = (value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  Object.entries(value).some(([key, field]) => (/errorCode$/i.test(key) ? field !== 0 : hasError(field)));

export async function createAclResources(askAsAdmin: Ask): Promise<AclResources> {
  const topicIds = new Map<string, string>();
  async function createTopic(name: string): Promise<string> {
    const [topic] = (await askAsAdmin('createTopics', 7, { topics: [newTopic(name)] })).topics;
    if (topic?.errorCode === 0) topicIds.set(name, topic.topicId);
    return topicIds.get(name) ?? UNKNOWN_ID;
  }

  // Coordinators return errors until they have loaded their topics.
  const ask: Ask = (api, version, request) =>
    until(
      api,
      () => askAsAdmin(api, version, request),
      (response) => !hasError(response),
    );

  for (const name of TOPICS) await createTopic(name);
  for (const keyType of [0, 1, 2]) await ask('findCoordinator', 6, { keyType, coordinatorKeys: [`idle:${UNKNOWN_ID}:0`] });
  await createGroups(ask);
  await createTransactions(ask);
  return { askAsAdmin, topicIds, createTopic };
}

async function createGroups(ask: Ask): Promise<void> {
  const partitions = [{ partitionIndex: 0, committedOffset: 0, committedMetadata: '', startOffset: 0 }];
  for (const groupId of ['mine', 'other']) {
    await ask('offsetCommit', 9, { groupId, memberId: '', topics: TOPICS.map((name) => ({ name, partitions })) });
  }
  await ask('alterShareGroupOffsets', 0, { groupId: 'idle', topics: TOPICS.map((topicName) => ({ topicName, partitions })) });
  await ask('streamsGroupHeartbeat', 0, streamsJoin('streams'));

  const subscription = { ...JOIN, subscribedTopicNames: TOPICS, topicPartitions: [] };
  for (const [api, groupId] of [
    ['consumerGroupHeartbeat', 'consumers'],
    ['shareGroupHeartbeat', 'sharers'],
  ] as const) {
    await until(
      `the assignment of ${groupId}`,
      () => ask(api, 1, { groupId, ...subscription }),
      ({ assignment }) => assignment?.topicPartitions.length === TOPICS.length,
    );
  }
}

async function createTransactions(ask: Ask): Promise<void> {
  for (const transactionalId of ['mine', 'other']) {
    const { producerId, producerEpoch } = await ask('initProducerId', 5, { transactionalId, transactionTimeoutMs: LIFETIME_MS });
    await ask('addPartitionsToTxn', 3, {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: TOPICS.map((name) => ({ name, partitions: [0] })),
    });
  }
}
