/**
 * The columns that the user has chosen for a topic. The page's URL contains them, and this browser
 * remembers them.
 */
import type { JSX } from 'preact';
import { useLayoutEffect, useMemo } from 'preact/hooks';
import { updateQueryParams, currentLocation } from '../navigation.ts';
import { sanitizeToSingleLine } from '../sanitize.ts';
import { buildTopicStorageKey } from '../stored-map.ts';
import { parseFieldColumns, type FieldColumn } from './field-columns.ts';

const buildStorageKey = (topic: string): string => buildTopicStorageKey('columns', topic);

/** Columns in the URL take precedence over those that this browser remembers. */
export function useChosenColumns(topic: string): readonly FieldColumn[] {
  const columnsParam = currentLocation.value.query['columns'];
  const columnList = columnsParam ?? localStorage.getItem(buildStorageKey(topic)) ?? '';

  useLayoutEffect(() => {
    if (columnsParam === undefined && columnList !== '') updateQueryParams({ columns: columnList });
  }, [columnsParam, columnList]);

  return useMemo(() => parseFieldColumns(columnList), [columnList]);
}

const getSelectedColumnPaths = (): readonly string[] =>
  parseFieldColumns(currentLocation.value.query['columns'] ?? '').map(
    ({ columnPath }) => columnPath,
  );

export const isColumnSelected = (columnPath: string): boolean =>
  getSelectedColumnPaths().includes(columnPath);

export function toggleColumn(topic: string, columnPath: string): void {
  const selectedPaths = getSelectedColumnPaths();
  const newPaths = selectedPaths.includes(columnPath)
    ? selectedPaths.filter((selectedPath) => selectedPath !== columnPath)
    : [...selectedPaths, columnPath];
  const columnList = newPaths.join();

  localStorage.setItem(buildStorageKey(topic), columnList);
  updateQueryParams({ columns: columnList });
}

interface ChosenColumnsProps {
  readonly topic: string;
  readonly columns: readonly FieldColumn[];
}

export function ChosenColumns({ topic, columns }: ChosenColumnsProps): JSX.Element | null {
  if (columns.length === 0) return null;

  return (
    <div class="notice chips" role="group" aria-label="Columns">
      <span class="dim">Columns</span>
      {columns.map(({ columnPath, parsedPath }) => (
        <button
          key={columnPath}
          aria-label={`Hide the column ${sanitizeToSingleLine(columnPath)}`}
          onClick={() => toggleColumn(topic, columnPath)}
        >
          <bdi class="mono name">{sanitizeToSingleLine(columnPath)}</bdi>
          {parsedPath === undefined && <span class="bad">is neither a field nor a header</span>}
          <span class="dim">✕</span>
        </button>
      ))}
    </div>
  );
}
