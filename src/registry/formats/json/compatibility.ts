/**
 * Whether each value that is valid for one schema is valid for another, by the rules of Confluent's registry. These rules compare
 * keywords, so they also refuse some changes that make no value invalid.
 */
import { getOrAdd } from '../../../basics/map-entries.ts';
import { isLargePattern, type Re2Pattern, compileRe2Pattern } from '../../../wire/re2-pattern.ts';
import { type ComparedAs, LongComparison } from '../format.ts';
import { mapOrder, setOrder } from '../set-order.ts';
import { type Difference, difference, type DifferenceType, PERMITTED_IF_LENIENT } from './differences.ts';
import { compareMaximum, compareMinimum, compareNumbers, compareStrings } from './limits.ts';
import { largestMatching } from './matching.ts';
import type { ArraySchema, CombinedSchema, ContentModel, JsonSchema, ObjectSchema } from './model.ts';

type Differences = readonly Difference[];
type Pairs = Map<JsonSchema, Map<JsonSchema, Differences>>;

interface Budget {
  steps: number;
  readonly isBrief: boolean;
}

export function differences(reader: JsonSchema, writer: JsonSchema, policy: ComparedAs['policy'], isBrief = false): Differences {
  const permitted = policy === 'LENIENT' ? PERMITTED_IF_LENIENT : new Set<DifferenceType>();
  const budget = { steps: isBrief ? BRIEF_STEPS : MAX_STEPS, isBrief };
  let incompatible: Pairs = new Map();
  // In a recursive schema, a pair is assumed to be compatible while it is compared. If that was wrong, other results may be wrong
  // too, and all pairs are compared again, with the incompatible pairs found so far.
  for (;;) {
    const comparison = new Comparison(permitted, incompatible, budget);
    const found = comparison.compare(reader, writer);
    const next = comparison.incompatible();
    if (!comparison.isAssumed || size(next) === size(incompatible)) return found;
    incompatible = next;
  }
}

/** Without this limit, comparing schemas with exponentially many combinations could take hours. */
const MAX_STEPS = 2_000_000;
const BRIEF_STEPS = 5000;
const STEPS_FOR_PAIR = 10;
const STEPS_FOR_PATTERN = 20;
const MAX_NESTED_PAIRS = 500;

/** The same difference may appear once for each path to it. Their number can grow exponentially. */
const MAX_DIFFERENCES = 1000;

const size = (pairs: Pairs): number => [...pairs.values()].reduce((sum, { size: others }) => sum + others, 0);

class Comparison {
  readonly #permitted: ReadonlySet<DifferenceType>;
  readonly #incompatible: Pairs;
  readonly #budget: Budget;
  readonly #compared: Pairs = new Map();
  readonly #current = new Map<JsonSchema, Set<JsonSchema>>();
  readonly #patterns = new Patterns();
  #depth = 0;
  isAssumed = false;

  constructor(permitted: ReadonlySet<DifferenceType>, incompatible: Pairs, budget: Budget) {
    this.#permitted = permitted;
    this.#incompatible = incompatible;
    this.#budget = budget;
  }

  incompatible(): Pairs {
    const found: Pairs = new Map();
    for (const [reader, results] of this.#compared) {
      const differing = [...results].filter(([, result]) => result.length > 0);
      if (differing.length > 0) found.set(reader, new Map(differing));
    }
    return found;
  }

