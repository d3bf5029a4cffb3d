/**
 * Judges one run with an event (an injected failure), from the records that the application wrote
 * and the rows that `--check` printed. A strike is one injection of the event.
 */
import { formatCountWithNoun } from '../../basics/plural.ts';
import type { RecordDifference, OutputRecord } from '../comparing/comparison.ts';
import { differsOnlyByIncreasedNumber } from '../comparing/counts.ts';
import type { ProofEvent } from '../events/events.ts';
import {
  describeComparedData,
  countByTopic,
  compareWithExpected,
  type ExpectedResults,
  listFieldNames,
  formatIgnoredFields,
  type DifferenceKind,
} from '../comparing/expected.ts';
import { sumLag } from '../running/lag.ts';
import { explainUncomparedValues } from '../comparing/nothing-compared.ts';
import { formatRecordIfCheckCommandRow, CHECK_OUTPUT_PSEUDO_TOPIC } from '../comparing/rows.ts';
import type { RunResult } from '../running/run.ts';
import { findIntermediateTopics, hasDeadLetterRetryOrErrorName } from '../comparing/side-topics.ts';
import { includesOutage } from '../events/strike.ts';
import {
  reportsRefusedWrite,
  haveTestsPassed,
  hasTestResults,
  describeCommandFailure,
} from '../reporting/test-output.ts';
import { maskFurtherFields, mergeFieldPaths } from '../comparing/varying.ts';
import {
  classifyMissingResults,
  createCallLetterMatcher,
  createLetterMatcher,
  explainUnmatchedResults,
  toContentKey,
} from './dead-letters.ts';
import { mayWeatherHaveFailedWrite } from './failed-writes.ts';

/**
 * `twice`: records are there twice, which is fine for at-least-once. `missed`: the event cannot
 * happen. `not-judged`: nothing shows whether the application survived; the note says why.
 */
export type Verdict = 'survived' | 'twice' | 'failed' | 'missed' | 'not-judged';

export interface WrongRecord {
  /**
   * The record that was expected instead. Undefined if `found` is an additional record that
   * replaces none.
   */
  readonly expected: OutputRecord | undefined;
  /** The record that the application has written. */
  readonly found: OutputRecord;
}

interface Defects {
  readonly lost: readonly OutputRecord[];
  /** One entry for each copy too many. */
  readonly doubled: readonly OutputRecord[];
  readonly wrong: readonly WrongRecord[];
  /** The records that are out of order within their key. */
  readonly order: readonly OutputRecord[];
}

export interface Judgement extends Defects {
  readonly verdict: Verdict;
  /** A remark for the report, such as the reason for `not-judged`. */
  readonly note: string | undefined;
  /**
   * A sentence with the offsets, if the service has processed committed input again and so
   * duplicated results.
   */
  readonly replay?: string | undefined;
  /** Names the data that was compared for the verdict. */
  readonly compared?: string;
  /** The fields that were not compared. */
  readonly ignored?: readonly string[];
  /** How a service has stopped before the end of its input. */
  readonly halt?: 'stuck' | 'exits at a bad record' | 'exits again and again' | undefined;
}

/** The judgement for a run in which no strike has hit. */
export const FAULT_NOT_INJECTED_JUDGEMENT: Judgement = {
  verdict: 'missed',
  note: undefined,
  lost: [],
  doubled: [],
  wrong: [],
  order: [],
};

/**
 * Compares one run with the expected results. The verdict is provisional: `attempt.ts` keeps it
 * only if the event took place, and `confirmation.ts` keeps a failure only if a control run without
 * the event is clean.
 */
