/** Sends records to the worker that converts them, which the first record starts. */
import { getOrAdd } from '../../basics/map-entries.ts';
import type { WholeSchema } from '../../registry/records/codec.ts';
import type { Converted, Draft, Task, Work } from './decoder.ts';

/** A record takes less than a millisecond. Only the first one takes longer, because the worker loads its library. */
const TIMEOUT_MS = 5000;

interface Waiting {
  readonly timer: ReturnType<typeof setTimeout>;
  take(converted: Omit<Converted, 'id'>): void;
}

let worker: Worker | undefined;
let lastId = 0;
const numbers = new WeakMap<WholeSchema, number>();
const waiting = new Map<number, Waiting>();

/** Resolves with JSON, or rejects if the bytes do not match the schema. The buffer of `bytes` is empty afterwards. */
export const decode = (schema: WholeSchema, bytes: Uint8Array<ArrayBuffer>): Promise<string> =>
  convert(schema, { decode: bytes }, [bytes.buffer]) as Promise<string>;

/** Rejects with an error that names the wrong field. */
export const encode = (schema: WholeSchema, json: string, message: string | undefined): Promise<Uint8Array<ArrayBuffer>> =>
  convert(schema, { encode: json, message }) as Promise<Uint8Array<ArrayBuffer>>;

/** Returns the JSON with which a form begins: that of `data`, or an example. */
export const draftOf = (schema: WholeSchema, data?: Uint8Array<ArrayBuffer>, message?: string): Promise<Draft> =>
  convert(schema, { draft: data, message }) as Promise<Draft>;

async function convert(schema: WholeSchema, work: Work, moved: Transferable[] = []): Promise<Converted['content']> {
  const { content, problem } = await new Promise<Omit<Converted, 'id'>>((resolve) => {
    const id = ++lastId;
    const timer = setTimeout(() => end('The decoder timed out'), TIMEOUT_MS);
    waiting.set(id, { timer, take: resolve });
    worker ??= started();
    worker.postMessage({ id, schemaId: numberOf(schema), schema, work } satisfies Task, moved);
  });
  if (content === undefined) throw new Error(problem);
  return content;
}

/** The worker keeps a codec for each number. The registry's ids would not do, because each context has the same ones. */
function numberOf(schema: WholeSchema): number {
  return getOrAdd(numbers, schema, () => lastId);
}

function started(): Worker {
  const address = document.querySelector<HTMLMetaElement>('meta[name=decoder]')?.content ?? '';
  const one = new Worker(address, { type: 'module' });
  one.addEventListener('message', ({ data }: MessageEvent<Converted>) => {
    const found = waiting.get(data.id);
    waiting.delete(data.id);
    clearTimeout(found?.timer);
    found?.take(data);
  });
  one.addEventListener('error', () => end('The decoder failed'));
  return one;
}

/** Terminates the worker and rejects all pending records. The next record starts a new worker. */
function end(problem: string): void {
  worker?.terminate();
  worker = undefined;
  for (const { timer, take } of waiting.values()) {
    clearTimeout(timer);
    take({ problem });
  }
  waiting.clear();
}
