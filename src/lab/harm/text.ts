/** Formats the harm that the broker saw in clients, such as lost writes, as text for a terminal. */
import { escapeControlCharacters } from '../../basics/control-characters.ts';
import { formatCountWithNoun, pluralize } from '../../basics/plural.ts';
import { formatTruncatedList } from '../../basics/shortened.ts';
import { type Harm, isConsumerStartHarm, isMinorHarm } from './harm.ts';

const COLUMNS = 120;
const MAX_OTHER_NAMES = 3;

/**
 * Formats as much as fits into `maxRows`, where a long line counts as several rows. `harms` must
 * list the most important first.
 */
export function formatHarms(harms: readonly Harm[], maxRows: number): string {
  if (maxRows === Infinity) {
    return formatLines(harms, harms.length, harms.length, Infinity).join('\n');
  }

  // Drops details before it drops harms, because a headline for each harm says more than the
  // details of a few.
  const minDetailedCount = Math.min(harms.length, 2);
  for (
    let detailedCount = Math.min(harms.length, maxRows);
    detailedCount > minDetailedCount;
    detailedCount--
  ) {
    const lines = formatLines(harms, detailedCount, harms.length);
    if (countRows(lines) <= maxRows) return lines.join('\n');
  }

  for (let listedCount = Math.min(harms.length, maxRows); ; listedCount--) {
    const lines = formatLines(harms, minDetailedCount, listedCount);
    if (listedCount <= 1 || countRows(lines) <= maxRows) return lines.join('\n');
  }
}

const countRows = (lines: readonly string[]): number =>
  lines.reduce((sum, { length }) => sum + Math.ceil(length / COLUMNS), 0);

function formatLines(
  harms: readonly Harm[],
  detailedCount: number,
  listedCount: number,
  maxOtherNames = MAX_OTHER_NAMES,
): readonly string[] {
  const startsWithMinorHarm = harms.slice(0, 1).some(isMinorHarm);
  const titles = harms.map((harm) => {
    if (isMinorHarm(harm) && !startsWithMinorHarm) return 'On topics without records:';
    return harm.isCertain ? 'Harm that the broker saw:' : 'Possible harm:';
  });

  const lines = harms.slice(0, listedCount).flatMap((harm, index) => {
    const titleLines = titles[index] === titles[index - 1] ? [] : titles.slice(index, index + 1);
    if (index >= detailedCount) {
      const exclusionText = harm.exclusion === undefined ? '' : ` Exclude: ${harm.exclusion}`;
      return [...titleLines, `  ${formatHeadline(harm)}${exclusionText}`];
    }
    return [
      ...titleLines,
      `  ${formatHeadline(harm)}`,
      ...formatDetails(harm, maxOtherNames).map((line) => `    ${line}`),
    ];
  });

  const omittedCount = harms.length - listedCount;
  if (omittedCount > 0) {
    lines.push(`  Not shown: ${formatCountWithNoun(omittedCount, 'further finding')}.`);
  }
  return lines.map(escapeControlCharacters);
}

/** In local time, as test runners print it. */
function formatTime(timeMs: number): string {
  const time = new Date(timeMs);
  return `${time.toTimeString().slice(0, 8)}.${String(time.getMilliseconds()).padStart(3, '0')}`;
}

function formatHeadline({ kind, timeMs, delays, cause, count }: Harm): string {
  // Says "similar case" instead of "times" if the headline states a number of records, because the
  // other cases may have other numbers.
  const countText =
    kind === 'skipped-records' || kind === 'lost-write'
      ? `and ${formatCountWithNoun(count - 1, 'similar case')}`
      : `${count} times`;
  const delaysText =
    delays.length === 0
      ? ''
      : `Worst-case ${pluralize(delays.length, 'delay')} ${delays.join(', ')}: `;
  return `${formatTime(timeMs)} ${delaysText}${cause}${count === 1 ? '' : ` (${countText})`}.`;
}

function formatDetails(harm: Harm, maxOtherNames: number): readonly string[] {
  const { count, evidence, remedy, kind } = harm;
  const otherNames = Object.entries({
    client: harm.clientIds,
    topic: harm.topics,
    group: harm.groups,
  })
    .filter(([, names]) => count > 1 && names.length > 1)
    .map(
      ([noun, [, ...names]]) =>
        `${pluralize(names.length, noun)} ${formatTruncatedList(names, maxOtherNames)}`,
    );

  // The remedy of a refusal gets no full stop, because it may be a command that the user copies.
  return [
    `${evidence}.`,
    otherNames.length === 0
      ? ''
      : `Until ${formatTime(harm.lastTimeMs)} also: ${otherNames.join('; ')}.`,
    kind === 'refusal' ? remedy : `${remedy}.`,
    formatOrigin(harm),
  ].filter((line) => line !== '');
}

/**
 * Names the broker setting that led to the harm, and the flag that turns its delays off. Empty if
 * there is neither.
 */
export function formatOrigin(harm: Harm): string {
  const { setting, delays, exclusion } = harm;
  const settingPrefix = isConsumerStartHarm(harm) ? 'The group waited for' : 'The broker has';
  const settingText = setting === undefined ? [] : [`${settingPrefix} ${setting}`];
  const exclusionText =
    exclusion === undefined
      ? []
      : [`To run without ${pluralize(delays.length, 'this delay', 'these delays')}: ${exclusion}`];
  return [...settingText, ...exclusionText].join('. ');
}