export function judgeRun(run: RunResult, event: ProofEvent, expected: ExpectedResults): Judgement {
  const { retryTopics, reorderingTopics } = findIntermediateTopics(run, expected.inputCountByTopic);
  // Of this run's `reorderingTopics`, only retry topics count. A run that loses records writes
  // fewer to every topic, which makes any of them look like a reordering one.
  const mayBeReordered =
    // With `--worst-case`, the broker delivers partitions in another order.
    event.isWorstCase === true ||
    expected.intermediateTopics.reorderingTopics.length > 0 ||
    reorderingTopics.some((topic) => retryTopics.includes(topic));

  const { difference, incidentalFields } = compareWithExpected(expected, run, retryTopics);
  const checkedDifference = filterCheckedDifferences(difference, expected, mayBeReordered);
  const notes: string[] = [];
  if (incidentalFields.size > 0) {
    const fieldNames = formatIgnoredFields(incidentalFields);
    notes.push(`also ignored, because an event may change them: ${fieldNames}`);
  }

  const strikeCount = run.strikeHits.length;
  // An outage or overlapping faults may fail a write for longer than its retries last. The run is
  // then judged like one with a refused write, which may become a dead letter.
  const hasFailedWrites =
    (event.outage?.failsWrites === true && includesOutage(run.strikeHits)) ||
    mayWeatherHaveFailedWrite(run, expected);
  const judgedEvent: ProofEvent = hasFailedWrites
    ? { ...event, requiresAppToReportError: true }
    : event;
  let defects = findDefects(checkedDifference, judgedEvent, expected, strikeCount, notes);
  const outputs = maskFurtherFields(expected.outputs, incidentalFields);
  const { lost: lostRecords, unmatchedReason } = excuseByDeadLetters(
    defects.lost,
    judgedEvent.requiresAppToReportError === true ? listDeadLetters(checkedDifference) : [],
    run,
    { ...expected, outputs },
    notes,
  );
  defects = { ...defects, lost: lostRecords };
  if (event.hasUnreadableRecord === true) {
    defects = withoutIncreasedCounts(defects, expected, strikeCount, notes);
  }

  const haltReason = getHaltReason(run, event);
  if (haltReason !== undefined) defects = withoutPendingResults(defects, run, expected, notes);
  else if (listRestartExitCodes(run).length > 0) notes.push(describeExits(run, event));

  if (run.calls?.recovery === 'stuck') notes.push('the service accepted no call after the strike');
  if (isHangingAfterTestsPassed(run)) {
    notes.push('the tests passed, but the process stayed: a client is probably still open');
  }

  const commonFields = {
    compared: describeComparedData(expected),
    ignored: listFieldNames(mergeFieldPaths(expected.varyingFields, incidentalFields)),
    halt: haltReason,
    replay: describeReplay(run, defects, expected),
    ...toReadableDefects(defects),
  };

  const isJudgedByExit = run.isTest && haltReason === undefined && !isHangingAfterTestsPassed(run);
  const exitJudgement = isJudgedByExit ? judgeTestExit(run, event) : undefined;
  if (exitJudgement !== undefined) return { ...commonFields, ...exitJudgement };

  const hasCrashed =
    event.forbidsApplicationErrorExit === true &&
    listRestartExitCodes(run).some((exitCode) => exitCode !== 0);
  const verdict =
    haltReason === undefined && !hasCrashed ? decideVerdict(defects, expected) : 'failed';

  const inconclusiveReason =
    verdict === 'failed'
      ? undefined
      : (unmatchedReason ?? explainUncomparedValues(expected) ?? explainUncheckedRecovery(run));
  if (inconclusiveReason !== undefined) {
    return { ...commonFields, verdict: 'not-judged', note: inconclusiveReason };
  }
  return { ...commonFields, verdict, note: notes.length === 0 ? undefined : notes.join('; ') };
}

/**
 * Returns a sentence if committed input was processed again: the service has reread it, and there
 * are more duplicates than the uncommitted input explains. A service that rereads only to restore
 * its state causes no such duplicates.
 */
function describeReplay(
  { reread }: RunResult,
  { doubled: duplicates }: Defects,
  expected: ExpectedResults,
): string | undefined {
  if (reread === undefined) return undefined;

  const { partitionName, fetchOffset, committedOffset, uncommittedCount } = reread;
  if (dropResultsOfInputs(duplicates, expected, uncommittedCount).length === 0) return undefined;
  return `${partitionName} was processed again from offset ${fetchOffset}, although offset ${committedOffset} was committed`;
}

const explainUncheckedRecovery = ({ calls }: RunResult): string | undefined =>
  calls?.recovery === 'no-call-left'
    ? '--caller ended before the service had accepted a call after a strike. Let it go on after a refused call, and make more calls'
    : undefined;

export function formatDefectCounts(defects: Defects): string[] {
  const countTexts: string[] = [];
  if (defects.lost.length > 0) countTexts.push(`${defects.lost.length} lost`);
  if (defects.wrong.length > 0) countTexts.push(`${defects.wrong.length} wrong`);
  if (defects.order.length > 0) countTexts.push(`${defects.order.length} out of order`);
  if (defects.doubled.length > 0) countTexts.push(`${defects.doubled.length} twice`);
  return countTexts;
}

