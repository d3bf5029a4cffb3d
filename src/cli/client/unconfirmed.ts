/**
 * Tells which part of a command's input was stored before a failure, so that users know what to
 * send again.
 */
import { pluralize } from '../../basics/plural.ts';
import type { DeliveryFailure } from '../../client/writer/outcome.ts';

/** The numbers of the lines or records that no broker has acknowledged, in any order. */
export type UnacknowledgedRecordNumbers = Readonly<Record<DeliveryFailure['status'], number[]>>;

const MAX_RANGES = 20;

/**
 * Reports which lines were stored, which were not, and for which it is unknown. `lastReadLine` is
 * set if the input was not read to its end.
 */
export function formatUnacknowledgedLines(
  unconfirmedNumbers: UnacknowledgedRecordNumbers,
  storedCount: number,
  lastReadLine: number | undefined,
): string {
  const { 'not stored': notStoredLines, unknown: unknownStatusNumbers } = unconfirmedNumbers;

  const notStoredTexts: string[] = [];
  if (notStoredLines.length > 0) notStoredTexts.push(formatLineRanges(notStoredLines));
  if (lastReadLine !== undefined) notStoredTexts.push(`any input after line ${lastReadLine}`);

  const reportLines: string[] = [];
  if (notStoredTexts.length > 0) reportLines.push(`Not stored: ${notStoredTexts.join(', and ')}`);
  if (unknownStatusNumbers.length > 0) {
    reportLines.push(`Unknown whether stored: ${formatLineRanges(unknownStatusNumbers)}`);
  }
  if (storedCount !== 0) reportLines.push(`Stored: all other lines (${storedCount})`);
  return reportLines.join('\n');
}

export const formatStoredRecordCounts = (
  { unknown: unknownStatusNumbers }: UnacknowledgedRecordNumbers,
  storedCount: number,
): string => {
  const unknownCount = unknownStatusNumbers.length;
  const unknownText = unknownCount === 0 ? '' : `; unknown whether stored: ${unknownCount}`;
  return `Records stored: ${storedCount}${unknownText}; the others were not stored`;
};

function formatLineRanges(lineNumbers: readonly number[]): string {
  const ranges: { readonly first: number; last: number }[] = [];
  for (const lineNumber of lineNumbers.toSorted((a, b) => a - b)) {
    const range = ranges.at(-1);
    if (range?.last === lineNumber - 1) range.last = lineNumber;
    else ranges.push({ first: lineNumber, last: lineNumber });
  }

  const rangeTexts = ranges
    .slice(0, MAX_RANGES)
    .map(({ first, last }) => (first === last ? `${first}` : `${first}-${last}`));

  const omittedRanges = ranges.slice(MAX_RANGES);
  const omittedCount = omittedRanges.reduce((sum, { first, last }) => sum + last - first + 1, 0);
  const omittedSuffix =
    omittedCount === 0
      ? ''
      : ` and ${omittedCount} of the lines ${omittedRanges[0]?.first}-${omittedRanges.at(-1)?.last}`;

  return `${pluralize(lineNumbers.length, 'line')} ${rangeTexts.join(', ')}${omittedSuffix}`;
}
