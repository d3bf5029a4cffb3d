/** Tests brokers that imitate an older release, with requests in the versions that only these releases serve. */
import { execFileSync } from 'node:child_process';
import { expect } from 'chai';
import { listFolder } from '../../../packaging/folders.ts';
import { APIS_WITH_ALL_VERSIONS } from '../../../src/api/older/codecs.ts';
import { Broker } from '../../../src/library/broker.ts';
import { Cluster } from '../../../src/library/cluster.ts';
import { APIS, type ApiName, type ApiTypes } from '../../../src/wire/generated/apis.ts';
import { ConfigResourceType, ConfigSource } from '../../../src/wire/config-resource.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { OLDER_APIS } from '../../../src/wire/generated/older/older-apis.ts';
import { buildMessageSet } from '../../../src/wire/record/message-set-builder.ts';
import { MAGIC_POSITION } from '../../../src/wire/record-batch.ts';
import { ZERO_UUID } from '../../../src/wire/uuid.ts';
import { PARTS, readPart } from '../../support/bundle-parts.ts';
import { address, NoAnswer, PlainClient } from '../../support/plain-client.ts';
import { batchOf } from '../../support/small-broker.ts';

const TOPIC = 'orders';
const NOTHING = Buffer.alloc(0);

const messages = (...values: string[]): Buffer =>
  buildMessageSet({
    magic: 0,
    codec: 0,
    timestampType: 'CreateTime',
    messages: values.map((value, offset) => ({ offset, timestamp: -1, key: null, value: Buffer.from(value) })),
  });

