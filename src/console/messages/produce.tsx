/** Produces a new record, or a copy of an existing one. */
import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { bytesToBase64 } from '../../basics/browser-base64.ts';
import type { SubjectList } from '../../control/operations/schemas.ts';
import { canEncode, type DataFormat } from '../../registry/records/plain/data-format.ts';
import { ChangeForm, notify } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { LongTextField, Select, TextField } from '../parts/fields.tsx';
import { onDemand } from '../parts/on-demand.tsx';
import { partitionOptions } from '../parts/partition-options.ts';
import { line } from '../plain.ts';
import { useWatched } from '../watching.ts';
import { detectFormat } from './format.ts';
import { titleOf } from './format-titles.ts';
import type { Copy, Formats } from './message.ts';
import { write } from './source.ts';

export interface ProduceProps {
  readonly topic: { readonly name: string; readonly partitions?: readonly { readonly partition: number }[] };
  readonly formats: Formats;
  /** The record to copy. By default, the copy goes to the same partition. */
  readonly again?: Copy;
  readonly title?: string;
  onClose(): void;
  onProduced?(): void;
}

const UTF8 = new TextEncoder();

export function Produce(props: ProduceProps): JSX.Element {
  const { topic, formats, again, title = `Produce to ${topic.name}`, onClose, onProduced } = props;
  // Undefined while the JSON does not match its schema or format.
  const [key, setKey] = useState<string | null | undefined>(again?.key ?? null);
  const [value, setValue] = useState<string | null | undefined>(again === undefined ? '' : again.value);
  const [headers, setHeaders] = useState(again?.headers ?? []);
  const [partition, setPartition] = useState(String(again?.partition ?? ''));
  const own = again?.partition === undefined ? [] : [{ partition: again.partition }];
  const { partitions = own } = topic;
  const produce = async (): Promise<void> => {
    if (key === undefined || value === undefined) return;
    const chosen = partition === '' ? undefined : Number(partition);
    const written = await write(topic.name, { key, value, headers, partition: chosen });
    notify(`Produced to ${topic.name}, partition ${written.partition}, offset ${written.offset}`);
    onProduced?.();
  };
  return (
    <Dialog title={title} class="wide" onClose={onClose}>
      <ChangeForm label="Produce" change={produce} onClose={onClose} isDisabled={key === undefined || value === undefined}>
        <PartField
          label="Key"
          subject={`${topic.name}-key`}
          format={formats.key}
          base64={key}
          again={again?.key}
          rows={1}
          onChange={setKey}
        />
        <PartField
          label="Value"
          subject={`${topic.name}-value`}
          format={formats.value}
          base64={value}
          again={again?.value}
          rows={8}
          onChange={setValue}
        />
        {headers.map((header, index) => (
          <div class="fields" key={index}>
            <TextField
              label="Header"
              value={header.key}
              onChange={(key) => setHeaders(headers.with(index, { ...header, key }))}
            />
            <BytesField
              label="Header value"
              base64={header.value}
              rows={1}
              onChange={(changed) => setHeaders(headers.with(index, { ...header, value: changed }))}
            />
          </div>
        ))}
        <div class="fields">
          <button type="button" onClick={() => setHeaders([...headers, { key: '', value: '' }])}>
            Add a header
          </button>
          {(partitions.length > 1 || own.length > 0) && (
            <Select
              aria-label="Partition"
              value={partition}
              options={partitionOptions('Partition by key', partitions)}
              onChange={setPartition}
            />
          )}
        </div>
      </ChangeForm>
    </Dialog>
  );
}

const RecordEditor = onDemand(async () => (await import('../schemas/record-editor.tsx')).RecordEditor);

const NO_SUBJECTS: readonly string[] = [];
const MOST_SUBJECTS = 500;

interface PartFieldProps extends Omit<BytesFieldProps, 'base64' | 'onChange'> {
  /** The subject that serializers use for this part of the topic's records. */
  readonly subject: string;
  readonly format: DataFormat | undefined;
  readonly base64: string | null | undefined;
  /** The key or value of the record to copy. Undefined for a new record. */
  readonly again: string | null | undefined;
  onChange(base64: string | null | undefined): void;
}

