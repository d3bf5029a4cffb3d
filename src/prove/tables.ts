/** Finds topics with the updates of a table. An application combines these by time, so that only the last ones are certain. */
import { groupedBy } from '../basics/grouped-by.ts';
import type { OutputRecord } from './comparison.ts';
import type { Run } from './run.ts';

export function tablesIn(first: Run, second: Run, inputs: number): ReadonlySet<string> {
  const hasStores = first.requests.some(
    ({ api, topics }) => api === 'Produce' && topics.some((one) => one.endsWith('-changelog')),
  );
  const others = groupedBy(second.outputs, ({ topic }) => topic);
  const tables = [...groupedBy(first.outputs, ({ topic }) => topic)].filter(([topic, before]) => {
    const after = others.get(topic) ?? [];
    const keys = keysOf(before);
    const hasSameKeys = !keys.has(null) && keysOf(after).size === keys.size && after.every(({ key }) => keys.has(key));
    const isCombined = 2 * Math.min(before.length, after.length) <= inputs;
    return hasSameKeys && isCombined && (hasStores || before.length !== after.length);
  });
  return new Set(tables.map(([topic]) => topic));
}

const keysOf = (records: readonly OutputRecord[]): ReadonlySet<string | null> => new Set(records.map(({ key }) => key));

/** Keeps only the last record of each key in these topics. */
export function lastIn(tables: ReadonlySet<string>, records: readonly OutputRecord[]): OutputRecord[] {
  const placeOf = ({ topic, key }: OutputRecord): string => JSON.stringify([topic, key]);
  const last = new Map(records.map((one, index) => [placeOf(one), index]));
  return records.filter((one, index) => !tables.has(one.topic) || last.get(placeOf(one)) === index);
}
