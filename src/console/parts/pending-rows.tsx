/**
 * Shows how many new rows wait while a live list keeps its rows in place, and when they will
 * appear.
 */
import type { JSX } from 'preact';
import { pluralize } from '../../basics/plural.ts';
import { formatCountWithNoun } from '../formatting.ts';
import type { ListPauseReason } from './grid.tsx';

interface PendingRowsNoticeProps {
  readonly rows: { readonly pendingCount: number };
  /** The noun for one row, such as `message`. */
  readonly rowNoun: string;
  readonly pauseReason: ListPauseReason | undefined;
}

const RESUME_CONDITION_BY_REASON: Readonly<Record<ListPauseReason, string>> = {
  pause: 'you continue',
  pointer: 'the pointer leaves the list',
  scroll: 'you scroll to the top',
};

export function PendingRowsNotice({
  rows: { pendingCount },
  rowNoun,
  pauseReason,
}: PendingRowsNoticeProps): JSX.Element | null {
  if (pendingCount === 0 || pauseReason === undefined) return null;

  return (
    <span class="waiting">
      {formatCountWithNoun(pendingCount, `new ${rowNoun}`)}{' '}
      {pluralize(pendingCount, 'waits', 'wait')} until {RESUME_CONDITION_BY_REASON[pauseReason]}
    </span>
  );
}
