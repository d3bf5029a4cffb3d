/** Lets the user choose the format of keys and values, and proposes one for binary data. */
import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { type DataFormat, formatText, parseFormat } from '../../registry/records/plain/data-format.ts';
import type { RecordPart } from '../../registry/records/schema-id.ts';
import { Select } from '../parts/fields.tsx';
import { onDemand } from '../parts/on-demand.tsx';
import { line } from '../plain.ts';
import { type ChosenFormat, chooseFormat } from './chosen-formats.ts';
import { detectFormat } from './format.ts';
import { FORMAT_TITLES, titleOf } from './format-titles.ts';
import type { Guesses } from './guess.ts';
import { PARTS } from './message.ts';
import type { MessageReader } from './message-reader.ts';
import type { Choice } from './source.ts';

const FormatDialog = onDemand(async () => (await import('./format-dialog.tsx')).FormatDialog);

/** The part whose dialog is open. */
const edited = signal<RecordPart | undefined>(undefined);

const LABELS = { key: 'Key', value: 'Value' };
const USUAL = { key: ['time-window:text', 'session-window:text'], value: ['gzip:text'] };
const OTHER = 'other';

interface FormatProps {
  readonly topic: string;
  readonly part: RecordPart;
  readonly chosen: ChosenFormat;
}

export function FormatChoice({ topic, part, chosen: { format, withoutFile } }: FormatProps): JSX.Element {
  const current = format === undefined ? '' : formatText(format);
  const texts = new Set(['', ...Object.keys(FORMAT_TITLES), ...USUAL[part], current]);
  const isOpen = edited.value === part;
  const close = (): void => void (edited.value = undefined);
  useEffect(() => close, []);
  const change = (text: string): void => {
    if (text === OTHER) edited.value = part;
    else if (text !== current) chooseFormat(topic, part, text === '' ? undefined : parseFormat(text));
  };
  return (
    <>
      <Select
        aria-label={`Format of the ${part}s`}
        value={isOpen ? OTHER : current}
        options={[
          ...[...texts].map((text) => [text, `${LABELS[part]}: ${text ? titleOf(parseFormat(text)) : 'automatic'}`] as const),
          [OTHER, '.proto, .avsc or other …'],
        ]}
        onChange={change}
      />
      {isOpen && <FormatDialog topic={topic} part={part} before={format ?? withoutFile} onClose={close} />}
    </>
  );
}

interface FormatNoticesProps {
  readonly choice: Choice;
  readonly chosen: Readonly<Record<RecordPart, ChosenFormat>>;
  readonly reading: MessageReader;
}

export function FormatNotices({ choice, chosen, reading }: FormatNoticesProps): JSX.Element {
  const guesses = useGuesses(choice, reading);
  const { topic, key, exactKey, value, where } = choice;
  const filters = { key: key ?? exactKey, value };
  const notices = PARTS.map((part) => {
    const { format, withoutFile, problem } = chosen[part];
    if (format !== undefined) return null;
    const guess = guesses?.[part];
    const isCompared = (filters[part] ?? (where?.includes(part) || undefined)) !== undefined;
    const open = (label: string): JSX.Element => <button onClick={() => (edited.value = part)}>{label}</button>;
    const instead = `The ${part}s are shown and searched without this format.`;
    if (problem !== undefined)
      return notice(part, true, `The link's format is wrong: ${problem}. ${instead}`, open('Choose a format'));
    if (withoutFile !== undefined)
      return notice(
        part,
        true,
        `The link names ${withoutFile.file}, which this browser does not have. ${instead}`,
        open('Choose the file'),
      );
    if (guess === undefined) return null;
    const asText = isCompared ? ' Without a format, filters compare their bytes as text.' : '';
    if (guess.format === undefined)
      return isCompared ? notice(part, true, `Some ${part}s are binary.${asText}`, open('Choose a format')) : null;
    const text = `A guess: the ${part}s have the format ${titleOf(guess.format)} (the newest is ${guess.example}).${asText}`;
    return notice(part, isCompared, text, <Use topic={topic} part={part} format={guess.format} />);
  });
  return <>{notices}</>;
}

const notice = (part: RecordPart, isWarning: boolean, text: string, action: JSX.Element): JSX.Element => (
  <div key={part} class={isWarning ? 'notice warn' : 'notice'} role="status">
    <span>{line(text)}</span>
    {action}
  </div>
);

function Use({
  topic,
  part,
  format,
}: {
  readonly topic: string;
  readonly part: RecordPart;
  readonly format: DataFormat;
}): JSX.Element {
  return <button onClick={() => chooseFormat(topic, part, format)}>Use for {part}s</button>;
}

/** Number of rows that show whether a topic has binary data. */
const LOOKED = 50;

/** Samples the topic once, when the list has binary data, or when filters may hide such data. */
function useGuesses({ topic, formats, key, exactKey, value, where }: Choice, reading: MessageReader): Guesses | undefined {
  const [guesses, setGuesses] = useState<Guesses | undefined>();
  const rows = reading.rows.slice(0, LOOKED);
  const [isWanted, setWanted] = useState(false);
  useEffect(() => {
    const open = PARTS.filter((part) => formats?.[part] === undefined);
    const isBinary = (base64: string | null): boolean => ['binary', 'schema'].includes(detectFormat(base64).format);
    const isFiltered = (key ?? exactKey ?? value ?? where) !== undefined;
    if (!isWanted && open.some((part) => isFiltered || rows.some((row) => isBinary(row[part])))) setWanted(true);
  }, [reading, rows.length]);
  useEffect(() => {
    if (!isWanted) return;
    const ended = new AbortController();
    import('./guess.ts')
      .then(({ guessesFor }) => guessesFor(topic, ended.signal))
      // The list reports why the topic cannot be read.
      .then(setGuesses, () => setWanted(false));
    return () => ended.abort();
  }, [topic, isWanted]);
  return guesses;
}
