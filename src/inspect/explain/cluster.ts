/** Finds problems in the configs and internal topics of a cluster, which affect all of its clients. */
import { describeConfigs } from '../../admin/configs.ts';
import type { GroupDescription } from '../../admin/group-kinds.ts';
import { findLostReplicas } from '../../admin/lost-replicas.ts';
import { listQuotas } from '../../admin/quotas.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import type { Topic } from '../../client/metadata.ts';
import { throwOnErrorCode } from '../../client/refused.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { computeCoordinatorPartition } from '../../wire/java-hash.ts';
import { OFFSETS_TOPIC, formatPartitionName, TRANSACTION_TOPIC } from '../../wire/topic-name.ts';
import { type Cause, some } from './cause.ts';
import type { Inquiry } from './inquiry.ts';

/** Empty if the configs cannot be read. */
export type Configs = ReadonlyMap<string, string>;

async function configsOf(type: number, name: string, what: string, inquiry: Inquiry): Promise<Configs> {
  const found = await inquiry.check(`the configs of ${what}`, async () => {
    const { configs, errorCode, errorMessage } = await describeConfigs({ type, name }, inquiry.kafka);
    throwOnErrorCode('they', 'cannot be read', errorCode, errorMessage);
    return configs;
  });
  return new Map(found?.flatMap((one) => (one.value === null ? [] : [[one.name, one.value] as const])));
}

export const topicConfigs = (name: string, inquiry: Inquiry): Promise<Configs> =>
  configsOf(ConfigResourceType.TOPIC, name, name, inquiry);

export const groupConfigs = (groupId: string, inquiry: Inquiry): Promise<Configs> =>
  configsOf(ConfigResourceType.GROUP, groupId, `the group ${groupId}`, inquiry);

export async function brokerConfigs(inquiry: Inquiry): Promise<Configs> {
  const [nodeId] = await inquiry.kafka.listBrokerIds();
  return configsOf(ConfigResourceType.BROKER, String(nodeId), `broker ${nodeId}`, inquiry);
}

/** Returns `name=value`, or only the name if the value is unknown. */
export const setting = (configs: Configs, name: string): string => (configs.has(name) ? `${name}=${configs.get(name)}` : name);

/** Finds partitions without a leader, or with too few replicas in sync. */
export async function unavailablePartitions(
  { name, partitions }: Pick<Topic, 'name' | 'partitions'>,
  configs: Configs,
  { kafka }: Inquiry,
): Promise<readonly Cause[]> {
  const placesOf = (all: Topic['partitions']): string =>
    some(all.map(({ partitionIndex }) => formatPartitionName(name, partitionIndex)));
  const causes: Cause[] = [];
  const lost = await findLostReplicas({ name, partitions }, kafka);
  const waiting = new Set(lost?.partitionIndexes);
  if (lost !== undefined) {
    const cause = `${formatCountWithNoun(waiting.size, 'partition')} of ${name} cannot be read or written until a leader is elected`;
    causes.push({ basis: 'seen', cause, evidence: lost.reason, remedy: lost.remedy });
  }
  const leaderless = partitions.filter(({ leaderId, partitionIndex }) => leaderId < 0 && !waiting.has(partitionIndex));
  if (leaderless.length > 0) {
    const holders = leaderless.flatMap(({ isrNodes, replicaNodes }) => (isrNodes.length > 0 ? isrNodes : replicaNodes));
    causes.push({
      basis: 'seen',
      cause: `${formatCountWithNoun(leaderless.length, 'partition')} of ${name} cannot be read or written`,
      evidence: `There is no leader for ${placesOf(leaderless)}`,
      remedy: `Start broker ${some([...new Set(holders.map(String))])}, which has the records`,
    });
  }
  const wanted = Number(configs.get('min.insync.replicas') ?? 1);
  const few = partitions.filter(
    ({ leaderId, isrNodes, replicaNodes }) => leaderId >= 0 && isrNodes.length < Math.min(wanted, replicaNodes.length),
  );
  for (const { isrNodes } of few.slice(0, 1))
    causes.push({
      basis: 'seen',
      cause: `${placesOf(few)} refuses producers with acks=all`,
      evidence: `It has ${formatCountWithNoun(isrNodes.length, 'replica')} in sync, and min.insync.replicas is ${wanted}`,
      remedy: 'Start the other brokers, or lower min.insync.replicas',
    });
  return causes;
}

