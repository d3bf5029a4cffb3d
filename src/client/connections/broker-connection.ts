/**
 * One connection to a broker or a controller. Requests are sent immediately, and responses arrive
 * in the same order. When the connection ends, all pending requests fail with a ConnectionFailure.
 * This class does not retry them.
 */
import { DecodeError } from '../../wire/decode-error.ts';
import { FrameReader } from '../../wire/frame.ts';
import type { Api, ApiName } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import {
  getRequestHeaderVersion,
  getResponseHeaderVersion,
} from '../../wire/generated/header-versions.ts';
import { writeRequestHeader } from '../../wire/generated/request-header.ts';
import { readResponseHeader } from '../../wire/generated/response-header.ts';
import { ImpossibleSize } from '../../wire/protocol-violation.ts';
import { Reader } from '../../wire/reader.ts';
import { Writer } from '../../wire/writer.ts';
import type { Clock, Timer } from '../../world/clock.ts';
import type { Connection } from '../../world/network.ts';
import type { ApiResponse, ApiRequest } from '../kafka.ts';
import {
  CLOSED_BY_PEER_REASON,
  ConnectionFailure,
  AUTH_REJECTED_ERROR_CODE,
} from './connection-failure.ts';

export interface Address {
  readonly host: string;
  readonly port: number;
}

interface BrokerConnectionOptions {
  readonly clock: Clock;
  readonly clientId: string;
  /** The remote address as text, for error messages. */
  readonly name: string;
  /** Returns the reason if TLS has ended the connection. */
  readonly getTlsFailure: () => string | undefined;
  /**
   * If true, an invalid response closes the connection, and its request fails with a
   * ConnectionFailure instead of a DecodeError.
   */
  readonly closesOnInvalidResponse: boolean;
}

/**
 * The limit for the size of a response. It is the largest int32, so that the largest batch fits
 * together with the other fields.
 */
const MAX_RESPONSE_BYTES = 0x7fff_ffff;
/**
 * The largest plausible ApiVersions response. ApiVersions is a client's first request, so a larger
 * size prefix means that the server speaks another protocol.
 */
const MAX_API_VERSIONS_BYTES = 1024 * 1024;
/**
 * Memory for responses up to this size is allocated in one piece. For larger responses, it grows
 * with the received bytes.
 */
const MAX_PREALLOCATED_BYTES = 16 * 1024 * 1024;

const API_VERSIONS_KEY = 18;
const SIZE_PREFIX_BYTES = 4;
/** Position of the correlation id in a request header, after the API key and version. */
const CORRELATION_ID_POSITION = 4;

/** The first bytes of other protocols, read as the size of a response. */
const HTTP_MAGIC = 0x4854_5450;
const TLS_ALERT_MAGIC = 0x1503;

interface PendingRequest {
  /** Undefined for a SASL token without a header. */
  readonly correlationId: number | undefined;
  readonly maxBytes: number;
  readonly resolve: (frame: Buffer) => void;
  readonly reject: (error: ConnectionFailure) => void;
  timer: Timer;
  deadlineMs: number;
}

