/**
 * Finds problems in the configs and internal topics of a cluster, which affect all of its clients.
 */
import { describeConfigs } from '../../admin/configs.ts';
import type { GroupDescription } from '../../admin/group-kinds.ts';
import { findLostReplicas } from '../../admin/lost-replicas.ts';
import { listQuotas } from '../../admin/quotas.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import type { Topic } from '../../client/metadata.ts';
import { throwOnErrorCode } from '../../client/protocol-errors.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { computeCoordinatorPartition } from '../../wire/java-hash.ts';
import { OFFSETS_TOPIC, formatPartitionName, TRANSACTION_TOPIC } from '../../wire/topic-name.ts';
import { type Cause, formatNameList } from './cause.ts';
import type { DiagnosisContext } from './diagnosis-context.ts';
import { adviseOnMissingLeaders, adviseOnMissingReplicas } from './replica-advice.ts';

/** Config values by name. The map is empty if the configs cannot be read. */
export type ConfigValues = ReadonlyMap<string, string>;

async function fetchConfigs(
  type: number,
  name: string,
  resourceLabel: string,
  context: DiagnosisContext,
): Promise<ConfigValues> {
  const configEntries = await context.readIfAvailable(
    `the configs of ${resourceLabel}`,
    async () => {
      const { configs, errorCode, errorMessage } = await describeConfigs(
        { type, name },
        context.kafka,
      );
      throwOnErrorCode('they', 'cannot be read', errorCode, errorMessage);
      return configs;
    },
  );

  return new Map(
    configEntries?.flatMap((entry) =>
      entry.value === null ? [] : [[entry.name, entry.value] as const],
    ),
  );
}

export const fetchTopicConfigs = (name: string, context: DiagnosisContext): Promise<ConfigValues> =>
  fetchConfigs(ConfigResourceType.TOPIC, name, name, context);

export const fetchGroupConfigs = (
  groupId: string,
  context: DiagnosisContext,
): Promise<ConfigValues> =>
  fetchConfigs(ConfigResourceType.GROUP, groupId, `the group ${groupId}`, context);

export async function fetchBrokerConfigs(context: DiagnosisContext): Promise<ConfigValues> {
  const [nodeId] = await context.kafka.listBrokerIds();
  return fetchConfigs(ConfigResourceType.BROKER, String(nodeId), `broker ${nodeId}`, context);
}

/** Returns `name=value`, or only the name if the value is unknown. */
export const formatSetting = (configs: ConfigValues, name: string): string =>
  configs.has(name) ? `${name}=${configs.get(name)}` : name;

/** Finds partitions without a leader, or with too few replicas in sync. */
export async function explainUnavailablePartitions(
  { name, partitions }: Pick<Topic, 'name' | 'partitions'>,
  configs: ConfigValues,
  { kafka }: DiagnosisContext,
): Promise<readonly Cause[]> {
  const formatPartitions = (selectedPartitions: Topic['partitions']): string =>
    formatNameList(
      selectedPartitions.map(({ partitionIndex }) => formatPartitionName(name, partitionIndex)),
    );
  const causes: Cause[] = [];

  const lostReplicas = await findLostReplicas({ name, partitions }, kafka);
  const partitionsAwaitingElection = new Set(lostReplicas?.partitionIndexes);
  if (lostReplicas !== undefined) {
    const countText = formatCountWithNoun(partitionsAwaitingElection.size, 'partition');
    const cause = `${countText} of ${name} cannot be read or written until a leader is elected`;
    causes.push({
      basis: 'seen',
      cause,
      evidence: lostReplicas.reason,
      remedy: lostReplicas.remedy,
    });
  }

  const leaderlessPartitions = partitions.filter(
    ({ leaderId, partitionIndex }) =>
      leaderId < 0 && !partitionsAwaitingElection.has(partitionIndex),
  );
  if (leaderlessPartitions.length > 0) {
    causes.push({
      basis: 'seen',
      cause: `${formatCountWithNoun(leaderlessPartitions.length, 'partition')} of ${name} cannot be read or written`,
      evidence: `There is no leader for ${formatPartitions(leaderlessPartitions)}`,
      remedy: await adviseOnMissingLeaders(name, leaderlessPartitions, kafka),
    });
  }

  const minInSyncReplicas = Number(configs.get('min.insync.replicas') ?? 1);
  const underMinIsrPartitions = partitions.filter(
    ({ leaderId, isrNodes, replicaNodes }) =>
      leaderId >= 0 && isrNodes.length < Math.min(minInSyncReplicas, replicaNodes.length),
  );
  const [examplePartition] = underMinIsrPartitions;
  if (examplePartition !== undefined) {
    const { isrNodes } = examplePartition;
    causes.push({
      basis: 'seen',
      cause: `${formatPartitions(underMinIsrPartitions)} refuses producers with acks=all`,
      evidence: `It has ${formatCountWithNoun(isrNodes.length, 'replica')} in sync, and min.insync.replicas is ${minInSyncReplicas}`,
      remedy: await adviseOnMissingReplicas(underMinIsrPartitions, kafka),
    });
  }

  return causes;
}

