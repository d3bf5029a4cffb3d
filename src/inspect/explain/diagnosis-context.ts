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
   * Partitions that have records for a Fetch request, although that request has waited during the
   * whole observation.
   */
  readonly partitionsAwaitingMoreBytes?: ReadonlySet<string>;
  /** The clients of which one Fetch request has waited during the whole observation. */
  readonly waitingClientIds?: ReadonlySet<string>;
}

/** Observations of a Blumfeld broker that Kafka's protocol does not provide. */
export interface BrokerDiagnostics {
  /** Observes the members for at least this time, during which they continue to read. */
  observeMembers(group: GroupDescription, minDurationMs: number): Promise<MemberActivity>;
  /** Says which members have missed a deadline in the last minutes. */
  explainEvictions(groupId: string): readonly Cause[];
  /** Finds out why consumers skipped the records of a topic. */
  explainSkippedRecords(topic: string): Promise<readonly Cause[]>;
  /** The sum of the offsets up to which `clear` has last deleted the records of a topic. */
  getClearedOffsetSum(topic: string): number;
  /** Whether the topic existed before the latest reset. Its name is then not misspelt. */
  existedBeforeReset(topic: string): boolean;
  /** Explains a missing topic that a reset has deleted. */
  explainDeletedTopic(topic: string): Cause | undefined;
  /**
   * If the broker imitates a profile: the profile's number of brokers, which is the highest
   * replication factor that the broker accepts.
   */
  readonly imitatedBrokerCount?: number | undefined;
  /** The time of the latest reset or clear. Earlier events belong to other tests. */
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
   * Returns undefined if the cluster is too old for the check, or does not allow it to this user.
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
