/**
 * A minimal client: one connection that sends and receives frames with the generated codecs. Tests may expect a response, a
 * closed connection, or no response at all.
 */
import { connect, type Socket } from 'node:net';
import { APIS, type Api, type ApiName, type ApiTypes } from '../../src/wire/generated/apis.ts';
import { getRequestHeaderVersion, getResponseHeaderVersion } from '../../src/wire/generated/header-versions.ts';
import { writeRequestHeader } from '../../src/wire/generated/request-header.ts';
import { Reader } from '../../src/wire/reader.ts';
import { Writer } from '../../src/wire/writer.ts';

export interface Address {
  readonly host: string;
  readonly port: number;
}

export const address = (text: string): Address => {
  const colon = text.lastIndexOf(':');
  return { host: text.slice(0, colon).replaceAll(/[[\]]/g, ''), port: Number(text.slice(colon + 1)) };
};

/** Thrown if there is no response. The message contains the reason. */
export class NoAnswer extends Error {
  override readonly name = 'NoAnswer';
}

const PATIENCE_MS = 20_000;

export class PlainClient {
  readonly to: Address;
  private readonly socket: Socket;
  private readonly chunks: Buffer[] = [];
  private receivedBytes = 0;
  /** The number of bytes that must arrive before the next frame can be complete. */
  private wantedBytes = 4;
  private readonly frames: Buffer[] = [];
  private wake: () => void = () => undefined;
  private closed = false;
  private nextCorrelationId = 1;
  /** How long to wait for each response. */
  private readonly patienceMs: number;
  private readonly apis: typeof APIS;

  /** `apis`: the codecs, if the client speaks versions that only older releases serve. */
  constructor(to: Address, patienceMs = PATIENCE_MS, apis = APIS) {
    this.to = to;
    this.patienceMs = patienceMs;
    this.apis = apis;
    this.socket = connect({ host: to.host, port: to.port, noDelay: true });
    this.socket.on('data', (chunk: Buffer) => this.take(chunk));
    this.socket.on('error', () => undefined);
    this.socket.on('close', () => {
      this.closed = true;
      this.wake();
    });
  }

  /**
   * Sends a request and returns its response. Rejects with NoAnswer if the broker closes the connection or does not respond in
   * time.
   */
  async call<N extends ApiName>(
    name: N,
    draft: ApiTypes[N]['requestDraft'],
    version: number,
    clientId: string,
  ): Promise<ApiTypes[N]['response']> {
    for await (const answer of this.calls(name, [draft], version, clientId)) return answer;
    throw new NoAnswer('nothing was asked');
  }

  /** Sends all requests at once, and yields the responses one by one as they arrive. */
  async *calls<N extends ApiName>(
    name: N,
    drafts: readonly ApiTypes[N]['requestDraft'][],
    version: number,
    clientId: string,
  ): AsyncGenerator<ApiTypes[N]['response']> {
    const api: Api<N> = this.apis[name];
    const first = this.nextCorrelationId;
    for (const draft of drafts) {
      const w = new Writer();
      const header = { requestApiKey: api.key, requestApiVersion: version, correlationId: this.nextCorrelationId++, clientId };
      writeRequestHeader(w, header, getRequestHeaderVersion(api.key, version));
      api.writeRequest(w, draft, version);
      this.sendFrame(w.concat());
    }
    for (const [i] of drafts.entries()) {
      const r = new Reader(await this.next());
      const answered = r.int32();
      if (answered !== first + i) throw new NoAnswer(`answer to ${answered} where ${first + i} was asked`);
      if (getResponseHeaderVersion(api.key, version) > 0) r.uvarint();
      yield api.readResponse(r, version);
    }
  }

  /** Sends a frame with this content. Returns the content of the next frame that arrives. */
  async exchange(content: Buffer): Promise<Buffer> {
    this.sendFrame(content);
    return this.next();
  }

  private sendFrame(content: Buffer): void {
    const size = Buffer.alloc(4);
    size.writeInt32BE(content.length);
    this.send(Buffer.concat([size, content]));
  }

  /** Sends raw bytes, which already include the size field. Returns the content of the next frame that arrives. */
  async exchangeBytes(bytes: Buffer): Promise<Buffer> {
    this.send(bytes);
    return this.next();
  }

  send(bytes: Buffer): void {
    this.socket.write(bytes);
  }

  async next(): Promise<Buffer> {
    const deadline = Date.now() + this.patienceMs;
    for (;;) {
      const frame = this.frames.shift();
      if (frame !== undefined) return frame;
      if (this.closed) throw new NoAnswer('closed');
      const left = deadline - Date.now();
      if (left <= 0) throw new NoAnswer('silence');
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, left);
        this.wake = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
  }

  close(): void {
    this.socket.destroy();
  }

  private take(chunk: Buffer): void {
    this.chunks.push(chunk);
    this.receivedBytes += chunk.length;
    if (this.receivedBytes < this.wantedBytes) return;
    let received = Buffer.concat(this.chunks.splice(0));
    this.wantedBytes = 4;
    while (received.length >= 4) {
      this.wantedBytes = 4 + received.readInt32BE(0);
      if (received.length < this.wantedBytes) break;
      this.frames.push(received.subarray(4, this.wantedBytes));
      received = received.subarray(this.wantedBytes);
      this.wantedBytes = 4;
    }
    this.chunks.push(received);
    this.receivedBytes = received.length;
    this.wake();
  }
}
