/**
 * The building blocks of a JSON file format. Each shape validates and converts a value, and has the
 * JSON Schema for it. Shapes take the values that `parseJson` returns. Unlike those of
 * `JSON.parse`, these keep all digits of an int64, and treat `__proto__` like any other name.
 */
import { findClosestName } from '../basics/nearest-name.ts';
import { formatListWithConjunction, truncateText } from '../basics/shortened.ts';
import {
  isArray,
  isObject,
  type Json,
  JsonNumber,
  type JsonObject,
  printJson,
} from '../basics/json-text.ts';

/** The path to a value: the member name or list index at each depth. */
export type JsonPath = readonly (string | number)[];

export class WrongValue extends Error {
  readonly path: JsonPath;

  constructor(path: JsonPath, problem: string) {
    super(problem);
    this.path = path;
  }
}

export interface JsonShape<T> {
  readonly schema: object;
  /** The value of a member that is left out. Without it, the member is required. */
  readonly fallback?: { readonly value: T };
  /** Validates and converts the value at `path`. Throws a WrongValue if it is invalid. */
  read(json: Json, path: JsonPath): T;
}

const MAX_QUOTED_LENGTH = 60;
const MAX_LISTED_NAMES = 16;

export function throwWrongValue(json: Json, path: JsonPath, expected: string): never {
  if (isArray(json)) throw new WrongValue(path, `write ${expected}, not a list`);
  if (isObject(json)) throw new WrongValue(path, `write ${expected}, not an object`);

  const quotedValue = truncateText(printJson(json), MAX_QUOTED_LENGTH);
  throw new WrongValue(path, `write ${expected}, not ${quotedValue}`);
}

function suggestValidName(name: string, validNames: readonly string[]): string {
  const suggestion = findClosestName(name, validNames);
  if (suggestion !== undefined) return `did you mean ${suggestion}?`;

  return validNames.length > MAX_LISTED_NAMES
    ? 'blumfeld profile --json-schema lists all names'
    : `use ${formatListWithConjunction(validNames, MAX_LISTED_NAMES, ' or ')}`;
}

export const STRING_SHAPE: JsonShape<string> = {
  schema: { type: 'string' },
  read: (json, path) => (typeof json === 'string' ? json : throwWrongValue(json, path, 'a string')),
};

export const createPatternShape = (pattern: RegExp, expected: string): JsonShape<string> => ({
  schema: { type: 'string', pattern: pattern.source },
  read: (json, path) =>
    typeof json === 'string' && pattern.test(json) ? json : throwWrongValue(json, path, expected),
});

export const createNumberShape = (
  type: 'integer' | 'number',
  minimum: number,
  maximum: number,
): JsonShape<number> => ({
  schema: { type, minimum, maximum },
  read(json, path) {
    const value = json instanceof JsonNumber ? Number(json.text) : Number.NaN;
    const isInRange = value >= minimum && value <= maximum;
    if (isInRange && (type === 'number' || Number.isInteger(value))) return value;

    const kind = type === 'integer' ? 'a whole number' : 'a number';
    const shouldNameMaximum = maximum <= Number.MAX_SAFE_INTEGER || value > maximum;
    const range = shouldNameMaximum ? `${minimum} to ${maximum}` : `${minimum} on`;
    const expected = minimum === maximum ? `${minimum}` : `${kind} from ${range}`;
    return throwWrongValue(json, path, expected);
  },
});

const normalizeEnumName = (name: string): string => name.replaceAll(/[_-]/g, '').toUpperCase();

const toToolSpelling = (name: string): string =>
  name.toLowerCase().replaceAll(/(?:^|_)(.)/g, (_match, letter: string) => letter.toUpperCase());

/**
 * One of `names`. Also accepts the spelling of Kafka's tools, such as `DescribeConfigs` for
 * `DESCRIBE_CONFIGS`.
 */
export const createEnumShape = <Name extends string>(names: readonly Name[]): JsonShape<Name> => ({
  schema: { enum: [...names, ...names.map(toToolSpelling)] },
  read(json, path) {
    const text = STRING_SHAPE.read(json, path);
    const name =
      names.find((candidate) => candidate === text) ??
      names.find((candidate) => normalizeEnumName(candidate) === normalizeEnumName(text));
    if (name !== undefined) return name;

    const quotedText = truncateText(text, MAX_QUOTED_LENGTH);
    throw new WrongValue(path, `"${quotedText}" is not valid; ${suggestValidName(text, names)}`);
  },
});

/** Reads a value with `firstShape` if `isFirst` says so. */
export const createUnionShape = <A, B>(
  isFirst: (json: Json) => boolean,
  firstShape: JsonShape<A>,
  secondShape: JsonShape<B>,
): JsonShape<A | B> => ({
  schema: { anyOf: [firstShape.schema, secondShape.schema] },
  read: (json, path) => (isFirst(json) ? firstShape : secondShape).read(json, path),
});

