/**
 * Keeps the Produce requests of one connection in order: while one request is delayed, later requests wait.
 *
 * Invariant: the waiting requests continue in the same turn of the event loop as the delayed one, so that no newer request
 * overtakes them.
 */
export class ProduceQueue {
  #isHeld = false;
  readonly #waiting: (() => void)[] = [];

  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** Calls `go` immediately, or after an earlier request if that one is delayed. */
  enter<T>(go: () => T | Promise<T>): T | Promise<T> {
    if (!this.#isHeld) return go();
    return new Promise((resolve, reject) => this.#waiting.push(() => settle(go, resolve, reject)));
  }

  /** Delays this request and all later ones. `start` gets a function that ends the delay. */
  hold<T>(start: (release: () => void) => void, go: () => T | Promise<T>): Promise<T> {
    this.#isHeld = true;
    return new Promise((resolve, reject) => {
      start(() => {
        this.#isHeld = false;
        settle(go, resolve, reject);
        while (!this.#isHeld) {
          const next = this.#waiting.shift();
          if (next === undefined) return;
          next();
        }
      });
    });
  }
}

/** The queues of all connections with delayed requests, by connection. */
export class ProduceQueues {
  readonly #queues = new WeakMap<object, ProduceQueue>();

  of(connection: object): ProduceQueue {
    const known = this.#queues.get(connection);
    if (known !== undefined) return known;
    const queue = new ProduceQueue();
    this.#queues.set(connection, queue);
    return queue;
  }
}

function settle<T>(go: () => T | Promise<T>, resolve: (value: T | Promise<T>) => void, reject: (error: unknown) => void): void {
  try {
    resolve(go());
  } catch (error) {
    reject(error);
  }
}
