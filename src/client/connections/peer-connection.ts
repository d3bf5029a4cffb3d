/**
 * A client connection to another node. Requests are sent immediately, and responses arrive in the same order. When the connection
 * ends, all pending requests fail with PeerGone. This class does not retry them.
 */
import { FrameReader } from '../../wire/frame.ts';
import type { ApiTypes } from '../../wire/generated/apis.ts';
import { writeRequestHeader } from '../../wire/generated/request-header.ts';
import { Reader } from '../../wire/reader.ts';
import { Writer } from '../../wire/writer.ts';
import type { Clock } from '../../world/clock.ts';
import type { Connection } from '../../world/network.ts';
import { PEER_APIS, type PeerApi } from './peer-apis.ts';

/** The node is unreachable, has closed the connection, or has not responded in time. It may have processed the request. */
export class PeerGone extends Error {
  override readonly name = 'PeerGone';
}

export interface PeerAddress {
  readonly host: string;
  readonly port: number;
}

/** Large enough for the largest batch and the other fields of its response. */
const MAX_RESPONSE_BYTES = 0x7fff_ffff;
/**
 * Memory for responses up to this size is allocated in one piece, because nodes of the same cluster are trusted to announce the
 * right size.
 */
const AT_ONCE_BYTES = 16 * 1024 * 1024;

/** Position of the correlation id in a request header, after the API key and version. */
const CORRELATION_ID_POSITION = 4;

interface Waiting {
  readonly correlationId: number;
  readonly resolve: (frame: Buffer) => void;
  readonly reject: (error: PeerGone) => void;
}

export class PeerConnection {
  readonly #connection: Connection;
  readonly #o: { readonly clock: Clock; readonly clientId: string; readonly name: string };
  readonly #reader = new FrameReader(MAX_RESPONSE_BYTES, () => true, AT_ONCE_BYTES);
  #waiting: Waiting[] = [];
  #nextId = 0;
  #isClosed = false;

  constructor(connection: Connection, o: { readonly clock: Clock; readonly clientId: string; readonly name: string }) {
    this.#connection = connection;
    this.#o = o;
    connection.start({
      data: (chunk) => this.#data(chunk),
      target: () => this.#reader.target(),
      drain: () => undefined,
      closed: () => this.#end(`${this.#o.name} closed the connection`),
    });
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get localHost(): string {
    return this.#connection.localHost;
  }

  async request<N extends PeerApi>(
    name: N,
    version: number,
    draft: ApiTypes[N]['requestDraft'],
    timeoutMs: number,
  ): Promise<ApiTypes[N]['response']> {
    const api = PEER_APIS[name];
    const w = new Writer();
    w.int32(0);
    const isFlexible = version >= api.flexibleFrom;
    const correlationId = this.#takeId();
    const header = { requestApiKey: api.key, requestApiVersion: version, correlationId, clientId: this.#o.clientId };
    writeRequestHeader(w, header, isFlexible ? 2 : 1);
    api.writeRequest(w, draft, version);
    const chunks = w.chunks();
    (chunks[0] as Buffer).writeInt32BE(w.size - 4, 0);
    const frame = await this.#send(chunks as Buffer[], correlationId, timeoutMs);
    const hasTags = isFlexible && name !== 'apiVersions';
    return api.readResponse(new Reader(frame, hasTags ? 5 : 4), version);
  }

  /**
   * See `Peer.pass`. Sends the request with a correlation id of this connection. The returned response has the original
   * correlation id.
   */
  async pass(requestData: Buffer, timeoutMs: number): Promise<Buffer> {
    const correlationId = this.#takeId();
    const size = Buffer.alloc(4);
    size.writeInt32BE(requestData.length);
    const sent = Buffer.from(requestData);
    sent.writeInt32BE(correlationId, CORRELATION_ID_POSITION);
    const answer = Buffer.from(await this.#send([size, sent], correlationId, timeoutMs));
    requestData.copy(answer, 0, CORRELATION_ID_POSITION, CORRELATION_ID_POSITION + 4);
    return answer;
  }

  #takeId(): number {
    this.#nextId = (this.#nextId + 1) & 0x7fff_ffff;
    return this.#nextId;
  }

  #send(chunks: readonly Buffer[], correlationId: number, timeoutMs: number): Promise<Buffer> {
    if (this.#isClosed) return Promise.reject(new PeerGone(`the connection to ${this.#o.name} is closed`));
    return new Promise((resolve, reject) => {
      const timer = this.#o.clock.after(timeoutMs, () => {
        this.#end(`${this.#o.name} has not responded for ${timeoutMs} ms`);
        this.#connection.destroy();
      });
      const settled = <T>(run: (value: T) => void) => {
        return (value: T): void => {
          timer.cancel();
          run(value);
        };
      };
      this.#waiting.push({ correlationId, resolve: settled(resolve), reject: settled(reject) });
      this.#connection.write(chunks);
    });
  }

  #data(chunk: Buffer): void {
    this.#reader.push(chunk);
    for (let frame = this.#reader.next(); frame !== undefined; frame = this.#reader.next()) {
      const first = this.#waiting.shift();
      if (frame.length < 4 || first?.correlationId !== frame.readInt32BE(0)) {
        this.#end(`${this.#o.name} sent a response without a matching request`);
        this.#connection.destroy();
        return;
      }
      first.resolve(frame);
    }
    this.#reader.own();
  }

  #end(reason: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const { reject } of waiting) reject(new PeerGone(reason));
  }

  close(): void {
    this.#end(`the connection to ${this.#o.name} is closed`);
    this.#connection.destroy();
  }
}
