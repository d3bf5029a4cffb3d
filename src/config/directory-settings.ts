/** The settings that say where a broker keeps its data. */

export const DIRECTORY_SETTINGS: ReadonlySet<string> = new Set([
  'log.dirs',
  'log.dir',
  'metadata.log.dir',
]);
