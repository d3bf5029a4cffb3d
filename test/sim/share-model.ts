/**
 * What the members of a share group have received and acknowledged. No record has two owners at once, and none returns after a
 * confirmed acknowledgement. `share-outcomes.ts` checks how each record has ended.
 */
import { AcknowledgeType } from '../../src/partition/share/acknowledge.ts';
import { modelOf, type Target } from './cluster-model.ts';
import type { Link } from './link.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { demand } from './violation.ts';
import type { SimulatedWorld } from './world.ts';

export interface ShareGroup {
  readonly id: string;
  readonly targets: readonly Target[];
  readonly isReadCommitted: boolean;
  readonly deliveryLimit: number;
  readonly lockMs: number;
  /** The topic for dead letters. */
  readonly queue: string | undefined;
  /** A compacted queue refuses dead letters without a key. */
  readonly isQueueCompacted: boolean;
  readonly copiesRecords: boolean;
  /** How long a member waits before it turns to a new leader. Only its fetch fences the writes of the former leader. */
  readonly backoffMs: number;
}

/** The broker's state when a member sent a ShareFetch. The locks of that request cannot have begun earlier. */
export interface FetchStart {
  readonly target: Target;
  readonly node: SimulatedNode;
  readonly link: Link;
  readonly leaderEpoch: number;
  readonly sentAtMs: number;
  readonly isLockValid: () => boolean;
}

export interface Delivery extends FetchStart {
  readonly offset: number;
  readonly count: number;
  /** A transaction marker is acquired like a record. */
  readonly isGap: boolean;
}

export interface RecordHistory {
  readonly owners: Set<Delivery>;
  /** The types of all acknowledgements that were sent, whatever their responses were. */
  readonly sentTypes: Set<number>;
  highestCount: number;
  firstFetchedAtMs: number;
  /** The acknowledgement that has ended the record's deliveries. */
  confirmed?: { readonly type: number; readonly atMs: number; readonly leaderEpoch: number };
  hasLastLockExpired: boolean;
  isLetterDropped: boolean;
}

export class ShareModel {
  readonly group: ShareGroup;
  private readonly world: SimulatedWorld;
  private readonly histories = new Map<string, RecordHistory>();
  /** Each fetch without a response may have used up one delivery of any record. */
  private readonly lostFetches = new Map<Target, number>();

  constructor(world: SimulatedWorld, group: ShareGroup) {
    this.world = world;
    this.group = group;
  }

  nameOf(target: Target, offset: number): string {
    return `${modelOf(target).name} at ${offset} for ${this.group.id}`;
  }

  historyOf(target: Target, offset: number): RecordHistory {
    return this.histories.getOrInsertComputed(this.nameOf(target, offset), () => ({
      owners: new Set<Delivery>(),
      sentTypes: new Set<number>(),
      highestCount: 0,
      firstFetchedAtMs: 0,
      hasLastLockExpired: false,
      isLetterDropped: false,
    }));
  }

  mayHaveReachedLimit(target: Target, offset: number): boolean {
    return this.historyOf(target, offset).highestCount + (this.lostFetches.get(target) ?? 0) >= this.group.deliveryLimit;
  }

  beginFetch(target: Target, node: SimulatedNode, link: Link): FetchStart {
    const { clock } = node;
    const expiryMs = clock.monotonic() + this.group.lockMs;
    const leaderEpoch = leaderEpochOf(node, target) ?? -1;
    const isLockValid = (): boolean => clock.isRunning && clock.monotonic() < expiryMs;
    return { target, node, link, leaderEpoch, sentAtMs: this.world.scheduler.nowMs, isLockValid };
  }

  loseFetch({ target }: FetchStart): void {
    this.lostFetches.set(target, (this.lostFetches.get(target) ?? 0) + 1);
  }

  deliver(delivery: Delivery): void {
    const { target, offset, count, node, link, leaderEpoch, sentAtMs } = delivery;
    const name = this.nameOf(target, offset);
    const history = this.historyOf(target, offset);
    demand(count >= 1 && count <= this.group.deliveryLimit, () => `${name} has the delivery count ${count}`);

    // A former leader delivers from its own state until it learns of its successor.
    const { confirmed } = history;
    const isBack = confirmed !== undefined && confirmed.atMs < sentAtMs && confirmed.leaderEpoch <= leaderEpoch;
    demand(!isBack, () => `${name} is delivered after its acknowledgement of type ${confirmed?.type} at ${confirmed?.atMs} ms`);

    const owner = [...history.owners].find((other) => other.node === node && isLocked(other));
    demand(owner === undefined || !isLocked(delivery), () => `${name} is owned by ${owner?.link.name} and ${link.name}`);

    if (history.highestCount === 0) history.firstFetchedAtMs = sentAtMs;
    history.highestCount = Math.max(history.highestCount, count);
    history.hasLastLockExpired = false;
    history.owners.add(delivery);
    if (count > 1) this.world.count('record delivered again');
  }

  /** Must be called before the request is sent. The end of a session counts as a release. */
  giveUp(delivery: Delivery, type: number): void {
    const { owners, sentTypes } = this.historyOf(delivery.target, delivery.offset);
    owners.delete(delivery);
    sentTypes.add(type);
  }

  confirm({ target, offset, count, node, isLockValid }: Delivery, type: number): void {
    // Any acknowledgement before the start offset succeeds, and changes nothing. A deletion moves that offset, and so does the
    // expiry of a last lock, even before it is stored.
    if (offset < modelOf(target).deletedTo) return;
    if (!isLockValid() && this.mayHaveReachedLimit(target, offset)) return;
    if (type === AcknowledgeType.RELEASE && count < this.group.deliveryLimit) return;

    const leaderEpoch = leaderEpochOf(node, target) ?? Infinity;
    this.historyOf(target, offset).confirmed ??= { type, atMs: this.world.scheduler.nowMs, leaderEpoch };
    this.world.count('acknowledgement confirmed');
  }

  /** Called when a member has kept a record for longer than its lock. */
  expire(delivery: Delivery): void {
    const { target, offset, count, node, sentAtMs } = delivery;
    if (count < this.group.deliveryLimit || !hasSession(delivery) || node.healthySinceMs > sentAtMs) return;
    this.historyOf(target, offset).hasLastLockExpired = true;
  }
}

function leaderEpochOf({ broker }: SimulatedNode, { topic, index }: Target): number | undefined {
  for (const partition of broker?.services.partitions.listCreated() ?? [])
    if (partition.topicId === topic.id && partition.index === index) return partition.leaderEpoch;
  return undefined;
}

/** Locks are not stored, so they end with the connection and with the leader epoch. */
function hasSession({ link, node, target, leaderEpoch }: Delivery): boolean {
  return link.isOpen && node.state === 'up' && leaderEpochOf(node, target) === leaderEpoch;
}

const isLocked = (delivery: Delivery): boolean => delivery.isLockValid() && hasSession(delivery);
