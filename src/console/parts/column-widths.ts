/** Fits the columns of a list to the rows that it has shown. A column never shrinks while the user scrolls. */
import type { RefObject } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { type ColumnSize, tracksOf } from './column-tracks.ts';

/** A measurement lays out all visible rows, which is too slow for every frame of a scroll. */
const PAUSE_MS = 250;

/** Starts again with narrow columns when `contents` changes. */
export function useColumnWidths(list: RefObject<HTMLElement | null>, columns: readonly ColumnSize[], contents: string): void {
  useLayoutEffect(() => {
    const grid = list.current;
    const head = grid?.firstElementChild;
    if (!grid || !head) return;
    const measured = columns.map((column) => ({ ...column, needs: 0 }));
    let timer: ReturnType<typeof setTimeout> | undefined;
    let hasChanged = false;

    const fit = (): void => {
      const { paddingLeft, columnGap } = getComputedStyle(head);
      const room = head.clientWidth - 2 * Number.parseFloat(paddingLeft) - (columns.length - 1) * Number.parseFloat(columnGap);
      grid.style.setProperty('--columns', tracksOf(measured, room));
    };
    const measure = (): void => {
      const rows = grid.querySelectorAll('.grid-head, .grid-row');
      grid.classList.add('is-measured');
      for (const { children } of rows)
        for (const [place, column] of measured.entries())
          column.needs = Math.max(column.needs, Math.ceil(children[place]?.getBoundingClientRect().width ?? 0));
      grid.classList.remove('is-measured');
      fit();
      hasChanged = false;
      // The first rows are measured before they are painted.
      timer = rows.length === 1 ? undefined : setTimeout(endPause, PAUSE_MS);
    };
    const endPause = (): void => {
      timer = undefined;
      if (hasChanged) measure();
    };

    // Cells also change without the list, for example when a key has been decoded.
    const changes = new MutationObserver(() => {
      hasChanged = true;
      if (timer === undefined) measure();
    });
    const sizes = new ResizeObserver(fit);
    changes.observe(grid, { subtree: true, childList: true, characterData: true });
    sizes.observe(grid);
    measure();
    return () => {
      clearTimeout(timer);
      changes.disconnect();
      sizes.disconnect();
    };
  }, [contents]);
}
