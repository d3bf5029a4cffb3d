/** Divides the width of a list among its columns, by the widths of their contents. */

export interface ColumnSize {
  /**
   * The column's share of the spare room. Without it, the column is exactly as wide as its
   * contents.
   */
  readonly growFactor?: number;
  /** Whether the column shows numbers. Such a column keeps its full width when room is short. */
  readonly isNumber?: boolean;
  /**
   * Whether the column is hidden on narrow pages. When room is short, such a column also gets a
   * smaller share than the others.
   */
  readonly isHiddenOnNarrowPages?: boolean;
}

export interface MeasuredColumn extends ColumnSize {
  /** The width of the widest cell in pixels. */
  readonly contentWidth: number;
}

const MIN_COLUMN_WIDTH_PX = 48;

const weightOf = ({ isHiddenOnNarrowPages }: ColumnSize): number =>
  isHiddenOnNarrowPages === true ? 1 : 3;

const sum = (numbers: readonly number[]): number =>
  numbers.reduce((total, value) => total + value, 0);

/**
 * Returns the value for CSS's `grid-template-columns`. If the contents need more than
 * `availableWidth`, the widest of the text columns that have a `growFactor` are cut.
 */
export function computeGridTemplateColumns(
  columns: readonly MeasuredColumn[],
  availableWidth: number,
): string {
  const spareWidth = availableWidth - sum(columns.map(({ contentWidth }) => contentWidth));
  if (spareWidth >= 0) {
    return columns
      .map(({ contentWidth, growFactor = 0 }) => `minmax(${contentWidth}px, ${growFactor}fr)`)
      .join(' ');
  }

  const textColumns = columns.filter(
    ({ growFactor, isNumber }) => growFactor !== undefined && isNumber !== true,
  );
  let remainingWidth = spareWidth + sum(textColumns.map(({ contentWidth }) => contentWidth));
  let remainingWeight = sum(textColumns.map(weightOf));

  // Narrow columns come first, so that the room that they do not need goes to the wider ones.
  const sortedColumns = textColumns.toSorted(
    (a, b) => a.contentWidth / weightOf(a) - b.contentWidth / weightOf(b),
  );
  const widthByColumn = new Map<MeasuredColumn, number>();
  for (const column of sortedColumns) {
    const fairWidth = Math.floor((remainingWidth * weightOf(column)) / remainingWeight);
    const width = Math.min(column.contentWidth, Math.max(MIN_COLUMN_WIDTH_PX, fairWidth));
    widthByColumn.set(column, width);
    remainingWidth -= width;
    remainingWeight -= weightOf(column);
  }

  return columns.map((column) => `${widthByColumn.get(column) ?? column.contentWidth}px`).join(' ');
}
