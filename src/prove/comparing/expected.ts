/**
 * Derives the expected results from two runs without an event (an injected failure), and compares
 * other runs with them. The rows that `--check` prints count as records of
 * `CHECK_OUTPUT_PSEUDO_TOPIC`.
 */
import { formatCountWithNoun } from '../../basics/plural.ts';
import { compareRecords, type RecordDifference, type OutputRecord } from './comparison.ts';
import { countDistinctRecords, findHarmlesslyChangedFields } from './incidental.ts';
import { toComparableInput } from './outputs.ts';
import { listShareGroupIds } from '../running/requests.ts';
import {
  findChangedCheckCommandRows,
  CHECK_OUTPUT_PSEUDO_TOPIC,
  toIgnoreFlagPath,
} from './rows.ts';
import type { RunResult } from '../running/run.ts';
import type { ProofSetup } from '../setup.ts';
import {
  type IntermediateTopics,
  findIntermediateTopics,
  findTopicsWrittenAndRead,
} from './side-topics.ts';
import { hasTestResults } from '../reporting/test-output.ts';
import { type TopicNameNormalizer, createTopicNameNormalizer } from './topic-names.ts';
import { type TopicComparison, selectComparedRecords, chooseTopicComparisons } from './topics.ts';
import {
  mergeFieldPaths,
  detectVaryingFields,
  listRecordLeafFields,
  MASKED_VALUE,
  maskFurtherFields,
  maskVaryingFields,
  type FieldPathsByTopic,
  collectValuesByPath,
} from './varying.ts';
import { type CallResultKind, type CallsAndResults, compareCallResults } from './call-results.ts';

/** The name that stands for the rows of `--check` in `--ignore`. */
export const CHECK_ROWS_NAME_IN_IGNORE_FLAG = 'check';

export type DifferenceKind = keyof RecordDifference;

export interface ExpectedResults {
  /**
   * The records of a run without an event, and its rows of `--check`, with the varying fields
   * masked.
   */
  readonly outputs: readonly OutputRecord[];
  /** The input records as text, for finding the record that a dead letter belongs to. */
  readonly inputs: readonly OutputRecord[];
  /** The number of input records by topic. */
  readonly inputCountByTopic: ReadonlyMap<string, number>;
  /**
   * The number of records that the first run wrote to each topic, including topics that are not
   * compared.
   */
  readonly outputCountByTopic: ReadonlyMap<string, number>;
  readonly varyingFields: FieldPathsByTopic;
  readonly normalizeTopicName: TopicNameNormalizer;
  /**
   * The kinds of differences that each topic shows even between runs without an event. They are
   * ignored, because they prove nothing about an event.
   */
  readonly ignoredDifferenceKindsByTopic: ReadonlyMap<string, ReadonlySet<DifferenceKind>>;
  /**
   * Topics in which so much of the values is ignored that only the keys and the number of records
   * are compared.
   */
  readonly countOnlyTopics: ReadonlySet<string>;
  /**
   * The topics whose order is not compared: those of `--ignore-order`, or all if a share group
   * reads the input.
   */
  readonly unorderedTopics: ReadonlySet<string>;
  readonly intermediateTopics: IntermediateTopics;
  /** How each topic is compared. */
  readonly comparisons: ReadonlyMap<string, TopicComparison>;
  /** Whether the command prints the results of tests. */
  readonly printsTestResults: boolean;
  readonly isExactlyOnce: boolean;
  /** With `--caller`: the results that each accepted call needs. Nothing else is compared then. */
  readonly callResultKinds?: readonly CallResultKind[];
}

interface RunOutputs extends Pick<RunResult, 'outputs' | 'checkCommandRows'> {
  readonly calls?: { readonly acceptedIds: readonly string[] };
}

export type ComparisonOptions = Pick<
  ProofSetup,
  'input' | 'ignoredFields' | 'unorderedTopics' | 'comparisonModeByTopic'
>;

