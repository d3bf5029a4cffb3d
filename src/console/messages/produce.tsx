/** Produces a new record, or a copy of an existing one. */
import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { bytesToBase64 } from '../../basics/browser-base64.ts';
import type { SubjectList } from '../../control/operations/schemas.ts';
import { canEncodeDataFormat, type DataFormat } from '../../registry/records/plain/data-format.ts';
import { MutationForm, showToast } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { LongTextField, Select, TextField } from '../parts/fields.tsx';
import { createLazyComponent } from '../parts/on-demand.tsx';
import { buildPartitionOptions } from '../parts/partition-options.ts';
import { sanitizeToSingleLine } from '../sanitize.ts';
import { usePolledResource } from '../polled-resource.ts';
import { detectFormat } from './format.ts';
import { buildFormatTitle } from './format-titles.ts';
import type { RecordToProduce, RecordFormats } from './message.ts';
import { produceRecord } from './source.ts';

export interface ProduceProps {
  readonly topic: {
    readonly name: string;
    readonly partitions?: readonly { readonly partition: number }[];
  };
  readonly formats: RecordFormats;
  /** The record to copy. By default, the copy goes to the same partition. */
  readonly recordToCopy?: RecordToProduce;
  readonly title?: string;
  onClose(): void;
  onProduced?(): void;
}

const UTF8_ENCODER = new TextEncoder();

export function Produce(props: ProduceProps): JSX.Element {
  const {
    topic,
    formats,
    recordToCopy,
    title = `Produce to ${topic.name}`,
    onClose,
    onProduced,
  } = props;

  // The key and the value in base64. Each is undefined while the JSON that the user has typed does
  // not match its schema or format.
  const [key, setKey] = useState<string | null | undefined>(recordToCopy?.key ?? null);
  const [value, setValue] = useState<string | null | undefined>(
    recordToCopy === undefined ? '' : recordToCopy.value,
  );
  const [headers, setHeaders] = useState(recordToCopy?.headers ?? []);
  const [partition, setPartition] = useState(String(recordToCopy?.partition ?? ''));

  const originalPartitions =
    recordToCopy?.partition === undefined ? [] : [{ partition: recordToCopy.partition }];
  const { partitions = originalPartitions } = topic;

  const produce = async (): Promise<void> => {
    if (key === undefined || value === undefined) return;

    const selectedPartition = partition === '' ? undefined : Number(partition);
    const recordMetadata = await produceRecord(topic.name, {
      key,
      value,
      headers,
      partition: selectedPartition,
    });

    showToast(
      `Produced to ${topic.name}, partition ${recordMetadata.partition}, offset ${recordMetadata.offset}`,
    );
    onProduced?.();
  };

  return (
    <Dialog title={title} class="wide" onClose={onClose}>
      <MutationForm
        label="Produce"
        onSubmit={produce}
        onClose={onClose}
        isDisabled={key === undefined || value === undefined}
      >
        <KeyOrValueField
          label="Key"
          subject={`${topic.name}-key`}
          format={formats.key}
          base64={key}
          originalBase64={recordToCopy?.key}
          rows={1}
          onChange={setKey}
        />
        <KeyOrValueField
          label="Value"
          subject={`${topic.name}-value`}
          format={formats.value}
          base64={value}
          originalBase64={recordToCopy?.value}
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
              onChange={(newValue) =>
                setHeaders(headers.with(index, { ...header, value: newValue }))
              }
            />
          </div>
        ))}
        <div class="fields">
          <button type="button" onClick={() => setHeaders([...headers, { key: '', value: '' }])}>
            Add a header
          </button>
          {(partitions.length > 1 || originalPartitions.length > 0) && (
            <Select
              aria-label="Partition"
              value={partition}
              options={buildPartitionOptions('Partition by key', partitions)}
              onChange={setPartition}
            />
          )}
        </div>
      </MutationForm>
    </Dialog>
  );
}

const RecordEditor = createLazyComponent(
  async () => (await import('../schemas/record-editor.tsx')).RecordEditor,
);

const NO_SUBJECTS: readonly string[] = [];
const MAX_SUBJECTS = 500;

interface KeyOrValueFieldProps extends Omit<BytesFieldProps, 'base64' | 'onChange'> {
  /** The subject that serializers use for this part of the topic's records. */
  readonly subject: string;
  readonly format: DataFormat | undefined;
  readonly base64: string | null | undefined;
  /** The key or value of the record to copy. Undefined for a new record. */
  readonly originalBase64: string | null | undefined;
  onChange(base64: string | null | undefined): void;
}

