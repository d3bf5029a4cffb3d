/**
 * Shows how many records of a topic open transactions hold back, and the producers of these transactions. A button adds these
 * records to the list.
 */
import type { JSX } from 'preact';
import { pluralize } from '../../basics/plural.ts';
import type { OpenTransactions } from '../../control/operations/transactions.ts';
import type { TopicDescription } from '../../control/operations/topics.ts';
import { at } from '../control-client.ts';
import { counted, span } from '../formatting.ts';
import { choose } from '../here.ts';
import { plain } from '../plain.ts';
import { useWatched } from '../watching.ts';

interface UncommittedProps {
  readonly topic: TopicDescription;
  /** Whether the list contains uncommitted records. */
  readonly isShown: boolean;
}

export function Uncommitted({ topic, isShown }: UncommittedProps): JSX.Element | null {
  const waiting = topic.partitions.reduce(
    (sum, { highWatermark, lastStableOffset }) => sum + (highWatermark ?? 0) - (lastStableOffset ?? highWatermark ?? 0),
    0,
  );
  const path = waiting > 0 ? at`topics/${topic.name}/transactions` : undefined;
  const { transactions = [] } = useWatched<OpenTransactions>(path).value ?? {};
  if (waiting === 0 && !isShown) return null;
  return (
    <div class="notice">
      <span>
        {waiting === 0
          ? 'The list includes the records of aborted transactions'
          : `${counted(waiting, 'record')} ${pluralize(waiting, 'waits', 'wait')} for ${plain(namesOf(transactions))}`}
      </span>
      <button onClick={() => choose({ uncommitted: isShown ? undefined : 'yes' })}>
        {isShown ? 'Show only committed records' : pluralize(waiting, 'Show it', 'Show them')}
      </button>
    </div>
  );
}

const MOST_NAMED = 3;

function namesOf(transactions: OpenTransactions['transactions']): string {
  if (transactions.length === 0) return 'an open transaction';
  const names = transactions.slice(0, MOST_NAMED).map(({ transactionalId, producerId, openForMs }) => {
    const name = transactionalId ?? (producerId === undefined ? 'an unknown producer' : `producer ${producerId}`);
    return openForMs === undefined ? name : `${name} (open for ${span(Math.floor(openForMs / 1000) * 1000)})`;
  });
  const others = transactions.length - names.length;
  return `the open ${pluralize(transactions.length, 'transaction')} of ${names.join(', ')}${others > 0 ? ` and ${others} more` : ''}`;
}