function decideVerdict(defects: Defects, { isExactlyOnce }: ExpectedResults): Verdict {
  if (defects.lost.length + defects.order.length + defects.wrong.length > 0) return 'failed';
  if (defects.doubled.length === 0) return 'survived';
  return isExactlyOnce ? 'failed' : 'twice';
}

/**
 * Leaves out the kinds of differences that also occur without an event, and misplaced records where
 * order is not checked.
 */
function filterCheckedDifferences(
  {
    lost: lostRecords,
    doubled: duplicates,
    wrong: wrongRecords,
    misplaced: outOfOrderRecords,
    added: addedRecords,
  }: RecordDifference,
  expected: ExpectedResults,
  mayBeReordered: boolean,
): RecordDifference {
  const { ignoredDifferenceKindsByTopic, unorderedTopics, inputCountByTopic } = expected;
  const isChecked = (kind: DifferenceKind, { topic }: OutputRecord): boolean =>
    ignoredDifferenceKindsByTopic.get(topic)?.has(kind) !== true;
  const isOrdered = ({ topic }: OutputRecord): boolean =>
    !mayBeReordered && !unorderedTopics.has(topic) && inputCountByTopic.size <= 1;

  return {
    lost: lostRecords.filter((record) => isChecked('lost', record)),
    doubled: duplicates.filter((record) => isChecked('doubled', record)),
    wrong: wrongRecords.filter(({ found: actual }) => isChecked('wrong', actual)),
    misplaced: outOfOrderRecords.filter(
      (record) => isChecked('misplaced', record) && isOrdered(record),
    ),
    added: addedRecords.filter((record) => isChecked('added', record)),
  };
}

/**
 * Turns the differences into defects. Leaves out those that the event also causes in a correct
 * application, and adds notes on them to `notes`.
 */
function findDefects(
  difference: RecordDifference,
  event: ProofEvent,
  expected: ExpectedResults,
  strikeCount: number,
  notes: string[],
): Defects {
  const { added: addedRecords, misplaced: outOfOrderRecords } = difference;
  const duplicates =
    event.addsInputRecord === true
      ? dropResultsOfInputs(difference.doubled, expected, strikeCount)
      : difference.doubled;
  if (duplicates.length < difference.doubled.length && event.hasUnreadableRecord !== true) {
    notes.push('the record that arrived twice has its result twice');
  }

  const unexplainedRecords = findUnexplainedRecords(addedRecords, event, expected, strikeCount);
  const explainedRecords = addedRecords.filter(
    (record) => !isRow(record) && !unexplainedRecords.includes(record),
  );
  for (const [topic, count] of countByTopic(explainedRecords)) {
    notes.push(`${formatCountWithNoun(count, 'more record')} in ${topic} than without the event`);
  }

  // The rows of `--check` have no key, so a new row is paired with any missing one as a wrong
  // record.
  const newRows = unexplainedRecords.filter(isRow);
  const replacedRows = difference.lost.filter(isRow).slice(0, newRows.length);
  const lostRecords = difference.lost.filter((record) => !replacedRows.includes(record));

  const surplusRecords = [...newRows, ...unexplainedRecords.filter((record) => !isRow(record))];
  const wrongRecords = [
    ...difference.wrong,
    ...surplusRecords.map((actual, index) => ({ expected: replacedRows[index], found: actual })),
  ];
  return { lost: lostRecords, doubled: duplicates, wrong: wrongRecords, order: outOfOrderRecords };
}

/**
 * Lists the new dead letters with their copies. Copies count, because equal input records have
 * equal dead letters.
 */
function listDeadLetters({ added, doubled }: RecordDifference): OutputRecord[] {
  const letters = added.filter(({ topic }) => hasDeadLetterRetryOrErrorName(topic));
  const letterKeys = new Set(letters.map(toContentKey));
  return [...letters, ...doubled.filter((record) => letterKeys.has(toContentKey(record)))];
}

/**
 * Removes the missing results that have a dead letter. An application that writes a dead letter for
 * a refused write has not lost that record.
 */