export const collectOutputRecords = ({ outputs, checkCommandRows }: RunOutputs): OutputRecord[] => [
  ...outputs,
  ...findChangedCheckCommandRows(checkCommandRows),
];

export function deriveExpectedResults(
  firstRun: RunResult,
  secondRun: RunResult,
  options: ComparisonOptions,
  isExactlyOnce: boolean | undefined,
): ExpectedResults {
  const inputCountByTopic = countByTopic(options.input);
  const normalizeTopicName = createTopicNameNormalizer(
    listOutputTopics(firstRun),
    listOutputTopics(secondRun),
  );
  const intermediateTopics = findIntermediateTopics(
    { ...firstRun, outputs: [...firstRun.outputs, ...secondRun.outputs] },
    inputCountByTopic,
  );

  const normalizeNames = (topics: Iterable<string>): Set<string> =>
    new Set([...topics].map(normalizeTopicName));
  const firstResults = collectNormalizedResults(firstRun, normalizeTopicName);
  const secondResults = collectNormalizedResults(secondRun, normalizeTopicName);
  const comparisons = chooseTopicComparisons(firstResults, secondResults, {
    compactedTopics: normalizeNames(firstRun.compactedTopics),
    readBackTopics: normalizeNames(findTopicsWrittenAndRead(firstRun)),
    retryTopics: intermediateTopics.retryTopics,
    inputCount: options.input.length,
    comparisonModeByTopic: options.comparisonModeByTopic,
  });

  const firstRecords = selectComparedRecords(comparisons, firstResults);
  const secondRecords = selectComparedRecords(comparisons, secondResults);
  const varyingFields = findFieldsToMask(firstRecords, secondRecords, options.ignoredFields);
  const outputs = maskVaryingFields(firstRecords, varyingFields);
  const remainingDifference = compareRecords(
    outputs,
    maskVaryingFields(secondRecords, varyingFields),
  );

  // Drops `check` from the topics with varying fields, because in `--ignore` it stands for the
  // rows. It stays if the application writes to a topic with that name.
  const isTopicName = (name: string): boolean =>
    name !== CHECK_ROWS_NAME_IN_IGNORE_FLAG || outputs.some(({ topic }) => topic === name);
  const initialCounts =
    firstRun.checkCommandRows === undefined ? [] : [[CHECK_OUTPUT_PSEUDO_TOPIC, 0] as const];
  const usesShareGroup = listShareGroupIds(firstRun.requests).length > 0;

  return {
    outputs,
    inputs: options.input.map(toComparableInput),
    inputCountByTopic,
    outputCountByTopic: new Map([...initialCounts, ...countByTopic(firstResults)]),
    varyingFields: new Map([...varyingFields].filter(([name]) => isTopicName(name))),
    normalizeTopicName,
    ignoredDifferenceKindsByTopic: collectUncheckedKinds(remainingDifference),
    countOnlyTopics: findCountOnlyTopics(outputs, varyingFields),
    unorderedTopics: usesShareGroup ? new Set(comparisons.keys()) : options.unorderedTopics,
    intermediateTopics,
    comparisons,
    printsTestResults: firstRun.isTest && hasTestResults(firstRun.outputTail),
    isExactlyOnce: isExactlyOnce ?? firstRun.requests.some(({ api }) => api === 'EndTxn'),
  };
}

/**
 * Returns the fields of `--ignore`, and those that differ between the two runs without an event.
 */
function findFieldsToMask(
  firstRecords: readonly OutputRecord[],
  secondRecords: readonly OutputRecord[],
  ignoredFields: FieldPathsByTopic,
): FieldPathsByTopic {
  const ignoredColumns = resolveIgnoredColumns(ignoredFields, firstRecords);
  const ignoredPaths = mergeFieldPaths(ignoredFields, ignoredColumns);
  const { varyingFields } = detectVaryingFields(firstRecords, secondRecords, ignoredPaths);

  // Incidental fields, such as serial ids and offsets, may differ even in a correct application.
  const incidentalFields = findHarmlesslyChangedFields(
    maskVaryingFields(firstRecords, varyingFields),
    maskVaryingFields(secondRecords, varyingFields),
  );
  return mergeFieldPaths(varyingFields, incidentalFields);
}

