/** Sends records to the worker that converts them. The worker is started for the first record. */
import type {
  DecoderResult,
  DecodedRecord,
  RecordDraft,
  SchemaOrDataFormat,
  SchemaOutline,
  DecoderRequest,
  DecoderTask,
  CodecOperation,
} from './decoder.ts';

/** The worker is terminated if it sends no response for this long. */
const TIMEOUT_MS = 5000;
/** Before its first response, the worker loads its libraries, which is slow on a busy machine. */
const FIRST_TIMEOUT_MS = 30_000;

let hasResponded = false;
let worker: Worker | undefined;
let responseTimer: ReturnType<typeof setTimeout> | undefined;
let lastId = 0;
/**
 * Tasks are collected and sent to the worker in one message, because a search decodes thousands of
 * records at once.
 */
let unsentTasks: DecoderTask[] = [];
const codecIdByEncoding = new WeakMap<SchemaOrDataFormat, number>();
const resolverByTaskId = new Map<number, (result: Omit<DecoderResult, 'id'>) => void>();

/**
 * `readable` is for lists, and `standard` for programs. `writable` is the most readable JSON that
 * Produce writes as the same value. `comparable` is `readable`, with what else expressions need.
 */
export type JsonForm = 'readable' | 'standard' | 'writable' | 'comparable';

/** Decodes the bytes in the worker. Rejects if they do not match the schema or format. */
export const decodeBytesToJson = (
  encoding: SchemaOrDataFormat,
  bytes: Uint8Array<ArrayBuffer>,
  form: JsonForm,
): Promise<DecodedRecord> =>
  runCodecOperation(
    encoding,
    form === 'writable'
      ? { show: bytes }
      : { decode: bytes, isReadable: form !== 'standard', addsNumericTimes: form === 'comparable' },
  ) as Promise<DecodedRecord>;

/**
 * Encodes the JSON in the worker. If it does not match the schema, rejects with an error that names
 * the wrong field.
 */
export const encodeJsonToBytes = (
  encoding: SchemaOrDataFormat,
  json: string,
  protobufMessageName?: string,
): Promise<Uint8Array<ArrayBuffer>> =>
  runCodecOperation(encoding, { encode: json, message: protobufMessageName }) as Promise<
    Uint8Array<ArrayBuffer>
  >;

/** Returns the JSON with which the record editor starts: that of `data`, or else an example. */
export const buildInitialRecordJson = (
  encoding: SchemaOrDataFormat,
  data?: Uint8Array<ArrayBuffer>,
  protobufMessageName?: string,
): Promise<RecordDraft> =>
  runCodecOperation(encoding, {
    draft: data,
    message: protobufMessageName,
  }) as Promise<RecordDraft>;

// An outline lists the names of a schema's message types and imports.
export const parseSchemaOutline = (schema: string, isAvro = false): Promise<SchemaOutline> =>
  sendToWorker({ outline: schema, isAvro }) as Promise<SchemaOutline>;

/**
 * Returns the number under which the worker caches the codec of `encoding`. The registry's schema
 * ids cannot serve for this, because each registry context uses the same ids.
 */
export const getCodecId = (encoding: SchemaOrDataFormat): number =>
  codecIdByEncoding.getOrInsertComputed(encoding, () => ++lastId);

const runCodecOperation = (
  encoding: SchemaOrDataFormat,
  operation: CodecOperation,
): Promise<DecoderResult['content']> =>
  sendToWorker({ codecId: getCodecId(encoding), encoding, work: operation });

async function sendToWorker(request: DecoderRequest): Promise<DecoderResult['content']> {
  const { content, problem } = await new Promise<Omit<DecoderResult, 'id'>>((resolve) => {
    lastId++;
    const id = lastId;
    resolverByTaskId.set(id, resolve);

    unsentTasks.push({ ...request, id });
    if (unsentTasks.length === 1) queueMicrotask(flushTasks);
  });

  if (content === undefined) throw new Error(problem);
  return content;
}

function flushTasks(): void {
  worker ??= startWorker();
  worker.postMessage(unsentTasks, []);
  unsentTasks = [];
  if (responseTimer === undefined) resetResponseTimeout();
}

function resetResponseTimeout(): void {
  clearTimeout(responseTimer);
  responseTimer =
    resolverByTaskId.size === 0
      ? undefined
      : setTimeout(
          () => terminateWorker('The decoder timed out'),
          hasResponded ? TIMEOUT_MS : FIRST_TIMEOUT_MS,
        );
}

function startWorker(): Worker {
  const scriptUrl = document.querySelector<HTMLMetaElement>('meta[name=decoder]')?.content ?? '';
  const newWorker = new Worker(scriptUrl, { type: 'module' });

  newWorker.addEventListener('message', ({ data }: MessageEvent<readonly DecoderResult[]>) => {
    hasResponded = true;
    for (const result of data) {
      resolverByTaskId.get(result.id)?.(result);
      resolverByTaskId.delete(result.id);
    }
    resetResponseTimeout();
  });
  newWorker.addEventListener('error', () => terminateWorker('The decoder failed'));

  return newWorker;
}

/** Terminates the worker and rejects all pending records. The next record starts a new worker. */
function terminateWorker(problem: string): void {
  worker?.terminate();
  worker = undefined;
  hasResponded = false;

  for (const resolve of resolverByTaskId.values()) resolve({ problem });
  resolverByTaskId.clear();
  resetResponseTimeout();
}