/** One request for each API that has older versions. All of them can be sent in every older version. */
const REQUESTS: { readonly [N in ApiName]?: ApiTypes[N]['requestDraft'] } = {
  produce: {
    acks: 1,
    timeoutMs: 1000,
    topicData: [{ name: TOPIC, partitionData: [{ index: 0, records: messages('a', 'b') }] }],
  },
  fetch: {
    maxWaitMs: 0,
    minBytes: 0,
    topics: [{ topic: TOPIC, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }] }],
  },
  listOffsets: { replicaId: -1, topics: [{ name: TOPIC, partitions: [{ partitionIndex: 0, timestamp: -1 }] }] },
  offsetCommit: {
    groupId: 'billing',
    topics: [{ name: TOPIC, partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '' }] }],
  },
  offsetFetch: { groupId: 'billing', topics: [{ name: TOPIC, partitionIndexes: [0] }] },
  createTopics: {
    topics: [{ name: TOPIC, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
    timeoutMs: 1000,
  },
  deleteTopics: { topicNames: ['missing'], timeoutMs: 1000 },
  offsetForLeaderEpoch: { topics: [{ topic: TOPIC, partitions: [{ partition: 0, leaderEpoch: 0 }] }] },
  writeTxnMarkers: { markers: [] },
  describeAcls: {
    resourceTypeFilter: 1,
    resourceNameFilter: null,
    principalFilter: null,
    hostFilter: null,
    operation: 1,
    permissionType: 1,
  },
  createAcls: {
    creations: [{ resourceType: 2, resourceName: TOPIC, principal: 'User:alice', host: '*', operation: 3, permissionType: 3 }],
  },
  deleteAcls: {
    filters: [
      {
        resourceTypeFilter: 2,
        resourceNameFilter: null,
        principalFilter: null,
        hostFilter: null,
        operation: 1,
        permissionType: 1,
      },
    ],
  },
  describeConfigs: { resources: [{ resourceType: 2, resourceName: TOPIC, configurationKeys: null }] },
  alterReplicaLogDirs: { dirs: [] },
  describeLogDirs: { topics: null },
  createDelegationToken: { renewers: [], maxLifetimeMs: -1 },
  renewDelegationToken: { hmac: NOTHING, renewPeriodMs: -1 },
  expireDelegationToken: { hmac: NOTHING, expiryTimePeriodMs: -1 },
  describeDelegationToken: { owners: null },
};

describe('A broker like an older release', () => {
  let broker: Broker;
  let client: PlainClient;
  const start = async (like: string): Promise<void> => {
    broker = await Broker.start({ port: 0, like, topics: { [TOPIC]: 1 }, logLevel: 'error' });
    client = new PlainClient(address(broker.bootstrapServers), undefined, APIS_WITH_ALL_VERSIONS);
  };
  const call = <N extends ApiName>(name: N, version: number, draft: ApiTypes[N]['requestDraft']) =>
    client.call(name, draft, version, 'test');

  afterEach(async () => {
    client.close();
    await broker.stop();
  });

  it('advertises what that release advertises with ZooKeeper, or with KRaft', async () => {
    const counts = new Map([
      ['kafka:0.11', 34],
      ['kafka:1.1', 43],
      ['kafka:2.8', 56],
      ['kafka:2.8-kraft', 32],
      ['kafka:3.9', 62],
    ]);
    for (const [like, count] of counts) {
      await start(like);
      const { apiKeys } = await call('apiVersions', 0, {});
      expect(apiKeys.length, like).to.equal(count);
      expect(apiKeys.find(({ apiKey }) => apiKey === 1)?.minVersion, like).to.equal(0);
      client.close();
      await broker.stop();
    }
    await start('kafka:2.8');
  });

  it('answers every older version of every API', async () => {
    await start('kafka:3.9');
    expect(Object.keys(REQUESTS)).to.have.members(Object.keys(OLDER_APIS));
    // The recorder decodes all requests and responses.
    await broker.requests();
    for (const [name, draft] of Object.entries(REQUESTS) as [ApiName, ApiTypes[ApiName]['requestDraft']][]) {
      for (let version = APIS_WITH_ALL_VERSIONS[name].minVersion; version < APIS[name].minVersion; version++) {
        const answer = await call(name, version, draft).catch((error: unknown) => error);
        expect(answer, `${name} ${version}`).not.to.be.instanceOf(Error);
      }
    }
    const recorded = await broker.requests({ api: 'Fetch' });
    expect(recorded.map(({ apiVersion }) => apiVersion)).to.deep.equal([0, 1, 2, 3]);
  });

  it('returns records in the format of the request', async () => {
    await start('kafka:2.8');
    const { responses } = await call('produce', 0, REQUESTS.produce as ApiTypes['produce']['requestDraft']);
    expect(responses[0]?.partitionResponses[0]).to.deep.include({ errorCode: ErrorCode.NONE, baseOffset: 0n });
    const fetched = async (version: number): Promise<Buffer> => {
      const answer = await call('fetch', version, REQUESTS.fetch as ApiTypes['fetch']['requestDraft']);
      return answer.responses[0]?.partitions[0]?.records ?? NOTHING;
    };
    const sent = messages('a', 'b');
    // An incomplete message may follow.
    expect((await fetched(0)).subarray(0, sent.length)).to.deep.equal(sent);
    expect([(await fetched(2))[16], (await fetched(4))[16]]).to.deep.equal([1, 2]);
  });

  it('returns the beginning of a batch that is larger than the limit, before release 3.0', async () => {
    const sizes: number[] = [];
    for (const like of ['kafka:2.8', 'kafka:3.0']) {
      await start(like);
      await call('produce', 0, REQUESTS.produce as ApiTypes['produce']['requestDraft']);
      const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 20 }];
      const request = { maxWaitMs: 0, minBytes: 0, topics: [{ topic: TOPIC, partitions }] };
      for (const version of [2, 3]) {
        const { responses } = await call('fetch', version, request);
        sizes.push(responses[0]?.partitions[0]?.records?.length ?? 0);
      }
      client.close();
      await broker.stop();
    }
    await start('kafka:2.8');
    const [whole = 0] = sizes.splice(1, 1);
    expect(whole).to.be.greaterThan(60);
    expect(sizes).to.deep.equal([20, 0, whole]);
  });

  it('returns the beginning of a batch only in the format of the request', async () => {
    await start('kafka:2.0');
    const topicData = [{ name: TOPIC, partitionData: [{ index: 0, records: batchOf(['x'.repeat(500)]) }] }];
    await call('produce', 3, { acks: 1, timeoutMs: 1000, topicData });
    const topics = [{ topic: TOPIC, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 100 }] }];
    const found = [];
    for (const version of [0, 2]) {
      const { responses } = await call('fetch', version, { maxWaitMs: 0, minBytes: 0, topics });
      const records = responses[0]?.partitions[0]?.records as Buffer;
      found.push({ size: records.length, magic: records[MAGIC_POSITION] });
    }
    expect(found).to.deep.equal([0, 1].map((magic) => ({ size: 100, magic })));
  });

  it('has no deadline for SyncGroup before release 2.8', async () => {
    await start('kafka:2.4');
    await call('findCoordinator', 0, { key: 'billing' });
    const protocols = [{ name: 'range', metadata: NOTHING }];
    const joining = { groupId: 'billing', sessionTimeoutMs: 30_000, memberId: '', protocolType: 'consumer', protocols };
    const { memberId, generationId } = await call('joinGroup', 1, { ...joining, rebalanceTimeoutMs: 0 });
    await broker.time.advance('1s');
    const { errorCode } = await call('syncGroup', 0, { groupId: 'billing', memberId, generationId, assignments: [] });
    expect(errorCode).to.equal(ErrorCode.NONE);
  });

  it('has the error messages of ZooKeeper clusters for wrong numbers of replicas and partitions', async () => {
    await start('kafka:2.4');
    const topics = [
      { name: 'a', numPartitions: 1, replicationFactor: 2, assignments: [], configs: [] },
      { name: 'b', numPartitions: 0, replicationFactor: 1, assignments: [], configs: [] },
    ];
    const created = await call('createTopics', 2, { topics, timeoutMs: 1000 });
    const growing = { topics: [{ name: TOPIC, count: 1, assignments: null }], timeoutMs: 1000, validateOnly: false };
    const grown = await call('createPartitions', 0, growing);
    expect([...created.topics, ...grown.results].map(({ errorMessage }) => errorMessage)).to.have.members([
      'Replication factor: 2 larger than available brokers: 1.',
      'Number of partitions must be larger than 0.',
      'Topic already has 1 partitions.',
    ]);
  });

  it('answers each partition of a request of which some cannot be stored', async () => {
    await start('kafka:0.11');
    const broken = messages('a');
    broken.writeInt32BE(7, 12);
    const { responses } = await call('produce', 1, {
      acks: 1,
      timeoutMs: 1000,
      topicData: [
        { name: 'missing', partitionData: [{ index: 0, records: messages('a') }] },
        { name: TOPIC, partitionData: [{ index: 0, records: broken }] },
      ],
    });
    expect(responses.map(({ name, partitionResponses: [one] }) => [name, one?.errorCode])).to.deep.equal([
      ['missing', ErrorCode.UNKNOWN_TOPIC_OR_PARTITION],
      [TOPIC, ErrorCode.CORRUPT_MESSAGE],
    ]);
  });

  it('ignores later messages of partitions that do not exist', async () => {
    await start('kafka:3.9');
    const broken = messages('a', 'b');
    broken.writeInt32BE(7, broken.length / 2 + 8);
    const partitionData = [
      { index: 0, records: messages('a') },
      { index: 7, records: broken },
    ];
    const { responses } = await call('produce', 1, { acks: 1, timeoutMs: 1000, topicData: [{ name: TOPIC, partitionData }] });
    const errors = responses[0]?.partitionResponses.map(({ errorCode }) => errorCode);
    expect(errors).to.deep.equal([ErrorCode.NONE, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]);
  });

  it('refuses a whole Produce request if one message has an invalid size, from release 2.1 on', async () => {
    const broken = messages('a');
    broken.writeInt32BE(7, 8);
    const partitionData = [
      { index: 0, records: messages('a') },
      { index: 1, records: broken },
    ];
    const errors = [];
    for (const like of ['kafka:2.0', 'kafka:2.8']) {
      await start(like);
      const { responses } = await call('produce', 1, { acks: 1, timeoutMs: 1000, topicData: [{ name: TOPIC, partitionData }] });
      errors.push(responses[0]?.partitionResponses.map(({ errorCode }) => errorCode));
      client.close();
      await broker.stop();
    }
    await start('kafka:2.8');
    const { NONE, CORRUPT_MESSAGE, UNKNOWN_TOPIC_OR_PARTITION } = ErrorCode;
    expect(errors).to.deep.equal([
      [NONE, UNKNOWN_TOPIC_OR_PARTITION],
      [CORRUPT_MESSAGE, CORRUPT_MESSAGE],
    ]);
  });

  it('stores offsets of partitions that do not exist, before release 2.0', async () => {
    const errors = [];
    for (const like of ['kafka:1.1', 'kafka:2.0']) {
      await start(like);
      await call('findCoordinator', 0, { key: 'billing' });
      const partitions = [0, 7].map((partitionIndex) => ({ partitionIndex, committedOffset: 1, committedMetadata: '' }));
      const { topics } = await call('offsetCommit', 2, { groupId: 'billing', topics: [{ name: TOPIC, partitions }] });
      errors.push(topics[0]?.partitions.map(({ errorCode }) => errorCode).toSorted());
      client.close();
      await broker.stop();
    }
    await start('kafka:2.8');
    expect(errors).to.deep.equal([
      [0, 0],
      [0, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION],
    ]);
  });

  it('refuses commits before release 2.4 and heartbeats before 2.6 while a group is completing a rebalance', async () => {
    const { REBALANCE_IN_PROGRESS, UNKNOWN_MEMBER_ID } = ErrorCode;
    const found = [];
    for (const like of ['kafka:1.0', 'kafka:2.3', 'kafka:2.4', 'kafka:2.6']) {
      await start(like);
      await call('findCoordinator', 0, { key: 'billing' });
      const protocols = [{ name: 'range', metadata: Buffer.alloc(0) }];
      const joining = { groupId: 'billing', sessionTimeoutMs: 30_000, memberId: '', protocolType: 'consumer', protocols };
      const member = await call('joinGroup', 0, joining);
      const { errorCode } = await call('heartbeat', 0, { ...member, groupId: 'billing' });
      const { topics } = await call('offsetCommit', 2, REQUESTS.offsetCommit as ApiTypes['offsetCommit']['requestDraft']);
      const { groups } = await call('describeGroups', 0, { groups: ['billing'] });
      found.push([groups[0]?.groupState, topics[0]?.partitions[0]?.errorCode, errorCode]);
      client.close();
      await broker.stop();
    }
    await start('kafka:2.8');
    expect(found).to.deep.equal([
      ['AwaitingSync', REBALANCE_IN_PROGRESS, REBALANCE_IN_PROGRESS],
      ['CompletingRebalance', REBALANCE_IN_PROGRESS, REBALANCE_IN_PROGRESS],
      ['CompletingRebalance', UNKNOWN_MEMBER_ID, REBALANCE_IN_PROGRESS],
      ['CompletingRebalance', UNKNOWN_MEMBER_ID, ErrorCode.NONE],
    ]);
  });

  it('does not ask the transaction coordinator about transactional records before release 3.6', async () => {
    const records = batchOf(['a'], { producerId: 5, producerEpoch: 0, baseSequence: 0, transactional: true });
    const errors = [];
    for (const like of ['kafka:3.5', 'kafka:3.6']) {
      await start(like);
      const topicData = [{ name: TOPIC, partitionData: [{ index: 0, records }] }];
      const { responses } = await call('produce', 7, { transactionalId: 'billing', acks: 1, timeoutMs: 1000, topicData });
      errors.push(responses[0]?.partitionResponses[0]?.errorCode);
      client.close();
      await broker.stop();
    }
    await start('kafka:2.8');
    expect(errors[0]).to.equal(ErrorCode.NONE);
    expect(errors[1]).not.to.equal(ErrorCode.NONE);
  });

  it('shows assignments only while a group is stable', async () => {
    await start('kafka:3.9');
    await call('findCoordinator', 0, { key: 'billing' });
    const assignment = Buffer.from('orders-0');
    const protocols = [{ name: 'range', metadata: NOTHING }];
    const joining = { groupId: 'billing', sessionTimeoutMs: 30_000, protocolType: 'consumer', protocols };
    const shown = async (): Promise<string[]> => {
      const { groups } = await call('describeGroups', 0, { groups: ['billing'] });
      return groups.flatMap(({ groupState, members }) => [groupState, ...members.map((one) => String(one.memberAssignment))]);
    };
    const { memberId, generationId } = await call('joinGroup', 0, { ...joining, memberId: '' });
    await call('syncGroup', 0, { groupId: 'billing', memberId, generationId, assignments: [{ memberId, assignment }] });
    expect(await shown()).to.deep.equal(['Stable', 'orders-0']);
    await call('joinGroup', 0, { ...joining, memberId });
    expect(await shown()).to.deep.equal(['CompletingRebalance', '']);
  });

  it('returns CORRUPT_MESSAGE for invalid records before release 2.4', async () => {
    const topicData = [{ name: TOPIC, partitionData: [{ index: 0, records: messages('a') }] }];
    for (const [like, expected] of [
      ['kafka:2.3', ErrorCode.CORRUPT_MESSAGE],
      ['kafka:2.4', ErrorCode.INVALID_RECORD],
    ] as const) {
      await start(like);
      const { responses } = await call('produce', 3, { acks: 1, timeoutMs: 1000, topicData });
      expect(responses[0]?.partitionResponses[0]?.errorCode, like).to.equal(expected);
      client.close();
      await broker.stop();
    }
    await start('kafka:2.8');
  });

  it('closes the connection for an older message format in Produce 3, before release 2.1', async () => {
    await start('kafka:2.0');
    const topicData = [{ name: TOPIC, partitionData: [{ index: 0, records: messages('a') }] }];
    const answer = await call('produce', 3, { acks: 1, timeoutMs: 1000, topicData }).catch((error: unknown) => error);
    expect((answer as NoAnswer).message).to.equal('closed');
  });

  it('closes the connection of a producer without acknowledgements if its records cannot be stored', async () => {
    await start('kafka:0.11');
    const topicData = [{ name: 'missing', partitionData: [{ index: 0, records: messages('a') }] }];
    const answer = await call('produce', 0, { acks: 0, timeoutMs: 0, topicData }).catch((error: unknown) => error);
    expect(answer).to.be.instanceOf(NoAnswer);
    expect((answer as NoAnswer).message).to.equal('closed');
  });

  it('says that a topic has no leader while it is created', async () => {
    const errors = [];
    for (const like of ['kafka:3.9', 'kafka:3.9-kraft']) {
      await start(like);
      const { topics } = await call('metadata', 4, { topics: [{ name: 'new' }], allowAutoTopicCreation: true });
      errors.push(topics[0]?.errorCode);
      client.close();
      await broker.stop();
    }
    await start('kafka:3.9');
    expect(errors).to.deep.equal([ErrorCode.LEADER_NOT_AVAILABLE, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]);
  });

  it('accepts the topic configs and counts of that release', async () => {
    const errors = async (like: string): Promise<Record<string, number>> => {
      await start(like);
      const found: Record<string, number> = {};
      for (const [name, value] of [
        ['segment.bytes', '100'],
        ['message.timestamp.difference.max.ms', '1000'],
        ['message.downconversion.enable', 'true'],
        ['message.downconversion.enable', 'maybe'],
        ['message.timestamp.after.max.ms', '1000'],
        ['retention.ms', 'x'],
        ['retention.ms', '-2'],
      ] as const) {
        const topic = {
          name: `t-${name}-${value}`,
          numPartitions: 1,
          replicationFactor: 1,
          assignments: [],
          configs: [{ name, value }],
        };
        const { topics } = await call('createTopics', 1, { topics: [topic], timeoutMs: 1000 });
        found[`${name}=${value}`] = topics[0]?.errorCode ?? 0;
      }
      const topic = { name: 'defaults', numPartitions: -1, replicationFactor: -1, assignments: [], configs: [] };
      found['defaults'] = (await call('createTopics', 1, { topics: [topic], timeoutMs: 1000 })).topics[0]?.errorCode ?? 0;
      client.close();
      await broker.stop();
      return found;
    };
    const common = { 'segment.bytes=100': 0, 'message.timestamp.difference.max.ms=1000': 0 };
    expect(await errors('kafka:1.1')).to.deep.equal({
      ...common,
      'message.downconversion.enable=true': ErrorCode.INVALID_CONFIG,
      'message.downconversion.enable=maybe': ErrorCode.INVALID_CONFIG,
      'message.timestamp.after.max.ms=1000': ErrorCode.INVALID_CONFIG,
      'retention.ms=x': ErrorCode.UNKNOWN_SERVER_ERROR,
      'retention.ms=-2': 0,
      defaults: ErrorCode.INVALID_PARTITIONS,
    });
    expect(await errors('kafka:3.9')).to.deep.equal({
      ...common,
      'message.downconversion.enable=true': 0,
      'message.downconversion.enable=maybe': ErrorCode.INVALID_CONFIG,
      'message.timestamp.after.max.ms=1000': 0,
      'retention.ms=x': ErrorCode.INVALID_CONFIG,
      'retention.ms=-2': ErrorCode.INVALID_CONFIG,
      defaults: 0,
    });
    await start('kafka:3.9');
  });

  it('treats a timeout of 0 for a new topic as the release does', async () => {
    const errors = [];
    for (const like of ['kafka:2.8', 'kafka:2.8-kraft', 'kafka:3.0-kraft']) {
      await start(like);
      const topic = { name: 'new', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
      const create = async (timeoutMs: number) =>
        (await call('createTopics', 0, { topics: [topic], timeoutMs })).topics[0]?.errorCode;
      errors.push([await create(0), await create(1000)]);
      client.close();
      await broker.stop();
    }
    await start('kafka:2.8');
    const { NONE, REQUEST_TIMED_OUT, TOPIC_ALREADY_EXISTS } = ErrorCode;
    expect(errors).to.deep.equal([
      [REQUEST_TIMED_OUT, TOPIC_ALREADY_EXISTS],
      [NONE, TOPIC_ALREADY_EXISTS],
      [REQUEST_TIMED_OUT, NONE],
    ]);
  });

  for (const [like, errorCode] of [
    ['kafka:3.2', ErrorCode.NONE],
    ['kafka:3.2-kraft', ErrorCode.REQUEST_TIMED_OUT],
    ['kafka:3.3-kraft', ErrorCode.NONE],
  ] as const) {
    it(`answers ListPartitionReassignments with a timeout of 0 like ${like}`, async () => {
      await start(like);
      expect(await call('listPartitionReassignments', 0, { topics: null, timeoutMs: 0 })).to.include({ errorCode });
    });
  }

  it('returns no id for a topic that is only validated, if the release uses ZooKeeper', async () => {
    await start('kafka:2.8');
    const topics = [{ name: 'new', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
    const ids = [];
    for (const validateOnly of [true, false])
      ids.push((await call('createTopics', 7, { topics, timeoutMs: 1000, validateOnly })).topics[0]?.topicId);
    expect(ids.map((id) => id === ZERO_UUID)).to.deep.equal([true, false]);
  });

  it('has the defaults and topic configs of that release', async () => {
    await start('kafka:0.11');
    const { results } = await call('describeConfigs', 0, {
      resources: [
        { resourceType: 2, resourceName: TOPIC, configurationKeys: null },
        { resourceType: 4, resourceName: '1', configurationKeys: ['message.max.bytes', 'offsets.retention.minutes'] },
      ],
    });
    const [topic, ofBroker] = results.map(({ configs }) => new Map(configs.map((config) => [config.name, config])));
    expect(topic?.size).to.equal(24);
    expect(topic?.get('max.message.bytes')).to.deep.include({ value: '1000012', isDefault: true });
    expect(ofBroker?.get('message.max.bytes')).to.deep.include({ value: '1000012', isDefault: true });
    expect(ofBroker?.get('offsets.retention.minutes')?.value).to.equal('1440');
  });

  it('describes the configs of a new topic by those of that release', async () => {
    await start('kafka:2.8');
    const configs = [
      { name: 'flush.messages', value: '0' },
      { name: 'preallocate', value: 'TRUE' },
    ];
    const topic = { name: 'new', numPartitions: 1, replicationFactor: 1, assignments: [], configs };
    const { topics } = await call('createTopics', 5, { topics: [topic], timeoutMs: 1000 });
    const found = new Map(topics[0]?.configs?.map(({ name, value, configSource }) => [name, [value, configSource]]));
    expect(found.size).to.equal(26);
    expect(found.get('preallocate')?.[0]).to.equal('true');
    expect(found.get('message.format.version')).to.deep.equal(['2.8-IV1', ConfigSource.DEFAULT_CONFIG]);
    expect(found.get('min.insync.replicas')).to.deep.equal(['1', ConfigSource.DEFAULT_CONFIG]);
  });

  for (const [like, name, value, error] of [
    ['kafka:1.1', 'compression.type', 'zstd', 'UNKNOWN_SERVER_ERROR'],
    ['kafka:2.1', 'compression.type', 'zstd', 'NONE'],
    ['kafka:3.9', 'internal.segment.bytes', '1048576', 'INVALID_CONFIG'],
    ['kafka:1.1', 'segment.ms', '0', 'NONE'],
    ['kafka:1.1', 'segment.ms', '', 'UNKNOWN_SERVER_ERROR'],
    ['kafka:1.1', 'segment.ms', '0x0', 'UNKNOWN_SERVER_ERROR'],
    ['kafka:3.9', 'remote.log.copy.disable', 'TRUE', 'INVALID_CONFIG'],
    ['kafka:3.9', 'remote.log.delete.on.disable', 'true', 'INVALID_CONFIG'],
    ['kafka:3.9', 'remote.log.copy.disable', 'false', 'NONE'],
    ['kafka:3.9-kraft', 'remote.log.copy.disable', 'TRUE', 'NONE'],
  ] as const) {
    it(`returns ${error} for a topic with ${name}=${value} if it is like ${like}`, async () => {
      await start(like);
      const topic = { name: 'new', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [{ name, value }] };
      const { topics } = await call('createTopics', 2, { topics: [topic], timeoutMs: 1000 });
      expect(topics[0]?.errorCode).to.equal(ErrorCode[error]);
    });
  }

  it('has no eligible leader replicas, which would restrict changes of broker configs', async () => {
    await start('kafka:2.1');
    const resources = [
      { resourceType: ConfigResourceType.BROKER, resourceName: '', configs: [{ name: 'log.retention.ms', value: '60000' }] },
      { resourceType: ConfigResourceType.BROKER, resourceName: '1', configs: [{ name: 'min.insync.replicas', value: '2' }] },
    ];
    const { responses } = await call('alterConfigs', 1, { resources, validateOnly: false });
    expect(responses.map(({ errorMessage }) => errorMessage)).to.deep.equal([null, null]);
  });

  it('deletes an empty group with its last offset', async () => {
    await start('kafka:2.8');
    await call('findCoordinator', 0, { key: 'billing' });
    await call('offsetCommit', 2, REQUESTS.offsetCommit as ApiTypes['offsetCommit']['requestDraft']);
    const topics = [{ name: TOPIC, partitions: [{ partitionIndex: 0 }] }];
    const deleted = await call('offsetDelete', 0, { groupId: 'billing', topics });
    expect(deleted.topics[0]?.partitions[0]?.errorCode).to.equal(ErrorCode.NONE);
    expect((await call('describeGroups', 0, { groups: ['billing'] })).groups[0]?.groupState).to.equal('Dead');
  });

  it('deletes all empty groups without offsets when a topic is deleted', async () => {
    await start('kafka:2.8');
    await call('findCoordinator', 0, { key: 'billing' });
    await call('offsetCommit', 2, REQUESTS.offsetCommit as ApiTypes['offsetCommit']['requestDraft']);
    const request = {
      groupId: 'joining',
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: 10_000,
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: NOTHING }],
    };
    const { errorCode, memberId } = await call('joinGroup', 5, { ...request, memberId: '' });
    expect(errorCode).to.equal(ErrorCode.MEMBER_ID_REQUIRED);
    await call('deleteTopics', 1, { topicNames: [TOPIC], timeoutMs: 1000 });
    expect((await call('listGroups', 0, {})).groups).to.deep.equal([]);
    expect((await call('joinGroup', 5, { ...request, memberId })).errorCode).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
  });

  it('knows no members of a group without name before release 2.0, and refuses the name later', async () => {
    const errors = [];
    for (const like of ['kafka:1.1', 'kafka:2.0']) {
      await start(like);
      await call('findCoordinator', 0, { key: 'billing' });
      const member = { groupId: '', generationId: 1, memberId: 'm' };
      errors.push([
        (await call('heartbeat', 0, member)).errorCode,
        (await call('syncGroup', 0, { ...member, assignments: [] })).errorCode,
        (await call('leaveGroup', 0, member)).errorCode,
      ]);
      client.close();
      await broker.stop();
    }
    await start('kafka:2.8');
    const { UNKNOWN_MEMBER_ID: unknown, INVALID_GROUP_ID: invalid } = ErrorCode;
    expect(errors).to.deep.equal([
      [unknown, unknown, unknown],
      [invalid, invalid, invalid],
    ]);
  });

  it('stores offsets of version 0 with ZooKeeper, and refuses them with KRaft', async () => {
    const errors = [];
    for (const like of ['kafka:3.9', 'kafka:3.9-kraft']) {
      await start(like);
      const fetched = async () => {
        const { topics } = await call('offsetFetch', 0, REQUESTS.offsetFetch as ApiTypes['offsetFetch']['requestDraft']);
        return [topics?.[0]?.partitions[0]?.errorCode, Number(topics?.[0]?.partitions[0]?.committedOffset)];
      };
      const before = await fetched();
      const { topics } = await call('offsetCommit', 0, REQUESTS.offsetCommit as ApiTypes['offsetCommit']['requestDraft']);
      errors.push([before, topics[0]?.partitions[0]?.errorCode, await fetched()]);
      client.close();
      await broker.stop();
    }
    await start('kafka:3.9');
    const { UNKNOWN_TOPIC_OR_PARTITION: missing, UNSUPPORTED_VERSION: refused } = ErrorCode;
    expect(errors).to.deep.equal([
      [[missing, -1], 0, [0, 1]],
      [[refused, -1], refused, [refused, -1]],
    ]);
  });

  it('describes the broker configs of that release', async () => {
    const counts: Record<string, number> = {};
    for (const like of ['kafka:0.11', 'kafka:1.1', 'kafka:2.8', 'kafka:3.9']) {
      await start(like);
      const { results } = await call('describeConfigs', 0, {
        resources: [{ resourceType: 4, resourceName: '1', configurationKeys: null }],
      });
      counts[like] = results[0]?.configs.length ?? 0;
      client.close();
      await broker.stop();
    }
    await start('kafka:2.8');
    expect(counts).to.deep.equal({ 'kafka:0.11': 154, 'kafka:1.1': 171, 'kafka:2.8': 218, 'kafka:3.9': 315 });
  });

  it('stores no offsets of version 0 for a partition that does not exist', async () => {
    await start('kafka:2.8');
    const partitions = [0, 7].map((partitionIndex) => ({ partitionIndex, committedOffset: 1, committedMetadata: '' }));
    const { topics } = await call('offsetCommit', 0, { groupId: 'billing', topics: [{ name: TOPIC, partitions }] });
    expect(topics[0]?.partitions.map(({ errorCode }) => errorCode)).to.deep.equal([0, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]);
  });

  it('has no features with ZooKeeper, and the metadata version with KRaft', async () => {
    const features = [];
    for (const like of ['kafka:3.9', 'kafka:3.9-kraft']) {
      await start(like);
      const answer = await call('apiVersions', 3, { clientSoftwareName: 'test', clientSoftwareVersion: '1' });
      features.push(answer.supportedFeatures.map(({ name, minVersion, maxVersion }) => `${name} ${minVersion}-${maxVersion}`));
      client.close();
      await broker.stop();
    }
    await start('kafka:3.9');
    expect(features).to.deep.equal([[], ['metadata.version 1-21']]);
  });

  it('lists the start of each segment in version 0 of ListOffsets, with the end of the log first', async () => {
    await start('kafka:2.8');
    await call('produce', 0, REQUESTS.produce as ApiTypes['produce']['requestDraft']);
    const partition = (timestamp: number) => ({ partitionIndex: 0, timestamp, maxNumOffsets: 10 });
    const ask = async (timestamp: number) => {
      const answer = await call('listOffsets', 0, {
        replicaId: -1,
        topics: [{ name: TOPIC, partitions: [partition(timestamp)] }],
      });
      return (answer.topics[0]?.partitions[0] as { readonly oldStyleOffsets?: bigint[] } | undefined)?.oldStyleOffsets;
    };
    expect([await ask(-1), await ask(-2), await ask(1)]).to.deep.equal([[2n, 0n], [0n], []]);
  });
});

