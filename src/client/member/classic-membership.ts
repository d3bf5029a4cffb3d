/**
 * A member's side of the classic protocol: JoinGroup, SyncGroup and Heartbeat. Like Java's consumer
 * with its default assignors, the member gives up all partitions before each rebalance. That is
 * also valid in a group whose other members are cooperative.
 */
import { CONSUMER_PROTOCOL_TYPE } from '../../wire/consumer-protocol.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { Refusal } from '../../wire/refusal.ts';
import { randomUuid } from '../../wire/uuid.ts';
import type { ApiResponse, ApiRequest, RequestOptions } from '../kafka.ts';
import type { TopicPartition } from '../partition-offsets.ts';
import { throwOnErrorCode } from '../protocol-errors.ts';
import { RetryBackoff } from '../retries.ts';
import { WakeableSleeper } from './wakeable-sleeper.ts';
import { runAssignor, ASSIGNOR_NAMES, type AssignorName } from './assignors.ts';
import {
  encodeMemberAssignment,
  encodeJoinMetadata,
  NO_PREVIOUS_ASSIGNMENT,
  decodeAssignedPartitions,
  type PreviousAssignment,
  decodeSubscriber,
} from './classic-metadata.ts';
import { type GroupContext, HEARTBEAT_CONNECTION_KEY, type Membership } from './group.ts';
import type { OwnedPartitions } from './owned-partitions.ts';
import type { Subscription } from './subscription.ts';

export interface ClassicProtocolOptions {
  /** The assignors that the member offers, in the order of preference. Default: all. */
  readonly assignors?: readonly AssignorName[] | undefined;
  readonly sessionTimeoutMs?: number | undefined;
  readonly heartbeatIntervalMs?: number | undefined;
}

const SESSION_TIMEOUT_MS = 45_000;
const HEARTBEAT_INTERVAL_MS = 3000;
const NO_GENERATION = -1;
const STATIC_JOIN_VERSION = 5;
const BATCHED_LEAVE_VERSION = 3;

/** After these errors, the member joins again. */
const REJOIN_ERROR_CODES: ReadonlySet<number> = new Set([
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.UNKNOWN_MEMBER_ID,
]);

/**
 * Error messages for the user, because the responses of the classic protocol contain only error
 * codes.
 */
const REASON_BY_ERROR_CODE: ReadonlyMap<number, string> = new Map([
  [ErrorCode.FENCED_INSTANCE_ID, 'another member has joined with the same group.instance.id'],
  [
    ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
    'its members are no consumers, or have no assignor in common with this member',
  ],
  [
    ErrorCode.INVALID_SESSION_TIMEOUT,
    'session.timeout.ms is not between group.min.session.timeout.ms and group.max.session.timeout.ms',
  ],
  [ErrorCode.GROUP_MAX_SIZE_REACHED, 'it has as many members as group.max.size allows'],
]);

export class ClassicMembership implements Membership {
  memberId = '';
  epoch = NO_GENERATION;
  readonly #group: GroupContext;
  readonly #options: ClassicProtocolOptions;
  readonly #subscription: Subscription;
  readonly #ownedPartitions: OwnedPartitions;
  /**
   * A unique `connectionKey`, so that this member joins over its own connection. The coordinator
   * holds a JoinGroup request, which would block that of another member of the same client.
   */
  readonly #joinConnectionKey: string;
  #previousAssignment: PreviousAssignment = NO_PREVIOUS_ASSIGNMENT;
  /** The topics in the last JoinGroup request. */
  #joinedTopics: readonly string[] = [];
  /**
   * The partition counts, as text, from which this member last computed the assignment as the
   * group's leader. If they change, it joins again.
   */
  #assignedCountsFingerprint = '';
  #rejoinTrigger: WakeableSleeper | undefined;

  constructor(
    group: GroupContext,
    options: ClassicProtocolOptions,
    subscription: Subscription,
    ownedPartitions: OwnedPartitions,
  ) {
    this.#group = group;
    this.#options = options;
    this.#subscription = subscription;
    this.#ownedPartitions = ownedPartitions;
    this.#joinConnectionKey = `join ${randomUuid(group.kafka.random)}`;
  }

