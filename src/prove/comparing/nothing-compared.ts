/**
 * Says why the two runs without an event (an injected failure) leave nothing to compare, for
 * example because the application wrote no records. No event can be judged as survived then.
 */
import { formatCountWithNoun } from '../../basics/plural.ts';
import { listTopicsCheckedForLoss, type ExpectedResults, toTopicLabel } from './expected.ts';
import { findChangedCheckCommandRows, CHECK_OUTPUT_PSEUDO_TOPIC, parseRows } from './rows.ts';
import type { RunResult } from '../running/run.ts';
import { hasDeadLetterOrRetryName, hasDeadLetterRetryOrErrorName } from './side-topics.ts';
import { explainUncomparedCalls } from './call-baseline.ts';

const CHECK_FLAG_ADVICE =
  'If it writes to a database or another service, pass --check COMMAND, which prints that state';

/**
 * Returns the reason with advice for the user, or undefined if the runs have results that can be
 * compared.
 */
export function explainNothingToCompare(
  runs: readonly [RunResult, RunResult],
  expected: ExpectedResults,
): string | undefined {
  const [firstRun] = runs;
  const rowsProblem = runs.map(findRowsProblem).find((reason) => reason !== undefined);
  if (rowsProblem !== undefined) return rowsProblem;
  if (firstRun.calls !== undefined) return explainUncomparedCalls(runs, expected);
  if (expected.ignoredDifferenceKindsByTopic.get(CHECK_OUTPUT_PSEUDO_TOPIC)?.has('lost') === true) {
    return '--check prints other rows after each run without an event. Leave out the columns that vary, or empty the state with --between';
  }
  if (firstRun.checkCommandRows !== undefined || expected.printsTestResults) return undefined;

  const inputCount = [...expected.inputCountByTopic.values()].reduce(
    (sum, count) => sum + count,
    0,
  );
  const inputCountText =
    inputCount === 0 ? '' : ` for its ${formatCountWithNoun(inputCount, 'input record')}`;
  const skippedInputHint =
    inputCount === 0 ? '' : '. If it skips them, its output may say why: pass --keep DIR';
  if (firstRun.outputs.length <= firstRun.outputCountBeforeInput) {
    const advice = firstRun.exceededSizeLimits?.[0] ?? `${CHECK_FLAG_ADVICE}${skippedInputHint}`;
    return `the application wrote no record${inputCountText}, so that nothing can be compared. ${advice}`;
  }

  const topics = [...expected.outputCountByTopic.keys()];
  const results = firstRun.outputs.filter(
    ({ topic }) => !isDeadLetterOrRetryTopic(topic, expected),
  );
  if (inputCount > 0 && results.length <= firstRun.outputCountBeforeInput) {
    const sideTopicsText = topics
      .filter((topic) => isDeadLetterOrRetryTopic(topic, expected))
      .join(', ');
    return (
      `the application wrote only dead letters or retries${inputCountText}, to ${sideTopicsText}. ` +
      `If it cannot read them, its output may say why: pass --keep DIR. ${CHECK_FLAG_ADVICE}`
    );
  }

  if (listResultTopics(expected).length > 0) return undefined;
  if (expected.outputs.length === 0) {
    return 'no topic is left to compare. Choose one with --compare TOPIC=all';
  }

  const differingTopicsText = topics
    .filter((topic) => !isDeadLetterOrRetryTopic(topic, expected))
    .join(', ');
  return (
    `two runs without an event wrote different records to ${differingTopicsText}. Name the fields that vary with --ignore, or empty the state with --between. ` +
    'If a record replaces the earlier ones of its key, pass --compare TOPIC=last'
  );
}

function findRowsProblem({ checkCommandRows }: RunResult, runIndex: number): string | undefined {
  if (checkCommandRows === undefined || findChangedCheckCommandRows(checkCommandRows).length > 0) {
    return undefined;
  }
  if (parseRows(checkCommandRows.linesAfterInput).length === 0) {
    return '--check printed no row after a run without an event. It has to print what the application has stored or sent';
  }

  const advice =
    runIndex === 0
      ? 'Either the application skips its input, or rows of an earlier run are left'
      : 'The rows of the first run are left';
  return `--check printed no row after a run that it had not printed before. ${advice}: empty the state with --between`;
}

/**
 * Whether a topic holds dead letters or retries instead of results. A topic with a name such as
 * `payment-errors` counts only if it gets as many records as the input has.
 */
function isDeadLetterOrRetryTopic(
  topic: string,
  { inputCountByTopic, outputCountByTopic, intermediateTopics }: ExpectedResults,
): boolean {
  if (inputCountByTopic.size === 0) return false;
  if (hasDeadLetterOrRetryName(topic) || intermediateTopics.retryTopics.includes(topic)) {
    return true;
  }
  if (!hasDeadLetterRetryOrErrorName(topic)) return false;

  const outputCount = outputCountByTopic.get(topic) ?? 0;
  return outputCount >= Math.min(...inputCountByTopic.values());
}

const listResultTopics = (expected: ExpectedResults): string[] =>
  listTopicsCheckedForLoss(expected)
    .map(([topic]) => topic)
    .filter((topic) => !isDeadLetterOrRetryTopic(topic, expected));

/**
 * Returns a message if only keys and numbers of records are compared, because the values are
 * ignored; otherwise undefined. A run can then still show a loss, but not that the results are
 * right.
 */
export function explainUncomparedValues(expected: ExpectedResults): string | undefined {
  const { countOnlyTopics, printsTestResults } = expected;
  const areRowsOnlyCounted = countOnlyTopics.has(CHECK_OUTPUT_PSEUDO_TOPIC);
  const topics = areRowsOnlyCounted ? [CHECK_OUTPUT_PSEUDO_TOPIC] : listResultTopics(expected);
  if (printsTestResults && !areRowsOnlyCounted) return undefined;
  if (!topics.every((topic) => countOnlyTopics.has(topic))) return undefined;

  const comparedPartsText = topics.includes(CHECK_OUTPUT_PSEUDO_TOPIC)
    ? 'the number of rows'
    : 'keys and the number of records';
  return `the values of ${topics.map(toTopicLabel).join(', ')} are ignored, so that only ${comparedPartsText} could be compared`;
}
