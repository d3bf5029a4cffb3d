/**
 * The directory of a cluster: a data directory for each node, such as `controller`,
 * `controller-101` and `broker-1`.
 */
import { readQuorumState } from '../../host/quorum/quorum-state.ts';
import { FAULT_COUNTERS_FOLDER } from '../../lab/faults/shared-count.ts';
import { isDirectoryLocked, LOCK_FILE } from '../../log/directories/directory-lock.ts';
import { META_PROPERTIES_FILE, readMetaProperties } from '../../log/directories/meta-properties.ts';
import { METADATA_DIRECTORY } from '../../log/directories/metadata-topic.ts';
import { LOG_SUFFIX, parseOffsetFromFileName } from '../../log/segments/segment-names.ts';
import type { Files } from '../../world/files.ts';
import {
  FIRST_CONTROLLER_ID,
  listControllerIds,
  getNodeFolderName,
  isController,
  type NodeCounts,
} from './cluster-settings.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { createIgnoredDirectory } from '../../log/directories/ignored-directory.ts';
import { isTemporaryPath } from '../../world/node/node-temporary.ts';
import { NODE_FOLDER_PATTERN } from '../../broker/storage/directory-entries.ts';
import {
  type DirectoryCheckContext,
  ignoreBrokerFilesInProject,
  warnOfForeignEntries,
} from '../../broker/storage/foreign-entries.ts';

/**
 * Returns the id of the cluster stored in `path`; undefined if none is stored yet. Rejects with a
 * SettingsError if the directory is unsuitable or in use. For a stored cluster, removes the fault
 * counters of its previous run and keeps all other data.
 */
export async function inspectClusterDirectory(
  context: DirectoryCheckContext,
  path: string,
  counts: NodeCounts,
): Promise<string | undefined> {
  const { files } = context;
  if (files.stat(path) === undefined) return undefined;

  const folderNames = listNodeFolderNames(context, path);
  for (const directoryPath of [path, ...folderNames.map((name) => `${path}/${name}`)]) {
    if (await isDirectoryLocked(files, directoryPath)) throw createInUseError(path);
  }

  const nodeIds = folderNames.map(toNodeId);
  refuseFewerBrokers(path, nodeIds, counts);

  const isFormatted = (id: number): boolean =>
    files.stat(`${path}/${getNodeFolderName(id)}/${META_PROPERTIES_FILE}`) !== undefined;
  const formattedControllerIds = nodeIds.filter((id) => isController(id) && isFormatted(id));
  const [firstFormattedId] = formattedControllerIds;
  if (firstFormattedId !== undefined) {
    checkControllers(files, path, nodeIds.filter(isController), counts);
  }

  // If the brokers have data, a majority of the controllers must have data too. Otherwise they
  // would elect a leader that has no metadata.
  const hasBrokerData = nodeIds.some(
    (id) => !isController(id) && hasJoinedCluster(files, `${path}/${getNodeFolderName(id)}`),
  );
  const hasFormattedMajority = 2 * formattedControllerIds.length > counts.controllers;
  if (hasBrokerData && !hasFormattedMajority) {
    const missingFolders = listControllerIds(counts).flatMap((id) =>
      formattedControllerIds.includes(id) ? [] : [`${path}/${getNodeFolderName(id)}`],
    );
    const missingDescription =
      counts.controllers === 1 ? 'their controller' : 'a majority of their controllers';
    throw new SettingsError(
      `${path} holds brokers without ${missingDescription}; restore ${missingFolders.join(', ')}, or name another directory`,
    );
  }

  ignoreBrokerFilesInProject(files, path);
  if (firstFormattedId === undefined) warnOfForeignEntries(path, context);
  else await files.removeLater(`${path}/${FAULT_COUNTERS_FOLDER}`);

  // A first start that fails may have formatted a broker, but no controller.
  const formattedId = firstFormattedId ?? nodeIds.find(isFormatted);
  if (formattedId === undefined) return undefined;
  return readMetaProperties(files, `${path}/${getNodeFolderName(formattedId)}`)?.clusterId;
}

type LayoutContext = Pick<DirectoryCheckContext, 'files' | 'optionName'>;

const toNodeId = (folderName: string): number =>
  Number(folderName.split('-')[1] ?? FIRST_CONTROLLER_ID);

