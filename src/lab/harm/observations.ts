/**
 * What one broker has seen of its clients, as plain JSON. A client that fails at one broker may go
 * on at another, so only the observations of all brokers together show harm, such as a lost write.
 *
 * `monotonicMs`, like each field that ends in `AtMs`, orders the observations. It comes from the
 * machine's monotonic clock, which all processes share and tests do not move. `timeMs` is the
 * broker's time, which reports show.
 */
import type { Harm, HarmFindings, HarmSubject } from './harm.ts';

/** A span of time in which a client had to wait for the broker. */
export interface ClientWait {
  readonly startAtMs: number;
  readonly endAtMs: number;
  readonly worstCaseDelayName?: string | undefined;
  /** The broker setting that caused the wait, as `name=value`. */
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

/** The partitions for which a member has found no committed offset after a rebalance. */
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
  /** Whether an error or a fault has ended the member's latest attempt to join. */
  hasFailed: boolean;
  isRefusedByDelay?: boolean;
  /** The topics of the member's latest assignment; undefined until its first one. */
  assignedTopics?: readonly string[];
  /** Each partition that the member has ever been assigned, by partition name. */
  readonly partitions: Record<string, { readonly assignedAtMs: number; hasCommit?: boolean }>;
  /**
   * When the member's latest rebalances ended. The list stops changing once it shows frequent
   * rebalances.
   */
  rebalancesAtMs: readonly number[];
  readonly offsetResets: OffsetReset[];
  /**
   * Whether the broker stopped tracking the member in the middle of a test, because it had too many
   * observations. It is then unknown whether the member went on.
   */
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

/** A ListOffsets request of a client for the end offset of a partition, with its result. */
export interface EndOffsetLookup {
  /** When the client first asked. Failed attempts count, too. */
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
  /** The client's lookup of the end offset, if the fetch begins at that offset. */
  readonly endLookup?: EndOffsetLookup | undefined;
}

/**
 * A fetch with which a connection has moved on to the end offset that its client has asked for,
 * either by reading or by an offset reset.
 */
export interface RepeatedFetch extends FirstFetch {
  /**
   * The lookup of that end offset. Its `batches` are only those from the previous fetch offset on.
   */
  readonly endLookup: EndOffsetLookup;
  readonly previousAtMs: number;
  /**
   * Since when the connection has got no records of the partition. Undefined if that is not known.
   */
  readonly idleSinceAtMs: number | undefined;
}

/** The time span of a test for which a failure report was requested. */
export interface FailedTest {
  readonly startTimeMs: number;
  readonly endTimeMs: number;
  readonly endAtMs: number;
}

/** The injected fault or the delay of `--worst-case` that made a request fail, if any. */
export interface FailureOrigin {
  readonly worstCaseDelayName?: string | undefined;
  /** The sentence that describes how the request ran into the delay of `--worst-case`. */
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
  /**
   * The hashes of the batch's records that no later batch has contained. Undefined if the records
   * were not decoded.
   */
  recordHashes: readonly number[] | undefined;
  /** Whether this broker has stored a batch that may be a retry, and could not compare the two. */
  hasUncomparedRetry?: boolean;
  /** Whether the request had acks=0, with which a producer never sends a batch again. */
  readonly isUnacknowledged: boolean;
  /** Whether a fault holds the batch back, and may still let it through. */
  readonly isHeld: boolean;
  /** The first error. Undefined if a fault has dropped the batch, or still holds it. */
  readonly error: string | undefined;
  readonly lastError: string | undefined;
  readonly reason: string | undefined;
  /** Set if the batch is malformed. It is equal for equal mistakes. */
  readonly mistake: string | undefined;
  /** The times of the first and the latest attempt that got NOT_LEADER_OR_FOLLOWER. */
  readonly notLeaderAttempts: Attempts | undefined;
}

export interface Attempts {
  readonly count: number;
  readonly firstAtMs: number;
  readonly lastAtMs: number;
}

/** When a client has sent its latest Metadata requests. */
export interface MetadataRequests {
  readonly clientId: string;
  readonly timesAtMs: number[];
  /** The time of the latest request that was dropped from `timesAtMs`. */
  droppedAtMs: number;
}

export interface HashedBatch {
  readonly clientId: string;
  readonly monotonicMs: number;
  readonly recordHashes: readonly number[];
}

/** The hashes of the records that a topic has stored, by which a retry is recognised. */
export interface StoredRecords {
  readonly topic: string;
  /**
   * The time of the latest write that could not be compared by hashes. Such a write may have been
   * the retry of any earlier unstored write.
   */
  unhashedWriteAtMs: number;
  readonly batches: HashedBatch[];
}

/** An error after which the client has not asked this broker again. */
export interface LastError extends FailureOrigin, HarmSubject {
  readonly clientId: string;
  /** The keys under which a retry would appear in `ObservedPeriod.attempts`. */
  readonly retryKeys: readonly string[];
  readonly monotonicMs: number;
  readonly count: number;
  readonly api: string;
  /** What the client did, such as `asked for the offsets of orders-0`. */
  readonly action: string;
  readonly error: string;
  readonly reason: string | undefined;
  /** Whether correct programs end with this error, too. */
  readonly mayBeHarmless: boolean;
  /** Whether the request has made the broker create the missing topic. */
  readonly createsTopic: boolean;
  /**
   * Whether the client has asked the broker to create the topic, and auto.create.topics.enable
   * forbids it.
   */
  readonly isCreationForbidden: boolean;
  /** Whether the client's connection is older than the latest reset. */
  readonly wasConnectedBeforeReset: boolean;
  /** Whether the topic exists at the end of the period. */
  readonly hasTopic?: boolean;
}

/**
 * The observations from one reset or clear to the next. Too many observations also end a period.
 */
/** What the imitated release of Kafka has kept consumers from doing. */
export interface ReleaseObstacles {
  /** The clients that have sent a request of consumers in a version that the broker refuses. */
  readonly refusedClientIds: readonly string[];
  /**
   * For each group whose coordinator a client has looked up, if the release lacks a group protocol:
   * the harm in case that no broker gets another request for the group.
   */
  readonly possibleHarms: readonly Harm[];
  readonly usedGroupIds: readonly string[];
}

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
  /** The tests that failed in this period. Set only for the report on a whole run. */
  readonly failedTests?: readonly FailedTest[];
  readonly releaseObstacles?: ReleaseObstacles;
  /** Sentences that tell the user what was not checked. */
  readonly gaps: readonly string[];
  readonly unstoredWrites: readonly UnstoredWrite[];
  readonly storedRecords: readonly StoredRecords[];
  readonly metadataRequests: readonly MetadataRequests[];
  readonly lastErrors: readonly LastError[];
  /**
   * For each key of a client, API and resource: the time of the latest request. It shows whether an
   * error from another broker was retried here.
   */
  readonly attempts: readonly (readonly [key: string, monotonicMs: number])[];
  /** The harms that this broker can conclude without the observations of other brokers. */
  readonly harms: readonly Harm[];
}

export interface HarmObservations {
  readonly nodeId: number;
  readonly brokerIds: readonly number[];
  /** The value of `--worst-case`. */
  readonly worstCase: string | undefined;
  /** Harms before this time, by the broker's clock, are not reported. */
  readonly sinceMs: number;
  /**
   * When the broker began to observe its clients. A node of a cluster begins anew at each start.
   */
  readonly startedAtMs: number;
  /** The broker has dropped its observations from before this time. */
  readonly completeFromAtMs: number;
  readonly periods: readonly ObservedPeriod[];
  /** The harms that were found in older observations, before these were dropped. */
  readonly earlierFindings: HarmFindings;
}
