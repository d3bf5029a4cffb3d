/**
 * Shows how many records of a topic open transactions hold back, and the producers of these
 * transactions. A button adds these records to the list.
 */
import type { JSX } from 'preact';
import { pluralize } from '../../basics/plural.ts';
import { formatTruncatedList } from '../../basics/shortened.ts';
import type { OpenTransactions } from '../../control/operations/transactions.ts';
import type { TopicDescription } from '../../control/operations/topics.ts';
import { encodeApiPath } from '../control-client.ts';
import { formatCountWithNoun, formatDuration } from '../formatting.ts';
import { updateQueryParams } from '../navigation.ts';
import { sanitizeText } from '../sanitize.ts';
import { usePolledResource } from '../polled-resource.ts';

interface UncommittedRecordsNoticeProps {
  readonly topic: TopicDescription;
  /** Whether the list contains uncommitted records. */
  readonly includesUncommitted: boolean;
}

export function UncommittedRecordsNotice({
  topic,
  includesUncommitted,
}: UncommittedRecordsNoticeProps): JSX.Element | null {
  const blockedRecordCount = topic.partitions.reduce(
    (sum, { highWatermark, lastStableOffset }) =>
      sum + (highWatermark ?? 0) - (lastStableOffset ?? highWatermark ?? 0),
    0,
  );

  const path =
    blockedRecordCount > 0 ? encodeApiPath`topics/${topic.name}/transactions` : undefined;
  const { transactions = [] } = usePolledResource<OpenTransactions>(path).value ?? {};
  if (blockedRecordCount === 0 && !includesUncommitted) return null;

  const describeBlockedRecords = (): string => {
    const recordsText = formatCountWithNoun(blockedRecordCount, 'record');
    const verb = pluralize(blockedRecordCount, 'waits', 'wait');
    return `${recordsText} ${verb} for ${sanitizeText(formatTransactionList(transactions))}`;
  };

  return (
    <div class="notice">
      <span>
        {blockedRecordCount === 0
          ? 'The list includes the records of aborted transactions'
          : describeBlockedRecords()}
      </span>
      <button
        onClick={() => updateQueryParams({ uncommitted: includesUncommitted ? undefined : 'yes' })}
      >
        {includesUncommitted
          ? 'Show only committed records'
          : pluralize(blockedRecordCount, 'Show it', 'Show them')}
      </button>
    </div>
  );
}

const MAX_LISTED_TRANSACTIONS = 3;

function formatTransactionList(transactions: OpenTransactions['transactions']): string {
  if (transactions.length === 0) return 'an open transaction';

  const names = formatTruncatedList(transactions.map(formatTransaction), MAX_LISTED_TRANSACTIONS);
  const noun = pluralize(transactions.length, 'transaction');
  return `the open ${noun} of ${names}`;
}

function formatTransaction({
  transactionalId,
  producerId,
  openForMs,
}: OpenTransactions['transactions'][number]): string {
  const producerName = producerId === undefined ? 'an unknown producer' : `producer ${producerId}`;
  const name = transactionalId ?? producerName;
  if (openForMs === undefined) return name;

  const openForSeconds = Math.floor(openForMs / 1000);
  return `${name} (open for ${formatDuration(openForSeconds * 1000)})`;
}
