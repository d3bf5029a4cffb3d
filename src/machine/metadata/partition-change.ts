/**
 * Creates PartitionChangeRecords when a broker joins or leaves, when a leader changes the ISR, or when an administrator requests
 * a leader or other replicas. The rules are in partition-change-rules.ts.
 */
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { DIRECTORY_MIGRATING } from '../../wire/directory-id.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { isActive } from './broker-image.ts';
import { type ConfigLayers, configLayers } from '../../config/sources.ts';
import type { Surroundings } from './decision.ts';
import { hasKeptDirectory, hasLostAllDirectories, isReportedLost } from './lost-replicas.ts';
import {
  changeOf,
  type ChangeRules,
  type Election,
  isNothing,
  type PartitionChange,
  type PartitionTarget,
} from './partition-change-rules.ts';
import { hasDirectories, isElrEnabled, raisesEpochOnShrink, recordVersions } from './record-versions.ts';
import { directoryFor } from './replica-placement.ts';
import { topicConfigValue } from '../../config/topic-configs.ts';
import type { PartitionImage, TopicImage } from './topic-image.ts';
import { NO_LEADER } from '../../wire/special-values.ts';

/** The broker that caused a change. Its id is in the field that describes the event, and the other fields are NO_LEADER. */
export interface BrokerEvent {
  /** This broker may no longer be a leader or in an ISR. */
  readonly leaving: number;
  /** This broker may lead, although it is still fenced in the image. */
  readonly joining: number;
  /** This broker stopped uncleanly, so its replicas may lack records that it had acknowledged. */
  readonly uncleanlyStopped: number;
}

/** The replicas of one partition, and which of them are being added or removed. */
export type Assignment = Omit<PartitionTarget, 'recovering'>;

export const NO_EVENT: BrokerEvent = { leaving: NO_LEADER, joining: NO_LEADER, uncleanlyStopped: NO_LEADER };

/** The topic configs that affect elections. */
interface TopicRules {
  readonly minInsyncReplicas: number;
  readonly uncleanElection: boolean;
}

/** The change records of all partitions that `concerned` selects. A partition that does not change gets no record. */
export function partitionChanges(
  around: Surroundings,
  event: BrokerEvent,
  concerned: (partition: PartitionImage) => boolean,
): MetadataRecordDraft[] {
  const layers = layersOf(around);
  const records: MetadataRecordDraft[] = [];
  for (const topic of around.image.topicsByName.values()) {
    let rules: TopicRules | undefined;
    for (const partition of topic.partitions.values()) {
      if (!concerned(partition)) continue;
      rules ??= rulesOf(around, topic, layers);
      const isr = partition.isr.filter((broker) => broker !== event.leaving && broker !== event.uncleanlyStopped);
      const change = changeOf(
        partition,
        { ...partition, isr },
        changeRules(around, partition, event, onlineElection(rules), rules),
      );
      const record = changeRecord(around, topic, partition, change);
      if (record !== undefined) records.push(record);
    }
  }
  return records;
}

/** The effective value of `unclean.leader.election.enable` for a topic. */
export function allowsUncleanElection(around: Surroundings, topic: TopicImage): boolean {
  return rulesOf(around, topic, layersOf(around)).uncleanElection;
}

/** A change of one partition. Fields that are not set stay as they are. */
interface Change {
  readonly to?: Partial<PartitionTarget>;
  /** If not set, the topic's configs decide whether the change may elect an unclean leader. */
  readonly election?: Election | undefined;
  /** The log directory of one broker's replica. */
  readonly directory?: { readonly brokerId: number; readonly id: string };
}