  compare(readerOrReference: JsonSchema, writerOrReference: JsonSchema): Differences {
    const [reader, writer] = [referred(readerOrReference), referred(writerOrReference)];
    const known = this.#compared.get(reader)?.get(writer);
    if (known !== undefined) return known;
    const current = getOrAdd(this.#current, reader, () => new Set());
    if (current.has(writer)) {
      const differing = this.#incompatible.get(reader)?.get(writer);
      this.isAssumed ||= differing === undefined;
      return differing ?? [];
    }
    this.#spend(STEPS_FOR_PAIR);
    current.add(writer);
    this.#depth++;
    const found = this.#differences(reader, writer).filter(({ type }) => !this.#permitted.has(type));
    this.#depth--;
    current.delete(writer);
    getOrAdd(this.#compared, reader, () => new Map()).set(writer, found.slice(0, MAX_DIFFERENCES));
    return found.slice(0, MAX_DIFFERENCES);
  }

  #spend(steps: number): void {
    this.#budget.steps -= steps;
    if (this.#budget.steps < 0 && this.#budget.isBrief) throw new LongComparison();
    if (this.#budget.steps < 0 || this.#depth > MAX_NESTED_PAIRS) throw new Error('the schemas are too complex to be compared');
  }

  #accepts(reader: JsonSchema, writer: JsonSchema): boolean {
    return this.compare(reader, writer).length === 0;
  }

  #differences(reader: JsonSchema, writer: JsonSchema): Differences {
    if (reader.kind === 'combined' && writer.kind !== 'combined') {
      const isEnough = reader.schemas.length === 1 || reader.criterion !== 'allOf';
      if (isEnough && reader.schemas.some((schema) => this.#accepts(schema, writer))) return [];
    }
    if (writer.kind === 'combined' && reader.kind !== 'combined') {
      const isEnough = writer.schemas.length === 1 || writer.criterion === 'allOf';
      if (isEnough && writer.schemas.some((schema) => this.#accepts(reader, schema))) return [];
    }
    if (reader.kind === 'string' && writer.kind === 'string') return compareStrings(reader, writer);
    if (reader.kind === 'number' && writer.kind === 'number') return compareNumbers(reader, writer);
    if (reader.kind === 'object' && writer.kind === 'object') return this.#compareObjects(reader, writer);
    if (reader.kind === 'array' && writer.kind === 'array') return this.#compareArrays(reader, writer);
    if (reader.kind === 'combined' && writer.kind === 'combined') return this.#compareCombined(reader, writer);
    if (reader.kind === 'not' && writer.kind === 'not') {
      return this.#accepts(writer.schema, reader.schema) ? [] : [difference('NOT_TYPE_EXTENDED', 'not')];
    }
    if ((reader.kind === 'enum' && writer.kind === 'enum') || (reader.kind === 'const' && writer.kind === 'const')) {
      if (isSubset(writer.values, reader.values)) return [];
      const isNarrowed = reader.kind === 'enum' && isSubset(reader.values, writer.values);
      return [difference(isNarrowed ? 'ENUM_ARRAY_NARROWED' : 'ENUM_ARRAY_CHANGED', reader.kind)];
    }
    if (reader.kind === writer.kind || reader.kind === 'any' || writer.kind === 'none') return [];
    // Decimals of Kafka Connect may be written as strings or numbers.
    if (reader.connectType === 'bytes' && writer.connectType === 'bytes') return [];
    return [difference('TYPE_CHANGED')];
  }

  #compareCombined(reader: CombinedSchema, writer: CombinedSchema): Differences {
    const isSingle = [reader.schemas.length === 1, writer.schemas.length === 1] as const;
    const isExtended =
      reader.criterion === 'anyOf' ||
      (isSingle[0] && (isSingle[1] || writer.criterion === 'allOf')) ||
      (isSingle[1] && reader.criterion === 'oneOf');
    if (reader.criterion !== writer.criterion && !isExtended) return [difference('COMBINED_TYPE_CHANGED')];
    const [read, written] = [distinct(reader.schemas), distinct(writer.schemas)];
    const found: Difference[] = [];
    if (written.length < read.length && reader.criterion === 'allOf') found.push(difference('PRODUCT_TYPE_EXTENDED'));
    if (written.length > read.length && writer.criterion !== 'allOf') found.push(difference('SUM_TYPE_NARROWED'));
    const [fewer, more] = read.length <= written.length ? [read, written] : [written, read];
    const fits = (one: JsonSchema, other: JsonSchema): boolean => {
      this.#spend(1);
      return fewer === read ? this.#accepts(one, other) : this.#accepts(other, one);
    };
    if (largestMatching(fewer, more, { keyOf, fits }) < fewer.length) found.push(difference('COMBINED_TYPE_SUBSCHEMAS_CHANGED'));
    return found;
  }

  #compareObjects(reader: ObjectSchema, writer: ObjectSchema): Differences {
    const written = [...writer.properties.keys()];
    const required = mapOrder(written).filter((name) => {
      const property = reader.properties.get(name);
      return property !== undefined && !property.hasDefault && reader.required.has(name) && !writer.required.has(name);
    });
    return [
      ...required.map((name) => difference('REQUIRED_ATTRIBUTE_ADDED', `required/${name}`)),
      ...limited(setOrder(written, [...reader.properties.keys()]), (name) =>
        within(`properties/${name}`, this.#compareProperty(name, reader, writer)),
      ),
      ...this.#compareDependencies(reader, writer),
      ...within('additionalProperties', this.#compareAdditional(reader, writer, 'PROPERTIES')),
      ...within('unevaluatedProperties', this.#compareUnevaluated(reader, writer, 'PROPERTIES')),
      ...compareMaximum(reader.maxProperties, writer.maxProperties, 'MAX_PROPERTIES', 'maxProperties'),
      ...compareMinimum(reader.minProperties, writer.minProperties, 'MIN_PROPERTIES', 'minProperties'),
    ];
  }

  #compareProperty(name: string, reader: ObjectSchema, writer: ObjectSchema): Differences {
    const [read, written] = [reader.properties.get(name), writer.properties.get(name)];
    if (read !== undefined && written !== undefined) return this.compare(read, written);
    if (written !== undefined) {
      if (isOpen(reader)) return [];
      const others = this.#schemaOfOthers(name, reader);
      if (others !== undefined)
        return this.#covered(others, written, 'PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL');
      return written.kind === 'none' ? [] : [difference('PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL')];
    }
    if (read === undefined) return [];
    const isRequired = reader.required.has(name);
    if (isOpen(writer)) {
      if (read.kind === 'any') return [];
      if (!isRequired) return [difference('OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL')];
      if (read.hasDefault) return [difference('REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL')];
      return [difference('REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL')];
    }
    const others = this.#schemaOfOthers(name, writer);
    const uncovered =
      others === undefined ? [] : this.#covered(read, others, 'PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL');
    const isMissing = isRequired && !read.hasDefault;
    return isMissing ? [...uncovered, difference('REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL')] : uncovered;
  }

  #covered(reader: JsonSchema, writer: JsonSchema, otherwise: DifferenceType): Differences {
    const found = this.compare(reader, writer);
    return found.length === 0 ? [] : [...found, difference(otherwise)];
  }

  /** The schema of properties that are not listed, if the object allows only some. */
  #schemaOfOthers(name: string, schema: ObjectSchema): JsonSchema | undefined {
    for (const [pattern, property] of schema.patternProperties) {
      this.#spend(STEPS_FOR_PATTERN);
      if (this.#patterns.matches(pattern, name)) return property;
    }
    return schemaOfOthers(schema);
  }

  #compareDependencies(reader: ObjectSchema, writer: ObjectSchema): Differences {
    const found: Difference[] = [];
    for (const [name, read] of reader.requiredWith) {
      const written = writer.requiredWith.get(name);
      const path = `dependencies/${name}`;
      if (written === undefined) found.push(difference('DEPENDENCY_ARRAY_ADDED', path));
      else if (!isSubset(read, written)) {
        found.push(difference(isSubset(written, read) ? 'DEPENDENCY_ARRAY_EXTENDED' : 'DEPENDENCY_ARRAY_CHANGED', path));
      }
    }
    for (const [name, read] of reader.schemaWith) {
      const written = writer.schemaWith.get(name);
      const differing = written === undefined ? [difference('DEPENDENCY_SCHEMA_ADDED')] : this.compare(read, written);
      found.push(...within(`dependencies/${name}`, differing));
    }
    return found;
  }

  #compareArrays(reader: ArraySchema, writer: ArraySchema): Differences {
    const positions = Array.from({ length: Math.max(reader.items.length, writer.items.length) }, (_, index) => index);
    return [
      ...within('items', this.#compareOptional(reader.all, writer.all)),
      ...limited(positions, (index) => within(`items/${index}`, this.#compareItem(index, reader, writer))),
      ...within('additionalItems', this.#compareAdditional(reader, writer, 'ITEMS')),
      ...within('unevaluatedItems', this.#compareUnevaluated(reader, writer, 'ITEMS')),
      ...compareMaximum(reader.maxItems, writer.maxItems, 'MAX_ITEMS', 'maxItems'),
      ...compareMinimum(reader.minItems, writer.minItems, 'MIN_ITEMS', 'minItems'),
      ...(reader.isUnique && !writer.isUnique ? [difference('UNIQUE_ITEMS_ADDED', 'uniqueItems')] : []),
      ...compareMaximum(reader.maxContains, writer.maxContains, 'MAX_CONTAINS', 'maxContains'),
      ...compareMinimum(reader.minContains, writer.minContains, 'MIN_CONTAINS', 'minContains'),
    ];
  }

  #compareItem(index: number, reader: ArraySchema, writer: ArraySchema): Differences {
    const [read, written] = [reader.items[index], writer.items[index]];
    if (read !== undefined && written !== undefined) return this.compare(read, written);
    if (written !== undefined) {
      if (isOpen(reader)) return [];
      const others = schemaOfOthers(reader);
      if (others !== undefined) return this.#covered(others, written, 'ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL');
      return written.kind === 'none' ? [] : [difference('ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL')];
    }
    if (read === undefined) return [];
    if (isOpen(writer)) return read.kind === 'any' ? [] : [difference('ITEM_ADDED_TO_OPEN_CONTENT_MODEL')];
    const others = schemaOfOthers(writer);
    return others === undefined ? [] : this.#covered(read, others, 'ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL');
  }

  #compareOptional(reader: JsonSchema | undefined, writer: JsonSchema | undefined): Differences {
    if (reader === undefined) return [];
    return writer === undefined ? [difference('SCHEMA_ADDED')] : this.compare(reader, writer);
  }

  #compareAdditional(reader: ContentModel, writer: ContentModel, of: 'ITEMS' | 'PROPERTIES'): Differences {
    if (reader.additional === false) return writer.additional === false ? [] : [difference(`ADDITIONAL_${of}_REMOVED`)];
    if (reader.additional === true || writer.additional === false) return [];
    return writer.additional === true
      ? [difference(`ADDITIONAL_${of}_NARROWED`)]
      : this.compare(reader.additional, writer.additional);
  }

  #compareUnevaluated(reader: ContentModel, writer: ContentModel, of: 'ITEMS' | 'PROPERTIES'): Differences {
    const [read, written] = [reader.unevaluated, writer.unevaluated];
    if (read === undefined || written?.kind === 'none') return [];
    if (read.kind === 'none') return [difference(`UNEVALUATED_${of}_REMOVED`)];
    if (written === undefined) return [difference(`UNEVALUATED_${of}_NARROWED`)];
    if (read.kind === 'any') return [];
    return written.kind === 'any' ? [difference(`UNEVALUATED_${of}_NARROWED`)] : this.compare(read, written);
  }
}

/** If the target is a reference again, Confluent's registry does not follow it. */
const referred = (schema: JsonSchema): JsonSchema => (schema.kind === 'reference' ? schema.target() : schema);

const within = (prefix: string, found: Differences): Differences =>
  found.map(({ type, path }) => ({ type, path: path === '' ? prefix : `${prefix}/${path}` }));

function limited<T>(items: readonly T[], compare: (item: T) => Differences): Differences {
  const found: Difference[] = [];
  for (const item of items) {
    found.push(...compare(item));
    if (found.length >= MAX_DIFFERENCES) break;
  }
  return found;
}

const keyOf = ({ kind, key }: JsonSchema): string => `${kind} ${key()}`;

const distinct = (schemas: readonly JsonSchema[]): readonly JsonSchema[] => [
  ...new Map(schemas.map((schema) => [keyOf(schema), schema])).values(),
];

const isSubset = (part: ReadonlySet<string>, whole: ReadonlySet<string>): boolean => [...part].every((value) => whole.has(value));

const isOpen = (schema: ArraySchema | ObjectSchema): boolean =>
  schema.additional === true &&
  (schema.kind === 'array' || schema.patternProperties.size === 0) &&
  (schema.unevaluated === undefined || schema.unevaluated.kind === 'any');

function schemaOfOthers({ additional, unevaluated }: ContentModel): JsonSchema | undefined {
  if (typeof additional !== 'boolean') return additional;
  return additional && unevaluated?.kind !== 'none' && unevaluated?.kind !== 'any' ? unevaluated : undefined;
}

/** Patterns that RE2 does not support, or that are very large, match nothing. RE2 takes linear time. */
class Patterns {
  readonly #compiled = new Map<string, Re2Pattern | undefined>();

  matches(pattern: string, name: string): boolean {
    if (!this.#compiled.has(pattern)) {
      this.#compiled.set(pattern, isLargePattern(pattern) ? undefined : compileRe2Pattern(`(?s:.*)(?:${pattern})(?s:.*)`));
    }
    return this.#compiled.get(pattern)?.matches(name) ?? false;
  }
}
