/** A recorded client request, with its response if there is one. */
import type { ResponseChunks, MutableConnection } from '../../api/dispatching.ts';
import { APIS, type ApiName } from '../../wire/generated/apis.ts';
import { ERROR_NAMES } from '../../wire/generated/errors.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import { Reader } from '../../wire/reader.ts';
import type { Chunk } from '../../world/files.ts';
import { bodyPosition, type Struct } from '../decoding.ts';
import { hasSecrets, type Shown, shown } from '../../inspect/shown.ts';
import { openNotes, type RequestNotes } from './request-notes.ts';

/** The contents of larger messages are not kept. */
const MOST_BYTES = 64 * 1024;
const SIZE_BYTES = 4;
/** Approximate memory of the object without its messages. */
const OWN_BYTES = 500;
/** Positions of the length and the magic byte of a record batch, the bytes up to the end of the length, and the magic. */
const [BATCH_LENGTH_AT, MAGIC_AT, BEFORE_LENGTH_BYTES, MAGIC] = [8, 16, 12, 2];
const LARGE_RECORDS_BYTES = 2048;

/** A message: either its bytes, with the size of each record set in place of its contents, or the decoded message. */
type Kept = readonly (Buffer | number)[] | { readonly message: Shown } | undefined;

export class RecordedRequest {
  readonly id: number;
  /** Time of arrival by the broker's clock, in milliseconds since the Unix epoch. */
  readonly timeMs: number;
  readonly nodeId: number;
  readonly connectionId: number;
  readonly clientId: string;
  readonly clientAddress: string;
  /** Name and version of the client's software from ApiVersions; `unknown` until the client sends it. */
  readonly clientSoftware: string;
  readonly listener: string;
  readonly api: string;
  readonly apiVersion: number;
  readonly correlationId: number;
  /** The topics in the request and in its fetch session. */
  readonly topics: readonly string[];
  readonly requestBytes: number;
  /** 0 if there is no response. */
  responseBytes = 0;
  /** Undefined until the request is answered. */
  durationMs: number | undefined = undefined;
  /** Approximate size in memory. */
  keptBytes: number;
  readonly #name: ApiName;
  readonly #request: Kept;
  readonly #notes: RequestNotes;
  #response: Kept;
  #error: string | undefined;

  /** @internal */
  constructor(
    identity: { readonly id: number; readonly timeMs: number; readonly nodeId: number; readonly topics: readonly string[] },
    head: ParsedRequestHeader,
    connection: MutableConnection,
    request: Struct,
  ) {
    const { servedApi, body } = head;
    this.id = identity.id;
    this.timeMs = identity.timeMs;
    this.nodeId = identity.nodeId;
    this.connectionId = connection.id;
    this.clientId = head.clientId;
    this.clientAddress = `${connection.remoteHost}:${connection.remotePort}`;
    this.clientSoftware = `${connection.clientSoftwareName} ${connection.clientSoftwareVersion}`.replace(
      /^unknown unknown$/,
      'unknown',
    );
    this.listener = connection.listenerName;
    this.api = servedApi.api.name;
    this.apiVersion = head.apiVersion;
    this.correlationId = head.correlationId;
    this.topics = identity.topics;
    this.requestBytes = SIZE_BYTES + body.end;
    this.#name = servedApi.name;
    this.#notes = openNotes(connection, head.correlationId);
    // The frames of requests with records are too large to keep.
    if (servedApi.name === 'produce' || hasSecrets(servedApi.name)) this.#request = { message: shown(servedApi.name, request) };
    else if (body.remaining <= MOST_BYTES) this.#request = [Buffer.from(body.buffer.subarray(body.position, body.end))];
    this.keptBytes = OWN_BYTES + bytesOf(this.#request);
  }

  /** The decoded request; undefined if it was too large to keep. */
  get request(): Shown | undefined {
    return this.#shown(this.#request, 0, (r) => APIS[this.#name].readRequest(r, this.apiVersion));
  }

  /** The decoded response; undefined if there is none, or if it was too large to keep. */
  get response(): Shown | undefined {
    const position = bodyPosition(APIS[this.#name], this.apiVersion);
    return this.#shown(this.#response, position, (r) => APIS[this.#name].readResponse(r, this.apiVersion));
  }

  /** The top-level error of the response, or else the first other one, or `NONE`. Undefined until the request is answered. */
  get error(): string | undefined {
    if (this.#error === undefined && this.durationMs !== undefined) {
      const message = this.response;
      this.#error = message === undefined ? 'NONE' : errorIn(message);
    }
    return this.#error;
  }

  /** With `worstCase`: the name of the delay that the request has met, such as `leader`. */
  get delay(): string | undefined {
    return this.#notes.race?.delay;
  }

  /** With `worstCase`: what the delay did to the request, and the remedy. */
  get race(): string | undefined {
    return this.#notes.race?.text;
  }

  /** @internal */
  get notes(): RequestNotes {
    return this.#notes;
  }

  /** @internal Called once, with the response that the client gets. */
  answered(answer: ResponseChunks, durationMs: number): void {
    this.durationMs = durationMs;
    this.responseBytes = answer?.reduce((sum, { length }) => sum + length, 0) ?? 0;
    this.#response = answer?.map(keptOf);
    if (hasSecrets(this.#name)) {
      const message = this.response;
      this.#response = message === undefined ? undefined : { message };
    } else if (bytesOf(this.#response) > MOST_BYTES) {
      this.#error = this.error;
      this.#response = undefined;
    }
    this.keptBytes += bytesOf(this.#response);
  }

  #shown(kept: Kept, position: number, read: (r: Reader) => object): Shown | undefined {
    if (kept === undefined || 'message' in kept) return kept?.message;
    const whole = Buffer.concat(kept.map((part) => (typeof part === 'number' ? Buffer.alloc(part) : part)));
    try {
      return shown(this.#name, read(new Reader(whole, position)));
    } catch (error) {
      // `isRecords` mistook other data for a record batch.
      if (error instanceof DecodeError) return undefined;
      throw error;
    }
  }
}

/** Copies the bytes, because the memory of messages is reused. */
function keptOf(chunk: Chunk): Buffer | number {
  return Buffer.isBuffer(chunk) && !isRecords(chunk) ? Buffer.from(chunk) : chunk.length;
}

const isRecords = (bytes: Buffer): boolean =>
  bytes.length >= LARGE_RECORDS_BYTES &&
  bytes[MAGIC_AT] === MAGIC &&
  bytes.readInt32BE(BATCH_LENGTH_AT) > 0 &&
  bytes.readInt32BE(BATCH_LENGTH_AT) <= bytes.length - BEFORE_LENGTH_BYTES;

function bytesOf(kept: Kept): number {
  if (kept === undefined) return 0;
  if ('message' in kept) return JSON.stringify(kept.message).length;
  return kept.reduce<number>((sum, part) => sum + (typeof part === 'number' ? 0 : part.length), 0);
}

function errorIn(message: Shown): string {
  const codes = codesIn(message);
  const code = codes.find((one) => one !== 0) ?? 0;
  return ERROR_NAMES.get(code) ?? String(code);
}

/** Returns all error codes in a message, starting with the top-level ones. */
function codesIn(message: Shown): readonly number[] {
  if (typeof message !== 'object' || message === null) return [];
  const inner = Object.values(message).flatMap(codesIn);
  const own = Object.entries(message).flatMap(([field, value]) => (/errorCode$/i.test(field) ? [Number(value)] : []));
  return [...own, ...inner];
}
