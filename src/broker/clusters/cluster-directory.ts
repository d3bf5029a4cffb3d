/** The directory of a cluster: a data directory for each of its nodes, `controller`, `broker-1`, `broker-2` and so on. */
import { COUNTS_FOLDER } from '../../lab/faults/shared-count.ts';
import { isInUse } from '../../log/directory-lock.ts';
import { LOCK_FILE } from '../../log/log-directory.ts';
import { META_PROPERTIES_FILE, readMetaProperties } from '../../log/meta-properties.ts';
import type { Files } from '../../world/files.ts';
import { CONTROLLER_ID, folderOf } from './cluster-settings.ts';
import { SettingsError } from '../../config/settings-error.ts';

/**
 * Returns the cluster's id; undefined for a new directory. Rejects with a SettingsError if the directory is unsuitable or in use.
 * Removes what an earlier run has left.
 */
export async function clusterIn(files: Files, path: string, brokers: number): Promise<string | undefined> {
  const stat = files.stat(path);
  if (stat === undefined) return undefined;
  if (!stat.directory) throw new SettingsError(`${path} is not a directory; name another one for the cluster`);
  if (files.stat(`${path}/${META_PROPERTIES_FILE}`) !== undefined)
    throw new SettingsError(`${path} holds the data of a single broker, not of a cluster; name another directory`);
  const folders = files.list(path).filter(({ directory, name }) => directory && name !== COUNTS_FOLDER);
  const foreign = folders.find(({ name }) => !/^(?:controller|broker-[1-9]\d*)$/.test(name));
  if (foreign !== undefined)
    throw new SettingsError(`${path} contains ${foreign.name}, which is not a node of a cluster; name an empty directory`);
  for (const one of [path, ...folders.map(({ name }) => `${path}/${name}`)]) if (await isInUse(files, one)) throw inUse(path);
  const ids = folders.map(({ name }) => Number(name.split('-')[1] ?? 0));
  const there = Math.max(0, ...ids);
  if (there > brokers)
    throw new SettingsError(
      `${path} holds a cluster of ${there} brokers, not of ${brokers}; start ${there}, or name another directory`,
    );
  const controller = `${path}/${folderOf(CONTROLLER_ID)}`;
  const identity = readMetaProperties(files, controller);
  if (identity === undefined && there > 0 && files.stat(`${path}/${folderOf(there)}/${META_PROPERTIES_FILE}`) !== undefined)
    throw new SettingsError(`${path} holds brokers without their controller; restore ${controller}, or name another directory`);
  if (identity !== undefined) await files.removeLater(`${path}/${COUNTS_FOLDER}`);
  return identity?.clusterId;
}

/** Creates and locks the directory. Nodes lock only their own folders, and only after the cluster has written their settings. */
export async function lockCluster(files: Files, path: string): Promise<() => void> {
  files.makeDirectory(path);
  const unlock = await files.lock(`${path}/${LOCK_FILE}`);
  if (unlock === undefined) throw inUse(path);
  return unlock;
}

const inUse = (path: string): SettingsError =>
  new SettingsError(`${path} is in use by a running cluster or one of its nodes; stop it, or name another directory`);
