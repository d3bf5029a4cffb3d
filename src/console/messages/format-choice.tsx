/** Lets the user choose the format of keys and values, and proposes one for binary data. */
import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import {
  type DataFormat,
  stringifyDataFormat,
  parseDataFormat,
} from '../../registry/records/plain/data-format.ts';
import type { RecordPart } from '../../registry/records/schema-id.ts';
import { Select } from '../parts/fields.tsx';
import { createLazyComponent } from '../parts/on-demand.tsx';
import { sanitizeToSingleLine } from '../sanitize.ts';
import { type ChosenFormat, saveChosenFormat } from './chosen-formats.ts';
import { detectFormat } from './format.ts';
import { FORMAT_TITLES, buildFormatTitle } from './format-titles.ts';
import type { FormatGuesses } from './guess.ts';
import { RECORD_PARTS } from './message.ts';
import type { MessageReader } from './message-reader.ts';
import type { MessageQuery } from './source.ts';

const FormatDialog = createLazyComponent(
  async () => (await import('./format-dialog.tsx')).FormatDialog,
);

/** Whether the format dialog is open for keys or for values; undefined while it is closed. */
const partBeingEdited = signal<RecordPart | undefined>(undefined);

const LABEL_BY_PART = { key: 'Key', value: 'Value' };

const COMMON_WRAPPED_FORMATS = {
  key: ['time-window:text', 'session-window:text'],
  value: ['gzip:text'],
};

const OTHER_FORMAT_OPTION = 'other';

interface FormatProps {
  readonly topic: string;
  readonly part: RecordPart;
  readonly chosenFormat: ChosenFormat;
}

export function FormatChoice({
  topic,
  part,
  chosenFormat: { format, formatWithMissingSchema },
}: FormatProps): JSX.Element {
  const currentFormatText = format === undefined ? '' : stringifyDataFormat(format);
  const formatTexts = new Set([
    '',
    ...Object.keys(FORMAT_TITLES),
    ...COMMON_WRAPPED_FORMATS[part],
    currentFormatText,
  ]);
  const formatOptions = [...formatTexts].map((text) => {
    const title = text ? buildFormatTitle(parseDataFormat(text)) : 'automatic';
    return [text, `${LABEL_BY_PART[part]}: ${title}`] as const;
  });

  const isOpen = partBeingEdited.value === part;
  const closeDialog = (): void => {
    partBeingEdited.value = undefined;
  };
  useEffect(() => closeDialog, []);

  const handleChange = (text: string): void => {
    if (text === OTHER_FORMAT_OPTION) {
      partBeingEdited.value = part;
    } else if (text !== currentFormatText) {
      saveChosenFormat(topic, part, text === '' ? undefined : parseDataFormat(text));
    }
  };

  return (
    <>
      <Select
        aria-label={`Format of the ${part}s`}
        value={isOpen ? OTHER_FORMAT_OPTION : currentFormatText}
        options={[...formatOptions, [OTHER_FORMAT_OPTION, '.proto, .avsc or other …']]}
        onChange={handleChange}
      />
      {isOpen && (
        <FormatDialog
          topic={topic}
          part={part}
          initialFormat={format ?? formatWithMissingSchema}
          onClose={closeDialog}
        />
      )}
    </>
  );
}

interface FormatNoticesProps {
  readonly messageQuery: MessageQuery;
  readonly chosenFormats: Readonly<Record<RecordPart, ChosenFormat>>;
  readonly reader: MessageReader;
}

