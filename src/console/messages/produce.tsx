/** Produces a new record, or a copy of an existing one. */
import type { JSX } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { bytesToBase64 } from '../../basics/browser-base64.ts';
import type { SubjectList } from '../../control/operations/schemas.ts';
import { canEncodeDataFormat, type DataFormat } from '../../registry/records/plain/data-format.ts';
import { getSchemaIdHeaderName } from '../../registry/records/schema-id.ts';
import { MutationForm, showToast } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { CheckboxField, LongTextField, Select, TextField } from '../parts/fields.tsx';
import { createLazyComponent } from '../parts/on-demand.tsx';
import { buildPartitionOptions } from '../parts/partition-options.ts';
import { sanitizeToSingleLine } from '../sanitize.ts';
import type { SchemaChecks } from '../schemas/record-editor.tsx';
import { useFreshResource } from '../polled-resource.ts';
import { detectFormat, formatHex, parseHex } from './format.ts';
import { buildFormatTitle } from './format-titles.ts';
import { findSchemaHeader, type RecordToProduce, type RecordFormats } from './message.ts';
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
  readonly warning?: string | undefined;
  onClose(): void;
  onProduced?(): void;
}

interface HeaderDraft {
  readonly id: number;
  readonly key: string;
  readonly value: string | null | undefined;
}

const UTF8_ENCODER = new TextEncoder();

