/**
 * Iterates over members from both ends: the member with the fewest partitions is the next to receive one, and the member with the
 * most partitions is the next to give one away. The caller keeps the sizes up to date. All members with the same size have a turn
 * before the next size begins.
 */
import { appendTo } from '../../../basics/map-entries.ts';

export class Leveller {
  /** Number of partitions by member index. */
  readonly #sizes: Int32Array;
  /** Member indexes, sorted by size, then by index. */
  #members: number[] = [];
  /** The members before this position have the fewest partitions and receive new ones in turn. */
  #lowEnd = 0;
  #lowSize = 0;
  #nextLow = 0;
  /** The members between these positions have the most partitions and give them away in turn. */
  #highStart = 0;
  #highEnd = 0;
  #highSize = 0;
  #nextHigh = 0;

  constructor(sizes: Int32Array) {
    this.#sizes = sizes;
  }

  begin(members: readonly number[]): void {
    this.#members = this.#sorted(members);
    const { length } = members;
    this.#lowEnd = 0;
    this.#lowSize = this.#sizeAt(0) - 1;
    this.#nextLow = 0;
    this.#highStart = length;
    this.#highEnd = length;
    this.#highSize = this.#sizeAt(length - 1) + 1;
    this.#nextHigh = length - 1;
  }

  /** Members have only a few different sizes, so grouping by size is faster than comparing members. */
  #sorted(members: readonly number[]): number[] {
    const bySize = new Map<number, number[]>();
    for (const member of members) {
      const size = this.#sizes[member] ?? 0;
      appendTo(bySize, size, member);
    }
    const sorted: number[] = [];
    for (const [, those] of [...bySize].sort(([a], [b]) => a - b)) for (const member of those) sorted.push(member);
    return sorted;
  }

  #sizeAt(place: number): number {
    return this.#sizes[this.#members[place] ?? -1] ?? -1;
  }

  nextLowest(): number {
    if (this.#nextLow >= this.#lowEnd) {
      this.#lowSize++;
      while (this.#lowEnd < this.#members.length && this.#sizeAt(this.#lowEnd) === this.#lowSize) this.#lowEnd++;
      this.#nextLow = 0;
    }
    return this.#members[this.#nextLow++] ?? -1;
  }

  /** Undefined when all members are excluded. */
  nextHighest(): number | undefined {
    if (this.#nextHigh < this.#highStart) {
      const isExhausted = this.#highEnd <= this.#highStart && this.#highStart > 0;
      this.#highSize = isExhausted ? this.#sizeAt(this.#highStart - 1) : this.#highSize - 1;
      while (this.#highStart > 0 && this.#sizeAt(this.#highStart - 1) === this.#highSize) this.#highStart--;
      this.#nextHigh = this.#highEnd - 1;
    }
    return this.#nextHigh < 0 ? undefined : this.#members[this.#nextHigh--];
  }

  /** Excludes the member that `nextHighest` has just returned, since this member cannot give a partition away. */
  excludeHighest(): void {
    const place = this.#nextHigh + 1;
    const last = this.#highEnd - 1;
    const excluded = this.#members[place] ?? -1;
    this.#members[place] = this.#members[last] ?? -1;
    this.#members[last] = excluded;
    this.#highEnd = last;
  }

  /** Whether the sizes of the highest and the lowest members differ by at most one. */
  isLevel(): boolean {
    return this.#highSize - this.#lowSize <= 1;
  }
}