function excuseByDeadLetters(
  missingResults: readonly OutputRecord[],
  letters: readonly OutputRecord[],
  { calls }: RunResult,
  expected: ExpectedResults,
  notes: string[],
): { readonly lost: readonly OutputRecord[]; readonly unmatchedReason?: string } {
  if (missingResults.length === 0 || letters.length === 0) return { lost: missingResults };

  const matchLetters =
    calls === undefined
      ? createLetterMatcher(letters, expected)
      : createCallLetterMatcher(letters, calls.acceptedIds, expected);
  const results = classifyMissingResults(missingResults, matchLetters);
  const { excused, unmatched, unmatchedLetters } = results;
  if (excused.length > 0) {
    notes.push(
      `the refused write became a dead letter, in place of ${formatCountWithNoun(excused.length, 'result')}`,
    );
  }

  // Each unmatched dead letter can stand for the results of only one input record, so missing
  // results beyond that number are lost.
  const surplusResults = dropResultsOfInputs(unmatched, expected, unmatchedLetters.length);
  const lost = [...results.lost, ...surplusResults];
  if (unmatched.length === 0) return { lost };
  return { lost, unmatchedReason: explainUnmatchedResults(results) };
}

/**
 * Returns the new records that are wrong: all except those that can come from an input record that
 * a strike has added, or from a write that a strike has failed.
 */
function findUnexplainedRecords(
  addedRecords: readonly OutputRecord[],
  event: ProofEvent,
  expected: ExpectedResults,
  strikeCount: number,
): OutputRecord[] {
  if (event.hasUnreadableRecord === true) {
    return dropResultsOfInputs(addedRecords, expected, strikeCount);
  }

  const regularRecords = addedRecords.filter(({ topic }) => !hasDeadLetterRetryOrErrorName(topic));
  // Any number of dead letters is allowed, because one refusal fails a whole batch, and some
  // clients then refuse further records by themselves.
  if (event.requiresAppToReportError === true) return regularRecords;

  const deadLetters = addedRecords.filter(({ topic }) => hasDeadLetterRetryOrErrorName(topic));
  const mayCauseDeadLetters =
    event.addsInputRecord === true || event.makesStoredWriteSeemFailed === true;
  const affectedInputCount = mayCauseDeadLetters ? strikeCount : 0;
  return [...regularRecords, ...dropResultsOfInputs(deadLetters, expected, affectedInputCount)];
}

const isRow = ({ topic }: OutputRecord): boolean => topic === CHECK_OUTPUT_PSEUDO_TOPIC;

const toReadableDefects = ({
  lost: lostRecords,
  doubled: duplicates,
  wrong: wrongRecords,
  order: outOfOrderRecords,
}: Defects): Defects => ({
  lost: lostRecords.map(formatRecordIfCheckCommandRow),
  doubled: duplicates.map(formatRecordIfCheckCommandRow),
  wrong: wrongRecords.map(({ expected, found: actual }) => ({
    expected: expected && formatRecordIfCheckCommandRow(expected),
    found: formatRecordIfCheckCommandRow(actual),
  })),
  order: outOfOrderRecords,
});

function getHaltReason(
  { isTest, isProducer, remainingLag, hasExhaustedRestarts }: RunResult,
  { hasUnreadableRecord }: ProofEvent,
): Judgement['halt'] {
  if (remainingLag === undefined || (isTest && isProducer !== true)) return undefined;
  if (!hasExhaustedRestarts) return 'stuck';
  return hasUnreadableRecord === true ? 'exits at a bad record' : 'exits again and again';
}

/**
 * Removes the defects that uncommitted input explains, because that input would be read again
 * later. Its results are only late, and rows or last values that sum it up are not final. If more
 * results are missing than it accounts for, the earliest ones are lost.
 */
function withoutPendingResults(
  defects: Defects,
  run: RunResult,
  expected: ExpectedResults,
  notes: string[],
): Defects {
  const { remainingLag = new Map() } = run;
  const uncommittedCount =
    remainingLag.size === 0 ? Infinity : sumLag({ lagByPartition: remainingLag });
  if (uncommittedCount === 0) return defects;

  const wrongRecords = defects.wrong.filter(
    ({ found: actual }) =>
      !isRow(actual) && expected.comparisons.get(actual.topic)?.mode !== 'last',
  );
  const lostRecords = dropResultsOfInputs(
    defects.lost.toReversed(),
    expected,
    uncommittedCount,
  ).reverse();

  const pendingResultCount =
    defects.lost.length - lostRecords.length + defects.wrong.length - wrongRecords.length;
  if (pendingResultCount > 0) {
    const reason = explainPendingResults(run);
    notes.push(
      `${formatCountWithNoun(pendingResultCount, 'result is', 'results are')} missing, but not known to be lost: ${reason}`,
    );
  }

  return { ...defects, lost: lostRecords, wrong: wrongRecords };
}

