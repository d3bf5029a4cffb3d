/**
 * Whether each value that is valid for one schema is valid for another, by the rules of Confluent's
 * registry. These rules compare keywords, so they also refuse some changes that make no value
 * invalid.
 */
import {
  isExpensiveRe2Pattern,
  type Re2Pattern,
  compileRe2Pattern,
} from '../../../wire/re2-pattern.ts';
import { type ComparisonOptions, ComparisonWorkLimitExceeded } from '../format.ts';
import { sortNamesLikeJavaHashMap, sortLikeJavaHashSet } from '../set-order.ts';
import {
  type Difference,
  createDifference,
  type DifferenceType,
  DIFFERENCES_ALLOWED_IF_LENIENT,
} from './differences.ts';
import {
  compareMaximum,
  compareMinimum,
  compareNumberSchemas,
  compareStringSchemas,
} from './limits.ts';
import { computeMaxBipartiteMatchingSize } from './matching.ts';
import type {
  ArraySchema,
  CombinedSchema,
  ContentModel,
  JsonSchema,
  ObjectSchema,
} from './model.ts';

type Differences = readonly Difference[];
type DifferencesByPair = Map<JsonSchema, Map<JsonSchema, Differences>>;

interface StepBudget {
  remainingSteps: number;
  readonly hasWorkLimit: boolean;
}

export function findJsonSchemaDifferences(
  reader: JsonSchema,
  writer: JsonSchema,
  policy: ComparisonOptions['policy'],
  hasWorkLimit = false,
): Differences {
  const permittedTypes =
    policy === 'LENIENT' ? DIFFERENCES_ALLOWED_IF_LENIENT : new Set<DifferenceType>();
  const budget = {
    remainingSteps: hasWorkLimit ? MAX_STEPS_WITH_WORK_LIMIT : MAX_STEPS,
    hasWorkLimit,
  };
  let incompatiblePairs: DifferencesByPair = new Map();

  // In a recursive schema, a pair is assumed to be compatible while it is compared. If that was
  // wrong, other results may be wrong too, and all pairs are compared again, with the incompatible
  // pairs found so far.
  for (;;) {
    const comparison = new Comparison(permittedTypes, incompatiblePairs, budget);
    const differences = comparison.compare(reader, writer);
    const nextPairs = comparison.collectIncompatiblePairs();
    if (!comparison.hasAssumedCompatibility) return differences;
    if (countPairs(nextPairs) === countPairs(incompatiblePairs)) return differences;

    incompatiblePairs = nextPairs;
  }
}

/** Without this limit, comparing schemas with exponentially many combinations could take hours. */
const MAX_STEPS = 2_000_000;
const MAX_STEPS_WITH_WORK_LIMIT = 5000;
const STEPS_PER_PAIR = 10;
const STEPS_PER_PATTERN = 20;
const MAX_NESTED_PAIRS = 500;

/**
 * Limits the list of differences. The same difference may appear once for each path to it, and the
 * number of paths can grow exponentially.
 */
const MAX_DIFFERENCES = 1000;

const countPairs = (pairs: DifferencesByPair): number =>
  [...pairs.values()].reduce((sum, { size: writerCount }) => sum + writerCount, 0);

class Comparison {
  readonly #permittedTypes: ReadonlySet<DifferenceType>;
  readonly #incompatiblePairs: DifferencesByPair;
  readonly #budget: StepBudget;
  readonly #resultsByPair: DifferencesByPair = new Map();
  readonly #pairsInProgress = new Map<JsonSchema, Set<JsonSchema>>();
  readonly #patterns = new PatternCache();
  #depth = 0;
  hasAssumedCompatibility = false;

  constructor(
    permittedTypes: ReadonlySet<DifferenceType>,
    incompatiblePairs: DifferencesByPair,
    budget: StepBudget,
  ) {
    this.#permittedTypes = permittedTypes;
    this.#incompatiblePairs = incompatiblePairs;
    this.#budget = budget;
  }

  collectIncompatiblePairs(): DifferencesByPair {
    const incompatiblePairs: DifferencesByPair = new Map();
    for (const [reader, results] of this.#resultsByPair) {
      const incompatibleEntries = [...results].filter(([, result]) => result.length > 0);
      if (incompatibleEntries.length > 0) {
        incompatiblePairs.set(reader, new Map(incompatibleEntries));
      }
    }
    return incompatiblePairs;
  }

