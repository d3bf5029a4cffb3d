/** Types that the code between connections and handlers uses to dispatch requests. */
import type { ParsedRequestHeader } from '../wire/header.ts';
import type { Requester } from '../wire/requester.ts';
import type { Chunk } from '../world/files.ts';
import type { ConnectionInfo } from './context.ts';

/** Chunks of one response frame; undefined if the request expects no response. */
export type ResponseChunks = readonly Chunk[] | undefined;

/** `isDuringShutdown`: the request arrived during shutdown. */
export type Dispatch = (
  header: ParsedRequestHeader,
  connection: MutableConnection,
  isDuringShutdown?: boolean,
) => ResponseChunks | Promise<ResponseChunks>;

/** Wraps `next`. A layer sees each request before `next` does, and each response after it. */
export type DispatchMiddleware = (next: Dispatch) => Dispatch;

export interface MutableConnection extends ConnectionInfo {
  readonly requester: Requester;
  /** Whether further requests have arrived, and wait for their start. */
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
