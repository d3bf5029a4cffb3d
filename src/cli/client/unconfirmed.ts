/** Tells which part of a command's input was stored before a failure, so that users know what to send again. */
import { pluralize } from '../../basics/plural.ts';
import type { Failed } from '../../client/writer/outcome.ts';

/** The numbers of the lines or records that no broker has acknowledged, in any order. */
export type Unconfirmed = Readonly<Record<Failed['status'], number[]>>;

const MOST_RANGES = 20;

/** `lastRead`: the last line that was read, if the input may have more. */
export function unconfirmedLines(unconfirmed: Unconfirmed, stored: number, lastRead: number | undefined): string {
  const { 'not stored': lost, unknown } = unconfirmed;
  const unread = lastRead === undefined ? [] : [`any input after line ${lastRead}`];
  const notStored = [...(lost.length === 0 ? [] : [linesText(lost)]), ...unread];
  return [
    ...(notStored.length === 0 ? [] : [`Not stored: ${notStored.join(', and ')}`]),
    ...(unknown.length === 0 ? [] : [`Unknown whether stored: ${linesText(unknown)}`]),
    ...(stored === 0 ? [] : [`Stored: all other lines (${stored})`]),
  ].join('\n');
}

export const unconfirmedRecords = ({ unknown }: Unconfirmed, stored: number): string =>
  `Records stored: ${stored}${unknown.length === 0 ? '' : `; unknown whether stored: ${unknown.length}`}; the others were not stored`;

function linesText(numbers: readonly number[]): string {
  const ranges: { readonly first: number; last: number }[] = [];
  for (const number of numbers.toSorted((a, b) => a - b)) {
    const range = ranges.at(-1);
    if (range?.last === number - 1) range.last = number;
    else ranges.push({ first: number, last: number });
  }
  const texts = ranges.slice(0, MOST_RANGES).map(({ first, last }) => (first === last ? `${first}` : `${first}-${last}`));
  const others = ranges.slice(MOST_RANGES);
  const count = others.reduce((sum, { first, last }) => sum + last - first + 1, 0);
  const more = count === 0 ? '' : ` and ${count} of the lines ${others[0]?.first}-${others.at(-1)?.last}`;
  return `${pluralize(numbers.length, 'line')} ${texts.join(', ')}${more}`;
}