  compare(readerOrReference: JsonSchema, writerOrReference: JsonSchema): Differences {
    const reader = dereference(readerOrReference);
    const writer = dereference(writerOrReference);
    const cachedDifferences = this.#resultsByPair.get(reader)?.get(writer);
    if (cachedDifferences !== undefined) return cachedDifferences;

    const writersInProgress = this.#pairsInProgress.getOrInsertComputed(reader, () => new Set());
    if (writersInProgress.has(writer)) {
      const earlierDifferences = this.#incompatiblePairs.get(reader)?.get(writer);
      this.hasAssumedCompatibility ||= earlierDifferences === undefined;
      return earlierDifferences ?? [];
    }

    this.#spendSteps(STEPS_PER_PAIR);
    writersInProgress.add(writer);
    this.#depth++;
    const differences = this.#findDifferences(reader, writer).filter(
      ({ type }) => !this.#permittedTypes.has(type),
    );
    this.#depth--;
    writersInProgress.delete(writer);

    const resultsByWriter = this.#resultsByPair.getOrInsertComputed(reader, () => new Map());
    resultsByWriter.set(writer, differences.slice(0, MAX_DIFFERENCES));
    return differences.slice(0, MAX_DIFFERENCES);
  }

  #spendSteps(steps: number): void {
    this.#budget.remainingSteps -= steps;
    if (this.#budget.remainingSteps < 0 && this.#budget.hasWorkLimit) {
      throw new ComparisonWorkLimitExceeded();
    }
    if (this.#budget.remainingSteps < 0 || this.#depth > MAX_NESTED_PAIRS) {
      throw new Error('the schemas are too complex to be compared');
    }
  }

  #canRead(reader: JsonSchema, writer: JsonSchema): boolean {
    return this.compare(reader, writer).length === 0;
  }

  #findDifferences(reader: JsonSchema, writer: JsonSchema): Differences {
    if (reader.kind === 'combined' && writer.kind !== 'combined') {
      const isOneMatchEnough = reader.schemas.length === 1 || reader.combiningKeyword !== 'allOf';
      if (isOneMatchEnough && reader.schemas.some((schema) => this.#canRead(schema, writer))) {
        return [];
      }
    }
    if (writer.kind === 'combined' && reader.kind !== 'combined') {
      const isOneMatchEnough = writer.schemas.length === 1 || writer.combiningKeyword === 'allOf';
      if (isOneMatchEnough && writer.schemas.some((schema) => this.#canRead(reader, schema))) {
        return [];
      }
    }

    if (reader.kind === 'string' && writer.kind === 'string') {
      return compareStringSchemas(reader, writer);
    }
    if (reader.kind === 'number' && writer.kind === 'number') {
      return compareNumberSchemas(reader, writer);
    }
    if (reader.kind === 'object' && writer.kind === 'object') {
      return this.#compareObjects(reader, writer);
    }
    if (reader.kind === 'array' && writer.kind === 'array') {
      return this.#compareArrays(reader, writer);
    }
    if (reader.kind === 'combined' && writer.kind === 'combined') {
      return this.#compareCombined(reader, writer);
    }

    if (reader.kind === 'not' && writer.kind === 'not') {
      // The roles are swapped: the reader may exclude only values that the writer excludes, too.
      return this.#canRead(writer.schema, reader.schema)
        ? []
        : [createDifference('NOT_TYPE_EXTENDED', 'not')];
    }

    if (
      (reader.kind === 'enum' && writer.kind === 'enum') ||
      (reader.kind === 'const' && writer.kind === 'const')
    ) {
      if (isSubset(writer.values, reader.values)) return [];
      const isNarrowed = reader.kind === 'enum' && isSubset(reader.values, writer.values);
      return [
        createDifference(isNarrowed ? 'ENUM_ARRAY_NARROWED' : 'ENUM_ARRAY_CHANGED', reader.kind),
      ];
    }

    if (reader.kind === writer.kind || reader.kind === 'any' || writer.kind === 'none') return [];
    // Ignores the change of type if both are `bytes` for Kafka Connect, whose decimals may be
    // written as strings or as numbers.
    if (reader.connectType === 'bytes' && writer.connectType === 'bytes') return [];
    return [createDifference('TYPE_CHANGED')];
  }

  #compareCombined(reader: CombinedSchema, writer: CombinedSchema): Differences {
    const hasSingleReaderSchema = reader.schemas.length === 1;
    const hasSingleWriterSchema = writer.schemas.length === 1;
    const isExtended =
      reader.combiningKeyword === 'anyOf' ||
      (hasSingleReaderSchema && (hasSingleWriterSchema || writer.combiningKeyword === 'allOf')) ||
      (hasSingleWriterSchema && reader.combiningKeyword === 'oneOf');
    if (reader.combiningKeyword !== writer.combiningKeyword && !isExtended) {
      return [createDifference('COMBINED_TYPE_CHANGED')];
    }

    const readerSchemas = dedupeSchemas(reader.schemas);
    const writerSchemas = dedupeSchemas(writer.schemas);
    const differences: Difference[] = [];
    if (writerSchemas.length < readerSchemas.length && reader.combiningKeyword === 'allOf') {
      differences.push(createDifference('PRODUCT_TYPE_EXTENDED'));
    }
    if (writerSchemas.length > readerSchemas.length && writer.combiningKeyword !== 'allOf') {
      differences.push(createDifference('SUM_TYPE_NARROWED'));
    }

    // Each schema of the shorter list needs a compatible partner of its own in the longer one.
    const isReaderListShorter = readerSchemas.length <= writerSchemas.length;
    const shorterList = isReaderListShorter ? readerSchemas : writerSchemas;
    const longerList = isReaderListShorter ? writerSchemas : readerSchemas;
    const canPair = (item: JsonSchema, partner: JsonSchema): boolean => {
      this.#spendSteps(1);
      return isReaderListShorter ? this.#canRead(item, partner) : this.#canRead(partner, item);
    };

    const pairCount = computeMaxBipartiteMatchingSize(shorterList, longerList, {
      getKey: toSchemaKey,
      canPair,
    });
    if (pairCount < shorterList.length) {
      differences.push(createDifference('COMBINED_TYPE_SUBSCHEMAS_CHANGED'));
    }

    return differences;
  }

  #compareObjects(reader: ObjectSchema, writer: ObjectSchema): Differences {
    const writerNames = [...writer.properties.keys()];
    const newlyRequiredNames = sortNamesLikeJavaHashMap(writerNames).filter((name) => {
      const property = reader.properties.get(name);
      return (
        property !== undefined &&
        !property.hasDefault &&
        reader.required.has(name) &&
        !writer.required.has(name)
      );
    });

    return [
      ...newlyRequiredNames.map((name) =>
        createDifference('REQUIRED_ATTRIBUTE_ADDED', `required/${name}`),
      ),
      ...collectDifferences(
        sortLikeJavaHashSet(writerNames, [...reader.properties.keys()]),
        (name) => prefixPaths(`properties/${name}`, this.#compareProperty(name, reader, writer)),
      ),
      ...this.#compareDependencies(reader, writer),
      ...prefixPaths('additionalProperties', this.#compareAdditional(reader, writer, 'PROPERTIES')),
      ...prefixPaths(
        'unevaluatedProperties',
        this.#compareUnevaluated(reader, writer, 'PROPERTIES'),
      ),
      ...compareMaximum(
        reader.maxProperties,
        writer.maxProperties,
        'MAX_PROPERTIES',
        'maxProperties',
      ),
      ...compareMinimum(
        reader.minProperties,
        writer.minProperties,
        'MIN_PROPERTIES',
        'minProperties',
      ),
    ];
  }

  #compareProperty(name: string, reader: ObjectSchema, writer: ObjectSchema): Differences {
    const readerSchema = reader.properties.get(name);
    const writerSchema = writer.properties.get(name);
    if (readerSchema !== undefined && writerSchema !== undefined) {
      return this.compare(readerSchema, writerSchema);
    }

    // Only the writer lists the property.
    if (writerSchema !== undefined) {
      if (hasOpenContentModel(reader)) return [];
      const additionalSchema = this.#findUnlistedPropertySchema(name, reader);
      if (additionalSchema !== undefined) {
        return this.#checkCoverage(
          additionalSchema,
          writerSchema,
          'PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL',
        );
      }

      return writerSchema.kind === 'none'
        ? []
        : [createDifference('PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL')];
    }

    // Only the reader lists the property. If the writer's content model is open, its records may
    // already have a value of any type under this name.
    if (readerSchema === undefined) return [];
    const isRequired = reader.required.has(name);
    if (hasOpenContentModel(writer)) {
      if (readerSchema.kind === 'any') return [];
      if (!isRequired) return [createDifference('OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL')];
      if (readerSchema.hasDefault) {
        return [createDifference('REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL')];
      }
      return [createDifference('REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL')];
    }

    const additionalSchema = this.#findUnlistedPropertySchema(name, writer);
    const coverageDifferences =
      additionalSchema === undefined
        ? []
        : this.#checkCoverage(
            readerSchema,
            additionalSchema,
            'PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL',
          );
    if (!isRequired || readerSchema.hasDefault) return coverageDifferences;

    return [
      ...coverageDifferences,
      createDifference('REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL'),
    ];
  }

  #checkCoverage(reader: JsonSchema, writer: JsonSchema, failureType: DifferenceType): Differences {
    const differences = this.compare(reader, writer);
    return differences.length === 0 ? [] : [...differences, createDifference(failureType)];
  }

  /**
   * The schema for a property that `properties` does not list: that of a matching pattern, or else
   * that of additional properties.
   */
  #findUnlistedPropertySchema(name: string, schema: ObjectSchema): JsonSchema | undefined {
    for (const [pattern, property] of schema.patternProperties) {
      this.#spendSteps(STEPS_PER_PATTERN);
      if (this.#patterns.matches(pattern, name)) return property;
    }
    return findAdditionalSchema(schema);
  }

  #compareDependencies(reader: ObjectSchema, writer: ObjectSchema): Differences {
    const differences: Difference[] = [];
    for (const [name, readerNames] of reader.dependentRequired) {
      const writerNames = writer.dependentRequired.get(name);
      const path = `dependencies/${name}`;
      if (writerNames === undefined) {
        differences.push(createDifference('DEPENDENCY_ARRAY_ADDED', path));
      } else if (!isSubset(readerNames, writerNames)) {
        const isExtended = isSubset(writerNames, readerNames);
        const type = isExtended ? 'DEPENDENCY_ARRAY_EXTENDED' : 'DEPENDENCY_ARRAY_CHANGED';
        differences.push(createDifference(type, path));
      }
    }

    for (const [name, readerSchema] of reader.dependentSchemas) {
      const writerSchema = writer.dependentSchemas.get(name);
      const schemaDifferences =
        writerSchema === undefined
          ? [createDifference('DEPENDENCY_SCHEMA_ADDED')]
          : this.compare(readerSchema, writerSchema);
      differences.push(...prefixPaths(`dependencies/${name}`, schemaDifferences));
    }

    return differences;
  }

  #compareArrays(reader: ArraySchema, writer: ArraySchema): Differences {
    const itemCount = Math.max(reader.items.length, writer.items.length);
    const indexes = Array.from({ length: itemCount }, (_, index) => index);

    return [
      ...prefixPaths('items', this.#compareOptional(reader.allItemsSchema, writer.allItemsSchema)),
      ...collectDifferences(indexes, (index) =>
        prefixPaths(`items/${index}`, this.#compareItem(index, reader, writer)),
      ),
      ...prefixPaths('additionalItems', this.#compareAdditional(reader, writer, 'ITEMS')),
      ...prefixPaths('unevaluatedItems', this.#compareUnevaluated(reader, writer, 'ITEMS')),
      ...compareMaximum(reader.maxItems, writer.maxItems, 'MAX_ITEMS', 'maxItems'),
      ...compareMinimum(reader.minItems, writer.minItems, 'MIN_ITEMS', 'minItems'),
      ...(reader.hasUniqueItems && !writer.hasUniqueItems
        ? [createDifference('UNIQUE_ITEMS_ADDED', 'uniqueItems')]
        : []),
      ...compareMaximum(reader.maxContains, writer.maxContains, 'MAX_CONTAINS', 'maxContains'),
      ...compareMinimum(reader.minContains, writer.minContains, 'MIN_CONTAINS', 'minContains'),
    ];
  }

  #compareItem(index: number, reader: ArraySchema, writer: ArraySchema): Differences {
    const readerSchema = reader.items[index];
    const writerSchema = writer.items[index];
    if (readerSchema !== undefined && writerSchema !== undefined) {
      return this.compare(readerSchema, writerSchema);
    }

    if (writerSchema !== undefined) {
      if (hasOpenContentModel(reader)) return [];
      const additionalSchema = findAdditionalSchema(reader);
      if (additionalSchema !== undefined) {
        return this.#checkCoverage(
          additionalSchema,
          writerSchema,
          'ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL',
        );
      }

      return writerSchema.kind === 'none'
        ? []
        : [createDifference('ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL')];
    }

    if (readerSchema === undefined) return [];
    if (hasOpenContentModel(writer)) {
      return readerSchema.kind === 'any'
        ? []
        : [createDifference('ITEM_ADDED_TO_OPEN_CONTENT_MODEL')];
    }

    const additionalSchema = findAdditionalSchema(writer);
    return additionalSchema === undefined
      ? []
      : this.#checkCoverage(
          readerSchema,
          additionalSchema,
          'ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL',
        );
  }

  #compareOptional(reader: JsonSchema | undefined, writer: JsonSchema | undefined): Differences {
    if (reader === undefined) return [];
    return writer === undefined ? [createDifference('SCHEMA_ADDED')] : this.compare(reader, writer);
  }

  #compareAdditional(
    reader: ContentModel,
    writer: ContentModel,
    memberKind: 'ITEMS' | 'PROPERTIES',
  ): Differences {
    if (reader.additional === false) {
      return writer.additional === false
        ? []
        : [createDifference(`ADDITIONAL_${memberKind}_REMOVED`)];
    }

    if (reader.additional === true || writer.additional === false) return [];
    return writer.additional === true
      ? [createDifference(`ADDITIONAL_${memberKind}_NARROWED`)]
      : this.compare(reader.additional, writer.additional);
  }

  #compareUnevaluated(
    reader: ContentModel,
    writer: ContentModel,
    memberKind: 'ITEMS' | 'PROPERTIES',
  ): Differences {
    const readerSchema = reader.unevaluated;
    const writerSchema = writer.unevaluated;
    if (readerSchema === undefined || writerSchema?.kind === 'none') return [];
    if (readerSchema.kind === 'none') {
      return [createDifference(`UNEVALUATED_${memberKind}_REMOVED`)];
    }

    if (writerSchema === undefined) return [createDifference(`UNEVALUATED_${memberKind}_NARROWED`)];
    if (readerSchema.kind === 'any') return [];
    return writerSchema.kind === 'any'
      ? [createDifference(`UNEVALUATED_${memberKind}_NARROWED`)]
      : this.compare(readerSchema, writerSchema);
  }
}

