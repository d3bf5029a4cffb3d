/**
 * Recognizes the topics in which an application puts records aside: to try them again, or as dead
 * letters.
 */
import type { OutputRecord } from './comparison.ts';
import type { ObservedRequest } from '../running/requests.ts';

const createWordPattern = (pattern: string): RegExp =>
  new RegExp(`(?:^|[-._])(?:${pattern})(?:$|[-._\\d])`);

const RETRY_TOPIC_PATTERN = createWordPattern('retry|retries|delay|delayed|backoff');

const DEAD_LETTER_TOPIC_PATTERN = createWordPattern(
  'dlq|dlt|dead|deadletters?|poison|quarantine|parked|parking',
);

/**
 * Names that suggest dead letters, but that an application may also give to a topic of regular
 * results.
 */
const ERROR_TOPIC_PATTERN = createWordPattern(
  'errors?|failed|failures?|invalid|rejected|rejects|bad|skipped|duplicates?',
);

const toKebabCase = (topic: string): string =>
  topic.replaceAll(/([a-z])([A-Z])/g, '$1-$2').toLowerCase();

export const hasDeadLetterOrRetryName = (topic: string): boolean =>
  DEAD_LETTER_TOPIC_PATTERN.test(toKebabCase(topic)) ||
  RETRY_TOPIC_PATTERN.test(toKebabCase(topic));

export const hasDeadLetterRetryOrErrorName = (topic: string): boolean =>
  hasDeadLetterOrRetryName(topic) || ERROR_TOPIC_PATTERN.test(toKebabCase(topic));

export interface IntermediateTopics {
  /**
   * Topics from which the application takes records to try them again. What it makes of them shows
   * in other topics.
   */
  readonly retryTopics: readonly string[];
  /**
   * Topics that the application writes and reads back, and through which only some records pass.
   * The other records overtake those, so the order of results varies.
   */
  readonly reorderingTopics: readonly string[];
}

interface RunActivity {
  readonly outputs: readonly OutputRecord[];
  readonly requests: readonly ObservedRequest[];
  readonly compactedTopics: ReadonlySet<string>;
  /** Whether the command ends by itself, as a test suite does, instead of running as a service. */
  readonly isTest: boolean;
}

/**
 * Returns the topics that the application both writes and reads. By default, ListOffsets counts as
 * a read, because an application that finds no state to restore only asks for the offsets.
 */
export function findTopicsWrittenAndRead(
  run: RunActivity,
  apis = ['Fetch', 'ShareFetch', 'ListOffsets'],
): ReadonlySet<string> {
  // The reads of a test suite do not count, because tests read all that they write.
  const readTopics = new Set(
    run.requests
      .filter(({ api }) => !run.isTest && apis.includes(api))
      .flatMap(({ topics }) => topics),
  );

  // Also takes the topics from Produce requests, because an application may delete the records that
  // it has read back.
  const writtenTopics = run.requests
    .filter(({ api }) => api === 'Produce')
    .flatMap(({ topics }) => topics);

  const outputTopics = run.outputs.map(({ topic }) => topic);
  return new Set([...outputTopics, ...writtenTopics].filter((topic) => readTopics.has(topic)));
}

export function findIntermediateTopics(
  run: RunActivity,
  inputCountByTopic: ReadonlyMap<string, number>,
): IntermediateTopics {
  const readBackTopics = [...findTopicsWrittenAndRead(run, ['Fetch', 'ShareFetch'])].filter(
    (topic) => !run.compactedTopics.has(topic) || inputCountByTopic.has(topic),
  );
  const retryTopics = readBackTopics.filter(
    (topic) => RETRY_TOPIC_PATTERN.test(toKebabCase(topic)) || inputCountByTopic.has(topic),
  );

  const getsOnlySomeRecords = (name: string): boolean =>
    run.outputs.filter(({ topic }) => topic === name).length <
    Math.min(...inputCountByTopic.values());
  return {
    retryTopics,
    reorderingTopics: readBackTopics.filter(
      (topic) => retryTopics.includes(topic) || getsOnlySomeRecords(topic),
    ),
  };
}
