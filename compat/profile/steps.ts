/**
 * The random steps of users. A step changes only topics, groups and transactions of its own, so one difference causes no others.
 */
import { ACL_FILTER_ANY } from '../../src/wire/acl.ts';
import { ConfigOperation, ConfigResourceType } from '../../src/wire/config-resource.ts';
import type { ApiName } from '../../src/wire/generated/apis.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { type BatchDraft, buildBatch } from '../../src/wire/record-batch-builder.ts';
import { GROUP_KEY_TYPE, TRANSACTION_KEY_TYPE } from '../../src/wire/special-values.ts';
import { Chance } from '../apache-kafka/differential/stream/chance.ts';
import {
  ADMIN,
  APPLICATION,
  HOUR_MS,
  PREFIXES,
  type RandomCluster,
  randomConfigs,
  SLOW_CLIENT,
  USERS,
} from './random-cluster.ts';
import { type Answer, type Draft, errorsOf, type Side } from './side.ts';

export const ALL_ACLS = {
  resourceTypeFilter: ACL_FILTER_ANY,
  resourceNameFilter: null,
  patternTypeFilter: ACL_FILTER_ANY,
  principalFilter: null,
  hostFilter: null,
  operation: ACL_FILTER_ANY,
  permissionType: ACL_FILTER_ANY,
};
const timeoutMs = 60_000;

interface Scene {
  readonly side: Side;
  readonly cluster: RandomCluster;
  readonly chance: Chance;
  /** A topic of the cluster, or seldom a missing one. */
  readonly topic: string;
  /** The topic may have fewer partitions. */
  readonly index: number;
  /** A name that no other step uses. */
  readonly fresh: string;
  /** Sends a request as the user of the step, and notes its errors. */
  readonly ask: <N extends ApiName>(name: N, draft: Draft<N>, server?: string) => Promise<Answer<N>>;
  readonly note: (what: string, value: unknown) => void;
}

const succeeds = async (answer: Promise<object>): Promise<boolean> => errorsOf(await answer).length === 0;

function batchIn(name: string, index: number, record: BatchDraft['records'][number], more: Partial<BatchDraft> = {}) {
  const records = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: [record], ...more });
  return [{ name, partitionData: [{ index, records }] }];
}

async function produce({ side, chance, topic, index, ask }: Scene): Promise<void> {
  const topicData = batchIn(topic, index, {
    key: chance.often(0.7) ? Buffer.from('key') : null,
    value: Buffer.alloc(chance.one([10, 10, 10, 1000, 11_000, 55_000, 100_000])),
    timestamp: Date.now() + chance.one([0, 0, 0, -2, 2, -48, 48]) * HOUR_MS,
  });
  await ask('produce', { acks: chance.one([1, -1]), timeoutMs, topicData }, (await side.leadersOf(topic))[index]);
}

async function read({ side, chance, topic, index, ask }: Scene): Promise<void> {
  const leader = (await side.leadersOf(topic))[index];
  const partitions = [{ partition: index, fetchOffset: chance.one([0, 0, 1e6]), partitionMaxBytes: 1000 }];
  await ask('fetch', { maxWaitMs: 0, minBytes: 0, topics: [{ topic, partitions }] }, leader);
  await ask(
    'listOffsets',
    { replicaId: -1, topics: [{ name: topic, partitions: [{ partitionIndex: index, timestamp: -1 }] }] },
    leader,
  );
  await ask(
    'deleteRecords',
    { topics: [{ name: topic, partitions: [{ partitionIndex: index, offset: 0 }] }], timeoutMs },
    leader,
  );
}

async function createAutomatically(scene: Scene): Promise<void> {
  const { side, cluster, fresh, ask, note } = scene;
  const answer = await ask('metadata', { topics: [{ name: fresh }], allowAutoTopicCreation: true });
  const isOff = cluster.settings.some(({ name, value }) => name === 'auto.create.topics.enable' && value === 'false');
  if (!isOff && !errorsOf(answer).includes('TOPIC_AUTHORIZATION_FAILED')) await side.knows(fresh);
  note('partitions', (await side.leadersOf(fresh)).length);
  await produce({ ...scene, topic: fresh });
}

async function createAndDelete(scene: Scene): Promise<void> {
  const { side, cluster, chance, fresh: name, ask, note } = scene;
  const replicationFactor = chance.one([-1, -1, 1, cluster.brokers, cluster.brokers + 1]);
  const configs = randomConfigs(cluster.release, chance);
  const topics = [{ name, numPartitions: chance.one([-1, 1, 2]), replicationFactor, assignments: [], configs }];
  if (await succeeds(ask('createTopics', { topics }))) await side.knows(name);
  note('partitions', (await side.leadersOf(name)).length);
  await produce({ ...scene, topic: name });
  const grown = { topics: [{ name, count: 3, assignments: null }], timeoutMs, validateOnly: false };
  if (await succeeds(ask('createPartitions', grown))) await side.knows(name, 3);
  await ask('deleteTopics', { topicNames: [name], timeoutMs });
}