const COORDINATORS = {
  group: {
    topic: OFFSETS_TOPIC,
    replicationFactorConfig: 'offsets.topic.replication.factor',
    effect: 'No consumer can join a group or commit',
  },
  transaction: {
    topic: TRANSACTION_TOPIC,
    replicationFactorConfig: 'transaction.state.log.replication.factor',
    effect: 'No producer can initialize transactions',
  },
};

interface CoordinatorStatus {
  /** False if no group or transaction can exist, because the internal topic does not. */
  readonly exists: boolean;
  /**
   * The partition of the internal topic that stores this group or transactional id. Undefined if
   * the topic does not exist, or this user may not see it.
   */
  readonly partition?: number;
  readonly causes: readonly Cause[];
}

/**
 * Checks the coordinator's internal topic with Metadata. FindCoordinator is avoided because it
 * would create that topic.
 */
export async function fetchCoordinatorStatus(
  kind: keyof typeof COORDINATORS,
  key: string,
  context: DiagnosisContext,
): Promise<CoordinatorStatus> {
  const { topic: name, replicationFactorConfig, effect } = COORDINATORS[kind];
  const { brokers, topics } = await context.kafka.sendToAnyBroker('metadata', {
    topics: [{ name }],
    allowAutoTopicCreation: false,
  });
  const { errorCode, partitions = [] } = topics[0] ?? {};

  if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
    const brokerConfigs = await fetchBrokerConfigs(context);
    const replicationFactor = Number(brokerConfigs.get(replicationFactorConfig) ?? 0);
    if (replicationFactor <= brokers.length) return { exists: false, causes: [] };

    const extraSettingText = kind === 'transaction' ? ' and transaction.state.log.min.isr' : '';
    const cause: Cause = {
      basis: 'seen',
      error: 'COORDINATOR_NOT_AVAILABLE',
      cause: `${effect}, because ${replicationFactorConfig}=${replicationFactor} is above the number of brokers`,
      evidence: `The cluster has ${formatCountWithNoun(brokers.length, 'broker')}, so it cannot create ${name}, and has no coordinator`,
      remedy: `Set ${replicationFactorConfig}${extraSettingText} to ${brokers.length} and restart the broker, or start more brokers`,
    };
    return { exists: false, causes: [cause] };
  }

  if (partitions.length === 0) {
    context.skippedChecks.add(`the history in ${name}, which this user may not read`);
    return { exists: true, causes: [] };
  }

  const partition = computeCoordinatorPartition(key, partitions.length);
  const coordinatorTopic = {
    name,
    partitions: partitions.filter(({ partitionIndex }) => partitionIndex === partition),
  };

  const configs = await fetchTopicConfigs(name, context);
  const partitionCauses = await explainUnavailablePartitions(coordinatorTopic, configs, context);
  const causes = partitionCauses.map((partitionCause) => ({
    ...partitionCause,
    cause: `The coordinator of ${key} is not available: ${partitionCause.cause}`,
  }));
  return { exists: true, partition, causes };
}

/**
 * Guesses that a quota slows the group down. Skipped for a Blumfeld broker, whose diagnostics show
 * which consumers it really throttles.
 */
export async function guessQuotaCauses(
  { members }: GroupDescription,
  context: DiagnosisContext,
): Promise<readonly Cause[]> {
  if (context.brokerDiagnostics !== undefined) return [];

  const quotas = (await context.readIfAvailable('quotas', () => listQuotas(context.kafka))) ?? [];
  const limits = quotas.flatMap(({ entity: { user, clientId }, values }) => {
    if (typeof clientId === 'string' && !members.some((member) => member.clientId === clientId)) {
      return [];
    }

    const entityComponents = Object.entries({ user, 'client id': clientId }).filter(
      ([, name]) => name !== undefined,
    );
    const entityLabel = entityComponents
      .map(([type, name]) => (name === null ? `the default ${type}` : `${type} ${name}`))
      .join(' and ');
    return ['consumer_byte_rate', 'request_percentage'].flatMap((name) =>
      name in values ? [`${name}=${values[name]} for ${entityLabel}`] : [],
    );
  });

  if (limits.length === 0) return [];
  return [
    {
      basis: 'guess',
      cause: 'A quota may slow the consumers down',
      evidence: `The cluster has the quota ${formatNameList(limits)}`,
      remedy:
        "Check the throttle time in the client's metrics, and raise the quota with kafka-configs --alter --add-config",
    },
  ];
}
