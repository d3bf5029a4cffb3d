/**
 * An example for a JSON schema: each property with the value that the schema suggests, or with an
 * empty one.
 */

import { MAX_EXAMPLE_FIELDS } from './codec.ts';

type Schema = Readonly<Record<string, unknown>>;

const EMPTY_VALUE_BY_TYPE: Readonly<Record<string, unknown>> = {
  string: '',
  integer: 0,
  number: 0,
  boolean: false,
  null: null,
};

const MAX_DEPTH = 6;

/**
 * Builds an example value for `schema`. `resolve` returns the target of a `$ref`. `budget` counts
 * down the values that the example may still have.
 */
export function buildJsonExample(
  schema: unknown,
  resolve: (reference: string) => unknown,
  depth = 0,
  budget = { remainingFields: MAX_EXAMPLE_FIELDS },
): unknown {
  if (typeof schema !== 'object' || schema === null || depth > MAX_DEPTH) return {};
  if (budget.remainingFields <= 0) return {};
  budget.remainingFields--;

  const buildNested = (subschema: unknown): unknown =>
    buildJsonExample(subschema, resolve, depth + 1, budget);
  const { $ref, type, properties, items, minimum, ...otherKeywords } = schema as Schema;
  if (typeof $ref === 'string') return buildNested(resolve($ref));

  const suggestionKeyword = ['const', 'default', 'examples', 'enum'].find((name) =>
    Object.hasOwn(otherKeywords, name),
  );
  if (suggestionKeyword !== undefined) {
    const value = otherKeywords[suggestionKeyword];
    const isList = suggestionKeyword === 'examples' || suggestionKeyword === 'enum';
    return isList ? (value as readonly unknown[])[0] : value;
  }

  const [alternative] = ['anyOf', 'oneOf'].flatMap(
    (name) => (otherKeywords[name] as readonly unknown[] | undefined) ?? [],
  );
  if (alternative !== undefined) return buildNested(alternative);
  if (Array.isArray(otherKeywords['allOf'])) {
    return Object.assign({}, ...otherKeywords['allOf'].map(buildNested)) as unknown;
  }

  const [firstType] = Array.isArray(type) ? (type as readonly unknown[]) : [type];
  if (firstType === 'array') return typeof items === 'object' ? [buildNested(items)] : [];
  if (firstType === 'integer' || firstType === 'number') return minimum ?? 0;
  if (typeof firstType === 'string' && firstType !== 'object') {
    return EMPTY_VALUE_BY_TYPE[firstType];
  }

  const propertySchemas = Object.entries((properties as Schema | undefined) ?? {});
  return Object.fromEntries(
    propertySchemas.map(([name, subschema]) => [name, buildNested(subschema)]),
  );
}
