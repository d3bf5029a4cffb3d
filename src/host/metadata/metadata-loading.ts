/** Loads a metadata log, and checks that this node may lead it. */
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../log/log-config.ts';
import type { LogDirectory } from '../../log/log-directory.ts';
import type { Log } from '../../log/log.ts';
import { SUPPORTED_FEATURES } from '../../machine/metadata/features.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { METADATA_VERSION } from '../../machine/metadata/record-versions.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import type { Files } from '../../world/files.ts';
import {
  TruncatedSnapshot,
  readSnapshot,
  removeLeftovers,
  type SnapshotId,
  snapshotName,
  snapshotsIn,
} from './metadata-snapshot.ts';
import { loadSnapshot, MetadataState } from './metadata-state.ts';
import { readQuorumState } from './quorum-state.ts';
import { messageOf } from '../../basics/thrown.ts';

/** No deletion by time or size, and no compaction: only records before a snapshot may be deleted. */
export const METADATA_LOG_CONFIG: LogConfig = {
  ...DEFAULT_LOG_CONFIG,
  maxMessageBytes: 8 * 1024 * 1024,
  retentionMs: -1,
  retentionBytes: -1,
};

export interface LoadedMetadata {
  readonly state: MetadataState;
  /** Bytes in the log after the newest snapshot. */
  readonly bytesSinceSnapshot: number;
}

interface FoundSnapshot {
  readonly newest?: { readonly id: SnapshotId; readonly batches: readonly RecordBatch[] };
  /** Newer, truncated snapshots, which are ignored. */
  readonly truncated: readonly SnapshotId[];
}

/**
 * Finds the newest complete snapshot. A truncated snapshot is ignored if the log, alone or with an older snapshot, contains the
 * same records. (Apache Kafka loads a truncated snapshot as if it were complete, and then treats the logs of missing topics as
 * strays.)
 */
function newestSnapshot(files: Files, log: Log, ids: readonly SnapshotId[]): FoundSnapshot {
  const id = ids.at(-1);
  if (id === undefined) return { truncated: [] };
  try {
    return { newest: { id, batches: readSnapshot(files, log.directory, id) }, truncated: [] };
  } catch (error) {
    const older = ids.slice(0, -1);
    const isInLog = log.logStartOffset <= (older.at(-1)?.endOffset ?? 0) && log.logEndOffset >= id.endOffset;
    if (!(error instanceof TruncatedSnapshot) || !isInLog || id.endOffset === 0) throw error;
    const found = newestSnapshot(files, log, older);
    return { ...found, truncated: [...found.truncated, id] };
  }
}

export async function loadMetadata(files: Files, log: Log): Promise<LoadedMetadata> {
  const state = new MetadataState();
  removeLeftovers(files, log.directory, log.logStartOffset);
  const { newest, truncated } = newestSnapshot(files, log, snapshotsIn(files, log.directory));
  let from = 0;
  state.isFormatted = newest !== undefined || log.logEndOffset > 0;
  if (newest !== undefined) {
    const { id, batches } = newest;
    loadSnapshot(state, batches, id);
    from = id.endOffset;
    state.lastEpoch = id.epoch;
  }
  if (log.logStartOffset > from) {
    throw new Error(
      `${log.directory} starts at offset ${log.logStartOffset}, and no snapshot covers the offsets before: restore ${missing(log)}`,
    );
  }
  if (log.logEndOffset < from) {
    throw new Error(
      `${log.directory} ends at offset ${log.logEndOffset}, before its snapshot at ${from}: open it in Apache Kafka once`,
    );
  }
  let bytesSinceSnapshot = 0;
  for await (const batch of log.batches(from)) {
    loadBatch(state, batch, from, log.directory);
    bytesSinceSnapshot += batch.sizeInBytes;
  }
  // Truncated snapshots are removed only after everything is read. If they stayed, the log before them could be deleted.
  for (const id of truncated) files.remove(`${log.directory}/${snapshotName(id)}`);
  const quorum = readQuorumState(files, log.directory);
  if (quorum !== undefined) {
    state.lastEpoch = Math.max(state.lastEpoch, quorum.leaderEpoch);
    state.voterIds ??= quorum.voterIds;
  }
  return { state, bytesSinceSnapshot };
}

/** Throws an error with the directory and offset if a record cannot be read, because it is damaged or from a newer version. */
function loadBatch(state: MetadataState, batch: RecordBatch, from: number, directory: string): void {
  try {
    state.load(batch, from);
  } catch (error) {
    const why = messageOf(error);
    throw new Error(`${directory} cannot be read at offset ${batch.baseOffset}: ${why}; restore it from a copy`, {
      cause: error,
    });
  }
}

function missing(log: Log): string {
  return `a ${snapshotName({ endOffset: log.logStartOffset, epoch: 0 }).replace(/-.*/, '-*.checkpoint')} or a newer one`;
}

/** Throws unless this node is the only voter. */
export function checkVoters(state: MetadataState, nodeId: number, directory: LogDirectory): void {
  const ids = state.voters?.map((voter) => voter.voterId) ?? state.voterIds ?? [];
  const others = ids.filter((id) => id !== nodeId);
  if (others.length > 0 && ids.includes(nodeId)) {
    throw new Error(
      `${directory.path} belongs to a quorum with the other voters ${others.join(', ')}: this node must not become the only controller; ` +
        'start the quorum, or remove those voters first',
    );
  }
  if (others.length > 0) {
    const remedy = 'set node.id to that id, or start this node as a broker, with controller.quorum.bootstrap.servers';
    throw new Error(`${directory.path} has node ${others.join(', ')} as its voter, not node ${nodeId}: ${remedy}`);
  }
  const own = state.voters?.[0];
  if (own !== undefined && own.voterDirectoryId !== directory.directoryId) {
    throw new Error(
      `${directory.path} has the directory id ${directory.directoryId}, but the voter of its metadata log is directory ${own.voterDirectoryId}: ` +
        'put that id into meta.properties',
    );
  }
}

export function checkFeatures(image: MetadataImage, path: string): void {
  const level = image.featureLevel(METADATA_VERSION);
  const range = SUPPORTED_FEATURES.get(METADATA_VERSION);
  if (range === undefined || level < range.min || level > range.max) {
    throw new Error(
      `${path} has metadata.version ${level}, and versions ${range?.min} to ${range?.max} are supported: open it with the broker that created it, and set a level in this range`,
    );
  }
}
