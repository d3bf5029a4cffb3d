/** The filters of a topic's messages. The page's address contains all of these filters. */
import type { ComponentChildren, JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { TopicDescription } from '../../control/operations/topics.ts';
import { fromDateTimeInput, toDateTimeInput } from '../formatting.ts';
import { updateQueryParams, currentLocation } from '../navigation.ts';
import { isReadOnly } from '../served-as.ts';
import { findNumberProblem, Select } from '../parts/fields.tsx';
import { isNarrowScreen } from '../parts/width.ts';
import { ChosenColumns } from './chosen-columns.tsx';
import type { FieldColumn } from './field-columns.ts';
import { PartitionChoice } from './partition-choice.tsx';
import { SaveButton } from './save-button.tsx';
import { SavedFilters } from './saved-filters.tsx';
import type { MessageQuery } from './source.ts';

interface MessageFiltersProps {
  readonly topic: TopicDescription;
  readonly messageQuery: MessageQuery;
  readonly columns: readonly FieldColumn[];
  onProduce(): void;
  onRefresh(): void;
  readonly isPaused: boolean;
  onPause(isPaused: boolean): void;
  /** The controls that choose formats. */
  readonly children: ComponentChildren;
}

export function MessageFilters(props: MessageFiltersProps): JSX.Element {
  const { topic, messageQuery, columns, onProduce, onRefresh, isPaused, onPause, children } = props;
  const { from = 'newest', live } = currentLocation.value.query;
  const isLive = live !== undefined;

  const [isOpen, setOpen] = useState(false);
  const isCollapsed = isNarrowScreen.value && !isOpen;
  const activeFilterCount = countActiveFilters(messageQuery);

  return (
    <>
      {/* Folded controls are hidden by a style and stay mounted, because a notice can still open
          the format dialog that belongs to one of them. */}
      <div class={`filters can-fold${isCollapsed ? ' is-folded' : ''}`}>
        {isNarrowScreen.value && (
          <button
            class={`fold${activeFilterCount > 0 ? ' is-active' : ''}`}
            aria-expanded={isOpen}
            data-filter={isCollapsed || undefined}
            onClick={() => setOpen(!isOpen)}
          >
            Filters{activeFilterCount > 0 && ` (${activeFilterCount})`}
          </button>
        )}
        <StartPositionSelect from={isLive ? 'newest' : from} />
        {topic.partitions.length > 1 && <PartitionChoice partitions={topic.partitions} />}
        {children}
        <span class="room" />
        <button
          aria-pressed={isLive}
          onClick={() => updateQueryParams({ live: isLive ? undefined : 'yes', from: undefined })}
        >
          <span class={`dot${isLive && !isPaused ? ' beats' : ''}`} aria-hidden="true" /> Live
        </button>
        {isLive && (
          <button aria-pressed={isPaused} onClick={() => onPause(!isPaused)}>
            Pause
          </button>
        )}
        {!isLive && <button onClick={onRefresh}>Refresh</button>}
        {topic.records > 0 && <SaveButton messageQuery={messageQuery} columns={columns} />}
        {!isReadOnly && (
          <button class="main" onClick={onProduce}>
            Produce
          </button>
        )}
      </div>
      <div class="filters" hidden={isCollapsed}>
        <KeyFilter />
        <Filter name="value" label="Value contains" />
        <Filter name="header" label="Header contains" />
        <Filter name="where" label="Expression" hint="Expression, such as value.total > 100" />
        <SavedFilters topic={topic.name} />
      </div>
      {!isCollapsed && <ChosenColumns topic={topic.name} columns={columns} />}
    </>
  );
}

const countActiveFilters = ({
  from,
  partition,
  key,
  exactKey,
  value,
  header,
  where: filterExpression,
}: MessageQuery): number =>
  [from !== 'newest', partition, key, exactKey, value, header, filterExpression].filter(Boolean)
    .length;

const KEY_FILTERS = { key: 'Key contains', exactKey: 'Key is' } as const;

function KeyFilter(): JSX.Element {
  const { key, exactKey } = currentLocation.value.query;
  const [selectedKeyFilter, setSelectedKeyFilter] = useState<keyof typeof KEY_FILTERS>('key');

  let name = selectedKeyFilter;
  if (exactKey !== undefined) name = 'exactKey';
  else if (key !== undefined) name = 'key';

  const handleChange = (newKind: keyof typeof KEY_FILTERS): void => {
    setSelectedKeyFilter(newKind);
    updateQueryParams({ key: undefined, exactKey: undefined, [newKind]: key ?? exactKey });
  };

  return (
    <span class="joined">
      <Select
        aria-label="Compare keys"
        value={name}
        options={KEY_FILTERS}
        onChange={handleChange}
      />
      <Filter key={name} name={name} label={KEY_FILTERS[name]} hint="" isShortcutTarget />
    </span>
  );
}

interface FilterProps {
  /** The name of the parameter in the address. */
  readonly name: string;
  readonly label: string;
  /** Shown in the empty field. Default: the label. */
  readonly hint?: string;
  readonly isShortcutTarget?: boolean;
}

/**
 * A filter that applies when the user presses Enter or leaves the field, because each change
 * searches the topic again.
 */
function Filter({ name, label, hint = label, isShortcutTarget }: FilterProps): JSX.Element {
  const inputRef = useRef<HTMLInputElement>(null);
  const value = currentLocation.value.query[name] ?? '';

  useLayoutEffect(() => {
    if (inputRef.current !== null) inputRef.current.value = value;
  }, [value]);

  return (
    <input
      ref={inputRef}
      type="search"
      class={`filter is-${name}${value === '' ? '' : ' is-active'}`}
      data-filter={isShortcutTarget}
      placeholder={hint}
      aria-label={label}
      spellcheck={false}
      onChange={(event) => updateQueryParams({ [name]: event.currentTarget.value })}
    />
  );
}

type StartPositionKind = 'newest' | 'earliest' | 'offset' | 'time';

const START_POSITION_LABELS: Readonly<Record<StartPositionKind, string>> = {
  newest: 'Newest first',
  earliest: 'From the beginning',
  offset: 'From an offset',
  time: 'From a time',
};

function classifyStartPosition(from: string): StartPositionKind {
  if (from === 'newest' || from === 'earliest') return from;
  return /^\d+$/.test(from) ? 'offset' : 'time';
}

const HOUR_MS = 3_600_000;

/** Each choice has a position from the beginning, so that the menu never differs from the list. */
function StartPositionSelect({ from }: { readonly from: string }): JSX.Element {
  const kind = classifyStartPosition(from);
  const [refusal, setRefusal] = useState<{ readonly from: string; readonly problem: string }>();

  const startAt = (position: string | undefined): void => {
    setRefusal(undefined);
    updateQueryParams({ from: position, live: undefined });
  };

  const selectKind = (newKind: StartPositionKind): void => {
    const time = fromDateTimeInput(toDateTimeInput(new Date(Date.now() - HOUR_MS).toISOString()));
    startAt({ newest: undefined, earliest: 'earliest', offset: '0', time }[newKind]);
  };

  const selectOffset = (text: string): void => {
    const problem = findNumberProblem(text);
    if (problem === undefined) startAt(String(Number(text)));
    else setRefusal({ from, problem });
  };

  // The fields show the address, unless the user is typing.
  const inputRef = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    if (inputRef.current === null) return;
    const text = kind === 'time' ? toDateTimeInput(from) : from;
    if (inputRef.current.value !== text) inputRef.current.value = text;
  }, [from]);

  return (
    <>
      <Select
        aria-label="Order"
        value={kind}
        options={START_POSITION_LABELS}
        onChange={selectKind}
      />
      {kind === 'offset' && (
        <input
          ref={inputRef}
          type="number"
          min="0"
          class="offset"
          aria-label="Offset"
          placeholder="0"
          onChange={(event) => selectOffset(event.currentTarget.value)}
        />
      )}
      {kind === 'time' && (
        <input
          ref={inputRef}
          type="datetime-local"
          step="1"
          aria-label="Time"
          onChange={(event) => startAt(fromDateTimeInput(event.currentTarget.value) ?? from)}
        />
      )}
      {refusal?.from === from && (
        <span class="bad" role="alert">
          {refusal.problem}
        </span>
      )}
    </>
  );
}