function explainPendingResults({ isProducer, isTest, hasExhaustedRestarts }: RunResult): string {
  if (isProducer !== true) return 'input is left';
  if (isTest || hasExhaustedRestarts) return 'the producer has not finished';

  // The text names both possibilities, because a producer without state starts over whether it hung
  // or dropped the records.
  return 'a new process wrote again, so the producer hangs, or it has dropped them and starts over because it keeps no state';
}

/**
 * Excuses a wrong last value if it is a count that has only grown by the unreadable records that
 * the strikes added.
 */
function withoutIncreasedCounts(
  defects: Defects,
  expected: ExpectedResults,
  strikeCount: number,
  notes: string[],
): Defects {
  const increasedCounts = defects.wrong.flatMap(({ expected: expectedRecord, found: actual }) => {
    if (expectedRecord === undefined) return [];
    if (expected.comparisons.get(actual.topic)?.mode !== 'last') return [];

    const change = { expected: expectedRecord, found: actual };
    return differsOnlyByIncreasedNumber(change, strikeCount) ? [actual] : [];
  });

  if (increasedCounts.length === 0) return defects;

  // If more counts have grown than the strikes can explain, none of them is excused.
  const unexplainedCounts = dropResultsOfInputs(increasedCounts, expected, strikeCount);
  if (unexplainedCounts.length > 0) return defects;

  notes.push(
    `${formatCountWithNoun(increasedCounts.length, 'count includes', 'counts include')} the records of the strikes`,
  );
  return {
    ...defects,
    wrong: defects.wrong.filter(({ found: actual }) => !increasedCounts.includes(actual)),
  };
}

/** The exit codes after which the application was started again. */
const listRestartExitCodes = ({ isTest, exitCodes }: RunResult): readonly number[] =>
  isTest ? exitCodes.slice(0, -1) : exitCodes;

const isHangingAfterTestsPassed = ({ isTest, exitCodes, outputTail }: RunResult): boolean =>
  isTest && exitCodes.length === 0 && haveTestsPassed(outputTail);

function describeExits(run: RunResult, { hasUnreadableRecord }: ProofEvent): string {
  const locationText = hasUnreadableRecord === true ? ' at the bad record' : '';
  const exitCodesText = listRestartExitCodes(run).join(', then ');
  return `the application exited${locationText} with exit code ${exitCodesText}, and was started again`;
}

/** Judges tests that do not pass or do not end. If they pass, only the records count. */
function judgeTestExit(
  run: RunResult,
  event: ProofEvent,
): Pick<Judgement, 'verdict' | 'note' | 'compared'> | undefined {
  const { exitCodes, outputTail, remainingLag, isProducer } = run;
  const exitCode = remainingLag === undefined ? exitCodes.at(-1) : undefined;
  if (exitCode === 0) return undefined;

  const isHanging = exitCode === undefined && !hasTestResults(outputTail);
  const problem = isHanging ? 'the command did not end' : describeCommandFailure(outputTail);
  // A producer's failure counts even if the event causes an error that it must report, because it
  // was started again, and should have finished its work then.
  if (event.requiresAppToReportError !== true || isProducer === true) {
    return { verdict: 'failed', note: problem };
  }

  if (isHanging) {
    return {
      verdict: 'not-judged',
      note: `${problem}, so that nothing shows whether it noticed the error`,
    };
  }

  // A failed test counts only if its output names the error. Tests also fail if the application
  // drops the error, because the record is then missing.
  if (!reportsRefusedWrite(outputTail)) {
    return {
      verdict: 'not-judged',
      note:
        `${problem}, but not with TOPIC_AUTHORIZATION_FAILED, so the application may have ignored or only logged the error. ` +
        'Let the test fail with the error of the write, or prove the application itself in place of its tests',
    };
  }

  return {
    verdict: 'survived',
    note: `${problem}, so the error was noticed`,
    compared: 'only how the command ended',
  };
}

/**
 * Drops from each topic's `records` as many as `inputCount` input records produce, at the
 * baseline's average number of results for each input record.
 */
function dropResultsOfInputs(
  records: readonly OutputRecord[],
  { inputCountByTopic, outputCountByTopic }: ExpectedResults,
  inputCount: number,
): OutputRecord[] {
  const minInputCount = Math.min(...inputCountByTopic.values());
  const recordsByTopic = Map.groupBy(records, ({ topic }) => topic);

  return [...recordsByTopic].flatMap(([topic, topicRecords]) => {
    const outputCount = outputCountByTopic.get(topic) ?? 1;
    const resultsPerInput = Math.max(1, Math.ceil(outputCount / minInputCount));
    return topicRecords.slice(inputCount * resultsPerInput);
  });
}
