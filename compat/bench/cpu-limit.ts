/** Checks a limit of CPU time on a machine that may be busy. */
import { type Checks, reportAim } from '../checks.ts';
import { rankOfLeast } from './release-report.ts';
import { median } from './samples.ts';

/**
 * `percents` has the added CPU time of each round. Other processes disturb single rounds in both directions, so the median is
 * only reported. The check fails if more rounds exceed the limit than chance explains.
 */
export function checkAddedCpuTime(checks: Checks, name: string, percents: readonly number[], maxPercent: number): void {
  const sortedPercents = percents.toSorted((a, b) => a - b);
  const leastPercent = sortedPercents[rankOfLeast(percents.length) - 1];
  if (leastPercent === undefined) throw new Error(`${name}: ${percents.length} rounds are too few for a check; run at least 8`);

  console.log(`  the rounds: ${sortedPercents.map((percent) => percent.toFixed(1)).join(', ')} %`);
  reportAim(`${name}, median`, median(percents) ?? Number.NaN, maxPercent, '%');
  const fault = leastPercent <= maxPercent ? undefined : `it is at least ${leastPercent.toFixed(1)} %`;
  checks.check(`${name} is not clearly above ${maxPercent} %`, fault);
}
