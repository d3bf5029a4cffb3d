/** A recorded client request, with its response if there is one. */
import { MAGIC_POSITION } from '../../wire/record-batch.ts';
import type { ResponseChunks, MutableConnection } from '../../api/dispatching.ts';
import { APIS, type ApiName } from '../../wire/generated/apis.ts';
import { ERROR_NAMES } from '../../wire/generated/errors.ts';
import {
  getResponseBodyPosition,
  getResponseIfHasError,
  type ParsedRequestHeader,
} from '../../wire/header.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import { Reader } from '../../wire/reader.ts';
import type { Chunk } from '../../world/files.ts';
import { extractResponseErrors } from '../client-errors.ts';
import type { Struct } from '../decoding.ts';
import { hasSecrets, type Shown, toRedactedJson } from '../../inspect/redacted-json.ts';
import { summarizeProduceRequest } from '../needs-and-risks/produce-summary.ts';
import { createRequestAnnotations, type RequestAnnotations } from './request-notes.ts';

/** The contents of larger messages are not kept. */
const MAX_STORED_MESSAGE_BYTES = 64 * 1024;
const SIZE_PREFIX_BYTES = 4;
/** Approximate memory of the object without its messages. */
const OBJECT_OVERHEAD_BYTES = 500;
/**
 * The layout of a record batch: the position of its length field, the bytes up to the end of that
 * field, and the value of its magic byte.
 */
const BATCH_LENGTH_POSITION = 8;
const LOG_OVERHEAD_BYTES = 12;
const MAGIC = 2;
const LARGE_RECORDS_BYTES = 2048;

/**
 * A kept request or response: either its bytes, in which a number stands for that many dropped
 * bytes of records, or the decoded message. `Shown` is plain JSON without secrets.
 */
type StoredMessage = readonly (Buffer | number)[] | { readonly message: Shown } | undefined;

export const formatClientAddress = ({ remoteHost, remotePort }: MutableConnection): string =>
  `${remoteHost}:${remotePort}`;

export class RecordedRequest {
  readonly id: number;
  /** Time of arrival by the broker's clock, in milliseconds since the Unix epoch. */
  readonly timeMs: number;
  readonly nodeId: number;
  readonly connectionId: number;
  readonly clientId: string;
  readonly clientAddress: string;
  /**
   * Name and version of the client's software from ApiVersions; `unknown` until the client sends
   * it.
   */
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
  /** Why the broker has refused the records, or at which field it could not read the request. */
  reason: string | undefined = undefined;
  /** Approximate size in memory. */
  keptBytes: number;
  readonly #apiName: ApiName;
  readonly #topicIds: readonly (string | undefined)[];
  readonly #request: StoredMessage;
  readonly #annotations: RequestAnnotations;
  #response: StoredMessage;
  #error: string | undefined;

