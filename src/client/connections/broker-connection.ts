/**
 * One connection to a broker or a controller. Requests are sent immediately, and responses arrive in the same order. When the
 * connection ends, all pending requests fail with a ConnectionFailure. This class does not retry them.
 */
import { FrameReader } from '../../wire/frame.ts';
import type { Api, ApiName } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { writeRequestHeader } from '../../wire/generated/request-header.ts';
import { readResponseHeader } from '../../wire/generated/response-header.ts';
import { ImpossibleSize } from '../../wire/protocol-violation.ts';
import { Reader } from '../../wire/reader.ts';
import { Writer } from '../../wire/writer.ts';
import type { Clock, Timer } from '../../world/clock.ts';
import type { Connection } from '../../world/network.ts';
import type { Answer, Draft } from '../kafka.ts';
import { CLOSED_BY_PEER, ConnectionFailure, REJECTED } from './connection-failure.ts';

export interface Address {
  readonly host: string;
  readonly port: number;
}

interface Options {
  readonly clock: Clock;
  readonly clientId: string;
  /** The address, for messages. */
  readonly name: string;
  /** Returns the reason if TLS has ended the connection. */
  readonly tlsFailure: () => string | undefined;
}

/** Large enough for the largest batch and the other fields of its response. */
const MAX_RESPONSE_BYTES = 0x7fff_ffff;
/** ApiVersions is a client's first request. A larger size is the beginning of a message in another protocol. */
const MAX_API_VERSIONS_BYTES = 1024 * 1024;
/** Memory for responses up to this size is allocated in one piece. For larger responses, it grows with the received bytes. */
const AT_ONCE_BYTES = 16 * 1024 * 1024;

const API_VERSIONS_KEY = 18;
const SIZE_BYTES = 4;
/** Position of the correlation id in a request header, after the API key and version. */
const CORRELATION_ID_POSITION = 4;

/** The first bytes of other protocols, read as the size of a response. */
const HTTP = 0x4854_5450;
const TLS_ALERT = 0x1503;

interface Waiting {
  /** Undefined for a SASL token without a header. */
  readonly correlationId: number | undefined;
  readonly maxBytes: number;
  readonly resolve: (frame: Buffer) => void;
  readonly reject: (error: ConnectionFailure) => void;
  timer: Timer;
  endMs: number;
}

export class BrokerConnection {
  readonly #connection: Connection;
  readonly #o: Options;
  readonly #reader = new FrameReader(MAX_RESPONSE_BYTES, (bytes) => this.#admit(bytes), AT_ONCE_BYTES);
  readonly #waiting: Waiting[] = [];
  /** Requests without a response that the operating system has not accepted yet. */
  readonly #unwritten = new Set<Waiting>();
  #whenIdle: (() => void) | undefined;
  #nextId = 0;
  #failure: ConnectionFailure | undefined;

  constructor(connection: Connection, o: Options) {
    this.#connection = connection;
    this.#o = o;
    connection.start({
      data: (chunk) => this.#data(chunk),
      target: () => this.#reader.getReadBuffer(),
      drain: () => undefined,
      closed: () => {
        const reason = o.tlsFailure();
        if (reason === undefined) this.#end(CLOSED_BY_PEER);
        else this.#end(reason, REJECTED);
      },
    });
  }

  get name(): string {
    return this.#o.name;
  }

  get isClosed(): boolean {
    return this.#failure !== undefined;
  }

  get localHost(): string {
    return this.#connection.localHost;
  }

  /** The number of requests that wait for a response. */
  get inFlight(): number {
    return this.#waiting.length;
  }

  async request<N extends ApiName>(api: Api<N>, version: number, draft: Draft<N>, timeoutMs: number): Promise<Answer<N>> {
    const correlationId = this.#takeId();
    const isApiVersions = api.key === API_VERSIONS_KEY;
    const chunks = this.#encoded(api, version, draft, correlationId);
    const frame = await this.#send(chunks, correlationId, timeoutMs, isApiVersions ? MAX_API_VERSIONS_BYTES : undefined);
    const reader = new Reader(frame);
    readResponseHeader(reader, version >= api.flexibleFrom && !isApiVersions ? 1 : 0);
    // Brokers respond in version 0 if they do not support the version of an ApiVersions request.
    const isRefused = isApiVersions && frame.readInt16BE(SIZE_BYTES) === ErrorCode.UNSUPPORTED_VERSION;
    return api.readResponse(reader, isRefused ? 0 : version);
  }

