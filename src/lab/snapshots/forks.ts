/**
 * Manages forks: copies of the broker that are started through the HTTP control interface. They
 * stop when the original stops or is reset.
 */

export interface Fork {
  readonly bootstrapServers: string;
  readonly controlUrl: string | undefined;
  readonly schemaRegistryUrl: string | undefined;
  /**
   * The file of the fork's certificate authority with `--tls auto`. It differs from that of the
   * original.
   */
  readonly caFile: string | undefined;
  stop(): Promise<void>;
}

export interface StartedFork extends Omit<Fork, 'stop'> {
  readonly id: number;
}

export class Forks {
  readonly #startFork: () => Promise<Fork>;
  readonly #runningForksById = new Map<number, Fork>();
  readonly #pendingStarts = new Set<Promise<unknown>>();
  #lastId = 0;

  constructor(startFork: () => Promise<Fork>) {
    this.#startFork = startFork;
  }

  async start(): Promise<StartedFork> {
    const id = ++this.#lastId;
    const startPromise = this.#startFork().then((fork) => {
      this.#runningForksById.set(id, fork);
      return fork;
    });

    this.#pendingStarts.add(startPromise);
    try {
      const { bootstrapServers, controlUrl, schemaRegistryUrl, caFile } = await startPromise;
      return { id, bootstrapServers, controlUrl, schemaRegistryUrl, caFile };
    } finally {
      this.#pendingStarts.delete(startPromise);
    }
  }

  /** Returns false for an unknown id. */
  async stop(id: number): Promise<boolean> {
    const fork = this.#runningForksById.get(id);
    this.#runningForksById.delete(id);
    await fork?.stop();
    return fork !== undefined;
  }

  /**
   * Stops the running forks. Forks that are still starting are not awaited, because they may wait
   * for the reset that calls this function.
   */
  async stopAll(): Promise<void> {
    await Promise.all([...this.#runningForksById.keys()].map((id) => this.stop(id)));
  }

  /** Stops all forks, including those that are still starting. */
  async close(): Promise<void> {
    await Promise.allSettled(this.#pendingStarts);
    await this.stopAll();
  }
}
