/**
 * The leader's view of its followers and of the in-sync replicas (ISR). All decisions depend only
 * on the offsets and times passed in.
 *
 * Invariants:
 * - while an ISR change is in flight, the high watermark waits for the replicas of both the old and
 *   the new ISR: for an added replica immediately, and for a removed replica until the controller
 *   has recorded the removal;
 * - the high watermark does not advance while the ISR is smaller than min.insync.replicas, which
 *   makes eligible leader replicas safe (KIP-966);
 * - at most one change is in flight.
 *
 * Source: Apache Kafka's Partition and Replica; KIP-497, KIP-841, KIP-903.
 */
/** Leader, replicas and ISR of a partition, as in PartitionRecord and PartitionChangeRecord. */
export interface LeaderAndIsr {
  /** -1 if there is no leader. */
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
}

export interface FollowerState {
  endOffset: number;
  startOffset: number;
  /** The follower's broker epoch in its last fetch; -1 if it has sent none. */
  brokerEpoch: number;
  lastFetchMs: number;
  /** The leader's log end offset at the follower's last fetch. */
  lastLeaderEndOffset: number;
  /** The last time at which the follower had all of the leader's records. */
  lastCaughtUpMs: number;
}

export interface FollowerFetch {
  readonly brokerId: number;
  readonly brokerEpoch: number;
  readonly fetchOffset: number;
  readonly startOffset: number;
}

export interface IsrProposal {
  readonly isr: readonly number[];
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
}

export interface LeaderLog {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly highWatermark: number;
  /** The offset at which this leader's epoch starts. */
  readonly epochStartOffset: number;
}

const UNKNOWN = -1;

export class IsrTracker {
  readonly #nodeId: number;
  readonly #followers = new Map<number, FollowerState>();
  #leaderAndIsr: LeaderAndIsr | undefined;
  #pendingProposal: IsrProposal | undefined;

  constructor(nodeId: number) {
    this.#nodeId = nodeId;
  }

  /**
   * Applies the partition's new state from the controller. A new leader epoch resets the state of
   * the followers, because their logs may have been truncated.
   */
  applyLeaderAndIsr(leaderAndIsr: LeaderAndIsr, isNewEpoch: boolean, nowMs: number): void {
    const { replicas, isr } = leaderAndIsr;

    // With a newer partition epoch, the controller has either recorded the proposal or will refuse
    // it.
    const proposal = this.#pendingProposal;
    if (proposal !== undefined && leaderAndIsr.partitionEpoch > proposal.partitionEpoch) {
      this.#pendingProposal = undefined;
    }
    this.#leaderAndIsr = leaderAndIsr;

    for (const id of [...this.#followers.keys()]) {
      if (isNewEpoch || !replicas.includes(id)) this.#followers.delete(id);
    }

    for (const id of replicas) {
      if (id === this.#nodeId || this.#followers.has(id)) continue;
      this.#followers.set(id, {
        endOffset: UNKNOWN,
        startOffset: UNKNOWN,
        brokerEpoch: UNKNOWN,
        lastFetchMs: 0,
        lastLeaderEndOffset: 0,
        // An in-sync replica has replica.lag.time.max.ms to send its first fetch.
        lastCaughtUpMs: isr.includes(id) ? nowMs : Number.NEGATIVE_INFINITY,
      });
    }
  }

  get followers(): ReadonlyMap<number, FollowerState> {
    return this.#followers;
  }

  get isr(): readonly number[] {
    return this.#leaderAndIsr?.isr ?? [];
  }

  get hasPendingProposal(): boolean {
    return this.#pendingProposal !== undefined;
  }

  /**
   * Records that the follower has all records below `fetchOffset`. Returns false if the broker is
   * not a replica.
   */
  recordFollowerFetch(fetch: FollowerFetch, leaderEndOffset: number, nowMs: number): boolean {
    const follower = this.#followers.get(fetch.brokerId);
    if (follower === undefined) return false;

    // Under steady writes, a healthy follower may never be at the very end. So it also counts as
    // caught up, as of its previous fetch, if it has all that the leader had then.
    if (fetch.fetchOffset >= leaderEndOffset) {
      follower.lastCaughtUpMs = Math.max(follower.lastCaughtUpMs, nowMs);
    } else if (fetch.fetchOffset >= follower.lastLeaderEndOffset) {
      follower.lastCaughtUpMs = Math.max(follower.lastCaughtUpMs, follower.lastFetchMs);
    }

    follower.endOffset = fetch.fetchOffset;
    follower.startOffset = fetch.startOffset;
    follower.brokerEpoch = fetch.brokerEpoch;
    follower.lastFetchMs = nowMs;
    follower.lastLeaderEndOffset = Math.max(follower.lastLeaderEndOffset, leaderEndOffset);
    return true;
  }

