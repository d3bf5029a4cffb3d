/** Writes CSV. Spreadsheets run a cell that begins like a formula, so an apostrophe marks such a cell as text. */
import { quoteCsvCell } from '../../basics/csv.ts';
import { plain } from '../plain.ts';

const FORMULA = /^\s*[=+\-@\t\r＝＋－＠]/;
/** Negative numbers begin like a formula, but are safe. */
const NUMBER = /^-?\d+(?:\.\d+)?$/;

export const table = (rows: readonly (readonly string[])[]): string =>
  rows.map((cells) => `${cells.map(cell).join(',')}\r\n`).join('');

function cell(text: string): string {
  const shown = plain(text);
  return quoteCsvCell(FORMULA.test(shown) && !NUMBER.test(shown) ? `'${shown}` : shown);
}