export class BrokerConnection {
  readonly #connection: Connection;
  readonly #options: BrokerConnectionOptions;
  readonly #reader = new FrameReader(
    MAX_RESPONSE_BYTES,
    (bytes) => this.#checkResponseSize(bytes),
    MAX_PREALLOCATED_BYTES,
  );
  readonly #pendingRequests: PendingRequest[] = [];
  /**
   * Requests that expect no response, and whose bytes the operating system has not accepted yet.
   */
  readonly #unwrittenRequests = new Set<PendingRequest>();
  #onIdle: (() => void) | undefined;
  #lastCorrelationId = 0;
  #failure: ConnectionFailure | undefined;

  constructor(connection: Connection, options: BrokerConnectionOptions) {
    this.#connection = connection;
    this.#options = options;

    connection.start({
      data: (chunk) => this.#handleData(chunk),
      target: () => this.#reader.getReadBuffer(),
      drain: () => undefined,
      closed: () => {
        const reason = options.getTlsFailure();
        if (reason === undefined) this.#failPendingRequests(CLOSED_BY_PEER_REASON);
        else this.#failPendingRequests(reason, AUTH_REJECTED_ERROR_CODE);
      },
    });
  }

  get name(): string {
    return this.#options.name;
  }

  get isClosed(): boolean {
    return this.#failure !== undefined;
  }

  get localHost(): string {
    return this.#connection.localHost;
  }

  /** The number of requests that wait for a response. */
  get inFlightCount(): number {
    return this.#pendingRequests.length;
  }

  async request<N extends ApiName>(
    api: Api<N>,
    version: number,
    request: ApiRequest<N>,
    timeoutMs: number,
  ): Promise<ApiResponse<N>> {
    const correlationId = this.#nextCorrelationId();
    const isApiVersions = api.key === API_VERSIONS_KEY;
    const chunks = this.#encodeRequest(api, version, request, correlationId);
    const frame = await this.#send(
      chunks,
      correlationId,
      timeoutMs,
      isApiVersions ? MAX_API_VERSIONS_BYTES : undefined,
    );

    try {
      return decodeResponse(api, version, frame);
    } catch (error) {
      if (!(error instanceof DecodeError && this.#options.closesOnInvalidResponse)) throw error;

      const reason = `its ${api.name} response is invalid: ${error.message}`;
      this.close(reason);
      throw new ConnectionFailure(this.name, reason);
    }
  }

  /** Sends a request that has no response. Resolves when the operating system has accepted it. */
  sendWithoutResponse<N extends ApiName>(
    api: Api<N>,
    version: number,
    request: ApiRequest<N>,
    timeoutMs: number,
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#failure !== undefined) throw this.#failure;

      const chunks = this.#encodeRequest(api, version, request, this.#nextCorrelationId());
      const unwrittenRequest = {
        correlationId: undefined,
        maxBytes: 0,
        resolve: () => resolve(),
        reject,
        ...this.#startTimeout(timeoutMs),
      };

      this.#unwrittenRequests.add(unwrittenRequest);
      this.#connection.write(chunks, () => {
        this.#unwrittenRequests.delete(unwrittenRequest);
        unwrittenRequest.timer.cancel();
        resolve();
      });
    });
  }

  /**
   * Sends an encoded request with a correlation id of this connection. The returned response has
   * the original correlation id.
   */
  async forwardRawRequest(requestData: Buffer, timeoutMs: number): Promise<Buffer> {
    const correlationId = this.#nextCorrelationId();
    const outgoingRequest = Buffer.from(requestData);
    outgoingRequest.writeInt32BE(correlationId, CORRELATION_ID_POSITION);

    const frame = await this.#send(withSizePrefix(outgoingRequest), correlationId, timeoutMs);

    const response = Buffer.from(frame);
    requestData.copy(response, 0, CORRELATION_ID_POSITION, CORRELATION_ID_POSITION + 4);
    return response;
  }

  /** Exchanges SASL tokens without headers, as releases before 1.0 expect them. */
  exchangeSaslToken(token: Buffer, timeoutMs: number): Promise<Buffer> {
    return this.#send(withSizePrefix(token), undefined, timeoutMs);
  }

  /** Resolves when no request waits for a response. Only one caller may wait at a time. */
  waitUntilIdle(): Promise<void> {
    if (this.inFlightCount === 0) return Promise.resolve();
    return new Promise((resolve) => {
      this.#onIdle = resolve;
    });
  }

  /**
   * Extends the timeouts of the pending requests, because a broker reads nothing while it throttles
   * a client.
   */
  extendTimeouts(extensionMs: number): void {
    for (const pendingRequest of this.#pendingRequests) {
      pendingRequest.timer.cancel();
      const remainingMs = pendingRequest.deadlineMs + extensionMs - this.#options.clock.monotonic();
      Object.assign(pendingRequest, this.#startTimeout(remainingMs));
    }
  }

  close(reason = 'the connection is closed', errorCode?: number): void {
    this.#failPendingRequests(reason, errorCode);
    this.#connection.destroy();
  }

  #nextCorrelationId(): number {
    this.#lastCorrelationId = (this.#lastCorrelationId + 1) & 0x7fff_ffff;
    return this.#lastCorrelationId;
  }

  #encodeRequest<N extends ApiName>(
    api: Api<N>,
    version: number,
    request: ApiRequest<N>,
    correlationId: number,
  ): Buffer[] {
    const writer = new Writer();
    // Reserves the size prefix, which is filled in below.
    writer.int32(0);

    const header = {
      requestApiKey: api.key,
      requestApiVersion: version,
      correlationId,
      clientId: this.#options.clientId,
    };
    writeRequestHeader(writer, header, getRequestHeaderVersion(api.key, version));
    api.writeRequest(writer, request, version);

    const chunks = writer.chunks() as Buffer[];
    (chunks[0] as Buffer).writeInt32BE(writer.size - SIZE_PREFIX_BYTES, 0);
    return chunks;
  }

  /**
   * A timeout closes the connection: brokers respond in order, so the responses to later requests
   * would be late, too.
   */
  #startTimeout(timeoutMs: number): Pick<PendingRequest, 'timer' | 'deadlineMs'> {
    const { clock } = this.#options;
    const timer = clock.after(timeoutMs, () =>
      this.close('Request timed out', ErrorCode.REQUEST_TIMED_OUT),
    );
    return { timer, deadlineMs: clock.monotonic() + timeoutMs };
  }

  #send(
    chunks: Buffer[],
    correlationId: number | undefined,
    timeoutMs: number,
    maxBytes = MAX_RESPONSE_BYTES,
  ): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      if (this.#failure !== undefined) throw this.#failure;

      this.#pendingRequests.push({
        correlationId,
        maxBytes,
        resolve,
        reject,
        ...this.#startTimeout(timeoutMs),
      });
      this.#connection.write(chunks);
    });
  }

  #checkResponseSize(bytes: number): boolean {
    if (bytes <= (this.#pendingRequests[0]?.maxBytes ?? 0)) return true;

    if (bytes >>> 16 === TLS_ALERT_MAGIC) {
      this.close(
        'it requires TLS; set security.protocol to SSL or SASL_SSL',
        AUTH_REJECTED_ERROR_CODE,
      );
    } else {
      this.#closeForWrongProtocol(bytes === HTTP_MAGIC ? 'it is an HTTP server' : undefined);
    }
    return false;
  }

  #closeForWrongProtocol(reason = "it does not speak Kafka's protocol"): void {
    this.close(reason, ErrorCode.UNKNOWN_SERVER_ERROR);
  }

  #handleData(chunk: Buffer): void {
    if (this.isClosed) return;

    this.#reader.push(chunk);
    try {
      for (let frame = this.#reader.next(); frame !== undefined; frame = this.#reader.next()) {
        if (!this.#handleFrame(frame)) return;
      }
    } catch (error) {
      if (!(error instanceof ImpossibleSize)) throw error;
      this.#closeForWrongProtocol();
    }

    this.#reader.copyBorrowedChunks();
  }

  /**
   * Resolves the oldest pending request with the frame. Closes the connection and returns false if
   * the frame is not its response.
   */
  #handleFrame(frame: Buffer): boolean {
    const [oldestRequest] = this.#pendingRequests;
    const correlationId = frame.length < 4 ? undefined : frame.readInt32BE(0);
    const expectedId = oldestRequest?.correlationId;
    const hasWrongId = expectedId !== undefined && expectedId !== correlationId;
    if (oldestRequest === undefined || hasWrongId) {
      this.close('it sent a response without a matching request');
      return false;
    }

    this.#pendingRequests.shift();
    oldestRequest.timer.cancel();
    oldestRequest.resolve(frame);
    if (this.inFlightCount === 0) this.#onIdle?.();
    return true;
  }

  #failPendingRequests(reason: string, errorCode?: number): void {
    if (this.#failure !== undefined) return;
    this.#failure = new ConnectionFailure(this.name, reason, errorCode);

    const failedRequests = [...this.#pendingRequests.splice(0), ...this.#unwrittenRequests];
    for (const { timer, reject } of failedRequests) {
      timer.cancel();
      reject(this.#failure);
    }
    this.#unwrittenRequests.clear();
    this.#onIdle?.();
  }
}

function decodeResponse<N extends ApiName>(
  api: Api<N>,
  version: number,
  frame: Buffer,
): ApiResponse<N> {
  const reader = new Reader(frame);
  readResponseHeader(reader, getResponseHeaderVersion(api.key, version));

  // Brokers respond in version 0 if they do not support the version of an ApiVersions request.
  const isVersionUnsupported =
    api.key === API_VERSIONS_KEY &&
    new Reader(frame.subarray(SIZE_PREFIX_BYTES)).int16() === ErrorCode.UNSUPPORTED_VERSION;
  return api.readResponse(reader, isVersionUnsupported ? 0 : version);
}

function withSizePrefix(data: Buffer): Buffer[] {
  const size = Buffer.alloc(SIZE_PREFIX_BYTES);
  size.writeInt32BE(data.length);
  return [size, data];
}
