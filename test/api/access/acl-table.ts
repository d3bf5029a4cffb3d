/**
 * The permissions that each API needs. Most requests also name the topic `hidden`, or the group or transactional id `other`, so
 * that these permissions allow only a part of them. No request changes the response to a later one.
 */
import type { AclOperation, ResourceType } from '../../../src/wire/acl.ts';
import { ConfigResourceType } from '../../../src/wire/config-resource.ts';
import { APIS, type ApiName, type ApiTypes } from '../../../src/wire/generated/apis.ts';
import { ZERO_UUID } from '../../../src/wire/uuid.ts';
import { batchOf } from '../../support/small-broker.ts';
import { type AclResources, newTopic, STREAMS_TOPICS, streamsJoin, TOPICS, UNKNOWN_ID } from './acl-resources.ts';

type Operation = keyof typeof AclOperation;
export type Permission = `${Operation} CLUSTER` | `${Operation} ${keyof typeof ResourceType} ${string}`;

type Draft<N extends ApiName> = ApiTypes[N]['requestDraft'];

interface RowOptions {
  /** Default: the newest. */
  readonly version?: number;
  /** Tells apart the rows of one version. */
  readonly note?: string;
  /** A permission that replaces the needed ones. */
  readonly or?: Permission;
  readonly isForController?: boolean;
}

export interface AclRow extends RowOptions {
  readonly api: ApiName;
  readonly version: number;
  readonly needs: readonly Permission[];
  readonly buildRequest: (resources: AclResources) => Draft<ApiName> | Promise<Draft<ApiName>>;
}

function row<N extends ApiName>(
  api: N,
  needs: readonly Permission[],
  request: Draft<N> | ((resources: AclResources) => Draft<N> | Promise<Draft<N>>),
  options: RowOptions = {},
): AclRow {
  const buildRequest = typeof request === 'function' ? request : () => request;
  return { api, needs, buildRequest, version: APIS[api].maxVersion, ...options };
}

const GROUPS = ['other', 'mine'];
const timeoutMs = 30_000;

const named = <T>(fields: T, names = TOPICS) => names.map((name) => ({ name, ...fields }));
const withTopicNames = <T>(fields: T) => TOPICS.map((topicName) => ({ topicName, ...fields }));
const withIds = <T>({ topicIds }: AclResources, fields: T, names = [...TOPICS, 'missing']) =>
  names.map((name) => ({ topicId: topicIds.get(name) ?? UNKNOWN_ID, ...fields }));

const UNKNOWN_PRODUCER = { producerId: 777_777, producerEpoch: 0 };
const PRODUCE = { acks: -1, timeoutMs };
const batch = (records = batchOf(['a'])) => ({ partitionData: [{ index: 0, records }] });
const TRANSACTIONAL_BATCH = batch(batchOf(['a'], { ...UNKNOWN_PRODUCER, baseSequence: 0, transactional: true }));
const FETCH = { maxWaitMs: 0, minBytes: 0 };
const FETCHED = { partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }] };
const FETCH_BY_NAME = { ...FETCH, topics: TOPICS.map((topic) => ({ topic, ...FETCHED })) };

