/**
 * Moves a snapshot of the metadata log from the leader to a follower, in parts that may end
 * anywhere (KIP-630).
 */
import type { WriteEffect } from '../../machine/quorum/contract.ts';
import {
  formatDownloadName,
  readSnapshot,
  type SnapshotId,
  formatSnapshotName,
} from '../metadata/metadata-snapshot.ts';
import type { ReplicatedLog } from './replicated-log.ts';

const MAX_CHUNK_BYTES = 8 * 1024 * 1024;

/**
 * Reads a part of a snapshot file. `size` is that of the whole file. Returns undefined if the
 * snapshot does not exist, and for the bootstrap checkpoint (end offset 0), which followers must
 * not fetch.
 */
export function readSnapshotChunk(
  { files, log }: ReplicatedLog,
  id: SnapshotId,
  position: number,
  maxBytes: number,
): { readonly size: number; readonly bytes: Buffer } | undefined {
  const path = `${log.directory}/${formatSnapshotName(id)}`;
  const size = files.stat(path)?.size;
  if (size === undefined || id.endOffset === 0) return undefined;
  if (position < 0 || position >= size) return { size, bytes: Buffer.alloc(0) };

  const bytes = Buffer.alloc(Math.max(0, Math.min(maxBytes, MAX_CHUNK_BYTES, size - position)));
  const file = files.open(path, 'read');
  try {
    const bytesRead = file.read(bytes, position);
    return { size, bytes: bytes.subarray(0, bytesRead) };
  } finally {
    file.close();
  }
}

export class SnapshotDownload {
  readonly #log: ReplicatedLog;
  #partialFilePath: string | undefined;

  constructor(log: ReplicatedLog) {
    this.#log = log;
  }

  /**
   * Writes one downloaded part to a temporary file. After the last part, the snapshot replaces the
   * log. Rejects with StorageFailure, or if the snapshot is damaged.
   */
  async write(
    { snapshot: id, position, isLast }: Extract<WriteEffect, { kind: 'writeSnapshot' }>,
    bytes: Buffer,
  ): Promise<void> {
    const { files, log } = this.#log;
    const partialPath = `${log.directory}/${formatDownloadName(id)}`;
    // A new download makes the file of an abandoned one useless.
    if (position === 0 && this.#partialFilePath !== undefined) files.remove(this.#partialFilePath);
    this.#partialFilePath = partialPath;

    const file = files.open(partialPath, position === 0 ? 'create' : 'write');
    try {
      file.write([bytes], position);
      if (!isLast) return;
      await file.sync();
    } finally {
      file.close();
    }

    // Read and check the file before the rename. With a damaged file under the name of a snapshot,
    // this node would not start again.
    const batches = readSnapshot(files, log.directory, id, formatDownloadName(id));
    files.rename(partialPath, `${log.directory}/${formatSnapshotName(id)}`);
    this.#partialFilePath = undefined;

    // The rename must be durable before the log is removed, or a crash could leave neither.
    await files.syncDirectory(log.directory);
    await this.#log.replaceWithSnapshot({ id, batches });
  }
}
