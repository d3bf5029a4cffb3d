/**
 * Replaces the topics of running brokers by those of a snapshot, with their ids, configs and
 * records. The metadata log is never truncated, so that no producer id is assigned twice.
 */
import type { BrokerServices } from '../../api/context.ts';
import { forEachInGrowingSteps, type StepwiseTask } from '../../basics/stepwise.ts';
import type { MetadataLog } from '../../host/metadata/metadata-log.ts';
import { cloneLogCopy } from '../../log/lifecycle/log-copy.ts';
import {
  formatPartitionDirectoryName,
  generateDeletedOrStrayDirName,
} from '../../log/directories/partition-directory-name.ts';
import { readPartitionMetadata } from '../../log/directories/partition-metadata.ts';
import type { ControllerContext } from '../../machine/metadata/decision.ts';
import { diffMetadataRecords } from '../../machine/metadata/image-difference.ts';
import { collectConfigAndAccessRecords } from '../../machine/metadata/image-records.ts';
import { MetadataImage } from '../../machine/metadata/image.ts';
import type { PartitionImage } from '../../machine/metadata/topic-image.ts';
import { MetadataChanges } from '../../machine/metadata/metadata-change.ts';
import {
  buildPartitionRecord,
  getMetadataRecordVersions,
} from '../../machine/metadata/record-versions.ts';
import {
  chooseDefaultDirectory,
  buildNewPartitionImage,
} from '../../machine/metadata/replica-placement.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { RunningBroker, BrokerAccess } from '../broker-access.ts';
import { keepLeaders, withFormerLeader } from './former-leaders.ts';
import type { CopiedPartition, SnapshotContents } from './snapshot-folder.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import { MetadataSequenceDecoder } from '../../wire/metadata-sequence.ts';

export function* buildSnapshotImage({ records }: SnapshotContents): StepwiseTask<MetadataImage> {
  const snapshotImage = new MetadataImage();
  const decoder = new MetadataSequenceDecoder();
  const changes = new MetadataChanges();
  yield* forEachInGrowingSteps(records, (record) =>
    snapshotImage.apply(decoder.decode(Buffer.from(record, 'base64')), changes),
  );
  return snapshotImage;
}

/**
 * Copies a partition's log from the snapshot, for the topic with `topicId` that is about to be
 * created. Resolves with the id of the log directory that gets the copy.
 */
export async function copyLogFromSnapshot(
  files: BrokerAccess['files'],
  { logDirectories, partitions, random }: BrokerServices,
  folders: readonly string[],
  { topic, index, place: folderIndex, ...offsets }: CopiedPartition,
  topicId: string,
): Promise<string> {
  const sourceFolder = `${folders[folderIndex]}/${formatPartitionDirectoryName(topic, index)}`;
  const storedTopicId = readPartitionMetadata(files, sourceFolder) ?? topicId;
  if (storedTopicId !== topicId) {
    throw new Refusal(
      'conflict',
      `${sourceFolder} belongs to topic id ${storedTopicId}, not ${topicId}; take the snapshot again`,
    );
  }

  const directoryIndex = Math.min(folderIndex, logDirectories.length - 1);
  const logDirectory = logDirectories[directoryIndex] as BrokerServices['logDirectories'][number];
  // The copy is named like a deleted partition, so that the next startup removes it after a crash.
  const folderName = generateDeletedOrStrayDirName(topic, index, 'delete', random);
  const folder = `${logDirectory.path}/${folderName}`;
  const restoredLogs = partitions.restoredLogsByTopicId.getOrInsertComputed(
    topicId,
    () => new Map(),
  );
  restoredLogs.set(index, { ...offsets, folder, logDirectory });

  await cloneLogCopy(files, sourceFolder, folder);
  return logDirectory.directoryId;
}

type ReplicaSelector = (partition: PartitionImage) => readonly number[];

/**
 * Replaces all topics except `keptTopics` with those of `snapshotImage`, and restores its configs,
 * quotas, ACLs and users. Submits all changes at once, so that no other change comes between them.
 * `selectReplicas` returns the brokers that will host a partition, leader first. `directoryIds`
 * contains directory ids by broker, topic and partition index.
 */
export async function replaceTopics(
  controller: MetadataLog,
  snapshotImage: MetadataImage,
  selectReplicas: ReplicaSelector,
  directoryIds: Readonly<Record<string, string>>,
  keptTopics: ReadonlySet<string>,
): Promise<void> {
  // Raises the epoch above those of the snapshot, too, whose logs may have higher leader epochs
  // than the current metadata.
  for (const image of [controller.image, snapshotImage]) raiseInitialLeaderEpoch(controller, image);
  keepLeaders(controller);

  await Promise.all([
    controller.submitInternalChange(({ image }) => ({
      records: buildResetRecords(image, keptTopics, collectConfigAndAccessRecords(snapshotImage)),
      reply: null,
    })),
    controller.submitInternalChange((context) => ({
      records: [
        ...generateTopicRecords(
          controller,
          snapshotImage,
          selectReplicas,
          directoryIds,
          keptTopics,
          context,
        ),
        ...buildProducerIdsRecords(snapshotImage, controller.brokerEpoch, context),
      ],
      reply: null,
    })),
  ]);
}