export interface ComparisonResult {
  readonly difference: RecordDifference;
  /**
   * Fields such as serial ids and offsets, which were ignored only for this run because they
   * explain a harmless difference.
   */
  readonly incidentalFields: FieldPathsByTopic;
}

/**
 * Compares a run's results with the expected ones. `retryTopics` are the topics that this run has
 * used for retries; those that `expected` does not know are left out.
 */
export function compareWithExpected(
  expected: ExpectedResults,
  run: RunOutputs,
  retryTopics: readonly string[] = [],
): ComparisonResult {
  if (expected.callResultKinds !== undefined) {
    return {
      difference: compareCallResults(
        expected.callResultKinds,
        collectCallsAndResults(expected, run),
      ),
      incidentalFields: new Map(),
    };
  }

  const { outputs, varyingFields, normalizeTopicName, comparisons } = expected;
  const skippedTopics = retryTopics.filter((topic) => !comparisons.has(topic));
  const results = collectNormalizedResults(run, normalizeTopicName, skippedTopics);
  const actualRecords = maskVaryingFields(
    selectComparedRecords(comparisons, results),
    varyingFields,
  );

  const incidentalFields = findHarmlesslyChangedFields(outputs, actualRecords);
  return {
    difference: compareRecords(
      maskFurtherFields(outputs, incidentalFields),
      maskFurtherFields(actualRecords, incidentalFields),
    ),
    incidentalFields,
  };
}

export const collectCallsAndResults = (
  { normalizeTopicName, comparisons }: ExpectedResults,
  run: RunOutputs,
): CallsAndResults => ({
  acceptedIds: run.calls?.acceptedIds ?? [],
  records: collectNormalizedResults(run, normalizeTopicName).filter(
    ({ topic }) => comparisons.get(topic)?.mode !== 'none',
  ),
});

export const collectNormalizedResults = (
  run: RunOutputs,
  normalizeTopicName: TopicNameNormalizer,
  retryTopics: readonly string[] = [],
): OutputRecord[] =>
  collectOutputRecords(run)
    .filter(({ topic }) => !retryTopics.includes(topic))
    .map((record) => ({ ...record, topic: normalizeTopicName(record.topic) }));

const listOutputTopics = ({ outputs }: RunResult): ReadonlySet<string> =>
  new Set(outputs.map(({ topic }) => topic));

export const countByTopic = (records: readonly { readonly topic: string }[]): Map<string, number> =>
  new Map(
    [...Map.groupBy(records, ({ topic }) => topic)].map(([topic, topicRecords]) => [
      topic,
      topicRecords.length,
    ]),
  );

function resolveIgnoredColumns(
  ignoredFields: FieldPathsByTopic,
  records: readonly OutputRecord[],
): FieldPathsByTopic {
  const ignoredColumns = ignoredFields.get(CHECK_ROWS_NAME_IN_IGNORE_FLAG);
  if (ignoredColumns === undefined) return new Map();

  const rows = records.filter(({ topic }) => topic === CHECK_OUTPUT_PSEUDO_TOPIC);
  const paths = [...collectValuesByPath(rows).keys()];
  const isIgnored = (path: string): boolean =>
    [...ignoredColumns].some((column) => isPathWithinField(toIgnoreFlagPath(path), column));
  return new Map([[CHECK_OUTPUT_PSEUDO_TOPIC, new Set(paths.filter(isIgnored))]]);
}

export const isPathWithinField = (path: string, field: string): boolean =>
  path === field || path.startsWith(`${field}.`);

