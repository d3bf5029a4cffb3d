/**
 * Compares the records that an application wrote with those of a run without an event. Records are compared by topic, key and
 * value, as a multiset. Partitions and offsets do not count. Order counts within a key, over the first appearance of each value.
 */
import { lastAtMost } from '../basics/binary-search.ts';
import { groupedBy } from '../basics/grouped-by.ts';

export interface OutputRecord {
  readonly topic: string;
  readonly key: string | null;
  readonly value: string | null;
}

export interface Changed {
  /** The record that the run without an event wrote. */
  readonly expected: OutputRecord;
  readonly found: OutputRecord;
}

export interface Difference {
  readonly lost: readonly OutputRecord[];
  /** One entry for each copy too many. */
  readonly doubled: readonly OutputRecord[];
  /** Lost and new under the same key, such as a sum that counts a record twice. */
  readonly wrong: readonly Changed[];
  /** The fewest records to move so that each key has the expected order. */
  readonly misplaced: readonly OutputRecord[];
  /** New records that replace none. */
  readonly added: readonly OutputRecord[];
}

export function compare(expected: readonly OutputRecord[], found: readonly OutputRecord[]): Difference {
  const difference = {
    lost: [] as OutputRecord[],
    doubled: [] as OutputRecord[],
    wrong: [] as Changed[],
    misplaced: [] as OutputRecord[],
    added: [] as OutputRecord[],
  };
  const [before, after] = [groupedBy(expected, groupOf), groupedBy(found, groupOf)];
  for (const group of new Set([...before.keys(), ...after.keys()])) {
    const [old, now] = [before.get(group) ?? [], after.get(group) ?? []];
    const lost = without(old, now);
    const surplus = without(now, old);
    const known = new Set(old.map(({ value }) => value));
    const fresh: OutputRecord[] = [];
    for (const one of surplus) {
      if (known.has(one.value)) difference.doubled.push(one);
      else fresh.push(one);
      known.add(one.value);
    }
    // Records without a key have nothing in common, so that none of them replaces another.
    const pairs = old[0]?.key === null ? 0 : Math.min(lost.length, fresh.length);
    for (let index = 0; index < pairs; index++)
      difference.wrong.push({ expected: lost[index] as OutputRecord, found: fresh[index] as OutputRecord });
    difference.lost.push(...lost.slice(pairs));
    difference.added.push(...fresh.slice(pairs));
    if (old[0]?.key !== null) difference.misplaced.push(...misplacedIn(old, now));
  }
  return difference;
}

const groupOf = ({ topic, key }: OutputRecord): string => JSON.stringify([topic, key]);

/** The records of `all` that are left after each record of `others` has removed one with its value. Keeps the first copies. */
export function without(all: readonly OutputRecord[], others: readonly OutputRecord[]): OutputRecord[] {
  const counts = new Map<string | null, number>();
  for (const { value } of others) counts.set(value, (counts.get(value) ?? 0) + 1);
  return all.filter(({ value }) => {
    const count = counts.get(value) ?? 0;
    counts.set(value, count - 1);
    return count <= 0;
  });
}

/** Returns the values outside of the longest sequence that has the expected order. */
function misplacedIn(expected: readonly OutputRecord[], found: readonly OutputRecord[]): OutputRecord[] {
  const places = new Map([...new Set(expected.map(({ value }) => value))].map((value, place) => [value, place]));
  const seen = new Set<string | null>();
  const order: { readonly place: number; readonly record: OutputRecord }[] = [];
  for (const record of found) {
    const place = places.get(record.value);
    if (place === undefined || seen.has(record.value)) continue;
    seen.add(record.value);
    order.push({ place, record });
  }
  const kept = longestAscent(order.map(({ place }) => place));
  return order.filter((_unused, index) => !kept.has(index)).map(({ record }) => record);
}

/** Returns the indexes of a longest ascending subsequence. All places differ. */
function longestAscent(places: readonly number[]): ReadonlySet<number> {
  /** For each length, the index of the lowest place that ends a subsequence of this length. */
  const ends: number[] = [];
  const previous: (number | undefined)[] = [];
  for (const [index, place] of places.entries()) {
    const last = lastAtMost(ends.length, (at) => places[ends[at] as number] as number, place);
    previous.push(ends[last]);
    ends[last + 1] = index;
  }
  const kept = new Set<number>();
  for (let index = ends.at(-1); index !== undefined; index = previous[index]) kept.add(index);
  return kept;
}
