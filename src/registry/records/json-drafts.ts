/**
 * Rewrites a JSON schema for TypeBox's validator. That validator applies the keywords of all drafts
 * at once, and knows only JavaScript's numbers, which lose digits.
 */
import { createBareObject } from '../../basics/bare-object.ts';
import {
  compareNumbers,
  isMultipleOf,
  toDecimalWithoutTrailingZeros,
} from '../formats/json/decimal.ts';
import { type JsonSchemaDraft, detectJsonSchemaDraft } from '../formats/json/documents.ts';
import {
  isArray,
  isObject,
  type Json,
  JsonNumber,
  type JsonObject,
} from '../../basics/json-text.ts';
import { compileSchemaPattern } from './json-patterns.ts';
import { fitsInDouble, MAX_EXACT_DIGITS } from './numbers.ts';

/** The lowest substitute. Doubles of this size still hold a half. */
const FIRST_SUBSTITUTE = 10 ** MAX_EXACT_DIGITS;

/**
 * Gives the validator a substitute for each number of which JavaScript might lose digits. Equal
 * numbers get the same substitute. A substitute is an integer only if its number is one.
 */
export class NumberSubstitutes {
  readonly #substituteByKey = new Map<string, number>();
  readonly #numbers: JsonNumber[] = [];
  /** Messages show a number as the schema spells it, such as `1.0`. */
  readonly #schemaNumberByValue = new Map<number, JsonNumber>();

  /** Converts a value of the schema to plain JavaScript values, with substitutes. */
  toPlainValue(json: Json): unknown {
    return toPlainValue(json, (number) => {
      const value = this.#toDouble(number);
      this.#schemaNumberByValue.getOrInsertComputed(value, () => number);
      return value;
    });
  }

  /** The inverse of `toPlainValue`. */
  toExactJson(value: unknown): Json {
    if (typeof value === 'number') {
      if (value >= FIRST_SUBSTITUTE) {
        return this.#numbers[Math.floor(value) - FIRST_SUBSTITUTE] as JsonNumber;
      }
      return this.#schemaNumberByValue.get(value) ?? new JsonNumber(String(value));
    }
    if (Array.isArray(value)) return value.map((item) => this.toExactJson(item));
    if (typeof value !== 'object' || value === null) return value as Json;
    return new Map(Object.entries(value).map(([name, member]) => [name, this.toExactJson(member)]));
  }

  /**
   * Calls `callback` with the record as a plain value. Then drops the substitutes that the record
   * added, so that they do not pile up.
   */
  runWithSubstitutedNumbers<T>(record: Json, callback: (plainValue: unknown) => T): T {
    const { length } = this.#numbers;
    try {
      return callback(toPlainValue(record, this.#toDouble));
    } finally {
      for (const number of this.#numbers.splice(length)) {
        this.#substituteByKey.delete(toNumberKey(number));
      }
    }
  }

  readonly #toDouble = (number: JsonNumber): number => {
    if (hasExactDouble(number)) return Number(number.text) || 0;

    const key = toNumberKey(number);
    return this.#substituteByKey.getOrInsertComputed(key, () => {
      const substitute = FIRST_SUBSTITUTE + this.#numbers.length;
      this.#numbers.push(number);

      const hasFraction = key.includes('e-');
      return hasFraction ? substitute + 0.5 : substitute;
    });
  };
}

/** Whether the number is small and exact enough to stand for itself, however it is spelt. */
function hasExactDouble(number: JsonNumber): boolean {
  if (number.text.length <= MAX_EXACT_DIGITS && !/e/i.test(number.text)) return true;

  return Math.abs(Number(number.text)) < FIRST_SUBSTITUTE && fitsInDouble(number);
}

function toNumberKey(number: JsonNumber): string {
  const { digits, exponent } = toDecimalWithoutTrailingZeros(number);
  return `${digits}e${exponent}`;
}

