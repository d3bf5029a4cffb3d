/**
 * A client connection that checks whether each request gets one complete response, in order. It has its own code for frames, so
 * that it can detect errors in the broker's code.
 */
import { type Api, APIS, type ApiName, type ApiTypes } from '../../src/wire/generated/apis.ts';
import { getRequestHeaderVersion, getResponseHeaderVersion } from '../../src/wire/generated/header-versions.ts';
import { writeRequestHeader } from '../../src/wire/generated/request-header.ts';
import { Reader } from '../../src/wire/reader.ts';
import { Writer } from '../../src/wire/writer.ts';
import type { FakeSide } from './fake-network.ts';
import type { SeededRandom } from './seeded-random.ts';
import { demand, Violation } from './violation.ts';
import type { Environment } from './environment.ts';

/** A healthy node answers every request within this time. */
export const LONGEST_REQUEST_MS = 60_000;

/** The connection closed before the response arrived. The broker may have processed the request. */
export class Disconnected extends Error {
  override readonly name = 'Disconnected';
}

interface Asked {
  readonly api: string;
  readonly askedAtMs: number;
  readonly onResponse: (frame: Buffer) => void;
  readonly reject: (error: Error) => void;
}

export class Link {
  readonly name: string;
  private readonly world: Environment;
  private readonly random: SeededRandom;
  private readonly side: FakeSide;
  private readonly asked: Asked[] = [];
  private received = Buffer.alloc(0);
  private correlationId: number;
  private losesResponses = false;
  private requiresAnswers = false;
  private unsent: Buffer | undefined;
  isOpen = true;

  /** Connects to the broker. Throws Disconnected if the port is closed. */
  constructor(world: Environment, port: number, name: string, random: SeededRandom, from = '127.0.0.1') {
    this.world = world;
    this.name = name;
    this.random = random;
    this.correlationId = random.below(1000);
    const events = {
      data: (chunk: Buffer): void => {
        try {
          this.take(chunk);
        } catch (error) {
          world.fail(error);
        }
      },
      closed: (): void => this.gone(),
    };
    try {
      this.side = world.network.connect(port, { events, from }).connection as FakeSide;
    } catch {
      throw new Disconnected('connection refused');
    }
    world.links.add(this);
  }

  /** The oldest request without a response. */
  get waitingFor(): { readonly api: string; readonly sinceMs: number } | undefined {
    const first = this.asked[0];
    return first && { api: first.api, sinceMs: first.askedAtMs };
  }

  request<N extends ApiName>(api: N, apiVersion: number, body: ApiTypes[N]['requestDraft']): Promise<ApiTypes[N]['response']> {
    const { correlationId } = this;
    return this.ask(
      api,
      () => this.send(api, apiVersion, body),
      (frame) => this.decode(frame, api, apiVersion, correlationId),
    );
  }

  /** Makes a request that stays unanswered fail the seed. Call it if no fault can hit the node while this link is open. */
  requireAnswers(): this {
    this.requiresAnswers = true;
    return this;
  }

  /** Sends a request whose response is only checked. */
  requestUnawaited<N extends ApiName>(api: N, apiVersion: number, body: ApiTypes[N]['requestDraft']): void {
    this.request(api, apiVersion, body).catch(() => undefined);
  }

  /** After version 0 of SaslHandshake, tokens and their responses have no headers. */
  requestWithToken(token: Buffer): Promise<Buffer> {
    return this.ask(
      'a token',
      () => this.write(Buffer.concat([Buffer.alloc(4), token])),
      (frame) => frame,
    );
  }

  private ask<T>(api: string, send: () => void, decode: (frame: Buffer) => T): Promise<T> {
    const answer = new Promise<T>((resolve, reject) => {
      if (!this.isOpen) throw new Disconnected(`${this.name} is closed`);
      send();
      this.asked.push({ api, askedAtMs: this.world.scheduler.nowMs, onResponse: (frame) => resolve(decode(frame)), reject });
    });
    if (!this.requiresAnswers) return answer;

    const fail = (): void => this.world.fail(new Violation(`${this.name} gets no answer to ${api} in ${LONGEST_REQUEST_MS} ms`));
    const timer = this.world.scheduler.at(LONGEST_REQUEST_MS, `${this.name} times out`, fail);
    return answer.finally(() => timer.cancel());
  }