async function changeTopic({ cluster, chance, topic: name, ask, note }: Scene): Promise<void> {
  const resource = { resourceType: ConfigResourceType.TOPIC, resourceName: name };
  const configurationKeys = ['cleanup.policy', 'max.message.bytes', 'min.insync.replicas', 'retention.ms', 'retention.bytes'];
  const { results } = await ask('describeConfigs', { resources: [{ ...resource, configurationKeys }] });
  note('configs', results.flatMap(({ configs }) => configs.map((one) => `${one.name}=${one.value}`)).sort());
  // Releases differ in the configs that they have, and in their limits.
  const doubtful = {
    name: chance.one(['segment.bytes', 'message.timestamp.difference.max.ms', 'message.timestamp.after.max.ms']),
    value: '1000',
  };
  const configs = (chance.often(0.5) ? [doubtful] : randomConfigs(cluster.release, chance)).map((one) => ({
    ...one,
    configOperation: ConfigOperation.SET,
  }));
  await ask('incrementalAlterConfigs', { resources: [{ ...resource, configs }], validateOnly: true });
  await ask('createPartitions', { topics: [{ name, count: 3, assignments: null }], timeoutMs, validateOnly: true });
  const topics = [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
  await ask('createTopics', { topics, validateOnly: true });
}

async function describeCluster({ ask, note }: Scene): Promise<void> {
  const { topics } = await ask('metadata', { topics: null });
  const lasting = topics.filter(({ name }) => name?.includes('.topic'));
  note('topics', lasting.map(({ name, partitions }) => `${name}:${partitions.length}`).sort());
  note('ACLs', (await ask('describeAcls', ALL_ACLS)).resources.flatMap(({ acls }) => acls).length);
  note('quotas', (await ask('describeClientQuotas', { components: [], strict: false })).entries?.length ?? 0);
  await ask('initProducerId', { transactionalId: null, transactionTimeoutMs: timeoutMs });
}

function offsetsOf({ chance, topic, index }: Scene) {
  const committedMetadata = 'm'.repeat(chance.one([0, 0, 100, 5000]));
  return [{ name: topic, partitions: [{ partitionIndex: index, committedOffset: 0, committedMetadata }] }];
}

async function commit(scene: Scene): Promise<void> {
  const { side, topic, index, fresh: groupId, ask } = scene;
  const coordinator = await side.coordinatorOf(GROUP_KEY_TYPE, groupId);
  await ask('findCoordinator', { key: groupId, keyType: GROUP_KEY_TYPE });
  const isCommitted = await succeeds(ask('offsetCommit', { groupId, topics: offsetsOf(scene) }, coordinator));
  await ask('offsetFetch', { groupId, topics: [{ name: topic, partitionIndexes: [index] }] }, coordinator);
  if (!isCommitted) return;
  await ask('describeGroups', { groups: [groupId] }, coordinator);
  await ask('deleteGroups', { groupsNames: [groupId] }, coordinator);
}

async function joinClassic({ side, chance, fresh: groupId, ask }: Scene): Promise<void> {
  const coordinator = await side.coordinatorOf(GROUP_KEY_TYPE, groupId);
  const sessionTimeoutMs = chance.one([2000, 10_000, 60_000, 60_000, 200_000, 2_000_000]);
  const protocols = [{ name: 'any', metadata: Buffer.alloc(0) }];
  const joining = { groupId, sessionTimeoutMs, rebalanceTimeoutMs: timeoutMs, protocolType: 'workers', protocols };
  const { errorCode, memberId } = await ask('joinGroup', { ...joining, memberId: '' }, coordinator);
  // On a busy machine, a short session could end between two requests.
  if (errorCode !== ErrorCode.MEMBER_ID_REQUIRED || sessionTimeoutMs < timeoutMs) return;
  await ask('joinGroup', { ...joining, memberId }, coordinator);
  await ask('deleteGroups', { groupsNames: [groupId] }, coordinator);
  await ask('leaveGroup', { groupId, members: [{ memberId }] }, coordinator);
}

async function joinWithHeartbeat({ side, chance, topic, fresh: groupId, ask, note }: Scene): Promise<void> {
  const api = chance.one(['consumerGroupHeartbeat', 'shareGroupHeartbeat'] as const);
  note(`serves ${api}`, side.serves(api));
  if (!side.serves(api)) return;
  const member = { groupId, memberId: 'AAAAAAAAAAAAAAAAAAAAAg', memberEpoch: 0, subscribedTopicNames: [topic] };
  const more = api === 'consumerGroupHeartbeat' ? { rebalanceTimeoutMs: timeoutMs, topicPartitions: [] } : {};
  await ask(api, { ...member, ...more }, await side.coordinatorOf(GROUP_KEY_TYPE, groupId));
}

async function transact(scene: Scene): Promise<void> {
  const { side, chance, topic, index, fresh: transactionalId, ask } = scene;
  const coordinator = await side.coordinatorOf(TRANSACTION_KEY_TYPE, transactionalId);
  const transactionTimeoutMs = chance.one([timeoutMs, timeoutMs, 200_000, 2_000_000]);
  const { errorCode, producerId, producerEpoch } = await ask(
    'initProducerId',
    { transactionalId, transactionTimeoutMs },
    coordinator,
  );
  if (errorCode !== ErrorCode.NONE) return;
  const producer = { transactionalId, producerId, producerEpoch };
  const added = {
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: [{ name: topic, partitions: [index] }],
  };
  if (await succeeds(ask('addPartitionsToTxn', added, coordinator))) {
    const record = { key: Buffer.from('key'), value: null, timestamp: Date.now() };
    const topicData = batchIn(topic, index, record, {
      producerId: Number(producerId),
      producerEpoch,
      baseSequence: 0,
      transactional: true,
    });
    const leader = (await side.leadersOf(topic))[index];
    // Without enough replicas, Apache Kafka would repeat the marker without a pause.
    if (!(await succeeds(ask('produce', { transactionalId, acks: -1, timeoutMs, topicData }, leader)))) return;
  }
  const groupId = transactionalId;
  const ofGroup = await side.coordinatorOf(GROUP_KEY_TYPE, groupId);
  if (await succeeds(ask('addOffsetsToTxn', { ...producer, groupId }, coordinator)))
    await ask('txnOffsetCommit', { ...producer, groupId, topics: offsetsOf(scene) }, ofGroup);
  await ask('endTxn', { ...producer, committed: chance.often(0.5) }, coordinator);
}

/** The broker mutes the connection afterwards, so this step comes once. */
async function exceedQuota({ side, topic, note }: Scene): Promise<void> {
  const topicData = batchIn(topic, 0, { key: null, value: Buffer.alloc(100_000), timestamp: Date.now() });
  const [leader] = await side.leadersOf(topic);
  const { throttleTimeMs } = await side.ask('produce', { acks: 1, timeoutMs, topicData }, leader, ADMIN, SLOW_CLIENT);
  note('is throttled', throttleTimeMs > 0);
}

const ACTS = [
  produce,
  produce,
  produce,
  produce,
  produce,
  read,
  createAutomatically,
  createAndDelete,
  changeTopic,
  describeCluster,
  commit,
  joinClassic,
  joinWithHeartbeat,
  transact,
];

export interface Step extends Pick<Scene, 'topic' | 'index' | 'fresh'> {
  readonly act: (scene: Scene) => Promise<void>;
  readonly user: string;
  readonly seed: number;
}

export function randomSteps({ topics }: RandomCluster, count: number, chance: Chance): readonly Step[] {
  return Array.from({ length: count }, (_unused, number) => {
    const user = chance.one([ADMIN, ...USERS]);
    const prefix = user === APPLICATION && chance.often(0.7) ? PREFIXES[0] : chance.one(PREFIXES);
    const { name, numPartitions } = chance.one(topics.filter((one) => one.name.startsWith(prefix)));
    return {
      act: number === count - 1 ? exceedQuota : chance.one(ACTS),
      user,
      topic: chance.often(0.05) ? `${prefix}missing` : name,
      index: chance.often(0.05) ? numPartitions : chance.below(numPartitions),
      fresh: `${chance.often(0.8) ? prefix : chance.one(PREFIXES)}step${number}`,
      seed: chance.below(2 ** 32),
    };
  });
}

/** Whether the answers depend only on what the application's own login can read. */
export const isOfApplication = ({ act, user, topic }: Step): boolean =>
  act === produce && user === APPLICATION && topic.startsWith(`${PREFIXES[0]}topic`);

/** Returns one line for each answer. */
export async function play(step: Step, cluster: RandomCluster, side: Side): Promise<readonly string[]> {
  const lines: string[] = [];
  const note: Scene['note'] = (what, value) => void lines.push(`${what}: ${String(value)}`);
  const ask: Scene['ask'] = async (name, draft, server) => {
    const answer = await side.ask(name, draft, server, step.user);
    // The list of all topics also has those that earlier steps are still deleting.
    if (!('topics' in draft && draft.topics === null)) note(name, errorsOf(answer).join() || 'NONE');
    return answer;
  };
  await step.act({ ...step, side, cluster, chance: new Chance(step.seed), ask, note });
  return lines;
}
