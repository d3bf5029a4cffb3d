/** Finds the data directories in settings that are not validated yet. */
import { Settings, type SettingsSource } from '../../broker/settings/settings.ts';
import { resolveDirectoryPaths } from '../../broker/storage/directory-paths.ts';
import { DIRECTORY_SETTINGS } from '../../config/directory-settings.ts';

/** A project's data lies where its file says, or the other commands would not find its broker. */
export const withoutDirectorySettings = (source: SettingsSource): SettingsSource => ({
  ...source,
  values: new Map([...source.values].filter(([name]) => !DIRECTORY_SETTINGS.has(name))),
});

/**
 * Returns the data directories that the settings name, as absolute paths, beginning with that of
 * the metadata log. Empty if they name none.
 */
export function listDataDirs(sources: readonly SettingsSource[]): string[] {
  if (!sources.some(({ values }) => values.has('log.dirs') || values.has('log.dir'))) return [];

  // Read only the directory settings, so that another, invalid setting cannot keep a broker from
  // being stopped.
  const directorySources = sources.map((source) => ({
    ...source,
    values: new Map([...source.values].filter(([name]) => DIRECTORY_SETTINGS.has(name))),
  }));
  const { logDirs, metadata } = resolveDirectoryPaths(new Settings(directorySources));
  return [...new Set([metadata, ...logDirs])];
}
