/** Record versions for a cluster's metadata.version. Older nodes could not read newer versions. */
import { FEATURES } from '../../wire/generated/features.ts';
import type { PartitionRecordDraft } from '../../wire/generated/records/partition-record.ts';
import { DIRECTORY_MIGRATING } from '../../wire/directory-id.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import type { MetadataImage } from './image.ts';
import type { PartitionImage } from './topic-image.ts';
import { METADATA_VERSION } from '../../wire/special-values.ts';

export const ELR_VERSION_FEATURE = 'eligible.leader.replicas.version';

export interface RecordVersions {
  readonly partitionRecord: number;
  readonly partitionChangeRecord: number;
  readonly registerBrokerRecord: number;
  /**
   * The versions of Fetch and ListOffsets between brokers. metadata.version determines them, and
   * not ApiVersions.
   */
  readonly fetchRequest: number;
  readonly listOffsetRequest: number;
}

const RECORD_VERSIONS_BY_LEVEL: ReadonlyMap<number, RecordVersions> = new Map(
  FEATURES.find((feature) => feature.name === METADATA_VERSION)?.levels.map((level) => [
    level.level,
    level['messageVersions'] as RecordVersions,
  ]),
);

/** Throws when the image has no metadata.version or an unknown one. */
export function getMetadataRecordVersions(image: MetadataImage): RecordVersions {
  const level = image.featureLevel(METADATA_VERSION);
  const versions = RECORD_VERSIONS_BY_LEVEL.get(level);
  if (versions === undefined) throw new Error(`metadata.version ${level} is not known`);
  return versions;
}

const createMinLevelCheck =
  (level: number) =>
  (image: MetadataImage): boolean =>
    image.featureLevel(METADATA_VERSION) >= level;

const skipsEpochBumpOnIsrShrink = createMinLevelCheck(12);

/**
 * Whether the leader epoch rises when the ISR shrinks, which brokers before 3.6 need (KAFKA-15021).
 */
export const bumpsEpochOnIsrShrink = (image: MetadataImage): boolean =>
  !skipsEpochBumpOnIsrShrink(image);

export const MIN_SCRAM_METADATA_VERSION = 11;

/** Whether the cluster supports SCRAM credentials (KIP-900). */
export const supportsScram = createMinLevelCheck(MIN_SCRAM_METADATA_VERSION);

/** Whether the cluster supports metadata transactions (KIP-868). */
export const supportsMetadataTransactions = createMinLevelCheck(13);

/** Whether the cluster supports delegation tokens (KIP-48). */
export const supportsDelegationTokens = createMinLevelCheck(14);

/** Whether controllers register with their supported features (KIP-919). */
export const supportsControllerRegistration = createMinLevelCheck(15);

/** Whether partition records include log directories (KIP-858). */
export const supportsDirectoryAssignment = createMinLevelCheck(17);

/** Whether brokers report cordoned log directories (KIP-1066). */
export const supportsCordonedLogDirs = createMinLevelCheck(30);

/** Whether the hosts of ACLs may be ranges of addresses (KIP-1276). */
export const supportsCidrAcls = createMinLevelCheck(32);

/** Whether the registration of a controller can be removed. */
export const supportsControllerUnregistration = createMinLevelCheck(33);

/** Whether partitions have eligible leader replicas (KIP-966). */
export function isElrEnabled(image: MetadataImage): boolean {
  return image.featureLevel(ELR_VERSION_FEATURE) > 0;
}

/** The full state of a partition as a record, without fields that the version does not have. */
export function buildPartitionRecord(
  topicId: string,
  partition: PartitionImage,
  version: number,
): MetadataRecordDraft {
  const value: { -readonly [K in keyof PartitionRecordDraft]: PartitionRecordDraft[K] } = {
    topicId,
    partitionId: partition.index,
    replicas: partition.replicas,
    isr: partition.isr,
    removingReplicas: partition.removingReplicas,
    addingReplicas: partition.addingReplicas,
    leader: partition.leader,
    leaderRecoveryState: partition.recovering ? 1 : 0,
    leaderEpoch: partition.leaderEpoch,
    partitionEpoch: partition.partitionEpoch,
  };

  // Assign the fields one by one, because object spreads would take much longer for thousands of
  // partitions.
  const { elr, lastKnownElr } = partition;
  if (version >= 1) value.directories = getDirectoriesOrDefault(partition);
  if (version >= 2 && elr.length > 0) value.eligibleLeaderReplicas = elr;
  if (version >= 2 && lastKnownElr.length > 0) value.lastKnownElr = lastKnownElr;
  return { kind: 'PartitionRecord', value, version };
}

/**
 * Partitions that were recorded before KIP-858 have no directories. Their records contain
 * DIRECTORY_MIGRATING instead.
 */
function getDirectoriesOrDefault({ replicas, directories }: PartitionImage): readonly string[] {
  return directories.length > 0 ? directories : replicas.map(() => DIRECTORY_MIGRATING);
}
