/**
 * A worker that converts records by their schema or format. One of the libraries compiles functions from schemas, which the
 * page's content security policy forbids. The worker's own policy permits this, but forbids all network requests. The page
 * terminates a worker that does not finish a record.
 */
import { getOrAdd } from '../../basics/map-entries.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { DecodeOptions, JsonNames, RecordCodec, WholeSchema } from '../../registry/records/codec.ts';
import { codecOf } from '../../registry/records/codecs.ts';
import { codecOfFormat, outlineOfProto } from '../../registry/records/plain/codecs.ts';
import type { DataFormat } from '../../registry/records/plain/data-format.ts';

/** A schema of the registry, or a format that the user has chosen. */
export type Encoding = WholeSchema | DataFormat;

/** The work for one record. Data begins after the schema id. */
export type Work =
  | ({ readonly decode: Uint8Array<ArrayBuffer> } & DecodeOptions)
  | { readonly encode: string; readonly message?: string | undefined }
  /** Describes how a form begins: with the data of an existing record, or with an example. */
  | { readonly draft: Uint8Array<ArrayBuffer> | undefined; readonly message?: string | undefined };

export type Question =
  | {
      /** Equal for the tasks of one encoding. */
      readonly codecId: number;
      readonly encoding: Encoding;
      readonly work: Work;
    }
  /** The text of a `.proto` or `.avsc` file. */
  | { readonly outline: string; readonly isAvro: boolean };

export type Task = Question & { readonly id: number };

export interface Decoded {
  readonly json: string;
  readonly jsonNames: JsonNames | undefined;
}

export type Outline = Awaited<ReturnType<typeof outlineOfProto>>;

export interface Draft {
  readonly json: string;
  /** The names of the Protobuf messages in the schema, and the selected one. */
  readonly messages: readonly string[];
  readonly message: string | undefined;
}

export interface Converted {
  readonly id: number;
  /** JSON for data, and data for JSON. Undefined if the content does not match the schema. */
  readonly content?: Uint8Array<ArrayBuffer> | Decoded | Draft | Outline;
  readonly problem?: string;
}

/** The worker reports after this time, so that the page can tell many records from one that never ends. */
const REPORT_MS = 50;

const codecs = new Map<number, Promise<RecordCodec>>();
const jsonNames = new Map<RecordCodec, JsonNames | undefined>();

addEventListener('message', ({ data }: MessageEvent<readonly Task[]>) => {
  void answer(data);
});

async function answer(tasks: readonly Task[]): Promise<void> {
  let answers: Converted[] = [];
  let reportedMs = performance.now();
  for (const task of tasks) {
    answers.push(await converted(task));
    if (performance.now() - reportedMs < REPORT_MS) continue;
    postMessage(answers);
    answers = [];
    reportedMs = performance.now();
  }
  postMessage(answers);
}

async function converted(task: Task): Promise<Converted> {
  const { id } = task;
  try {
    if ('outline' in task) {
      const outlineOf = task.isAvro ? (await import('./avro-outline.ts')).outlineOfAvro : outlineOfProto;
      return { id, content: await outlineOf(task.outline) };
    }
    const { codecId, encoding, work } = task;
    const known = getOrAdd(codecs, codecId, () => ('wrappers' in encoding ? codecOfFormat(encoding) : codecOf(encoding)));
    return { id, content: done(work, await known) };
  } catch (error) {
    return { id, problem: getErrorMessage(error) };
  }
}

function done(work: Work, codec: RecordCodec): NonNullable<Converted['content']> {
  if ('decode' in work)
    return { json: codec.decode(work.decode, work), jsonNames: getOrAdd(jsonNames, codec, () => codec.jsonNames?.()) };
  if ('encode' in work) return codec.encode(work.encode, work.message);
  const { draft, message } = work;
  const { names = [], nameIn } = codec.messages ?? {};
  if (draft === undefined) return { json: codec.example(message), messages: names, message: message ?? names[0] };
  const name = nameIn?.(draft);
  return { json: editable(draft, codec, name), messages: names, message: name };
}

/** The readable form of a record, unless it would be encoded as other data. */
function editable(data: Uint8Array, codec: RecordCodec, message: string | undefined): string {
  const readable = codec.decode(data, { isReadable: true });
  try {
    if (String(codec.encode(readable, message)) === String(data)) return readable;
  } catch {
    // For example, bytes that are shown in hex.
  }
  return codec.decode(data);
}