const RECORD_ROWS = [
  row('produce', ['WRITE TOPIC seen'], (resources) => ({ ...PRODUCE, topicData: withIds(resources, batch()) })),
  row('produce', ['WRITE TOPIC seen'], { ...PRODUCE, topicData: named(batch(), [...TOPICS, 'missing']) }, { version: 12 }),
  row(
    'produce',
    ['WRITE TRANSACTIONAL_ID mine', 'WRITE TOPIC seen'],
    { ...PRODUCE, transactionalId: 'mine', topicData: named(TRANSACTIONAL_BATCH) },
    { version: 11, note: 'transaction' },
  ),
  row('produce', [], { ...PRODUCE, topicData: named(TRANSACTIONAL_BATCH) }, { version: 11, note: 'no transactional id' }),
  row('produce', [], { ...PRODUCE, topicData: named(batch(Buffer.alloc(0))) }, { version: 12, note: 'no batch' }),
  row('produce', [], { ...PRODUCE, topicData: named(batch(Buffer.alloc(80))) }, { version: 12, note: 'unreadable batch' }),
  row(
    'produce',
    [],
    { ...PRODUCE, topicData: named(batch(batchOf(['a']).fill(7, 22, 23))) },
    { version: 6, note: 'unknown codec' },
  ),
  row('fetch', ['READ TOPIC seen'], (resources) => ({ ...FETCH, topics: withIds(resources, FETCHED) })),
  row('fetch', ['READ TOPIC seen'], FETCH_BY_NAME, { version: 12 }),
  row('fetch', ['CLUSTER_ACTION CLUSTER'], { ...FETCH_BY_NAME, replicaId: 7 }, { version: 12, note: 'follower' }),
  ...[1, 11].map((version) =>
    row(
      'listOffsets',
      ['DESCRIBE TOPIC seen'],
      { replicaId: -1, topics: named({ partitions: [{ partitionIndex: 0, timestamp: -2 }] }) },
      { version },
    ),
  ),
  row('deleteRecords', ['DELETE TOPIC seen'], {
    topics: named({ partitions: [{ partitionIndex: 0, offset: 0 }] }, [...TOPICS, 'hidden']),
    timeoutMs,
  }),
  row(
    'offsetForLeaderEpoch',
    ['DESCRIBE TOPIC seen'],
    { topics: TOPICS.map((topic) => ({ topic, partitions: [{ partition: 0, leaderEpoch: 0 }] })) },
    { or: 'CLUSTER_ACTION CLUSTER' },
  ),
  row('describeProducers', ['READ TOPIC seen'], { topics: named({ partitionIndexes: [0] }, [...TOPICS, 'missing', 'invalid!']) }),
];

const WITH_OPERATIONS = { includeClusterAuthorizedOperations: true, includeTopicAuthorizedOperations: true };
const pageFrom = (topicName: string, partitionIndex: number, names: string[]) =>
  row(
    'describeTopicPartitions',
    [],
    { topics: named({}, names), cursor: { topicName, partitionIndex } },
    { note: `[${names.join()}] from ${topicName} ${partitionIndex}`, or: 'DESCRIBE TOPIC seen' },
  );

const TOPIC_ROWS = [
  row(
    'metadata',
    ['DESCRIBE TOPIC seen'],
    { topics: named({}, [...TOPICS, 'missing']), allowAutoTopicCreation: false },
    { or: 'DESCRIBE TOPIC missing' },
  ),
  row('metadata', ['DESCRIBE TOPIC seen'], { topics: named({}) }, { version: 0 }),
  row('metadata', ['DESCRIBE TOPIC seen'], { topics: [] }, { version: 0, note: 'all topics' }),
  row('metadata', ['DESCRIBE TOPIC seen'], { topics: null }, { note: 'all topics' }),
  row(
    'metadata',
    ['DESCRIBE TOPIC seen', 'DESCRIBE CLUSTER', 'CREATE CLUSTER'],
    { topics: named({}), ...WITH_OPERATIONS },
    { version: 10, note: 'operations' },
  ),
  row('metadata', ['DESCRIBE TOPIC seen'], { topics: named({}) }, { version: 10 }),
  row(
    'metadata',
    ['DESCRIBE TOPIC seen'],
    (resources) => ({ topics: [...withIds(resources, { name: null }), { name: 'hidden' }] }),
    { version: 12, note: 'ids' },
  ),
  row('metadata', [], (resources) => ({ topics: withIds(resources, { name: 'seen' }) }), { version: 11, note: 'ids' }),
  row(
    'metadata',
    ['DESCRIBE TOPIC seen'],
    (resources) => ({ topics: [...withIds(resources, { name: null }, ['seen']), { name: 'hidden' }] }),
    { note: 'id and name' },
  ),
  row('metadata', [], { topics: [] }, { note: 'no topics' }),
  row('metadata', [], { topics: [{ name: null }] }, { version: 11, note: 'no name' }),
  // The name is checked after the permission, so this topic is never created.
  row(
    'metadata',
    ['DESCRIBE TOPIC invalid!', 'CREATE TOPIC invalid!'],
    { topics: [{ name: 'invalid!' }] },
    { note: 'creation', or: 'CREATE CLUSTER' },
  ),
  row('describeTopicPartitions', ['DESCRIBE TOPIC seen'], { topics: named({}) }),
  row('describeTopicPartitions', ['DESCRIBE TOPIC seen'], { topics: [] }, { note: 'all topics' }),
  pageFrom('hidden', 0, TOPICS),
  pageFrom('seen', 0, TOPICS),
  pageFrom('seen', 1, TOPICS),
  pageFrom('seen', -1, TOPICS),
  pageFrom('gone', 0, TOPICS),
  pageFrom('gone', 0, []),
  row(
    'createTopics',
    ['CREATE TOPIC new', 'DESCRIBE_CONFIGS TOPIC new'],
    { topics: ['hidden', 'new', 'twice', 'twice', '__cluster_metadata'].map(newTopic), validateOnly: true },
    { or: 'CREATE CLUSTER' },
  ),
  row(
    'createTopics',
    ['CREATE TOPIC new'],
    { topics: [newTopic('hidden'), { ...newTopic('new'), numPartitions: 1_000_000 }], validateOnly: true },
    { note: 'too many partitions', or: 'CREATE CLUSTER' },
  ),
  row(
    'createTopics',
    ['CREATE TOPIC new'],
    {
      topics: [newTopic('hidden'), { ...newTopic('new'), configs: [{ name: 'x'.repeat(32_767), value: '' }] }],
      validateOnly: true,
    },
    { note: 'too long a message', or: 'CREATE CLUSTER' },
  ),
  row('createPartitions', ['ALTER TOPIC seen'], {
    topics: named({ count: 2, assignments: null }, [...TOPICS, 'twice', 'twice']),
    timeoutMs,
    validateOnly: true,
  }),
  row(
    'createPartitions',
    ['ALTER TOPIC seen'],
    { topics: named({ count: 2 ** 31 - 1, assignments: null }), timeoutMs, validateOnly: true },
    { note: 'too many partitions' },
  ),
];

