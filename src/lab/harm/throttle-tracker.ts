/**
 * Finds clients that a quota slows down, and whether they wait for `throttle_time_ms` (KIP-219).
 * The broker reads nothing from a throttled connection, so an early request stays in its queue.
 *
 * A client with several requests under way may send one before it has read the throttle time. Such
 * a client is blamed only for bytes that arrive long after the response.
 */
import type { ClientConnection } from '../broker-access.ts';
import { createHarm, formatClient, type Harm } from './harm.ts';
import type { ObservedRequest, TrackerContext } from './observed-request.ts';

interface ThrottledConnection {
  /** Whether a request was already waiting when a response with a throttle time left. */
  hasOverlappingRequests: boolean;
  /** Whether the client has sent nothing during one of its throttle times. */
  hasWaited: boolean;
  hasSentLate: boolean;
  hasSentEarly: boolean;
}

/** A client is assumed to have read a response after this time. */
const MAX_READ_DELAY_MS = 500;
/** The connection is examined after this part of the throttle time, while it is certainly muted. */
const CHECKED_FRACTION = 0.75;

export class ThrottleTracker {
  readonly #context: TrackerContext;
  readonly #stateByConnection = new WeakMap<object, ThrottledConnection>();
  /** The latest throttle time of each client id. */
  readonly #latestByClient = new Map<
    string,
    { readonly harm: Harm; readonly state: ThrottledConnection }
  >();
  /** The checks of the connections that are still throttled. */
  readonly #pendingChecks = new Set<() => void>();

  constructor(context: TrackerContext) {
    this.#context = context;
  }

  get observationCount(): number {
    return this.#latestByClient.size;
  }

  recordResponse({ connection, clientId, responseChunks }: ObservedRequest): void {
    const { remainingThrottleMs = 0 } = connection as Partial<ClientConnection>;
    if (remainingThrottleMs <= 0) return;

    const state = this.#stateByConnection.getOrInsertComputed(connection, () => ({
      hasOverlappingRequests: false,
      hasWaited: false,
      hasSentLate: false,
      hasSentEarly: false,
    }));
    const harm = createHarm(
      { clientId, timeMs: this.#context.services.clock.now() },
      {
        kind: 'refusal',
        isCertain: true,
        count: (this.#latestByClient.get(clientId)?.harm.count ?? 0) + 1,
        cause: 'A quota slows a client down',
        evidence: `${formatClient(clientId)} was throttled for ${Math.ceil(remainingThrottleMs)} ms`,
        remedy:
          'Raise the quota with kafka-configs --alter --add-config, for its user or client id',
      },
    );
    this.#latestByClient.set(clientId, { harm, state });

    // With acks=0, no response tells the client its throttle time.
    if (responseChunks !== undefined) this.#watch(connection as ClientConnection, state);
  }

  #watch(connection: ClientConnection, state: ThrottledConnection): void {
    const { clock } = this.#context.services;
    const respondedAtMs = clock.monotonic();
    state.hasOverlappingRequests ||= connection.hasQueuedRequests;

    const check = (): void => {
      if (!connection.hasQueuedRequests || connection.remainingThrottleMs === 0) return;
      state.hasSentEarly = true;
      state.hasSentLate ||= connection.lastActiveMs - respondedAtMs > MAX_READ_DELAY_MS;
    };
    const finish = (): void => {
      check();
      timer.cancel();
      removeCloseListener();
      this.#pendingChecks.delete(check);
    };

    const timer = clock.after(connection.remainingThrottleMs * CHECKED_FRACTION, () => {
      state.hasWaited ||= connection.remainingThrottleMs > 0 && !connection.hasQueuedRequests;
      finish();
    });
    const removeCloseListener = connection.onClosed(finish);
    this.#pendingChecks.add(check);
  }

  collect(): readonly Harm[] {
    for (const check of this.#pendingChecks) check();

    return Array.from(this.#latestByClient.values(), ({ harm, state }) =>
      ignoresThrottleTime(state)
        ? {
            ...harm,
            cause: 'A client does not wait for the throttle_time_ms of its quota',
            evidence: `${harm.evidence}. It sent its next request before a throttle time had passed`,
            remedy:
              'After a response, wait for its throttle_time_ms. Until then the broker reads nothing from the connection, so a request may time out',
          }
        : harm,
    );
  }
}

const ignoresThrottleTime = (state: ThrottledConnection): boolean =>
  state.hasSentLate || (state.hasSentEarly && !state.hasOverlappingRequests && !state.hasWaited);