/** A key or value: text, or JSON that is written with a schema or in the chosen format. */
function KeyOrValueField({
  subject,
  format,
  base64,
  originalBase64,
  onChange,
  ...fieldProps
}: KeyOrValueFieldProps): JSX.Element {
  const subjects = useSubjects();
  const originalContent = useMemo(() => detectFormat(originalBase64), [originalBase64]);
  const hasOriginalSchema =
    format === undefined &&
    originalContent.format === 'schema' &&
    typeof originalContent.schema?.id === 'number';
  const [selectedSchema, setSelectedSchema] = useState<string | undefined>();
  const hasEncodableFormat = format !== undefined && canEncodeDataFormat(format);

  const getDefaultSchema = (): string => {
    if (format !== undefined) {
      return hasEncodableFormat && originalBase64 !== null ? CHOSEN_FORMAT_OPTION : '';
    }
    if (hasOriginalSchema) return ORIGINAL_SCHEMA_OPTION;
    return originalBase64 === undefined && subjects.includes(subject) ? subject : '';
  };

  const schema = selectedSchema ?? getDefaultSchema();
  const getSortPriority = (name: string): number => Number(name === subject);
  const listedSubjects = subjects
    .toSorted((a, b) => getSortPriority(b) - getSortPriority(a))
    .slice(0, MAX_SUBJECTS);

  const selectSchema = (newSchema: string): void => {
    setSelectedSchema(newSchema);
    if (newSchema === '') {
      onChange(originalBase64 === undefined || hasOriginalSchema ? '' : originalBase64);
    }
  };

  const schemaOptions: (readonly [string, string])[] = [
    ['', hasEncodableFormat ? 'As plain text' : 'Without a schema'],
  ];
  if (hasEncodableFormat) {
    schemaOptions.push([CHOSEN_FORMAT_OPTION, `As ${buildFormatTitle(format)}`]);
  }
  if (hasOriginalSchema) {
    schemaOptions.push([ORIGINAL_SCHEMA_OPTION, `Schema ${originalContent.schema?.id}`]);
  }
  for (const name of listedSubjects) schemaOptions.push([name, sanitizeToSingleLine(name)]);

  const schemaSelect = (listedSubjects.length > 0 || hasOriginalSchema || hasEncodableFormat) && (
    <Select
      aria-label={`Schema of the ${fieldProps.label.toLowerCase()}`}
      value={schema}
      options={schemaOptions}
      onChange={selectSchema}
    />
  );

  const setRawValue = (newValue: string | null): void => {
    setSelectedSchema('');
    onChange(newValue);
  };

  if (schema !== '') {
    const editsOriginal = schema === ORIGINAL_SCHEMA_OPTION || schema === CHOSEN_FORMAT_OPTION;
    return (
      <RecordEditor
        {...fieldProps}
        key={schema}
        source={schema === CHOSEN_FORMAT_OPTION && format !== undefined ? format : schema}
        base64={editsOriginal ? (originalBase64 ?? null) : null}
        onChange={onChange}
        onSetNull={() => setRawValue(null)}
      >
        {schemaSelect}
      </RecordEditor>
    );
  }

  const hint =
    format === undefined || hasEncodableFormat
      ? undefined
      : 'Writes plain text. To write Protobuf, choose its .proto file as the format';
  return (
    <>
      <BytesField {...fieldProps} hint={hint} base64={base64 ?? null} onChange={setRawValue} />
      {schemaSelect && <div class="fields">{schemaSelect}</div>}
    </>
  );
}

/**
 * The menu's value for the schema of the copied record. The other values are names of subjects,
 * which may begin with a registry context (`:.context:`). That context is never empty, so this
 * value is no subject's name.
 */
const ORIGINAL_SCHEMA_OPTION = ':.:';
/** The menu's value for the format that the user has chosen for the topic. */
const CHOSEN_FORMAT_OPTION = '::';

function useSubjects(): readonly string[] {
  const { value } = usePolledResource<SubjectList>('subjects', 60_000);
  return useMemo(() => value?.subjects.map(({ subject }) => subject) ?? NO_SUBJECTS, [value]);
}

interface BytesFieldProps {
  readonly label: string;
  readonly hint?: string | undefined;
  readonly base64: string | null;
  readonly rows: number;
  onChange(base64: string | null): void;
}

/**
 * A text field for bytes. Binary data is shown only by its size, and stays unchanged until the user
 * types a text.
 */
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
      onChange={(newValue) => onChange(bytesToBase64(UTF8_ENCODER.encode(newValue)))}
    >
      {format !== 'null' && (
        <button type="button" class="quiet null" onClick={() => onChange(null)}>
          Set to null
        </button>
      )}
    </LongTextField>
  );
}
