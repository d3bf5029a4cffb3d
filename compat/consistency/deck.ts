/** Deals faults in a random order. Each occurs once before any occurs again, so that even a short run includes most of them. */
import type { Chance } from '../apache-kafka/differential/stream/chance.ts';

/** One of `count` parts of a deck. Any `count` consecutive numbers together have each fault once. */
export interface Share {
  readonly number: number;
  readonly count: number;
}

export class Deck<Fault> {
  private readonly faults: readonly Fault[];
  private readonly share: Share | undefined;
  private left: Fault[];

  /** A deck with a share deals only the faults of this share, and each only once. */
  constructor(faults: readonly Fault[], share?: Share) {
    this.faults = faults;
    this.share = share;
    this.left = faults.filter((_, index) => share === undefined || index % share.count === share.number % share.count);
  }

  /** Returns undefined if no fault is left. */
  draw(chance: Chance): Fault | undefined {
    if (this.left.length === 0 && this.share === undefined) this.left = [...this.faults];
    return this.left.splice(chance.below(this.left.length), 1)[0];
  }
}
