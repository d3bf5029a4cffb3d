/** Shows how many new rows wait while a live list keeps its rows in place, and when they will appear. */
import type { JSX } from 'preact';
import { pluralize } from '../../basics/plural.ts';
import { counted } from '../formatting.ts';
import type { Holding } from './grid.tsx';

interface WaitingProps {
  readonly rows: { readonly waiting: number };
  /** The name of one row. */
  readonly what: string;
  readonly holding: Holding | undefined;
}

const ENDS: Readonly<Record<Holding, string>> = {
  pause: 'you continue',
  pointer: 'the pointer leaves the list',
  scroll: 'you scroll to the top',
};

export function Waiting({ rows: { waiting }, what, holding }: WaitingProps): JSX.Element | null {
  if (waiting === 0 || holding === undefined) return null;
  return (
    <span class="waiting">
      {counted(waiting, `new ${what}`)} {pluralize(waiting, 'waits', 'wait')} until {ENDS[holding]}
    </span>
  );
}
