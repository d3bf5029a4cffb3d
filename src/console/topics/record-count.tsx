/** Kafka reports only offsets, so the number of a topic's records is an upper limit. */
import type { JSX } from 'preact';
import type { TopicSummary } from '../../control/operations/topics.ts';
import { counted } from '../formatting.ts';

type Counts = Partial<Pick<TopicSummary, 'records' | 'uncounted'>>;

export const WHY_UP_TO = 'The number of offsets. Transaction markers, aborted records and compacted records have offsets, too.';

/** Infinite if a leader does not report the offsets of its partition. */
export const mostRecordsIn = (topics: readonly Counts[]): number =>
  topics.reduce((sum, { records = 0, uncounted }) => sum + (uncounted === undefined ? records : Number.POSITIVE_INFINITY), 0);

export function upTo(records: number): string {
  if (records === Number.POSITIVE_INFINITY) return 'an unknown number of records';
  return `${records === 0 ? '' : 'up to '}${counted(records, 'record')}`;
}

export function RecordCount({ topics }: { readonly topics: readonly Counts[] }): JSX.Element {
  return <span title={WHY_UP_TO}>{upTo(mostRecordsIn(topics))}</span>;
}
