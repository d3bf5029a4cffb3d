/**
 * Creates PartitionChangeRecords when a broker joins or leaves, when a leader changes the ISR, or
 * when an administrator requests a leader or other replicas. The rules are in
 * partition-change-rules.ts.
 */
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { DIRECTORY_MIGRATING } from '../../wire/directory-id.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { isBrokerActive } from './broker-image.ts';
import type { ConfigLayers } from '../../config/sources.ts';
import { buildConfigLayers } from '../../config/valid-layers.ts';
import type { ControllerContext } from './decision.ts';
import {
  hasOnlineDirectory,
  hasLostAllDirectories,
  isDirectoryReportedLost,
} from './lost-replicas.ts';
import {
  computePartitionChange,
  type PartitionChangeRules,
  type ElectionMode,
  isNoOpChange,
  type PartitionChange,
  type TargetPartitionState,
} from './partition-change-rules.ts';
import {
  supportsDirectoryAssignment,
  isElrEnabled,
  bumpsEpochOnIsrShrink,
  getMetadataRecordVersions,
} from './record-versions.ts';
import { chooseDefaultDirectory } from './replica-placement.ts';
import { resolveTopicConfigValue } from '../../config/topic-configs.ts';
import type { PartitionImage, TopicImage } from './topic-image.ts';
import { NO_LEADER } from '../../wire/special-values.ts';

/**
 * The broker that caused a change. Its id is in the field that describes the event, and the other
 * fields are NO_LEADER.
 */
export interface BrokerStateChange {
  /** This broker may no longer be a leader or in an ISR. */
  readonly leavingBrokerId: number;
  /** This broker may lead, although it is still fenced in the image. */
  readonly joiningBrokerId: number;
  /** This broker stopped uncleanly, so its replicas may lack records that it had acknowledged. */
  readonly uncleanShutdownBrokerId: number;
}

/** The replicas of one partition, and which of them are being added or removed. */
export type PartitionAssignment = Omit<TargetPartitionState, 'recovering'>;

export const NO_BROKER_STATE_CHANGE: BrokerStateChange = {
  leavingBrokerId: NO_LEADER,
  joiningBrokerId: NO_LEADER,
  uncleanShutdownBrokerId: NO_LEADER,
};

/** The topic configs that affect elections. */
interface TopicElectionConfig {
  readonly minInsyncReplicas: number;
  readonly isUncleanElectionEnabled: boolean;
}

/**
 * The change records of all partitions that `isAffected` selects. A partition that does not change
 * gets no record.
 */
export function buildPartitionChangeRecords(
  context: ControllerContext,
  event: BrokerStateChange,
  isAffected: (partition: PartitionImage) => boolean,
): MetadataRecordDraft[] {
  const layers = getConfigLayers(context);
  const records: MetadataRecordDraft[] = [];

  for (const topic of context.image.topicsByName.values()) {
    let topicConfig: TopicElectionConfig | undefined;
    for (const partition of topic.partitions.values()) {
      if (!isAffected(partition)) continue;

      topicConfig ??= readTopicElectionConfig(context, topic, layers);
      const isr = partition.isr.filter(
        (broker) => broker !== event.leavingBrokerId && broker !== event.uncleanShutdownBrokerId,
      );
      const election = getDefaultElectionMode(topicConfig);
      const rules = buildChangeRules(context, partition, event, election, topicConfig);
      const change = computePartitionChange(partition, { ...partition, isr }, rules);

      const record = toChangeRecord(context, topic, partition, change);
      if (record !== undefined) records.push(record);
    }
  }

  return records;
}

/** The effective value of `unclean.leader.election.enable` for a topic. */
export function allowsUncleanElection(context: ControllerContext, topic: TopicImage): boolean {
  return readTopicElectionConfig(context, topic, getConfigLayers(context)).isUncleanElectionEnabled;
}

/** A change of one partition. Fields that are not set stay as they are. */
interface PartitionChangeRequest {
  readonly target?: Partial<TargetPartitionState>;
  /** If not set, the topic's configs decide whether the change may elect an unclean leader. */
  readonly election?: ElectionMode | undefined;
  /** A new log directory for the replica on this broker. */
  readonly directory?: { readonly brokerId: number; readonly id: string };
}

/**
 * Builds the record for a change of one partition, including the election that it causes. Undefined
 * if nothing changes.
 */
export function buildPartitionChangeRecord(
  context: ControllerContext,
  topic: TopicImage,
  partition: PartitionImage,
  { target, election, directory }: PartitionChangeRequest,
): MetadataRecordDraft | undefined {
  const topicConfig = readTopicElectionConfig(context, topic, getConfigLayers(context));
  const restoredPartition =
    directory === undefined ? partition : withRestoredDirectory(context, partition, directory);
  const electionRules = buildChangeRules(
    context,
    restoredPartition,
    NO_BROKER_STATE_CHANGE,
    election ?? getDefaultElectionMode(topicConfig),
    topicConfig,
  );

  const change = computePartitionChange(partition, { ...partition, ...target }, electionRules);
  return toChangeRecord(context, topic, partition, change, directory);
}

