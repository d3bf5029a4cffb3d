/**
 * Internal thresholds at which the broker switches to another code path, often an asynchronous one.
 * They are no settings: only the simulation changes them, so that its small logs take the paths of
 * large ones. Read a size where it is used, and keep no copy in a constant.
 */
const KIB = 1024;
const MIB = 1024 * KIB;

const DEFAULT_SIZES = {
  /** The memory in which all logs of a broker keep their newest batches. */
  tailCacheBytes: 16 * MIB,
  /** Record sets of this size or more are not put into the cache of the newest batches. */
  tailCacheBypassBytes: 64 * KIB,
  /**
   * At most this many bytes at the end of a log are read synchronously. Older bytes may no longer
   * be in the page cache.
   */
  maxRecentBytes: 16 * MIB,
  /**
   * The largest synchronous read. A larger one would block, so its batches are sent from the file,
   * or read in another thread.
   */
  maxSyncReadBytes: MIB,
  /** Largest read, even if the reader requests more. Only a larger first batch exceeds it. */
  maxReadBytes: 8 * MIB,
  /**
   * The smallest read that may be sent directly from the file. For smaller reads, copying the
   * records takes no longer than checking whether that is possible.
   */
  minFileRangeBytes: 64 * KIB,
  /** A scan of a segment reads this much at once, which bounds its memory. */
  scanChunkBytes: MIB,
  /**
   * Up to this size, scans and reads from the page cache are synchronous, which is faster than using
   * another thread.
   */
  maxSyncScanBytes: 64 * KIB,
  /** A read-ahead loads this much at once, so that the readers of a disk take turns. */
  readAheadChunkBytes: 2 * MIB,
  /** A log directory closes its unused files beyond this number, because the system limits them. */
  maxOpenFiles: 1000,
  /** If work on one batch is estimated to take longer than this, a worker thread does it. */
  maxBlockingNs: 4 * 1024 * 1024,
  /** If a request creates more partition folders than this, its response does not wait for them. */
  maxEagerlyCreatedFolders: 50,
  /**
   * If a deletion renames more directories than this, its reply does not wait for the renames. In
   * Apache Kafka, no reply does.
   */
  maxRenamesBeforeReply: 50,
  /**
   * A new topic's partitions are created in steps of this size. Other requests may be served
   * between the steps.
   */
  newPartitionsPerStep: 100,
  /** A move between log directories copies this much in one step, which blocks the event loop. */
  moveStepBytes: 256 * KIB,
  /** A broker asks the controller for this many producer ids at once, as in Apache Kafka. */
  producerIdsPerBlock: 1000,
  /**
   * A coordinator replays its log in steps of this many records. Other requests may be served
   * between the steps.
   */
  replayedRecordsPerStep: 200,
  /**
   * Longer lists of subscribed topics are prepared before the heartbeat is processed, this many
   * topics at a time.
   */
  subscribedTopicsPerStep: 2000,
  /**
   * The largest group assignment, counted in members, subscriptions and partitions, that is
   * computed on the event loop. A larger one would block it for 10 ms or more, so a worker thread
   * computes it.
   */
  maxInlineAssignmentSize: 5000,
  /** A node that is behind reads this much committed metadata at once, which bounds its memory. */
  metadataReadBytes: MIB,
  /** The number of records in a batch of a metadata snapshot. Apache Kafka uses the same number. */
  snapshotRecordsPerBatch: 1024,
};

export type InternalSizes = Readonly<typeof DEFAULT_SIZES>;

export const internalSizes: InternalSizes = { ...DEFAULT_SIZES };

/** For tests: replaces the sizes for all nodes of this thread. Omitted sizes get their defaults. */
export function setInternalSizes(sizes: Partial<InternalSizes>): void {
  Object.assign(internalSizes, DEFAULT_SIZES, sizes);
}
