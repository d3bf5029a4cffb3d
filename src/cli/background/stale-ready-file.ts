/**
 * Removes the ready file of a killed broker. A script that waits for the file would otherwise go on
 * before the new broker is ready.
 */
import { tryOrUndefined } from '../../basics/thrown.ts';
import type { SettingsSource } from '../../broker/settings/settings.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { isEarlierReadyFile, removeReadyFile } from '../framework/ready-file.ts';
import { findFirstOccupant } from './occupant.ts';
import { listDataDirs } from '../../library/description/data-dirs.ts';

/**
 * Keeps the file if a broker runs in the data directory, because the file then belongs to that
 * broker.
 */
export async function removeStaleReadyFile(
  path: string,
  sources: readonly SettingsSource[],
): Promise<void> {
  if (!isEarlierReadyFile(new NodeFiles(), path)) return;

  const dataDirs = tryOrUndefined(() => listDataDirs(sources)) ?? [];
  const occupant = await findFirstOccupant(dataDirs).catch(() => undefined);
  if (occupant === undefined) removeReadyFile(path);
}
