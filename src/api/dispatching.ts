/** Types that the code between connections and handlers uses to dispatch requests. */
import type { ParsedRequestHeader } from '../wire/header.ts';
import type { Requester } from '../wire/requester.ts';
import type { Chunk } from '../world/files.ts';
import type { ConnectionInfo } from './context.ts';

/** Chunks of one response frame; undefined if the request expects no response. */
export type ResponseChunks = readonly Chunk[] | undefined;

/**
 * Processes one request, and returns its encoded response. `isDuringShutdown` is true if the
 * request arrived while the broker was shutting down.
 */
export type Dispatch = (
  header: ParsedRequestHeader,
  connection: MutableConnection,
  isDuringShutdown?: boolean,
) => ResponseChunks | Promise<ResponseChunks>;

/**
 * Wraps `next` in another dispatch function, which sees each request before `next` does, and each
 * response after it.
 */
export type DispatchMiddleware = (next: Dispatch) => Dispatch;

export interface MutableConnection extends ConnectionInfo {
  readonly requester: Requester;
  /** Whether the connection has received further requests that it has not started yet. */
  readonly hasQueuedRequests?: boolean;
  /** Starts no further request for `durationMs` milliseconds. Pending responses are still sent. */
  mute(durationMs: number): void;
  /**
   * Makes the broker close the connection as soon as the client has closed its side. Used while an
   * injected fault holds back a request. The returned function cancels this.
   */
  closeWhenClientLeaves?(): () => void;
  destroy(): void;
}
