/** Whether a reader with one schema can read data written with another, by the rules of Avro for Java. */
import { appendToMultiMap, getOrAdd } from '../../../basics/map-entries.ts';
import { LongComparison } from '../format.ts';
import { printSchema } from './print.ts';
import {
  type AvroType,
  type EnumType,
  fullName,
  isNamed,
  type Name,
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

export interface Difference {
  readonly type: DifferenceType;
  /** The place in the reader's schema, as a JSON pointer. */
  readonly path: string;
  readonly detail: string;
}

export function differences(reader: AvroType, writer: AvroType, isBrief = false): readonly Difference[] {
  return new Comparison(isBrief).compare(reader, writer, undefined);
}

/** Where a type is in the schema. The root has no place. */
interface Place {
  readonly parent: Place | undefined;
  readonly name: string;
}

/** Without this limit, comparing schemas with exponentially many combinations could take hours. */
const MAX_PAIRS = 1_000_000;
const BRIEF_PAIRS = 2000;
const MAX_NESTED_PAIRS = 500;

/** The same difference may appear once for each path to it. Their number can grow exponentially. */
const MAX_DIFFERENCES = 1000;

/** Above this number of branches, records, enums and fixed types are compared only if their names match. */
const MANY_BRANCHES = 100;

class Comparison {
  readonly #compared = new Map<AvroType, Map<AvroType, readonly Difference[]>>();
  readonly #branches = new Map<UnionType, ReadonlyMap<string, readonly AvroType[]>>();
  #pairs = 0;
  #depth = 0;
  readonly #isBrief: boolean;

  constructor(isBrief: boolean) {
    this.#isBrief = isBrief;
  }

  compare(reader: AvroType, writer: AvroType, place: Place | undefined): readonly Difference[] {
    const results = this.#compared.get(reader) ?? new Map<AvroType, readonly Difference[]>();
    const known = results.get(writer);
    if (known !== undefined) return known;
    if (this.#isBrief && this.#pairs > BRIEF_PAIRS) throw new LongComparison();
    if (++this.#pairs > MAX_PAIRS || this.#depth > MAX_NESTED_PAIRS)
      throw new Error('the schemas are too complex to be compared');
    this.#compared.set(reader, results);
    // In a recursive schema, a pair is compatible unless a difference is found elsewhere.
    results.set(writer, []);
    this.#depth++;
    const found = this.#differences(reader, writer, place).slice(0, MAX_DIFFERENCES);
    this.#depth--;
    results.set(writer, found);
    return found;
  }

  #differences(reader: AvroType, writer: AvroType, place: Place | undefined): readonly Difference[] {
    if (reader.kind === 'union' && writer.kind === 'union') {
      return writer.branches.flatMap((branch, index) =>
        this.#canRead(reader, branch) ? [] : [missingBranch(branch, at(place, String(index)))],
      );
    }
    if (writer.kind === 'union') {
      return this.#collect(writer.branches, (branch, index) => this.compare(reader, branch, at(place, String(index))));
    }
    if (reader.kind === 'union') {
      return this.#candidates(reader, writer).some((branch) => this.#canRead(branch, writer))
        ? []
        : [missingBranch(writer, place)];
    }
    if (reader.kind === 'array' && writer.kind === 'array') return this.compare(reader.items, writer.items, at(place, 'items'));
    if (reader.kind === 'map' && writer.kind === 'map') return this.compare(reader.values, writer.values, at(place, 'values'));
    if (reader.kind === 'record' && writer.kind === 'record') {
      return [...nameMismatch(reader, writer, place), ...this.#fields(reader, writer, at(place, 'fields'))];
    }
    if (reader.kind === 'enum' && writer.kind === 'enum') {
      return [...nameMismatch(reader, writer, place), ...missingSymbols(reader, writer, at(place, 'symbols'))];
    }
    if (reader.kind === 'fixed' && writer.kind === 'fixed') {
      const detail = `expected: ${writer.size}, found: ${reader.size}`;
      const sizes = reader.size === writer.size ? [] : [difference('FIXED_SIZE_MISMATCH', at(place, 'size'), detail)];
      return [...nameMismatch(reader, writer, place), ...sizes];
    }
    if (reader.kind === writer.kind || PROMOTIONS[reader.kind]?.includes(writer.kind)) return [];
    const detail = `reader type: ${shown(reader)} not compatible with writer type: ${shown(writer)}`;
    return [difference('TYPE_MISMATCH', place, detail)];
  }

  #candidates(reader: UnionType, writer: AvroType): readonly AvroType[] {
    if (reader.branches.length <= MANY_BRANCHES) return reader.branches;
    const byName = getOrAdd(this.#branches, reader, () => branchesByName(reader));
    if (!isNamed(writer)) return reader.branches.filter((branch) => !isNamed(branch));
    return [...(byName.get(writer.name.simple) ?? []), ...(byName.get(aliasKey(writer.name)) ?? [])];
  }

  /** Differences within a branch have no place in the whole schema. */
  #canRead(reader: AvroType, writer: AvroType): boolean {
    return this.compare(reader, writer, undefined).length === 0;
  }

  #fields(reader: RecordType, writer: RecordType, place: Place): readonly Difference[] {
    const written = new Map(writer.fields.map((field) => [field.name, field]));
    return this.#collect(reader.fields, (field, index) => {
      const fieldPlace = at(place, String(index));
      const sources = [field.name, ...field.aliases].flatMap((name) => written.get(name) ?? []);
      if (sources.length > 1) {
        const name = `${field.name} type:${shown(field.type)} pos:${index}`;
        throw new Error(`Reader record field ${name} matches multiple fields in writer record schema ${printSchema(writer)}`);
      }
      const [source] = sources;
      if (source !== undefined) return this.compare(field.type, source.type, at(fieldPlace, 'type'));
      if (field.default !== undefined) return [];
      // Avro compares the enum with the whole record here, which never fits.
      if (field.type.kind === 'enum' && field.type.default !== undefined)
        return this.compare(field.type, writer, at(fieldPlace, 'type'));
      return [difference('READER_FIELD_MISSING_DEFAULT_VALUE', fieldPlace, field.name)];
    });
  }

  #collect<T>(items: readonly T[], compare: (item: T, index: number) => readonly Difference[]): readonly Difference[] {
    const found: Difference[] = [];
    for (const [index, item] of items.entries()) {
      found.push(...compare(item, index));
      if (found.length >= MAX_DIFFERENCES) break;
    }
    return found;
  }
}

