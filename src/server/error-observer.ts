/** What the server reports about its clients. `lab/client-errors.ts` keeps these facts for `explain`. */
import type { ConnectionInfo } from '../api/context.ts';
import type { RequestHead } from '../wire/header.ts';
import type { Requester } from '../wire/requester.ts';

/** Why the broker closed a connection. `request`: the request was unreadable or unsupported. */
export type Closing = 'login' | 'tls' | 'protocol' | 'size' | 'request' | 'limit';

/** What is known of a client. A connection that fails early has only an address. */
export interface Peer extends Partial<ConnectionInfo> {
  readonly remoteHost: string;
  readonly listenerName: string;
  readonly requester?: Requester;
}

export interface ErrorObserver {
  answered(head: RequestHead, peer: Peer, response: object, isUnanswered: boolean): void;
  refused(peer: Peer, clientId: string, refusal: Closing, reason: string): void;
  closed(peer: ConnectionInfo, clientId: string, hasArrived: boolean): void;
}
