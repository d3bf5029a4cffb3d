/**
 * Refuses a start whose metadata log has lost all its records. Apache Kafka takes such a log for a
 * new one, so it drops the ACLs and logins, and sets all partitions aside as strays.
 */
import { SettingsError } from '../../config/settings-error.ts';
import { HIGH_WATERMARK_FILE, RECOVERY_POINT_FILE } from '../../log/directories/checkpoints.ts';
import { METADATA_DIRECTORY } from '../../log/directories/metadata-topic.ts';
import { listPartitionFolders } from '../../log/directories/partition-directory-name.ts';
import { readPartitionMetadata } from '../../log/directories/partition-metadata.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import type { Files } from '../../world/files.ts';
import type { DataDirectories } from './data-directories.ts';
import { tryRead } from './known-directories.ts';

/** Call it on the only voter, which cannot fetch the log again, before it writes to the log. */
export function refuseLostMetadata(
  files: Files,
  { logDirs, metadata }: DataDirectories,
  loadedImage: MetadataImage,
): void {
  if (loadedImage.offset >= 0) return;

  const paths = [...new Set([metadata, ...logDirs])].map(({ path }) => path);
  if (!paths.some((path) => tryRead(() => showsSyncedMetadata(files, path)))) return;

  throw new SettingsError(
    `${metadata.path}/${METADATA_DIRECTORY} has lost its records, and no snapshot has them, so a start would drop all topics, ACLs and logins: ` +
      `replace that folder with one from a backup; or, to start without any data, move ${paths.join(' and ')} away`,
  );
}

/**
 * A node writes checkpoints and partitions only after it has synced its first metadata, so a crash
 * before that leaves none. Apache Kafka may have created the checkpoints earlier, but empty.
 */
const showsSyncedMetadata = (files: Files, path: string): boolean =>
  [RECOVERY_POINT_FILE, HIGH_WATERMARK_FILE].some(
    (name) => (files.stat(`${path}/${name}`)?.size ?? 0) > 0,
  ) ||
  listPartitionFolders(files, path).some(
    ({ name, state }) =>
      state === 'live' && readPartitionMetadata(files, `${path}/${name}`) !== undefined,
  );
