/** Sorts lists by the column that the page's address names, such as `sort=lag desc`. */

export interface SortableColumn<T> {
  readonly title: string;
  /**
   * The value by which the column sorts; null if it is unknown. A column without this function
   * cannot be sorted.
   */
  sortBy?(row: T): string | number | null;
}

export type SortDirection = 'asc' | 'desc';

const toSortKey = ({ title }: SortableColumn<never>): string => title.toLowerCase();

const compare = (a: string | number, b: string | number): number =>
  typeof a === 'number' && typeof b === 'number'
    ? a - b
    : String(a).localeCompare(String(b), undefined, { numeric: true });

export function getSortDirection(
  column: SortableColumn<never>,
  sortParam: string | undefined,
): SortDirection | undefined {
  return (['asc', 'desc'] as const).find(
    (direction) => sortParam === `${toSortKey(column)} ${direction}`,
  );
}

/** Rows with an unknown value come last in both directions. */
export function sortRows<T>(
  rows: readonly T[],
  columns: readonly SortableColumn<T>[],
  sortParam: string | undefined,
): readonly T[] {
  const column = columns.find(
    (candidate) =>
      candidate.sortBy !== undefined && getSortDirection(candidate, sortParam) !== undefined,
  );
  if (column?.sortBy === undefined) return rows;

  const sign = getSortDirection(column, sortParam) === 'desc' ? -1 : 1;
  return rows
    .map((row) => ({ row, value: column.sortBy?.(row) ?? null }))
    .sort((a, b) => {
      if (a.value === null) return b.value === null ? 0 : 1;
      if (b.value === null) return -1;
      return sign * compare(a.value, b.value);
    })
    .map(({ row }) => row);
}

/**
 * Returns the `sort` parameter after a click on a column's title. The first click sorts numbers
 * descending and texts ascending, the second reverses that, and the third restores the list's own
 * order.
 */
export function getNextSortParam<T>(
  column: SortableColumn<T>,
  isNumber: boolean,
  sortParam: string | undefined,
): string | undefined {
  const directions: readonly SortDirection[] = isNumber ? ['desc', 'asc'] : ['asc', 'desc'];
  const direction = getSortDirection(column, sortParam);

  const nextIndex = direction === undefined ? 0 : directions.indexOf(direction) + 1;
  const nextDirection = directions[nextIndex];
  return nextDirection && `${toSortKey(column)} ${nextDirection}`;
}

/**
 * Sorts rows by their previous positions in `indexByKey`, so that they do not move under the
 * pointer. New rows come last.
 */
export const preserveRowOrder = <T>(
  rows: readonly T[],
  indexByKey: ReadonlyMap<string, number>,
  keyOf: (row: T) => string,
): readonly T[] => {
  const getPreviousIndex = (row: T): number => indexByKey.get(keyOf(row)) ?? indexByKey.size;
  return rows.toSorted((a, b) => getPreviousIndex(a) - getPreviousIndex(b));
};
