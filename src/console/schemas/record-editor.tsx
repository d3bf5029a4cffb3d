/** A field for JSON that is written with a schema. It is validated while the user types. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { messageOf } from '../../basics/thrown.ts';
import type { SubjectDescription, VersionDescription } from '../../control/operations/schemas.ts';
import type { WholeSchema } from '../../registry/records/codec.ts';
import { readable } from '../../registry/schema-text.ts';
import { ask, at } from '../control-client.ts';
import { base64Of, detectFormat } from '../messages/format.ts';
import { LongTextField, Select } from '../parts/fields.tsx';
import { plain } from '../plain.ts';
import type { Draft } from './decoder.ts';
import { draftOf, encode } from './decoding.ts';
import { schemaOf } from './registry.ts';

interface RecordEditorProps {
  readonly label: string;
  readonly rows: number;
  /** The subject whose latest version is used, unless the record already has a schema. */
  readonly subject: string;
  /** An existing record. */
  readonly base64: string | null;
  /** Called with undefined while the JSON does not match the schema. */
  onChange(base64: string | undefined): void;
  /** The control that selects the schema. */
  readonly children: ComponentChildren;
}

interface Opened extends Draft {
  readonly id: number;
  readonly schema: WholeSchema;
}

export function RecordEditor({ label, rows, subject, base64, onChange, children }: RecordEditorProps): JSX.Element {
  const [opened, setOpened] = useState<Opened | undefined>();
  const [text, setText] = useState('');
  const [problem, setProblem] = useState<string | undefined>();
  const latest = useRef('');

  const write = ({ id, schema }: Opened, json: string, message: string | undefined): void => {
    setText(json);
    latest.current = json;
    onChange(undefined);
    const isLatest = (): boolean => latest.current === json;
    encode(schema, json, message).then(
      (data) => {
        if (!isLatest()) return;
        setProblem(undefined);
        onChange(base64Of(withId(id, data)));
      },
      (error: unknown) => {
        if (isLatest()) setProblem(messageOf(error));
      },
    );
  };
  const begin = async (message?: string): Promise<void> => {
    const { schema: written } = detectFormat(base64);
    const id = typeof written?.id === 'number' ? written.id : await latestId(subject);
    const schema = await schemaOf(id, subject);
    const data = message === undefined && written !== undefined ? written.data.slice() : undefined;
    const draft = { ...(await draftOf(schema, data, message)), id, schema };
    const json = readable('JSON', draft.json);
    setOpened(draft);
    if (data === undefined) return write(draft, json, draft.message);
    // Until the user changes something, an existing record stays as it is, with fields that the schema does not know.
    setText(json);
    onChange(base64 ?? undefined);
  };
  useEffect(() => {
    onChange(undefined);
    begin().catch((error: unknown) => setProblem(messageOf(error)));
  }, [subject]);

  const { messages = [], message } = opened ?? {};
  return (
    <>
      <LongTextField
        label={label}
        rows={rows}
        isDisabled={opened === undefined}
        value={text}
        onChange={(changed) => opened !== undefined && write(opened, changed, message)}
      />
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
          {problem === undefined ? opened && `Valid for schema ${opened.id}` : plain(problem)}
        </p>
      </div>
    </>
  );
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
