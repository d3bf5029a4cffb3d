/**
 * Finds fields that are equal in two normal runs, but that an event (an injected failure) changes
 * even in a correct application: serial ids, dates, offsets and numbers of attempts. They are
 * ignored only where this explains a difference.
 */
import { compareRecords, type OutputRecord } from './comparison.ts';
import { CHECK_OUTPUT_PSEUDO_TOPIC } from './rows.ts';
import {
  listRecordLeafFields,
  maskFurtherFields,
  type FieldPathsByTopic,
  collectValuesByPath,
} from './varying.ts';

export const DELIVERY_FIELD_PATTERN = /(?:offset|partition|attempts?|retries|retry_?count)$/i;
const ID_FIELD_PATTERN = /\.(?:_?id|rowid|seq)$/i;
/**
 * Matches a date, or a time without seconds. Times with seconds need no pattern, because they
 * already differ between the two normal runs, and are ignored as varying fields.
 */
const DATE_OR_MINUTE_PATTERN = /^(?:\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d)?|\d\d:\d\d)$/;
/**
 * A column that is not named like an id needs this many values to count as a serial id. Fewer may
 * well be counts.
 */
const MIN_SERIAL_ID_COUNT = 8;

/** Both lists are results of `maskVaryingFields`. */
export function findHarmlesslyChangedFields(
  expected: readonly OutputRecord[],
  actual: readonly OutputRecord[],
): FieldPathsByTopic {
  const actualByTopic = Map.groupBy(actual, ({ topic }) => topic);
  const pathsByTopic = new Map<string, ReadonlySet<string>>();
  for (const [topic, records] of Map.groupBy(expected, (record) => record.topic)) {
    const paths = findPathsExplainingDifference(topic, records, actualByTopic.get(topic) ?? []);
    if (paths.length > 0) pathsByTopic.set(topic, new Set(paths));
  }
  return pathsByTopic;
}

function findPathsExplainingDifference(
  topic: string,
  expected: readonly OutputRecord[],
  actual: readonly OutputRecord[],
): readonly string[] {
  const maskPaths = (records: readonly OutputRecord[], paths: readonly string[]) =>
    maskFurtherFields(records, new Map([[topic, new Set(paths)]]));
  const scoreDifference = (paths: readonly string[]): number => {
    const difference = compareRecords(maskPaths(expected, paths), maskPaths(actual, paths));
    // Counts a wrong record twice, because it stands for a lost one and an added one.
    return difference.lost.length + 2 * difference.wrong.length + difference.added.length;
  };

  if (scoreDifference([]) === 0) return [];

  const deliveryPaths = [...collectValuesByPath(expected).keys()].filter((path) =>
    DELIVERY_FIELD_PATTERN.test(path),
  );
  const generatedColumns =
    topic === CHECK_OUTPUT_PSEUDO_TOPIC
      ? [...findSerialIdColumns(expected, actual), ...findDateColumns(expected)]
      : [];

  // All candidates are ignored at first. Each one that explains no difference is then compared
  // again.
  let paths = [...new Set([...deliveryPaths, ...generatedColumns])];
  const bestScore = scoreDifference(paths);
  for (const path of paths.toReversed()) {
    const remainingPaths = paths.filter((otherPath) => otherPath !== path);
    if (scoreDifference(remainingPaths) <= bestScore) paths = remainingPaths;
  }

  // Ignores no field if more than half of the distinct records would then look alike, because that
  // would hide a loss.
  const maskedDistinctCount = countDistinctRecords(maskPaths(expected, paths));
  const keepsRecordsDistinct = 2 * maskedDistinctCount >= countDistinctRecords(expected);
  return keepsRecordsDistinct ? paths : [];
}

export const countDistinctRecords = (records: readonly OutputRecord[]): number =>
  new Set(records.map(({ key, value }) => JSON.stringify([key, value]))).size;

const findDateColumns = (rows: readonly OutputRecord[]): string[] =>
  [...collectValuesByPath(rows)]
    .filter(([, columnValues]) =>
      [...columnValues].every((value) => DATE_OR_MINUTE_PATTERN.test(String(value))),
    )
    .map(([path]) => path);

/**
 * Returns the columns that look like serial ids, those named like an id first. A column with a
 * repeated number does not count, because it may show a duplicated row.
 */
function findSerialIdColumns(
  expected: readonly OutputRecord[],
  actual: readonly OutputRecord[],
): string[] {
  const toTableKey = (row: OutputRecord): string =>
    [...new Set(listRecordLeafFields(row).map(([path]) => path))].join();
  const actualByTable = Map.groupBy(actual, toTableKey);

  const serialColumns = [...Map.groupBy(expected, toTableKey)].flatMap(([table, rows]) => {
    const actualRows = actualByTable.get(table) ?? [];
    const actualValuesByPath = collectValuesByPath(actualRows);
    return [...collectValuesByPath(rows)]
      .filter(
        ([path, columnValues]) =>
          columnValues.size === rows.length &&
          actualValuesByPath.get(path)?.size === actualRows.length &&
          isSerialIdColumn(path, [...columnValues]),
      )
      .map(([path]) => path);
  });

  return [
    ...serialColumns.filter((path) => ID_FIELD_PATTERN.test(path)),
    ...serialColumns.filter((path) => !ID_FIELD_PATTERN.test(path)),
  ];
}

function isSerialIdColumn(path: string, values: readonly unknown[]): boolean {
  if (!values.every((value) => /^\d+$/.test(String(value)))) return false;

  const numbers = values.map(Number).sort((a, b) => a - b);
  const minValue = numbers[0] ?? 0;
  const maxValue = numbers.at(-1) ?? 0;
  const isDense = maxValue - minValue < 2 * numbers.length;
  const looksLikeSequence = minValue <= 1 && numbers.length >= MIN_SERIAL_ID_COUNT;
  return isDense && (ID_FIELD_PATTERN.test(path) || looksLikeSequence);
}
