/**
 * A virtual list with columns: the document contains only the visible rows. A click, Enter or the
 * link in the first column opens the address of a row. Screen readers receive the length of the
 * whole list and the active row.
 */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useId, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { updateQueryParams, navigate, currentLocation } from '../navigation.ts';
import type { ColumnSize } from './column-tracks.ts';
import { useColumnWidths } from './column-widths.ts';
import {
  getSortDirection,
  preserveRowOrder,
  getNextSortParam,
  type SortableColumn,
  sortRows,
} from './sorting.ts';
import { isNarrowScreen } from './width.ts';

export interface Column<T> extends SortableColumn<T>, ColumnSize {
  /** Appears when the user points at the title. */
  readonly hint?: string;
  renderCell(row: T): ComponentChildren;
}

/**
 * Why a live list adds no rows at the top: the user has paused it, points at it, or has scrolled
 * down.
 */
export type ListPauseReason = 'pause' | 'pointer' | 'scroll';

interface SliceableList<T> {
  readonly length: number;
  slice(startIndex: number, endIndex: number): readonly T[];
}

interface GridProps<T> {
  readonly label: string;
  readonly columns: readonly Column<T>[];
  /** The rows, as an array or as a `RowBuffer`. */
  readonly rows: SliceableList<T>;
  getRowKey(row: T): string;
  getRowUrl?(row: T): string;
  readonly selectedKey?: string | undefined;
  /** Total number of rows that were added at the top. */
  readonly prependedCount?: number;
  /**
   * Called when no rows may be added at the top, because the user points at the list or has
   * scrolled down. Otherwise a click could open a row that the user did not mean. Called with
   * undefined when rows may be added again.
   */
  onPauseChange?(pauseReason: ListPauseReason | undefined): void;
  /** Called when the user scrolls near the end of the list. */
  onEndReached?(): void;
  readonly emptyState?: ComponentChildren;
}

const ROW_HEIGHT = { wide: 28, narrow: 40 };
/** Rows rendered above and below the visible ones, so that a quick scroll shows no gap. */
const OVERSCAN_ROWS = 12;
const END_THRESHOLD_ROWS = 200;

