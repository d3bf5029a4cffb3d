/**
 * Fits the widths of a list's columns to the rows that it has rendered so far. Measured widths only
 * grow, so that the columns do not jump back and forth while the user scrolls.
 */
import type { RefObject } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { type ColumnSize, computeGridTemplateColumns } from './column-tracks.ts';

/**
 * Measurements are throttled, because each one lays out all visible rows, which is too slow for
 * every frame of a scroll.
 */
const MEASURE_THROTTLE_MS = 250;

/**
 * Measures the cells, and keeps the grid's CSS property `--columns` up to date. Forgets the
 * measured widths when `contentKey` changes.
 */
export function useColumnWidths(
  gridRef: RefObject<HTMLElement | null>,
  columns: readonly ColumnSize[],
  contentKey: string,
): void {
  useLayoutEffect(() => {
    const grid = gridRef.current;
    const headerRow = grid?.firstElementChild;
    if (!grid || !headerRow) return;

    const measuredColumns = columns.map((column) => ({ ...column, contentWidth: 0 }));
    let timer: ReturnType<typeof setTimeout> | undefined;
    let hasChanged = false;

    const applyWidths = (): void => {
      const { paddingLeft, columnGap } = getComputedStyle(headerRow);
      const paddingWidth = 2 * Number.parseFloat(paddingLeft);
      const gapsWidth = (columns.length - 1) * Number.parseFloat(columnGap);
      const availableWidth = headerRow.clientWidth - paddingWidth - gapsWidth;
      grid.style.setProperty(
        '--columns',
        computeGridTemplateColumns(measuredColumns, availableWidth),
      );
    };

    const measureColumns = (): void => {
      const rows = grid.querySelectorAll('.grid-head, .grid-row');
      grid.classList.add('is-measured');
      for (const { children } of rows) {
        for (const [columnIndex, column] of measuredColumns.entries()) {
          const cellWidth = Math.ceil(children[columnIndex]?.getBoundingClientRect().width ?? 0);
          column.contentWidth = Math.max(column.contentWidth, cellWidth);
        }
      }
      grid.classList.remove('is-measured');

      applyWidths();
      hasChanged = false;
      // Do not throttle while only the header row exists, so that the first rows are measured
      // before they are painted.
      timer = rows.length === 1 ? undefined : setTimeout(onThrottleEnd, MEASURE_THROTTLE_MS);
    };

    const onThrottleEnd = (): void => {
      timer = undefined;
      if (hasChanged) measureColumns();
    };

    // Observe the DOM, because a cell can change without a render of the list, for example when its
    // key has been decoded.
    const mutationObserver = new MutationObserver(() => {
      hasChanged = true;
      if (timer === undefined) measureColumns();
    });
    const resizeObserver = new ResizeObserver(applyWidths);
    mutationObserver.observe(grid, { subtree: true, childList: true, characterData: true });
    resizeObserver.observe(grid);
    measureColumns();

    return () => {
      clearTimeout(timer);
      mutationObserver.disconnect();
      resizeObserver.disconnect();
    };
  }, [contentKey]);
}
