/** Takes notes about clients, and runs the layers that tests add and remove while the broker runs. */
import type { ConnectionInfo, HandlerTable } from '../api/context.ts';
import type { Dispatch, DispatchMiddleware } from '../api/dispatching.ts';
import type { ConnectionCloseReason, Interceptor, Peer } from '../server/interceptor.ts';
import type { ParsedRequestHeader } from '../wire/header.ts';
import type { Clock } from '../world/clock.ts';
import { ClientErrors } from './client-errors.ts';
import { noteArrival, notesOf, takingNotes } from './client-notes.ts';
import type { Struct } from './decoding.ts';

const MOST_LEFT_MEMBERS = 1000;

export class Interception implements Interceptor {
  readonly clientErrors: ClientErrors;
  readonly #layers = new Set<{ readonly layer: DispatchMiddleware; readonly isOutermost: boolean }>();
  /** Applies a change of the layers. */
  #wrap = (): void => undefined;
  /** The members whose clients have closed their connection, the latest last. */
  readonly #leftMembers = new Set<string>();

  constructor(clock: Clock) {
    this.clientErrors = new ClientErrors(clock);
  }

  /** The latest layer sees a request first, but `isOutermost` layers stay in front. The returned function removes it. */
  add(layer: DispatchMiddleware, isOutermost = false): () => void {
    const entry = { layer, isOutermost };
    this.#layers.add(entry);
    this.#wrap();
    return () => {
      this.#layers.delete(entry);
      this.#wrap();
    };
  }

  wrapDispatch(dispatch: Dispatch): Dispatch {
    let outermost = dispatch;
    this.#wrap = () => {
      outermost = [...this.#layers]
        .sort((a, b) => Number(a.isOutermost) - Number(b.isOutermost))
        .reduce((next, { layer }) => layer(next), dispatch);
    };
    return (head, connection, isLate) => {
      noteArrival(connection, head.servedApi.name);
      return outermost(head, connection, isLate);
    };
  }

  wrapHandlers(handlers: HandlerTable): HandlerTable {
    return takingNotes(handlers);
  }

  onErrorResponse(head: ParsedRequestHeader, connection: ConnectionInfo, response: object, isUnanswered: boolean): void {
    this.clientErrors.answered(head, connection, response as Struct, isUnanswered);
  }

  onConnectionRejected(peer: Peer, clientId: string, refusal: ConnectionCloseReason, reason: string): void {
    this.clientErrors.refused(peer, clientId, refusal, reason);
  }

  onConnectionClosed(connection: ConnectionInfo, clientId: string, hasLeft: boolean): void {
    this.clientErrors.closed(connection, clientId);
    if (!hasLeft) return;
    for (const memberId of notesOf(connection).memberIds ?? []) {
      this.#leftMembers.delete(memberId);
      this.#leftMembers.add(memberId);
      const [oldest = ''] = this.#leftMembers;
      if (this.#leftMembers.size > MOST_LEFT_MEMBERS) this.#leftMembers.delete(oldest);
    }
  }

  /** Returns the group members whose clients have closed their connection and have sent no heartbeat on another one since. */
  goneMembers(open: Iterable<ConnectionInfo>): ReadonlySet<string> {
    const gone = new Set(this.#leftMembers);
    for (const connection of open) for (const memberId of notesOf(connection).memberIds ?? []) gone.delete(memberId);
    return gone;
  }
}