const { TOPIC, GROUP, BROKER, BROKER_LOGGER, CLIENT_METRICS } = ConfigResourceType;
const CONFIG_RESOURCES = [
  ...TOPICS.map((resourceName) => ({ resourceType: TOPIC, resourceName })),
  { resourceType: GROUP, resourceName: 'mine' },
  { resourceType: BROKER, resourceName: '1' },
  { resourceType: BROKER_LOGGER, resourceName: '1' },
  { resourceType: CLIENT_METRICS, resourceName: 'metrics' },
];
const UNKNOWN_RESOURCE = { resourceType: 0, resourceName: 'unknown' };
const RETENTION = { name: 'retention.ms', configOperation: 0, value: '1' };
const CONFIG_CHANGES = [
  { resourceName: 'repeated-config', configs: [RETENTION, RETENTION] },
  { resourceName: 'no-value', configs: [{ ...RETENTION, value: null }] },
  { resourceName: 'hidden', configs: [{ ...RETENTION, configOperation: 1, value: null }] },
  { resourceName: 'seen', configs: [RETENTION] },
].map((change) => ({ resourceType: TOPIC, ...change }));

const CONFIG_ROWS = [
  row('describeConfigs', ['DESCRIBE_CONFIGS TOPIC seen', 'DESCRIBE_CONFIGS GROUP mine', 'DESCRIBE_CONFIGS CLUSTER'], {
    resources: CONFIG_RESOURCES.map((resource) => ({ ...resource, configurationKeys: ['retention.ms'] })),
  }),
  row(
    'describeConfigs',
    [],
    {
      resources: [{ resourceType: TOPIC, resourceName: 'hidden' }, UNKNOWN_RESOURCE].map((resource) => ({
        ...resource,
        configurationKeys: null,
      })),
    },
    { note: 'unknown type' },
  ),
  ...(['alterConfigs', 'incrementalAlterConfigs'] as const).flatMap((api) => [
    row(api, ['ALTER_CONFIGS TOPIC seen', 'ALTER_CONFIGS GROUP mine', 'ALTER_CONFIGS CLUSTER'], {
      resources: [...CONFIG_RESOURCES, UNKNOWN_RESOURCE].map((resource) => ({ ...resource, configs: [] })),
      validateOnly: true,
    }),
    row(api, ['ALTER_CONFIGS TOPIC seen'], { resources: CONFIG_CHANGES, validateOnly: true }, { note: 'invalid changes' }),
  ]),
  // Apache Kafka never responds if AlterConfigs repeats a resource.
  row(
    'incrementalAlterConfigs',
    [],
    {
      resources: ['twice', 'twice'].map((resourceName) => ({ resourceType: TOPIC, resourceName, configs: [] })),
      validateOnly: true,
    },
    { note: 'repeated resource' },
  ),
  row('listConfigResources', ['DESCRIBE_CONFIGS CLUSTER'], { resourceTypes: [BROKER] }),
];

