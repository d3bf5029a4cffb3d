/** Reads a properties file as Apache Kafka does: Java decodes it as ISO 8859-1. */
import { isAscii, isUtf8 } from 'node:buffer';
import { decodeProperties, InvalidText } from '../../basics/file-text.ts';
import { type Files, StorageFailure } from '../../world/files.ts';
import { existsAsSinglePath } from '../storage/data-dir-option.ts';
import { findMovedDirectories } from './moved-file.ts';
import { formatProperties, parseProperties } from './properties.ts';
import type { SettingsSource } from './settings.ts';
import { DIRECTORY_SETTINGS } from '../../config/directory-settings.ts';
import { SettingsError } from '../../config/settings-error.ts';

/** Reads the settings of a properties file. Throws SettingsError. */
export function readSettingsFile(files: Files, file: string): SettingsSource {
  const { bytes, content } = readPropertiesFile(files, file);
  const values = parseProperties(content, file);
  const warnings: string[] = [];

  for (const name of DIRECTORY_SETTINGS) {
    const text = values.get(name);
    if (text === undefined) continue;

    const movedText = findMovedDirectories(files, file, content, text);
    if (movedText !== undefined) {
      values.set(name, movedText);
      const line = formatProperties(new Map([[name, movedText]])).trim();
      warnings.push(
        `${name} (${file}): the data has moved with the file, and stays in use; for Apache Kafka, write ${line}`,
      );
      continue;
    }

    const paths = text.split(',').map((path) => path.trim());
    const resolvedPaths = paths.map((path) => resolvePathEncoding(files, path));
    const utf8Paths = resolvedPaths.filter((path, i) => path !== paths[i]);
    if (utf8Paths.length === 0) continue;

    values.set(name, resolvedPaths.join(','));
    warnings.push(
      `${name} (${file}): ${utf8Paths.join(', ')} exists and stays in use; Apache Kafka reads the name as ISO 8859-1, so write \\uXXXX for non-ASCII characters`,
    );
  }

  const misreadEntries =
    isAscii(bytes) || !isUtf8(bytes)
      ? []
      : [...values].filter(([, value]) => isNonAsciiUtf8(value));
  if (misreadEntries.length > 0) {
    const misreadNames = misreadEntries.map(([name]) => name).join(', ');
    warnings.push(
      `${misreadNames} (${file}): the value is UTF-8, but is read as ISO 8859-1, as Java reads it; write \\uXXXX for non-ASCII characters`,
    );
  }

  // If `log.dirs` has commas but exists as one folder, it is not split. Properties files cannot
  // escape the commas of a list, and `blumfeld cluster` writes such files for any folder.
  const dirs = values.get('log.dirs') ?? '';
  const isOnePath = dirs.includes(',') && existsAsSinglePath(dirs, files);
  return { origin: file, values, isFound: true, warnings, ...(isOnePath && { isOnePath }) };
}

const isNonAsciiUtf8 = (value: string): boolean =>
  /[\x80-\xff]/.test(value) && isUtf8(Buffer.from(value, 'latin1'));

function readPropertiesFile(files: Files, file: string): { bytes: Buffer; content: string } {
  try {
    const bytes = files.readFile(file);
    return { bytes, content: decodeProperties(bytes, file) };
  } catch (error) {
    if (error instanceof InvalidText) throw new SettingsError(error.message);

    const reason = error instanceof StorageFailure ? error.code : String(error);
    throw new SettingsError(`${file} cannot be read: ${reason}`);
  }
}

/**
 * Returns `path` decoded as UTF-8 if only that directory exists, and otherwise `path` as Java reads
 * it. Earlier releases of Blumfeld stored data under the UTF-8 name, and it must stay in use.
 */
function resolvePathEncoding(files: Files, path: string): string {
  const bytes = Buffer.from(path, 'latin1');
  const utf8Path = bytes.toString();
  if (utf8Path === path || bytes.toString('latin1') !== path) return path;

  const pathExists = (candidate: string): boolean => files.stat(candidate) !== undefined;
  const isValidUtf8 = !utf8Path.includes('\ufffd');
  return isValidUtf8 && !pathExists(path) && pathExists(utf8Path) ? utf8Path : path;
}
