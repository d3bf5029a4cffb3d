/**
 * Provides the bootstrap records, with which a new metadata log begins. They come from the
 * directory's bootstrap checkpoint, or else from the initial feature levels.
 */
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { LEGACY_BOOTSTRAP_FILE, METADATA_DIRECTORY } from '../../log/directories/metadata-topic.ts';
import { INITIAL_FEATURES } from '../../machine/metadata/features.ts';
import { ELR_VERSION_FEATURE } from '../../machine/metadata/record-versions.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { parseBatches, type RecordBatch } from '../../wire/record-batch.ts';
import type { Files } from '../../world/files.ts';
import { decodeMetadataBatch } from './metadata-batch.ts';
import { formatSnapshotName, readSnapshot, listSnapshots } from './metadata-snapshot.ts';
import { METADATA_VERSION } from '../../wire/special-values.ts';

export const BOOTSTRAP_SNAPSHOT_ID = { endOffset: 0, epoch: 0 };

/**
 * Marks a bootstrap checkpoint that is used only if Apache Kafka is the first to start on the
 * directory. If Blumfeld starts first, it discards the checkpoint, and takes the voter and the
 * default feature levels from its options.
 */
export const PROVISIONAL_MARKER_FILE = 'provisional-bootstrap';

const hasProvisionalMarker = (files: Files, metadataDirectory: string): boolean =>
  files.stat(metadataDirectory)?.directory === true &&
  files.stat(`${metadataDirectory}/${PROVISIONAL_MARKER_FILE}`) !== undefined;

/**
 * Whether the directory has a metadata log. A provisional bootstrap checkpoint alone does not
 * count, since no node has started on it.
 */
export function hasMetadataLog(files: Files, logDirectory: string): boolean {
  const directory = `${logDirectory}/${METADATA_DIRECTORY}`;
  if (files.stat(directory)?.directory !== true) return false;
  if (!hasProvisionalMarker(files, directory)) return true;

  const checkpointName = formatSnapshotName(BOOTSTRAP_SNAPSHOT_ID);
  return files
    .list(directory)
    .some(({ name }) => name !== PROVISIONAL_MARKER_FILE && !name.startsWith(checkpointName));
}

/**
 * Removes a provisional bootstrap checkpoint and its marker. If Apache Kafka has already started on
 * the directory, only the marker is removed, because the log depends on the checkpoint.
 */
export async function discardProvisionalBootstrap(
  files: Files,
  logDirectory: string,
): Promise<void> {
  const directory = `${logDirectory}/${METADATA_DIRECTORY}`;
  if (!hasProvisionalMarker(files, directory)) return;
  if (hasMetadataLog(files, logDirectory)) {
    return files.remove(`${directory}/${PROVISIONAL_MARKER_FILE}`);
  }

  // Remove the checkpoint before the marker, so that a crash cannot leave the checkpoint without
  // its marker.
  files.remove(`${directory}/${formatSnapshotName(BOOTSTRAP_SNAPSHOT_ID)}`);
  await files.syncDirectory(directory);
  await files.removeLater(directory);
}

/** The bootstrap records, metadata.version first. */
export function loadBootstrapRecords(
  files: Files,
  logDirectory: string,
  metadataDirectory: string,
  minInsyncReplicas: number,
  initialFeatures = INITIAL_FEATURES,
): MetadataRecordDraft[] {
  const checkpointRecords = readBootstrapCheckpoint(files, logDirectory, metadataDirectory);
  const records =
    checkpointRecords.length > 0 ? checkpointRecords : buildFeatureRecords(initialFeatures);

  const hasMinIsrRecord = records.some(
    (record) => record.kind === 'ConfigRecord' && record.value.name === 'min.insync.replicas',
  );
  const hasElr = records.some(
    (record) =>
      record.kind === 'FeatureLevelRecord' &&
      record.value.name === ELR_VERSION_FEATURE &&
      record.value.featureLevel > 0,
  );

  if (hasElr && !hasMinIsrRecord) records.push(buildMinIsrRecord(minInsyncReplicas));
  return records;
}

function readBootstrapCheckpoint(
  files: Files,
  logDirectory: string,
  metadataDirectory: string,
): MetadataRecordDraft[] {
  const batches = readBootstrapBatches(files, logDirectory, metadataDirectory);
  const records = batches.filter((batch) => !batch.isControl).flatMap(decodeMetadataBatch);
  return records.map(({ record }) => ({ ...record, version: 0 }));
}

function readBootstrapBatches(
  files: Files,
  logDirectory: string,
  metadataDirectory: string,
): readonly RecordBatch[] {
  const snapshotIds = listSnapshots(files, metadataDirectory);
  const bootstrapId = snapshotIds.find(({ endOffset }) => endOffset === 0);
  if (bootstrapId !== undefined) return readSnapshot(files, metadataDirectory, bootstrapId);

  const legacyPath = `${logDirectory}/${LEGACY_BOOTSTRAP_FILE}`;
  return files.stat(legacyPath) === undefined ? [] : parseBatches(files.readFile(legacyPath));
}

export function buildFeatureRecords(levels: ReadonlyMap<string, number>): MetadataRecordDraft[] {
  const names = [...levels.keys()].filter((name) => name !== METADATA_VERSION).sort();
  return [METADATA_VERSION, ...names].map((name) => ({
    kind: 'FeatureLevelRecord',
    value: { name, featureLevel: levels.get(name) ?? 0 },
    version: 0,
  }));
}

/** Eligible leader replicas (ELR) require a cluster-wide min.insync.replicas (KIP-966). */
function buildMinIsrRecord(count: number): MetadataRecordDraft {
  const value = {
    resourceType: ConfigResourceType.BROKER,
    resourceName: '',
    name: 'min.insync.replicas',
    value: String(count),
  };
  return { kind: 'ConfigRecord', value, version: 0 };
}