function toPlainValue(json: Json, toDouble: (number: JsonNumber) => number): unknown {
  if (typeof json !== 'object' || json === null) return json;
  if (json instanceof JsonNumber) return toDouble(json);
  if (isArray(json)) return json.map((item) => toPlainValue(item, toDouble));

  const object = createBareObject();
  for (const [name, value] of json) object[name] = toPlainValue(value, toDouble);
  return object;
}

const toBareObject = (members: readonly (readonly [string, unknown])[]): Record<string, unknown> =>
  Object.assign(createBareObject(), Object.fromEntries(members));

/** The first and the last draft in which a keyword has an effect. */
const DRAFT_RANGE_BY_KEYWORD = new Map<string, readonly [JsonSchemaDraft, JsonSchemaDraft]>([
  ['format', [4, 7]],
  ['additionalItems', [4, 2019]],
  ['$id', [6, 2020]],
  ['const', [6, 2020]],
  ['contains', [6, 2020]],
  ['propertyNames', [6, 2020]],
  ['if', [7, 2020]],
  ['then', [7, 2020]],
  ['else', [7, 2020]],
  ['$recursiveRef', [2019, 2019]],
  ['$recursiveAnchor', [2019, 2019]],
  ['dependentRequired', [2019, 2020]],
  ['dependentSchemas', [2019, 2020]],
  ['minContains', [2019, 2020]],
  ['maxContains', [2019, 2020]],
  ['unevaluatedItems', [2019, 2020]],
  ['unevaluatedProperties', [2019, 2020]],
  ['prefixItems', [2020, 2020]],
  ['$dynamicRef', [2020, 2020]],
]);

/**
 * Up to draft 7, these keywords have no effect beside `$ref`, so they are removed. Other members
 * stay, because references may point into them.
 */
const IGNORED_BESIDE_REF_PATTERN =
  /^(?:\$?id|type|enum|const|format|pattern|required|not|if|(?:all|any|one|multiple)Of|(?:m|exclusiveM)(?:in|ax)[a-zA-Z]+|(?:additional|unique)Items|items|contains|(?:additional|pattern)Properties|propertyNames|dependencies)$/;

/**
 * Up to draft 7, `properties` has no effect beside `$ref`. It is moved under this key, which the
 * validator skips.
 */
export const IGNORED_SCHEMA_KEYWORD = '~ignored';

/** Under this key, each schema has its JSON as it was written. The validator skips it, too. */
export const WRITTEN_SCHEMA_KEYWORD = '~written';

/**
 * The members of these keywords have names that users chose, so their names must not be treated as
 * keywords.
 */
const NAMED_MEMBERS_KEYWORD_PATTERN =
  /^(?:properties|definitions|\$defs|dependencies|dependentSchemas|dependentRequired)$/;

/** A custom check, in the form that TypeBox expects. `error` returns its message. */
interface Refinement {
  readonly check: (value: unknown) => boolean;
  readonly error: () => string;
}

const LIMIT_CHECKS = new Map<
  string,
  readonly [string, (value: JsonNumber, limit: JsonNumber) => boolean]
>([
  ['minimum', ['>=', (value, limit) => compareNumbers(value, limit) >= 0]],
  ['maximum', ['<=', (value, limit) => compareNumbers(value, limit) <= 0]],
  ['exclusiveMinimum', ['>', (value, limit) => compareNumbers(value, limit) > 0]],
  ['exclusiveMaximum', ['<', (value, limit) => compareNumbers(value, limit) < 0]],
  ['multipleOf', ['multiple of', isMultipleOf]],
]);

/**
 * Converts a schema to the plain object that the validator takes. Numeric limits and `pattern`
 * become custom checks. `defaultDraft` applies if the schema has no known `$schema`.
 */