  /**
   * The lowest end offset of the in-sync and joining replicas. Undefined if the high watermark must
   * not advance.
   */
  computeHighWatermark(options: {
    readonly endOffset: number;
    readonly minInsyncReplicas: number;
    readonly maxLagMs: number;
    readonly nowMs: number;
    readonly isEligibleForIsr: (brokerId: number, brokerEpoch: number) => boolean;
  }): number | undefined {
    // Below min.insync.replicas, nothing is committed: an eligible leader replica (KIP-966) has
    // left the ISR, and would lack any records committed now.
    if (this.isr.length < options.minInsyncReplicas) return undefined;

    let offset = options.endOffset;
    for (const [id, follower] of this.#followers) {
      if (follower.endOffset >= offset) continue;

      // The controller may have recorded the proposal already, and could elect any of its replicas.
      const isInMaximalIsr =
        this.isr.includes(id) || (this.#pendingProposal?.isr.includes(id) ?? false);
      // The high watermark waits for a replica that is about to join the ISR. Otherwise, the
      // replica might never catch up with it.
      const isJoining =
        !isInMaximalIsr &&
        options.nowMs - follower.lastCaughtUpMs <= options.maxLagMs &&
        options.isEligibleForIsr(id, follower.brokerEpoch);
      if (isInMaximalIsr || isJoining) offset = follower.endOffset;
    }

    return offset < 0 ? undefined : offset;
  }

  /**
   * Proposes to add a follower that has caught up. The change is in flight until
   * `applyLeaderAndIsr` or `discardProposal` is called.
   */
  proposeExpansion(
    brokerId: number,
    log: LeaderLog,
    isEligibleForIsr: (brokerId: number, brokerEpoch: number) => boolean,
  ): IsrProposal | undefined {
    const follower = this.#followers.get(brokerId);
    if (follower === undefined) return undefined;
    if (this.#pendingProposal !== undefined || this.isr.includes(brokerId)) return undefined;

    // A new leader's high watermark may be too low: records up to the start of its epoch may be
    // committed. A follower that joined without them could be elected, and they would be lost.
    const isCaughtUp =
      follower.endOffset >= log.highWatermark && follower.endOffset >= log.epochStartOffset;
    if (!isCaughtUp || !isEligibleForIsr(brokerId, follower.brokerEpoch)) return undefined;

    return this.#propose([...this.isr, brokerId]);
  }

  /** Proposes an ISR without the replicas that have lagged for too long. */
  proposeShrink(endOffset: number, maxLagMs: number, nowMs: number): IsrProposal | undefined {
    if (this.#pendingProposal !== undefined) return undefined;

    const isLagging = (id: number): boolean => {
      const follower = this.#followers.get(id);
      return (
        follower !== undefined &&
        follower.endOffset !== endOffset &&
        nowMs - follower.lastCaughtUpMs > maxLagMs
      );
    };

    const isr = this.isr.filter((id) => id === this.#nodeId || !isLagging(id));
    return isr.length === this.isr.length ? undefined : this.#propose(isr);
  }

  #propose(isr: readonly number[]): IsrProposal | undefined {
    const { leaderEpoch, partitionEpoch } = this.#leaderAndIsr ?? {};
    if (leaderEpoch === undefined || partitionEpoch === undefined) return undefined;

    this.#pendingProposal = { isr, leaderEpoch, partitionEpoch };
    return this.#pendingProposal;
  }

  /** Called if the controller has definitely not recorded the proposal. The ISR stays as it is. */
  discardProposal(proposal: IsrProposal): void {
    if (this.#pendingProposal === proposal) this.#pendingProposal = undefined;
  }

  /**
   * The lowest log start offset of all live replicas. DeleteRecords waits until this offset is high
   * enough.
   */
  computeLowWatermark(startOffset: number, isAlive: (brokerId: number) => boolean): number {
    let minStartOffset = startOffset;
    for (const [id, follower] of this.#followers) {
      if (isAlive(id)) minStartOffset = Math.min(minStartOffset, follower.startOffset);
    }
    return minStartOffset;
  }
}
