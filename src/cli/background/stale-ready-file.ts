/** Removes the ready file of a killed broker, for which a script would not wait. */
import { tryOrUndefined } from '../../basics/thrown.ts';
import type { SettingsSource } from '../../broker/settings/settings.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { isEarlierReadyFile, removeReadyFile } from '../ready-file.ts';
import { findFirstOccupant } from './occupant.ts';
import { listDataDirs } from './selection.ts';

/** If a broker runs in the data directory, the file is its own, and a second start must leave it. */
export async function removeStaleReadyFile(
  path: string,
  sources: readonly SettingsSource[],
): Promise<void> {
  if (!isEarlierReadyFile(new NodeFiles(), path)) return;

  const dataDirs = tryOrUndefined(() => listDataDirs(sources)) ?? [];
  const occupant = await findFirstOccupant(dataDirs).catch(() => undefined);
  if (occupant === undefined) removeReadyFile(path);
}
