/**
 * Whether a reader with one schema can read data written with another, by the rules of Avro for
 * Java.
 */
import { appendToMultiMap } from '../../../basics/map-entries.ts';
import { ComparisonWorkLimitExceeded } from '../format.ts';
import { printSchema } from './print.ts';
import {
  type AvroType,
  type EnumType,
  toFullName,
  isNamedAvroType,
  type AvroName,
  type NamedType,
  type RecordType,
  type UnionType,
} from './types.ts';

type DifferenceType =
  | 'FIXED_SIZE_MISMATCH'
  | 'MISSING_ENUM_SYMBOLS'
  | 'MISSING_UNION_BRANCH'
  | 'NAME_MISMATCH'
  | 'READER_FIELD_MISSING_DEFAULT_VALUE'
  | 'TYPE_MISMATCH';

export interface AvroDifference {
  readonly type: DifferenceType;
  /** The place in the reader's schema, as a JSON pointer. */
  readonly path: string;
  readonly detail: string;
}

export function findAvroDifferences(
  reader: AvroType,
  writer: AvroType,
  hasWorkLimit = false,
): readonly AvroDifference[] {
  return new Comparison(hasWorkLimit).compare(reader, writer, undefined);
}

/** The path to a type in the schema, as a linked list. The location of the root is undefined. */
interface SchemaLocation {
  readonly parent: SchemaLocation | undefined;
  readonly name: string;
}

/** Without this limit, comparing schemas with exponentially many combinations could take hours. */
const MAX_PAIRS = 1_000_000;
const MAX_PAIRS_WITH_WORK_LIMIT = 2000;
const MAX_NESTED_PAIRS = 500;

/**
 * Limits the list of differences. The same difference may appear once for each path to it, and the
 * number of paths can grow exponentially.
 */
const MAX_DIFFERENCES = 1000;

/**
 * In a reader's union with more branches than this, a writer's record, enum or fixed type is
 * compared only with the branches whose name or alias matches.
 */
const LARGE_UNION_THRESHOLD = 100;

class Comparison {
  readonly #resultsByReader = new Map<AvroType, Map<AvroType, readonly AvroDifference[]>>();
  readonly #branchIndexByUnion = new Map<UnionType, ReadonlyMap<string, readonly AvroType[]>>();
  #pairCount = 0;
  #depth = 0;
  readonly #hasWorkLimit: boolean;

  constructor(hasWorkLimit: boolean) {
    this.#hasWorkLimit = hasWorkLimit;
  }

  compare(
    reader: AvroType,
    writer: AvroType,
    location: SchemaLocation | undefined,
  ): readonly AvroDifference[] {
    const resultsByWriter =
      this.#resultsByReader.get(reader) ?? new Map<AvroType, readonly AvroDifference[]>();
    const cachedDifferences = resultsByWriter.get(writer);
    if (cachedDifferences !== undefined) return cachedDifferences;

    if (this.#hasWorkLimit && this.#pairCount > MAX_PAIRS_WITH_WORK_LIMIT) {
      // Tells the caller that this comparison takes more than a few milliseconds.
      throw new ComparisonWorkLimitExceeded();
    }
    this.#pairCount++;
    if (this.#pairCount > MAX_PAIRS || this.#depth > MAX_NESTED_PAIRS) {
      throw new Error('the schemas are too complex to be compared');
    }

    this.#resultsByReader.set(reader, resultsByWriter);
    // Marks the pair as compatible while it is being compared, so that a recursive schema does not
    // recurse forever. A real difference is still found by this outer comparison.
    resultsByWriter.set(writer, []);

    this.#depth++;
    const differences = this.#findDifferences(reader, writer, location).slice(0, MAX_DIFFERENCES);
    this.#depth--;

    resultsByWriter.set(writer, differences);
    return differences;
  }

