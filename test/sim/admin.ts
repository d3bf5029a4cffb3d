/** What administrators do to topics. The model contains all acknowledged changes. */
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { OFFSETS_TOPIC, TRANSACTION_TOPIC } from '../../src/wire/topic-name.ts';
import { type Client, RETRIABLE } from './client.ts';
import { modelOf, type Target, type TopicModel } from './cluster-model.ts';
import type { Settings } from './layouts.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { demand } from './violation.ts';

const TIMEOUT_MS = 2000;
const LOW_LIMIT = '150';
const HIGH_LIMIT = '1000000';
const SET = 0;
const UPGRADE = 1;
const SAFE_DOWNGRADE = 2;
const PREFERRED = 0;
/** A broker of a cluster does not know whether the controller has made the change. */
const UNCERTAIN: readonly number[] = [ErrorCode.REQUEST_TIMED_OUT, ErrorCode.NOT_CONTROLLER];

interface Result {
  readonly errorCode: number;
  readonly errorMessage?: string | null;
}

/**
 * Whether the change is made. A broker of a cluster repeats a request whose response it has lost, so `repeated` is an error that
 * the request itself may have caused.
 */
function isMade({ world }: Client, what: string, found: Result | undefined, ...repeated: readonly number[]): boolean {
  if (found === undefined || (!world.isSingle && [...UNCERTAIN, ...repeated].includes(found.errorCode))) return false;
  demand(found.errorCode === ErrorCode.NONE, () => `${what} returned error ${found.errorCode}: ${found.errorMessage}`);
  return true;
}

/** Creates a topic, by default with a replica on every broker, and retries until it exists. */
export async function createTopic(
  client: Client,
  name: string,
  numPartitions: number,
  own: Settings,
  replicationFactor = client.world.brokers.length,
): Promise<TopicModel> {
  const { world } = client;
  const configs = Object.entries(own).map(([config, value]) => ({ name: config, value }));
  const topics = [{ name, numPartitions, replicationFactor, assignments: [], configs }];
  // Only a single broker may lose acknowledged records.
  const isDurable = !world.isSingle || world.syncsEverything || own['flush.messages'] === '1';
  for (let isFirst = true; ; isFirst = false) {
    const found = (await client.askAny('createTopics', 7, { topics, timeoutMs: TIMEOUT_MS }))?.topics[0];
    const exists = found?.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS && !(isFirst && world.isSingle);
    const isCreated = !exists && isMade(client, `creating ${name}`, found, ErrorCode.INVALID_REPLICATION_FACTOR);
    const id = exists ? await idOf(client, name) : found?.topicId;
    if (id !== undefined && (exists || isCreated)) return world.model.topicCreated(name, id, numPartitions, own, isDurable);
    await client.pause(100);
  }
}

async function idOf(client: Client, name: string): Promise<string | undefined> {
  const found = (await client.askAny('metadata', client.version('metadata', 10, 13), { topics: [{ name }] }))?.topics[0];
  return found?.errorCode === ErrorCode.NONE && !client.world.model.deletedIds.has(found.topicId) ? found.topicId : undefined;
}

/** Until it resigns, such a controller refuses requests by its old metadata. A refusal writes no record that could fail. */
const hasDeposedController = ({ controllers }: Client['world']): boolean =>
  controllers.filter(({ broker }) => broker?.services.controller.isActive).length > 1;

/** Retries until the topic is deleted. A late request by name could delete its successor, so only a single broker gets those. */
export async function deleteTopic(client: Client, { name, id }: TopicModel): Promise<void> {
  const { model, isSingle } = client.world;
  model.topics.delete(name);
  for (let isFirst = true; ; isFirst = false) {
    const apiVersion = isSingle && isFirst ? client.version('deleteTopics', 1, 6) : 6;
    const topics = apiVersion >= 6 ? { topics: [{ name: null, topicId: id }] } : { topicNames: [name] };
    const mayBeStale = hasDeposedController(client.world);
    const found = (await client.askAny('deleteTopics', apiVersion, { timeoutMs: TIMEOUT_MS, ...topics }))?.responses[0];
    const isGone = found?.errorCode === ErrorCode.UNKNOWN_TOPIC_ID && !(isFirst && isSingle);
    if (isGone && mayBeStale) {
      await client.pause(100);
      continue;
    }
    if (isGone || isMade(client, `deleting ${name}`, found)) return void model.deletedIds.add(id);
    await client.pause(100);
  }
}

