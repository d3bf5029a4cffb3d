/** Sends records to the worker that converts them, which the first record starts. */
import { getOrAdd } from '../../basics/map-entries.ts';
import type { Converted, Decoded, Draft, Encoding, Outline, Question, Task, Work } from './decoder.ts';

/** The longest time without a response. Only the first record takes more than a moment, because the worker loads its library. */
const TIMEOUT_MS = 5000;

let worker: Worker | undefined;
let timer: ReturnType<typeof setTimeout> | undefined;
let lastId = 0;
/** A search decodes thousands of records at once, which share one message to the worker. */
let unsent: Task[] = [];
const numbers = new WeakMap<Encoding, number>();
const waiting = new Map<number, (converted: Omit<Converted, 'id'>) => void>();

/** Rejects if the bytes do not match the schema or format. */
export const decode = (encoding: Encoding, bytes: Uint8Array<ArrayBuffer>, isReadable: boolean): Promise<Decoded> =>
  convert(encoding, { decode: bytes, isReadable }) as Promise<Decoded>;

/** Rejects with an error that names the wrong field. */
export const encode = (encoding: Encoding, json: string, message?: string): Promise<Uint8Array<ArrayBuffer>> =>
  convert(encoding, { encode: json, message }) as Promise<Uint8Array<ArrayBuffer>>;

/** Returns the JSON with which a form begins: that of `data`, or an example. */
export const draftOf = (encoding: Encoding, data?: Uint8Array<ArrayBuffer>, message?: string): Promise<Draft> =>
  convert(encoding, { draft: data, message }) as Promise<Draft>;

export const outlineOf = (schema: string, isAvro = false): Promise<Outline> =>
  answerTo({ outline: schema, isAvro }) as Promise<Outline>;

/** The worker keeps a codec for each number. The registry's ids would not do, because each context has the same ones. */
export const numberOf = (encoding: Encoding): number => getOrAdd(numbers, encoding, () => ++lastId);

const convert = (encoding: Encoding, work: Work): Promise<Converted['content']> =>
  answerTo({ codecId: numberOf(encoding), encoding, work });

async function answerTo(question: Question): Promise<Converted['content']> {
  const { content, problem } = await new Promise<Omit<Converted, 'id'>>((resolve) => {
    const id = ++lastId;
    waiting.set(id, resolve);
    if (unsent.push({ ...question, id }) === 1) queueMicrotask(send);
  });
  if (content === undefined) throw new Error(problem);
  return content;
}

function send(): void {
  worker ??= started();
  worker.postMessage(unsent, []);
  unsent = [];
  if (timer === undefined) awaitResponse();
}

function awaitResponse(): void {
  clearTimeout(timer);
  timer = waiting.size === 0 ? undefined : setTimeout(() => end('The decoder timed out'), TIMEOUT_MS);
}

function started(): Worker {
  const address = document.querySelector<HTMLMetaElement>('meta[name=decoder]')?.content ?? '';
  const one = new Worker(address, { type: 'module' });
  one.addEventListener('message', ({ data }: MessageEvent<readonly Converted[]>) => {
    for (const converted of data) {
      waiting.get(converted.id)?.(converted);
      waiting.delete(converted.id);
    }
    awaitResponse();
  });
  one.addEventListener('error', () => end('The decoder failed'));
  return one;
}

/** Terminates the worker and rejects all pending records. The next record starts a new worker. */
function end(problem: string): void {
  worker?.terminate();
  worker = undefined;
  for (const take of waiting.values()) take({ problem });
  waiting.clear();
  awaitResponse();
}