  #findDifferences(
    reader: AvroType,
    writer: AvroType,
    location: SchemaLocation | undefined,
  ): readonly AvroDifference[] {
    if (reader.kind === 'union' && writer.kind === 'union') {
      return writer.branches.flatMap((branch, index) =>
        this.#canRead(reader, branch)
          ? []
          : [createMissingBranchDifference(branch, toChildLocation(location, String(index)))],
      );
    }
    if (writer.kind === 'union') {
      return this.#collectDifferences(writer.branches, (branch, index) =>
        this.compare(reader, branch, toChildLocation(location, String(index))),
      );
    }
    if (reader.kind === 'union') {
      const candidates = this.#findCandidateBranches(reader, writer);
      const isReadable = candidates.some((branch) => this.#canRead(branch, writer));
      return isReadable ? [] : [createMissingBranchDifference(writer, location)];
    }

    if (reader.kind === 'array' && writer.kind === 'array') {
      return this.compare(reader.items, writer.items, toChildLocation(location, 'items'));
    }
    if (reader.kind === 'map' && writer.kind === 'map') {
      return this.compare(reader.values, writer.values, toChildLocation(location, 'values'));
    }

    if (reader.kind === 'record' && writer.kind === 'record') {
      return [
        ...findNameMismatch(reader, writer, location),
        ...this.#compareFields(reader, writer, toChildLocation(location, 'fields')),
      ];
    }
    if (reader.kind === 'enum' && writer.kind === 'enum') {
      return [
        ...findNameMismatch(reader, writer, location),
        ...findMissingSymbols(reader, writer, toChildLocation(location, 'symbols')),
      ];
    }

    if (reader.kind === 'fixed' && writer.kind === 'fixed') {
      const detail = `expected: ${writer.size}, found: ${reader.size}`;
      const sizeDifferences =
        reader.size === writer.size
          ? []
          : [createDifference('FIXED_SIZE_MISMATCH', toChildLocation(location, 'size'), detail)];
      return [...findNameMismatch(reader, writer, location), ...sizeDifferences];
    }

    if (reader.kind === writer.kind || PROMOTIONS[reader.kind]?.includes(writer.kind)) return [];
    const detail = `reader type: ${formatKind(reader)} not compatible with writer type: ${formatKind(writer)}`;
    return [createDifference('TYPE_MISMATCH', location, detail)];
  }

  #findCandidateBranches(reader: UnionType, writer: AvroType): readonly AvroType[] {
    if (reader.branches.length <= LARGE_UNION_THRESHOLD) return reader.branches;

    const branchesByName = this.#branchIndexByUnion.getOrInsertComputed(reader, () =>
      indexBranchesByName(reader),
    );
    if (!isNamedAvroType(writer)) {
      return reader.branches.filter((branch) => !isNamedAvroType(branch));
    }

    return [
      ...(branchesByName.get(writer.name.simpleName) ?? []),
      ...(branchesByName.get(toAliasKey(writer.name)) ?? []),
    ];
  }

  /**
   * Whether `reader` can read `writer`. It is used for the branches of unions, whose inner
   * differences are not reported, so it passes no location.
   */
  #canRead(reader: AvroType, writer: AvroType): boolean {
    return this.compare(reader, writer, undefined).length === 0;
  }

  #compareFields(
    reader: RecordType,
    writer: RecordType,
    location: SchemaLocation,
  ): readonly AvroDifference[] {
    const writerFieldsByName = new Map(writer.fields.map((field) => [field.name, field]));

    return this.#collectDifferences(reader.fields, (field, index) => {
      const fieldLocation = toChildLocation(location, String(index));
      const writerFields = [field.name, ...field.aliases].flatMap(
        (name) => writerFieldsByName.get(name) ?? [],
      );
      if (writerFields.length > 1) {
        const name = `${field.name} type:${formatKind(field.type)} pos:${index}`;
        throw new Error(
          `Reader record field ${name} matches multiple fields in writer record schema ${printSchema(writer)}`,
        );
      }

      const [writerField] = writerFields;
      if (writerField !== undefined) {
        return this.compare(field.type, writerField.type, toChildLocation(fieldLocation, 'type'));
      }

      if (field.default !== undefined) return [];
      // Copies a quirk of Avro for Java: it compares the enum with the writer's whole record here,
      // which always gives a type mismatch.
      if (field.type.kind === 'enum' && field.type.default !== undefined) {
        return this.compare(field.type, writer, toChildLocation(fieldLocation, 'type'));
      }
      return [createDifference('READER_FIELD_MISSING_DEFAULT_VALUE', fieldLocation, field.name)];
    });
  }

  #collectDifferences<T>(
    items: readonly T[],
    compare: (item: T, index: number) => readonly AvroDifference[],
  ): readonly AvroDifference[] {
    const differences: AvroDifference[] = [];
    for (const [index, item] of items.entries()) {
      differences.push(...compare(item, index));
      if (differences.length >= MAX_DIFFERENCES) break;
    }
    return differences;
  }
}