  /** Sends a request for which the broker sends no response. */
  send<N extends ApiName>(name: N, apiVersion: number, body: ApiTypes[N]['requestDraft']): void {
    if (!this.isOpen) return;

    const api = APIS[name] as Api<N>;
    const w = new Writer();
    w.int32(0);
    const correlationId = this.correlationId++;
    const header = { requestApiKey: api.key, requestApiVersion: apiVersion, correlationId, clientId: this.name };
    writeRequestHeader(w, header, getRequestHeaderVersion(api.key, apiVersion));
    api.writeRequest(w, body, apiVersion);
    this.world.trace.log(this.world.scheduler.nowMs, `${this.name} sends ${name} v${apiVersion}`);
    this.write(w.concat());
  }

  private write(frame: Buffer): void {
    frame.writeInt32BE(frame.length - 4, 0);
    const sentBytes = this.unsent === undefined ? frame.length : frame.length >> 1;
    this.side.write([frame.subarray(0, sentBytes)]);
    if (this.unsent !== undefined) this.unsent = frame.subarray(sentBytes);
  }

  /** Only half of the next request is sent. The returned function sends the rest. */
  interruptNextRequest(): () => void {
    this.unsent = Buffer.alloc(0);
    return () => {
      this.side.write([this.unsent ?? Buffer.alloc(0)]);
      this.unsent = undefined;
    };
  }

  /** The broker reads nothing of this connection, until the returned function makes it read all at once. */
  delayReading(): () => void {
    this.side.peer.hold();
    return () => this.side.peer.releaseNow();
  }

  private take(chunk: Buffer): void {
    if (this.losesResponses) return;
    this.world.trace.bytes(chunk);
    this.received = Buffer.concat([this.received, chunk]);
    while (this.received.length >= 4) {
      const size = this.received.readInt32BE(0);
      demand(size >= 0 && size < 64 * 1024 * 1024, () => `${this.name} got a frame of ${size} bytes`);
      if (this.received.length < 4 + size) break;
      const frame = this.received.subarray(4, 4 + size);
      this.received = this.received.subarray(4 + size);
      this.answer(frame);
    }
    if (this.random.oneIn(40)) this.readSlowly();
  }

  private answer(frame: Buffer): void {
    const first = this.asked.shift();
    if (first === undefined) throw new Violation(`${this.name} received a response without a request`);
    first.onResponse(frame);
  }

  private decode<N extends ApiName>(frame: Buffer, name: N, apiVersion: number, expectedId: number): ApiTypes[N]['response'] {
    const reader = new Reader(frame);
    const correlationId = reader.int32();
    demand(
      correlationId === expectedId,
      () => `${this.name} sent ${name} with correlation id ${expectedId} and received ${correlationId}`,
    );

    const api = APIS[name] as Api<N>;
    if (getResponseHeaderVersion(api.key, apiVersion) > 0) reader.uvarint();
    const answer = api.readResponse(reader, apiVersion);
    demand(reader.remaining === 0, () => `${reader.remaining} extra bytes after the response to ${name} v${apiVersion}`);
    return answer;
  }

  private readSlowly(): void {
    this.side.pause();
    this.world.scheduler.at(this.random.between(1, 200), 'reads again', () => this.side.resume());
  }

  private gone(): void {
    if (!this.isOpen) return;
    this.isOpen = false;
    this.world.links.delete(this);
    for (const { reject } of this.asked.splice(0)) reject(new Disconnected(`${this.name} lost its connection`));
  }

  /** From now on, requests arrive and responses do not. */
  loseResponses(): void {
    this.losesResponses = true;
  }

  /** Closes the connection after all requests have arrived. After a half-close, responses arrive too. */
  end(isHalfClose: boolean): void {
    if (isHalfClose) this.side.halfClose();
    else this.side.end();
  }

  /** Closes the connection as a process does. The broker goes on with the requests until it fails to send a response. */
  leave(): void {
    if (!this.isOpen) return;
    this.loseResponses();
    this.side.leave();
    this.gone();
  }

  /** Resets the connection. */
  close(): void {
    if (!this.isOpen) return;
    this.side.destroy();
    this.gone();
  }
}