const STRANGER = { groupId: 'mine', memberId: 'stranger', generationId: 7 };
const COMMITTED = { partitions: [{ partitionIndex: 0, committedOffset: 0, committedMetadata: '' }] };
const FIRST_PARTITION = { partitionIndexes: [0] };
const TO_COMMIT: Permission[] = ['READ GROUP mine', 'READ TOPIC seen'];
const TO_SEE_OFFSETS: Permission[] = ['DESCRIBE GROUP mine', 'DESCRIBE TOPIC seen'];
const SHARE_KEY = { keyType: 2, coordinatorKeys: [`mine:${UNKNOWN_ID}:0`] };

const GROUP_ROWS = [
  row('findCoordinator', ['DESCRIBE GROUP mine'], { coordinatorKeys: GROUPS }, { version: 4 }),
  row('findCoordinator', ['DESCRIBE GROUP mine'], { key: 'mine' }, { version: 3 }),
  row('findCoordinator', ['DESCRIBE TRANSACTIONAL_ID mine'], { keyType: 1, coordinatorKeys: GROUPS }, { note: 'transaction' }),
  row('findCoordinator', ['DESCRIBE TRANSACTIONAL_ID mine'], { keyType: 1, key: 'mine' }, { version: 3, note: 'transaction' }),
  row('findCoordinator', ['CLUSTER_ACTION CLUSTER'], SHARE_KEY, { version: 6, note: 'share partition' }),
  row('findCoordinator', [], SHARE_KEY, { version: 5, note: 'share partition' }),
  row('findCoordinator', [], { keyType: 9, coordinatorKeys: ['mine'] }, { note: 'unknown type' }),
  row('joinGroup', ['READ GROUP mine'], { ...STRANGER, sessionTimeoutMs: 1, protocolType: 'consumer', protocols: [] }),
  row('syncGroup', ['READ GROUP mine'], { ...STRANGER, protocolType: 'consumer', protocolName: 'range', assignments: [] }),
  row('syncGroup', [], { ...STRANGER, assignments: [] }, { note: 'no protocol' }),
  row('heartbeat', ['READ GROUP mine'], STRANGER),
  row('leaveGroup', ['READ GROUP mine'], { groupId: 'mine', members: [{ memberId: 'stranger' }] }),
  row('describeGroups', ['DESCRIBE GROUP mine'], { groups: GROUPS }),
  row('describeGroups', ['DESCRIBE GROUP mine'], { groups: GROUPS, includeAuthorizedOperations: true }, { note: 'operations' }),
  row('listGroups', ['DESCRIBE GROUP mine'], { typesFilter: ['classic'] }, { or: 'DESCRIBE CLUSTER' }),
  row('deleteGroups', ['DELETE GROUP consumers'], { groupsNames: ['missing', 'missing', 'consumers'] }),
  row('offsetCommit', TO_COMMIT, (resources) => ({ groupId: 'mine', memberId: '', topics: withIds(resources, COMMITTED) })),
  row(
    'offsetCommit',
    TO_COMMIT,
    { groupId: 'mine', memberId: '', topics: named(COMMITTED, [...TOPICS, 'missing']) },
    { version: 9 },
  ),
  ...['consumers', 'missing'].map((groupId) =>
    row(
      'offsetDelete',
      [`DELETE GROUP ${groupId}`, ...(groupId === 'missing' ? [] : (['READ TOPIC seen'] as const))],
      { groupId, topics: named({ partitions: [{ partitionIndex: 0 }] }) },
      { note: groupId },
    ),
  ),
  ...[1, 7].map((version) =>
    row('offsetFetch', TO_SEE_OFFSETS, { groupId: 'mine', topics: named(FIRST_PARTITION) }, { version }),
  ),
  row('offsetFetch', TO_SEE_OFFSETS, { groupId: 'mine', topics: null }, { version: 7, note: 'all topics' }),
  row(
    'offsetFetch',
    TO_SEE_OFFSETS,
    { groups: GROUPS.map((groupId) => ({ groupId, topics: named(FIRST_PARTITION) })) },
    { version: 8 },
  ),
  row(
    'offsetFetch',
    TO_SEE_OFFSETS,
    (resources) => ({ groups: [{ groupId: 'mine', topics: withIds(resources, FIRST_PARTITION) }] }),
    { version: 10 },
  ),
  ...[9, 10].map((version) =>
    row(
      'offsetFetch',
      TO_SEE_OFFSETS,
      { groups: GROUPS.map((groupId) => ({ groupId, topics: null })) },
      { version, note: 'all topics' },
    ),
  ),
  row(
    'offsetFetch',
    ['DESCRIBE GROUP consumers'],
    { groups: [{ groupId: 'consumers', memberId: 'stranger', memberEpoch: 7, topics: named(FIRST_PARTITION) }] },
    { version: 9, note: 'unknown member' },
  ),
];