  async run(): Promise<void> {
    const { kafka, instanceId, signal } = this.#group;
    const retryForever = <T>(attempt: () => Promise<T>): Promise<T> =>
      new RetryBackoff(kafka, Infinity).run(attempt, signal);

    if (instanceId !== null) {
      const supportsStaticMembers = await retryForever(() =>
        kafka.supportsApi('joinGroup', STATIC_JOIN_VERSION),
      );
      if (!supportsStaticMembers) {
        throw new Refusal(
          'conflict',
          'group.instance.id needs Apache Kafka 2.3 or later; remove this config',
        );
      }
    }

    let rejoinRetries = new RetryBackoff(kafka, Infinity);
    while (!signal.aborted) {
      const partitions = await retryForever(() => this.#join());
      if (partitions === undefined) {
        await rejoinRetries.pause(signal);
        continue;
      }
      rejoinRetries = new RetryBackoff(kafka, Infinity);

      // Keeps the read positions only if the member has missed no generation. In a missed
      // generation, another member may have read its partitions.
      const isNextGeneration = this.epoch === this.#previousAssignment.generationId + 1;
      this.#ownedPartitions.add(partitions, isNextGeneration);
      this.#previousAssignment = { owned: partitions, generationId: this.epoch };
      await this.#heartbeatUntilRebalance();
    }
  }

  onMetadata(): void {
    const hasChanged =
      this.#subscription.topics.join() !== this.#joinedTopics.join() ||
      this.#partitionCountsFingerprint !== this.#assignedCountsFingerprint;
    if (hasChanged) this.#rejoinTrigger?.wake();
  }

  /**
   * Sends LeaveGroup, except for a static member. That stays in the group until its session ends,
   * so that its restart causes no rebalance.
   */
  async leave(signal: AbortSignal): Promise<void> {
    const { kafka, groupId, instanceId } = this.#group;
    const { memberId } = this;
    if (memberId === '' || instanceId !== null) return;

    const isBatched = await kafka.supportsApi('leaveGroup', BATCHED_LEAVE_VERSION);
    const request = isBatched ? { groupId, members: [{ memberId }] } : { groupId, memberId };
    await kafka.sendToCoordinator(groupId, 'leaveGroup', request, {
      connectionKey: HEARTBEAT_CONNECTION_KEY,
      signal,
    });
  }

  get #partitionCountsFingerprint(): string {
    return [...this.#subscription.groupPartitionCounts].join();
  }

  /**
   * The options for JoinGroup and SyncGroup, which the coordinator holds until the other members
   * are ready.
   */
  get #rebalanceRequestOptions(): RequestOptions {
    return {
      connectionKey: this.#joinConnectionKey,
      brokerWaitMs: this.#group.rebalanceTimeoutMs,
      signal: this.#group.signal,
    };
  }

