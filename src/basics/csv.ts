/**
 * Quotes a cell of CSV if a reader could split or trim it. Spreadsheets also split at semicolons
 * and tabs.
 */
export const quoteCsvCell = (text: string): string =>
  /[",;\s\p{Cc}]/u.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
