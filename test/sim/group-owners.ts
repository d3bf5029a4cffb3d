/** Checks that no partition or active task of a group has two owners, and that confirmed offsets stay. */
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type { Client } from './client.ts';
import { modelOf, type Target } from './cluster-model.ts';
import { GroupDowngrades } from './group-downgrades.ts';
import { fetchOffset, RETRIABLE } from './member.ts';
import { demand } from './violation.ts';
import type { SimulatedWorld } from './world.ts';

/** The session timeout and the rebalance timeout of all members. */
export const MEMBER_TIMEOUT_MS = 4000;

/** After these errors, a member gives up its partitions and joins again. */
export const MEMBERSHIP_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.STALE_MEMBER_EPOCH,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.GROUP_ID_NOT_FOUND,
]);

interface Lease {
  readonly memberId: string;
  readonly epoch: number;
  readonly targets: readonly Target[];
  /** The coordinator cannot have removed the member before this time. */
  readonly endMs: number;
}

/** A task of a streams group is represented by its source partition. */
export class GroupOwners {
  readonly groupId: string;
  readonly targets: readonly Target[];
  readonly downgrades: GroupDowngrades;
  /** While set, no member lets its session expire, since that rebalance would give every partition an owner. */
  isSettling = false;
  private readonly world: SimulatedWorld;
  private readonly leases = new Map<Client, Lease>();

  constructor(world: SimulatedWorld, groupId: string, targets: readonly Target[]) {
    this.world = world;
    this.groupId = groupId;
    this.targets = targets;
    this.downgrades = new GroupDowngrades(groupId);
  }

  get topicNames(): string[] {
    return [...new Set(this.targets.map(({ topic }) => topic.name))];
  }

  /** Call this before a request, and the result after its success, with all partitions that the member then uses. */
  beginLease(member: Client): (memberId: string, epoch: number, targets: readonly Target[]) => void {
    const { scheduler } = this.world;
    const endMs = scheduler.nowMs + MEMBER_TIMEOUT_MS;
    const isCoordinator = member.roleGuard({ group: this.groupId });

    return (memberId, epoch, targets) => {
      if (!isCoordinator() || scheduler.nowMs >= endMs) return;

      const lease = { memberId, epoch, targets, endMs };
      this.leases.delete(member);
      for (const target of targets.filter((one) => this.isProtected(lease, one))) {
        const owner = this.ownerOf(target);
        demand(owner === undefined, () => `${this.nameOf(target)} is owned by ${owner?.name} and ${member.name}`);
      }
      this.leases.set(member, lease);
    };
  }

  hasLease(member: Client): boolean {
    return this.world.scheduler.nowMs < (this.leases.get(member)?.endMs ?? 0);
  }

  listOwnedBy(member: Client): readonly Target[] {
    return this.targets.filter((target) => this.ownerOf(target) === member);
  }

  /** Must be called before the member tells the coordinator. */
  keepOnly(member: Client, kept: readonly Target[]): void {
    const lease = this.leases.get(member);
    if (lease === undefined) return;

    this.leases.set(member, { ...lease, targets: lease.targets.filter((target) => kept.includes(target)) });
  }

  /** The partitions of `unsubscribed` count as unowned, since it has to give them up. */
  listUnowned(unsubscribed?: Client): readonly string[] {
    return this.targets
      .filter((target) => [undefined, unsubscribed].includes(this.ownerOf(target)))
      .map((target) => this.nameOf(target));
  }

  async commit(member: Client, memberId: string, epoch: number, target: Target): Promise<void> {
    const { groupId, world } = this;
    const name = this.nameOf(target);
    const offset = world.model.willCommit(name);
    const owner = this.ownerOf(target) ?? member;
    const topics = [
      { name: target.topic.name, partitions: [{ partitionIndex: target.index, committedOffset: offset, committedMetadata: '' }] },
    ];
    const request = { groupId, memberId, generationIdOrMemberEpoch: epoch, topics };
    const errorCode = (await member.ask({ group: groupId }, 'offsetCommit', 9, request))?.topics[0]?.partitions[0]?.errorCode;
    if (errorCode === undefined || RETRIABLE.has(errorCode)) return member.refreshMetadata();
    if (MEMBERSHIP_ERRORS.has(errorCode)) return world.model.commitRefused(name, offset);

    demand(errorCode === ErrorCode.NONE, () => `${member.name}: OffsetCommit returned error ${errorCode}`);
    demand(owner === member, () => `${name} is owned by ${owner.name}, but takes a commit of ${member.name}`);
    world.model.commitAcknowledged(name, offset);
  }

  /** Returns false if the coordinator has not responded. */
  async checkOffset(client: Client, target: Target): Promise<boolean> {
    const { model } = this.world;
    const isCoordinator = client.roleGuard({ group: this.groupId });
    const floor = model.committedFloor(this.nameOf(target));
    const found = await fetchOffset(client, this.groupId, target, client.version('offsetFetch', 7, 10));
    if (found === undefined || !isCoordinator()) return false;

    model.seeCommitted(this.nameOf(target), found.offset, floor);
    return true;
  }

  private ownerOf(target: Target): Client | undefined {
    return [...this.leases].find(([, lease]) => this.isProtected(lease, target))?.[0];
  }

  /** As in Apache Kafka, a coordinator gives away a partition that it has forgotten in a downgrade. */
  private isProtected({ memberId, epoch, targets, endMs }: Lease, target: Target): boolean {
    const isHeld = this.world.scheduler.nowMs < endMs && targets.includes(target);
    return isHeld && !this.downgrades.hasForgotten(memberId, epoch, target);
  }

  private nameOf(target: Target): string {
    return `${modelOf(target).name} of ${this.groupId}`;
  }
}
