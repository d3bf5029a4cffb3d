/**
 * The data directory of a container. Images of Apache Kafka keep data in different places, so a
 * volume may be mounted at any of them.
 */
import { resolve } from 'node:path';
import type { SettingsSource } from './settings.ts';
import { splitCommaList } from '../../config/list.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { parsePartitionDirectoryName } from '../../log/directories/partition-directory-name.ts';
import { META_PROPERTIES_FILE } from '../../log/directories/meta-properties.ts';
import type { Files } from '../../world/files.ts';

/**
 * The data directories in images of Confluent, Bitnami, Apache Kafka 4 and 3, wurstmeister and
 * Debezium.
 */
export const DATA_DIRECTORIES = [
  '/var/lib/kafka/data',
  '/bitnami/kafka/data',
  '/tmp/kraft-combined-logs',
  '/tmp/kafka-logs',
  '/kafka/data',
];

const MOUNTS_FILE = '/proc/self/mounts';

interface Mount {
  readonly path: string;
  readonly isInMemory: boolean;
}

/**
 * Returns the data directory on a mounted volume, or `defaultDirectory` if no volume is mounted.
 * Throws SettingsError if several volumes have data.
 */
export function findDataDirectory(files: Files, defaultDirectory: string): string {
  const mounts = readMounts(files);
  const candidateDirectories = [...new Set([defaultDirectory, ...DATA_DIRECTORIES])];
  const directoriesOnVolumes = candidateDirectories.filter((path) => isOnVolume(path, mounts));

  const directoriesWithData = directoriesOnVolumes.filter((path) => hasKafkaData(files, path));
  if (directoriesWithData.length > 1) {
    throw new SettingsError(
      `several volumes contain data: ${directoriesWithData.join(', ')}; set log.dirs (KAFKA_LOG_DIRS) to one of them, or unmount the others`,
    );
  }
  return directoriesWithData[0] ?? directoriesOnVolumes[0] ?? defaultDirectory;
}

/**
 * Warns about data directories that are not on a volume. The returned source contains the warnings
 * and no settings.
 */
export function buildVolumeWarnings(
  files: Files,
  sources: readonly SettingsSource[],
): SettingsSource {
  const mounts = readMounts(files);
  const unmountedDirectories =
    mounts.length === 0
      ? []
      : listDataDirectories(sources).filter((path) => !isOnVolume(path, mounts));

  const warnings: string[] = [];
  if (unmountedDirectories.length > 0) {
    warnings.push(
      `no volume is mounted at ${unmountedDirectories.join(', ')}: the data there is lost when the container is removed`,
    );
  }
  return { origin: 'container', values: new Map(), warnings };
}

/** The directories of partitions and of the metadata log. */
function listDataDirectories(sources: readonly SettingsSource[]): readonly string[] {
  const readListSetting = (name: string): readonly string[] => {
    const source = sources.findLast(({ values }) => values.has(name));
    const text = source?.values.get(name) ?? '';
    return source?.isOnePath === true ? [text] : splitCommaList(text);
  };

  const logDirs = readListSetting('log.dirs');
  const directories = [
    ...(logDirs.length > 0 ? logDirs : readListSetting('log.dir')),
    ...readListSetting('metadata.log.dir'),
  ];
  return [...new Set(directories.map((path) => resolve(path)))];
}

/** Returns the mounted file systems. The list is empty on systems other than Linux. */
function readMounts(files: Files): Mount[] {
  if (files.stat(MOUNTS_FILE) === undefined) return [];

  const lines = files.readFile(MOUNTS_FILE).toString().trimEnd().split('\n');
  return lines.map((line) => {
    const [, path = '', type] = line.split(' ');
    const unescapedPath = path.replaceAll(/\\([0-7]{3})/g, (_match, octalCode: string) =>
      String.fromCharCode(Number.parseInt(octalCode, 8)),
    );
    return { path: unescapedPath, isInMemory: type === 'tmpfs' };
  });
}

/**
 * Returns whether the directory is on a volume. A file system in memory counts only if it is
 * mounted at this directory, and not if it is mounted at /tmp, for example.
 */
function isOnVolume(directory: string, mounts: readonly Mount[]): boolean {
  return mounts.some(
    ({ path, isInMemory }) =>
      path === directory || (path !== '/' && !isInMemory && directory.startsWith(`${path}/`)),
  );
}

/**
 * Whether the directory contains meta.properties or a partition. Also true if it cannot be read,
 * because it may contain data, which the broker would miss if it chose another directory.
 */
function hasKafkaData(files: Files, directory: string): boolean {
  try {
    if (files.stat(directory) === undefined) return false;
    return files
      .list(directory)
      .some(
        ({ name }) =>
          name === META_PROPERTIES_FILE || parsePartitionDirectoryName(name) !== undefined,
      );
  } catch {
    return true;
  }
}
