/**
 * Writes CSV. Spreadsheets run a cell that begins like a formula, so an apostrophe marks such a
 * cell as text.
 */
import { quoteCsvCell } from '../../basics/csv.ts';
import { sanitizeText } from '../sanitize.ts';

const FORMULA_PATTERN = /^\s*[=+\-@\t\r＝＋－＠]/;
/** Negative numbers begin like a formula, but are safe. */
const NUMBER_PATTERN = /^-?\d+(?:\.\d+)?$/;

export const formatCsvRows = (rows: readonly (readonly string[])[]): string =>
  rows.map((cells) => `${cells.map(formatSafeCell).join(',')}\r\n`).join('');

function formatSafeCell(text: string): string {
  const sanitizedText = sanitizeText(text);
  const looksLikeFormula =
    FORMULA_PATTERN.test(sanitizedText) && !NUMBER_PATTERN.test(sanitizedText);
  return quoteCsvCell(looksLikeFormula ? `'${sanitizedText}` : sanitizedText);
}
