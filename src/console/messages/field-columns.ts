/**
 * Columns that show headers, or single fields of keys and values. The page's URL lists their paths,
 * separated by commas.
 */
import {
  type FieldPath,
  resolveFieldPath,
  ARRAY_INDEX_OR_LENGTH_PATTERN,
  formatFieldPath,
  ArrayItemValues,
} from '../../inspect/filter/field-paths.ts';
import { extractFieldPaths } from '../../inspect/filter/message-filter.ts';
import type { FieldAndJsonNamePairs } from '../../registry/records/codec.ts';
import type { RecordPart } from '../../registry/records/schema-id.ts';
import { parseExactJson, stringifyExactJson } from '../parts/exact-json.ts';

type ColumnRoot = RecordPart | 'headers';

export interface FieldColumn {
  /** The path as a filter expression writes it, such as `value.total`. */
  readonly columnPath: string;
  /** Undefined if `columnPath` is not a valid path into the key, the value or the headers. */
  readonly parsedPath: (FieldPath & { readonly root: ColumnRoot }) | undefined;
}

const COLUMN_ENTRY_PATTERN = /(?:"(?:[^"\\]|\\.)*"|[^,])+/gs;

export const parseFieldColumns = (list: string): readonly FieldColumn[] =>
  [...new Set(list.match(COLUMN_ENTRY_PATTERN))].map((text) => ({
    columnPath: text,
    parsedPath: parseColumnPath(text),
  }));

function parseColumnPath(text: string): FieldColumn['parsedPath'] {
  try {
    const [firstPath] = extractFieldPaths(text);
    if (firstPath === undefined) return undefined;

    const { root, names } = firstPath;
    const isSupportedRoot =
      root === 'key' || root === 'value' || (root === 'headers' && names.length === 1);
    if (!isSupportedRoot) return undefined;

    // An expression that merely contains a path is not a column.
    return formatFieldPath({ root, names }) === text ? { root, names } : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Builds the path of a column from `pathSegments`, which lead to a field of one record. Numbers
 * among them are array indexes. They are left out, so that the column shows this field of all
 * items, unless a field's name itself looks like an index or `length`.
 */
export function buildColumnPath(
  root: ColumnRoot,
  pathSegments: readonly (string | number)[],
): string {
  const needsIndexes = pathSegments.some(
    (segment) => typeof segment === 'string' && ARRAY_INDEX_OR_LENGTH_PATTERN.test(segment),
  );
  const names = pathSegments
    .filter((segment) => needsIndexes || typeof segment === 'string')
    .map(String);

  return formatFieldPath({ root, names });
}

/**
 * Returns the shortest suffix of the column's path that is neither a suffix of another column nor
 * in `reservedTitles`. So the titles still differ when a narrow column truncates them.
 */
export function buildColumnTitle(
  column: FieldColumn,
  allColumns: readonly FieldColumn[],
  reservedTitles: readonly string[],
): string {
  const otherColumns = allColumns.filter(({ columnPath }) => columnPath !== column.columnPath);
  const unavailableTitles = new Set([
    '',
    ...reservedTitles,
    ...otherColumns.flatMap(listPathSuffixes),
  ]);

  return (
    listPathSuffixes(column).find((suffix) => !unavailableTitles.has(suffix)) ?? column.columnPath
  );
}

function listPathSuffixes({ columnPath, parsedPath }: FieldColumn): readonly string[] {
  const names = parsedPath?.names ?? [];
  return [...names.map((_, index) => names.slice(-1 - index).join('.')), columnPath];
}

/**
 * Returns the header that the path names. If it occurs several times, the last one counts, which is
 * also the rule of filter expressions.
 */
export const findHeaderByPath = <Header extends { readonly key: string }>(
  headers: readonly Header[],
  { names }: FieldPath,
): Header | undefined => headers.findLast(({ key }) => key === names[0]);

/**
 * Returns the field at `path` as text, or undefined if `json` is not JSON or lacks the field.
 * Strings have no quotation marks. An array item without the field is shown as a dash.
 */
export function formatFieldValue(
  json: string,
  path: FieldPath,
  protobufJsonNames?: FieldAndJsonNamePairs,
): string | undefined {
  try {
    const record = {
      [path.root]: parseExactJson(json),
      jsonNames: { [path.root]: protobufJsonNames },
    };
    const fieldValue = resolveFieldPath(record, path);
    const values = fieldValue instanceof ArrayItemValues ? fieldValue.values : [fieldValue];
    if (values.every((value) => value === undefined)) return undefined;

    return values
      .map((value = '–') => (typeof value === 'string' ? value : stringifyExactJson(value)))
      .join(', ');
  } catch {
    return undefined;
  }
}
