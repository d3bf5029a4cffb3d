/**
 * Authenticates a connection through SASL, delays failures, and ends sessions that are not renewed
 * in time (KIP-368).
 */
import type { Authentication as SaslAuthentication } from '../api/context.ts';
import type { ListenerSasl } from '../security/sasl.ts';
import type { SaslIdentity } from '../security/sasl/authentication.ts';
import { FrameReader } from '../wire/frame.ts';
import type { ServedApis } from '../wire/header.ts';
import type { Principal } from '../wire/requester.ts';
import type { Clock } from '../world/clock.ts';
import { Authenticator, type AuthenticationStepResult } from './authenticator.ts';
import type { ResponseChunks, Dispatch, MutableConnection } from './dispatch.ts';

/** The part of a connection that its SASL session uses. */
export interface SaslSessionConnection extends MutableConnection {
  /** The client id in the most recent request. */
  clientId: string;
  /** Passes frames to the session, and starts no request until `serve` is called. */
  beginAuthentication(reader: FrameReader): void;
  /** Starts to serve requests on behalf of the principal. */
  serve(principal: Principal, dispatch: Dispatch): void;
  readNextFrame(): Buffer | undefined;
  send(response: ResponseChunks): void;
  /** Closes the connection, and logs the error. `frame` is the one that has caused it. */
  fail(error: unknown, request?: undefined, frame?: Buffer): void;
  /** Closes the connection after the pending responses are sent, and logs the reason. */
  refuse(reason: string): void;
  /** Closes the connection, because its session has ended. */
  closeExpiredSession(): void;
}

export interface SaslSessionOptions {
  readonly sasl: ListenerSasl;
  readonly client: SaslSessionConnection;
  readonly dispatch: Dispatch;
  readonly apis: ServedApis | undefined;
  readonly clock: Clock;
}

/**
 * The most memory that a SASL token gets in advance. A larger one gets more only as its bytes
 * arrive, since the client is not authenticated yet.
 */
const MAX_PREALLOCATED_TOKEN_BYTES = 1024;
/**
 * The shortest time between two reauthentications of a connection. An earlier one is refused, as in
 * Apache Kafka.
 */
const MIN_REAUTH_INTERVAL_MS = 1000;

export class SaslSession {
  readonly #options: SaslSessionOptions;
  #authenticator: Authenticator | undefined;
  #identity: SaslIdentity | undefined;
  /** True while a frame is being processed, or when the connection is about to close. */
  #isBusy = false;
  #renewedAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: SaslSessionOptions) {
    this.#options = options;
    this.#beginAuthentication(undefined);
  }

  get authentication(): SaslAuthentication | undefined {
    return this.#authenticator?.authentication;
  }

  /** Processes the next frame. Returns whether there may be more frames. */
  processNextFrame(): boolean {
    if (this.#authenticator === undefined || this.#isBusy) return false;

    const frame = this.#readNextFrame();
    if (frame === undefined) return false;

    try {
      this.#processFrame(this.#authenticator, frame);
    } catch (error) {
      this.#options.client.fail(error, undefined, frame);
    }
    return true;
  }

  #readNextFrame(): Buffer | undefined {
    const { client } = this.#options;
    try {
      return client.readNextFrame();
    } catch (error) {
      this.#closeAfterFailureDelay(() => client.fail(error));
      return undefined;
    }
  }

  /** Stops reading, and runs `close` after the delay for failed authentication. */
  #closeAfterFailureDelay(close: () => void): void {
    const { clock, sasl } = this.#options;
    this.#isBusy = true;
    if (sasl.failureDelayMs > 0) clock.after(sasl.failureDelayMs, close);
    else close();
  }

  #beginAuthentication(previousIdentity: SaslIdentity | undefined): Authenticator {
    const { sasl, client: connection, dispatch, apis } = this.#options;
    const authenticator = new Authenticator({ sasl, connection, dispatch, apis, previousIdentity });
    this.#authenticator = authenticator;

    connection.beginAuthentication(
      new FrameReader(sasl.maxReceiveBytes, undefined, MAX_PREALLOCATED_TOKEN_BYTES),
    );
    return authenticator;
  }

  #processFrame(authenticator: Authenticator, frame: Buffer): void {
    const outcome = authenticator.handleFrame(frame);
    if (!(outcome instanceof Promise)) return this.#applyOutcome(authenticator, outcome);

    this.#isBusy = true;
    outcome.then(
      (delayedOutcome) => {
        this.#isBusy = false;
        if (!this.#options.client.closed) this.#applyOutcome(authenticator, delayedOutcome);
      },
      (error: unknown) => this.#options.client.fail(error),
    );
  }

  #applyOutcome(
    { authentication: { identity } }: Authenticator,
    { response, failure }: AuthenticationStepResult,
  ): void {
    const { client } = this.#options;
    if (failure !== undefined) {
      const rejectClient = (): void => {
        if (client.closed) return;
        client.send(response);
        client.refuse(failure.reason);
      };

      if (failure.isDelayed) this.#closeAfterFailureDelay(rejectClient);
      else rejectClient();
      return;
    }

    if (identity !== undefined) {
      this.#identity = identity;
      this.#authenticator = undefined;

      const { principal, endsAtMs } = identity;
      const dispatch =
        endsAtMs === undefined ? this.#options.dispatch : this.#createExpiringDispatch(endsAtMs);
      client.serve(principal, dispatch);
    }

    client.send(response);
  }

  /**
   * Returns the dispatch of a session with a limited lifetime. SaslHandshake renews the session.
   */
  #createExpiringDispatch(endsAtMs: number): Dispatch {
    const { client, clock, dispatch } = this.#options;

    return (header, connection, isDuringShutdown) => {
      const nowMs = clock.monotonic();
      const isReauthentication =
        header.servedApi.name === 'saslHandshake' &&
        nowMs - this.#renewedAtMs >= MIN_REAUTH_INTERVAL_MS;
      if (isReauthentication) {
        this.#renewedAtMs = nowMs;
        const authenticator = this.#beginAuthentication(this.#identity);
        this.#processFrame(authenticator, header.body.buffer);
        // The session sends the response itself.
        return undefined;
      }

      if (nowMs <= endsAtMs) return dispatch(header, connection, isDuringShutdown);
      client.closeExpiredSession();
      return undefined;
    };
  }
}