export function Grid<T>(props: GridProps<T>): JSX.Element {
  const { prependedCount = 0, onEndReached, onPauseChange, selectedKey, getRowKey } = props;
  const scrollContainerRef = useRef<HTMLDivElement>(null);
  const [viewport, setViewport] = useState({ top: 0, height: 600 });
  const [isHovered, setHovered] = useState(false);
  const rows = useSortedRows(props, isHovered);

  const [activeIndex, setRenderedActiveIndex] = useState(-1);
  // The index of the active row, also in a ref, because a key event can arrive before the state
  // from the previous key has been rendered.
  const latestActiveIndex = useRef(-1);
  const activeKey = useRef<string | undefined>(undefined);

  const setActiveRow = (index: number): void => {
    const row = index < 0 ? undefined : getRowAt(rows, index);
    latestActiveIndex.current = index;
    activeKey.current = row === undefined ? undefined : getRowKey(row);
    setRenderedActiveIndex(index);
  };

  const id = useId();
  const rowHeight = isNarrowScreen.value ? ROW_HEIGHT.narrow : ROW_HEIGHT.wide;
  const columns = isNarrowScreen.value
    ? props.columns.filter(({ isHiddenOnNarrowPages }) => isHiddenOnNarrowPages !== true)
    : props.columns;
  const columnTitles = columns.map(({ title }) => title).join();
  useColumnWidths(scrollContainerRef, columns, `${columnTitles} ${getViewKey()}`);

  useEffect(() => {
    const element = scrollContainerRef.current;
    if (element === null) return;

    const measure = (): void =>
      setViewport({ top: element.scrollTop, height: element.clientHeight });
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    element.addEventListener('scroll', measure, { passive: true });

    return () => {
      observer.disconnect();
      element.removeEventListener('scroll', measure);
    };
  }, []);

  const pauseReason = findPauseReason(isHovered, viewport.top);
  // A layout effect pauses the list before more rows can arrive.
  useLayoutEffect(() => onPauseChange?.(pauseReason), [pauseReason]);

  // When the rows change, find the active row again by its key. If it is gone, the row at its
  // former index becomes active.
  useLayoutEffect(() => {
    if (latestActiveIndex.current < 0) return;

    const allRows = rows.slice(0, rows.length);
    const row = allRows[latestActiveIndex.current];
    if (row !== undefined && getRowKey(row) === activeKey.current) return;

    const currentIndex = allRows.findIndex(
      (candidate) => getRowKey(candidate) === activeKey.current,
    );
    setActiveRow(
      currentIndex < 0 ? Math.min(latestActiveIndex.current, allRows.length - 1) : currentIndex,
    );
  }, [rows, prependedCount]);

  const startIndex = Math.max(0, Math.floor(viewport.top / rowHeight) - OVERSCAN_ROWS);
  const endIndex = Math.min(
    rows.length,
    Math.ceil((viewport.top + viewport.height) / rowHeight) + OVERSCAN_ROWS,
  );
  const rowPoolSize = Math.ceil(viewport.height / rowHeight) + 2 * OVERSCAN_ROWS + 1;
  useEffect(() => {
    if (rows.length > 0 && endIndex >= rows.length - END_THRESHOLD_ROWS) onEndReached?.();
  }, [endIndex, rows.length, onEndReached]);

  const activateAndScrollToRow = (index: number): void => {
    const targetIndex = Math.max(0, Math.min(rows.length - 1, index));
    setActiveRow(targetIndex);

    const element = scrollContainerRef.current;
    if (element === null) return;

    const headerHeight = rowHeight;
    const rowTop = targetIndex * rowHeight;
    const rowBottom = rowTop + rowHeight + headerHeight;
    if (rowTop < element.scrollTop) {
      element.scrollTop = rowTop;
    } else if (rowBottom > element.scrollTop + element.clientHeight) {
      element.scrollTop = rowBottom - element.clientHeight;
    }
  };

  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.metaKey || event.ctrlKey || event.altKey) return;

    const rowsPerPage = Math.max(1, Math.floor(viewport.height / rowHeight) - 2);
    // If a link has opened the details, no row is active yet. Move from the row whose details are
    // shown.
    if (latestActiveIndex.current < 0 && selectedKey !== undefined) {
      latestActiveIndex.current = rows
        .slice(0, rows.length)
        .findIndex((row) => getRowKey(row) === selectedKey);
    }

    const targetIndex = getTargetIndexForKey(
      event.key,
      latestActiveIndex.current,
      rows.length,
      rowsPerPage,
    );
    if (targetIndex !== undefined) {
      activateAndScrollToRow(targetIndex);
      if (selectedKey !== undefined) {
        openRow(props, getRowAt(rows, latestActiveIndex.current), { replace: true });
      }
    } else if (event.key === 'Enter' && event.target === event.currentTarget) {
      openRow(props, getRowAt(rows, latestActiveIndex.current));
    } else {
      return;
    }

    event.preventDefault();
  };

  const isActiveShown = activeIndex >= startIndex && activeIndex < endIndex;
  const linkClass = props.getRowUrl === undefined ? '' : ' opens';

  return (
    <div
      ref={scrollContainerRef}
      class="grid"
      role="grid"
      tabIndex={0}
      data-list
      aria-label={props.label}
      aria-rowcount={rows.length + 1}
      aria-activedescendant={isActiveShown ? `${id}-${activeIndex}` : undefined}
      onKeyDown={onKeyDown}
      onPointerMove={() => setHovered(true)}
      onPointerLeave={() => setHovered(false)}
      style={{ '--row': `${rowHeight}px` }}
    >
      <div class="grid-head" role="row" aria-rowindex={1}>
        {columns.map((column, columnIndex) => (
          <ColumnHeader key={column.title} column={column} id={`${id}-title-${columnIndex}`} />
        ))}
      </div>
      {rows.length === 0 && props.emptyState !== undefined && (
        <div role="row">
          <div role="gridcell">{props.emptyState}</div>
        </div>
      )}
      <div class="grid-rows" role="rowgroup" style={{ height: `${rows.length * rowHeight}px` }}>
        {rows.slice(startIndex, endIndex).map((row, indexInWindow) => {
          const index = startIndex + indexInWindow;
          const key = getRowKey(row);
          const isActive = index === activeIndex;

          return (
            // Each row reuses the element of a row that has scrolled out of view, which is faster
            // than creating a new element.
            <div
              key={index % rowPoolSize}
              id={`${id}-${index}`}
              role="row"
              aria-rowindex={index + 2}
              aria-selected={isActive}
              aria-current={key === selectedKey || undefined}
              aria-labelledby={isActive ? buildAriaLabelledBy(columns.length, id) : undefined}
              class={`grid-row${isActive ? ' active' : ''}${linkClass}`}
              style={{ transform: `translateY(${index * rowHeight}px)` }}
              onClick={(event) => {
                setActiveRow(index);
                // A click that ends a selection of text must not open the row.
                if (!event.defaultPrevented && (getSelection()?.isCollapsed ?? true)) {
                  openRow(props, row);
                }
              }}
            >
              {columns.map((column, columnIndex) => (
                <span
                  key={column.title}
                  id={isActive ? `${id}-active-${columnIndex}` : undefined}
                  role="gridcell"
                  class={column.isNumber === true ? 'number' : undefined}
                >
                  {columnIndex === 0 && props.getRowUrl !== undefined ? (
                    <a href={props.getRowUrl(row)} data-page tabIndex={-1}>
                      {column.renderCell(row)}
                    </a>
                  ) : (
                    column.renderCell(row)
                  )}
                </span>
              ))}
            </div>
          );
        })}
      </div>
    </div>
  );
}

