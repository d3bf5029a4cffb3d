/** Finds the current leaders of partitions that this broker does not lead, and the leaders' endpoints (KIP-951). */
import type { Context, Endpoint } from '../context.ts';

export interface LeaderHint {
  /** -1 if the partition has no leader, or if its leader is unknown. */
  readonly leaderId: number;
  readonly leaderEpoch: number;
}

export class LeaderHints {
  readonly #context: Context;
  /** Created for the first hint, since most responses have none. */
  #endpoints: Map<number, Endpoint> | undefined;

  constructor(context: Context) {
    this.#context = context;
  }

  get endpoints(): readonly Endpoint[] {
    return this.#endpoints === undefined ? NONE : [...this.#endpoints.values()];
  }

  of(topic: string, index: number): LeaderHint {
    // The replica passes through each former leader while this broker catches up. The image already has the last one.
    const image = this.#context.image.partition(topic, index);
    const leaderId = image?.leader ?? -1;
    const leaderEpoch = image?.leaderEpoch ?? -1;
    const endpoint = leaderId < 0 ? undefined : this.#context.endpointOf(leaderId, this.#context.connection);
    if (endpoint !== undefined) {
      this.#endpoints ??= new Map();
      this.#endpoints.set(leaderId, endpoint);
    }
    return { leaderId, leaderEpoch };
  }
}

const NONE: readonly Endpoint[] = [];
