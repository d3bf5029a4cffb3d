/**
 * Finds differences that appear in a control run, which repeats a failed run without its injected
 * faults. The control run gets its input in other portions than the two baseline runs, which gave
 * the expected results. So it can show harmless variation that they did not.
 */
import type { Judgement } from '../judging/verdict.ts';
import type { Baseline } from './baseline.ts';
import type { OutputRecord } from './comparison.ts';
import { CHECK_OUTPUT_PSEUDO_TOPIC } from './rows.ts';
import { selectComparedRecords } from './topics.ts';

export interface ControlVariation {
  /** The baseline, changed so that the variation is ignored. */
  readonly relaxedBaseline: Baseline;
  /** Says what the relaxed baseline does not check. */
  readonly note: string;
}

const listTopics = (records: readonly OutputRecord[]): string[] => [
  ...new Set(records.map(({ topic }) => topic)),
];

/**
 * Returns a baseline that tolerates what the control run has shown: another order of records, or
 * other intermediate values of a key. Undefined if it has shown neither.
 */
export function findControlVariation(
  baseline: Baseline,
  controlJudgement: Judgement,
): ControlVariation | undefined {
  return (
    findVaryingOrder(baseline, controlJudgement) ?? findFurtherUpdates(baseline, controlJudgement)
  );
}

function findVaryingOrder(baseline: Baseline, { order }: Judgement): ControlVariation | undefined {
  const topics = listTopics(order);
  if (topics.length === 0) return undefined;

  const unorderedTopics = new Set([...baseline.expected.unorderedTopics, ...topics]);
  return {
    relaxedBaseline: { ...baseline, expected: { ...baseline.expected, unorderedTopics } },
    note: `order is not checked in ${topics.join(', ')}, because it also varies without the event`,
  };
}

/**
 * Switches topics with other intermediate values to comparing only the last value of each key, if
 * the application has state topics. A state store combines the updates between two commits, and so
 * writes more of them for a slow input.
 */
function findFurtherUpdates(
  baseline: Baseline,
  { wrong }: Judgement,
): ControlVariation | undefined {
  const { expected, stats } = baseline;
  const updates = wrong.map(({ found }) => found).filter(({ key }) => key !== null);
  const topics = listTopics(updates).filter((topic) => {
    const { mode, reason } = expected.comparisons.get(topic) ?? {};
    // A comparison with a `reason` was chosen with `--compare`, and is not changed.
    return topic !== CHECK_OUTPUT_PSEUDO_TOPIC && mode === 'all' && reason === undefined;
  });
  if (topics.length === 0 || !stats.hasStateTopics) return undefined;

  const comparisons = new Map(expected.comparisons);
  for (const topic of topics) comparisons.set(topic, { mode: 'last' });
  const outputs = selectComparedRecords(comparisons, expected.outputs);

  return {
    relaxedBaseline: { ...baseline, expected: { ...expected, comparisons, outputs } },
    note: `only the last values of ${topics.join(', ')} are compared, because the earlier ones also vary without the event`,
  };
}
