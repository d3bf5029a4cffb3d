/**
 * Verifies the metadata log and its snapshots. Returns the metadata image, which the caller uses to check the topics of the other
 * directories.
 */
import { readSnapshot, type SnapshotId, formatSnapshotName, listSnapshots } from '../../host/metadata/metadata-snapshot.ts';
import { MetadataState } from '../../host/metadata/metadata-state.ts';
import { readQuorumState } from '../../host/quorum/quorum-state.ts';
import { METADATA_TOPIC_ID } from '../../log/metadata-topic.ts';
import { PARTITION_METADATA_FILE, readPartitionMetadata } from '../../log/partition-metadata.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import type { Files } from '../../world/files.ts';
import type { Findings } from './findings.ts';
import { verifyPartition } from './partition.ts';
import { getErrorMessage } from '../../basics/thrown.ts';

/** Returns undefined if the metadata cannot be loaded, and reports the reason as a finding. */
export function verifyMetadata(files: Files, directory: string, isClean: boolean, findings: Findings): MetadataImage | undefined {
  const state = new MetadataState();
  const from = loadSnapshots(files, directory, state, findings);
  let problem = from === undefined;
  const load = (batch: RecordBatch): void => {
    if (problem || batch.lastOffset < (from ?? 0)) return;
    try {
      state.load(batch, from ?? 0);
    } catch (error) {
      problem = true;
      findings.wrong(directory, `the log cannot be read at offset ${batch.baseOffset}: ${getErrorMessage(error)}`);
    }
  };
  const { firstOffset, endOffset } = verifyPartition(files, { path: directory, isClean, isMetadata: true, each: load }, findings);
  if (from !== undefined && firstOffset > from)
    findings.wrong(directory, `the log starts at ${firstOffset}, and no snapshot covers the offsets before`);
  if (from !== undefined && endOffset < from)
    findings.wrong(directory, `the log ends at ${endOffset}, before its snapshot at ${from}`);
  const partitionMetadata = `${directory}/${PARTITION_METADATA_FILE}`;
  if (files.stat(partitionMetadata) !== undefined && readPartitionMetadata(files, directory) !== METADATA_TOPIC_ID)
    findings.wrong(partitionMetadata, `the topic id is not ${METADATA_TOPIC_ID}, the fixed id of the metadata topic`);
  try {
    readQuorumState(files, directory);
  } catch (error) {
    findings.wrong(`${directory}/quorum-state`, getErrorMessage(error));
  }
  return problem ? undefined : state.committedImage;
}

/**
 * Loads the newest snapshot and returns its end offset. Returns 0 if there are no snapshots, and undefined if the newest one
 * cannot be read.
 */
function loadSnapshots(files: Files, directory: string, state: MetadataState, findings: Findings): number | undefined {
  const ids = listSnapshots(files, directory);
  const newest = ids.at(-1);
  for (const id of ids) {
    const isLoaded = loadSnapshot(files, directory, id, id === newest ? state : new MetadataState(), findings);
    if (id === newest && !isLoaded) return undefined;
  }
  return newest?.endOffset ?? 0;
}

function loadSnapshot(files: Files, directory: string, id: SnapshotId, state: MetadataState, findings: Findings): boolean {
  const isBootstrap = id.endOffset === 0;
  try {
    for (const batch of readSnapshot(files, directory, id)) if (!isBootstrap || batch.isControl) state.load(batch, 0);
    return true;
  } catch (error) {
    findings.wrong(`${directory}/${formatSnapshotName(id)}`, getErrorMessage(error));
    return false;
  }
}
