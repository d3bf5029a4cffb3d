/**
 * Tells a broker's partitions from the user's copies. A copy such as `orders-backup-1` has the same
 * files, also after a start has renamed it to `-stray`, so only the metadata log shows what it is.
 */
import { tryOrUndefined } from '../../basics/thrown.ts';
import { decodeMetadataBatch } from '../../host/metadata/metadata-batch.ts';
import { listSnapshots, readSnapshot } from '../../host/metadata/metadata-snapshot.ts';
import { RECOVERY_POINT_FILE } from '../../log/directories/checkpoints.ts';
import { METADATA_DIRECTORY } from '../../log/directories/metadata-topic.ts';
import {
  formatPartitionDirectoryName,
  parsePartitionDirectoryName,
} from '../../log/directories/partition-directory-name.ts';
import { readPartitionMetadata } from '../../log/directories/partition-metadata.ts';
import { readOffsetCheckpoint } from '../../log/files/checkpoint-file.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import type { Files } from '../../world/files.ts';
import { VerifyFindings } from '../verify/findings.ts';
import { verifyMetadata } from '../verify/metadata.ts';

export interface KnownTopics {
  readonly image: MetadataImage;
  /** Also has the deleted topics that the log or a snapshot still names. */
  readonly nameByTopicId: ReadonlyMap<string, string>;
}

/** Reads the metadata log in one of a node's directories. Undefined if there is no intact one. */
export function readKnownTopics(
  files: Files,
  dataDirs: readonly string[],
): KnownTopics | undefined {
  const path = dataDirs
    .map((dataDir) => `${dataDir}/${METADATA_DIRECTORY}`)
    .find((folder) => files.stat(folder) !== undefined);
  if (path === undefined) return undefined;

  const nameByTopicId = new Map<string, string>();
  const noteTopics = (batch: RecordBatch): void => {
    if (batch.isControl) return;
    for (const { record } of decodeMetadataBatch(batch)) {
      if (record.kind === 'TopicRecord') nameByTopicId.set(record.value.topicId, record.value.name);
    }
  };

  const findings = new VerifyFindings(path);
  const image = tryOrUndefined(() => {
    for (const id of listSnapshots(files, path)) readSnapshot(files, path, id).forEach(noteTopics);
    const options = { isCleanShutdown: false, node: undefined, onBatch: noteTopics };
    return verifyMetadata(files, path, options, findings);
  });

  // An intact log has at least the registration of this broker.
  const isIntact = image !== undefined && image.brokers.size > 0 && findings.errorCount === 0;
  return isIntact ? { image, nameByTopicId } : undefined;
}

/**
 * Returns a check for the entries of `dataDir`, which holds for a folder that may be the user's.
 * Without an intact metadata log, only the strays count as such.
 */
export function createUnknownPartitionCheck(
  files: Files,
  dataDir: string,
  knownTopics: KnownTopics | undefined,
): (name: string) => boolean {
  const checkpointed = readOffsetCheckpoint(files, `${dataDir}/${RECOVERY_POINT_FILE}`);

  return (name) => {
    const folder = name === METADATA_DIRECTORY ? undefined : parsePartitionDirectoryName(name);
    if (folder?.state !== 'live' && folder?.state !== 'stray') return false;
    if (knownTopics === undefined) return folder.state === 'stray';

    const { image, nameByTopicId } = knownTopics;
    const { topic, partition, state } = folder;
    const isInMetadata = image.partition(topic, partition) !== undefined;
    const isInUse =
      isInMetadata || checkpointed.has(formatPartitionDirectoryName(topic, partition));
    if (state === 'live' && isInUse) return false;

    // A crash may leave a folder without its topic id, or the folder of a deleted topic.
    const topicId = readPartitionMetadata(files, `${dataDir}/${name}`);
    if (topicId === undefined) return !isInMetadata;

    const isDeleted = !image.topicsById.has(topicId);
    return nameByTopicId.get(topicId) !== topic || !(isInMetadata || isDeleted);
  };
}
