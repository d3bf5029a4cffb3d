/** Errors for JSON that does not match a schema. Pages show them while users type. */
import { findClosestName } from '../../basics/nearest-name.ts';
import { formatListWithConjunction, truncateText } from '../../basics/shortened.ts';
import { isArray, isObject, type Json, parseJson, printJson } from '../formats/json-text.ts';

const MOST_SHOWN = 40;

/** `path`: such as `lines[2].total`, or empty for the whole value. */
export const wrongAt = (path: string, problem: string): Error => new Error(path === '' ? problem : `${path}: ${problem}`);

export const mismatch = (path: string, expected: string, found: Json): Error =>
  wrongAt(path, `expected ${expected}, not ${shown(found)}`);

export const memberPath = (path: string, name: string): string => (path === '' ? name : `${path}.${name}`);

export const pathOf = (parts: readonly (string | number)[]): string =>
  parts.reduce<string>((path, part) => (typeof part === 'number' ? `${path}[${part}]` : memberPath(path, part)), '');

/** Refuses a member that occurs twice, because one of its values would be lost. */
export const parseRecord = (text: string): Json =>
  parseJson(text, {
    onDuplicate(path) {
      throw wrongAt(pathOf(path), 'occurs twice');
    },
  });

/** UTF-8 cannot contain half of a surrogate pair. */
export function textOf(json: Json, path: string): string {
  if (typeof json !== 'string') throw mismatch(path, 'text', json);
  if (/\p{Surrogate}/u.test(json)) throw mismatch(path, 'text without half of a surrogate pair', json);
  return json;
}

/** `type` has the members `names`, but not `name`. */
export function unknownMember(path: string, name: string, type: string, names: readonly string[]): Error {
  const nearest = findClosestName(name, names);
  const hint = nearest === undefined ? `expected ${anyOf(names)}` : `did you mean ${nearest}?`;
  return wrongAt(memberPath(path, name), `${type} has no such field; ${hint}`);
}

const MOST_NAMED = 12;

export const anyOf = (names: readonly string[]): string => formatListWithConjunction(names, MOST_NAMED, ' or ');

function shown(json: Json): string {
  if (isArray(json)) return 'an array';
  if (isObject(json)) return 'an object';
  return truncateText(printJson(json), MOST_SHOWN);
}
