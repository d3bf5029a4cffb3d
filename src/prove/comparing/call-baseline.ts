/**
 * Derives the expected results of a service that the command of `--caller` calls, from two runs
 * without an event (an injected failure).
 */
import { explainUnmatchedIds, learnCallResultKinds } from './call-results.ts';
import { collectCallsAndResults, type ExpectedResults, toTopicLabel } from './expected.ts';
import type { RunResult } from '../running/run.ts';

/**
 * Changes `expected` so that a run is checked only for whether each accepted call has its results,
 * found by the call's id. The varying fields and ignored differences are cleared, because they no
 * longer matter.
 */
export const withExpectedCalls = (
  expected: ExpectedResults,
  runs: readonly RunResult[],
): ExpectedResults => ({
  ...expected,
  varyingFields: new Map(),
  ignoredDifferenceKindsByTopic: new Map(),
  countOnlyTopics: new Set(),
  callResultKinds: learnCallResultKinds(runs.map((run) => collectCallsAndResults(expected, run))),
});

export function explainUncomparedCalls(
  runs: readonly RunResult[],
  expected: ExpectedResults,
): string | undefined {
  if (expected.callResultKinds?.length === 0) {
    return explainUnmatchedIds(runs.map((run) => collectCallsAndResults(expected, run)));
  }

  const hasRepeatedId = runs.some(
    ({ calls }) => new Set(calls?.acceptedIds).size !== calls?.acceptedIds.length,
  );
  if (hasRepeatedId) return '--caller prints an id twice. Give each call an id of its own';

  // If the service writes records, some of them must be compared. Comparing only the rows of
  // `--check` would let a service pass that loses its records.
  const uncomparedTopics = listUncomparedTopics(expected);
  const writtenTopics = runs.flatMap(({ outputs }) => outputs.map(({ topic }) => topic));
  const comparesRecords = writtenTopics.some(
    (topic) => !uncomparedTopics.includes(expected.normalizeTopicName(topic)),
  );
  if (comparesRecords) return undefined;
  return 'without any event, the rows of --check have the id of each accepted call, but the records do not. Print an id that is in their keys or values';
}

const listUncomparedTopics = ({
  outputCountByTopic,
  callResultKinds = [],
}: ExpectedResults): string[] =>
  [...outputCountByTopic.keys()].filter(
    (topic) => !callResultKinds.some(({ topics }) => topics.includes(topic)),
  );

export const buildCallNotes = (expected: ExpectedResults): string[] =>
  listUncomparedTopics(expected).map((topic) => {
    const comparison = expected.comparisons.get(topic);
    const reason =
      comparison?.mode === 'none'
        ? comparison.reason
        : 'it does not have the id of each accepted call';
    return `${toTopicLabel(topic)}: not compared, because ${reason}`;
  });
