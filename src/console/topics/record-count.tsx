/** Kafka reports only offsets, so the number of a topic's records is an upper limit. */
import type { JSX } from 'preact';
import type { TopicSummary } from '../../control/operations/topics.ts';
import { formatCountWithNoun } from '../formatting.ts';

type TopicRecordCounts = Partial<Pick<TopicSummary, 'records' | 'uncounted'>>;

export const RECORD_COUNT_TOOLTIP =
  'The number of offsets. Transaction markers, aborted records and compacted records have offsets, too.';

/**
 * Returns an upper limit for the number of records in the topics. It is infinite if the leader of
 * some partition has not reported its offsets.
 */
export const estimateMaxRecords = (topics: readonly TopicRecordCounts[]): number =>
  topics.reduce(
    (sum, { records = 0, uncounted: uncountedPartitions }) =>
      sum + (uncountedPartitions === undefined ? records : Number.POSITIVE_INFINITY),
    0,
  );

export function formatRecordCountUpperBound(records: number): string {
  if (records === Number.POSITIVE_INFINITY) return 'an unknown number of records';

  const text = formatCountWithNoun(records, 'record');
  return records === 0 ? text : `up to ${text}`;
}

export function RecordCount({
  topics,
}: {
  readonly topics: readonly TopicRecordCounts[];
}): JSX.Element {
  return (
    <span title={RECORD_COUNT_TOOLTIP}>
      {formatRecordCountUpperBound(estimateMaxRecords(topics))}
    </span>
  );
}