export const withConversion = <A, B>(
  shape: JsonShape<A>,
  convert: (value: A, path: JsonPath) => B,
): JsonShape<B> => ({
  schema: shape.schema,
  read: (json, path) => convert(shape.read(json, path), path),
});

/** Adds a rule that JSON Schema cannot express. */
export const withValidation = <T>(
  shape: JsonShape<T>,
  findProblem: (value: T) => string | null | undefined,
): JsonShape<T> =>
  withConversion(shape, (value, path) => {
    const problem = findProblem(value);
    if (typeof problem === 'string') throw new WrongValue(path, problem);
    return value;
  });

/** Adds a description to the shape's JSON Schema, which editors show. */
export const withDescription = <T>(description: string, shape: JsonShape<T>): JsonShape<T> => ({
  ...shape,
  schema: { description, ...shape.schema },
});

export const withDefault = <T>(
  description: string,
  shape: JsonShape<T>,
  value: NoInfer<T>,
): JsonShape<T> => ({
  ...withDescription(description, shape),
  fallback: { value },
});

export const toOptionalShape = <T>(description: string, shape: JsonShape<T>) =>
  withDefault<T | undefined>(description, shape, undefined);

export const createListShape = <T>(itemShape: JsonShape<T>): JsonShape<readonly T[]> => ({
  schema: { type: 'array', items: itemShape.schema },
  read: (json, path) =>
    isArray(json)
      ? json.map((element, index) => itemShape.read(element, [...path, index]))
      : throwWrongValue(json, path, 'a list'),
});

const requireObject = (json: Json, path: JsonPath): JsonObject =>
  isObject(json) ? json : throwWrongValue(json, path, 'an object');

/** An object whose names the user chooses. */
export const createMapShape = <T>(
  keyShape: JsonShape<string>,
  valueShape: JsonShape<T>,
): JsonShape<ReadonlyMap<string, T>> => ({
  schema: {
    type: 'object',
    propertyNames: keyShape.schema,
    additionalProperties: valueShape.schema,
  },
  read(json, path) {
    const valuesByName = new Map<string, T>();
    for (const [name, memberJson] of requireObject(json, path)) {
      const memberPath = [...path, name];
      valuesByName.set(keyShape.read(name, memberPath), valueShape.read(memberJson, memberPath));
    }
    return valuesByName;
  },
});

/**
 * An object whose members are any of those in `shapes`. Another name is an error, with the text
 * from `explainUnknownName`, or else with a suggestion of a valid name.
 */
export const createKnownKeysShape = <T>(
  shapes: ReadonlyMap<string, JsonShape<T>>,
  explainUnknownName?: (name: string) => string | undefined,
): JsonShape<ReadonlyMap<string, T>> => ({
  schema: {
    type: 'object',
    properties: Object.fromEntries([...shapes].map(([name, { schema }]) => [name, schema])),
    additionalProperties: false,
  },
  read(json, path) {
    const values = new Map<string, T>();
    for (const [name, memberJson] of requireObject(json, path)) {
      const shape = shapes.get(name);
      if (shape === undefined) {
        const problem =
          explainUnknownName?.(name) ??
          `this name is unknown; ${suggestValidName(name, [...shapes.keys()])}`;
        throw new WrongValue([...path, name], problem);
      }
      values.set(name, shape.read(memberJson, [...path, name]));
    }

    return values;
  },
});

/**
 * An object with fixed members, which are required unless their shape has a fallback. The result
 * has them in the order of `members`, and omits undefined ones.
 */
export function createObjectShape<T>(
  members: { readonly [Name in keyof T]-?: JsonShape<T[Name]> },
): JsonShape<T> {
  const shapes = Object.entries<JsonShape<unknown>>(members);
  const requiredNames = shapes
    .filter(([, { fallback }]) => fallback === undefined)
    .map(([name]) => name);

  const shape = withConversion(createKnownKeysShape(new Map(shapes)), (valuesByName, path) => {
    const missingNames = requiredNames.filter((name) => !valuesByName.has(name));
    if (missingNames.length > 0) {
      const nameList = formatListWithConjunction(missingNames, MAX_LISTED_NAMES, ' and ');
      throw new WrongValue(path, `add ${nameList}`);
    }

    const entries = shapes.map(([name, { fallback }]) => [
      name,
      valuesByName.has(name) ? valuesByName.get(name) : fallback?.value,
    ]);
    return Object.fromEntries(entries.filter(([, value]) => value !== undefined)) as T;
  });

  return requiredNames.length === 0
    ? shape
    : { ...shape, schema: { ...shape.schema, required: requiredNames } };
}
