/**
 * Limits the memory that the queued requests of all connections use (`queued.max.request.bytes`;
 * unlimited if not set).
 *
 * While any memory is free, the next request is admitted as a whole, so that every request that has
 * begun to arrive can complete. A single request may therefore exceed the limit.
 */
export class RequestMemory {
  #freeBytes: number;
  readonly #retryCallbacks = new Set<() => void>();

  constructor(limitBytes: number) {
    this.#freeBytes = limitBytes > 0 ? limitBytes : Number.POSITIVE_INFINITY;
  }

  /**
   * Returns false if no memory is free. In that case, `retry` runs once when memory may be free
   * again.
   */
  tryAcquire(bytes: number, retry: () => void): boolean {
    if (this.#freeBytes <= 0) {
      this.#retryCallbacks.add(retry);
      return false;
    }

    this.#freeBytes -= bytes;
    return true;
  }

  release(bytes: number): void {
    this.#freeBytes += bytes;
    if (this.#freeBytes <= 0 || this.#retryCallbacks.size === 0) return;

    // The set is cleared first, since a retry that still finds no memory registers itself again.
    const retries = [...this.#retryCallbacks];
    this.#retryCallbacks.clear();
    for (const retry of retries) retry();
  }

  cancelRetry(retry: () => void): void {
    this.#retryCallbacks.delete(retry);
  }
}