/** Throws SettingsError unless a cluster of this size could start there, once the running one has stopped. */
export function refuseUnfitClusterDirectory(
  context: LayoutContext,
  path: string,
  counts: NodeCounts,
): void {
  if (context.files.stat(path) === undefined) return;
  refuseFewerBrokers(path, listNodeFolderNames(context, path).map(toNodeId), counts);
}

/** Throws SettingsError if the directory is no cluster's. */
function listNodeFolderNames({ files, optionName }: LayoutContext, path: string): string[] {
  if (files.stat(path)?.directory !== true) {
    throw new SettingsError(`${path} is not a directory; name another one for the cluster`);
  }
  if (files.stat(`${path}/${META_PROPERTIES_FILE}`) !== undefined) {
    throw new SettingsError(
      `${path} holds the data of a single broker, not of a cluster; name another directory`,
    );
  }

  // FAULT_COUNTERS_FOLDER is no node's folder, and is skipped. The brokers count the requests for
  // injected faults in it.
  const folders = files
    .list(path)
    .filter(({ directory, name }) => directory && name !== FAULT_COUNTERS_FOLDER);
  const unexpectedFolder = folders.find(({ name }) => !NODE_FOLDER_PATTERN.test(name));
  if (unexpectedFolder !== undefined) {
    // Name the option only for the command line, whose user may have got the default directory
    // without knowing `--data-dir`.
    const option = optionName === '--data-dir' ? ` with ${optionName}` : '';
    throw new SettingsError(
      `${path} contains ${unexpectedFolder.name}, which is not a node of a cluster; name an empty directory${option}`,
    );
  }
  return folders.map(({ name }) => name);
}

function refuseFewerBrokers(
  path: string,
  nodeIds: readonly number[],
  { brokers }: NodeCounts,
): void {
  const storedBrokerCount = Math.max(0, ...nodeIds.filter((id) => !isController(id)));
  if (storedBrokerCount > brokers) {
    throw new SettingsError(
      `${path} holds a cluster of ${storedBrokerCount} brokers, not of ${brokers}; start ${storedBrokerCount}, or name another directory`,
    );
  }
}

/** Whether a broker's folder has partitions, or metadata that a controller has sent. */
function hasJoinedCluster(files: Files, folder: string): boolean {
  const hasMetadata = (metadataFolder: string): boolean =>
    files
      .list(metadataFolder)
      .some(
        ({ name }) =>
          (name.endsWith(LOG_SUFFIX) && files.stat(`${metadataFolder}/${name}`)?.size !== 0) ||
          (parseOffsetFromFileName(name) ?? 0) > 0,
      );

  return files
    .list(folder)
    .some(
      ({ name, directory }) =>
        directory && (name !== METADATA_DIRECTORY || hasMetadata(`${folder}/${name}`)),
    );
}

/**
 * Throws SettingsError if the number of controllers differs from the stored one, since another set
 * of voters could lose committed metadata. The stored number includes voters whose folders are
 * lost.
 */
function checkControllers(
  files: Files,
  path: string,
  controllerIds: readonly number[],
  { controllers }: NodeCounts,
): void {
  const voterIds = controllerIds.flatMap(
    (id) =>
      readQuorumState(files, `${path}/${getNodeFolderName(id)}/${METADATA_DIRECTORY}`)?.voterIds ??
      [],
  );
  const storedControllerCount = Math.max(...controllerIds, ...voterIds) - FIRST_CONTROLLER_ID + 1;
  if (storedControllerCount === controllers) return;

  const noun = storedControllerCount === 1 ? 'controller' : 'controllers';
  throw new SettingsError(
    `${path} holds a cluster with ${storedControllerCount} ${noun}, not with ${controllers}, ` +
      `and this number cannot change; start ${storedControllerCount}, or name another directory`,
  );
}

/**
 * Creates and locks the directory. The locks of the nodes are not enough: they cover only the
 * nodes' own folders, and are taken only after the cluster has written their settings.
 */
export async function lockClusterDirectory(files: Files, path: string): Promise<() => void> {
  createIgnoredDirectory(files, path, isTemporaryPath(path));
  const unlock = await files.lock(`${path}/${LOCK_FILE}`);
  if (unlock === undefined) throw createInUseError(path);
  return unlock;
}

const createInUseError = (path: string): SettingsError =>
  new SettingsError(
    `${path} is in use by a running cluster or one of its nodes; stop it, or name another directory`,
  );
