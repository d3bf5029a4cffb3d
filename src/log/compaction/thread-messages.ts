/** Messages between the cleaner and its threads. They contain only values that can be cloned. */
import type { AbortedTransaction } from '../indexes/transaction-index.ts';

export interface OffsetMapJob {
  readonly directory: string;
  readonly segments: readonly {
    readonly baseOffset: number;
    readonly size: number;
    /**
     * The byte position in the segment at which reading starts: that of a batch at or below the
     * first dirty offset.
     */
    readonly position: number;
    /** Base offset of the next segment, or the first uncleanable offset for the last segment. */
    readonly endOffset: number;
  }[];
  readonly firstDirtyOffset: number;
  readonly endOffset: number;
  readonly abortedTransactions: readonly AbortedTransaction[];
  /**
   * Maximum number of keys in the map; if there are more, only the beginning of the dirty part is
   * cleaned.
   */
  readonly maxKeys: number;
  /** Ratio of keys to slots in the map. */
  readonly loadFactor: number;
  readonly readBufferBytes: number;
  readonly maxRecordBytes: number;
}

export interface OffsetMapResult {
  readonly latestOffset: number;
  readonly bytesRead: number;
}

export interface CompactionJob {
  readonly directory: string;
  readonly segments: readonly {
    readonly baseOffset: number;
    readonly size: number;
    /** Base offset of the next segment. */
    readonly endOffset: number;
    /** Aborted transactions with batches in the segment. */
    readonly abortedTransactions: readonly AbortedTransaction[];
    /**
     * Whether tombstones in message sets of magic 0 and 1, which have no delete horizon, are kept.
     */
    readonly retainsLegacyTombstones: boolean;
  }[];
  /** Modification time for the file of the compacted segment. */
  readonly modifiedMs: number;
  readonly nowMs: number;
  readonly deleteRetentionMs: number;
  readonly indexIntervalBytes: number;
  /** The batch that ends at the high watermark is kept, even if it becomes empty. */
  readonly highWatermark: number;
  /**
   * For each producer in the log: the offset of its last data batch (-1 if only markers are known),
   * and its epoch.
   */
  readonly producers: readonly (readonly [
    producerId: number,
    lastDataOffset: number,
    producerEpoch: number,
  ])[];
  readonly readBufferBytes: number;
  readonly maxRecordBytes: number;
}

export interface CompactionJobResult {
  readonly baseOffset: number;
  readonly size: number;
  readonly bytesRead: number;
  readonly recordsRead: number;
  readonly recordsKept: number;
  /**
   * The number of records that were removed because they have no key. A compacted log should have
   * none.
   */
  readonly keyless: number;
}

export type CompactionRequest =
  | { readonly kind: 'buildOffsetMap'; readonly job: OffsetMapJob }
  | { readonly kind: 'clean'; readonly job: CompactionJob }
  | { readonly kind: 'acknowledgeProgress' }
  | { readonly kind: 'abort' };

export type CompactionReport =
  | { readonly kind: 'offsetMapBuilt'; readonly result: OffsetMapResult }
  | { readonly kind: 'cleaned'; readonly result: CompactionJobResult }
  /** Bytes read or written since the last report. */
  | { readonly kind: 'progress'; readonly bytes: number }
  | { readonly kind: 'aborted' }
  | {
      readonly kind: 'failed';
      readonly message: string;
      readonly storage?: { readonly path: string; readonly code: string };
    };

/** The compaction thread pauses while this many of its progress reports are unacknowledged. */
export const MAX_UNACKNOWLEDGED_REPORTS = 4;