  /** Returns the member's partitions, or undefined if it has to join again. */
  async #join(): Promise<TopicPartition[] | undefined> {
    const { kafka, groupId, instanceId: groupInstanceId } = this.#group;
    let joinResponse = await this.#requestJoin();
    if (joinResponse.errorCode === ErrorCode.MEMBER_ID_REQUIRED) {
      this.memberId = joinResponse.memberId;
      joinResponse = await this.#requestJoin();
    }
    if (!this.#handleErrorCode(joinResponse.errorCode)) return undefined;

    const { memberId, generationId, protocolName } = joinResponse;
    this.memberId = memberId;
    this.epoch = generationId;

    const assignments = await this.#computeAssignments(joinResponse);
    const protocolType = CONSUMER_PROTOCOL_TYPE;
    const request = {
      groupId,
      generationId,
      memberId,
      groupInstanceId,
      protocolType,
      protocolName,
      assignments,
    };

    const syncResponse = await kafka.sendToCoordinator(
      groupId,
      'syncGroup',
      request,
      this.#rebalanceRequestOptions,
    );
    if (!this.#handleErrorCode(syncResponse.errorCode)) return undefined;

    // Drops partitions of topics that this member has not subscribed to. Some clients, as the
    // group's leader, assume that all members subscribe to the same topics.
    const topics = new Set(this.#joinedTopics);
    return decodeAssignedPartitions(syncResponse.assignment).filter(({ topic }) =>
      topics.has(topic),
    );
  }

  #requestJoin(): Promise<ApiResponse<'joinGroup'>> {
    const { kafka, groupId, instanceId, rebalanceTimeoutMs } = this.#group;
    const { assignors = ASSIGNOR_NAMES, heartbeatIntervalMs = HEARTBEAT_INTERVAL_MS } =
      this.#options;
    this.#joinedTopics = this.#subscription.topics;

    const request = {
      groupId,
      sessionTimeoutMs:
        this.#options.sessionTimeoutMs ?? Math.max(SESSION_TIMEOUT_MS, 3 * heartbeatIntervalMs),
      rebalanceTimeoutMs,
      memberId: this.memberId,
      groupInstanceId: instanceId,
      protocolType: CONSUMER_PROTOCOL_TYPE,
      protocols: assignors.map((name) => ({
        name,
        metadata: encodeJoinMetadata(name, this.#joinedTopics, this.#previousAssignment),
      })),
    };
    return kafka.sendToCoordinator(groupId, 'joinGroup', request, this.#rebalanceRequestOptions);
  }

  /**
   * Runs the assignor if this member is the group's leader. Other members get no list of members,
   * and return no assignments.
   */
  async #computeAssignments({
    members,
    protocolName,
    skipAssignment,
  }: ApiResponse<'joinGroup'>): Promise<ApiRequest<'syncGroup'>['assignments']> {
    const assignor = protocolName as AssignorName;
    const subscribers = members.map((member) => decodeSubscriber(assignor, member));
    await this.#subscription.watchGroupTopics(subscribers.flatMap(({ topics }) => [...topics]));
    this.#assignedCountsFingerprint = this.#partitionCountsFingerprint;
    if (skipAssignment || subscribers.length === 0) return [];

    const partitionsByMember = runAssignor(
      assignor,
      subscribers,
      this.#subscription.groupPartitionCounts,
    );
    return [...partitionsByMember].map(([{ memberId }, partitions]) => ({
      memberId,
      assignment: encodeMemberAssignment(partitions),
    }));
  }

  /** Sends heartbeats until the next rebalance has begun and the partitions are given up. */
  async #heartbeatUntilRebalance(): Promise<void> {
    const { kafka, signal, runInBackground } = this.#group;
    const generationController = new AbortController();
    const rejoinTrigger = new WakeableSleeper(kafka.clock);
    this.#rejoinTrigger = rejoinTrigger;

    this.onMetadata();
    runInBackground(this.#sendHeartbeats(rejoinTrigger, generationController.signal));

    try {
      await rejoinTrigger.sleep(Infinity, signal);
      if (!signal.aborted) {
        await this.#ownedPartitions.revoke(this.#ownedPartitions.topicPartitions);
      }
    } finally {
      generationController.abort();
    }
  }

  async #sendHeartbeats(rejoinTrigger: WakeableSleeper, signal: AbortSignal): Promise<void> {
    const { kafka, groupId, instanceId: groupInstanceId } = this.#group;
    const request = { groupId, generationId: this.epoch, memberId: this.memberId, groupInstanceId };
    const sleeper = new WakeableSleeper(kafka.clock);
    const isAborted = (): boolean => signal.aborted || this.#group.signal.aborted;

    const send = async (): Promise<void> => {
      const { errorCode } = await kafka.sendToCoordinator(groupId, 'heartbeat', request, {
        connectionKey: HEARTBEAT_CONNECTION_KEY,
        signal,
      });
      if (!isAborted() && !this.#handleErrorCode(errorCode)) rejoinTrigger.wake();
    };

    for (;;) {
      await sleeper.sleep(this.#options.heartbeatIntervalMs ?? HEARTBEAT_INTERVAL_MS, signal);
      if (isAborted()) return;

      try {
        await new RetryBackoff(kafka, Infinity).run(send, signal);
      } catch (error) {
        if (!isAborted()) throw error;
      }
    }
  }

  /**
   * Returns true for NONE, and false if the member has to join again. Throws a Refusal for other
   * errors.
   */
  #handleErrorCode(errorCode: number): boolean {
    if (!REJOIN_ERROR_CODES.has(errorCode)) {
      throwOnErrorCode(
        `group ${this.#group.groupId}`,
        'does not accept this member',
        errorCode,
        REASON_BY_ERROR_CODE.get(errorCode),
      );
      return true;
    }

    if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID) this.memberId = '';
    // The group has moved on without this member, so other members may already own its partitions.
    if (errorCode !== ErrorCode.REBALANCE_IN_PROGRESS) this.#ownedPartitions.handlePartitionsLost();
    return false;
  }
}