/**
 * Returns the target of a `$ref`, or any other schema unchanged. Like Confluent's registry, it
 * follows only one `$ref`, even if the target is a reference again.
 */
const dereference = (schema: JsonSchema): JsonSchema =>
  schema.kind === 'reference' ? schema.getTarget() : schema;

const prefixPaths = (prefix: string, differences: Differences): Differences =>
  differences.map(({ type, path }) => ({ type, path: path === '' ? prefix : `${prefix}/${path}` }));

function collectDifferences<T>(
  items: readonly T[],
  compare: (item: T) => Differences,
): Differences {
  const differences: Difference[] = [];
  for (const item of items) {
    differences.push(...compare(item));
    if (differences.length >= MAX_DIFFERENCES) break;
  }
  return differences;
}

const toSchemaKey = ({ kind, getKey }: JsonSchema): string => `${kind} ${getKey()}`;

const dedupeSchemas = (schemas: readonly JsonSchema[]): readonly JsonSchema[] => [
  ...new Map(schemas.map((schema) => [toSchemaKey(schema), schema])).values(),
];

const isSubset = (subset: ReadonlySet<string>, superset: ReadonlySet<string>): boolean =>
  [...subset].every((value) => superset.has(value));

const hasOpenContentModel = (schema: ArraySchema | ObjectSchema): boolean =>
  schema.additional === true &&
  (schema.kind === 'array' || schema.patternProperties.size === 0) &&
  (schema.unevaluated === undefined || schema.unevaluated.kind === 'any');

function findAdditionalSchema({ additional, unevaluated }: ContentModel): JsonSchema | undefined {
  if (typeof additional !== 'boolean') return additional;
  if (!additional || unevaluated?.kind === 'none' || unevaluated?.kind === 'any') return undefined;
  return unevaluated;
}

/**
 * Matches property names against patterns with RE2, which takes linear time. Patterns that RE2 does
 * not support, or that are very large, match nothing.
 */
class PatternCache {
  readonly #compiledByPattern = new Map<string, Re2Pattern | undefined>();

  matches(pattern: string, name: string): boolean {
    if (!this.#compiledByPattern.has(pattern)) {
      // A pattern of JSON Schema may match anywhere in the name.
      const compiledPattern = isExpensiveRe2Pattern(pattern)
        ? undefined
        : compileRe2Pattern(`(?s:.*)(?:${pattern})(?s:.*)`);
      this.#compiledByPattern.set(pattern, compiledPattern);
    }
    return this.#compiledByPattern.get(pattern)?.matches(name) ?? false;
  }
}
