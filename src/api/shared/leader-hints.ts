/**
 * Finds the current leaders of partitions that this broker does not lead, and the leaders'
 * endpoints (KIP-951).
 */
import type { RequestContext, Endpoint } from '../context.ts';

export interface LeaderHint {
  /** -1 if the partition has no leader, or if its leader is unknown. */
  readonly leaderId: number;
  readonly leaderEpoch: number;
}

export class LeaderHints {
  readonly #context: RequestContext;
  /** Created for the first hint, since most responses have none. */
  #endpointsByNodeId: Map<number, Endpoint> | undefined;

  constructor(context: RequestContext) {
    this.#context = context;
  }

  get endpoints(): readonly Endpoint[] {
    return this.#endpointsByNodeId === undefined
      ? NO_ENDPOINTS
      : [...this.#endpointsByNodeId.values()];
  }

  resolveLeader(topic: string, index: number): LeaderHint {
    // Reads the leader from the metadata image, not from the local replica. While this broker
    // catches up with the metadata log, the replica may still have a former leader.
    const partitionImage = this.#context.image.partition(topic, index);
    const leaderId = partitionImage?.leader ?? -1;
    const leaderEpoch = partitionImage?.leaderEpoch ?? -1;

    const endpoint =
      leaderId < 0 ? undefined : this.#context.endpointOf(leaderId, this.#context.connection);
    if (endpoint !== undefined) {
      this.#endpointsByNodeId ??= new Map();
      this.#endpointsByNodeId.set(leaderId, endpoint);
    }

    return { leaderId, leaderEpoch };
  }
}

const NO_ENDPOINTS: readonly Endpoint[] = [];