export async function administrate(client: Client, topics: readonly TopicModel[], isOver: () => boolean): Promise<void> {
  const { random, world } = client;
  const actions = [addPartition, configure, deleteRecords, deleteRecords, ...(world.isSingle ? [] : [reassign, moveLeader])];
  for (let round = 0; !isOver(); round++) {
    const topic = random.pick(topics);
    if (random.oneIn(5)) await createAndDelete(client, `passing-${round}`);
    else await random.pick(actions)(client, { topic, index: random.below(topic.partitions.length) });
    await client.pause(random.oneIn(3) ? 2000 : 300);
  }
}

async function createAndDelete(client: Client, name: string): Promise<void> {
  const { random } = client;
  const topic = await createTopic(client, name, random.between(1, 3), random.oneIn(2) ? { 'flush.messages': '1' } : {});
  await client.rest();
  if (client.world.model.topics.size > 5 || !random.oneIn(3)) await deleteTopic(client, topic);
}

export async function addPartition(client: Client, { topic }: Target): Promise<void> {
  if (topic.partitionsAtMost >= 5 || topic.partitionsAtMost !== topic.partitionCount) return;
  const count = ++topic.partitionsAtMost;
  const request = { topics: [{ name: topic.name, count, assignments: null }], timeoutMs: TIMEOUT_MS, validateOnly: false };
  const found = (await client.askAny('createPartitions', client.version('createPartitions', 0, 3), request))?.results[0];
  if (!isMade(client, `enlarging ${topic.name}`, found, ErrorCode.INVALID_PARTITIONS, ErrorCode.INVALID_REPLICATION_FACTOR))
    return;
  client.world.model.partitionsAdded(topic, count);
  client.world.count('partition added');
}

async function configure(client: Client, { topic }: Target): Promise<void> {
  const { random } = client;
  const [name, value] = random.pick([
    ['retention.ms', `${random.between(1_000_000_000, 2_000_000_000)}`],
    ['index.interval.bytes', `${random.between(0, 4096)}`],
  ] as const);
  await setConfig(client, topic, name, value);
}

/** Lowers a limit below what the topics have stored, and raises it again so that their producers can finish. */
export async function lowerConfigs(client: Client, topics: readonly TopicModel[], isOver: () => boolean): Promise<void> {
  const { random, world } = client;
  // As in Apache Kafka, a follower stops at a batch that is larger than a segment.
  const mayLowerSegments = world.isSingle && world.plan.like === undefined;
  for (let left = random.between(1, 2); left > 0 && !isOver(); left--) {
    await client.pause(1000);
    const name =
      mayLowerSegments && !random.oneIn(3) ? 'internal.segment.bytes' : random.pick(['max.message.bytes', 'segment.index.bytes']);
    if (name === 'internal.segment.bytes') world.expectedErrors.push(new RegExp(`configured segment size of ${LOW_LIMIT};`));
    for (const topic of topics) {
      topic.lowered.add(name);
      if (await setConfig(client, topic, name, name === 'segment.index.bytes' ? '24' : LOW_LIMIT)) world.count('config lowered');
    }

    await client.pause(1500);
    for (const topic of topics) while (!(await setConfig(client, topic, name, HIGH_LIMIT))) await client.pause(100);
  }

  // A request that has timed out may reach the controller after its successor.
  for (; !isOver(); await client.pause(1000))
    for (const topic of topics)
      if (world.image?.configsOf(ConfigResourceType.TOPIC, topic.name).get('max.message.bytes') === LOW_LIMIT)
        await setConfig(client, topic, 'max.message.bytes', HIGH_LIMIT);
}