/** Undefined if nothing changes. */
export function partitionChange(
  around: Surroundings,
  topic: TopicImage,
  partition: PartitionImage,
  { to, election, directory }: Change,
): MetadataRecordDraft | undefined {
  const rules = rulesOf(around, topic, layersOf(around));
  const moved = directory === undefined ? partition : withRestoredDirectory(around, partition, directory);
  const events = changeRules(around, moved, NO_EVENT, election ?? onlineElection(rules), rules);
  const change = changeOf(partition, { ...partition, ...to }, events);
  return changeRecord(around, topic, partition, change, directory);
}

/** A replica whose directory was offline may lead as soon as it has an online one. */
function withRestoredDirectory(
  { image }: Surroundings,
  partition: PartitionImage,
  { brokerId, id }: NonNullable<Change['directory']>,
): PartitionImage {
  if (hasKeptDirectory(image, partition, brokerId)) return partition;
  return { ...partition, directories: partition.directories.with(partition.replicas.indexOf(brokerId), id) };
}

/** The record of a change, with the directories that its replicas have afterwards. Undefined if nothing changes. */
function changeRecord(
  around: Surroundings,
  topic: TopicImage,
  partition: PartitionImage,
  change: PartitionChange,
  directory?: Change['directory'],
): MetadataRecordDraft | undefined {
  const directoryIn = (broker: number): string => {
    const known = partition.replicas.indexOf(broker);
    return known < 0 ? directoryFor(broker, around) : (partition.directories[known] ?? DIRECTORY_MIGRATING);
  };
  const known = partition.replicas.map(directoryIn);
  const directories = (change.replicas ?? partition.replicas).map((broker) =>
    broker === directory?.brokerId ? directory.id : directoryIn(broker),
  );
  const isMoved = directories.join() !== known.join() && hasDirectories(around.image);
  if (!isMoved && isNothing(change)) return undefined;
  return {
    kind: 'PartitionChangeRecord',
    value: { topicId: topic.id, partitionId: partition.index, ...change, ...(isMoved && { directories }) },
    version: recordVersions(around.image).partitionChangeRecord,
  };
}

function changeRules(
  around: Surroundings,
  partition: PartitionImage,
  event: BrokerEvent,
  election: Election,
  { minInsyncReplicas }: TopicRules,
): ChangeRules {
  return {
    election,
    elr: isElrEnabled(around.image),
    minInsyncReplicas,
    uncleanlyStopped: event.uncleanlyStopped,
    raisesEpochOnShrink: raisesEpochOnShrink(around.image),
    mayLead: acceptable(around, event, partition, election),
  };
}

/**
 * Tells whether a broker may lead the partition: the broker must be active, and its log directory with the replica must be
 * online. If no replica has such a directory, an unclean election may choose one that is reported lost.
 */
function acceptable(
  { image }: Surroundings,
  event: BrokerEvent,
  partition: PartitionImage,
  election: Election,
): (broker: number) => boolean {
  return (id) => {
    if (id === event.leaving || id === event.uncleanlyStopped) return false;
    if (id !== event.joining && !isActive(image.brokers.get(id))) return false;
    if (hasKeptDirectory(image, partition, id)) return true;
    const mayBeEmpty = election === 'unclean' || id === partition.leader;
    return mayBeEmpty && isReportedLost(partition, id) && hasLostAllDirectories(image, partition);
  };
}

function layersOf({ image, nodeId, brokerConfigs }: Surroundings): ConfigLayers {
  return configLayers(image, nodeId, brokerConfigs);
}

const onlineElection = ({ uncleanElection }: TopicRules): Election => (uncleanElection ? 'unclean' : 'online');

function rulesOf({ image }: Surroundings, topic: TopicImage, layers: ConfigLayers): TopicRules {
  const own = image.configsOf(ConfigResourceType.TOPIC, topic.name);
  const factor = topic.partitions.get(0)?.replicas.length ?? 1;
  return {
    minInsyncReplicas: Math.min(Number(topicConfigValue('min.insync.replicas', own, layers)), factor),
    uncleanElection: topicConfigValue('unclean.leader.election.enable', own, layers) === 'true',
  };
}