const toDescribe = (topics: readonly string[]) => topics.map((topic): Permission => `DESCRIBE TOPIC ${topic}`);
const SUBSCRIPTION = { memberId: 'stranger', memberEpoch: 7, subscribedTopicNames: TOPICS };
const SHARE_FETCH = {
  ...FETCH,
  groupId: 'sharers',
  memberId: UNKNOWN_ID,
  shareSessionEpoch: 0,
  maxRecords: 1,
  batchSize: 1,
  topics: [],
  forgottenTopicsData: [],
};
const ACKNOWLEDGED = {
  partitions: [{ partitionIndex: 7, acknowledgementBatches: [{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: [1] }] }],
};
const TO_SHARE: Permission[] = ['READ GROUP sharers', 'READ TOPIC seen'];
const TO_SEE_SHARE_OFFSETS: Permission[] = ['DESCRIBE GROUP idle', 'DESCRIBE TOPIC seen'];
const START_OFFSETS = withTopicNames({ partitions: [{ partitionIndex: 0, startOffset: 0 }] });

let sessionCount = 0;

async function acknowledgeInNewSession(resources: AclResources) {
  // A session ends with the connection of its member's earlier requests.
  const request = { ...SHARE_FETCH, memberId: `member-${sessionCount++}` };
  await resources.askAsAdmin('shareFetch', 2, request);
  return { ...request, shareSessionEpoch: 1, topics: withIds(resources, ACKNOWLEDGED, TOPICS) };
}

