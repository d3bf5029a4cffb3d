/**
 * Wraps the broker's request handling: remembers the activity and errors of clients, and runs the
 * layers (middleware, such as faults) that tests add and remove while the broker runs.
 */
import type { ConnectionInfo, HandlerTable } from '../api/context.ts';
import type { Dispatch } from '../api/dispatching.ts';
import type { ConnectionCloseReason, Interceptor, Peer } from '../server/interceptor.ts';
import type { ParsedRequestHeader } from '../wire/header.ts';
import type { Clock } from '../world/clock.ts';
import { ClientErrors } from './client-errors.ts';
import { trackRequestApi, getConnectionActivity, withActivityTracking } from './client-notes.ts';
import type { Struct } from './decoding.ts';

/**
 * Middleware around the dispatch of requests. `hasInnerLayers` tells an outermost layer whether
 * other layers, such as faults, may hold, change or answer requests.
 */
export type InterceptionLayer = (next: Dispatch, hasInnerLayers: boolean) => Dispatch;

/** The `isOutermost` argument of `intercept` for a layer that sees the same responses as clients. */
export const AS_OUTERMOST_LAYER = true;

const MAX_DISCONNECTED_MEMBERS = 1000;

export class Interception implements Interceptor {
  readonly clientErrors: ClientErrors;
  readonly #layers = new Set<{
    readonly layer: InterceptionLayer;
    readonly isOutermost: boolean;
  }>();
  /** Chains the layers again after one was added or removed. `wrapDispatch` sets it. */
  #rebuildDispatchChain = (): void => undefined;
  /** The members whose clients have closed their connection, the latest last. */
  readonly #disconnectedMemberIds = new Set<string>();

  constructor(clock: Clock) {
    this.clientErrors = new ClientErrors(clock);
  }

  /**
   * Adds a layer, and returns a function that removes it. The layer that was added last sees a
   * request first, but `isOutermost` layers stay in front of all others.
   */
  add(layer: InterceptionLayer, isOutermost = false): () => void {
    const entry = { layer, isOutermost };
    this.#layers.add(entry);
    this.#rebuildDispatchChain();

    return () => {
      this.#layers.delete(entry);
      this.#rebuildDispatchChain();
    };
  }

  wrapDispatch(dispatch: Dispatch): Dispatch {
    let outermostDispatch = dispatch;
    this.#rebuildDispatchChain = () => {
      const hasInnerLayers = [...this.#layers].some(({ isOutermost }) => !isOutermost);
      outermostDispatch = [...this.#layers]
        .sort((a, b) => Number(a.isOutermost) - Number(b.isOutermost))
        .reduce((next, { layer }) => layer(next, hasInnerLayers), dispatch);
    };

    return (header, connection, isDuringShutdown) => {
      // Any request other than those for bootstrapping counts as a use of the advertised address.
      trackRequestApi(connection, header.servedApi.name);
      return outermostDispatch(header, connection, isDuringShutdown);
    };
  }

  wrapHandlers(handlers: HandlerTable): HandlerTable {
    return withActivityTracking(handlers);
  }

  onErrorResponse(
    header: ParsedRequestHeader,
    connection: ConnectionInfo,
    response: object,
    isResponseSuppressed: boolean,
  ): void {
    this.clientErrors.recordResponse(header, connection, response as Struct, isResponseSuppressed);
  }

  onConnectionRejected(
    peer: Peer,
    clientId: string,
    closeReason: ConnectionCloseReason,
    reason: string,
    mistake?: string,
  ): void {
    this.clientErrors.recordRefusedConnection(peer, clientId, closeReason, reason, mistake);
  }

  onConnectionClosed(
    connection: ConnectionInfo,
    clientId: string,
    isClosedByClient: boolean,
  ): void {
    this.clientErrors.recordClosedConnection(connection, clientId);
    if (!isClosedByClient) return;

    const { memberIds = [], isCloseCausedByHold } = getConnectionActivity(connection);
    for (const memberId of memberIds) {
      // Deleting first moves the id to the end of the set, so that it is evicted last.
      this.#disconnectedMemberIds.delete(memberId);
      if (isCloseCausedByHold === true) continue;

      this.#disconnectedMemberIds.add(memberId);

      const [oldestMemberId = ''] = this.#disconnectedMemberIds;
      if (this.#disconnectedMemberIds.size > MAX_DISCONNECTED_MEMBERS) {
        this.#disconnectedMemberIds.delete(oldestMemberId);
      }
    }
  }

  /**
   * Returns the group members whose clients have closed their connection and have sent no heartbeat
   * on another one since. A connection that was closed while a gate held its request does not count.
   */
  getDisconnectedMemberIds(openConnections: Iterable<ConnectionInfo>): ReadonlySet<string> {
    const disconnectedMemberIds = new Set(this.#disconnectedMemberIds);
    for (const connection of openConnections) {
      for (const memberId of getConnectionActivity(connection).memberIds ?? []) {
        disconnectedMemberIds.delete(memberId);
      }
    }
    return disconnectedMemberIds;
  }
}
