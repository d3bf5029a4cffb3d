/** Generates random consumer groups for tests of assignors. The members and topics change at random. */
import type { Assignment, AssignorGroup, AssignorMember } from '../../src/machine/group/assignor/assignor.ts';

const NOTHING: Assignment = new Map();

interface Most {
  readonly members: number;
  readonly topics: number;
  readonly partitions: number;
}

const SMALL: Most = { members: 6, topics: 4, partitions: 8 };
const LARGE: Most = { members: 40, topics: 25, partitions: 60 };

export class RandomGroup implements AssignorGroup {
  readonly #random: () => number;
  readonly #most: Most;
  readonly #isMixed: boolean;
  readonly #partitions = new Map<string, number>();
  readonly members = new Map<string, AssignorMember>();

  constructor(random: () => number) {
    this.#random = random;
    this.#most = random() < 0.9 ? SMALL : LARGE;
    this.#isMixed = random() < 0.6;
    for (let count = this.#upTo(this.#most.topics); count > 0; count--) this.#createTopic();
    for (let count = this.#upTo(this.#most.members); count > 0; count--) this.join();
  }

  get isHomogeneous(): boolean {
    const [first, ...others] = [...this.members.values()].map(({ topicIds }) => topicIds);
    if (first === undefined) return true;
    return others.every((topicIds) => topicIds.size === first.size && [...topicIds].every((topicId) => first.has(topicId)));
  }

  get topicIds(): readonly string[] {
    return [...this.#partitions.keys()];
  }

  getPartitionCount = (topicId: string): number => {
    const partitions = this.#partitions.get(topicId);
    if (partitions === undefined) throw new Error(`an assignor asks for topic ${topicId}, which does not exist`);
    return partitions;
  };

  /** Returns a random integer from 1 to `most`. */
  #upTo(most: number): number {
    return 1 + Math.floor(this.#random() * most);
  }

  #oneOf<T>(all: readonly T[]): T | undefined {
    return all[Math.floor(this.#random() * all.length)];
  }

  #id(): string {
    return Buffer.from(Array.from({ length: 16 }, () => Math.floor(this.#random() * 256))).toString('base64url');
  }

  #subscription(): ReadonlySet<string> {
    if (!this.#isMixed) return new Set(this.topicIds);
    const share = this.#random();
    return new Set(this.topicIds.filter(() => this.#random() < share));
  }

  #createTopic(): void {
    this.#partitions.set(this.#id(), this.#upTo(this.#most.partitions));
  }

  join(): void {
    const instanceId = this.#random() < 0.2 ? this.#id() : null;
    this.members.set(this.#id(), { instanceId, rackId: null, topicIds: this.#subscription(), assignment: NOTHING });
  }

  leave(): void {
    const memberId = this.#oneOf([...this.members.keys()]);
    if (memberId !== undefined && this.members.size > 1) this.members.delete(memberId);
  }

  /** Applies one or more random changes to the group. */
  change(): void {
    do {
      const event = this.#random();
      if (event < 0.3) this.join();
      else if (event < 0.6) this.leave();
      else if (event < 0.7) this.#changeSubscription();
      else this.#changeTopic(event);
    } while (this.#random() < 0.3);
  }

  #changeSubscription(): void {
    const memberId = this.#oneOf([...this.members.keys()]) ?? '';
    const member = this.members.get(memberId);
    if (member !== undefined) this.members.set(memberId, { ...member, topicIds: this.#subscription() });
  }

  #changeTopic(event: number): void {
    const topicId = this.#oneOf(this.topicIds);
    if (event < 0.8 || topicId === undefined) this.#createTopic();
    else if (event < 0.9) this.#partitions.set(topicId, this.getPartitionCount(topicId) + this.#upTo(this.#most.partitions));
    else this.#partitions.delete(topicId);
    for (const [memberId, member] of this.members) {
      const topicIds = this.#isMixed
        ? new Set([...member.topicIds].filter((id) => this.#partitions.has(id)))
        : new Set(this.topicIds);
      this.members.set(memberId, { ...member, topicIds });
    }
  }

  /** Stores the new assignment of each member. */
  accept(assignments: ReadonlyMap<string, Assignment>): void {
    for (const [memberId, member] of this.members)
      this.members.set(memberId, { ...member, assignment: assignments.get(memberId) ?? NOTHING });
  }
}

/** Returns the number of partitions that moved from one member to another. */
export function movedPartitions(members: AssignorGroup['members'], assignments: ReadonlyMap<string, Assignment>): number {
  let moved = 0;
  for (const [memberId, next] of assignments) {
    const before = members.get(memberId)?.assignment;
    for (const [topicId, partitions] of next)
      for (const partition of partitions) if (before?.get(topicId)?.has(partition) !== true) moved++;
  }
  return moved;
}

export function sizeOf(assignment: Assignment | undefined): number {
  let size = 0;
  for (const partitions of assignment?.values() ?? []) size += partitions.size;
  return size;
}
