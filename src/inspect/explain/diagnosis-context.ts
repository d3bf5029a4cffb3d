/**
 * The sources that one explanation reads, and the lists of the checks that it has completed or
 * skipped.
 */
import type { GroupDescription } from '../../admin/group-kinds.ts';
import type { Kafka } from '../../client/kafka.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { Cause, Summary } from './cause.ts';
import { buildConnectionFlags, type ConnectionFlags } from './tool-command.ts';

export interface MemberFetchPosition {
  readonly clientId: string;
  readonly fetchOffset: number;
  /** Whether the member has fetched the same records repeatedly. */
  readonly refetchesSameRecords: boolean;
}

/** What the members of a group have sent to the broker. */
export interface MemberActivity {
  readonly causes: readonly Cause[];
  /** Fetch positions by partition. The keys come from `toPartitionKey`. */
  readonly positions: ReadonlyMap<string, MemberFetchPosition>;
  /** Assigned partitions that no member fetches. */
  readonly unfetchedPartitions: ReadonlySet<string>;
  /**
   * Whether the members' latest offset lookup asked for the earliest or the latest offset.
   * Consumers make this lookup for auto.offset.reset.
   */
  readonly lastOffsetLookup?: 'earliest' | 'latest' | undefined;
  /** The ids of the members whose connection is open. */
  readonly connectedMemberIds?: ReadonlySet<string>;
  /**
   * The partitions that have records although their Fetch request has waited during the whole
   * observation, as it does for a high fetch.min.bytes.
   */
  readonly partitionsAwaitingMoreBytes?: ReadonlySet<string>;
  /** The ids of the clients that have had a Fetch request waiting during the whole observation. */
  readonly waitingClientIds?: ReadonlySet<string>;
}

/** Observations of a Blumfeld broker that Kafka's protocol does not provide. */
export interface BrokerDiagnostics {
  /**
   * Watches the requests of the group's members for at least `minDurationMs`, without disturbing
   * them.
   */
  observeMembers(group: GroupDescription, minDurationMs: number): Promise<MemberActivity>;
  /** Says which members have missed a deadline in the last minutes. */
  explainEvictions(groupId: string): readonly Cause[];
  /** Finds out why consumers skipped the records of a topic. */
  explainSkippedRecords(topic: string): Promise<readonly Cause[]>;
  /**
   * The sum, over the topic's partitions, of the offsets up to which a test's latest `clear()` has
   * deleted the records.
   */
  getClearedOffsetSum(topic: string): number;
  /**
   * Whether the topic existed before a test last reset the broker. Such a topic is not suspected of
   * being a misspelling.
   */
  existedBeforeReset(topic: string): boolean;
  /** Returns a cause if a test's reset of the broker has deleted this topic. */
  explainDeletedTopic(topic: string): Cause | undefined;
  /**
   * If the broker imitates another cluster (`--like FILE`): that cluster's number of brokers. The
   * broker accepts replication factors up to this number.
   */
  readonly imitatedBrokerCount?: number | undefined;
  /** When a test last reset or cleared the broker. Earlier events belong to other tests. */
  readonly sinceMs: number;
}

export interface DiagnosisFindings {
  /** Whether a group makes progress, and how fast. */
  readonly summary?: Summary;
  /** Problems that were seen, the most important first. */
  readonly causes: readonly Cause[];
  /** A problem that was seen without its reason. */
  readonly symptom?: Cause | undefined;
  /**
   * Possible causes, the most likely first. An entry whose `basis` is not `guess` is reported as a
   * certain cause.
   */
  readonly guesses?: readonly Cause[];
  /**
   * Whether an expected client is absent. An error of a client that could not be identified may
   * then be the reason.
   */
  readonly isClientMissing?: boolean;
  /** What to report if there is no problem. */
  readonly findingIfHealthy?: Cause;
}

/**
 * What the resets and clears between tests have removed, so that an explanation ignores earlier
 * tests.
 */
export type ResetHistory = Pick<BrokerDiagnostics, 'sinceMs' | 'getClearedOffsetSum'>;

const EMPTY_RESET_HISTORY: ResetHistory = { sinceMs: 0, getClearedOffsetSum: () => 0 };

export class DiagnosisContext {
  readonly kafka: Kafka;
  /** Undefined if only Kafka's protocol is available. */
  readonly brokerDiagnostics: BrokerDiagnostics | undefined;
  readonly resetHistory: ResetHistory;
  readonly connectionFlags: ConnectionFlags;
  readonly completedChecks = new Set<string>();
  readonly skippedChecks = new Set<string>();

  constructor(
    kafka: Kafka,
    brokerDiagnostics?: BrokerDiagnostics,
    resetHistory: ResetHistory = brokerDiagnostics ?? EMPTY_RESET_HISTORY,
    commandConfigFile?: string,
  ) {
    this.connectionFlags = buildConnectionFlags(kafka, commandConfigFile);
    this.kafka = kafka;
    this.brokerDiagnostics = brokerDiagnostics;
    this.resetHistory = resetHistory;
  }

  /**
   * Runs `read`, and adds `description` to the completed checks. If the cluster refuses the read or
   * sends an undecodable response, adds it to the skipped checks instead, and returns undefined.
   */
  async readIfAvailable<T>(description: string, read: () => Promise<T>): Promise<T | undefined> {
    try {
      const result = await read();
      this.completedChecks.add(description);
      return result;
    } catch (error) {
      if (!(error instanceof Refusal || error instanceof DecodeError)) throw error;
      this.skippedChecks.add(`${description} (${error.message})`);
      return undefined;
    }
  }
}
