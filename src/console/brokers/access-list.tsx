/**
 * The list that users, ACLs and quotas share, with a dialog to add an entry and the details of the
 * selected entry.
 */
import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import { buildPageUrl } from '../address.ts';
import { ControlError } from '../control-client.ts';
import { currentLocation } from '../navigation.ts';
import { isReadOnly } from '../served-as.ts';
import { FilterField } from '../parts/filters.tsx';
import { type Column, Grid } from '../parts/grid.tsx';
import { EmptyState, ErrorAlert } from '../parts/states.tsx';
import type { PolledResource } from '../polled-resource.ts';

/** Callbacks from a form or detail view to its list. */
export interface AccessFormCallbacks {
  onClose(): void;
  onChanged(): void;
}

interface AccessListProps<T> {
  readonly label: string;
  readonly resource: Pick<PolledResource<unknown>, 'error' | 'refresh'>;
  readonly rows: readonly T[] | undefined;
  readonly columns: readonly Column<T>[];
  /**
   * Returns the id that marks the row as selected in the page's URL. The filter searches this id.
   */
  getRowId(row: T): string;
  readonly filterLabel: string;
  readonly addButtonLabel: string;
  readonly emptyState: { readonly title: string; readonly text?: ComponentChildren };
  /** The dialog that adds an entry. */
  renderAddForm(callbacks: AccessFormCallbacks): JSX.Element;
  renderDetail(row: T, onChanged: () => void): JSX.Element;
}

export function AccessList<T>(props: AccessListProps<T>): JSX.Element {
  const { label, resource, rows, columns, getRowId, emptyState } = props;
  const [isAdding, setAdding] = useState(false);
  const { path, query } = currentLocation.value;
  const { filter = '', open: selectedId } = query;

  const matchingRows = rows?.filter((row) =>
    getRowId(row).toLowerCase().includes(filter.toLowerCase()),
  );
  const selectedRow = rows?.find((row) => getRowId(row) === selectedId);
  const isUnsupported = resource.error instanceof ControlError && resource.error.status === 409;

  return (
    <>
      <div class="filters">
        <FilterField label={props.filterLabel} />
        <span class="room" />
        {!isReadOnly && (
          <button class="main" onClick={() => setAdding(true)}>
            {props.addButtonLabel}
          </button>
        )}
      </div>
      {resource.error !== undefined &&
        (isUnsupported ? (
          <EmptyState title={resource.error.message} />
        ) : (
          <ErrorAlert error={resource.error} />
        ))}
      <div class="split">
        {matchingRows !== undefined && (
          <Grid
            label={label}
            columns={columns}
            rows={matchingRows}
            getRowKey={getRowId}
            getRowUrl={(row) => buildPageUrl(path, { ...query, open: getRowId(row) })}
            selectedKey={selectedId}
            emptyState={
              rows?.length === 0 ? (
                <EmptyState title={emptyState.title}>{emptyState.text}</EmptyState>
              ) : (
                <EmptyState title={`No matches for “${filter}”`} />
              )
            }
          />
        )}
        {selectedRow !== undefined && props.renderDetail(selectedRow, resource.refresh)}
      </div>
      {isAdding &&
        props.renderAddForm({ onClose: () => setAdding(false), onChanged: resource.refresh })}
    </>
  );
}
