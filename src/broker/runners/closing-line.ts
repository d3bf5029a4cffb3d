/** Says how many tests have run on the Kafka of BLUMFELD_KAFKA, because a run that skips all tests succeeds, too. */
import { groupBy } from '../../basics/grouped-by.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';

/** `needs` has an item for each skipped test. */
export function closingLine(address: string, ran: number, needs: readonly string[]): string {
  const line = `${formatCountWithNoun(ran, 'test')} ran on Apache Kafka at ${address}`;
  if (needs.length === 0) return line;
  const reasons = [...groupBy(needs.toSorted(), (need) => need)]
    .sort(([, a], [, b]) => b.length - a.length)
    .map(([need, { length }]) => `${formatCountWithNoun(length, 'needs', 'need')} ${need}`);
  return `${line}; ${formatCountWithNoun(needs.length, 'was', 'were')} skipped: ${reasons.join(', ')}`;
}
