/**
 * A web worker that decodes and encodes records by their schema or format. A library that it uses
 * compiles functions from schemas, which the page's content security policy forbids. The worker's
 * own policy permits this, but forbids network requests. The page terminates a worker that does not
 * finish a record.
 */
import '../older-browsers.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type {
  DecodeOptions,
  FieldAndJsonNamePairs,
  RecordCodec,
  SchemaWithReferences,
} from '../../registry/records/codec.ts';
import { loadSchemaCodec } from '../../registry/records/codecs.ts';
import { loadFormatCodec, loadProtoOutline } from '../../registry/records/plain/codecs.ts';
import type { DataFormat } from '../../registry/records/plain/data-format.ts';
import { decodeToTextForm } from './text-form.ts';

/** A schema of the registry, or a format that the user has chosen. */
export type SchemaOrDataFormat = SchemaWithReferences | DataFormat;

/** What the worker does with one record. The bytes exclude the prefix with the schema id. */
export type CodecOperation =
  | ({
      readonly decode: Uint8Array<ArrayBuffer>;
      readonly addsNumericTimes?: boolean;
    } & DecodeOptions)
  /** Asks for the JSON that an open record shows, and that `encode` reads back. */
  | { readonly show: Uint8Array<ArrayBuffer> }
  | { readonly encode: string; readonly message?: string | undefined }
  /**
   * Asks for the JSON with which the record editor starts: that of an existing record's bytes, or
   * an example if `draft` is undefined.
   */
  | { readonly draft: Uint8Array<ArrayBuffer> | undefined; readonly message?: string | undefined };

export type DecoderRequest =
  | {
      /**
       * The key under which the worker caches the codec. Tasks with the same `encoding` share it.
       */
      readonly codecId: number;
      readonly encoding: SchemaOrDataFormat;
      readonly work: CodecOperation;
    }
  /**
   * Asks for the names of the types and imports of a `.proto` or `.avsc` file. `outline` is the
   * file's text.
   */
  | { readonly outline: string; readonly isAvro: boolean };

export type DecoderTask = DecoderRequest & { readonly id: number };

export interface DecodedRecord {
  readonly json: string;
  /** Each Protobuf field's name in the schema and in JSON, where the two differ. */
  readonly jsonNames: FieldAndJsonNamePairs | undefined;
  /** Whether the values of unions are wrapped in the names of their types, unlike in filters. */
  readonly hasTypeNames?: boolean;
  /** With `addsNumericTimes`: the same JSON with the stored numbers of dates and times. */
  readonly jsonWithNumericTimes?: string | undefined;
}

export type SchemaOutline = Awaited<ReturnType<typeof loadProtoOutline>>;

export interface RecordDraft {
  readonly json: string;
  /** The names of the Protobuf messages in the schema, and the selected one. */
  readonly messages: readonly string[];
  readonly message: string | undefined;
}

export interface DecoderResult {
  readonly id: number;
  /**
   * The result of the task, such as JSON after decoding, or bytes after encoding. Undefined if the
   * task has failed, for example because the input does not match the schema.
   */
  readonly content?: Uint8Array<ArrayBuffer> | DecodedRecord | RecordDraft | SchemaOutline;
  readonly problem?: string;
}

/**
 * The worker posts the results that it has so far at this interval. So the page can tell a long
 * list of records from one record whose conversion never ends.
 */
const REPORT_INTERVAL_MS = 50;

const codecsById = new Map<number, Promise<RecordCodec>>();
const jsonNamesByCodec = new Map<RecordCodec, FieldAndJsonNamePairs | undefined>();

addEventListener('message', ({ data }: MessageEvent<readonly DecoderTask[]>) => {
  void processTasks(data);
});

async function processTasks(tasks: readonly DecoderTask[]): Promise<void> {
  let results: DecoderResult[] = [];
  let lastReportMs = performance.now();

  for (const task of tasks) {
    results.push(await runTask(task));
    if (performance.now() - lastReportMs < REPORT_INTERVAL_MS) continue;

    postMessage(results);
    results = [];
    lastReportMs = performance.now();
  }

  postMessage(results);
}

async function runTask(task: DecoderTask): Promise<DecoderResult> {
  const { id } = task;
  try {
    if ('outline' in task) {
      const parseOutline = task.isAvro
        ? (await import('./avro-outline.ts')).parseAvroOutline
        : loadProtoOutline;
      return { id, content: await parseOutline(task.outline) };
    }

    const { codecId, encoding, work: operation } = task;
    // Only a DataFormat has the property `wrappers`, so it tells a chosen format from a schema of
    // the registry.
    const codecPromise = codecsById.getOrInsertComputed(codecId, () =>
      'wrappers' in encoding ? loadFormatCodec(encoding) : loadSchemaCodec(encoding),
    );
    return { id, content: runOperation(operation, await codecPromise) };
  } catch (error) {
    return { id, problem: getErrorMessage(error) };
  }
}

function runOperation(
  operation: CodecOperation,
  codec: RecordCodec,
): NonNullable<DecoderResult['content']> {
  if ('decode' in operation) {
    return {
      json: codec.decode(operation.decode, operation),
      jsonWithNumericTimes: operation.addsNumericTimes
        ? codec.decode(operation.decode, { ...operation, hasNumericTimes: true })
        : undefined,
      jsonNames: jsonNamesByCodec.getOrInsertComputed(codec, () => codec.listJsonNames?.()),
    };
  }
  if ('show' in operation) {
    const { json, hasUnionNames } = decodeToTextForm(codec, operation.show);
    return { json, jsonNames: undefined, hasTypeNames: hasUnionNames };
  }
  if ('encode' in operation) return codec.encode(operation.encode, operation.message);

  const { draft, message } = operation;
  const { names = [], readName: readMessageName } = codec.messages ?? {};
  if (draft === undefined) {
    return { json: codec.buildExample(message), messages: names, message: message ?? names[0] };
  }

  // The readable form of unknown fields cannot be encoded, so the editor leaves them out.
  const { json, isExact } = decodeToTextForm(codec, draft);
  return {
    json: isExact ? json : codec.decode(draft),
    messages: names,
    message: readMessageName?.(draft),
  };
}