  /** Sends a request that has no response. Resolves when the operating system has accepted it. */
  tell<N extends ApiName>(api: Api<N>, version: number, draft: Draft<N>, timeoutMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#failure !== undefined) throw this.#failure;
      const chunks = this.#encoded(api, version, draft, this.#takeId());
      const unwritten = { correlationId: undefined, maxBytes: 0, resolve: () => resolve(), reject, ...this.#timeout(timeoutMs) };
      this.#unwritten.add(unwritten);
      this.#connection.write(chunks, () => {
        this.#unwritten.delete(unwritten);
        unwritten.timer.cancel();
        resolve();
      });
    });
  }

  /**
   * See `Channel.pass`. Sends the request with a correlation id of this connection. The returned response has the original
   * correlation id.
   */
  async pass(requestData: Buffer, timeoutMs: number): Promise<Buffer> {
    const correlationId = this.#takeId();
    const sent = Buffer.from(requestData);
    sent.writeInt32BE(correlationId, CORRELATION_ID_POSITION);
    const answer = Buffer.from(await this.#send(framed(sent), correlationId, timeoutMs));
    requestData.copy(answer, 0, CORRELATION_ID_POSITION, CORRELATION_ID_POSITION + 4);
    return answer;
  }

  /** Exchanges SASL tokens without headers, as releases before 1.0 expect them. */
  exchange(token: Buffer, timeoutMs: number): Promise<Buffer> {
    return this.#send(framed(token), undefined, timeoutMs);
  }

  /** Resolves when no request waits for a response. For one caller at a time. */
  idle(): Promise<void> {
    return this.inFlight === 0 ? Promise.resolve() : new Promise((resolve) => (this.#whenIdle = resolve));
  }

  /** Extends the timeouts of the pending requests, because a broker reads nothing while it throttles a client. */
  extendTimeouts(byMs: number): void {
    for (const waiting of this.#waiting) {
      waiting.timer.cancel();
      Object.assign(waiting, this.#timeout(waiting.endMs + byMs - this.#o.clock.monotonic()));
    }
  }

  close(reason = 'the connection is closed', errorCode?: number): void {
    this.#end(reason, errorCode);
    this.#connection.destroy();
  }

  #takeId(): number {
    this.#nextId = (this.#nextId + 1) & 0x7fff_ffff;
    return this.#nextId;
  }

  #encoded<N extends ApiName>(api: Api<N>, version: number, draft: Draft<N>, correlationId: number): Buffer[] {
    const w = new Writer();
    w.int32(0);
    const header = { requestApiKey: api.key, requestApiVersion: version, correlationId, clientId: this.#o.clientId };
    writeRequestHeader(w, header, version >= api.flexibleFrom ? 2 : 1);
    api.writeRequest(w, draft, version);
    const chunks = w.chunks() as Buffer[];
    (chunks[0] as Buffer).writeInt32BE(w.size - SIZE_BYTES, 0);
    return chunks;
  }

  /** A timeout closes the connection: brokers respond in order, so the responses to later requests would be late, too. */
  #timeout(timeoutMs: number): Pick<Waiting, 'timer' | 'endMs'> {
    const { clock } = this.#o;
    const timer = clock.after(timeoutMs, () => this.close('Request timed out', ErrorCode.REQUEST_TIMED_OUT));
    return { timer, endMs: clock.monotonic() + timeoutMs };
  }

  #send(chunks: Buffer[], correlationId: number | undefined, timeoutMs: number, maxBytes = MAX_RESPONSE_BYTES): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      if (this.#failure !== undefined) throw this.#failure;
      this.#waiting.push({ correlationId, maxBytes, resolve, reject, ...this.#timeout(timeoutMs) });
      this.#connection.write(chunks);
    });
  }

  #admit(bytes: number): boolean {
    if (bytes <= (this.#waiting[0]?.maxBytes ?? 0)) return true;
    if (bytes >>> 16 === TLS_ALERT) this.close('it requires TLS; set security.protocol to SSL or SASL_SSL', REJECTED);
    else this.#closeAsForeign(bytes === HTTP ? 'it is an HTTP server' : undefined);
    return false;
  }

  #closeAsForeign(reason = "it does not speak Kafka's protocol"): void {
    this.close(reason, ErrorCode.UNKNOWN_SERVER_ERROR);
  }

  #data(chunk: Buffer): void {
    if (this.isClosed) return;
    this.#reader.push(chunk);
    try {
      for (let frame = this.#reader.next(); frame !== undefined; frame = this.#reader.next()) if (!this.#received(frame)) return;
    } catch (error) {
      if (!(error instanceof ImpossibleSize)) throw error;
      this.#closeAsForeign();
    }
    this.#reader.copyBorrowedChunks();
  }

  /** Returns false if the frame is not the expected response. */
  #received(frame: Buffer): boolean {
    const [first] = this.#waiting;
    const correlationId = frame.length < 4 ? undefined : frame.readInt32BE(0);
    if (first === undefined || (first.correlationId ?? correlationId) !== correlationId) {
      this.close('it sent a response without a matching request');
      return false;
    }
    this.#waiting.shift();
    first.timer.cancel();
    first.resolve(frame);
    if (this.inFlight === 0) this.#whenIdle?.();
    return true;
  }

  #end(reason: string, errorCode?: number): void {
    if (this.#failure !== undefined) return;
    this.#failure = new ConnectionFailure(this.name, reason, errorCode);
    for (const { timer, reject } of [...this.#waiting.splice(0), ...this.#unwritten]) {
      timer.cancel();
      reject(this.#failure);
    }
    this.#unwritten.clear();
    this.#whenIdle?.();
  }
}

function framed(data: Buffer): Buffer[] {
  const size = Buffer.alloc(SIZE_BYTES);
  size.writeInt32BE(data.length);
  return [size, data];
}