/** A key or value: text, or JSON that is written with a schema or in the chosen format. */
function PartField({ subject, format, base64, again, onChange, ...field }: PartFieldProps): JSX.Element {
  const subjects = useSubjects();
  const own = useMemo(() => detectFormat(again), [again]);
  const isWritten = format === undefined && own.format === 'schema' && typeof own.schema?.id === 'number';
  const [chosen, setChosen] = useState<string | undefined>();
  const hasFormat = format !== undefined && canEncode(format);
  const usual = (): string => {
    if (format !== undefined) return hasFormat && again !== null ? FORMAT : '';
    if (isWritten) return OWN;
    return again === undefined && subjects.includes(subject) ? subject : '';
  };
  const schema = chosen ?? usual();
  const isFirst = (name: string): number => Number(name === subject);
  const names = subjects.toSorted((a, b) => isFirst(b) - isFirst(a)).slice(0, MOST_SUBJECTS);
  const choose = (to: string): void => {
    setChosen(to);
    if (to === '') onChange(again === undefined || isWritten ? '' : again);
  };
  const select = (names.length > 0 || isWritten || hasFormat) && (
    <Select
      aria-label={`Schema of the ${field.label.toLowerCase()}`}
      value={schema}
      options={[
        ['', hasFormat ? 'As plain text' : 'Without a schema'],
        ...(hasFormat ? [[FORMAT, `As ${titleOf(format)}`] as const] : []),
        ...(isWritten ? [[OWN, `Schema ${own.schema?.id}`] as const] : []),
        ...names.map((name) => [name, line(name)] as const),
      ]}
      onChange={choose}
    />
  );
  const write = (changed: string | null): void => {
    setChosen('');
    onChange(changed);
  };
  if (schema !== '')
    return (
      <RecordEditor
        {...field}
        key={schema}
        source={schema === FORMAT && format !== undefined ? format : schema}
        base64={schema === OWN || schema === FORMAT ? (again ?? null) : null}
        onChange={onChange}
        onNull={() => write(null)}
      >
        {select}
      </RecordEditor>
    );
  const hint =
    format === undefined || hasFormat ? undefined : 'Writes plain text. To write Protobuf, choose its .proto file as the format';
  return (
    <>
      <BytesField {...field} hint={hint} base64={base64 ?? null} onChange={write} />
      {select && <div class="fields">{select}</div>}
    </>
  );
}

/** Stands for the schema of the copied record. No subject has an empty context. */
const OWN = ':.:';
/** Stands for the chosen format. */
const FORMAT = '::';

function useSubjects(): readonly string[] {
  const { value } = useWatched<SubjectList>('subjects', 60_000);
  return useMemo(() => value?.subjects.map(({ subject }) => subject) ?? NO_SUBJECTS, [value]);
}

interface BytesFieldProps {
  readonly label: string;
  readonly hint?: string | undefined;
  readonly base64: string | null;
  readonly rows: number;
  onChange(base64: string | null): void;
}

/** Keeps binary data unchanged until the user types a text. */
function BytesField({ label, hint, base64, rows, onChange }: BytesFieldProps): JSX.Element {
  const { format, text, bytes } = detectFormat(base64);
  const isText = format === 'json' || format === 'text' || format === 'empty';
  const placeholder = format === 'null' ? 'null' : `${bytes.length} bytes of binary data`;
  return (
    <LongTextField
      label={label}
      rows={rows}
      hint={hint}
      placeholder={isText ? '' : placeholder}
      value={isText ? text : ''}
      onChange={(changed) => onChange(bytesToBase64(UTF8.encode(changed)))}
    >
      {format !== 'null' && (
        <button type="button" class="quiet null" onClick={() => onChange(null)}>
          Set to null
        </button>
      )}
    </LongTextField>
  );
}