export function FormatNotices({
  messageQuery,
  chosenFormats,
  reader,
}: FormatNoticesProps): JSX.Element {
  const guesses = useGuesses(messageQuery, reader);
  const { topic, key, exactKey, value, where: filterExpression } = messageQuery;
  const filters = { key: key ?? exactKey, value };

  const notices = RECORD_PARTS.map((part) => {
    const { format, formatWithMissingSchema, problem } = chosenFormats[part];
    if (format !== undefined) return null;

    const guess = guesses?.[part];
    const isPartFiltered = filters[part] !== undefined || filterExpression?.includes(part) === true;

    const renderDialogButton = (label: string): JSX.Element => (
      <button
        onClick={() => {
          partBeingEdited.value = part;
        }}
      >
        {label}
      </button>
    );
    const fallbackNote = `The ${part}s are shown and searched without this format.`;

    if (problem !== undefined) {
      return renderNotice(
        part,
        true,
        `The link's format is wrong: ${problem}. ${fallbackNote}`,
        renderDialogButton('Choose a format'),
      );
    }

    if (formatWithMissingSchema !== undefined) {
      return renderNotice(
        part,
        true,
        `The link names ${formatWithMissingSchema.file}, which this browser does not have. ${fallbackNote}`,
        renderDialogButton('Choose the file'),
      );
    }

    if (guess === undefined) return null;
    const textComparisonNote = isPartFiltered
      ? ' Without a format, filters compare their bytes as text.'
      : '';
    if (guess.format === undefined) {
      if (!isPartFiltered) return null;
      return renderNotice(
        part,
        true,
        `Some ${part}s are binary.${textComparisonNote}`,
        renderDialogButton('Choose a format'),
      );
    }

    const guessedTitle = buildFormatTitle(guess.format);
    const text = `A guess: the ${part}s have the format ${guessedTitle} (the newest is ${guess.example}).${textComparisonNote}`;
    return renderNotice(
      part,
      isPartFiltered,
      text,
      <UseFormatButton topic={topic} part={part} format={guess.format} />,
    );
  });

  return <>{notices}</>;
}

const renderNotice = (
  part: RecordPart,
  isWarning: boolean,
  text: string,
  action: JSX.Element,
): JSX.Element => (
  <div key={part} class={isWarning ? 'notice warn' : 'notice'} role="status">
    <span>{sanitizeToSingleLine(text)}</span>
    {action}
  </div>
);

function UseFormatButton({
  topic,
  part,
  format,
}: {
  readonly topic: string;
  readonly part: RecordPart;
  readonly format: DataFormat;
}): JSX.Element {
  return <button onClick={() => saveChosenFormat(topic, part, format)}>Use for {part}s</button>;
}

/** Number of rows at the top of the list that are checked for binary data. */
const INSPECTED_ROW_COUNT = 50;

/**
 * Returns guesses for the formats of keys and values. Reads the topic's newest records for that
 * once the list has binary data, or a filter is set that may hide such data.
 */
function useGuesses(
  { topic, formats, key, exactKey, value, where: filterExpression }: MessageQuery,
  reader: MessageReader,
): FormatGuesses | undefined {
  const [guesses, setGuesses] = useState<FormatGuesses | undefined>();
  const rows = reader.rows.slice(0, INSPECTED_ROW_COUNT);
  const [shouldGuess, setShouldGuess] = useState(false);

  useEffect(() => {
    if (shouldGuess) return;

    const partsWithoutFormat = RECORD_PARTS.filter((part) => formats?.[part] === undefined);
    const isBinary = (base64: string | null, isTruncated: boolean): boolean =>
      ['binary', 'schema'].includes(detectFormat(base64, undefined, isTruncated).format);
    const isFiltered = (key ?? exactKey ?? value ?? filterExpression) !== undefined;

    const mayHaveBinaryData = partsWithoutFormat.some(
      (part) =>
        isFiltered ||
        rows.some((row) => isBinary(row[part], part === 'value' && row.valueSize !== undefined)),
    );
    if (mayHaveBinaryData) setShouldGuess(true);
  }, [reader, rows.length]);

  useEffect(() => {
    if (!shouldGuess) return;

    const abortController = new AbortController();
    import('./guess.ts')
      .then(({ guessTopicFormats }) => guessTopicFormats(topic, abortController.signal))
      // Ignore the error, because the list of messages already reports why the topic cannot be
      // read.
      .then(setGuesses, () => setShouldGuess(false));

    return () => abortController.abort();
  }, [topic, shouldGuess]);

  return guesses;
}