  /** @internal For an unreadable request, `request` is the reason. */
  constructor(
    identity: {
      readonly id: number;
      readonly timeMs: number;
      readonly nodeId: number;
      readonly topicIdByName: ReadonlyMap<string, string | undefined>;
    },
    header: ParsedRequestHeader,
    connection: MutableConnection,
    request: Struct | string,
  ) {
    const { servedApi, body } = header;
    this.id = identity.id;
    this.timeMs = identity.timeMs;
    this.nodeId = identity.nodeId;

    this.connectionId = connection.id;
    this.clientId = header.clientId;
    this.clientAddress = formatClientAddress(connection);
    const software = `${connection.clientSoftwareName} ${connection.clientSoftwareVersion}`;
    this.clientSoftware = software === 'unknown unknown' ? 'unknown' : software;
    this.listener = connection.listenerName;

    this.api = servedApi.api.name;
    this.apiVersion = header.apiVersion;
    this.correlationId = header.correlationId;
    this.topics = [...identity.topicIdByName.keys()];
    this.#topicIds = [...identity.topicIdByName.values()];
    this.requestBytes = SIZE_PREFIX_BYTES + body.end;
    this.#apiName = servedApi.name;
    this.#annotations = createRequestAnnotations(connection, header.correlationId);
    if (servedApi.name === 'produce' && typeof request !== 'string') {
      this.#annotations.produceSummary = summarizeProduceRequest(request);
    }

    // Produce requests are kept only as redacted JSON, because their frames are too large. So are
    // requests with secrets.
    if (typeof request === 'string') {
      this.reason = request;
    } else if (servedApi.name === 'produce' || hasSecrets(servedApi.name)) {
      this.#request = { message: toRedactedJson(servedApi.name, request) };
    } else if (body.remaining <= MAX_STORED_MESSAGE_BYTES) {
      this.#request = [Buffer.from(body.buffer.subarray(body.position, body.end))];
    }
    this.keptBytes = OBJECT_OVERHEAD_BYTES + measureStoredBytes(this.#request);
  }

  /** The decoded request; undefined if it was unreadable, or too large to keep. */
  get request(): Shown | undefined {
    return this.#decodeMessage(this.#request, 0, (reader) =>
      APIS[this.#apiName].readRequest(reader, this.apiVersion),
    );
  }

  /** The decoded response; undefined if there is none, or if it was too large to keep. */
  get response(): Shown | undefined {
    const position = getResponseBodyPosition(APIS[this.#apiName], this.apiVersion);
    return this.#decodeMessage(this.#response, position, (reader) =>
      APIS[this.#apiName].readResponse(reader, this.apiVersion),
    );
  }

  /**
   * The top-level error of the response, or else the first other one, or `NONE`. With acks=0, the
   * error that the producer was not told. `INVALID_REQUEST` if it was unreadable. Undefined until the request is answered.
   */
  get error(): string | undefined {
    if (this.#error === undefined && this.durationMs !== undefined) {
      const message = this.response;
      this.#error = message === undefined ? 'NONE' : findFirstErrorName(message);
    }
    return this.#error;
  }

  /** With `worstCase`: the name of the delay that the request has met, such as `leader`. */
  get delay(): string | undefined {
    return this.#annotations.race?.delay;
  }

  /** With `worstCase`: what the delay did to the request, and the remedy. */
  get race(): string | undefined {
    return this.#annotations.race?.text;
  }

  /** @internal */
  get annotations(): RequestAnnotations {
    return this.#annotations;
  }

  /** @internal The names that the ids of `topics` had when the request arrived. */
  get topicNameById(): Readonly<Record<string, string>> {
    return Object.fromEntries(
      this.topics.flatMap((name, index) => {
        const id = this.#topicIds[index];
        return id === undefined ? [] : [[id, name]];
      }),
    );
  }

  /**
   * @internal Stores the response that the client gets, and its duration. Called once.
   * `unsentResponse` has the errors of a request with acks=0.
   */
  answered(response: ResponseChunks, durationMs: number, unsentResponse?: object): void {
    this.durationMs = durationMs;
    if (unsentResponse !== undefined) {
      this.#error = findFirstErrorName(toRedactedJson(this.#apiName, unsentResponse));
    }

    const failedResponse = unsentResponse ?? (response && getResponseIfHasError(response));
    if (this.#apiName === 'produce' && failedResponse !== undefined) {
      const errors = extractResponseErrors(failedResponse as Struct, {});
      this.reason ??= (errors.find(({ mistake }) => mistake !== undefined) ?? errors[0])?.reason;
    }

    this.responseBytes = response?.reduce((sum, { length }) => sum + length, 0) ?? 0;
    this.#response = response?.map(toStoredChunk);

    if (hasSecrets(this.#apiName)) {
      // Keep only the redacted message, because the bytes contain the secret.
      const message = this.response;
      this.#response = message === undefined ? undefined : { message };
    } else if (measureStoredBytes(this.#response) > MAX_STORED_MESSAGE_BYTES) {
      // Caches the error first, because it cannot be decoded once the response is dropped.
      this.#error = this.error;
      this.#response = undefined;
    }

    this.keptBytes += measureStoredBytes(this.#response);
  }

  #decodeMessage(
    storedMessage: StoredMessage,
    position: number,
    read: (reader: Reader) => object,
  ): Shown | undefined {
    if (storedMessage === undefined || 'message' in storedMessage) return storedMessage?.message;

    const messageBytes = Buffer.concat(
      storedMessage.map((part) => (typeof part === 'number' ? Buffer.alloc(part) : part)),
    );
    try {
      return toRedactedJson(this.#apiName, read(new Reader(messageBytes, position)));
    } catch (error) {
      // Decoding fails if `isLargeRecordBatch` mistook other data for a record batch, whose bytes
      // were then dropped.
      if (error instanceof DecodeError) return undefined;
      throw error;
    }
  }
}

/**
 * Returns a copy of the chunk, because the memory of messages is reused. For a large record batch
 * or a range of a file, returns only the length.
 */
function toStoredChunk(chunk: Chunk): Buffer | number {
  return Buffer.isBuffer(chunk) && !isLargeRecordBatch(chunk) ? Buffer.from(chunk) : chunk.length;
}

const isLargeRecordBatch = (bytes: Buffer): boolean =>
  bytes.length >= LARGE_RECORDS_BYTES &&
  bytes[MAGIC_POSITION] === MAGIC &&
  bytes.readInt32BE(BATCH_LENGTH_POSITION) > 0 &&
  bytes.readInt32BE(BATCH_LENGTH_POSITION) <= bytes.length - LOG_OVERHEAD_BYTES;

function measureStoredBytes(storedMessage: StoredMessage): number {
  if (storedMessage === undefined) return 0;
  if ('message' in storedMessage) return JSON.stringify(storedMessage.message).length;
  return storedMessage.reduce<number>(
    (sum, part) => sum + (typeof part === 'number' ? 0 : part.length),
    0,
  );
}

function findFirstErrorName(message: Shown): string {
  const codes = collectErrorCodes(message);
  const code = codes.find((errorCode) => errorCode !== 0) ?? 0;
  return ERROR_NAMES.get(code) ?? String(code);
}

/** Returns all error codes in a message, starting with the top-level ones. */
function collectErrorCodes(message: Shown): readonly number[] {
  if (typeof message !== 'object' || message === null) return [];
  const nestedCodes = Object.values(message).flatMap(collectErrorCodes);
  const topLevelCodes = Object.entries(message).flatMap(([field, value]) =>
    /errorCode$/i.test(field) ? [Number(value)] : [],
  );
  return [...topLevelCodes, ...nestedCodes];
}
