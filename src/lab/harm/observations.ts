/**
 * What one broker has seen of its clients, as plain JSON. A client that fails at one broker may go
 * on at another, so only the observations of all brokers together show harm.
 *
 * `monotonicMs`, like each field that ends in `AtMs`, orders the observations. It comes from the
 * machine's monotonic clock, which all processes share and tests do not move. `timeMs` is the
 * broker's time, for people.
 */
import type { Harm, HarmFindings, HarmSubject } from './harm.ts';

/** A time for which the broker has kept a client from going on. */
export interface ClientWait {
  readonly startAtMs: number;
  readonly endAtMs: number;
  readonly worstCaseDelayName?: string | undefined;
  /** As `name=value`. */
  readonly setting?: string | undefined;
}

/** The FindCoordinator requests of a client that follow each other closely. */
export interface CoordinatorLookup {
  readonly clientId: string;
  readonly groupId: string;
  readonly beganAtMs: number;
  lastAtMs: number;
  readonly waits: ClientWait[];
}

/** After a rebalance, a member has found no committed offset for these partitions. */
export interface OffsetReset {
  readonly joinedAtMs: number;
  readonly assignedAtMs: number;
  readonly monotonicMs: number;
  readonly partitionNames: readonly string[];
  readonly waits: readonly ClientWait[];
}

export interface MemberStart {
  readonly clientId: string;
  readonly groupId: string;
  readonly timeMs: number;
  readonly beganAtMs: number;
  readonly subscribedTopics: readonly string[];
  /** Whether the consumer was a member before, and has only lost its member id. */
  readonly isRejoin: boolean;
  readonly hasOtherMembers: boolean;
  readonly waits: ClientWait[];
  /** Whether an error or a fault has ended its latest attempt to join. */
  hasFailed: boolean;
  isRefusedByDelay?: boolean;
  /** Undefined until its first assignment. */
  assignedTopics?: readonly string[];
  /** By name, each partition that it has ever had. */
  readonly partitions: Record<string, { readonly assignedAtMs: number; hasCommit?: boolean }>;
  /** The ends of its latest rebalances, or of the first ones that followed each other closely. */
  rebalancesAtMs: readonly number[];
  readonly offsetResets: OffsetReset[];
  /** Whether the broker has stopped following it in the middle of a test. */
  readonly isOutcomeUnknown?: boolean;
  leftAtMs?: number | undefined;
  disconnectedAtMs?: number | undefined;
}

/** A connection that fetches. */
export interface FetchingConnection {
  readonly clientId: string;
  readonly topics: { readonly topic: string; readonly firstAtMs: number }[];
  lastAtMs: number;
}

export interface StoredBatch {
  readonly monotonicMs: number;
  readonly firstOffset: number;
  readonly recordCount: number;
}

/** A client has asked for the end of a partition. */
export interface EndOffsetLookup {
  /** Its first attempt. */
  readonly beganAtMs: number;
  readonly monotonicMs: number;
  readonly offset: number;
  readonly waits: readonly ClientWait[];
  /** The latest batches before the offset. */
  readonly batches: readonly StoredBatch[];
}

/** A client has got the end of a partition with new records, and has not fetched from there. */
export interface UnusedEndLookup {
  readonly clientId: string;
  readonly partitionName: string;
  readonly monotonicMs: number;
  readonly lastWriteAtMs: number;
}

/** The first fetch of a connection from a partition. */
export interface FirstFetch {
  readonly clientId: string;
  readonly connectionId: number;
  readonly topic: string;
  readonly partitionName: string;
  readonly timeMs: number;
  readonly monotonicMs: number;
  /** Set if the fetch begins at the end that the client has asked for. */
  readonly endLookup?: EndOffsetLookup | undefined;
}

/** A connection has moved on to the end that its client has asked for, by reading or by a reset. */
export interface RepeatedFetch extends FirstFetch {
  /** Has only the batches from the previous fetch offset on. */
  readonly endLookup: EndOffsetLookup;
  readonly previousAtMs: number;
  /** The connection has got no records of the partition since. Undefined if that is not known. */
  readonly idleSinceAtMs: number | undefined;
}

/** A test for which the broker has written a report. */
export interface FailedTest {
  readonly startTimeMs: number;
  readonly endTimeMs: number;
  readonly endAtMs: number;
}