describe('A cluster like an older release', () => {
  let cluster: Cluster;
  let client: PlainClient;
  const start = async (brokers: number): Promise<void> => {
    cluster = await Cluster.start({ brokers, like: 'kafka:1.1', topics: { [TOPIC]: { replicas: brokers } } });
    const leader = cluster.bootstrapServers.split(',')[0] ?? '';
    client = new PlainClient(address(leader), undefined, APIS_WITH_ALL_VERSIONS);
  };

  it('forwards requests in older versions to its controller', async () => {
    await start(1);
    const topic = { name: 'new', numPartitions: 1, replicationFactor: 1, assignments: [] };
    const create = async (name: string, value: string) =>
      client.call('createTopics', { topics: [{ ...topic, configs: [{ name, value }] }], timeoutMs: 5000 }, 0, 'test');
    const refused = await create('max.compaction.lag.ms', '1');
    const created = await create('segment.bytes', '100');
    expect([refused, created].map(({ topics }) => topics[0]?.errorCode)).to.deep.equal([
      ErrorCode.INVALID_CONFIG,
      ErrorCode.NONE,
    ]);
  });

  it('replicates records, although that release does not have the versions that brokers use for it', async () => {
    await start(2);
    await cluster.moveLeader(TOPIC, 0, 1);
    // The response comes before the timeout only if the other replica has the records.
    const request = { ...REQUESTS.produce, acks: -1, timeoutMs: 5000 } as ApiTypes['produce']['requestDraft'];
    const { responses } = await client.call('produce', request, 0, 'test');
    expect(responses[0]?.partitionResponses[0]?.errorCode).to.equal(ErrorCode.NONE);
  });

  afterEach(async () => {
    client.close();
    await cluster.stop();
  });
});