function* generateTopicRecords(
  controller: MetadataLog,
  snapshotImage: MetadataImage,
  selectReplicas: ReplicaSelector,
  directoryIds: Readonly<Record<string, string>>,
  keptTopics: ReadonlySet<string>,
  context: ControllerContext,
): Generator<MetadataRecordDraft> {
  const version = getMetadataRecordVersions(context.image).partitionRecord;
  for (const { name, id, partitions } of snapshotImage.topicsById.values()) {
    if (keptTopics.has(name)) continue;

    yield { kind: 'TopicRecord', value: { name, topicId: id }, version: 0 };
    for (const [config, value] of snapshotImage.configsOf(ConfigResourceType.TOPIC, name)) {
      yield {
        kind: 'ConfigRecord',
        value: { resourceType: ConfigResourceType.TOPIC, resourceName: name, name: config, value },
      };
    }

    for (const partitionImage of partitions.values()) {
      const { index, partitionEpoch } = partitionImage;
      const replicas = selectReplicas(partitionImage);
      const partition = buildNewPartitionImage(index, replicas, context);
      if (partition === undefined) {
        throw new Error(
          `all replicas of ${formatPartitionName(name, index)} are fenced: ${replicas.join(', ')}`,
        );
      }

      const directories = replicas.map(
        (brokerId) =>
          directoryIds[`${brokerId}/${formatPartitionDirectoryName(name, index)}`] ??
          chooseDefaultDirectory(brokerId, context),
      );
      yield buildPartitionRecord(
        id,
        {
          ...withFormerLeader(controller, name, partition),
          directories,
          partitionEpoch: partitionEpoch + 1,
        },
        version,
      );
    }
  }
}

/**
 * Makes new partitions start with a higher leader epoch than any partition in `image`, and so than
 * any that clients have seen for them.
 */
export function raiseInitialLeaderEpoch(controller: MetadataLog, image: MetadataImage): void {
  for (const { partitions } of image.topicsById.values()) {
    partitions.forEach(({ leaderEpoch }) => {
      controller.firstLeaderEpoch = Math.max(controller.firstLeaderEpoch, leaderEpoch + 1);
    });
  }
}

/**
 * Advances the next producer id to that of the snapshot. The snapshot may come from another broker,
 * and contain producer ids that this cluster has not assigned yet.
 */
function buildProducerIdsRecords(
  { nextProducerId }: MetadataImage,
  brokerEpoch: number,
  context: ControllerContext,
): MetadataRecordDraft[] {
  if (nextProducerId <= context.image.nextProducerId) return [];
  return [
    { kind: 'ProducerIdsRecord', value: { brokerId: context.nodeId, brokerEpoch, nextProducerId } },
  ];
}

/**
 * Removes all topics except `keptTopics`, and changes configs, quotas, ACLs and users to
 * `targetAdminRecords`.
 */
export function buildResetRecords(
  image: MetadataImage,
  keptTopics: ReadonlySet<string>,
  targetAdminRecords: readonly MetadataRecordDraft[],
): readonly MetadataRecordDraft[] {
  const deletedTopics = Array.from(image.topicsById.values()).filter(
    ({ name }) => !keptTopics.has(name),
  );
  const removals = deletedTopics.map(
    ({ id }): MetadataRecordDraft => ({ kind: 'RemoveTopicRecord', value: { topicId: id } }),
  );

  return [
    ...removals,
    ...diffMetadataRecords(collectConfigAndAccessRecords(image), targetAdminRecords),
  ];
}

/** Returns the replicas of a partition, without those that a reassignment is removing. */
export const getReplicasAfterReassignment = ({
  replicas,
  removingReplicas,
}: PartitionImage): readonly number[] => replicas.filter((id) => !removingReplicas.includes(id));

/** Whether the broker has created its replicas, and knows their leaders. */
export function hasCreatedAllLocalReplicas({
  services: { image, partitions, nodeId },
}: RunningBroker): boolean {
  return Array.from(image.topicsById.values()).every(
    (topic) =>
      partitions.isTopicDeferred(topic.id) ||
      Array.from(topic.partitions.values()).every(({ index, leader, leaderEpoch, replicas }) => {
        if (!replicas.includes(nodeId)) return true;
        const partition = partitions.findById(topic.id, index);
        return partition?.leaderId === leader && partition.leaderEpoch >= leaderEpoch;
      }),
  );
}
