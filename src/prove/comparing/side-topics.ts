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

/** An application may also have such a topic as its result. */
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
   * Topics that it writes and reads, and that only some records pass. Other records overtake these.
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
 * The topics that the application writes and reads. One that finds no state to restore only asks
 * for the offsets.
 */
export function findTopicsWrittenAndRead(
  run: RunActivity,
  apis = ['Fetch', 'ShareFetch', 'ListOffsets'],
): ReadonlySet<string> {
  // Tests read all that they write.
  const readTopics = new Set(
    run.requests
      .filter(({ api }) => !run.isTest && apis.includes(api))
      .flatMap(({ topics }) => topics),
  );

  // An application may delete the records that it has read back.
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
