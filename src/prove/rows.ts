/** Turns the lines that `--check` prints into records without a key, so that they are compared field by field. */
import { structureOf } from '../basics/json.ts';
import { type OutputRecord, without } from './comparison.ts';
import type { Rows } from './setup.ts';

/** Stands for the topic of rows. No topic can have this name. */
export const ROWS = '(check)';

/** Empty lines, and the rules and the count with which `psql` frames a table. */
const FRAME = /^(?:[-+=|\s]*|\(\d+ rows?\))$/;
/** Rows with another number of columns belong to another table, so that a column's name contains both numbers. */
const COLUMN = /^(value\.)?(\d+)\/(\d+)/;

/** Returns the rows that are new or have changed during the run. */
export const changedRows = (printed: Rows | undefined): OutputRecord[] =>
  printed === undefined ? [] : without(rowsIn(printed.after), rowsIn(printed.before));

export function rowsIn(lines: readonly string[]): OutputRecord[] {
  const whole = structureOf(lines.join('\n'));
  let rows: readonly unknown[];
  if (whole === undefined) rows = lines.map((line) => line.trim()).flatMap((line) => (FRAME.test(line) ? [] : [rowOf(line)]));
  else rows = Array.isArray(whole) ? whole : [whole];
  return rows.map((row) => ({ topic: ROWS, key: null, value: JSON.stringify(withNames(row)) }));
}

const rowOf = (line: string): unknown => structureOf(line) ?? columnsOf(line).map((cell) => structureOf(cell) ?? cell);

function columnsOf(line: string): string[] {
  const jsonAt = line.indexOf('{');
  if (jsonAt > 0 && structureOf(line.slice(jsonAt)) !== undefined)
    return [...columnsOf(line.slice(0, jsonAt).replace(/[\s|,]+$/, '')), line.slice(jsonAt)];
  const separator = ['\t', '|'].find((one) => line.includes(one));
  if (separator !== undefined) return line.split(separator).map((cell) => cell.trim());
  const cells = [...line.matchAll(/(?:^|,)((?:"[^"]*"|[^,])*)/g)].map(([, cell = '']) => cell.trim());
  // A single comma is more likely part of a line of a log than of CSV.
  return cells.length > 2 ? cells : line.split(/[\s,]+/);
}

function withNames(row: unknown): unknown {
  if (typeof row === 'object' && row !== null && !Array.isArray(row)) return row;
  const cells: readonly unknown[] = Array.isArray(row) ? row : [row];
  return Object.fromEntries(cells.map((cell, index) => [`${index + 1}/${cells.length}`, cell]));
}

/** Writes the columns of a row as people know them. Other records stay as they are. */
export function readable(record: OutputRecord): OutputRecord {
  const fields = Object.entries(record.topic === ROWS ? (structureOf(record.value ?? '') ?? {}) : {});
  if (fields.length === 0 || !fields.every(([name]) => COLUMN.test(name))) return record;
  const cells = fields.sort(([a], [b]) => Number.parseInt(a, 10) - Number.parseInt(b, 10)).map(([, cell]): unknown => cell);
  return { ...record, value: cells.map((cell) => (typeof cell === 'string' ? cell : JSON.stringify(cell))).join(' | ') };
}

/** The path as `--ignore` takes it: `value.2` for the second column of any table. */
export const withoutWidth = (path: string): string => path.replace(COLUMN, '$1$2');