const PROMOTIONS: Readonly<Partial<Record<AvroType['kind'], readonly AvroType['kind'][]>>> = {
  long: ['int'],
  float: ['int', 'long'],
  double: ['int', 'long', 'float'],
  bytes: ['string'],
  string: ['bytes'],
};

/** Types may move to another namespace. */
const namesMatch = (reader: NamedType, writer: NamedType): boolean =>
  reader.name.simple === writer.name.simple || reader.aliases.some((alias) => fullName(alias) === fullName(writer.name));

const aliasKey = (alias: Name): string => `alias ${fullName(alias)}`;

function branchesByName(union: UnionType): ReadonlyMap<string, readonly AvroType[]> {
  const branches = new Map<string, AvroType[]>();
  for (const branch of union.branches.filter(isNamed)) {
    for (const key of [branch.name.simple, ...branch.aliases.map(aliasKey)]) appendToMultiMap(branches, key, branch);
  }
  return branches;
}

function nameMismatch(reader: NamedType, writer: NamedType, place: Place | undefined): readonly Difference[] {
  if (namesMatch(reader, writer)) return [];
  return [difference('NAME_MISMATCH', at(place, 'name'), `expected: ${fullName(writer.name)}`)];
}

function missingSymbols(reader: EnumType, writer: EnumType, place: Place): readonly Difference[] {
  if (reader.default !== undefined) return [];
  const known = new Set(reader.symbols);
  const missing = writer.symbols.filter((symbol) => !known.has(symbol));
  return missing.length === 0 ? [] : [difference('MISSING_ENUM_SYMBOLS', place, `[${missing.toSorted().join(', ')}]`)];
}

const missingBranch = (writer: AvroType, place: Place | undefined): Difference =>
  difference('MISSING_UNION_BRANCH', place, `reader union lacking writer type: ${shown(writer)}`);

const shown = ({ kind }: AvroType): string => kind.toUpperCase();

const at = (parent: Place | undefined, name: string): Place => ({ parent, name });

function difference(type: DifferenceType, place: Place | undefined, detail: string): Difference {
  const names: string[] = [];
  for (let current = place; current !== undefined; current = current.parent) names.unshift(current.name);
  return { type, path: `/${names.join('/')}`, detail };
}
