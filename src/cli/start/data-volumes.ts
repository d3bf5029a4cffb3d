/**
 * The data directory of a container. Images of Apache Kafka keep data in different places, so a volume may be mounted at any of
 * them.
 */
import { resolve } from 'node:path';
import type { SettingsSource } from '../../broker/settings/settings.ts';
import { listOfText } from '../../config/list.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { parseDirectoryName } from '../../log/partition-directory-name.ts';
import { META_PROPERTIES_FILE } from '../../log/meta-properties.ts';
import type { Files } from '../../world/files.ts';

/** The data directories in images of Confluent, Bitnami, Apache Kafka 4 and 3, wurstmeister and Debezium. */
const DATA_DIRECTORIES = [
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
 * Returns the data directory on a mounted volume, or `usual` if no volume is mounted. Throws SettingsError if several volumes
 * have data.
 */
export function dataDirectory(files: Files, usual: string): string {
  const mounts = mountsOf(files);
  const onVolumes = [...new Set([usual, ...DATA_DIRECTORIES])].filter((path) => isOnVolume(path, mounts));
  const withData = onVolumes.filter((path) => holdsData(files, path));
  if (withData.length > 1) {
    throw new SettingsError(
      `several volumes contain data: ${withData.join(', ')}; set log.dirs (KAFKA_LOG_DIRS) to one of them, or unmount the others`,
    );
  }
  return withData[0] ?? onVolumes[0] ?? usual;
}

/** Warns about data directories that are not on a volume. The returned source contains the warnings and no settings. */
export function volumeWarnings(files: Files, sources: readonly SettingsSource[]): SettingsSource {
  const mounts = mountsOf(files);
  const lost = mounts.length === 0 ? [] : directoriesOf(sources).filter((path) => !isOnVolume(path, mounts));
  const warnings =
    lost.length === 0 ? [] : [`no volume is mounted at ${lost.join(', ')}: the data there is lost when the container is removed`];
  return { origin: 'container', values: new Map(), warnings };
}

/** The directories of partitions and of the metadata log. */
function directoriesOf(sources: readonly SettingsSource[]): readonly string[] {
  const listOf = (name: string): readonly string[] => {
    const source = sources.findLast(({ values }) => values.has(name));
    const text = source?.values.get(name) ?? '';
    return source?.isOnePath === true ? [text] : listOfText(text);
  };
  const logs = listOf('log.dirs');
  const all = [...(logs.length > 0 ? logs : listOf('log.dir')), ...listOf('metadata.log.dir')];
  return [...new Set(all.map((path) => resolve(path)))];
}

/** Returns the mounted file systems. The list is empty on systems other than Linux. */
function mountsOf(files: Files): Mount[] {
  if (files.stat(MOUNTS_FILE) === undefined) return [];
  const lines = files.readFile(MOUNTS_FILE).toString().trimEnd().split('\n');
  return lines.map((line) => {
    const [, path = '', type] = line.split(' ');
    const unescaped = path.replaceAll(/\\([0-7]{3})/g, (_all, code: string) => String.fromCharCode(Number.parseInt(code, 8)));
    return { path: unescaped, isInMemory: type === 'tmpfs' };
  });
}

/**
 * Returns whether the directory is on a volume. A file system in memory counts only if it is mounted at this directory, and not
 * if it is mounted at /tmp, for example.
 */
function isOnVolume(directory: string, mounts: readonly Mount[]): boolean {
  return mounts.some(
    ({ path, isInMemory }) => path === directory || (path !== '/' && !isInMemory && directory.startsWith(`${path}/`)),
  );
}

/**
 * Also returns true if the directory cannot be read, because it may contain data that the broker would ignore in another
 * directory.
 */
function holdsData(files: Files, directory: string): boolean {
  try {
    if (files.stat(directory) === undefined) return false;
    return files.list(directory).some(({ name }) => name === META_PROPERTIES_FILE || parseDirectoryName(name) !== undefined);
  } catch {
    return true;
  }
}