export function Produce(props: ProduceProps): JSX.Element {
  const {
    topic,
    formats,
    recordToCopy,
    title = `Produce to ${topic.name}`,
    warning,
    onClose,
    onProduced,
  } = props;

  // The key and the value in base64. Each is undefined while the JSON that the user has typed does
  // not match its schema or format.
  const [key, setKey] = useState<string | null | undefined>(recordToCopy?.key ?? null);
  const [value, setValue] = useState<string | null | undefined>(
    recordToCopy === undefined ? '' : recordToCopy.value,
  );
  const [headers, setHeaders] = useState<readonly HeaderDraft[]>(
    () => recordToCopy?.headers.map((header, id) => ({ ...header, id })) ?? [],
  );
  const [partition, setPartition] = useState(String(recordToCopy?.partition ?? ''));

  // Readers prefer the id in a header, and would take an id before the data for a part of the data.
  const [dropsKeyIdHeader, setDropsKeyIdHeader] = useState(false);
  const [dropsValueIdHeader, setDropsValueIdHeader] = useState(false);
  const isWritten = ({ key: name }: HeaderDraft): boolean =>
    !(dropsKeyIdHeader && name === getSchemaIdHeaderName('key')) &&
    !(dropsValueIdHeader && name === getSchemaIdHeaderName('value'));

  const originalPartitions =
    recordToCopy?.partition === undefined ? [] : [{ partition: recordToCopy.partition }];
  const { partitions = originalPartitions } = topic;

  const { subjects, error: registryError } = useSubjects();
  const [acceptsNoSchema, setAcceptsNoSchema] = useState(false);
  const schemaChecks = useRef<SchemaChecks>(new Set()).current;
  // Without the list of subjects, text would be written to a topic whose consumers need a schema.
  const mayLackSchema =
    subjects === undefined && recordToCopy === undefined && formats.value === undefined;
  const isIncomplete = [key, value, ...headers.map((header) => header.value)].includes(undefined);

  const produce = async (): Promise<void> => {
    if (key === undefined || value === undefined) return;
    for (const checkSchema of schemaChecks) await checkSchema();

    const selectedPartition = partition === '' ? undefined : Number(partition);
    const recordMetadata = await produceRecord(topic.name, {
      key,
      value,
      headers: headers
        .filter(isWritten)
        .map((header) => ({ key: header.key, value: header.value ?? null })),
      partition: selectedPartition,
    });

    showToast(
      `Produced to ${topic.name}, partition ${recordMetadata.partition}, offset ${recordMetadata.offset}`,
    );
    onProduced?.();
  };

  return (
    <Dialog title={title} class="wide" onClose={onClose}>
      {warning !== undefined && (
        <p class="warn" role="alert">
          {warning}
        </p>
      )}
      <MutationForm
        label="Produce"
        onSubmit={produce}
        onClose={onClose}
        isDisabled={isIncomplete || (mayLackSchema && !acceptsNoSchema)}
      >
        <KeyOrValueField
          label="Key"
          subject={`${topic.name}-key`}
          subjects={subjects ?? NO_SUBJECTS}
          schemaChecks={schemaChecks}
          format={formats.key}
          base64={key}
          originalBase64={recordToCopy?.key}
          originalIdHeader={recordToCopy && findSchemaHeader(recordToCopy, 'key')}
          onDropIdHeader={setDropsKeyIdHeader}
          rows={1}
          onChange={setKey}
        />
        <KeyOrValueField
          label="Value"
          subject={`${topic.name}-value`}
          subjects={subjects ?? NO_SUBJECTS}
          schemaChecks={schemaChecks}
          format={formats.value}
          base64={value}
          originalBase64={recordToCopy?.value}
          originalIdHeader={recordToCopy && findSchemaHeader(recordToCopy, 'value')}
          onDropIdHeader={setDropsValueIdHeader}
          rows={8}
          onChange={setValue}
        />
        {mayLackSchema && registryError !== undefined && (
          <>
            <p class="error" role="alert">
              The console cannot tell whether this topic has a schema: {registryError.message}
            </p>
            <CheckboxField isChecked={acceptsNoSchema} onChange={setAcceptsNoSchema}>
              Produce without a schema
            </CheckboxField>
          </>
        )}
        {headers.map(
          (header, index) =>
            isWritten(header) && (
              <div class="fields" key={header.id}>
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
                <button
                  type="button"
                  class="quiet"
                  aria-label={`Remove the header ${sanitizeToSingleLine(header.key)}`}
                  onClick={() => setHeaders(headers.toSpliced(index, 1))}
                >
                  ✕
                </button>
              </div>
            ),
        )}
        <div class="fields">
          <button
            type="button"
            onClick={() =>
              setHeaders([...headers, { id: (headers.at(-1)?.id ?? 0) + 1, key: '', value: '' }])
            }
          >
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

interface KeyOrValueFieldProps extends BytesFieldProps {
  /** The subject that serializers use for this part of the topic's records. */
  readonly subject: string;
  readonly subjects: readonly string[];
  readonly schemaChecks: SchemaChecks;
  readonly format: DataFormat | undefined;
  /** The key or value of the record to copy. Undefined for a new record. */
  readonly originalBase64: string | null | undefined;
  /** The header with the id of its schema, if that is not before its data. */
  readonly originalIdHeader: string | null | undefined;
  /** Tells whether such a header would contradict what is written. */
  onDropIdHeader(isDropped: boolean): void;
}

/** A key or value: text, or JSON that is written with a schema or in the chosen format. */
function KeyOrValueField({
  subject,
  subjects,
  schemaChecks,
  format,
  base64,
  originalBase64,
  originalIdHeader,
  onDropIdHeader,
  onChange,
  ...fieldProps
}: KeyOrValueFieldProps): JSX.Element {
  const originalContent = useMemo(
    () => detectFormat(originalBase64, originalIdHeader),
    [originalBase64, originalIdHeader],
  );
  const hasOriginalSchema = format === undefined && originalContent.format === 'schema';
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
  const editsOriginal = schema === ORIGINAL_SCHEMA_OPTION || schema === CHOSEN_FORMAT_OPTION;
  const dropsIdHeader = schema === '' ? hasOriginalSchema : !editsOriginal;
  useLayoutEffect(() => onDropIdHeader(dropsIdHeader), [dropsIdHeader]);

  const getSortPriority = (name: string): number => Number(name === subject);
  const listedSubjects = subjects
    .toSorted((a, b) => getSortPriority(b) - getSortPriority(a))
    .slice(0, MAX_SUBJECTS);

  const selectSchema = (newSchema: string): void => {
    setSelectedSchema(newSchema);
    earlyText.current = undefined;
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

  // Text that is typed before the subjects have arrived goes into the editor of the topic's schema.
  const earlyText = useRef<string | undefined>(undefined);
  const setRawValue = (newValue: string | null | undefined): void => {
    if (subjects !== NO_SUBJECTS || newValue === null) setSelectedSchema('');
    else earlyText.current = detectFormat(newValue).text;
    onChange(newValue);
  };

  if (schema !== '') {
    return (
      <RecordEditor
        {...fieldProps}
        key={schema}
        source={schema === CHOSEN_FORMAT_OPTION && format !== undefined ? format : schema}
        base64={editsOriginal ? (originalBase64 ?? null) : null}
        schemaIdHeader={(schema === ORIGINAL_SCHEMA_OPTION && originalIdHeader) || undefined}
        onChange={onChange}
        initialText={earlyText.current}
        schemaChecks={schemaChecks}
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
      <BytesField {...fieldProps} hint={hint} base64={base64} onChange={setRawValue} />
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

/** Keeps the first list that arrives, so that no field changes its schema while the user types. */
function useSubjects(): {
  readonly subjects: readonly string[] | undefined;
  readonly error: Error | undefined;
} {
  const subjects = useRef<readonly string[] | undefined>(undefined);
  const { value, error } = useFreshResource<SubjectList>(
    subjects.current === undefined ? 'subjects' : undefined,
  );
  subjects.current ??= value?.subjects.map(({ subject }) => subject);
  return { subjects: subjects.current, error };
}

interface BytesFieldProps {
  readonly label: string;
  readonly hint?: string | undefined;
  /** Undefined while the typed text stands for no bytes. */
  readonly base64: string | null | undefined;
  readonly rows: number;
  onChange(base64: string | null | undefined): void;
}

/** A text field for bytes. Binary data is edited in hex, as Copy gives it. */
function BytesField({ label, hint, base64, rows, onChange }: BytesFieldProps): JSX.Element {
  const content = useMemo(() => detectFormat(base64), [base64]);
  const [wantsHex, setWantsHex] = useState(false);
  /** The text as it was typed, while it stands for the current bytes. */
  const [draft, setDraft] = useState<{
    readonly text: string;
    readonly base64: string | undefined;
    readonly isHex: boolean;
  }>();

  const currentDraft = draft?.base64 === base64 ? draft : undefined;
  const isHex =
    currentDraft?.isHex ?? (wantsHex || content.format === 'binary' || content.format === 'schema');
  const text =
    currentDraft?.text ?? (isHex ? formatHex(content.bytes, content.bytes.length) : content.text);

  const update = (newText: string, readsHex: boolean): void => {
    const bytes = readsHex ? parseHex(newText) : UTF8_ENCODER.encode(newText);
    const newBase64 = bytes && bytesToBase64(bytes);
    setWantsHex(readsHex);
    setDraft({ text: newText, base64: newBase64, isHex: readsHex });
    onChange(newBase64);
  };

  return (
    <LongTextField
      label={label}
      rows={rows}
      hint={base64 === undefined ? 'Hex has two digits for each byte, as in 00 c8 03' : hint}
      placeholder={base64 === null ? 'null' : ''}
      value={text}
      onChange={(newText) => update(newText, isHex)}
    >
      <span class="null">
        <button
          type="button"
          class="quiet"
          title="Reads the text as bytes in hex"
          aria-pressed={isHex}
          onClick={() => (base64 === null ? setWantsHex(!isHex) : update(text, !isHex))}
        >
          hex
        </button>
        {base64 !== null && (
          <button type="button" class="quiet" onClick={() => onChange(null)}>
            Set to null
          </button>
        )}
      </span>
    </LongTextField>
  );
}