export function toValidatorSchema(
  json: Json,
  defaultDraft: JsonSchemaDraft,
  substitutes: NumberSubstitutes,
): unknown {
  if (json instanceof JsonNumber) return Number(json.text);
  if (isArray(json)) return json.map((item) => toValidatorSchema(item, defaultDraft, substitutes));
  if (!isObject(json)) return json;

  const draft = detectJsonSchemaDraft(json) ?? defaultDraft;
  const convertSubschema = (subschema: Json): unknown =>
    toValidatorSchema(subschema, draft, substitutes);

  const schema = createBareObject();
  const refinements: Refinement[] = [];
  for (const [name, value] of listEffectiveKeywords(json, draft)) {
    const limitCheck = LIMIT_CHECKS.get(name);
    if (limitCheck !== undefined && value instanceof JsonNumber) {
      const [operatorText, satisfiesLimit] = limitCheck;
      refinements.push({
        check: (instance) =>
          typeof instance !== 'number' ||
          satisfiesLimit(substitutes.toExactJson(instance) as JsonNumber, value),
        error: () => `must be ${operatorText} ${value.text}`,
      });
    } else if (name === 'pattern' && typeof value === 'string') {
      refinements.push(createPatternCheck(value));
    } else if (name === 'const' || name === 'enum') {
      schema[name] = substitutes.toPlainValue(value);
    } else if (name === 'patternProperties' && isObject(value)) {
      schema[name] = toBareObject(
        [...value].map(([pattern, subschema]) => [
          toValidatorPattern(pattern),
          convertSubschema(subschema),
        ]),
      );
    } else if (NAMED_MEMBERS_KEYWORD_PATTERN.test(name) && isObject(value)) {
      schema[name] = toBareObject(
        [...value].map(([key, subschema]) => [key, convertSubschema(subschema)]),
      );
    } else {
      schema[name] = convertSubschema(value);
    }
  }

  if (refinements.length > 0) schema['~refine'] = refinements;
  schema[WRITTEN_SCHEMA_KEYWORD] = json;
  return schema;
}

/**
 * The keywords that have an effect in the draft. Those of draft 4 get their later names, such as
 * `$id` for `id`.
 */
function listEffectiveKeywords(
  json: JsonObject,
  draft: JsonSchemaDraft,
): readonly (readonly [string, Json])[] {
  const isReference = draft <= 7 && typeof json.get('$ref') === 'string';

  return [...json]
    .flatMap(([name, value]): (readonly [string, Json])[] => {
      const [firstDraft, lastDraft] = DRAFT_RANGE_BY_KEYWORD.get(name) ?? [draft, draft];
      if (draft < firstDraft || draft > lastDraft) return [];
      if (isReference && name === 'properties') {
        return [[IGNORED_SCHEMA_KEYWORD, new Map([[name, value]])]];
      }
      if (isReference && IGNORED_BESIDE_REF_PATTERN.test(name)) return [];

      if (draft === 4 && name === 'id' && typeof value === 'string') return [['$id', value]];

      // In draft 4, `exclusiveMinimum: true` makes the value of `minimum` exclusive.
      const exclusiveKeyword = `exclusiveM${name.slice(1)}`;
      const isExclusive = LIMIT_CHECKS.has(name) && json.get(exclusiveKeyword) === true;
      return [[isExclusive ? exclusiveKeyword : name, value]];
    })
    .filter(([name, value]) => !(LIMIT_CHECKS.has(name) && typeof value === 'boolean'));
}

function createPatternCheck(pattern: string): Refinement {
  const regExp = compileSchemaPattern(pattern);
  return {
    check: (instance) => {
      if (typeof instance !== 'string') return true;
      if (regExp === undefined) throwUnsupportedPattern(pattern);
      return regExp.test(instance);
    },
    error: () => `must match pattern "${pattern}"`,
  };
}

/**
 * For `patternProperties`, the validator takes the text of a pattern, without flags. A pattern that
 * needs flags, or does not compile, is returned unchanged; the validator fails on it only when it
 * has to apply it.
 */
function toValidatorPattern(pattern: string): string {
  const regExp = compileSchemaPattern(pattern);
  return regExp?.flags === 'u' ? regExp.source : pattern;
}

function throwUnsupportedPattern(pattern: string): never {
  throw new Error(
    `the pattern "${pattern}" cannot be checked, because JavaScript does not have its syntax`,
  );
}
