/** Authenticates a connection through SASL, delays failures, and ends sessions that are not renewed in time (KIP-368). */
import type { Authentication as AnswersTokens } from '../api/context.ts';
import type { ListenerSasl } from '../security/sasl.ts';
import type { Identity } from '../security/sasl/authentication.ts';
import { FrameReader } from '../wire/frame.ts';
import type { ServedApis } from '../wire/header.ts';
import type { Principal } from '../wire/requester.ts';
import type { Clock } from '../world/clock.ts';
import { Authenticator, type Outcome } from './authenticator.ts';
import type { Answer, Dispatch, MutableConnection } from './dispatch.ts';

/** The part of a connection that its SASL session uses. */
export interface SessionClient extends MutableConnection {
  /** The client id in the most recent request. */
  clientId: string;
  /** Passes frames to the session, and starts no request until `serve` is called. */
  authenticate(reader: FrameReader): void;
  /** Starts to serve requests on behalf of the principal. */
  serve(principal: Principal, dispatch: Dispatch): void;
  nextFrame(): Buffer | undefined;
  send(answer: Answer): void;
  /** Closes the connection immediately, and logs the error. */
  fail(error: unknown): void;
  /** Closes the connection after the pending responses are sent, and logs the reason. */
  refuse(reason: string): void;
  /** Closes the connection, because its session has ended. */
  expire(): void;
}

export interface SessionOptions {
  readonly sasl: ListenerSasl;
  readonly client: SessionClient;
  readonly dispatch: Dispatch;
  readonly apis: ServedApis | undefined;
  readonly clock: Clock;
}

/** Larger tokens get memory only as bytes arrive, since the client is not authenticated yet. */
const GROW_FROM_BYTES = 1024;
/** A client that reauthenticates earlier than this is refused, as in Apache Kafka. */
const MIN_REAUTH_INTERVAL_MS = 1000;

export class SaslSession {
  readonly #o: SessionOptions;
  #authenticator: Authenticator | undefined;
  #identity: Identity | undefined;
  /** True while a frame is being processed, or when the connection is about to close. */
  #isBusy = false;
  #renewedAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: SessionOptions) {
    this.#o = options;
    this.#begin(undefined);
  }

  get authentication(): AnswersTokens | undefined {
    return this.#authenticator?.authentication;
  }

  /** Processes the next frame. Returns whether there may be more frames. */
  takeNext(): boolean {
    if (this.#authenticator === undefined || this.#isBusy) return false;
    const frame = this.#nextFrame();
    if (frame === undefined) return false;
    this.#take(this.#authenticator, frame);
    return true;
  }

  #nextFrame(): Buffer | undefined {
    const { client } = this.#o;
    try {
      return client.nextFrame();
    } catch (error) {
      this.#endLater(() => client.fail(error));
      return undefined;
    }
  }

  /** Stops reading, and runs `end` after the delay for failed authentication. */
  #endLater(end: () => void): void {
    const { clock, sasl } = this.#o;
    this.#isBusy = true;
    if (sasl.failureDelayMs > 0) clock.after(sasl.failureDelayMs, end);
    else end();
  }

  #begin(before: Identity | undefined): Authenticator {
    const { sasl, client: connection, dispatch, apis } = this.#o;
    const authenticator = new Authenticator({ sasl, connection, dispatch, apis, before });
    this.#authenticator = authenticator;
    connection.authenticate(new FrameReader(sasl.maxReceiveBytes, undefined, GROW_FROM_BYTES));
    return authenticator;
  }

  #take(authenticator: Authenticator, frame: Buffer): void {
    const outcome = authenticator.take(frame);
    if (!(outcome instanceof Promise)) return this.#conclude(authenticator, outcome);
    this.#isBusy = true;
    outcome.then(
      (late) => {
        this.#isBusy = false;
        if (!this.#o.client.closed) this.#conclude(authenticator, late);
      },
      (error: unknown) => this.#o.client.fail(error),
    );
  }

  #conclude({ authentication: { identity } }: Authenticator, { answer, failure }: Outcome): void {
    const { client } = this.#o;
    if (failure !== undefined) {
      const refuse = (): void => {
        if (client.closed) return;
        client.send(answer);
        client.refuse(failure.reason);
      };
      if (failure.isDelayed) this.#endLater(refuse);
      else refuse();
      return;
    }
    if (identity !== undefined) {
      this.#identity = identity;
      this.#authenticator = undefined;
      client.serve(identity.principal, identity.endsAtMs === undefined ? this.#o.dispatch : this.#limited(identity.endsAtMs));
    }
    client.send(answer);
  }

  /** Returns the dispatch of a session with a limited lifetime. SaslHandshake renews the session. */
  #limited(endsAtMs: number): Dispatch {
    const { client, clock, dispatch } = this.#o;
    return (head, connection, isLate) => {
      const nowMs = clock.monotonic();
      if (head.served.name === 'saslHandshake' && nowMs - this.#renewedAtMs >= MIN_REAUTH_INTERVAL_MS) {
        this.#renewedAtMs = nowMs;
        this.#take(this.#begin(this.#identity), head.body.buffer);
        return undefined;
      }
      if (nowMs <= endsAtMs) return dispatch(head, connection, isLate);
      client.expire();
      return undefined;
    };
  }
}
