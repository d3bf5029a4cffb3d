/** Finds the data directories in the settings, without opening them. */
import { isAbsolute, join } from 'node:path';
import type { BrokerConfigs } from '../../config/reader.ts';
import { SettingsError } from '../../config/settings-error.ts';

/**
 * Returns the absolute paths of the log directories and of the metadata log's directory. `log.dirs`
 * takes precedence over `log.dir`. The first log directory is the default of `metadata.log.dir`.
 */
export function resolveDirectoryPaths(settings: BrokerConfigs): {
  readonly logDirs: readonly string[];
  readonly metadata: string;
} {
  const dirs = settings.list('log.dirs');
  const configuredPaths = dirs.length > 0 ? dirs : settings.list('log.dir');
  const paths = configuredPaths.map(toAbsolutePath);
  if (paths.length === 0 || paths.includes('')) {
    throw new SettingsError('log.dirs is empty; name at least one directory');
  }

  const metadataPath = settings.optional('metadata.log.dir');
  return {
    logDirs: paths,
    metadata: metadataPath === null ? (paths[0] as string) : toAbsolutePath(metadataPath),
  };
}

/** Resolves a path as Java does: removes repeated and trailing slashes, keeps dots. */
function toAbsolutePath(path: string): string {
  if (path === '') return path;
  const fullPath = isAbsolute(path) ? path : join(process.cwd(), path);
  const names = fullPath.split('/').filter((name) => name !== '');
  return (fullPath.startsWith('/') ? '/' : '') + names.join('/');
}
