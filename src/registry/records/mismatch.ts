/**
 * Errors for JSON that does not match a schema. The web console displays them while the user types
 * a record.
 */
import { findClosestName } from '../../basics/nearest-name.ts';
import { formatListWithConjunction, truncateText } from '../../basics/shortened.ts';
import {
  isArray,
  isObject,
  type Json,
  type JsonParseOptions,
  parseJson,
  printJson,
} from '../../basics/json-text.ts';

const MAX_DISPLAYED_LENGTH = 40;

/**
 * An error that begins with `path`, such as `lines[2].total`. The path of the whole value
 * is empty.
 */
export const createErrorAtJsonPath = (path: string, problem: string): Error =>
  new Error(path === '' ? problem : `${path}: ${problem}`);

export const createMismatchError = (path: string, expected: string, actualValue: Json): Error =>
  createErrorAtJsonPath(path, `expected ${expected}, not ${describeValue(actualValue)}`);

export const appendToJsonPath = (path: string, name: string): string =>
  path === '' ? name : `${path}.${name}`;

export const formatJsonPath = (parts: readonly (string | number)[]): string =>
  parts.reduce<string>(
    (path, part) => (typeof part === 'number' ? `${path}[${part}]` : appendToJsonPath(path, part)),
    '',
  );

/** Refuses a member that occurs twice, because one of its values would be lost. */
export const RECORD_JSON_OPTIONS: JsonParseOptions = {
  onDuplicate(path) {
    throw createErrorAtJsonPath(formatJsonPath(path), 'occurs twice');
  },
};

export const parseRecordJson = (text: string): Json => parseJson(text, RECORD_JSON_OPTIONS);

/**
 * Throws unless `json` is a string. Also refuses half of a surrogate pair, because UTF-8 cannot
 * encode it.
 */
export function requireString(json: Json, path: string): string {
  if (typeof json !== 'string') throw createMismatchError(path, 'text', json);
  if (!json.isWellFormed()) {
    throw createMismatchError(path, 'text without half of a surrogate pair', json);
  }
  return json;
}

/**
 * The error for a member `name` that `type` does not have. It suggests the closest of the valid
 * `names`, or lists them.
 */
export function createUnknownFieldError(
  path: string,
  name: string,
  type: string,
  names: readonly string[],
): Error {
  const suggestion = findClosestName(name, names);
  const hint =
    suggestion === undefined
      ? `expected ${formatAlternatives(names)}`
      : `did you mean ${suggestion}?`;
  return createErrorAtJsonPath(appendToJsonPath(path, name), `${type} has no such field; ${hint}`);
}

const MAX_LISTED_NAMES = 12;

export const formatAlternatives = (names: readonly string[]): string =>
  formatListWithConjunction(names, MAX_LISTED_NAMES, ' or ');

function describeValue(json: Json): string {
  if (isArray(json)) return 'an array';
  if (isObject(json)) return 'an object';
  return truncateText(printJson(json), MAX_DISPLAYED_LENGTH);
}
