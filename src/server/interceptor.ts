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
 * `request`: the request was unreadable or unsupported.
 */
export type ConnectionCloseReason =
  | 'login'
  | 'noLogin'
  | 'tls'
  | 'protocol'
  | 'size'
  | 'request'
  | 'limit';

/** What is known of a client. A connection that fails early has only an address. */
export interface Peer extends Partial<ConnectionInfo> {
  readonly remoteHost: string;
  readonly listenerName: string;
  readonly requester?: Requester;
}

export interface Interceptor {
  /** Sees each request first and each response last, and may hold, change or answer it. */
  wrapDispatch(dispatch: Dispatch): Dispatch;
  /** Sees the decoded requests, as far as the authorizer allows them. */
  wrapHandlers(handlers: HandlerTable): HandlerTable;
  /** Only for responses with an error. The reader in `header` is at the start of the body. */
  onErrorResponse(
    header: ParsedRequestHeader,
    connection: ConnectionInfo,
    response: object,
    isResponseUnsent: boolean,
  ): void;
  onConnectionRejected(
    peer: Peer,
    clientId: string,
    closeReason: ConnectionCloseReason,
    reason: string,
  ): void;
  /** `isClosedByClient`: the client has closed the connection, and not the broker. */
  onConnectionClosed(connection: ConnectionInfo, clientId: string, isClosedByClient: boolean): void;
}
