/**
 * Parses the value of `--data-dir` and `dataDir`, which is a single path that may contain commas,
 * or several paths separated by commas. It counts as several paths if each is absolute or starts
 * with a dot, or if one of them already contains a broker's data.
 */
import { isAbsolute, resolve } from 'node:path';
import { splitCommaList } from '../../config/list.ts';
import { META_PROPERTIES_FILE } from '../../log/directories/meta-properties.ts';
import type { Files } from '../../world/files.ts';
import type { SettingsSource } from '../settings/settings.ts';

/** Returns a source that sets `log.dirs` to the absolute paths. */
export function createDataDirSource(text: string, origin: string, files: Files): SettingsSource {
  const paths = text === '' ? [''] : splitPaths(text, files).map((path) => resolve(path));
  return {
    origin,
    values: new Map([['log.dirs', paths.join(',')]]),
    isOnePath: paths.length === 1,
  };
}

function splitPaths(text: string, files: Files): readonly string[] {
  const parts = splitCommaList(text);
  if (parts.length < 2 || parts.includes('') || existsAsSinglePath(text, files)) return [text];

  const isExplicitPath = (part: string): boolean =>
    isAbsolute(part) || /^\.{1,2}(?:[\\/]|$)/.test(part);
  const hasData = (part: string): boolean =>
    files.stat(resolve(part, META_PROPERTIES_FILE)) !== undefined;
  return parts.every(isExplicitPath) || parts.some(hasData) ? parts : [text];
}

/**
 * Whether the whole text is an existing path. The folder whose name contains the first comma must
 * exist as well: `../../c,../../d` resolves to a path without that folder, and that path may exist.
 */
export function existsAsSinglePath(text: string, files: Files): boolean {
  const [folderWithComma = text] = /^[^,]*,[^\\/]*/.exec(text) ?? [];
  return [folderWithComma, text].every((path) => files.stat(resolve(path)) !== undefined);
}
