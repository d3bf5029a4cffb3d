/** Shows the progress of a search, stops or continues it, and reports the records that it could not compare. */
import type { JSX } from 'preact';
import type { MissingField } from '../../inspect/filter/field-paths.ts';
import { addressOf } from '../address.ts';
import { count, counted } from '../formatting.ts';
import { choose, here } from '../here.ts';
import { line } from '../plain.ts';
import { idOf } from './message.ts';
import type { MessageReader } from './message-reader.ts';
import type { Undecodable } from './undecided.ts';

const SHOWN_LETTERS = 300;

interface SearchProgressProps {
  readonly reading: MessageReader;
  /** Number of records in the selected partitions. */
  readonly total: number;
}

/** The first page of a search is quick, so nothing appears until it has been read. */
export function SearchProgress({ reading, total }: SearchProgressProps): JSX.Element | null {
  const { searched, rows, isBusy, isStopped } = reading;
  if (searched <= rows.length || !(isBusy || isStopped)) return null;
  const most = Math.max(total, searched);
  return (
    <div class="notice">
      <progress max={most} value={searched} aria-label="Searched records" />
      <span>
        {isStopped ? 'Stopped after' : 'Searched'} {count(searched)} of {count(most)} records
      </span>
      {isStopped ? (
        <button onClick={() => reading.continue()}>Continue</button>
      ) : (
        <button onClick={() => reading.stop()}>Stop</button>
      )}
    </div>
  );
}

/** Not the reader itself: a component that reads a signal renders again only if its props have changed. */
interface NotComparedProps {
  readonly undecodable: number;
  readonly first: Undecodable | undefined;
}

export function NotCompared({ undecodable, first }: NotComparedProps): JSX.Element | null {
  if (first === undefined) return null;
  return (
    <div class="notice warn" role="status">
      <span>
        The search leaves out {counted(undecodable, 'record')} that cannot be decoded.{' '}
        <a href={addressOf(here.value.path, { ...here.value.query, open: idOf(first) })} data-page>
          The {first.part} in partition {first.partition} at offset {first.offset}
        </a>
        : <bdi>{line(first.problem).slice(0, SHOWN_LETTERS)}</bdi>
      </span>
    </div>
  );
}

export function MissingFields({ fields = [] }: { readonly fields: readonly MissingField[] | undefined }): JSX.Element {
  const { where = '' } = here.value.query;
  return (
    <>
      {fields.map(({ field, nearest }) => {
        const [before, after, ...more] = where.split(field);
        return (
          <div key={field} class="notice warn" role="status">
            <span>
              No searched record has the field <bdi class="mono">{line(field)}</bdi>.
              {nearest !== undefined && (
                <>
                  {' '}
                  The nearest one is <bdi class="mono">{line(nearest)}</bdi>.
                </>
              )}
            </span>
            {nearest !== undefined && after !== undefined && more.length === 0 && (
              <button onClick={() => choose({ where: `${before}${nearest}${after}` })}>Use it</button>
            )}
          </div>
        );
      })}
    </>
  );
}

export function NotSearched({ unsearched }: { readonly unsearched: number }): JSX.Element | null {
  if (unsearched === 0) return null;
  return (
    <div class="notice warn" role="status">
      The live search has not examined {counted(unsearched, 'record')} that arrived too fast, so matches may be missing. Turn off
      Live to search all records.
    </div>
  );
}
