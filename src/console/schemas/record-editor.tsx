/** A field for a key or value that is written with a schema or in a format. It is validated while the user types. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { bytesToBase64 } from '../../basics/browser-base64.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { SubjectDescription, VersionDescription } from '../../control/operations/schemas.ts';
import { type DataFormat, jsonOfText, textOfJson } from '../../registry/records/plain/data-format.ts';
import { readable } from '../../registry/schema-text.ts';
import { ask, at } from '../control-client.ts';
import { detectFormat, isJson } from '../messages/format.ts';
import { LongTextField, Select } from '../parts/fields.tsx';
import { plain } from '../plain.ts';
import type { Draft, Encoding } from './decoder.ts';
import { draftOf, encode } from './decoding.ts';
import { schemaOf } from './registry.ts';

interface RecordEditorProps {
  readonly label: string;
  readonly rows: number;
  /** A format, or the subject whose latest version is used unless the record already has a schema. */
  readonly source: DataFormat | string;
  /** An existing record. */
  readonly base64: string | null;
  /** Called with undefined while the JSON does not match the schema. */
  onChange(base64: string | undefined): void;
  onNull(): void;
  /** The control that selects the schema. */
  readonly children: ComponentChildren;
}

interface Opened extends Draft {
  /** Undefined for a format. */
  readonly id: number | undefined;
  readonly encoding: Encoding;
}

export function RecordEditor({ label, rows, source, base64, onChange, onNull, children }: RecordEditorProps): JSX.Element {
  const [opened, setOpened] = useState<Opened | undefined>();
  const [text, setText] = useState('');
  const [problem, setProblem] = useState<string | undefined>();
  /** Undefined once the editor is closed, because a late result would replace what the user has chosen since. */
  const latest = useRef<string | undefined>('');
  const format = typeof source === 'string' ? undefined : source;

  const write = ({ id, encoding }: Opened, typed: string, message: string | undefined): void => {
    setText(typed);
    latest.current = typed;
    onChange(undefined);
    const isLatest = (): boolean => latest.current === typed;
    encode(encoding, format === undefined ? typed : jsonOfText(format, typed), message).then(
      (data) => {
        if (!isLatest()) return;
        setProblem(undefined);
        onChange(bytesToBase64(id === undefined ? data : withId(id, data)));
      },
      (error: unknown) => {
        if (isLatest()) setProblem(getErrorMessage(error));
      },
    );
  };
  const begin = async (message?: string): Promise<void> => {
    const { id, encoding, written } = await encodingOf(source, base64);
    const data = message === undefined ? written : undefined;
    const draft = { ...(await draftOf(encoding, data, message)), id, encoding };
    if (latest.current === undefined) return;
    const typed = editableText(draft.json, format);
    setOpened(draft);
    if (data === undefined) return write(draft, typed, draft.message);
    // Until the user changes something, an existing record stays as it is, with fields that the schema does not know.
    setText(typed);
    onChange(base64 ?? undefined);
  };
  useEffect(() => {
    onChange(undefined);
    begin().catch((error: unknown) => {
      if (latest.current === undefined) return;
      const isKept = format !== undefined && base64 !== null;
      setProblem(
        isKept ? `The bytes stay as they are, because they do not fit: ${getErrorMessage(error)}` : getErrorMessage(error),
      );
      if (isKept) onChange(base64);
    });
    return () => {
      latest.current = undefined;
    };
  }, []);

  const { messages = [], message, id } = opened ?? {};
  const valid = id === undefined ? 'Valid' : `Valid for schema ${id}`;
  return (
    <>
      <LongTextField
        label={label}
        rows={rows}
        isDisabled={opened === undefined}
        value={text}
        onChange={(changed) => opened !== undefined && write(opened, changed, message)}
      >
        <button type="button" class="quiet null" onClick={onNull}>
          Set to null
        </button>
      </LongTextField>
      <div class="fields">
        {children}
        {messages.length > 1 && (
          <Select
            aria-label="Message"
            value={message ?? ''}
            options={messages.map((one) => [one, one] as const)}
            onChange={(one) => void begin(one)}
          />
        )}
        <p class={problem === undefined ? 'verdict' : 'verdict error'} role="status">
          {problem === undefined ? opened && valid : plain(problem)}
        </p>
      </div>
    </>
  );
}

async function encodingOf(
  source: DataFormat | string,
  base64: string | null,
): Promise<Pick<Opened, 'id' | 'encoding'> & { readonly written: Uint8Array<ArrayBuffer> | undefined }> {
  const { schema, bytes } = detectFormat(base64);
  if (typeof source !== 'string') return { id: undefined, encoding: source, written: base64 === null ? undefined : bytes };
  const id = typeof schema?.id === 'number' ? schema.id : await latestId(source);
  return { id, encoding: await schemaOf(id, source), written: schema?.data };
}

/** The formats text and JSON write the spaces that the field contains, so they get no new ones. */
function editableText(json: string, format: DataFormat | undefined): string {
  if (format === undefined) return readable('JSON', json);
  const isLaidOut = isJson(json) && format.name !== 'json';
  return isLaidOut ? readable('JSON', json) : textOfJson(format, json);
}

async function latestId(subject: string): Promise<number> {
  const { versions } = await ask<SubjectDescription>(at`subjects/${subject}`);
  const latest = versions.findLast(({ isDeleted }) => !isDeleted)?.version ?? 1;
  return (await ask<VersionDescription>(at`subjects/${subject}/versions/${String(latest)}`)).id;
}

function withId(id: number, data: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(data.length + 5);
  new DataView(bytes.buffer).setInt32(1, id);
  bytes.set(data, 5);
  return bytes;
}
