/** Finds the parts of a JSON schema that apply to a value, and the choices among them. */
import { CheckContext, CheckSchema, NextStack, Resolve, type XStack } from 'typebox/schema';
import { isArray, type Json, type JsonObject } from '../../basics/json-text.ts';
import {
  IGNORED_SCHEMA_KEYWORD,
  type NumberSubstitutes,
  WRITTEN_SCHEMA_KEYWORD,
} from './json-drafts.ts';
import { compileSchemaPattern } from './json-patterns.ts';

type Keywords = Readonly<Record<string, unknown>>;

export interface Subschema {
  /** As the validator reads them. */
  readonly keywords: Keywords;
  /** The validator's state around this place, with which it resolves references. */
  readonly outerStack: XStack;
}

/** Subschemas that a value has to satisfy together. */
export type Conjunction = readonly Subschema[];

/** Choices multiply. Later ones are not tried, and a record that needs one is left out. */
const MAX_ALTERNATIVES = 1000;

/** Leaves out the schemas `true` and `false`, which declare nothing. */
export const toSubschemas = (outerStack: XStack, schemas: readonly unknown[]): Subschema[] =>
  schemas.filter(isKeywords).map((keywords) => ({ keywords, outerStack }));

const enter = (parent: Subschema, schemas: readonly unknown[]): Subschema[] =>
  toSubschemas(NextStack(parent.outerStack, parent.keywords), schemas);

export const satisfies = (schemas: Conjunction, json: Json, substitutes: NumberSubstitutes) =>
  substitutes.runWithSubstitutedNumbers(json, (value) =>
    schemas.every(({ keywords, outerStack }) =>
      CheckSchema(outerStack, new CheckContext(), keywords, value),
    ),
  );

/** Each alternative has one choice of each `anyOf`, `oneOf` and `if`, and all that is referred to. */
export const listAlternatives = (schemas: Conjunction): readonly Conjunction[] =>
  expand(
    [],
    schemas.map((schema) => [[schema]]),
  )
    .take(MAX_ALTERNATIVES)
    .toArray();

type Choice = readonly Conjunction[];

function* expand(
  chosen: Conjunction,
  [choice, ...rest]: readonly Choice[],
): Generator<Conjunction> {
  if (choice === undefined) yield chosen;

  for (const option of choice ?? []) {
    const added = option.filter(({ keywords }) => !chosen.some((one) => one.keywords === keywords));
    yield* expand([...chosen, ...added], [...added.flatMap(listChoices), ...rest]);
  }
}

function listChoices(schema: Subschema): readonly Choice[] {
  const { allOf, anyOf, oneOf, if: condition, then, else: otherwise } = schema.keywords;
  const choices: Choice[] = [[[...enter(schema, toList(allOf)), ...resolveReferences(schema)]]];

  for (const options of [anyOf, oneOf]) {
    if (Array.isArray(options)) choices.push(options.map((option) => enter(schema, [option])));
  }
  if (condition !== undefined) {
    choices.push([enter(schema, [condition, then]), enter(schema, [otherwise])]);
  }
  return choices;
}

function resolveReferences({ keywords, outerStack }: Subschema): Conjunction {
  const { $ref, $dynamicRef, $recursiveRef } = keywords;
  const stack = NextStack(outerStack, keywords);
  try {
    const target = typeof $ref === 'string' ? Resolve.Ref(stack, { $ref }) : undefined;
    const dynamicTargets = [
      typeof $dynamicRef === 'string' && Resolve.DynamicRef(stack, { $dynamicRef }),
      typeof $recursiveRef === 'string' && Resolve.RecursiveRef(stack, { $recursiveRef }),
    ];
    return [
      ...toSubschemas(target?.stack ?? stack, [target?.schema]),
      ...toSubschemas({ ...stack, pendingResource: true }, dynamicTargets),
    ];
  } catch {
    // The names that a malformed reference would declare then count as data.
    return [];
  }
}

/** The values of a keyword as the user has written them, with all their digits. */
export const readKeyword = (schemas: Conjunction, name: string): readonly Json[] =>
  schemas
    .map(({ keywords }) => (keywords[WRITTEN_SCHEMA_KEYWORD] as JsonObject | undefined)?.get(name))
    .filter((value) => value !== undefined);

/** Undefined if the subschemas allow any type. */
export function listTypes(schemas: Conjunction): readonly Json[] | undefined {
  const lists = schemas.flatMap(({ keywords: { type } }) =>
    type ? [[type].flat() as Json[]] : [],
  );
  const allows = (list: readonly Json[], type: Json): boolean =>
    list.includes(type) || (type === 'integer' && list.includes('number'));
  return lists.length === 0
    ? undefined
    : lists.flat().filter((type) => lists.every((list) => allows(list, type)));
}

/** Undefined unless an `enum` or a `const` lists all values. */
export function listSymbols(schemas: Conjunction): readonly Json[] | undefined {
  const constants = readKeyword(schemas, 'const');
  return constants.length > 0 ? constants.slice(0, 1) : readKeyword(schemas, 'enum').find(isArray);
}

export const listRequiredNames = (schemas: Conjunction): readonly string[] =>
  schemas.flatMap(({ keywords }) => toList(keywords['required']).map(String));

export const listDeclaredNames = (schemas: Conjunction): readonly string[] => [
  ...schemas.flatMap(({ keywords }) => {
    const ignored = keywords[IGNORED_SCHEMA_KEYWORD];
    const { properties } = isKeywords(ignored) ? ignored : keywords;
    return Object.keys(isKeywords(properties) ? properties : {});
  }),
  ...listRequiredNames(schemas),
];

export function selectMemberSchemas(schemas: Conjunction, name: string): Conjunction {
  const isDeclared = listDeclaredNames(schemas).includes(name);

  return schemas.flatMap((schema) => {
    const { properties, patternProperties, additionalProperties, unevaluatedProperties } =
      schema.keywords;
    const ownSchemas = [
      ...(isKeywords(properties) && Object.hasOwn(properties, name) ? [properties[name]] : []),
      ...Object.entries(isKeywords(patternProperties) ? patternProperties : {})
        .filter(([pattern]) => compileSchemaPattern(pattern)?.test(name))
        .map(([, patternSchema]) => patternSchema),
    ];
    const otherSchema = additionalProperties ?? (isDeclared ? undefined : unevaluatedProperties);
    return enter(schema, ownSchemas.length > 0 ? ownSchemas : [otherSchema]);
  });
}

export const selectItemSchemas = (schemas: Conjunction, index: number): Conjunction =>
  schemas.flatMap((schema) => {
    const { prefixItems, items, additionalItems, unevaluatedItems } = schema.keywords;
    const [tuple, rest] = Array.isArray(items) ? [items, additionalItems] : [prefixItems, items];
    return enter(schema, [toList(tuple)[index] ?? rest ?? unevaluatedItems]);
  });

export const selectContainedSchemas = (schemas: Conjunction): Conjunction =>
  schemas.flatMap((schema) => enter(schema, [schema.keywords['contains']]));

const isKeywords = (value: unknown): value is Keywords =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const toList = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
