/** Moves a stopped cluster's metadata to new voters, as one snapshot for the directories of all nodes (KIP-630, KIP-853). */
import { dirname } from 'node:path';
import { formatMetaProperties, META_PROPERTIES_FILE, type MetaProperties } from '../../log/meta-properties.ts';
import { METADATA_DIRECTORY } from '../../log/metadata-topic.ts';
import { LOG_SUFFIX, parseOffsetFromFileName, formatOffsetPrefix } from '../../log/segment-names.ts';
import { generateImageRecords } from '../../machine/metadata/image-records.ts';
import type { VotersRecordVoter } from '../../wire/generated/records/voters-record.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import type { Files } from '../../world/files.ts';
import { readSnapshot, type SnapshotId, snapshotName, snapshotsIn, soundBatches, writeSnapshot } from './metadata-snapshot.ts';
import { loadSnapshot, MetadataState } from './metadata-state.ts';

export interface MetadataCopy {
  readonly state: MetadataState;
  /** The id of a snapshot of the whole state. */
  readonly id: SnapshotId;
}

/** Reads the metadata log in `directory`, up to the first damaged batch. Throws if records are missing. */
export function readMetadataCopy(files: Files, directory: string): MetadataCopy {
  const state = new MetadataState();
  const newest = snapshotsIn(files, directory).at(-1);
  if (newest !== undefined) loadSnapshot(state, readSnapshot(files, directory, newest), newest);
  let end = newest?.endOffset ?? 0;
  const segments = files
    .list(directory)
    .filter(({ name }) => name.endsWith(LOG_SUFFIX) && parseOffsetFromFileName(name) !== undefined);
  for (const { name } of segments.sort((a, b) => (a.name < b.name ? -1 : 1))) {
    for (const batch of soundBatches(files.readFile(`${directory}/${name}`))) {
      if (batch.lastOffset < end) continue;
      if (batch.baseOffset > end)
        throw new Error(`${directory} has no records from offset ${end} to ${batch.baseOffset}; use another copy`);
      state.load(batch, end);
      end = batch.lastOffset + 1;
    }
  }
  if (end === 0) throw new Error(`${directory} has no metadata; give the directory of a node that has run`);
  return { state, id: { endOffset: end, epoch: state.committed.epoch } };
}

/** Formats a directory for a new controller with this metadata. */
export async function writeController(
  files: Files,
  path: string,
  identity: MetaProperties,
  copy: MetadataCopy,
  voters: readonly VotersRecordVoter[],
  nowMs: number,
): Promise<void> {
  const directory = `${path}/${METADATA_DIRECTORY}`;
  files.makeDirectory(directory);
  await writeMetadata(files, directory, copy, voters, nowMs);
  await files.replaceFile(`${path}/${META_PROPERTIES_FILE}`, formatMetaProperties(identity, nowMs));
  await files.syncDirectory(dirname(path));
}

/**
 * Replaces the metadata in a directory. An old voter that starts from this directory finds that it is no longer a voter, and does
 * not become leader. The old files are deleted last, so that a crash leaves either the old or the new metadata.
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
  const before = files.list(directory).filter((entry) => !entry.directory);
  await writeMetadata(files, directory, copy, voters, nowMs);
  const kept = new Set([snapshotName(copy.id), `${formatOffsetPrefix(copy.id.endOffset)}${LOG_SUFFIX}`, 'partition.metadata']);
  for (const { name } of before) if (!kept.has(name)) files.remove(`${directory}/${name}`);
  await files.syncDirectory(directory);
}

async function writeMetadata(
  files: Files,
  directory: string,
  { state, id }: MetadataCopy,
  voters: readonly VotersRecordVoter[],
  nowMs: number,
): Promise<void> {
  const records = withoutControllers(generateImageRecords(state.committed));
  const contents = { id, lastTimestampMs: state.committedTimestampMs, kraftVersion: 1, voters, records };
  await writeSnapshot(files, directory, contents, nowMs);
  // Creates an empty log that starts at the end of the snapshot.
  files.open(`${directory}/${formatOffsetPrefix(id.endOffset)}${LOG_SUFFIX}`, 'create').close();
}

/** Omits the registrations of controllers, because new controllers register themselves. */
function* withoutControllers(records: Iterable<MetadataRecordDraft>): Iterable<MetadataRecordDraft> {
  for (const record of records) if (record.kind !== 'RegisterControllerRecord') yield record;
}