/** Sets a topic config. Returns false if it is unknown whether the change is made. */
export async function setConfig(client: Client, topic: TopicModel, name: string, value: string): Promise<boolean> {
  const uncertain = topic.uncertain.get(name) ?? new Set();
  topic.uncertain.set(name, uncertain.add(value));
  const configs = [{ name, configOperation: SET, value }];
  const resources = [{ resourceType: ConfigResourceType.TOPIC, resourceName: topic.name, configs }];
  const answer = await client.askAny('incrementalAlterConfigs', client.random.below(2), { resources, validateOnly: false });
  if (!isMade(client, `configuring ${topic.name}`, answer?.responses[0], ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)) return false;
  topic.configs.set(name, value);
  // In a cluster, a request that has timed out may still reach the controller.
  if (client.world.isSingle) uncertain.clear();
  else uncertain.delete(value);
  return true;
}

/** Tries once to limit the rate at which the broker copies between its log directories. */
export async function throttleMoves(client: Client, node: SimulatedNode, bytesPerSecond: number): Promise<void> {
  const name = 'replica.alter.log.dirs.io.max.bytes.per.second';
  if (await setBrokerConfig(client, node, name, `${bytesPerSecond}`)) client.world.count('moves throttled');
}

/** Returns false if it is unknown whether the change is made. */
export async function setBrokerConfig(client: Client, node: SimulatedNode, name: string, value: string): Promise<boolean> {
  const configs = [{ name, configOperation: SET, value }];
  const resources = [{ resourceType: ConfigResourceType.BROKER, resourceName: `${node.id}`, configs }];
  const answer = await client.askNode(node, 'incrementalAlterConfigs', 1, { resources, validateOnly: false });
  return isMade(client, `setting ${name} of node ${node.id}`, answer?.responses[0]);
}

/** Changes the cleaner's settings a few times. Each change aborts the running compactions. */
export async function reconfigureCleaner(client: Client, isOver: () => boolean): Promise<void> {
  const { random } = client;
  for (let left = random.between(1, 4); left > 0 && !isOver(); left--) {
    await client.pause(1500);
    const configs = [
      { name: 'log.cleaner.io.max.bytes.per.second', configOperation: SET, value: `${random.between(500, 5000)}` },
    ];
    const resources = [{ resourceType: ConfigResourceType.BROKER, resourceName: '', configs }];
    const answer = await client.askAny('incrementalAlterConfigs', 1, { resources, validateOnly: false });
    if (isMade(client, 'configuring the cleaner', answer?.responses[0])) client.world.count('cleaner reconfigured');
  }
}

/** Sets or removes the client's own quota, and retries until the change is made. */
export const setProduceQuota = (client: Client, bytesPerSecond: number | undefined): Promise<void> =>
  setQuotas(client, { entityType: 'client-id', entityName: client.name }, { producer_byte_rate: bytesPerSecond });

/** Removes the quotas whose value is undefined. Retries until the change is made. */
export async function setQuotas(
  client: Client,
  entity: { readonly entityType: string; readonly entityName: string | null },
  quotas: Readonly<Record<string, number | undefined>>,
): Promise<void> {
  const ops = Object.entries(quotas).map(([key, value]) => ({ key, value: value ?? 0, remove: value === undefined }));
  const entries = [{ entity: [entity], ops }];
  const attempt = () => client.askAny('alterClientQuotas', 0, { entries, validateOnly: false });
  while (!isMade(client, `the quotas of ${entity.entityName}`, (await attempt())?.entries[0])) await client.pause(100);
}

