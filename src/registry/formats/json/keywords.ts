/** Reads the values of keywords, and refuses those of a wrong type. */
import { InvalidSchema } from '../format.ts';
import {
  isArray,
  isObject,
  type Json,
  JsonNumber,
  type JsonObject,
} from '../../../basics/json-text.ts';

/** The JSON object of a schema, and its location in the document for error messages. */
export interface RawSchema {
  readonly json: JsonObject;
  readonly path: string;
}

/**
 * Checks only the syntax of a pattern: that of JavaScript, optionally after Java's inline flags
 * such as `(?i)`. The `RegExp` is never run; only RE2 runs patterns.
 */
export function validateRegexSyntax(pattern: string, { path }: RawSchema): void {
  const patternWithoutFlags = pattern.replace(/^\(\?[a-z]+\)/, '');
  if (isValidRegExp(patternWithoutFlags, 'u') || isValidRegExp(patternWithoutFlags, '')) return;
  throw new InvalidSchema(`${path}: invalid pattern: ${pattern.slice(0, 200)}`);
}

function isValidRegExp(pattern: string, flags: string): boolean {
  try {
    return new RegExp(pattern, flags).flags === flags;
  } catch {
    return false;
  }
}

export function readObjectKeyword({ json, path }: RawSchema, keyword: string): JsonObject {
  const value = json.has(keyword) ? (json.get(keyword) as Json) : new Map<string, Json>();
  if (!isObject(value)) throw createWrongTypeError(`${path}/${keyword}`, 'an object', value);
  return value;
}

export function requireStringArray(value: Json | undefined, path: string): readonly string[] {
  if (!isArray(value)) throw createWrongTypeError(path, 'an array', value ?? null);
  const invalidItem = value.find((item) => typeof item !== 'string');
  if (invalidItem !== undefined) throw createWrongTypeError(path, 'strings', invalidItem);
  return value as readonly string[];
}

export function readStringKeyword({ json, path }: RawSchema, keyword: string): string | undefined {
  const value = json.get(keyword);
  if (value !== undefined && typeof value !== 'string') {
    throw createWrongTypeError(`${path}/${keyword}`, 'a string', value);
  }
  return value;
}

export function readBooleanKeyword(
  { json, path }: RawSchema,
  keyword: string,
): boolean | undefined {
  const value = json.get(keyword);
  if (value !== undefined && typeof value !== 'boolean') {
    throw createWrongTypeError(`${path}/${keyword}`, 'a boolean', value);
  }
  return value;
}

export function readNumberKeyword(
  { json, path }: RawSchema,
  keyword: string,
): JsonNumber | undefined {
  const value = json.get(keyword);
  if (value !== undefined && !(value instanceof JsonNumber)) {
    throw createWrongTypeError(`${path}/${keyword}`, 'a number', value);
  }
  return value;
}

export function readIntegerKeyword(source: RawSchema, keyword: string): number | undefined {
  const value = readNumberKeyword(source, keyword);
  if (value !== undefined && !Number.isInteger(Number(value.text))) {
    throw createWrongTypeError(`${source.path}/${keyword}`, 'an integer', value);
  }
  return value === undefined ? undefined : Number(value.text);
}

export const createWrongTypeError = (
  path: string,
  expectedType: string,
  actualValue: Json,
): InvalidSchema =>
  new InvalidSchema(`${path}: expected ${expectedType}, found ${getJsonTypeName(actualValue)}`);

export function getJsonTypeName(json: Json): string {
  if (json === null) return 'NULL';
  if (isArray(json)) return 'ARRAY';
  if (json instanceof JsonNumber) return 'NUMBER';
  if (isObject(json)) return 'OBJECT';
  return (typeof json).toUpperCase();
}
