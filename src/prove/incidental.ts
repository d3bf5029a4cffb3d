/**
 * Finds fields that are equal in two runs without an event, but that an event changes in a right application: serial ids, dates,
 * offsets and numbers of attempts. They are ignored only where this explains a difference.
 */
import { groupedBy } from '../basics/grouped-by.ts';
import { compare, type OutputRecord } from './comparison.ts';
import { ROWS } from './rows.ts';
import { leavesIn, masked, type Varying, valuesByPath } from './varying.ts';

const OF_DELIVERY = /(?:offset|partition|attempts?|retries|retry_?count)$/i;
const OF_ID = /\.(?:_?id|rowid|seq)$/i;
/** Times with seconds differ between any two runs. */
const DATE_OR_MINUTE = /^(?:\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d)?|\d\d:\d\d)$/;
/** Fewer numbers may well be counts. */
const FEWEST_SERIALS = 8;

export function incidentalIn(expected: readonly OutputRecord[], found: readonly OutputRecord[]): Varying {
  const others = groupedBy(found, ({ topic }) => topic);
  const incidental = new Map<string, ReadonlySet<string>>();
  for (const [topic, records] of groupedBy(expected, (one) => one.topic)) {
    const paths = explaining(topic, records, others.get(topic) ?? []);
    if (paths.length > 0) incidental.set(topic, new Set(paths));
  }
  return incidental;
}

function explaining(topic: string, expected: readonly OutputRecord[], found: readonly OutputRecord[]): readonly string[] {
  const without = (records: readonly OutputRecord[], paths: readonly string[]): OutputRecord[] =>
    masked(records, new Map([[topic, new Set(paths)]]));
  const costOf = (paths: readonly string[]): number => {
    const { lost, wrong, added } = compare(without(expected, paths), without(found, paths));
    return lost.length + 2 * wrong.length + added.length;
  };
  if (costOf([]) === 0) return [];
  const named = [...valuesByPath(expected).keys()].filter((path) => OF_DELIVERY.test(path));
  let paths = [...new Set([...named, ...(topic === ROWS ? [...serialsIn(expected, found), ...datesIn(expected)] : [])])];
  const cost = costOf(paths);
  for (const path of paths.toReversed()) {
    const fewer = paths.filter((one) => one !== path);
    if (costOf(fewer) <= cost) paths = fewer;
  }
  // Records that look alike without these fields would hide a loss.
  return 2 * distinctIn(without(expected, paths)) >= distinctIn(expected) ? paths : [];
}

export const distinctIn = (records: readonly OutputRecord[]): number =>
  new Set(records.map(({ key, value }) => JSON.stringify([key, value]))).size;

const datesIn = (rows: readonly OutputRecord[]): string[] =>
  [...valuesByPath(rows)].filter(([, all]) => [...all].every((one) => DATE_OR_MINUTE.test(String(one)))).map(([path]) => path);

/** Returns the likeliest ones first. A column with a number twice is no serial id, but shows a row that is there twice. */
function serialsIn(expected: readonly OutputRecord[], found: readonly OutputRecord[]): string[] {
  const tableOf = (row: OutputRecord): string => [...new Set(leavesIn(row).map(([path]) => path))].join();
  const others = groupedBy(found, tableOf);
  const serials = [...groupedBy(expected, tableOf)].flatMap(([table, rows]) => {
    const now = others.get(table) ?? [];
    const values = valuesByPath(now);
    return [...valuesByPath(rows)]
      .filter(([path, all]) => all.size === rows.length && values.get(path)?.size === now.length && isSerial(path, [...all]))
      .map(([path]) => path);
  });
  return [...serials.filter((path) => OF_ID.test(path)), ...serials.filter((path) => !OF_ID.test(path))];
}

function isSerial(path: string, values: readonly unknown[]): boolean {
  if (!values.every((one) => /^\d+$/.test(String(one)))) return false;
  const numbers = values.map(Number).sort((a, b) => a - b);
  const first = numbers[0] ?? 0;
  const isDense = (numbers.at(-1) ?? 0) - first < 2 * numbers.length;
  return isDense && (OF_ID.test(path) || (first <= 1 && numbers.length >= FEWEST_SERIALS));
}
