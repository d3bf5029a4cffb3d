/** Compares the figures of the current build with those of the last release, and decides which have really grown. */
import { spread } from './report.ts';
import { median } from './samples.ts';

const HEADING = '## Compared with the last release';
/** The comparison fails if a figure has grown by more than this fraction. */
const MOST_GROWTH = 0.05;
/** The probability that the same build seems to have grown, for each figure. */
const FALSE_ALARMS = 0.005;

/** The same figure of both builds. Results with the same index are from the same round. Lower values are better. */
export interface Pairs {
  readonly name: string;
  readonly release: readonly number[];
  readonly current: readonly number[];
}

export interface Change {
  /** The median of the ratios of the current build to the last release. */
  readonly ratio: number;
  /** The range that contains the true ratio, apart from rare false alarms. */
  readonly least: number;
  readonly most: number;
  readonly verdict: 'grew too much' | 'grew' | 'fell' | 'no change' | 'unclear, too much noise';
}

/**
 * Returns the rank of the lowest result in the range, which is as far from the lowest of all results as the end of the range is
 * from the highest. 0 if there are too few results. Results are below the true median as often as a coin shows heads, so this
 * needs no assumption about the noise.
 */
export function rankOfLeast(count: number): number {
  let rank = 0;
  let probability = 0.5 ** count;
  for (let sum = probability; sum <= FALSE_ALARMS; sum += probability) {
    rank++;
    probability *= (count - rank + 1) / rank;
  }
  return rank;
}

function verdictOf(least: number, ratio: number, most: number): Change['verdict'] {
  if (least > 1) return ratio > 1 + MOST_GROWTH ? 'grew too much' : 'grew';
  if (most < 1) return 'fell';
  return most > 1 + MOST_GROWTH ? 'unclear, too much noise' : 'no change';
}

export function changeOf({ release, current }: Pairs): Change {
  const ratios = release.map((value, round) => (current[round] ?? Number.NaN) / value).toSorted((a, b) => a - b);
  const rank = rankOfLeast(ratios.length);
  if (rank === 0) throw new Error(`${ratios.length} rounds are too few to distinguish a change from noise`);
  const [least = 0, ratio = 0, most = 0] = [ratios[rank - 1], median(ratios), ratios.at(-rank)];
  return { ratio, least, most, verdict: verdictOf(least, ratio, most) };
}

export const percent = (ratio: number): string => `${ratio < 1 ? '−' : '+'}${Math.abs((ratio - 1) * 100).toFixed(1)} %`;

/**
 * Returns the report, and whether a figure has grown too much. RESULTS.md contains the values of the current build already, so
 * its section has only the changes.
 */
export function releaseReport(
  release: string,
  all: readonly Pairs[],
  hasValues = true,
): { readonly text: string; readonly isTooMuch: boolean } {
  const rows = all.map((pairs) => ({ ...pairs, change: changeOf(pairs) }));
  const grown = rows.filter(({ change }) => change.least > 1).map(({ name, change }) => `${name} (${percent(change.ratio)})`);
  const unclear = rows.filter(({ change }) => change.verdict === 'unclear, too much noise').map(({ name }) => name);
  const text = [
    HEADING,
    '',
    grown.length === 0
      ? `Nothing grew by more than the noise since \`${release}\`.`
      : `Grown since \`${release}\`: ${grown.join('; ')}.`,
    ...(unclear.length === 0
      ? []
      : [`Too much noise to see an increase: ${unclear.join('; ')}. Repeat this on a quiet machine.`]),
    '',
    `Both builds ran in alternation, without Apache Kafka. Each change is the median of their ratios, and the range after it takes the noise into account. The comparison fails if a figure grew by more than ${MOST_GROWTH * 100} %.`,
    '',
    `| figure |${hasValues ? ' last release | current |' : ''} change | result |`,
    `|---|${hasValues ? '--:|--:|' : ''}--:|---|`,
    ...rows.map(({ name, release, current, change: { ratio, least, most, verdict } }) => {
      const change = `**${percent(ratio)}** (${percent(least)} to ${percent(most)})`;
      const values = hasValues ? ` ${spread(release)} | ${spread(current)} |` : '';
      return `| ${name} |${values} ${change} | ${verdict} |`;
    }),
    '',
  ].join('\n');
  return { text, isTooMuch: rows.some(({ change }) => change.verdict === 'grew too much') };
}
