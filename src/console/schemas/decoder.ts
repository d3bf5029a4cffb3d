/**
 * A worker that converts records by their schema. One of the libraries compiles functions from schemas, which the page's content
 * security policy forbids. The worker's own policy permits this, but forbids all network requests. The page terminates a worker
 * that does not finish a record.
 */
import { getOrAdd } from '../../basics/map-entries.ts';
import { messageOf } from '../../basics/thrown.ts';
import type { RecordCodec, WholeSchema } from '../../registry/records/codec.ts';
import { codecOf } from '../../registry/records/codecs.ts';

/** The work for one record. Data begins after the schema id. */
export type Work =
  | { readonly decode: Uint8Array<ArrayBuffer> }
  | { readonly encode: string; readonly message?: string | undefined }
  /** Describes how a form begins: with the data of an existing record, or with an example. */
  | { readonly draft: Uint8Array<ArrayBuffer> | undefined; readonly message?: string | undefined };

export interface Task {
  readonly id: number;
  /** Equal for the tasks of one schema. */
  readonly schemaId: number;
  readonly schema: WholeSchema;
  readonly work: Work;
}

export interface Draft {
  readonly json: string;
  /** The names of the Protobuf messages in the schema, and the selected one. */
  readonly messages: readonly string[];
  readonly message: string | undefined;
}

export interface Converted {
  readonly id: number;
  /** JSON for data, and data for JSON. Undefined if the content does not match the schema. */
  readonly content?: Uint8Array<ArrayBuffer> | string | Draft;
  readonly problem?: string;
}

const codecs = new Map<number | string, Promise<RecordCodec>>();

addEventListener('message', ({ data }: MessageEvent<Task>) => {
  void answer(data);
});

async function answer(task: Task): Promise<void> {
  postMessage(await converted(task));
}

async function converted({ id, schemaId, schema, work }: Task): Promise<Converted> {
  try {
    const known = getOrAdd(codecs, schemaId, () => codecOf(schema));
    return { id, content: done(work, await known) };
  } catch (error) {
    return { id, problem: messageOf(error) };
  }
}

function done(work: Work, codec: RecordCodec): NonNullable<Converted['content']> {
  if ('decode' in work) return codec.decode(work.decode, { isReadable: true });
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
