/** The shapes of the values of a JSON schema. A member's name is data, unless the schema declares it. */
import { Stack } from 'typebox/schema';
import { isArray, type Json, JsonNumber, printJson } from '../../basics/json-text.ts';
import { once } from '../../basics/once.ts';
import { toUnscaledInteger } from '../../registry/formats/json/decimal.ts';
import type { SchemaWithReferences } from '../../registry/records/codec.ts';
import type { NumberSubstitutes } from '../../registry/records/json-drafts.ts';
import { prepareJsonSchema } from '../../registry/records/json-schema.ts';
import { findConstant, SHAPE_BY_FORMAT } from './json-schema-constants.ts';
import {
  type Conjunction,
  listAlternatives,
  listDeclaredNames,
  listRequiredNames,
  listSymbols,
  listTypes,
  readKeyword,
  satisfies,
  selectItemSchemas,
  selectMemberSchemas,
  toSubschemas,
} from '../../registry/records/json-subschemas.ts';
import {
  BOOLEAN_SHAPE,
  buildEnumShape,
  buildIntegerShape,
  type DeclaredField,
  NUMBER_SHAPE,
  type ShapeVariant,
  signedRangeOf,
  TEXT_SHAPE,
  UNTYPED_SHAPE,
  type ValueShape,
} from './value-shape.ts';

/** With one of these, a further member can make an object invalid. */
const MEMBER_CONDITIONS = [
  'oneOf',
  'if',
  'not',
  'dependencies',
  'dependentRequired',
  'dependentSchemas',
  'maxProperties',
  'propertyNames',
];

export function buildJsonSchemaShape(schema: SchemaWithReferences): ValueShape {
  const { mainSchema, validatorSchemasByAddress, substitutes } = prepareJsonSchema(schema);
  const rootSchemas = toSubschemas(Stack(validatorSchemasByAddress, mainSchema), [mainSchema]);
  return new SchemaShapes(substitutes).getShape(rootSchemas);
}

class SchemaShapes {
  readonly #substitutes: NumberSubstitutes;
  readonly #idByKeywords = new Map<object, number>();
  readonly #shapeByIds = new Map<string, ValueShape>();

  constructor(substitutes: NumberSubstitutes) {
    this.#substitutes = substitutes;
  }

  /** The same subschemas give the same shape, so a recursive schema has a limited number. */
  getShape(schemas: Conjunction): ValueShape {
    const ids = schemas.map(({ keywords }) =>
      this.#idByKeywords.getOrInsertComputed(keywords, () => this.#idByKeywords.size),
    );
    return this.#shapeByIds.getOrInsertComputed(ids.join(), () => this.#buildShape(schemas));
  }

  #buildShape(schemas: Conjunction): ValueShape {
    const alternatives = listAlternatives(schemas);
    const selectAlternatives = (...types: string[]): readonly Conjunction[] =>
      alternatives.filter(
        (alternative) => listTypes(alternative)?.some((t) => types.includes(t as string)) ?? true,
      );

    const symbolLists = alternatives.map((alternative) =>
      listTypes(alternative)?.every((type) => type === 'null') ? [] : listSymbols(alternative),
    );
    const symbols = symbolLists.flatMap((list) => list ?? []).filter((symbol) => symbol !== null);
    const enumShape = symbolLists.includes(undefined)
      ? undefined
      : buildEnumShape([...new Map(symbols.map((json) => [printJson(json), json])).values()]);

    const getTextShape = once(() => {
      const [format] = readKeyword(selectAlternatives('string').flat(), 'format');
      return SHAPE_BY_FORMAT.get(format) ?? TEXT_SHAPE;
    });
    const getNumberShape = once(() => buildNumberShape(selectAlternatives('integer', 'number')));
    const getArrayVariants = once(() =>
      selectAlternatives('array').map((one) => this.#toVariant(one, this.#buildArrayShape(one))),
    );
    const getObjectVariants = once(() => this.#listObjectVariants(selectAlternatives('object')));

    return {
      getConstant: once(() => findConstant(schemas, this.#substitutes)),
      listVariants: (json) => (isArray(json) ? getArrayVariants() : getObjectVariants()),
      staysInPseudonyms: enumShape?.staysInPseudonyms === true,
      toPseudonym(value, pseudonyms) {
        const otherShape = value instanceof JsonNumber ? getNumberShape() : BOOLEAN_SHAPE;
        const shape = enumShape ?? (typeof value === 'string' ? getTextShape() : otherShape);
        return shape.toPseudonym?.(value, pseudonyms);
      },
    };
  }

  #getUndeclaredShape(schemas: Conjunction): ValueShape {
    return schemas.length === 0 ? UNTYPED_SHAPE : this.getShape(schemas);
  }

  #toVariant(schemas: Conjunction, shape: ValueShape): ShapeVariant {
    return { shape, accepts: (json) => satisfies(schemas, json, this.#substitutes) };
  }

  #buildArrayShape(schemas: Conjunction): ValueShape {
    return {
      getConstant: () => undefined,
      getItemShape: (index) => this.#getUndeclaredShape(selectItemSchemas(schemas, index)),
      hasUniqueItems: readKeyword(schemas, 'uniqueItems').includes(true),
    };
  }

  /**
   * A hidden field is written even if the source lacks it, so that its presence is hidden, too. If
   * a condition forbids that, it is always left out, and so are the fields of the other choices.
   */
  #listObjectVariants(alternatives: readonly Conjunction[]): readonly ShapeVariant[] {
    const allNames = new Set(alternatives.flatMap(listDeclaredNames));

    return alternatives.flatMap((schemas) => {
      const requiredNames = listRequiredNames(schemas);
      const hasConditions = MEMBER_CONDITIONS.some((name) => readKeyword(schemas, name).length > 0);
      const nameLists = [listDeclaredNames(schemas), ...(hasConditions ? [requiredNames] : [])];

      return nameLists.map((writtenNames) => {
        const toField = (name: string): DeclaredField => {
          const shape = this.getShape(selectMemberSchemas(schemas, name));
          return {
            shape: writtenNames.includes(name) ? shape : { ...shape, getConstant: () => undefined },
            isRequired: requiredNames.includes(name),
          };
        };
        return this.#toVariant(schemas, {
          getConstant: () => undefined,
          getFields: once(() => new Map([...allNames].map((name) => [name, toField(name)]))),
          getEntryShape: (name) => this.#getUndeclaredShape(selectMemberSchemas(schemas, name)),
        });
      });
    });
  }
}

/** A pseudonym stays within the limits of an integer. Other numbers with limits may have none. */
function buildNumberShape(alternatives: readonly Conjunction[]): ValueShape {
  const [schemas = []] = alternatives;
  if (listTypes(schemas)?.includes('number') !== false) return NUMBER_SHAPE;

  const readLimits = (name: string, margin: bigint): bigint[] =>
    readKeyword(schemas, name).flatMap((json: Json) => {
      const limit = json instanceof JsonNumber ? toUnscaledInteger(json, 0) : undefined;
      return limit === undefined ? [] : [limit + margin];
    });
  const [lowest, highest] = signedRangeOf(64);
  const minimums = [...readLimits('minimum', 0n), ...readLimits('exclusiveMinimum', 1n)];
  const maximums = [...readLimits('maximum', 0n), ...readLimits('exclusiveMaximum', -1n)];
  return buildIntegerShape([
    minimums.reduce((a, b) => (a > b ? a : b), lowest),
    maximums.reduce((a, b) => (a < b ? a : b), highest),
  ]);
}
