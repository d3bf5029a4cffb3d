/**
 * Finds the parts of records that vary from run to run, such as times and random ids, by comparing two runs without an event.
 * Only the other parts are compared later.
 */
import { groupedBy } from '../basics/grouped-by.ts';
import { structureOf } from '../basics/json.ts';
import { getOrAdd } from '../basics/map-entries.ts';
import { compare, type Difference, type OutputRecord } from './comparison.ts';

/** The varying parts of a topic: paths such as `value.created` or `value.items.*.id`. `key` and `value` stand for all of it. */
export type Varying = ReadonlyMap<string, ReadonlySet<string>>;

export const MASK = '*';
/** Pairs of records with the same key can reveal further fields each time. */
const ROUNDS = 4;

export interface Learned {
  readonly varying: Varying;
  /** The difference that remains between the two runs. */
  readonly rest: Difference;
}

/** `ignored` contains the paths that the user excludes. */
export function learn(first: readonly OutputRecord[], second: readonly OutputRecord[], ignored: Varying = new Map()): Learned {
  const [before, after] = [groupedBy(first, ({ topic }) => topic), groupedBy(second, ({ topic }) => topic)];
  const varying = new Map<string, Set<string>>([...ignored].map(([topic, paths]) => [topic, new Set(paths)]));
  const add = (topic: string, path: string): void => {
    getOrAdd(varying, topic, () => new Set()).add(path);
  };
  for (const [topic, all] of before) for (const path of varyingIn(all, after.get(topic) ?? [])) add(topic, path);
  let rest = compare(masked(first, varying), masked(second, varying));
  for (let round = 0; round < ROUNDS && rest.wrong.length > 0; round++) {
    for (const { expected, found } of rest.wrong)
      for (const path of differing(expected.value, found.value)) add(expected.topic, path);
    rest = compare(masked(first, varying), masked(second, varying));
  }
  for (const topic of new Set(rest.lost.map((one) => one.topic))) {
    const path = exchangedIn(masked(before.get(topic) ?? [], varying), masked(after.get(topic) ?? [], varying));
    if (path !== undefined) add(topic, path);
  }
  return { varying, rest: compare(masked(first, varying), masked(second, varying)) };
}

/** Finds a field whose values only change places among records that no key pairs, such as the name of a worker. */
function exchangedIn(first: readonly OutputRecord[], second: readonly OutputRecord[]): string | undefined {
  if (first.length !== second.length) return undefined;
  const fewestFirst = [...valuesByPath(first)].sort(([, a], [, b]) => a.size - b.size).map(([path]) => path);
  return fewestFirst.find((path) => {
    const varying = new Map([[first[0]?.topic ?? '', new Set([path])]]);
    const { lost, wrong } = compare(masked(first, varying), masked(second, varying));
    return path.startsWith('value.') && lost.length + wrong.length === 0;
  });
}

export function joined(...all: readonly Varying[]): Varying {
  const varying = new Map<string, ReadonlySet<string>>();
  for (const [topic, paths] of all.flatMap((one) => [...one]))
    varying.set(topic, new Set([...(varying.get(topic) ?? []), ...paths]));
  return varying;
}

/**
 * Returns the paths that have other values in the second run. This needs no pairs of records, so it also finds random keys. If a
 * run has fewer records, other values alone prove nothing: most of them have to differ.
 */
function varyingIn(first: readonly OutputRecord[], second: readonly OutputRecord[]): string[] {
  const [before, after] = [valuesByPath(first), valuesByPath(second)];
  return [...before].flatMap(([path, values]) => {
    const others = after.get(path);
    if (others === undefined) return [];
    const common = [...values].filter((value) => others.has(value)).length;
    const isSame = common === values.size && common === others.size;
    const isMostlySame = first.length !== second.length && common * 2 >= Math.min(values.size, others.size);
    return isSame || isMostlySame ? [] : [path];
  });
}

export function valuesByPath(records: readonly OutputRecord[]): ReadonlyMap<string, ReadonlySet<unknown>> {
  const values = new Map<string, Set<unknown>>();
  const add = (path: string, value: unknown): void => {
    getOrAdd(values, path, () => new Set()).add(value);
  };
  for (const record of records) for (const [path, leaf] of leavesIn(record)) add(path, leaf);
  return values;
}

function differing(expected: string | null, found: string | null): string[] {
  const [before, after] = [new Map(leavesOf(expected, 'value')), new Map(leavesOf(found, 'value'))];
  return [...new Set([...before.keys(), ...after.keys()])].filter((path) => before.get(path) !== after.get(path));
}

/** Replaces the varying parts, and writes JSON in one form, so that the order of fields does not count. */
export function masked(records: readonly OutputRecord[], varying: Varying): OutputRecord[] {
  return records.map(({ topic, key, value }) => {
    const paths = varying.get(topic) ?? new Set<string>();
    return { topic, key: maskedText(key, 'key', paths), value: maskedText(value, 'value', paths) };
  });
}

function maskedText(text: string | null, name: string, paths: ReadonlySet<string>): string | null {
  if (text === null) return null;
  if (paths.has(name)) return MASK;
  const content = structureOf(text);
  return content === undefined ? text : JSON.stringify(without(content, name, paths));
}

function without(content: unknown, path: string, paths: ReadonlySet<string>): unknown {
  if (paths.has(path)) return MASK;
  if (Array.isArray(content)) return (content as unknown[]).map((one) => without(one, `${path}.*`, paths));
  if (typeof content !== 'object' || content === null) return content;
  // Protobuf leaves out a field that has its default value, so that a varying field is missing at times.
  const ignored = [...paths].filter((one) => one.startsWith(`${path}.`)).map((one) => one.slice(path.length + 1));
  const missing = Object.fromEntries(ignored.filter((field) => !/[.*/]/.test(field)).map((field) => [field, MASK]));
  const fields = Object.entries({ ...missing, ...content }).sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(fields.map(([field, one]) => [field, without(one, `${path}.${field}`, paths)]));
}

type Leaf = readonly [path: string, value: unknown];

export const leavesIn = ({ key, value }: OutputRecord): Leaf[] => [...leavesOf(key, 'key'), ...leavesOf(value, 'value')];

function leavesOf(text: string | null, name: string): Leaf[] {
  return leaves(text === null ? null : (structureOf(text) ?? text), name);
}

function leaves(content: unknown, path: string): Leaf[] {
  if (Array.isArray(content)) return (content as unknown[]).flatMap((one) => leaves(one, `${path}.*`));
  if (typeof content !== 'object' || content === null) return [[path, content]];
  return Object.entries(content).flatMap(([field, one]) => leaves(one, `${path}.${field}`));
}
