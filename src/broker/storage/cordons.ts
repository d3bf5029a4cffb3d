/**
 * Cordoned log directories (KIP-1066) keep their partitions but get no new partitions. The static
 * or dynamic config `cordoned.log.dirs` lists these directories, and the broker reports every
 * change to the controller.
 *
 * Source: Apache Kafka's LogManager.updateCordonedLogDirs and BrokerLifecycleManager.
 */
import type { BrokerConfigs } from '../../config/reader.ts';
import type { Controller, Metadata } from '../../host/metadata/controller.ts';
import type { LogDirectory } from '../../log/directories/log-directory.ts';
import { buildConfigLayers } from '../../config/valid-layers.ts';
import {
  CORDONED_LOG_DIRS_CONFIG,
  computeLogDirCordonStates,
  findCordonedDirsProblem,
} from '../../config/cordoned-directories.ts';
import type { MetadataChange } from '../../machine/metadata/metadata-change.ts';
import { supportsCordonedLogDirs } from '../../machine/metadata/record-versions.ts';
import { createStartupConfigLayers } from '../settings/requirements.ts';
import { SettingsError } from '../../config/settings-error.ts';

/** Throws SettingsError for values with which Apache Kafka refuses to start. */
export function checkCordonedLogDirs(settings: BrokerConfigs): void {
  const problem = findCordonedDirsProblem(createStartupConfigLayers(settings));
  if (problem !== null) {
    throw new SettingsError(`${problem}; use the paths of log.dirs, or only * for all`);
  }
}

export const affectsCordonedLogDirs = (change: MetadataChange): boolean =>
  change.kind === 'featureChanged' ||
  (change.kind === 'configsChanged' && change.names.includes(CORDONED_LOG_DIRS_CONFIG));

/**
 * Sets `isCordoned` of each directory from the configs, and resolves when the controller has
 * recorded the cordoned ones. `directories` must be in the order of log.dirs.
 */
export function applyCordonedLogDirs(
  controller: Controller & Metadata,
  settings: BrokerConfigs,
  directories: readonly LogDirectory[],
): Promise<null> {
  const { image, nodeId } = controller;
  const isCordoningSupported = supportsCordonedLogDirs(image);
  const cordonFlags = computeLogDirCordonStates(buildConfigLayers(image, nodeId, settings));
  for (const [index, directory] of directories.entries()) {
    directory.isCordoned = isCordoningSupported && cordonFlags[index] === true;
  }

  const onlineCordonedDirectories = directories.filter(
    ({ isCordoned, failure }) => isCordoned && failure === undefined,
  );
  return controller.submit('cordonDirectories', {
    brokerId: nodeId,
    directoryIds: onlineCordonedDirectories.map(({ directoryId }) => directoryId),
  });
}
