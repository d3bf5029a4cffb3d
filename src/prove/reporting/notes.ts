/**
 * The notes in the report of `prove` on what the comparison of results leaves out, and on the
 * events (injected failures) that the given input makes less effective.
 */
import { tryParseJsonObjectOrArray } from '../../basics/json.ts';
import { BASE64_PREFIX } from '../comparing/outputs.ts';
import {
  CHECK_ROWS_NAME_IN_IGNORE_FLAG,
  type ComparisonOptions,
  type ExpectedResults,
  isPathWithinField,
  type DifferenceKind,
  toTopicLabel,
  collectOutputRecords,
} from '../comparing/expected.ts';
import { listShareGroupIds } from '../running/requests.ts';
import { CHECK_OUTPUT_PSEUDO_TOPIC, toIgnoreFlagPath } from '../comparing/rows.ts';
import type { RunResult } from '../running/run.ts';
import { collectValuesByPath } from '../comparing/varying.ts';

const LABEL_BY_DIFFERENCE_KIND: Readonly<Record<DifferenceKind, string>> = {
  lost: 'lost records',
  added: 'new records',
  wrong: 'wrong records',
  doubled: 'records that are there twice',
  misplaced: 'the order of records',
};

const DESCRIPTION_BY_COMPARISON_MODE = {
  all: 'all records are compared',
  last: 'only the last value of each key is compared',
  none: 'not compared',
};

export function buildComparisonNotes(
  expected: ExpectedResults,
  run: RunResult,
  options: ComparisonOptions,
): string[] {
  const singlePartitionTopics = [...run.inputPartitionCountByTopic]
    .filter(([, count]) => count === 1)
    .map(([topic]) => topic);

  return [
    ...explainUncheckedKinds(expected),
    ...explainFullyIgnoredParts(expected, run, options),
    ...explainComparisonModes(expected, options),
    ...explainUncheckedOrder(expected, run, options),
    ...formatNote(
      findUnknownIgnoredFields(expected, run, options),
      '--ignore names it, but no record has this field',
    ),
    ...formatNote(
      [...expected.inputCountByTopic.keys()].slice(0, -1),
      'no records are kept for the time after an event, because the last topic of --input may refer to them',
    ),
    ...formatNote(
      singlePartitionTopics,
      'all input is in one partition. This weakens second-instance, because only one process gets records, and killed, deployed ' +
        'and session-ends, because no commit can cover the unfinished records of another partition',
    ),
  ];
}

function explainUncheckedKinds({ ignoredDifferenceKindsByTopic }: ExpectedResults): string[] {
  return [...ignoredDifferenceKindsByTopic].map(([topic, kinds]) => {
    const labels = [...kinds].map((kind) => LABEL_BY_DIFFERENCE_KIND[kind]);
    return `${toTopicLabel(topic)} differs between two runs without an event. Not checked there: ${labels.join(', ')}`;
  });
}

function explainComparisonModes(
  { comparisons, outputCountByTopic }: ExpectedResults,
  { comparisonModeByTopic }: ComparisonOptions,
): string[] {
  return [...comparisons].flatMap(([topic, { mode, reason }]) => {
    if (!outputCountByTopic.has(topic) && comparisonModeByTopic.has(topic)) {
      return formatNote([topic], '--compare names it, but the application does not write to it');
    }

    if (reason === undefined) return [];
    return formatNote([topic], `${DESCRIPTION_BY_COMPARISON_MODE[mode]}, because ${reason}`);
  });
}

function explainUncheckedOrder(
  expected: ExpectedResults,
  run: RunResult,
  { unorderedTopics }: ComparisonOptions,
): string[] {
  const { inputCountByTopic, intermediateTopics } = expected;
  const shareGroups = listShareGroupIds(run.requests);

  return [
    ...formatNote(
      intermediateTopics.reorderingTopics,
      'other records overtake those that pass through here, so that order is not checked in any topic',
    ),
    ...formatNote(shareGroups, 'order is not checked, because a share group promises none'),
    ...formatNote(
      inputCountByTopic.size > 0 ? shareGroups : [],
      'prove has set share.auto.offset.reset=earliest. Without it, the group skips the first records of a new partition',
    ),
    ...formatNote(
      inputCountByTopic.size > 1 ? [...inputCountByTopic.keys()] : [],
      'order is not checked, because Kafka has no order between topics',
    ),
    ...formatNote(
      [...unorderedTopics].filter((topic) => expected.outputCountByTopic.has(topic)),
      'order is not checked, because of --ignore-order',
    ),
    ...formatNote(
      [...unorderedTopics].filter((topic) => !expected.outputCountByTopic.has(topic)),
      '--ignore-order names it, but the application does not write to it',
    ),
  ];
}

const formatNote = (names: readonly string[], text: string): string[] =>
  names.length === 0 ? [] : [`${names.join(', ')}: ${text}`];

/** Explains why a whole key or value is ignored, instead of one field. */
function explainFullyIgnoredParts(
  { varyingFields, normalizeTopicName }: ExpectedResults,
  { outputs }: RunResult,
  { ignoredFields }: ComparisonOptions,
): string[] {
  return [...varyingFields].flatMap(([topic, paths]) =>
    (['key', 'value'] as const).flatMap((part) => {
      if (!paths.has(part) || ignoredFields.get(topic)?.has(part) === true) return [];

      const texts = outputs
        .filter((record) => normalizeTopicName(record.topic) === topic)
        .flatMap((record) => record[part] ?? []);
      if (texts.every((text) => tryParseJsonObjectOrArray(text) !== undefined)) return [];

      const dataDescription = texts.some((text) => text.startsWith(BASE64_PREFIX))
        ? 'binary data that no schema in the registry of the run decodes'
        : 'text without fields';
      return [
        `${topic}: the ${part}s vary between runs, and are ${dataDescription}. So each ${part} is ignored as a whole`,
      ];
    }),
  );
}

function findUnknownIgnoredFields(
  { normalizeTopicName }: ExpectedResults,
  run: RunResult,
  { ignoredFields }: ComparisonOptions,
): string[] {
  const records = collectOutputRecords(run);
  return [...ignoredFields].flatMap(([name, fields]) => {
    // The rows that `--check` prints count as records of `CHECK_OUTPUT_PSEUDO_TOPIC`.
    const topicRecords = records.filter(
      ({ topic }) =>
        normalizeTopicName(topic) === name ||
        (topic === CHECK_OUTPUT_PSEUDO_TOPIC && name === CHECK_ROWS_NAME_IN_IGNORE_FLAG),
    );

    const paths = [...collectValuesByPath(topicRecords).keys()].map(toIgnoreFlagPath);
    return [...fields]
      .filter((field) => !paths.some((path) => isPathWithinField(path, field)))
      .map((field) => `${name}.${field}`);
  });
}
