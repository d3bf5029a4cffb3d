/** Reads a properties file as Apache Kafka does: Java decodes it as ISO 8859-1. */
import { isAscii, isUtf8 } from 'node:buffer';
import { decodeTextFile } from '../../basics/file-text.ts';
import { type Files, StorageFailure } from '../../world/files.ts';
import { isOnePathThere } from '../storage/data-dir-option.ts';
import { parseProperties } from './properties.ts';
import type { SettingsSource } from './settings.ts';
import { SettingsError } from '../../config/settings-error.ts';

const DIRECTORIES = ['log.dirs', 'log.dir', 'metadata.log.dir'];

/** Reads the settings of a properties file. Throws SettingsError. */
export function sourceOfFile(files: Files, file: string): SettingsSource {
  const bytes = bytesOf(files, file);
  const values = parseProperties(decodeTextFile(bytes, 'latin1'), file);
  const warnings: string[] = [];
  for (const name of DIRECTORIES) {
    const text = values.get(name);
    if (text === undefined) continue;
    const used = text.split(',').map((path) => directoryInUse(files, path.trim()));
    const inUtf8 = used.filter((path, i) => path !== text.split(',')[i]?.trim());
    if (inUtf8.length === 0) continue;
    values.set(name, used.join(','));
    warnings.push(
      `${name} (${file}): ${inUtf8.join(', ')} exists and stays in use; Apache Kafka reads the name as ISO 8859-1, so write \\uXXXX for non-ASCII characters`,
    );
  }
  const misread = isAscii(bytes) || !isUtf8(bytes) ? [] : [...values].filter(([, value]) => isUtf8BeyondAscii(value));
  if (misread.length > 0)
    warnings.push(
      `${misread.map(([name]) => name).join(', ')} (${file}): the value is UTF-8, but is read as ISO 8859-1, as Java reads it; write \\uXXXX for non-ASCII characters`,
    );
  // Properties files cannot escape the commas of a list, and `blumfeld cluster` writes such files for any folder.
  const dirs = values.get('log.dirs') ?? '';
  const isOnePath = dirs.includes(',') && isOnePathThere(dirs, files);
  return { origin: file, values, isFound: true, warnings, ...(isOnePath && { isOnePath }) };
}

const isUtf8BeyondAscii = (value: string): boolean => /[\x80-\xff]/.test(value) && isUtf8(Buffer.from(value, 'latin1'));

function bytesOf(files: Files, file: string): Buffer {
  try {
    return files.readFile(file);
  } catch (error) {
    throw new SettingsError(`${file} cannot be read: ${error instanceof StorageFailure ? error.code : String(error)}`);
  }
}

/** Earlier releases decoded paths as UTF-8. Such a directory stays in use, unless the path that Java reads exists. */
function directoryInUse(files: Files, path: string): string {
  const bytes = Buffer.from(path, 'latin1');
  const inUtf8 = bytes.toString();
  if (inUtf8 === path || bytes.toString('latin1') !== path) return path;
  const isThere = (each: string): boolean => files.stat(each) !== undefined;
  return !inUtf8.includes('\ufffd') && !isThere(path) && isThere(inUtf8) ? inUtf8 : path;
}