const NEWER_GROUP_ROWS = [
  row('consumerGroupHeartbeat', ['READ GROUP consumers', ...toDescribe(TOPICS)], { groupId: 'consumers', ...SUBSCRIPTION }),
  row('consumerGroupDescribe', ['DESCRIBE GROUP consumers', ...toDescribe(TOPICS)], {
    groupIds: ['other', 'consumers'],
    includeAuthorizedOperations: true,
  }),
  row('shareGroupHeartbeat', ['READ GROUP sharers', ...toDescribe(TOPICS)], { groupId: 'sharers', ...SUBSCRIPTION }),
  row(
    'shareGroupHeartbeat',
    ['READ GROUP sharers'],
    { groupId: 'sharers', ...SUBSCRIPTION, memberId: '' },
    { note: 'no member id' },
  ),
  row('shareGroupDescribe', ['DESCRIBE GROUP sharers', ...toDescribe(TOPICS)], {
    groupIds: ['other', 'sharers'],
    includeAuthorizedOperations: false,
  }),
  row('shareFetch', TO_SHARE, (resources) => ({
    ...SHARE_FETCH,
    topics: withIds(resources, { partitions: [{ partitionIndex: 7, acknowledgementBatches: [] }] }, TOPICS),
  })),
  row('shareFetch', TO_SHARE, acknowledgeInNewSession, { note: 'acknowledgements' }),
  row('shareFetch', [], { ...SHARE_FETCH, groupId: null }, { note: 'no group' }),
  row('shareAcknowledge', TO_SHARE, acknowledgeInNewSession),
  row('describeShareGroupOffsets', TO_SEE_SHARE_OFFSETS, {
    groups: ['other', 'idle'].map((groupId) => ({ groupId, topics: withTopicNames({ partitions: [0] }) })),
  }),
  row('describeShareGroupOffsets', TO_SEE_SHARE_OFFSETS, { groups: [{ groupId: 'idle', topics: null }] }, { note: 'all topics' }),
  row('alterShareGroupOffsets', ['READ GROUP idle', 'READ TOPIC seen'], {
    groupId: 'idle',
    topics: [...START_OFFSETS, { topicName: 'missing', partitions: [] }],
  }),
  row('alterShareGroupOffsets', ['READ GROUP sharers'], { groupId: 'sharers', topics: START_OFFSETS }, { note: 'with members' }),
  row('deleteShareGroupOffsets', ['DELETE GROUP idle', 'READ TOPIC missing'], {
    groupId: 'idle',
    topics: [{ topicName: 'gone' }, { topicName: 'missing' }],
  }),
  row(
    'deleteShareGroupOffsets',
    ['DELETE GROUP sharers', 'READ TOPIC seen'],
    { groupId: 'sharers', topics: withTopicNames({}) },
    { note: 'with members' },
  ),
  // The type of the group is checked after the permissions, so nobody joins.
  row('streamsGroupHeartbeat', ['READ GROUP consumers', ...toDescribe(STREAMS_TOPICS)], streamsJoin('consumers')),
  row('streamsGroupHeartbeat', ['READ GROUP consumers'], streamsJoin('consumers', '__consumer_offsets'), {
    note: 'internal topic',
  }),
  row('streamsGroupDescribe', ['DESCRIBE GROUP streams', ...toDescribe(STREAMS_TOPICS)], {
    groupIds: ['other', 'streams'],
    includeAuthorizedOperations: true,
  }),
  row('streamsGroupTopologyDescriptionUpdate', ['READ GROUP streams'], {
    groupId: 'streams',
    memberId: 'stranger',
    topologyEpoch: 0,
    topologyDescription: { subtopologies: [], globalStores: [] },
  }),
];

const TRANSACTION = { transactionalId: 'mine', ...UNKNOWN_PRODUCER };
const TO_WRITE: Permission = 'WRITE TRANSACTIONAL_ID mine';
const INVALID_TIMEOUT = { transactionalId: 'mine', transactionTimeoutMs: -1 };

const TRANSACTION_ROWS = [
  row(
    'initProducerId',
    ['WRITE TOPIC *'],
    { transactionalId: null, transactionTimeoutMs: timeoutMs },
    { version: 5, or: 'IDEMPOTENT_WRITE CLUSTER' },
  ),
  row('initProducerId', [TO_WRITE], INVALID_TIMEOUT, { version: 5, note: 'transaction' }),
  row(
    'initProducerId',
    ['WRITE TRANSACTIONAL_ID *', 'TWO_PHASE_COMMIT TRANSACTIONAL_ID *'],
    { transactionalId: '', transactionTimeoutMs: timeoutMs, enable2Pc: true },
    { note: 'two phases' },
  ),
  row(
    'addPartitionsToTxn',
    [TO_WRITE, 'WRITE TOPIC seen', 'WRITE TOPIC hidden'],
    {
      v3AndBelowTransactionalId: 'mine',
      v3AndBelowProducerId: UNKNOWN_PRODUCER.producerId,
      v3AndBelowProducerEpoch: 0,
      v3AndBelowTopics: [...named({ partitions: [0] }), { name: 'missing', partitions: [] }],
    },
    { version: 3 },
  ),
  row(
    'addPartitionsToTxn',
    ['CLUSTER_ACTION CLUSTER'],
    { transactions: [{ ...TRANSACTION, topics: named({ partitions: [0] }) }] },
    { version: 4 },
  ),
  row('addOffsetsToTxn', [TO_WRITE, 'READ GROUP mine'], { ...TRANSACTION, groupId: 'mine' }),
  row('txnOffsetCommit', [TO_WRITE, ...TO_COMMIT], { ...TRANSACTION, groupId: 'mine', topics: named(COMMITTED) }, { version: 5 }),
  row('txnOffsetCommit', [TO_WRITE, ...TO_COMMIT], (resources) => ({
    ...TRANSACTION,
    groupId: 'mine',
    topics: withIds(resources, COMMITTED),
  })),
  row('endTxn', [TO_WRITE], { ...TRANSACTION, committed: true }),
  row(
    'writeTxnMarkers',
    ['CLUSTER_ACTION CLUSTER'],
    {
      markers: [
        { ...UNKNOWN_PRODUCER, transactionResult: false, topics: named(FIRST_PARTITION, ['missing']), coordinatorEpoch: 0 },
      ],
    },
    { or: 'ALTER CLUSTER' },
  ),
  row('describeTransactions', ['DESCRIBE TRANSACTIONAL_ID mine', 'DESCRIBE TOPIC seen'], { transactionalIds: ['other', 'mine'] }),
  row('listTransactions', ['DESCRIBE TRANSACTIONAL_ID mine'], { stateFilters: [], producerIdFilters: [] }),
];