/** Why a request has failed. */
export interface FailureOrigin {
  readonly worstCaseDelayName?: string | undefined;
  /** The sentence about the request that has met the delay. */
  readonly raceCause?: string | undefined;
  readonly raceRemedy?: string | undefined;
  readonly isInjected: boolean;
}

/** A batch that this broker has received, and has not stored. */
export interface UnstoredWrite extends FailureOrigin {
  readonly clientId: string;
  readonly topic: string;
  readonly partitionName: string;
  readonly transactionalId: string | undefined;
  readonly timeMs: number;
  readonly monotonicMs: number;
  readonly recordCount: number;
  /** Those of its records that no later batch has had. Undefined if they were not read. */
  recordHashes: readonly number[] | undefined;
  /** With acks=0, a producer never sends a batch again. */
  readonly isUnacknowledged: boolean;
  /** Whether a fault holds it back, and may still let it through. */
  readonly isHeld: boolean;
  /** Undefined if it was dropped, or is still held. */
  readonly error: string | undefined;
  readonly lastError: string | undefined;
  readonly reason: string | undefined;
}

/** What a topic has stored, so that a retry can be recognised. */
export interface StoredRecords {
  readonly topic: string;
  /** The latest write whose records were not read. */
  unhashedWriteAtMs: number;
  readonly batches: { readonly monotonicMs: number; readonly recordHashes: readonly number[] }[];
}

/** An error after which the client has not asked this broker again. */
export interface LastError extends FailureOrigin, HarmSubject {
  readonly clientId: string;
  /** The keys of `attempts` that show a retry. */
  readonly retryKeys: readonly string[];
  readonly monotonicMs: number;
  readonly count: number;
  readonly api: string;
  /** Such as `asked for the offsets of orders-0`. */
  readonly action: string;
  readonly error: string;
  readonly reason: string | undefined;
  /** Whether correct programs end with this error, too. */
  readonly mayBeHarmless: boolean;
  /** Whether the request has made the broker create the topic that it has missed. */
  readonly createsTopic: boolean;
  /** Whether the client has asked for that, and the broker's setting forbids it. */
  readonly isCreationForbidden: boolean;
  /** Whether its connection is older than the latest reset. */
  readonly wasConnectedBeforeReset: boolean;
  /** Whether the broker has its topic by now. */
  readonly hasTopic?: boolean;
}

/** The observations between two resets. */
export interface ObservedPeriod {
  readonly startAtMs: number;
  readonly endAtMs: number;
  readonly coordinatorLookups: readonly CoordinatorLookup[];
  readonly members: readonly MemberStart[];
  readonly fetchingConnections: readonly FetchingConnection[];
  readonly firstFetches: readonly FirstFetch[];
  readonly repeatedFetches: readonly RepeatedFetch[];
  readonly unusedEndLookups: readonly UnusedEndLookup[];
  readonly writtenTopics: readonly string[];
  readonly deletedTopics: readonly string[];
  /** Those topics of `members` and `lastErrors` that are known to have no records at the end. */
  readonly emptyTopics: readonly string[];
  /** Only for the report on a whole run. */
  readonly failedTests?: readonly FailedTest[];
  /** What was not checked. */
  readonly gaps: readonly string[];
  readonly unstoredWrites: readonly UnstoredWrite[];
  readonly storedRecords: readonly StoredRecords[];
  readonly lastErrors: readonly LastError[];
  /** The latest request of each client on each resource. */
  readonly attempts: readonly (readonly [key: string, monotonicMs: number])[];
  /** These need no observations of other brokers. */
  readonly harms: readonly Harm[];
}

export interface HarmObservations {
  readonly nodeId: number;
  readonly brokerIds: readonly number[];
  /** The value of `--worst-case`. */
  readonly worstCase: string | undefined;
  /** Earlier harms are not reported. By the broker's clock. */
  readonly sinceMs: number;
  /** A node of a cluster gets a new observer at each start. */
  readonly startedAtMs: number;
  /** The broker has dropped its observations from before this time. */
  readonly completeFromAtMs: number;
  readonly periods: readonly ObservedPeriod[];
  /** What was concluded from observations that are no longer kept. */
  readonly earlierFindings: HarmFindings;
}
