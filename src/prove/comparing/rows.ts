/**
 * Turns the lines that `--check` prints into records without a key, so that they are compared field
 * by field.
 */
import { tryParseJsonObjectOrArray } from '../../basics/json.ts';
import { type OutputRecord, subtractRecords } from './comparison.ts';
import type { CheckCommandOutput } from '../setup.ts';

/** The topic name of the records that are made from rows. No real topic can have this name. */
export const CHECK_OUTPUT_PSEUDO_TOPIC = '(check)';

/**
 * Matches the lines that are no rows: empty ones, and the borders and the row count that `psql`
 * prints around a table.
 */
const TABLE_BORDER_PATTERN = /^(?:[-+=|\s]*|\(\d+ rows?\))$/;
/**
 * A column is named `INDEX/COLUMN_COUNT`, such as `2/5`, because rows with another number of
 * columns belong to another table.
 */
const COLUMN_NAME_PATTERN = /^(value\.)?(\d+)\/(\d+)/;
/** A cell of CSV, in which a comma between quotes does not count. */
const CSV_CELL_PATTERN = /(?:^|,)((?:"[^"]*"|[^,])*)/g;

/** Returns the rows that are new or have changed during the run. */
export const findChangedCheckCommandRows = (
  checkOutput: CheckCommandOutput | undefined,
): OutputRecord[] =>
  checkOutput === undefined
    ? []
    : subtractRecords(
        parseRows(checkOutput.linesAfterInput),
        parseRows(checkOutput.linesBeforeInput),
      );

export function parseRows(lines: readonly string[]): OutputRecord[] {
  const jsonDocument = tryParseJsonObjectOrArray(lines.join('\n'));
  let rows: readonly unknown[];
  if (jsonDocument === undefined) {
    rows = lines
      .map((line) => line.trim())
      .flatMap((line) => (TABLE_BORDER_PATTERN.test(line) ? [] : [parseRow(line)]));
  } else {
    rows = Array.isArray(jsonDocument) ? jsonDocument : [jsonDocument];
  }

  return rows.map((row) => ({
    topic: CHECK_OUTPUT_PSEUDO_TOPIC,
    key: null,
    value: JSON.stringify(withColumnNames(row)),
  }));
}

const parseRow = (line: string): unknown =>
  tryParseJsonObjectOrArray(line) ??
  splitColumns(line).map((cell) => tryParseJsonObjectOrArray(cell) ?? cell);

function splitColumns(line: string): string[] {
  const jsonStartIndex = line.indexOf('{');
  if (jsonStartIndex > 0 && tryParseJsonObjectOrArray(line.slice(jsonStartIndex)) !== undefined) {
    const leadingText = line.slice(0, jsonStartIndex).replace(/[\s|,]+$/, '');
    return [...splitColumns(leadingText), line.slice(jsonStartIndex)];
  }

  const separator = ['\t', '|'].find((candidate) => line.includes(candidate));
  if (separator !== undefined) return line.split(separator).map((cell) => cell.trim());

  const cells = [...line.matchAll(CSV_CELL_PATTERN)].map(([, cell = '']) => cell.trim());
  // A line with fewer than two commas is split at spaces, because it is more likely a log line than
  // CSV.
  return cells.length > 2 ? cells : line.split(/[\s,]+/);
}

function withColumnNames(row: unknown): unknown {
  if (typeof row === 'object' && row !== null && !Array.isArray(row)) return row;
  const cells: readonly unknown[] = Array.isArray(row) ? row : [row];
  return Object.fromEntries(cells.map((cell, index) => [`${index + 1}/${cells.length}`, cell]));
}

/** Formats a row of `--check` for people, as `a | b | c`. Other records stay as they are. */
export function formatRecordIfCheckCommandRow(record: OutputRecord): OutputRecord {
  if (record.topic !== CHECK_OUTPUT_PSEUDO_TOPIC) return record;

  const fields = Object.entries(tryParseJsonObjectOrArray(record.value ?? '') ?? {});
  const hasColumns = fields.length > 0 && fields.every(([name]) => COLUMN_NAME_PATTERN.test(name));
  if (!hasColumns) return record;

  const cells = fields
    .sort(([a], [b]) => Number.parseInt(a, 10) - Number.parseInt(b, 10))
    .map(([, cell]): unknown => cell);
  const cellTexts = cells.map((cell) => (typeof cell === 'string' ? cell : JSON.stringify(cell)));
  return { ...record, value: cellTexts.join(' | ') };
}

/** The path as `--ignore` takes it: `value.2` for the second column of any table. */
export const toIgnoreFlagPath = (path: string): string => path.replace(COLUMN_NAME_PATTERN, '$1$2');
