/**
 * Spreads the replicas of new partitions over racks, and over the brokers of each rack. Places them
 * like Apache Kafka's StripedReplicaPlacer, which draws the same random numbers in the same order.
 *
 * Racks take turns, and each partition begins with the next rack. Brokers without a rack count as
 * one rack. The first replica is always on an unfenced broker. A rack's fenced brokers get replicas
 * only after its unfenced brokers.
 */
import type { BrokerImage } from './broker-image.ts';

type UsableBroker = Pick<BrokerImage, 'id' | 'rack' | 'fenced'>;

/** A random integer from 0 to `bound` - 1. */
type RandomIntBelow = (bound: number) => number;

export class StripedReplicaPlacer {
  readonly #randomIntBelow: RandomIntBelow;
  readonly #racks: readonly Rack[];
  /** The order in which the racks take turns. */
  readonly #rackOrder: Rack[];
  readonly #unfencedBrokerCount: number;
  #placedSinceShuffleCount = 0;
  #firstRackIndex: number;

  /** All `brokers` may get replicas, and at least one of them must be unfenced. */
  constructor(brokers: readonly UsableBroker[], randomIntBelow: RandomIntBelow) {
    this.#randomIntBelow = (bound) => (bound > 1 ? randomIntBelow(bound) : 0);
    const rackNames = [...new Set(brokers.map(({ rack }) => rack))].sort(compareRackNames);
    this.#racks = rackNames.map((name) => createRack(brokers.filter(({ rack }) => rack === name)));
    this.#rackOrder = [...this.#racks];
    this.#unfencedBrokerCount = brokers.filter(({ fenced }) => !fenced).length;

    for (const { fencedBrokers, unfencedBrokers } of this.#racks) {
      for (const rotation of [fencedBrokers, unfencedBrokers]) {
        rotation.randomizeStart(this.#randomIntBelow);
      }
    }
    this.#firstRackIndex = this.#randomIntBelow(this.#racks.length);
  }

  /**
   * The replicas of the next partition, preferred leader first. There must be at least
   * `replicationFactor` brokers.
   */
  next(replicationFactor: number): readonly number[] {
    // Shuffle once every unfenced broker has led a partition, so that the same sets of replicas do
    // not repeat.
    if (
      this.#placedSinceShuffleCount === this.#unfencedBrokerCount &&
      this.#unfencedBrokerCount > 1
    ) {
      this.#shuffle();
    }

    const rackOrder = this.#rackOrder;
    const partition = this.#placedSinceShuffleCount++;
    const firstRackIndex = this.#firstRackIndex;
    this.#firstRackIndex = (firstRackIndex + 1) % rackOrder.length;

    let leaderRackIndex = firstRackIndex;
    let leader = rackOrder[leaderRackIndex]?.unfencedBrokers.next(partition);
    while (leader === undefined) {
      leaderRackIndex = (leaderRackIndex + 1) % rackOrder.length;
      leader = rackOrder[leaderRackIndex]?.unfencedBrokers.next(partition);
    }

    const replicas = [leader];
    let hasSkippedLeaderRack = false;
    for (
      let rackIndex = firstRackIndex;
      replicas.length < replicationFactor;
      rackIndex = (rackIndex + 1) % rackOrder.length
    ) {
      if (rackIndex === leaderRackIndex && !hasSkippedLeaderRack) {
        hasSkippedLeaderRack = true;
        continue;
      }

      const rack = rackOrder[rackIndex];
      const replica = rack?.unfencedBrokers.next(partition) ?? rack?.fencedBrokers.next(partition);
      if (replica !== undefined) replicas.push(replica);
    }

    return replicas;
  }

  #shuffle(): void {
    shuffle(this.#rackOrder, this.#randomIntBelow);
    for (const { fencedBrokers, unfencedBrokers } of this.#racks) {
      for (const rotation of [fencedBrokers, unfencedBrokers]) {
        rotation.shuffle(this.#randomIntBelow);
      }
    }
    this.#placedSinceShuffleCount = 0;
  }
}

interface Rack {
  readonly fencedBrokers: BrokerRotation;
  readonly unfencedBrokers: BrokerRotation;
}

function createRack(brokers: readonly UsableBroker[]): Rack {
  const selectBrokerIds = (isFenced: boolean): number[] =>
    brokers.filter(({ fenced }) => fenced === isFenced).map(({ id }) => id);
  return {
    fencedBrokers: new BrokerRotation(selectBrokerIds(true)),
    unfencedBrokers: new BrokerRotation(selectBrokerIds(false)),
  };
}

/**
 * Brokers that take turns. Each broker gets at most one replica of a partition, and each partition
 * begins with the next broker.
 */
class BrokerRotation {
  readonly #brokerIds: number[];
  #startIndex = 0;
  #usedBrokerCount = 0;
  #currentPartition = 0;

  constructor(ids: number[]) {
    this.#brokerIds = ids.sort((a, b) => a - b);
  }

  randomizeStart(randomIntBelow: RandomIntBelow): void {
    this.#startIndex = randomIntBelow(this.#brokerIds.length);
  }

  shuffle(randomIntBelow: RandomIntBelow): void {
    shuffle(this.#brokerIds, randomIntBelow);
  }

  /** The next broker for a replica of `partition`. Undefined once each broker has one. */
  next(partition: number): number | undefined {
    const { length } = this.#brokerIds;
    if (length === 0) return undefined;

    if (this.#currentPartition !== partition) {
      this.#currentPartition = partition;
      this.#usedBrokerCount = 0;
      this.#startIndex = (this.#startIndex + 1) % length;
    }

    if (this.#usedBrokerCount >= length) return undefined;
    const index = (this.#startIndex + this.#usedBrokerCount) % length;
    this.#usedBrokerCount++;
    return this.#brokerIds[index];
  }
}

function compareRackNames(a: string | null, b: string | null): number {
  if (a === b) return 0;
  if (a === null) return -1;
  if (b === null) return 1;
  return a < b ? -1 : 1;
}

/** Shuffles in the same way as Java's `Collections.shuffle`. */
function shuffle<T>(list: T[], randomIntBelow: RandomIntBelow): void {
  for (let remainingCount = list.length; remainingCount > 1; remainingCount--) {
    const index = randomIntBelow(remainingCount);
    const pickedItem = list[index] as T;
    list[index] = list[remainingCount - 1] as T;
    list[remainingCount - 1] = pickedItem;
  }
}
