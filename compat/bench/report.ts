/** Formats the numbers of all reports. */
import { median } from './samples.ts';

const LEAST_FOR_MEDIAN = 3;

export function number(value: number): string {
  if (value >= 1000) return Math.round(value).toLocaleString('en-US');
  return value >= 10 ? value.toFixed(1) : value.toFixed(2);
}

/** Returns the message of an error as one short line. */
export const reasonOf = (error: unknown): string =>
  (error instanceof Error ? error.message : String(error)).replaceAll(/\s+/g, ' ').trim().slice(0, 400);

/** Returns the median and the range of the values, or the values themselves if they are too few. */
export function spread(values: readonly number[]): string {
  const middle = median(values);
  if (middle === undefined) return '–';
  if (values.length < LEAST_FOR_MEDIAN) return values.map(number).join(' and ');
  return `${number(middle)} (${number(Math.min(...values))}–${number(Math.max(...values))})`;
}

/** Returns the sentence that explains the cells of `spread`. */
export const aboutCells = (rounds: number): string =>
  rounds < LEAST_FOR_MEDIAN
    ? 'A cell contains the value of each run.'
    : 'A cell with a range contains the median of at least three runs, and their lowest and highest value. Other cells contain the value of each run.';

export function verdict(ratio: number | undefined, bare: number | undefined, aim: number | undefined, rises: boolean): string {
  if (aim === undefined) return '';
  const reaches = (one: number): boolean => (rises ? one >= aim : one <= aim);
  const wanted = `${rises ? '≥' : '≤'} ${aim}`;
  if (ratio !== undefined && reaches(ratio)) return `${wanted} ✓`;
  return `${wanted} ✗${bare === undefined || reaches(bare) ? '' : ', also for the bare broker'}`;
}
