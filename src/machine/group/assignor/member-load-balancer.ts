/**
 * Selects members by their number of partitions, called their size here: the member with the fewest
 * partitions is the next to receive one, and the member with the most partitions is the next to
 * give one away. The caller keeps `partitionCounts` up to date. All members of one size have a turn
 * before the next size begins.
 */
import { appendToMultiMap } from '../../../basics/map-entries.ts';

export class MemberLoadBalancer {
  /** Number of partitions by member index. */
  readonly #partitionCounts: Int32Array;
  /** Member indexes, sorted by size, then by index. */
  #sortedMembers: number[] = [];
  /** The members before this position have the fewest partitions and receive new ones in turn. */
  #leastLoadedRangeEnd = 0;
  #leastLoadedPartitionCount = 0;
  #nextLeastLoadedIndex = 0;
  /** The members between these positions have the most partitions and give them away in turn. */
  #mostLoadedRangeStart = 0;
  #mostLoadedRangeEnd = 0;
  #mostLoadedPartitionCount = 0;
  #nextMostLoadedIndex = 0;

  constructor(partitionCounts: Int32Array) {
    this.#partitionCounts = partitionCounts;
  }

  initialize(members: readonly number[]): void {
    this.#sortedMembers = this.#sortByPartitionCount(members);
    const { length } = members;

    this.#leastLoadedRangeEnd = 0;
    this.#leastLoadedPartitionCount = this.#getPartitionCountAt(0) - 1;
    this.#nextLeastLoadedIndex = 0;

    this.#mostLoadedRangeStart = length;
    this.#mostLoadedRangeEnd = length;
    this.#mostLoadedPartitionCount = this.#getPartitionCountAt(length - 1) + 1;
    this.#nextMostLoadedIndex = length - 1;
  }

  /**
   * Members have only a few different sizes, so grouping by size is faster than comparing members.
   */
  #sortByPartitionCount(members: readonly number[]): number[] {
    const membersByPartitionCount = new Map<number, number[]>();
    for (const member of members) {
      const partitionCount = this.#partitionCounts[member] ?? 0;
      appendToMultiMap(membersByPartitionCount, partitionCount, member);
    }

    const sortedMembers: number[] = [];
    const buckets = [...membersByPartitionCount].sort(([a], [b]) => a - b);
    for (const [, equallyLoadedMembers] of buckets) {
      for (const member of equallyLoadedMembers) sortedMembers.push(member);
    }
    return sortedMembers;
  }

  #getPartitionCountAt(sortedIndex: number): number {
    return this.#partitionCounts[this.#sortedMembers[sortedIndex] ?? -1] ?? -1;
  }

  nextLeastLoadedMember(): number {
    if (this.#nextLeastLoadedIndex >= this.#leastLoadedRangeEnd) {
      this.#leastLoadedPartitionCount++;
      while (
        this.#leastLoadedRangeEnd < this.#sortedMembers.length &&
        this.#getPartitionCountAt(this.#leastLoadedRangeEnd) === this.#leastLoadedPartitionCount
      ) {
        this.#leastLoadedRangeEnd++;
      }
      this.#nextLeastLoadedIndex = 0;
    }

    return this.#sortedMembers[this.#nextLeastLoadedIndex++] ?? -1;
  }

  /** The next member that should give a partition away. Undefined when all members are excluded. */
  nextMostLoadedMember(): number | undefined {
    if (this.#nextMostLoadedIndex < this.#mostLoadedRangeStart) {
      const isExhausted =
        this.#mostLoadedRangeEnd <= this.#mostLoadedRangeStart && this.#mostLoadedRangeStart > 0;
      this.#mostLoadedPartitionCount = isExhausted
        ? this.#getPartitionCountAt(this.#mostLoadedRangeStart - 1)
        : this.#mostLoadedPartitionCount - 1;

      while (
        this.#mostLoadedRangeStart > 0 &&
        this.#getPartitionCountAt(this.#mostLoadedRangeStart - 1) === this.#mostLoadedPartitionCount
      ) {
        this.#mostLoadedRangeStart--;
      }
      this.#nextMostLoadedIndex = this.#mostLoadedRangeEnd - 1;
    }

    if (this.#nextMostLoadedIndex < 0) return undefined;
    return this.#sortedMembers[this.#nextMostLoadedIndex--];
  }

  /**
   * Excludes the member that `nextMostLoadedMember` has just returned, since this member cannot
   * give a partition away.
   */
  excludeMostLoadedMember(): void {
    const sortedIndex = this.#nextMostLoadedIndex + 1;
    const lastIndex = this.#mostLoadedRangeEnd - 1;
    const excludedMember = this.#sortedMembers[sortedIndex] ?? -1;
    this.#sortedMembers[sortedIndex] = this.#sortedMembers[lastIndex] ?? -1;
    this.#sortedMembers[lastIndex] = excludedMember;
    this.#mostLoadedRangeEnd = lastIndex;
  }

  /**
   * Whether the partition counts of the most and the least loaded members differ by at most one.
   */
  isBalanced(): boolean {
    return this.#mostLoadedPartitionCount - this.#leastLoadedPartitionCount <= 1;
  }
}