function getRowAt<T>(rows: SliceableList<T>, index: number): T | undefined {
  return rows.slice(index, index + 1)[0];
}

function findPauseReason(isHovered: boolean, scrollTop: number): ListPauseReason | undefined {
  if (isHovered) return 'pointer';
  return scrollTop > 0 ? 'scroll' : undefined;
}

/**
 * Returns a text that identifies the list's filters and order: the URL's query without `open`,
 * which names the row whose details are shown.
 */
const getViewKey = (): string =>
  JSON.stringify({ ...currentLocation.value.query, open: undefined });

/**
 * Returns the rows in the selected order. Rows of a refreshed list keep their places while the user
 * points at the list.
 */
function useSortedRows<T>(
  { rows, columns, getRowKey }: GridProps<T>,
  isHovered: boolean,
): SliceableList<T> {
  const viewKey = getViewKey();
  const lastRenderedOrder = useRef<{
    readonly viewKey: string;
    readonly indexByKey: ReadonlyMap<string, number>;
  }>({
    viewKey,
    indexByKey: new Map(),
  });

  return useMemo(() => {
    if (!Array.isArray(rows)) return rows;

    const sortedRows = sortRows(rows as readonly T[], columns, currentLocation.value.query['sort']);
    const keepsOrder = isHovered && lastRenderedOrder.current.viewKey === viewKey;
    const orderedRows = keepsOrder
      ? preserveRowOrder(sortedRows, lastRenderedOrder.current.indexByKey, getRowKey)
      : sortedRows;

    lastRenderedOrder.current = {
      viewKey,
      indexByKey: new Map(orderedRows.map((row, index) => [getRowKey(row), index])),
    };
    return orderedRows;
  }, [rows, viewKey, isHovered]);
}

const ARROWS = { asc: '↑', desc: '↓' };
const ARIA_SORT_BY_DIRECTION = { asc: 'ascending', desc: 'descending' } as const;

function ColumnHeader<T>({
  column,
  id,
}: {
  readonly column: Column<T>;
  readonly id: string;
}): JSX.Element {
  const { title, hint, isNumber = false, sortBy } = column;
  const { sort } = currentLocation.value.query;
  const direction = getSortDirection(column, sort);

  return (
    <span
      id={id}
      role="columnheader"
      title={hint}
      class={isNumber ? 'number' : undefined}
      aria-sort={direction && ARIA_SORT_BY_DIRECTION[direction]}
    >
      {sortBy === undefined ? (
        title
      ) : (
        <button
          onClick={() => updateQueryParams({ sort: getNextSortParam(column, isNumber, sort) })}
        >
          {title}
          {direction !== undefined && <span aria-hidden="true"> {ARROWS[direction]}</span>}
        </button>
      )}
    </span>
  );
}

/**
 * Screen readers announce the active row without its headers, so each cell but the first one is
 * labelled with its column title.
 */
const buildAriaLabelledBy = (columnCount: number, id: string): string =>
  Array.from({ length: columnCount }, (_, columnIndex) => {
    const cellId = `${id}-active-${columnIndex}`;
    return columnIndex === 0 ? cellId : `${id}-title-${columnIndex} ${cellId}`;
  }).join(' ');

function openRow<T>(
  { getRowUrl }: GridProps<T>,
  row: T | undefined,
  options?: { readonly replace: boolean },
): void {
  if (row !== undefined && getRowUrl !== undefined) navigate(getRowUrl(row), options);
}

function getTargetIndexForKey(
  key: string,
  activeIndex: number,
  rowCount: number,
  rowsPerPage: number,
): number | undefined {
  switch (key) {
    case 'j':
    case 'ArrowDown':
      return activeIndex + 1;
    case 'k':
    case 'ArrowUp':
      return activeIndex - 1;
    case 'PageDown':
      return activeIndex + rowsPerPage;
    case 'PageUp':
      return activeIndex - rowsPerPage;
    case 'Home':
      return 0;
    case 'End':
      return rowCount - 1;
    default:
      return undefined;
  }
}