function collectUncheckedKinds(
  difference: RecordDifference,
): ExpectedResults['ignoredDifferenceKindsByTopic'] {
  const uncheckedKindsByTopic = new Map<string, Set<DifferenceKind>>();
  const markUnchecked = (
    kinds: readonly DifferenceKind[],
    records: readonly OutputRecord[],
  ): void => {
    for (const { topic } of records) {
      for (const kind of kinds) {
        uncheckedKindsByTopic.getOrInsertComputed(topic, () => new Set()).add(kind);
      }
    }
  };

  // Ignores both lost and added records, because what one run lacks shows as added when the runs
  // are compared the other way round.
  const wrongRecords = difference.wrong.map((change) => change.found);
  markUnchecked(['lost', 'added'], [...difference.lost, ...difference.added]);
  markUnchecked(['lost', 'added', 'wrong'], wrongRecords);
  markUnchecked(['doubled'], difference.doubled);
  markUnchecked(['misplaced'], difference.misplaced);

  return uncheckedKindsByTopic;
}

function findCountOnlyTopics(
  outputs: readonly OutputRecord[],
  varyingFields: FieldPathsByTopic,
): ReadonlySet<string> {
  const topics = new Set<string>();
  for (const [topic, records] of Map.groupBy(outputs, (record) => record.topic)) {
    if ((varyingFields.get(topic)?.size ?? 0) === 0) continue;

    const values = records
      .filter(({ value }) => value !== null)
      .flatMap(listRecordLeafFields)
      .filter(([path]) => isPathWithinField(path, 'value'));
    const isMasked = values.length > 0 && values.every(([, leaf]) => leaf === MASKED_VALUE);
    if (isMasked || (records.length > 1 && countDistinctRecords(records) === 1)) topics.add(topic);
  }

  return topics;
}

export const toTopicLabel = (topic: string): string =>
  topic === CHECK_OUTPUT_PSEUDO_TOPIC ? '--check' : topic;

/** The topics in which one run without an event lacks records of the other. */
export const listTopicsUncheckedForLoss = ({
  ignoredDifferenceKindsByTopic,
}: ExpectedResults): string[] =>
  [...ignoredDifferenceKindsByTopic].flatMap(([topic, kinds]) =>
    kinds.has('lost') ? [topic] : [],
  );

/**
 * Lists the topics in which a lost record would be detected, with their numbers of expected
 * records.
 */
export function listTopicsCheckedForLoss(
  expected: ExpectedResults,
): [topic: string, count: number][] {
  const uncheckedTopics = listTopicsUncheckedForLoss(expected);
  return [...countByTopic(expected.outputs)].filter(([topic]) => !uncheckedTopics.includes(topic));
}

/** Names all data that a verdict is based on, for the report. */
export function describeComparedData(expected: ExpectedResults): string {
  if (expected.callResultKinds !== undefined) {
    const labels = expected.callResultKinds.flatMap(({ topics }) => topics.map(toTopicLabel));
    return `the ids of the accepted calls with ${[...new Set(labels)].join(', ')}`;
  }

  const descriptions = listTopicsCheckedForLoss(expected).map(([topic, count]) => {
    const recordNoun = expected.comparisons.get(topic)?.mode === 'last' ? 'last value' : 'record';
    const noun = topic === CHECK_OUTPUT_PSEUDO_TOPIC ? 'row' : recordNoun;
    const description = `${formatCountWithNoun(count, noun)} of ${toTopicLabel(topic)}`;
    return expected.countOnlyTopics.has(topic) ? `${description} (without values)` : description;
  });

  if (expected.printsTestResults) descriptions.unshift('the result of the tests');
  return descriptions.join(', ');
}

/** Names fields as `--ignore` takes them. */
export function listFieldNames(varyingFields: FieldPathsByTopic): string[] {
  const fieldNames = [...varyingFields].flatMap(([topic, paths]) => {
    const prefix = topic === CHECK_OUTPUT_PSEUDO_TOPIC ? CHECK_ROWS_NAME_IN_IGNORE_FLAG : topic;
    return [...paths].map((path) => `${prefix}.${toIgnoreFlagPath(path)}`);
  });
  return [...new Set(fieldNames)];
}

export const formatIgnoredFields = (varyingFields: FieldPathsByTopic): string =>
  listFieldNames(varyingFields).join(', ');
