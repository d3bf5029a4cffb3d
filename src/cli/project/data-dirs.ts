/**
 * The data directories of a project. They depend only on `dataDir`, so that a mistake elsewhere in
 * the file cannot keep a broker from being found and stopped.
 */
import { dirname, join } from 'node:path';
import { readTextFile } from '../../basics/file-text.ts';
import { isObject, type Json } from '../../basics/json-text.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { type JsonFile, parseJsonFile } from '../../profile/json-file.ts';
import { type JsonShape, throwWrongValue, WrongValue } from '../../profile/shape.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { findLinkBelow, isLink } from '../../world/node/node-links.ts';
import { readState } from '../background/occupant.ts';
import { exists } from './location.ts';
import { createLinkError, resolveOutputPath } from './paths.ts';

const KEY_PATH = ['dataDir'];

/** Throws SettingsError, which names the line of a wrong value. */
export function readProjectFile<T>(file: string, read: JsonShape<T>['read']): JsonFile<T> {
  if (!exists(file)) throw new SettingsError(`there is no file ${file}; correct --project`);

  const readText = (): string => readTextFile(new NodeFiles(), file);
  return parseJsonFile(readText, file, read, 'delete it, and run blumfeld init');
}

function resolveDataDirs(file: string, json: Json, defaultNames: readonly string[]): string[] {
  if (!isObject(json)) throwWrongValue(json, [], 'an object');

  const text = json.get('dataDir');
  if (text === undefined) return defaultNames.map((name) => resolveOutputPath(file, name, []));
  return [resolveDataDirKey(file, text)];
}

export function resolveDataDirKey(file: string, text: Json): string {
  // After a comma, a broker would see a further directory.
  if (typeof text !== 'string' || text.includes(',')) {
    throw new WrongValue(KEY_PATH, 'write the path of one directory, without a comma');
  }
  return resolveOutputPath(file, text, KEY_PATH);
}

/** Returns `dataDir` as an absolute path, or else the default directories beside the file. */
export function listProjectDataDirs(file: string, defaultNames: readonly string[]): string[] {
  try {
    return readProjectFile(file, (json) => resolveDataDirs(file, json, defaultNames)).value;
  } catch (error) {
    // An edit or a merge may have broken the file of a running broker, whose state names that file.
    const usedDirs = defaultNames
      .map((name) => join(dirname(file), name))
      .filter((path) => readState(path)?.ready?.message?.projectFile === file);
    if (usedDirs.length === 0) throw error;
    return usedDirs;
  }
}

export const findLinkInData = (dataDir: string): string | undefined =>
  ['', '.snapshots', '.forks']
    .map((suffix) =>
      isLink(dataDir + suffix) ? dataDir + suffix : findLinkBelow(dataDir + suffix),
    )
    .find((link) => link !== undefined);

/** Returns the directory for a start. A broker would write through any link in it. */
export const resolveWritableDataDir = (file: string, defaultName: string): string =>
  readProjectFile(file, (json) => {
    const [dataDir = ''] = resolveDataDirs(file, json, [defaultName]);
    const link = findLinkInData(dataDir);
    if (link !== undefined) throw createLinkError(file, link, [], dataDir);
    return dataDir;
  }).value;