/**
 * The partition with the replica's new directory, if its old one is not online. The election uses
 * this result, so that the replica may lead as soon as it has an online directory.
 */
function withRestoredDirectory(
  { image }: ControllerContext,
  partition: PartitionImage,
  { brokerId, id }: NonNullable<PartitionChangeRequest['directory']>,
): PartitionImage {
  if (hasOnlineDirectory(image, partition, brokerId)) return partition;
  return {
    ...partition,
    directories: partition.directories.with(partition.replicas.indexOf(brokerId), id),
  };
}

/**
 * The record of a change, with the directories that its replicas have afterwards. Undefined if
 * nothing changes.
 */
function toChangeRecord(
  context: ControllerContext,
  topic: TopicImage,
  partition: PartitionImage,
  change: PartitionChange,
  directory?: PartitionChangeRequest['directory'],
): MetadataRecordDraft | undefined {
  const getReplicaDirectory = (broker: number): string => {
    const replicaIndex = partition.replicas.indexOf(broker);
    return replicaIndex < 0
      ? chooseDefaultDirectory(broker, context)
      : (partition.directories[replicaIndex] ?? DIRECTORY_MIGRATING);
  };

  const currentDirectories = partition.replicas.map(getReplicaDirectory);
  const directories = (change.replicas ?? partition.replicas).map((broker) =>
    broker === directory?.brokerId ? directory.id : getReplicaDirectory(broker),
  );
  const haveDirectoriesChanged =
    directories.join() !== currentDirectories.join() && supportsDirectoryAssignment(context.image);
  if (!haveDirectoriesChanged && isNoOpChange(change)) return undefined;

  return {
    kind: 'PartitionChangeRecord',
    value: {
      topicId: topic.id,
      partitionId: partition.index,
      ...change,
      ...(haveDirectoriesChanged && { directories }),
    },
    version: getMetadataRecordVersions(context.image).partitionChangeRecord,
  };
}

function buildChangeRules(
  context: ControllerContext,
  partition: PartitionImage,
  event: BrokerStateChange,
  election: ElectionMode,
  { minInsyncReplicas }: TopicElectionConfig,
): PartitionChangeRules {
  return {
    election,
    isElrEnabled: isElrEnabled(context.image),
    minInsyncReplicas,
    uncleanShutdownBrokerId: event.uncleanShutdownBrokerId,
    bumpsEpochOnIsrShrink: bumpsEpochOnIsrShrink(context.image),
    isAcceptableLeader: createLeaderPredicate(context, event, partition, election),
  };
}

/**
 * Returns a function that tells whether a broker may lead the partition: the broker must be active,
 * and its log directory with the replica must be online. If no replica has such a directory, a
 * replica that is reported lost may stay the leader, or be chosen in an unclean election.
 */
function createLeaderPredicate(
  { image }: ControllerContext,
  event: BrokerStateChange,
  partition: PartitionImage,
  election: ElectionMode,
): (broker: number) => boolean {
  return (id) => {
    if (id === event.leavingBrokerId || id === event.uncleanShutdownBrokerId) return false;
    if (id !== event.joiningBrokerId && !isBrokerActive(image.brokers.get(id))) return false;
    if (hasOnlineDirectory(image, partition, id)) return true;

    const allowsEmptyReplica = election === 'unclean' || id === partition.leader;
    return (
      allowsEmptyReplica &&
      isDirectoryReportedLost(partition, id) &&
      hasLostAllDirectories(image, partition)
    );
  };
}

function getConfigLayers({ image, nodeId, brokerConfigs }: ControllerContext): ConfigLayers {
  return buildConfigLayers(image, nodeId, brokerConfigs);
}

/** An `online` election keeps an eligible leader, or elects one from the ISR. */
const getDefaultElectionMode = ({ isUncleanElectionEnabled }: TopicElectionConfig): ElectionMode =>
  isUncleanElectionEnabled ? 'unclean' : 'online';

function readTopicElectionConfig(
  { image }: ControllerContext,
  topic: TopicImage,
  layers: ConfigLayers,
): TopicElectionConfig {
  const topicConfigs = image.configsOf(ConfigResourceType.TOPIC, topic.name);
  const replicationFactor = topic.partitions.get(0)?.replicas.length ?? 1;

  const minInsyncReplicas = resolveTopicConfigValue('min.insync.replicas', topicConfigs, layers);
  const uncleanElection = resolveTopicConfigValue(
    'unclean.leader.election.enable',
    topicConfigs,
    layers,
  );
  return {
    minInsyncReplicas: Math.min(Number(minInsyncReplicas), replicationFactor),
    isUncleanElectionEnabled: uncleanElection === 'true',
  };
}
