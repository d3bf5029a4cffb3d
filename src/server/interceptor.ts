/**
 * The hooks through which a test sees or changes requests, outside the handlers.
 * `lab/interception.ts` implements them.
 */
import type { ConnectionInfo, HandlerTable } from '../api/context.ts';
import type { Dispatch } from '../api/dispatching.ts';
import type { ParsedRequestHeader } from '../wire/header.ts';
import type { Requester } from '../wire/requester.ts';

/**
 * Why the broker closed a connection. `noLogin`: the client sent a request instead of logging in.
 * `request`: the request was unsupported, or has failed. `unreadable`: it has a malformed field.
 * `newerRequest`: only a later release of Kafka has the request or its version. `unfinished`: its
 * size was too large, so the broker waited for more until the connection closed.
 */
export type ConnectionCloseReason =
  | 'login'
  | 'noLogin'
  | 'tls'
  | 'protocol'
  | 'size'
  | 'request'
  | 'newerRequest'
  | 'unreadable'
  | 'unfinished'
  | 'limit';

/** What is known of a client. A connection that fails early has only an address. */
export interface Peer extends Partial<ConnectionInfo> {
  readonly remoteHost: string;
  readonly listenerName: string;
  readonly requester?: Requester;
}

export interface Interceptor {
  /**
   * Wraps the dispatch. The wrapper sees each request before its body is decoded, and each response
   * after it is encoded. It may hold back, change or answer a request.
   */
  wrapDispatch(dispatch: Dispatch): Dispatch;
  /**
   * Wraps the handlers. The wrappers see decoded requests, without the parts that the authorizer
   * has denied.
   */
  wrapHandlers(handlers: HandlerTable): HandlerTable;
  /**
   * Called for each response that has an error code. The reader in `header` is at the start of the
   * request's body. `isResponseUnsent` is true for a Produce request with acks=0.
   */
  onErrorResponse(
    header: ParsedRequestHeader,
    connection: ConnectionInfo,
    response: object,
    isResponseUnsent: boolean,
  ): void;
  /** `mistake` is the part of `reason` that tells this mistake from the client's other ones. */
  onConnectionRejected(
    peer: Peer,
    clientId: string,
    closeReason: ConnectionCloseReason,
    reason: string,
    mistake?: string,
  ): void;
  /**
   * Called when a connection has closed. `isClosedByClient` is false if the broker has closed it.
   */
  onConnectionClosed(connection: ConnectionInfo, clientId: string, isClosedByClient: boolean): void;
}