describe('The code for older releases', () => {
  it('is in a file that a broker without the option does not load', () => {
    const [file = ''] = listFolder(PARTS).filter((name) => readPart(name).includes('function withOlderVersions('));
    const listLoadedFiles = (options: object): string => {
      const start = `require('./build/bin/broker.cjs').Broker.start(${JSON.stringify(options)})`;
      const printParts =
        'vm.Script = class extends vm.Script { constructor(...args) { super(...args); console.log(args[1]?.filename); } }';
      const program = `${printParts}; ${start}.then((broker) => broker.stop())`;
      return execFileSync(process.execPath, ['--eval', program], { encoding: 'utf8' });
    };

    expect(listLoadedFiles({ port: 0, like: 'kafka:2.8' })).to.include(file);
    expect(listLoadedFiles({ port: 0 })).not.to.include(file);
  });
});

describe('The name of an older release', () => {
  it('has to be one that exists, and the error lists them', async () => {
    const error = await Broker.start({ port: 0, like: 'kafka:2.9' }).catch((reason: unknown) => reason);
    expect((error as Error).message).to.match(
      /"kafka:2\.9" is not.*kafka:0\.11, kafka:1\.0 to kafka:1\.1, .* to kafka:3\.9,.* kafka:2\.8 on/,
    );
  });
});
