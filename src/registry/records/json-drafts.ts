/** Rewrites a JSON schema for the validator, which knows the keywords of all drafts at once, and only JavaScript's numbers. */
import { getOrAdd } from '../../basics/map-entries.ts';
import { compareNumbers, isMultiple, reduced } from '../formats/json/decimal.ts';
import { type Draft, draftOf } from '../formats/json/documents.ts';
import { isArray, isObject, type Json, JsonNumber, type JsonObject } from '../formats/json-text.ts';
import { regExpOf } from './json-patterns.ts';

/**
 * Gives the validator a small substitute for each number, because JavaScript's numbers would lose digits. Equal numbers have the
 * same substitute, and only integers have an integer.
 */
export class Numbers {
  readonly #substitutes = new Map<string, number>();
  readonly #numbers: JsonNumber[] = [];

  /** JavaScript's own values, with substitutes. */
  plain(json: Json): unknown {
    if (json instanceof JsonNumber) return this.#substitute(json);
    if (isArray(json)) return json.map((item) => this.plain(item));
    return isObject(json) ? objectOf([...json].map(([name, value]) => [name, this.plain(value)])) : json;
  }

  /** The inverse function. */
  json(value: unknown): Json {
    if (typeof value === 'number') return this.#numbers[Math.floor(value)] as JsonNumber;
    if (Array.isArray(value)) return value.map((item) => this.json(item));
    if (typeof value !== 'object' || value === null) return value as Json;
    return new Map(Object.entries(value).map(([name, member]) => [name, this.json(member)]));
  }

  /** Forgets the numbers of the record afterwards. */
  within<T>(record: Json, use: (plain: unknown) => T): T {
    const { length } = this.#numbers;
    try {
      return use(this.plain(record));
    } finally {
      for (const number of this.#numbers.splice(length)) this.#substitutes.delete(keyOf(number));
    }
  }

  #substitute(number: JsonNumber): number {
    const key = keyOf(number);
    return getOrAdd(this.#substitutes, key, () => this.#numbers.push(number) - (key.includes('e-') ? 0.5 : 1));
  }
}

function keyOf(number: JsonNumber): string {
  const { digits, exponent } = reduced(number);
  return `${digits}e${exponent}`;
}

/** The validator would find inherited members such as `toString`. */
const objectOf = (members: readonly (readonly [string, unknown])[]): Record<string, unknown> =>
  Object.assign(Object.create(null) as Record<string, unknown>, Object.fromEntries(members));

/** The first and the last draft in which a keyword has an effect. */
const DRAFTS_OF = new Map<string, readonly [Draft, Draft]>(
  (
    [
      [4, 7, 'format'],
      [4, 2019, 'additionalItems'],
      [6, 2020, '$id const contains propertyNames'],
      [7, 2020, 'if then else'],
      [2019, 2019, '$recursiveRef $recursiveAnchor'],
      [2019, 2020, 'dependentRequired dependentSchemas minContains maxContains unevaluatedItems unevaluatedProperties'],
      [2020, 2020, 'prefixItems $dynamicRef'],
    ] as const
  ).flatMap(([first, last, names]) => names.split(' ').map((name) => [name, [first, last]] as const)),
);

/** Up to draft 7, these keywords have no effect beside `$ref`. Other members stay, because references may point into them. */
const BESIDE_REF =
  /^(?:\$?id|type|enum|const|format|pattern|required|not|if|(?:all|any|one|multiple)Of|(?:m|exclusiveM)(?:in|ax)[a-zA-Z]+|(?:additional|unique)Items|items|contains|(?:additionalP|patternP|p)roperties|propertyNames|dependencies)$/;

/** The members of these keywords have names that users chose. */
const BY_NAME = /^(?:properties|definitions|\$defs|dependencies|dependentSchemas|dependentRequired)$/;

interface Refinement {
  readonly check: (value: unknown) => boolean;
  readonly error: () => string;
}

const LIMITS = new Map<string, readonly [string, (value: JsonNumber, limit: JsonNumber) => boolean]>([
  ['minimum', ['>=', (value, limit) => compareNumbers(value, limit) >= 0]],
  ['maximum', ['<=', (value, limit) => compareNumbers(value, limit) <= 0]],
  ['exclusiveMinimum', ['>', (value, limit) => compareNumbers(value, limit) > 0]],
  ['exclusiveMaximum', ['<', (value, limit) => compareNumbers(value, limit) < 0]],
  ['multipleOf', ['multiple of', isMultiple]],
]);

/** `outer`: the draft of a schema that names none. */
export function forValidator(json: Json, outer: Draft, numbers: Numbers): unknown {
  if (json instanceof JsonNumber) return Number(json.text);
  if (isArray(json)) return json.map((item) => forValidator(item, outer, numbers));
  if (!isObject(json)) return json;
  const draft = draftOf(json) ?? outer;
  const inner = (one: Json): unknown => forValidator(one, draft, numbers);
  const schema = objectOf([]);
  const refinements: Refinement[] = [];
  for (const [name, value] of keywordsOf(json, draft)) {
    const limit = LIMITS.get(name);
    if (limit !== undefined && value instanceof JsonNumber) {
      const [words, holds] = limit;
      refinements.push({
        check: (one) => typeof one !== 'number' || holds(numbers.json(one) as JsonNumber, value),
        error: () => `must be ${words} ${value.text}`,
      });
    } else if (name === 'pattern' && typeof value === 'string') refinements.push(patternCheck(value));
    else if (name === 'const' || name === 'enum') schema[name] = numbers.plain(value);
    else if (name === 'patternProperties' && isObject(value))
      schema[name] = objectOf([...value].map(([pattern, one]) => [withoutFlags(pattern), inner(one)]));
    else if (BY_NAME.test(name) && isObject(value)) schema[name] = objectOf([...value].map(([key, one]) => [key, inner(one)]));
    else schema[name] = inner(value);
  }
  if (refinements.length > 0) schema['~refine'] = refinements;
  return schema;
}

/** The keywords that have an effect in the draft, with the names of later drafts. */
function keywordsOf(json: JsonObject, draft: Draft): readonly (readonly [string, Json])[] {
  const isReference = draft <= 7 && typeof json.get('$ref') === 'string';
  return [...json]
    .flatMap(([name, value]): (readonly [string, Json])[] => {
      const [first, last] = DRAFTS_OF.get(name) ?? [draft, draft];
      if (draft < first || draft > last || (isReference && BESIDE_REF.test(name))) return [];
      if (draft === 4 && name === 'id' && typeof value === 'string') return [['$id', value]];
      const exclusive = `exclusiveM${name.slice(1)}`;
      return [[LIMITS.has(name) && json.get(exclusive) === true ? exclusive : name, value]];
    })
    .filter(([name, value]) => !(LIMITS.has(name) && typeof value === 'boolean'));
}

function patternCheck(pattern: string): Refinement {
  const regExp = regExpOf(pattern);
  return {
    check: (one) => typeof one !== 'string' || (regExp ?? unsupported(pattern)).test(one),
    error: () => `must match pattern "${pattern}"`,
  };
}

/** The validator takes only the text of these patterns. It refuses those that stay as they are when it needs them. */
function withoutFlags(pattern: string): string {
  const regExp = regExpOf(pattern);
  return regExp?.flags === 'u' ? regExp.source : pattern;
}

function unsupported(pattern: string): never {
  throw new Error(`the pattern "${pattern}" cannot be checked, because JavaScript does not have its syntax`);
}
