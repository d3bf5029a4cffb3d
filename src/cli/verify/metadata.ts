/**
 * Verifies the metadata log and its snapshots. Returns the metadata image, which the caller uses to
 * check the topics of the other directories.
 */
import { dirname } from 'node:path';
import {
  readSnapshot,
  type SnapshotId,
  formatSnapshotName,
  listSnapshots,
} from '../../host/metadata/metadata-snapshot.ts';
import { MetadataState } from '../../host/metadata/metadata-state.ts';
import { readQuorumState } from '../../host/quorum/quorum-state.ts';
import {
  META_PROPERTIES_FILE,
  type MetaProperties,
} from '../../log/directories/meta-properties.ts';
import { METADATA_TOPIC_ID } from '../../log/directories/metadata-topic.ts';
import {
  PARTITION_METADATA_FILE,
  readPartitionMetadata,
} from '../../log/directories/partition-metadata.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import type { Files } from '../../world/files.ts';
import type { VerifyFindings } from './findings.ts';
import { verifyPartition } from './partition.ts';
import { getErrorMessage } from '../../basics/thrown.ts';

interface VerifyMetadataOptions {
  readonly isCleanShutdown: boolean;
  readonly node: MetaProperties | undefined;
  /** Called with each valid batch of the log, also if a snapshot covers it. */
  readonly onBatch?: (batch: RecordBatch) => void;
}

/**
 * Verifies the log, and returns the metadata that it contains. If that cannot be loaded, reports
 * the reason as a finding and returns undefined.
 */
export function verifyMetadata(
  files: Files,
  directory: string,
  { isCleanShutdown, node, onBatch }: VerifyMetadataOptions,
  findings: VerifyFindings,
): MetadataImage | undefined {
  const state = new MetadataState();
  const snapshotEndOffset = loadSnapshots(files, directory, state, findings);
  let hasLoadFailed = snapshotEndOffset === undefined;

  const loadBatch = (batch: RecordBatch): void => {
    onBatch?.(batch);
    if (hasLoadFailed || batch.lastOffset < (snapshotEndOffset ?? 0)) return;
    try {
      state.load(batch, snapshotEndOffset ?? 0);
    } catch (error) {
      hasLoadFailed = true;
      findings.addError(
        directory,
        `the log cannot be read at offset ${batch.baseOffset}: ${getErrorMessage(error)}`,
      );
    }
  };

  const { firstOffset, endOffset } = verifyPartition(
    files,
    {
      path: directory,
      isCleanShutdown,
      isMetadata: true,
      gaplessFromOffset: snapshotEndOffset ?? 0,
      onBatch: loadBatch,
    },
    findings,
  );
  if (snapshotEndOffset !== undefined && firstOffset > snapshotEndOffset) {
    findings.addError(
      directory,
      `the log starts at ${firstOffset}, and no snapshot covers the offsets before`,
    );
  }
  if (snapshotEndOffset !== undefined && endOffset < snapshotEndOffset) {
    // The topics after the snapshot are unknown, and their folders would all look like strays.
    hasLoadFailed = true;
    findings.addError(
      directory,
      `the log ends at ${endOffset}, before its snapshot at ${snapshotEndOffset}`,
    );
  }

  const partitionMetadataPath = `${directory}/${PARTITION_METADATA_FILE}`;
  const hasPartitionMetadata = files.stat(partitionMetadataPath) !== undefined;
  if (hasPartitionMetadata && readPartitionMetadata(files, directory) !== METADATA_TOPIC_ID) {
    findings.addError(
      partitionMetadataPath,
      `the topic id is not ${METADATA_TOPIC_ID}, the fixed id of the metadata topic`,
    );
  }

  try {
    readQuorumState(files, directory);
  } catch (error) {
    findings.addError(`${directory}/quorum-state`, getErrorMessage(error));
  }

  if (hasLoadFailed) return undefined;

  const problem = node && findIdentityProblem(node, state);
  if (problem !== undefined) {
    findings.addError(`${dirname(directory)}/${META_PROPERTIES_FILE}`, problem);
  }
  return state.committedImage;
}

/**
 * Compares the node's ids with those of a sole voter: both or neither have to match. In a larger
 * quorum, a node whose disk was replaced has a voter's id, but another directory.
 */
function findIdentityProblem(
  { nodeId, directoryId }: MetaProperties,
  { voters = [] }: MetadataState,
): string | undefined {
  const [voter, ...otherVoters] = voters;
  if (voter === undefined || otherVoters.length > 0) return undefined;
  if ((voter.voterId === nodeId) === (voter.voterDirectoryId === directoryId)) return undefined;

  return `it has node.id ${nodeId} and directory.id ${directoryId || 'none'}, but the metadata log has ${voter.voterId} and ${voter.voterDirectoryId}`;
}

/**
 * Loads the newest snapshot and returns its end offset. Returns 0 if there are no snapshots, and
 * undefined if the newest one cannot be read.
 */
function loadSnapshots(
  files: Files,
  directory: string,
  state: MetadataState,
  findings: VerifyFindings,
): number | undefined {
  const snapshotIds = listSnapshots(files, directory);
  const newestId = snapshotIds.at(-1);

  for (const id of snapshotIds) {
    // An older snapshot is only checked: its records must not enter the state.
    const targetState = id === newestId ? state : new MetadataState();
    const isLoaded = loadSnapshot(files, directory, id, targetState, findings);
    if (id === newestId && !isLoaded) return undefined;
  }
  return newestId?.endOffset ?? 0;
}

function loadSnapshot(
  files: Files,
  directory: string,
  id: SnapshotId,
  state: MetadataState,
  findings: VerifyFindings,
): boolean {
  const isBootstrap = id.endOffset === 0;
  try {
    for (const batch of readSnapshot(files, directory, id)) {
      if (!isBootstrap || batch.isControl) state.load(batch, 0);
    }
    return true;
  } catch (error) {
    findings.addError(`${directory}/${formatSnapshotName(id)}`, getErrorMessage(error));
    return false;
  }
}
