/**
 * Gives a stopped cluster new voters. Reads the cluster's metadata, and writes it as one snapshot
 * that names these voters, into the directory of a node (KIP-630, KIP-853).
 */
import { dirname } from 'node:path';
import {
  formatMetaProperties,
  META_PROPERTIES_FILE,
  type MetaProperties,
} from '../../log/directories/meta-properties.ts';
import { METADATA_DIRECTORY } from '../../log/directories/metadata-topic.ts';
import {
  LOG_SUFFIX,
  parseOffsetFromFileName,
  formatOffsetAsFileNamePrefix,
} from '../../log/segments/segment-names.ts';
import { generateImageRecords } from '../../machine/metadata/image-records.ts';
import type { VotersRecordVoter } from '../../wire/generated/records/voters-record.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import type { Files } from '../../world/files.ts';
import {
  readSnapshot,
  type SnapshotId,
  formatSnapshotName,
  listSnapshots,
  readValidBatches,
  writeSnapshot,
} from './metadata-snapshot.ts';
import { loadSnapshot, MetadataState } from './metadata-state.ts';
import { createIgnoredDirectory } from '../../log/directories/ignored-directory.ts';

export interface MetadataCopy {
  readonly state: MetadataState;
  /** The id of a snapshot of the whole state. */
  readonly id: SnapshotId;
}

/**
 * Reads the metadata log in `directory`, up to the first damaged batch. Throws if records are
 * missing.
 */
export function readMetadataCopy(files: Files, directory: string): MetadataCopy {
  const state = new MetadataState();
  const newestSnapshotId = listSnapshots(files, directory).at(-1);
  if (newestSnapshotId !== undefined) {
    loadSnapshot(state, readSnapshot(files, directory, newestSnapshotId), newestSnapshotId);
  }

  let endOffset = newestSnapshotId?.endOffset ?? 0;
  const segments = files
    .list(directory)
    .filter(({ name }) => name.endsWith(LOG_SUFFIX) && parseOffsetFromFileName(name) !== undefined);
  segments.sort((a, b) => (a.name < b.name ? -1 : 1));

  for (const { name } of segments) {
    for (const batch of readValidBatches(files.readFile(`${directory}/${name}`))) {
      if (batch.lastOffset < endOffset) continue;
      if (batch.baseOffset > endOffset) {
        throw new Error(
          `${directory} has no records from offset ${endOffset} to ${batch.baseOffset}; use another copy`,
        );
      }

      state.load(batch, endOffset);
      endOffset = batch.lastOffset + 1;
    }
  }

  if (endOffset === 0) {
    throw new Error(`${directory} has no metadata; give the directory of a node that has run`);
  }
  return { state, id: { endOffset, epoch: state.committedImage.epoch } };
}

/**
 * The id of the exported snapshot, which ends one offset after the old log. Only the snapshot names
 * the new voters. Without the extra offset, a broker that has the whole old log would never fetch
 * it, and Apache Kafka could not find the active controller.
 */
const exportedSnapshotIdOf = ({ id }: MetadataCopy): SnapshotId => ({
  ...id,
  endOffset: id.endOffset + 1,
});

/** Formats a directory for a new controller with this metadata. */
export async function formatControllerDirectory(
  files: Files,
  path: string,
  identity: MetaProperties,
  copy: MetadataCopy,
  voters: readonly VotersRecordVoter[],
  nowMs: number,
): Promise<void> {
  const directory = `${path}/${METADATA_DIRECTORY}`;
  createIgnoredDirectory(files, path);
  files.makeDirectory(directory);
  await writeMetadata(files, directory, copy, voters, nowMs);

  // This file marks the directory as formatted, so it is written only after the metadata.
  await files.replaceFile(`${path}/${META_PROPERTIES_FILE}`, formatMetaProperties(identity, nowMs));
  await files.syncDirectory(dirname(path));
}

/**
 * Replaces the metadata in a directory. An old voter that starts from this directory finds that it
 * is no longer a voter, and does not become leader. The old files are deleted last, so that a crash
 * leaves either the old or the new metadata.
 */
export async function replaceMetadata(
  files: Files,
  path: string,
  copy: MetadataCopy,
  voters: readonly VotersRecordVoter[],
  nowMs: number,
): Promise<void> {
  const directory = `${path}/${METADATA_DIRECTORY}`;
  files.makeDirectory(directory);
  const oldFiles = files.list(directory).filter((entry) => !entry.directory);
  await writeMetadata(files, directory, copy, voters, nowMs);

  const id = exportedSnapshotIdOf(copy);
  const retainedNames = new Set([
    formatSnapshotName(id),
    `${formatOffsetAsFileNamePrefix(id.endOffset)}${LOG_SUFFIX}`,
    'partition.metadata',
  ]);
  for (const { name } of oldFiles) {
    if (!retainedNames.has(name)) files.remove(`${directory}/${name}`);
  }
  await files.syncDirectory(directory);
}

async function writeMetadata(
  files: Files,
  directory: string,
  copy: MetadataCopy,
  voters: readonly VotersRecordVoter[],
  nowMs: number,
): Promise<void> {
  const { state } = copy;
  const id = exportedSnapshotIdOf(copy);
  const records = withoutControllers(generateImageRecords(state.committedImage));
  const contents = {
    id,
    lastTimestampMs: state.committedTimestampMs,
    kraftVersion: 1,
    voters,
    records,
  };
  await writeSnapshot(files, directory, contents, nowMs);

  // Creates an empty log that starts at the end of the snapshot.
  files
    .open(`${directory}/${formatOffsetAsFileNamePrefix(id.endOffset)}${LOG_SUFFIX}`, 'create')
    .close();
}

/** Omits the registrations of controllers, because new controllers register themselves. */
function* withoutControllers(
  records: Iterable<MetadataRecordDraft>,
): Iterable<MetadataRecordDraft> {
  for (const record of records) {
    if (record.kind !== 'RegisterControllerRecord') yield record;
  }
}