const NO_ACL = {
  resourceTypeFilter: 2,
  resourceNameFilter: 'none',
  principalFilter: null,
  hostFilter: null,
  operation: 1,
  permissionType: 1,
};
const FOREIGN_VOTER = { clusterId: 'another', voterId: 7, voterDirectoryId: UNKNOWN_ID, listeners: [] };
const INVALID_PARTITION = { partition: -1, stateEpoch: 0, leaderEpoch: 0, startOffset: 0, stateBatches: [] };
const SHARE_STATE_APIS = [
  'initializeShareGroupState',
  'readShareGroupState',
  'writeShareGroupState',
  'deleteShareGroupState',
  'readShareGroupStateSummary',
] as const;

const CLUSTER_ROWS = [
  row('describeCluster', [], { includeClusterAuthorizedOperations: false }),
  row('describeCluster', ['DESCRIBE CLUSTER'], { includeClusterAuthorizedOperations: true }, { note: 'operations' }),
  row('describeCluster', [], { includeClusterAuthorizedOperations: true, endpointType: 2 }, { note: 'wrong endpoint' }),
  row('describeAcls', ['DESCRIBE CLUSTER'], NO_ACL),
  row('createAcls', ['ALTER CLUSTER'], {
    creations: [{ resourceType: 2, resourceName: '', principal: 'User:a', host: '*', operation: 3, permissionType: 3 }],
  }),
  row('deleteAcls', ['ALTER CLUSTER'], { filters: [NO_ACL] }),
  row('alterReplicaLogDirs', ['ALTER CLUSTER'], { dirs: [{ path: '/missing', topics: named({ partitions: [0] }, ['seen']) }] }),
  ...[1, 5].map((version) =>
    row('describeLogDirs', ['DESCRIBE CLUSTER'], { topics: [{ topic: 'seen', partitions: [0] }] }, { version }),
  ),
  row('electLeaders', ['ALTER CLUSTER'], { electionType: 0, topicPartitions: [{ topic: 'seen', partitions: [0] }] }),
  row('alterPartitionReassignments', ['ALTER CLUSTER'], { topics: named({ partitions: [{ partitionIndex: 0 }] }, ['seen']) }),
  row('listPartitionReassignments', ['DESCRIBE CLUSTER'], {}),
  row('describeClientQuotas', ['DESCRIBE_CONFIGS CLUSTER'], { components: [], strict: false }),
  row('alterClientQuotas', ['ALTER_CONFIGS CLUSTER'], {
    entries: [{ entity: [{ entityType: 'user', entityName: 'a' }], ops: [] }],
    validateOnly: true,
  }),
  row('describeUserScramCredentials', ['DESCRIBE CLUSTER'], { users: [{ name: 'a' }] }),
  row('alterUserScramCredentials', ['ALTER CLUSTER'], { deletions: [{ name: 'a', mechanism: 1 }], upsertions: [] }),
  row('describeQuorum', ['DESCRIBE CLUSTER'], { topics: [{ topicName: 'seen', partitions: [{ partitionIndex: 0 }] }] }),
  row('updateFeatures', ['ALTER CLUSTER'], { featureUpdates: [{ feature: 'missing', maxVersionLevel: 1 }], validateOnly: true }),
  row('unregisterBroker', ['ALTER CLUSTER'], { brokerId: 7 }),
  row('unregisterController', ['ALTER CLUSTER'], { controllerId: 7 }),
  row('addRaftVoter', ['ALTER CLUSTER'], { ...FOREIGN_VOTER, timeoutMs }),
  row('removeRaftVoter', ['ALTER CLUSTER'], FOREIGN_VOTER),
  ...SHARE_STATE_APIS.map((api) =>
    row(api, ['CLUSTER_ACTION CLUSTER'], { groupId: 'idle', topics: [{ topicId: UNKNOWN_ID, partitions: [INVALID_PARTITION] }] }),
  ),
];

