/**
 * The parts of a file format. Each shape validates and converts a value, and has the JSON Schema for it. Shapes work on the
 * values of `json-text.ts`, which keep all digits of an int64, and in which `__proto__` is a name like any other.
 */
import { findClosestName } from '../basics/nearest-name.ts';
import { formatListWithConjunction, truncateText } from '../basics/shortened.ts';
import { isArray, isObject, type Json, JsonNumber, type JsonObject, printJson } from '../registry/formats/json-text.ts';

/** The name or index at each depth. */
export type Path = readonly (string | number)[];

export class WrongValue extends Error {
  readonly path: Path;

  constructor(path: Path, problem: string) {
    super(problem);
    this.path = path;
  }
}

export interface Shape<T> {
  readonly schema: object;
  /** The value of a member that is left out. Without it, the member is required. */
  readonly absent?: { readonly value: T };
  /** Throws a WrongValue. */
  read(json: Json, path: Path): T;
}

const SHOWN_LENGTH = 60;
const MOST_NAMES = 16;

export function refuseValue(json: Json, path: Path, expected: string): never {
  if (isObject(json) || isArray(json))
    throw new WrongValue(path, `write ${expected}, not ${isArray(json) ? 'a list' : 'an object'}`);
  throw new WrongValue(path, `write ${expected}, not ${truncateText(printJson(json), SHOWN_LENGTH)}`);
}

function adviceFor(name: string, known: readonly string[]): string {
  const nearest = findClosestName(name, known);
  if (nearest !== undefined) return `did you mean ${nearest}?`;
  return known.length > MOST_NAMES
    ? 'blumfeld profile --json-schema lists all names'
    : `use ${formatListWithConjunction(known, MOST_NAMES, ' or ')}`;
}

export const TEXT: Shape<string> = {
  schema: { type: 'string' },
  read: (json, path) => (typeof json === 'string' ? json : refuseValue(json, path, 'a string')),
};

export const matching = (pattern: RegExp, expected: string): Shape<string> => ({
  schema: { type: 'string', pattern: pattern.source },
  read: (json, path) => (typeof json === 'string' && pattern.test(json) ? json : refuseValue(json, path, expected)),
});

export const numberIn = (type: 'integer' | 'number', minimum: number, maximum: number): Shape<number> => ({
  schema: { type, minimum, maximum },
  read(json, path) {
    const value = json instanceof JsonNumber ? Number(json.text) : Number.NaN;
    if (value >= minimum && value <= maximum && (type === 'number' || Number.isInteger(value))) return value;
    const kind = type === 'integer' ? 'a whole number' : 'a number';
    const range = maximum > Number.MAX_SAFE_INTEGER && !(value > maximum) ? `${minimum} on` : `${minimum} to ${maximum}`;
    return refuseValue(json, path, minimum === maximum ? `${minimum}` : `${kind} from ${range}`);
  },
});

export const choice = <Name extends string>(names: readonly Name[]): Shape<Name> => ({
  schema: { enum: names },
  read(json, path) {
    const text = TEXT.read(json, path);
    const name = names.find((one) => one === text);
    if (name === undefined)
      throw new WrongValue(path, `"${truncateText(text, SHOWN_LENGTH)}" is not valid; ${adviceFor(text, names)}`);
    return name;
  },
});

/** Reads a value with `first` if `isFirst` says so. */
export const either = <A, B>(isFirst: (json: Json) => boolean, first: Shape<A>, second: Shape<B>): Shape<A | B> => ({
  schema: { anyOf: [first.schema, second.schema] },
  read: (json, path) => (isFirst(json) ? first : second).read(json, path),
});

export const converted = <A, B>(shape: Shape<A>, convert: (value: A, path: Path) => B): Shape<B> => ({
  schema: shape.schema,
  read: (json, path) => convert(shape.read(json, path), path),
});

/** Adds a rule that JSON Schema cannot express. */
export const checked = <T>(shape: Shape<T>, problemOf: (value: T) => string | null | undefined): Shape<T> =>
  converted(shape, (value, path) => {
    const problem = problemOf(value);
    if (typeof problem === 'string') throw new WrongValue(path, problem);
    return value;
  });

/** Editors show the description. */
export const required = <T>(description: string, shape: Shape<T>): Shape<T> => ({
  ...shape,
  schema: { description, ...shape.schema },
});

export const withDefault = <T>(description: string, shape: Shape<T>, value: NoInfer<T>): Shape<T> => ({
  ...required(description, shape),
  absent: { value },
});

export const optional = <T>(description: string, shape: Shape<T>) => withDefault<T | undefined>(description, shape, undefined);

export const listOf = <T>(item: Shape<T>): Shape<readonly T[]> => ({
  schema: { type: 'array', items: item.schema },
  read: (json, path) =>
    isArray(json) ? json.map((one, index) => item.read(one, [...path, index])) : refuseValue(json, path, 'a list'),
});

const membersOf = (json: Json, path: Path): JsonObject => (isObject(json) ? json : refuseValue(json, path, 'an object'));

/** An object whose names the user chooses. */
export const mapOf = <T>(key: Shape<string>, value: Shape<T>): Shape<ReadonlyMap<string, T>> => ({
  schema: { type: 'object', propertyNames: key.schema, additionalProperties: value.schema },
  read: (json, path) =>
    new Map([...membersOf(json, path)].map(([name, one]) => [key.read(name, [...path, name]), value.read(one, [...path, name])])),
});

/** An object with some of these names. `whyNot` may explain another name, which otherwise counts as misspelt. */
export const someOf = <T>(
  shapes: ReadonlyMap<string, Shape<T>>,
  whyNot?: (name: string) => string | undefined,
): Shape<ReadonlyMap<string, T>> => ({
  schema: {
    type: 'object',
    properties: Object.fromEntries([...shapes].map(([name, { schema }]) => [name, schema])),
    additionalProperties: false,
  },
  read(json, path) {
    const values = new Map<string, T>();
    for (const [name, one] of membersOf(json, path)) {
      const shape = shapes.get(name);
      if (shape === undefined)
        throw new WrongValue([...path, name], whyNot?.(name) ?? `this name is unknown; ${adviceFor(name, [...shapes.keys()])}`);
      values.set(name, shape.read(one, [...path, name]));
    }
    return values;
  },
});

/** The result has its members in the order of `members`, and none that is undefined. */
export function objectOf<T>(members: { readonly [Name in keyof T]-?: Shape<T[Name]> }): Shape<T> {
  const shapes = Object.entries<Shape<unknown>>(members);
  const needed = shapes.filter(([, { absent }]) => absent === undefined).map(([name]) => name);
  const shape = converted(someOf(new Map(shapes)), (given, path) => {
    const missing = needed.filter((name) => !given.has(name));
    if (missing.length > 0) throw new WrongValue(path, `add ${formatListWithConjunction(missing, MOST_NAMES, ' and ')}`);
    const all = shapes.map(([name, { absent }]) => [name, given.has(name) ? given.get(name) : absent?.value]);
    return Object.fromEntries(all.filter(([, value]) => value !== undefined)) as T;
  });
  return needed.length === 0 ? shape : { ...shape, schema: { ...shape.schema, required: needed } };
}