/** Sets the finalized level of a feature, and retries until the change is made. */
export async function finalize(client: Client, feature: string, maxVersionLevel: number, isRaised: boolean): Promise<void> {
  const upgradeType = isRaised ? UPGRADE : SAFE_DOWNGRADE;
  const request = { timeoutMs: TIMEOUT_MS, featureUpdates: [{ feature, maxVersionLevel, upgradeType }], validateOnly: false };
  const attempt = () => client.askAny('updateFeatures', client.random.between(1, 2), request);
  while (!isMade(client, `${feature}=${maxVersionLevel}`, await attempt())) await client.pause(100);
}

/**
 * Deletes records up to a random offset. The leader responds when all live replicas have moved their log start offset. Returns
 * false without a response.
 */
export async function deleteRecords(client: Client, target: Target): Promise<boolean> {
  const { random, world } = client;
  const model = modelOf(target);
  const { losses } = model;
  // -1 stands for the high watermark.
  const offset = world.isSingle && random.oneIn(6) ? -1 : random.between(0, model.acknowledgedTo);
  model.deletedTo = Math.max(model.deletedTo, offset < 0 ? Infinity : offset);
  const topics = [{ name: target.topic.name, partitions: [{ partitionIndex: target.index, offset }] }];
  const answer = await client.ask(target, 'deleteRecords', random.between(0, 2), { topics, timeoutMs: TIMEOUT_MS });
  const found = answer?.topics[0]?.partitions[0];
  if (found?.errorCode !== ErrorCode.NONE) {
    const isKnown = found === undefined || found.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE || RETRIABLE.has(found.errorCode);
    demand(isKnown, () => `deleting records of ${model.name} returned error ${found?.errorCode}`);
    client.refreshMetadata();
    return found !== undefined;
  }
  const isDeleted = Number(found.lowWatermark) >= offset || losses !== model.losses;
  demand(isDeleted, () => `${model.name} begins at ${found.lowWatermark} after all before ${offset} was deleted`);
  world.count('records deleted');
  return true;
}

interface Place {
  readonly topic: { readonly name: string };
  readonly index: number;
}

async function assign(client: Client, { topic: { name }, index }: Place, replicas: readonly number[]): Promise<boolean> {
  const topics = [{ name, partitions: [{ partitionIndex: index, replicas }] }];
  const answer = await client.askAny('alterPartitionReassignments', 0, { timeoutMs: TIMEOUT_MS, topics });
  return answer?.responses[0]?.partitions[0]?.errorCode === ErrorCode.NONE;
}

/** Removes one replica, and then adds it again. */
export async function reassign(client: Client, place: Place): Promise<void> {
  const { random, world } = client;
  const ids = world.brokers.map(({ id }) => id);
  const last = random.pick(ids);
  const others = ids.filter((id) => id !== last);
  for (const replicas of [others, [...others, last]]) {
    if (await assign(client, place, replicas)) world.count('reassigned');
    await client.pause(300);
  }
}

/** Makes another replica the preferred leader, and then elects it. */
export async function moveLeader(client: Client, place: Place): Promise<void> {
  const { name } = place.topic;
  const [first, ...others] = client.world.image?.partition(name, place.index)?.replicas ?? [];
  if (first === undefined || !(await assign(client, place, [...others, first]))) return;
  const request = {
    electionType: PREFERRED,
    topicPartitions: [{ topic: name, partitions: [place.index] }],
    timeoutMs: TIMEOUT_MS,
  };
  const found = (await client.askAny('electLeaders', 2, request))?.replicaElectionResults[0]?.partitionResult[0];
  if (found?.errorCode === ErrorCode.NONE) client.world.count('leader moved');
}

/** Moves the leaders of these topics, and the coordinators. */
export async function moveLeaders(client: Client, topics: readonly string[], isOver: () => boolean): Promise<void> {
  const { random, world } = client;
  while (!world.isSingle && !isOver()) {
    await client.pause(random.oneIn(2) ? 500 : 5000);
    const name = random.pick([...topics, OFFSETS_TOPIC, TRANSACTION_TOPIC]);
    const count = world.image?.topicsByName.get(name)?.partitions.size;
    if (count !== undefined && !isOver()) await moveLeader(client, { topic: { name }, index: random.below(count) });
  }
}