const COORDINATORS = {
  group: { topic: OFFSETS_TOPIC, factor: 'offsets.topic.replication.factor', effect: 'No consumer can join a group or commit' },
  transaction: {
    topic: TRANSACTION_TOPIC,
    factor: 'transaction.state.log.replication.factor',
    effect: 'No producer can initialize transactions',
  },
};

interface Coordinator {
  /** False if no group or transaction can exist, because the internal topic does not. */
  readonly exists: boolean;
  /** The partition of the internal topic. Undefined if this user may not see it. */
  readonly partition?: number;
  readonly causes: readonly Cause[];
}

/** Does not send FindCoordinator, which would create the internal topic. */
export async function coordinatorOf(kind: keyof typeof COORDINATORS, key: string, inquiry: Inquiry): Promise<Coordinator> {
  const { topic: name, factor, effect } = COORDINATORS[kind];
  const { brokers, topics } = await inquiry.kafka.sendToAnyBroker('metadata', {
    topics: [{ name }],
    allowAutoTopicCreation: false,
  });
  const { errorCode, partitions = [] } = topics[0] ?? {};
  if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
    const wanted = Number((await brokerConfigs(inquiry)).get(factor) ?? 0);
    if (wanted <= brokers.length) return { exists: false, causes: [] };
    const also = kind === 'transaction' ? ' and transaction.state.log.min.isr' : '';
    const cause: Cause = {
      basis: 'seen',
      error: 'COORDINATOR_NOT_AVAILABLE',
      cause: `${effect}, because ${factor}=${wanted} is above the number of brokers`,
      evidence: `The cluster has ${formatCountWithNoun(brokers.length, 'broker')}, so it cannot create ${name}, and has no coordinator`,
      remedy: `Set ${factor}${also} to ${brokers.length} and restart the broker, or start more brokers`,
    };
    return { exists: false, causes: [cause] };
  }
  if (partitions.length === 0) {
    inquiry.unseen.add(`the history in ${name}, which this user may not read`);
    return { exists: true, causes: [] };
  }
  const partition = computeCoordinatorPartition(key, partitions.length);
  const own = { name, partitions: partitions.filter(({ partitionIndex }) => partitionIndex === partition) };
  const causes = (await unavailablePartitions(own, await topicConfigs(name, inquiry), inquiry)).map((one) => ({
    ...one,
    cause: `The coordinator of ${key} is not available: ${one.cause}`,
  }));
  return { exists: true, partition, causes };
}

/** A Blumfeld broker sees itself which consumers it throttles. */
export async function quotaGuesses({ members }: GroupDescription, inquiry: Inquiry): Promise<readonly Cause[]> {
  if (inquiry.insight !== undefined) return [];
  const quotas = (await inquiry.check('quotas', () => listQuotas(inquiry.kafka))) ?? [];
  const limits = quotas.flatMap(({ entity: { user, clientId }, values }) => {
    if (typeof clientId === 'string' && !members.some((one) => one.clientId === clientId)) return [];
    const parts = Object.entries({ user, 'client id': clientId }).filter(([, name]) => name !== undefined);
    const whose = parts.map(([type, name]) => (name === null ? `the default ${type}` : `${type} ${name}`)).join(' and ');
    return ['consumer_byte_rate', 'request_percentage'].flatMap((name) =>
      name in values ? [`${name}=${values[name]} for ${whose}`] : [],
    );
  });
  if (limits.length === 0) return [];
  return [
    {
      basis: 'guess',
      cause: 'A quota may slow the consumers down',
      evidence: `The cluster has the quota ${some(limits)}`,
      remedy: "Check the throttle time in the client's metrics, and raise the quota with kafka-configs --alter --add-config",
    },
  ];
}
