/**
 * Limits the memory that the queued requests of all connections use (`queued.max.request.bytes`; unlimited if not set).
 *
 * While any memory is free, the next request is admitted as a whole, so that every request that has begun to arrive can complete.
 * A single request may therefore exceed the limit.
 */
export class RequestMemory {
  private free: number;
  private readonly waiting = new Set<() => void>();

  constructor(limitBytes: number) {
    this.free = limitBytes > 0 ? limitBytes : Number.POSITIVE_INFINITY;
  }

  /** Returns false if no memory is free. In that case, `retry` runs once when memory may be free again. */
  take(bytes: number, retry: () => void): boolean {
    if (this.free <= 0) {
      this.waiting.add(retry);
      return false;
    }
    this.free -= bytes;
    return true;
  }

  give(bytes: number): void {
    this.free += bytes;
    if (this.free <= 0 || this.waiting.size === 0) return;
    const retries = [...this.waiting];
    this.waiting.clear();
    for (const retry of retries) retry();
  }

  forget(retry: () => void): void {
    this.waiting.delete(retry);
  }
}
