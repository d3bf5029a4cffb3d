/**
 * Finds the application's crashes in the two runs without an event (an injected failure). Records
 * that were lost in such a crash could be mistaken for normal variation between the runs.
 */
import { formatCountWithNoun } from '../../basics/plural.ts';
import { extractFailureLines } from '../reporting/test-output.ts';
import type { RunResult } from '../running/run.ts';
import type { ProcessExit } from '../running/trial.ts';
import type { ComparisonOptions, ExpectedResults } from './expected.ts';
import {
  collectNormalizedResults,
  countByTopic,
  listTopicsUncheckedForLoss,
  toTopicLabel,
} from './expected.ts';

type BaselineRuns = readonly [RunResult, RunResult];

/**
 * Lists the exits with a code other than 0. A service may exit with 0 whenever it has nothing to
 * do.
 */
const listCrashes = (runs: BaselineRuns): ProcessExit[] =>
  runs.flatMap(({ exitDetails }) => exitDetails.filter(({ exitCode }) => exitCode !== 0));

/**
 * Returns a note for the report with the number of crashes, their exit codes and the output of the
 * first. Undefined if there was no crash.
 */
export function describeCrashes(runs: BaselineRuns): string | undefined {
  const crashes = listCrashes(runs);
  const [firstCrash] = crashes;
  if (firstCrash === undefined) return undefined;

  const exitCodesText = [...new Set(crashes.map(({ exitCode }) => exitCode))].join(' or ');
  const lines = extractFailureLines(firstCrash.outputTail);
  const outputHeading = lines.length === 0 ? '' : '. It printed:';
  return [
    `the application exited ${formatCountWithNoun(crashes.length, 'time')} in the two runs without an event, with exit code ${exitCodesText}${outputHeading}`,
    ...lines,
  ].join('\n    ');
}

/**
 * Says that crashes may have changed the results, if the application has crashed and the two runs
 * have different numbers of results. Otherwise returns undefined.
 */
export function explainVariationWithCrashes(
  runs: BaselineRuns,
  expected: ExpectedResults,
  { comparisonModeByTopic }: ComparisonOptions,
): string | undefined {
  if (listCrashes(runs).length === 0) return undefined;

  const [firstRun, secondRun] = runs;
  const { normalizeTopicName, comparisons, outputCountByTopic } = expected;
  const secondCountByTopic = countByTopic(collectNormalizedResults(secondRun, normalizeTopicName));

  // Ignores the number of records in compacted topics and those of `--compare TOPIC=last`. Their
  // last values show a loss, however many updates came before.
  const isCounted = (topic: string): boolean =>
    comparisons.get(topic)?.mode !== 'none' &&
    comparisonModeByTopic.get(topic) !== 'last' &&
    !firstRun.compactedTopics.has(topic);
  const varyingTopics = new Set([
    ...listTopicsUncheckedForLoss(expected),
    ...[...comparisons.keys()].filter(
      (topic) =>
        isCounted(topic) && outputCountByTopic.get(topic) !== secondCountByTopic.get(topic),
    ),
  ]);
  if (varyingTopics.size === 0) return undefined;

  const countTexts = [...varyingTopics].map(
    (topic) =>
      `${outputCountByTopic.get(topic) ?? 0} and ${secondCountByTopic.get(topic) ?? 0} in ${toTopicLabel(topic)}`,
  );
  return (
    `the two runs without an event have different results: ${countTexts.join(', ')}. ` +
    'The exits may have lost or repeated some of them. Find the cause of the exits first'
  );
}
