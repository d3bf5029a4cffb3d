/**
 * Metrics of this process. Values are undefined if the operating system does not provide them. Most
 * of them need Linux.
 */

export interface ProcessMetrics {
  readonly cpuSeconds: number;
  readonly startTimeSeconds: number;
  readonly residentBytes: number;
  readonly virtualBytes: number | undefined;
  readonly openFiles: number | undefined;
  readonly maxFiles: number | undefined;
  readonly threads: number | undefined;
  /** Disk I/O, excluding reads from the page cache. */
  readonly diskReadBytes: number | undefined;
  readonly diskWrittenBytes: number | undefined;
  /** Memory of the JavaScript engine: the heap, and the buffers and code outside the heap. */
  readonly heapBytes: number;
  readonly outsideHeapBytes: number;
  /** Garbage collection pauses by kind, since the collector was created. */
  readonly garbageCollections: readonly {
    readonly kind: string;
    readonly count: number;
    readonly seconds: number;
  }[];
  /**
   * The fraction of time in which the event loop was idle, since the last call or since startup.
   */
  readonly idleRatio: number;
}

export interface ProcessMetricsCollector {
  collect(): Promise<ProcessMetrics>;
}
