/** The sources of one explanation, and the list of what they have shown. */
import type { GroupDescription } from '../../admin/group-kinds.ts';
import type { Kafka } from '../../client/kafka.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { Cause } from './cause.ts';

export interface Position {
  readonly clientId: string;
  readonly fetchOffset: number;
  /** Whether the member has fetched the same records repeatedly. */
  readonly isRepeated: boolean;
}

/** What the members of a group have sent to the broker. */
export interface Seen {
  readonly causes: readonly Cause[];
  /** Fetch positions by partition. The keys come from `placeOf`. */
  readonly positions: ReadonlyMap<string, Position>;
  /** Assigned partitions that no member fetches. */
  readonly unfetched: ReadonlySet<string>;
  /** The end of a partition for whose offset the members asked last, as they do for auto.offset.reset. */
  readonly lookedUp?: 'earliest' | 'latest' | undefined;
  /** The ids of the members whose connection is open. */
  readonly connected?: ReadonlySet<string>;
  /** Whether one Fetch request of a member has waited during the whole observation. */
  readonly isWaiting?: boolean;
}

/** Observations of a Blumfeld broker that Kafka's protocol does not provide. */
export interface Insight {
  /** Observes the members for at least this time, during which they continue to read. */
  watch(group: GroupDescription, leastMs: number): Promise<Seen>;
  /** Says which members have missed a deadline in the last minutes. */
  evictions(groupId: string): readonly Cause[];
  /** Finds out why consumers skipped the records of a topic. */
  readers(topic: string): Promise<readonly Cause[]>;
  /** The sum of the offsets up to which `clear` has last deleted the records of a topic. */
  cleared(topic: string): number;
  /** Whether the topic existed before the latest reset. Its name is then not misspelt. */
  isFormer(topic: string): boolean;
  /** Explains a missing topic that a reset has deleted. */
  deleted(topic: string): Cause | undefined;
  /** With a profile: its number of brokers, up to which a replication factor is accepted. */
  readonly imitatedBrokers?: number | undefined;
  /** The time of the latest reset or clear. Earlier events belong to other tests. */
  readonly sinceMs: number;
}

export interface Findings {
  /** Whether a group makes progress, and how fast. */
  readonly opening?: string;
  /** Faults that were seen, the most important first. */
  readonly causes: readonly Cause[];
  /** A fault that was seen without its reason. */
  readonly symptom?: Cause | undefined;
  /** The most likely first. Those that turn out to be certain count as causes. */
  readonly guesses?: readonly Cause[];
  /** Whether a client is missing, so that a failure of an unknown client may be the reason. */
  readonly isAbsent?: boolean;
  /** What to say if there is no fault. */
  readonly state?: Cause;
}

/** What resets and clears have removed. */
export type Removed = Pick<Insight, 'sinceMs' | 'cleared'>;

const NOTHING_REMOVED: Removed = { sinceMs: 0, cleared: () => 0 };

export class Inquiry {
  readonly kafka: Kafka;
  /** Undefined if only Kafka's protocol is available. */
  readonly insight: Insight | undefined;
  readonly removed: Removed;
  readonly checked = new Set<string>();
  readonly unseen = new Set<string>();

  constructor(kafka: Kafka, insight?: Insight, removed: Removed = insight ?? NOTHING_REMOVED) {
    this.kafka = kafka;
    this.insight = insight;
    this.removed = removed;
  }

  /** Returns undefined if the cluster is too old for the check, or does not allow it to this user. */
  async check<T>(what: string, read: () => Promise<T>): Promise<T | undefined> {
    try {
      const found = await read();
      this.checked.add(what);
      return found;
    } catch (error) {
      if (!(error instanceof Refusal || error instanceof DecodeError)) throw error;
      this.unseen.add(`${what} (${error.message})`);
      return undefined;
    }
  }
}
