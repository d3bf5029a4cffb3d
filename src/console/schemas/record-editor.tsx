/**
 * A field for a key or value that is written with a schema or in a format. It is validated while
 * the user types.
 */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { bytesToBase64 } from '../../basics/browser-base64.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { SubjectDescription, VersionDescription } from '../../control/operations/schemas.ts';
import {
  type DataFormat,
  displayTextToJson,
  jsonToDisplayText,
} from '../../registry/records/plain/data-format.ts';
import { prettyPrintSchema } from '../../registry/schema-text.ts';
import { requestApi, encodeApiPath } from '../control-client.ts';
import { detectFormat, isJsonObjectOrArray } from '../messages/format.ts';
import { LongTextField, Select } from '../parts/fields.tsx';
import { sanitizeText } from '../sanitize.ts';
import { invalidationCount } from '../server-cache.ts';
import type { RecordDraft, SchemaOrDataFormat } from './decoder.ts';
import { buildInitialRecordJson, encodeJsonToBytes } from './decoding.ts';
import { fetchSchema } from './registry.ts';
import { findLatestVersion } from './subjects.ts';

/** Each open editor adds a function that rejects if its schema id now names another schema. */
export type SchemaChecks = Set<() => Promise<void>>;

interface RecordEditorProps {
  readonly label: string;
  readonly rows: number;
  /**
   * What the text is encoded with: a format that the user has chosen, or the name of a subject. For
   * a subject, its latest schema is used, unless `base64` already begins with a schema id.
   */
  readonly source: DataFormat | string;
  /** The bytes of the existing key or value to edit, or null to start with an example. */
  readonly base64: string | null;
  /** The header with the schema id of `base64`. The id then stays out of the encoded bytes, too. */
  readonly schemaIdHeader?: string | undefined;
  /** Takes the place of the example. */
  readonly initialText?: string | undefined;
  readonly schemaChecks: SchemaChecks;
  /**
   * Called with the encoded bytes, or with undefined while the text is not encoded yet or does not
   * match the schema.
   */
  onChange(base64: string | undefined): void;
  onSetNull(): void;
  /** The control that selects the schema. */
  readonly children: ComponentChildren;
}

interface LoadedDraft extends RecordDraft {
  /** The id of the registry's schema; undefined if the text is encoded with a chosen format. */
  readonly schemaId: number | string | undefined;
  readonly encoding: SchemaOrDataFormat;
  /** Whether the schema has changed while the editor was open. */
  readonly hasChanged?: boolean;
}

export function RecordEditor({
  label,
  rows,
  source,
  base64,
  schemaIdHeader,
  initialText,
  schemaChecks,
  onChange,
  onSetNull,
  children,
}: RecordEditorProps): JSX.Element {
  const [loadedDraft, setLoadedDraft] = useState<LoadedDraft | undefined>();
  const [text, setText] = useState('');
  const [problem, setProblem] = useState<string | undefined>();
  /**
   * The text that was entered last. It is undefined once the editor is closed, so that a late
   * result of encoding cannot replace what the user has chosen since.
   */
  const latestText = useRef<string | undefined>('');
  const encodingCount = useRef(0);
  const format = typeof source === 'string' ? undefined : source;

  const updateAndEncode = (
    { schemaId, encoding }: LoadedDraft,
    inputText: string,
    protobufMessageName: string | undefined,
  ): void => {
    setText(inputText);
    latestText.current = inputText;
    onChange(undefined);

    const encodingNumber = ++encodingCount.current;
    const isLatest = (): boolean =>
      latestText.current !== undefined && encodingCount.current === encodingNumber;
    const json = format === undefined ? inputText : displayTextToJson(format, inputText);
    const encode = async (): Promise<Uint8Array> => {
      const data = await encodeJsonToBytes(encoding, json, protobufMessageName);
      if (schemaIdHeader !== undefined) return removeHeaderBytes(schemaIdHeader, data);
      return typeof schemaId === 'number' ? prependSchemaId(schemaId, data) : data;
    };

    encode().then(
      (bytes) => {
        if (!isLatest()) return;
        setProblem(undefined);
        onChange(bytesToBase64(bytes));
      },
      (error: unknown) => {
        if (isLatest()) setProblem(getErrorMessage(error));
      },
    );
  };

  const loadDraft = async (protobufMessageName?: string): Promise<void> => {
    const { schemaId, encoding, existingData } = await resolveEncoding(
      source,
      base64,
      schemaIdHeader,
    );
    const data = protobufMessageName === undefined ? existingData : undefined;
    const draft = {
      ...(await buildInitialRecordJson(encoding, data, protobufMessageName)),
      schemaId,
      encoding,
    };
    if (latestText.current === undefined) return;

    const inputText = toEditableText(draft.json, format);
    setLoadedDraft(draft);
    if (data === undefined) return updateAndEncode(draft, initialText || inputText, draft.message);

    // Keep the original bytes until the user edits the text, so that fields that the schema does
    // not know are preserved.
    setText(inputText);
    latestText.current = inputText;
    onChange(base64 ?? undefined);
  };

  useEffect(() => {
    onChange(undefined);
    loadDraft().catch((error: unknown) => {
      if (latestText.current === undefined) return;

      const keepsOriginalBytes = (format ?? schemaIdHeader) !== undefined && base64 !== null;
      setProblem(
        keepsOriginalBytes
          ? `The bytes stay as they are, because they do not fit: ${getErrorMessage(error)}`
          : getErrorMessage(error),
      );
      if (keepsOriginalBytes) onChange(base64);
    });

    return () => {
      latestText.current = undefined;
    };
  }, []);

  useEffect(() => {
    if (loadedDraft?.schemaId === undefined || typeof source !== 'string') return;

    const { schemaId: id, encoding } = loadedDraft;
    const checkSchema = async (): Promise<void> => {
      if (isSameSchema(await fetchSchema(id, source, 0), encoding)) return;
      throw new Error(
        `Schema ${id} has changed, so nothing was produced. Check the record, and try again`,
      );
    };
    schemaChecks.add(checkSchema);
    return () => void schemaChecks.delete(checkSchema);
  }, [loadedDraft]);

  // The broker may have started anew with other schemas. The text stays, and is encoded again.
  useEffect(() => {
    if (loadedDraft?.schemaId === undefined) return;

    resolveEncoding(source, base64, schemaIdHeader).then(
      ({ schemaId: id, encoding }) => {
        const isSame = id === loadedDraft.schemaId && isSameSchema(encoding, loadedDraft.encoding);
        if (isSame || latestText.current === undefined) return;

        const draft = { ...loadedDraft, schemaId: id, encoding, hasChanged: true };
        setLoadedDraft(draft);
        updateAndEncode(draft, latestText.current, draft.message);
      },
      // `checkSchema` reports the error if it still exists at the next attempt to produce.
      () => undefined,
    );
  }, [invalidationCount.value]);

  // The names of the Protobuf message types in the schema, and the selected one.
  const { messages = [], message, schemaId, hasChanged = false } = loadedDraft ?? {};
  const validStatusText =
    schemaId === undefined
      ? 'Valid'
      : `Valid for ${hasChanged ? 'the new ' : ''}schema ${schemaId}`;

  return (
    <>
      <LongTextField
        label={label}
        rows={rows}
        isDisabled={loadedDraft === undefined}
        value={text}
        onChange={(newText) =>
          loadedDraft !== undefined && updateAndEncode(loadedDraft, newText, message)
        }
      >
        <button type="button" class="quiet null" onClick={onSetNull}>
          Set to null
        </button>
      </LongTextField>
      <div class="fields">
        {children}
        {messages.length > 1 && schemaIdHeader === undefined && (
          <Select
            aria-label="Message"
            value={message ?? ''}
            options={messages.map((messageName) => [messageName, messageName] as const)}
            onChange={(messageName) => void loadDraft(messageName)}
          />
        )}
        <p class={problem === undefined ? 'verdict' : 'verdict error'} role="status">
          {problem === undefined ? loadedDraft && validStatusText : sanitizeText(problem)}
        </p>
      </div>
    </>
  );
}

