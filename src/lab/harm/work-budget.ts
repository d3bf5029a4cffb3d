/**
 * A token bucket that limits the cost of observing. It suffices for all requests of a usual test,
 * but not for those of a load test.
 */
export class WorkBudget {
  readonly #capacity: number;
  readonly #refillPerMs: number;
  #balance: number;
  #refilledAtMs = 0;

  constructor(capacity: number, refillPerSecond: number) {
    this.#capacity = capacity;
    this.#refillPerMs = refillPerSecond / 1000;
    this.#balance = capacity;
  }

  isAvailable(monotonicMs: number): boolean {
    const refill = (monotonicMs - this.#refilledAtMs) * this.#refillPerMs;
    this.#balance = Math.min(this.#capacity, this.#balance + refill);
    this.#refilledAtMs = monotonicMs;
    return this.#balance > 0;
  }

  spend(cost: number): void {
    this.#balance -= cost;
  }
}