const betweenNodes = <N extends ApiName>(api: N, request: Draft<N>) =>
  row(api, ['CLUSTER_ACTION CLUSTER'], request, { note: 'controller', isForController: true });
const FOREIGN_QUORUM = { clusterId: 'another', topics: [] };
const REGISTRATION = { incarnationId: UNKNOWN_ID, listeners: [], features: [] };

const CONTROLLER_ROWS = [
  betweenNodes('vote', FOREIGN_QUORUM),
  betweenNodes('beginQuorumEpoch', FOREIGN_QUORUM),
  betweenNodes('endQuorumEpoch', FOREIGN_QUORUM),
  betweenNodes('fetch', { ...FETCH, ...FOREIGN_QUORUM }),
  betweenNodes('fetchSnapshot', FOREIGN_QUORUM),
  betweenNodes('updateRaftVoter', {
    ...FOREIGN_VOTER,
    currentLeaderEpoch: 0,
    kRaftVersionFeature: { minSupportedVersion: 0, maxSupportedVersion: 1 },
  }),
  betweenNodes('alterPartition', { brokerId: 7, topics: [] }),
  betweenNodes('envelope', {
    requestData: Buffer.alloc(0),
    requestPrincipal: Buffer.alloc(0),
    clientHostAddress: Buffer.alloc(0),
  }),
  betweenNodes('brokerRegistration', { ...REGISTRATION, brokerId: 7, clusterId: 'another', rack: null }),
  betweenNodes('brokerHeartbeat', { brokerId: 7, currentMetadataOffset: 0, wantFence: false, wantShutDown: false }),
  betweenNodes('controllerRegistration', { ...REGISTRATION, controllerId: 8, zkMigrationReady: false }),
  betweenNodes('allocateProducerIds', { brokerId: 7 }),
  betweenNodes('assignReplicasToDirs', { brokerId: 7, directories: [] }),
  row(
    'describeCluster',
    ['ALTER CLUSTER'],
    { includeClusterAuthorizedOperations: false, endpointType: 2 },
    { note: 'controller', isForController: true },
  ),
];

function deletionRow(version: number, note: string, listTopics: (topicId: string) => Omit<Draft<'deleteTopics'>, 'timeoutMs'>) {
  const buildRequest = async (resources: AclResources) => ({ ...listTopics(await resources.createTopic('doomed')), timeoutMs });
  return row('deleteTopics', ['DELETE TOPIC doomed', 'DESCRIBE TOPIC doomed'], buildRequest, {
    version,
    note,
    or: 'DELETE CLUSTER',
  });
}

const byId = (topicId: string) => ({ name: null, topicId });

/** These come last, since their topic would appear in the lists of all topics. */
const DELETION_ROWS = [
  deletionRow(5, 'names', () => ({ topicNames: ['doomed', 'missing', 'twice', 'twice'] })),
  deletionRow(6, 'names', (topicId) => ({ topics: [{ name: 'doomed' }, { name: 'doomed', topicId }, byId(ZERO_UUID)] })),
  deletionRow(6, 'ids', (topicId) => ({ topics: [byId(topicId), byId(UNKNOWN_ID), { name: 'doomed', topicId }] })),
  row('deleteTopics', [], (resources) => ({ topics: withIds(resources, { name: null }, ['hidden', 'hidden']), timeoutMs }), {
    note: 'repeated id',
  }),
  row(
    'deleteTopics',
    ['DESCRIBE TOPIC missing'],
    { topics: [{ name: 'missing' }], timeoutMs },
    { note: 'missing', or: 'DELETE CLUSTER' },
  ),
];

export const ACL_TABLE: readonly AclRow[] = [
  ...RECORD_ROWS,
  ...TOPIC_ROWS,
  ...CONFIG_ROWS,
  ...GROUP_ROWS,
  ...NEWER_GROUP_ROWS,
  ...TRANSACTION_ROWS,
  ...CLUSTER_ROWS,
  ...CONTROLLER_ROWS,
  ...DELETION_ROWS,
];