const isSameSchema = (a: SchemaOrDataFormat, b: SchemaOrDataFormat): boolean =>
  JSON.stringify(a) === JSON.stringify(b);

async function resolveEncoding(
  source: DataFormat | string,
  base64: string | null,
  schemaIdHeader: string | undefined,
): Promise<
  Pick<LoadedDraft, 'schemaId' | 'encoding'> & {
    readonly existingData: Uint8Array<ArrayBuffer> | undefined;
  }
> {
  const { schema, bytes } = detectFormat(base64, schemaIdHeader);
  if (typeof source !== 'string') {
    return {
      schemaId: undefined,
      encoding: source,
      existingData: base64 === null ? undefined : bytes,
    };
  }

  const id = schema?.id ?? (await fetchLatestSchemaId(source));
  return { schemaId: id, encoding: await fetchSchema(id, source, 0), existingData: schema?.data };
}

/**
 * Pretty-prints JSON for the editor, except in the formats `text` and `json`. Those write the
 * editor's text as it is, so added whitespace would end up in the record.
 */
function toEditableText(json: string, format: DataFormat | undefined): string {
  if (format === undefined) return prettyPrintSchema('JSON', json);
  const shouldPrettyPrint = isJsonObjectOrArray(json) && format.name !== 'json';
  return shouldPrettyPrint ? prettyPrintSchema('JSON', json) : jsonToDisplayText(format, json);
}

async function fetchLatestSchemaId(subject: string): Promise<number> {
  const description = await requestApi<SubjectDescription>(encodeApiPath`subjects/${subject}`);
  const latestVersion = findLatestVersion(description) ?? 1;

  const { id } = await requestApi<VersionDescription>(
    encodeApiPath`subjects/${subject}/versions/${String(latestVersion)}`,
  );
  return id;
}

/** For Protobuf, the header has the message indexes, with which the encoded data begins. */
function removeHeaderBytes(schemaIdHeader: string, data: Uint8Array): Uint8Array {
  const indexes = detectFormat('', schemaIdHeader).schema?.data ?? new Uint8Array();
  if (indexes.every((byte, position) => data[position] === byte)) {
    return data.subarray(indexes.length);
  }

  throw new Error('The header with the schema id does not fit this data; choose a subject instead');
}

/**
 * Adds the prefix of the registry's wire format: a zero byte, followed by the schema id in four
 * bytes.
 */
function prependSchemaId(id: number, data: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(data.length + 5);
  new DataView(bytes.buffer).setInt32(1, id);
  bytes.set(data, 5);
  return bytes;
}
