/**
 * Callbacks that observe the records written and read. The metrics set `onAppend` and `onFetch`
 * when they are first scraped. The observer of harm to clients (`harm-observer.ts`) sets
 * `onClientAppend`.
 */
import type { AppendResult } from '../log/log-contract.ts';
import type { FetchedData } from './fetch-sessions.ts';

export interface TrafficMetricsHooks {
  /** Called when a leader appends records from a client or from a coordinator on this broker. */
  onAppend?: ((topic: string, sizeInBytes: number, result: AppendResult) => void) | undefined;
  /** Called when a leader has appended a producer's batch. `records` is valid only in the call. */
  onClientAppend?: (
    partition: { readonly topic: string },
    records: Buffer,
    result: AppendResult & { ok: true },
    clientId: string,
  ) => void;
  /**
   * Called when a fetch arrives. `results` may resolve later, or never if the client disconnects.
   */
  onFetch?:
    | ((
        replicaId: number,
        results: readonly FetchedData[] | Promise<readonly FetchedData[]>,
      ) => void)
    | undefined;
}
