/**
 * Tells the masking code, from a JSON Schema, what each value is and which masks are valid for it
 * (its `ValueShape`). A member's name counts as data and is masked, unless the schema declares it.
 */
import { NextStack, Resolve, Stack, type XStack } from 'typebox/schema';
import type { SchemaWithReferences } from '../../registry/records/codec.ts';
import { IGNORED_SCHEMA_KEYWORD } from '../../registry/records/json-drafts.ts';
import { compileSchemaPattern } from '../../registry/records/json-patterns.ts';
import { prepareJsonSchema } from '../../registry/records/json-schema.ts';
import type { ValueMasker } from './masks.ts';
import type { ValueShape } from './value-shape.ts';

type Keywords = Readonly<Record<string, unknown>>;

interface Subschema {
  readonly keywords: Keywords;
  /** The validator's state at this place, with which it resolves references. */
  readonly stack: XStack;
  /** Whether the subschema applies only in some cases, as within `anyOf`, `oneOf` or `then`. */
  readonly isChoice: boolean;
}

export function buildJsonSchemaShape(schema: SchemaWithReferences): ValueShape {
  const { mainSchema, validatorSchemasByAddress } = prepareJsonSchema(schema);
  return buildShape(enterSchemas(Stack(validatorSchemasByAddress, mainSchema), [mainSchema]));
}

function buildShape(declaredSchemas: readonly Subschema[]): ValueShape {
  const subschemas = collectApplicableSchemas(declaredSchemas);
  const buildChildShape = (selectSchemas: (keywords: Keywords) => readonly unknown[]): ValueShape =>
    buildShape(
      subschemas.flatMap(({ keywords, stack }) => enterSchemas(stack, selectSchemas(keywords))),
    );

  return {
    describeMember(name) {
      const isField = subschemas.some(({ keywords }) => declaresName(keywords, name));
      const shape = buildChildShape((keywords) => selectMemberSchemas(keywords, name, isField));
      return [isField ? 'field' : 'key', shape];
    },
    getItemShape: (index) => buildChildShape((keywords) => [selectItemSchema(keywords, index)]),
    mask: (text, valueMasker) => maskString(subschemas, text, valueMasker),
  };
}

function maskString(
  subschemas: readonly Subschema[],
  text: string,
  valueMasker: ValueMasker,
): string {
  // Keep a `const` that is not one of several choices. It is the only valid value, or it identifies
  // the type of its object.
  if (subschemas.some(({ keywords, isChoice }) => !isChoice && keywords['const'] === text)) {
    return text;
  }

  const symbols = subschemas
    .flatMap(({ keywords, isChoice }) => [
      ...toList(keywords['enum']),
      isChoice ? keywords['const'] : undefined,
    ])
    .filter((symbol) => typeof symbol === 'string');
  return symbols.includes(text)
    ? valueMasker.maskEnumSymbol(text, [...new Set(symbols)])
    : valueMasker.maskText(text);
}

const declaresName = (
  { properties, required, dependencies, dependentRequired }: Keywords,
  name: string,
): boolean =>
  getMember(properties, name) !== undefined ||
  [required, ...listMembers(dependencies), ...listMembers(dependentRequired)].some((names) =>
    toList(names).includes(name),
  );

function selectMemberSchemas(
  keywords: Keywords,
  name: string,
  isField: boolean,
): readonly unknown[] {
  const { properties, patternProperties, additionalProperties, unevaluatedProperties } = keywords;
  const patternSchemas = Object.entries(isKeywords(patternProperties) ? patternProperties : {})
    .filter(([pattern]) => compileSchemaPattern(pattern)?.test(name))
    .map(([, schema]) => schema);

  const schemas = [getMember(properties, name), ...patternSchemas].filter(
    (schema) => schema !== undefined,
  );
  if (schemas.length > 0) return schemas;
  return [additionalProperties ?? (isField ? undefined : unevaluatedProperties)];
}

function selectItemSchema(
  { prefixItems, items, additionalItems, unevaluatedItems }: Keywords,
  index: number,
): unknown {
  const [tupleSchemas, restSchema] = Array.isArray(items)
    ? [items, additionalItems]
    : [prefixItems, items];
  return toList(tupleSchemas)[index] ?? restSchema ?? unevaluatedItems;
}

/**
 * Adds the subschemas that can apply to the same value, such as those of `allOf` and `$ref`. Leaves
 * out `if` and `not`, which only test the value.
 */
function collectApplicableSchemas(declaredSchemas: readonly Subschema[]): readonly Subschema[] {
  const subschemaByKeywords = new Map<Keywords, Subschema>();
  const collect = (subschema: Subschema): void => {
    const { keywords, stack, isChoice } = subschema;
    if (subschemaByKeywords.has(keywords)) return;
    subschemaByKeywords.set(keywords, subschema);

    const choices = [...toList(keywords['anyOf']), ...toList(keywords['oneOf'])];
    const conditionalSchemas = [
      keywords[IGNORED_SCHEMA_KEYWORD],
      keywords['then'],
      keywords['else'],
      ...listMembers(keywords['dependencies']),
      ...listMembers(keywords['dependentSchemas']),
    ];
    for (const nested of [
      ...enterSchemas(stack, toList(keywords['allOf']), isChoice),
      ...enterSchemas(stack, [...choices, ...conditionalSchemas], true),
      ...resolveReferences(subschema),
    ]) {
      collect(nested);
    }
  };

  for (const subschema of declaredSchemas) collect(subschema);
  return [...subschemaByKeywords.values()];
}

function resolveReferences({ keywords, stack, isChoice }: Subschema): readonly Subschema[] {
  const { $ref, $dynamicRef, $recursiveRef } = keywords;
  try {
    const target = typeof $ref === 'string' ? Resolve.Ref(stack, { $ref }) : undefined;
    const dynamicTargets = [
      typeof $dynamicRef === 'string' && Resolve.DynamicRef(stack, { $dynamicRef }),
      typeof $recursiveRef === 'string' && Resolve.RecursiveRef(stack, { $recursiveRef }),
    ];
    return [
      ...enterSchemas(target?.stack ?? stack, [target?.schema], isChoice),
      ...enterSchemas({ ...stack, pendingResource: true }, dynamicTargets, isChoice),
    ];
  } catch {
    // Ignore a malformed reference. The member names that it would declare then count as data, and
    // are masked.
    return [];
  }
}

/**
 * Wraps nested schemas as `Subschema`s. Leaves out what is no object, such as the schemas `true`
 * and `false`, which declare nothing.
 */
const enterSchemas = (stack: XStack, schemas: readonly unknown[], isChoice = false): Subschema[] =>
  schemas
    .filter(isKeywords)
    .map((keywords) => ({ keywords, stack: NextStack(stack, keywords), isChoice }));

const isKeywords = (value: unknown): value is Keywords =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const toList = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

const listMembers = (value: unknown): readonly unknown[] =>
  isKeywords(value) ? Object.values(value) : [];

const getMember = (value: unknown, name: string): unknown =>
  isKeywords(value) && Object.hasOwn(value, name) ? value[name] : undefined;
