/** Divides the width of a list among its columns, by the widths of their contents. */

export interface ColumnSize {
  /** The column's share of the spare room. Without it, the column is exactly as wide as its contents. */
  readonly grows?: number;
  /** Numbers are never cut. */
  readonly isNumber?: boolean;
  /** Hidden on narrow pages, and cut more than other columns. */
  readonly isExtra?: boolean;
}

export interface Measured extends ColumnSize {
  /** The width of the widest cell in pixels. */
  readonly needs: number;
}

const LEAST_WIDTH = 48;

const weightOf = ({ isExtra }: ColumnSize): number => (isExtra === true ? 1 : 3);
const sum = (numbers: readonly number[]): number => numbers.reduce((total, one) => total + one, 0);

/** Returns CSS's grid-template-columns. If the contents need more than `room`, only the widest columns are cut. */
export function tracksOf(columns: readonly Measured[], room: number): string {
  const spare = room - sum(columns.map(({ needs }) => needs));
  if (spare >= 0) return columns.map(({ needs, grows = 0 }) => `minmax(${needs}px, ${grows}fr)`).join(' ');
  const texts = columns.filter(({ grows, isNumber }) => grows !== undefined && isNumber !== true);
  let left = spare + sum(texts.map(({ needs }) => needs));
  let weights = sum(texts.map(weightOf));
  const widths = new Map<Measured, number>();
  for (const column of texts.toSorted((a, b) => a.needs / weightOf(a) - b.needs / weightOf(b))) {
    const width = Math.min(column.needs, Math.max(LEAST_WIDTH, Math.floor((left * weightOf(column)) / weights)));
    widths.set(column, width);
    left -= width;
    weights -= weightOf(column);
  }
  return columns.map((column) => `${widths.get(column) ?? column.needs}px`).join(' ');
}
