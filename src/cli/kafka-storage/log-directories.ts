/** The directories in a node's settings, first the one for the metadata log. */
import type { Settings } from '../../broker/settings/settings.ts';

export function listLogDirectories(settings: Settings): string[] {
  const dirs = settings.list('log.dirs');
  const metadataDir = settings.optional('metadata.log.dir');
  const metadataDirs = metadataDir === null ? [] : [metadataDir];
  const dataDirs = dirs.length > 0 ? dirs : settings.list('log.dir');
  return [...new Set([...metadataDirs, ...dataDirs])];
}