/** For each type of a reader, the other types of a writer that it can read. */
const PROMOTIONS: Readonly<Partial<Record<AvroType['kind'], readonly AvroType['kind'][]>>> = {
  long: ['int'],
  float: ['int', 'long'],
  double: ['int', 'long', 'float'],
  bytes: ['string'],
  string: ['bytes'],
};

/** Compares the names without namespaces, because Avro lets a type move to another namespace. */
const namesMatch = (reader: NamedType, writer: NamedType): boolean =>
  reader.name.simpleName === writer.name.simpleName ||
  reader.aliases.some((alias) => toFullName(alias) === toFullName(writer.name));

const toAliasKey = (alias: AvroName): string => `alias ${toFullName(alias)}`;

function indexBranchesByName(union: UnionType): ReadonlyMap<string, readonly AvroType[]> {
  const branchesByName = new Map<string, AvroType[]>();
  for (const branch of union.branches.filter(isNamedAvroType)) {
    for (const key of [branch.name.simpleName, ...branch.aliases.map(toAliasKey)]) {
      appendToMultiMap(branchesByName, key, branch);
    }
  }
  return branchesByName;
}

function findNameMismatch(
  reader: NamedType,
  writer: NamedType,
  location: SchemaLocation | undefined,
): readonly AvroDifference[] {
  if (namesMatch(reader, writer)) return [];

  const nameLocation = toChildLocation(location, 'name');
  return [createDifference('NAME_MISMATCH', nameLocation, `expected: ${toFullName(writer.name)}`)];
}

function findMissingSymbols(
  reader: EnumType,
  writer: EnumType,
  location: SchemaLocation,
): readonly AvroDifference[] {
  // If the reader's enum has a default, no symbol is missing: unknown symbols are read as the
  // default.
  if (reader.default !== undefined) return [];

  const readerSymbols = new Set(reader.symbols);
  const missingSymbols = writer.symbols.filter((symbol) => !readerSymbols.has(symbol));
  if (missingSymbols.length === 0) return [];

  const symbolList = missingSymbols.toSorted().join(', ');
  return [createDifference('MISSING_ENUM_SYMBOLS', location, `[${symbolList}]`)];
}

const createMissingBranchDifference = (
  writer: AvroType,
  location: SchemaLocation | undefined,
): AvroDifference =>
  createDifference(
    'MISSING_UNION_BRANCH',
    location,
    `reader union lacking writer type: ${formatKind(writer)}`,
  );

const formatKind = ({ kind }: AvroType): string => kind.toUpperCase();

const toChildLocation = (parent: SchemaLocation | undefined, name: string): SchemaLocation => ({
  parent,
  name,
});

function createDifference(
  type: DifferenceType,
  location: SchemaLocation | undefined,
  detail: string,
): AvroDifference {
  const names: string[] = [];
  for (let current = location; current !== undefined; current = current.parent) {
    names.unshift(current.name);
  }
  return { type, path: `/${names.join('/')}`, detail };
}
