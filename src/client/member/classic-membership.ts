/**
 * A member's side of the classic protocol: JoinGroup, SyncGroup and Heartbeat. Like Java's consumer with its default assignors,
 * the member gives up all partitions before each rebalance. That is also valid in a group whose other members are cooperative.
 */
import { CONSUMER_PROTOCOL_TYPE } from '../../wire/consumer-protocol.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { Refusal } from '../../wire/refusal.ts';
import { randomUuid } from '../../wire/uuid.ts';
import type { Answer, Draft, RequestOptions } from '../kafka.ts';
import type { TopicPartition } from '../partition-offsets.ts';
import { refuse } from '../refused.ts';
import { Retries } from '../retries.ts';
import { Alarm } from './alarm.ts';
import { assign, ASSIGNOR_NAMES, type AssignorName } from './assignors.ts';
import { assignmentOf, metadataFor, NO_PREVIOUS, partitionsIn, type Previous, subscriberOf } from './classic-metadata.ts';
import { type Group, HEARTBEAT_LANE, type Membership } from './group.ts';
import type { OwnedPartitions } from './owned-partitions.ts';
import type { Subscription } from './subscription.ts';

export interface ClassicOptions {
  /** In the order of preference. Default: all. */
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
const REJOIN: ReadonlySet<number> = new Set([
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.UNKNOWN_MEMBER_ID,
]);

/** The responses of this protocol have no error messages. */
const REASONS: ReadonlyMap<number, string> = new Map([
  [ErrorCode.FENCED_INSTANCE_ID, 'another member has joined with the same group.instance.id'],
  [ErrorCode.INCONSISTENT_GROUP_PROTOCOL, 'its members are no consumers, or have no assignor in common with this member'],
  [
    ErrorCode.INVALID_SESSION_TIMEOUT,
    'session.timeout.ms is not between group.min.session.timeout.ms and group.max.session.timeout.ms',
  ],
  [ErrorCode.GROUP_MAX_SIZE_REACHED, 'it has as many members as group.max.size allows'],
]);

export class ClassicMembership implements Membership {
  memberId = '';
  epoch = NO_GENERATION;
  readonly #group: Group;
  readonly #o: ClassicOptions;
  readonly #subscription: Subscription;
  readonly #owned: OwnedPartitions;
  /** Two members with one client must not wait behind each other. */
  readonly #joinLane: string;
  #previous: Previous = NO_PREVIOUS;
  /** The topics in the last JoinGroup request. */
  #joinedTopics: readonly string[] = [];
  /** The partition counts that this member has used as the leader. */
  #assignedCounts = '';
  #rejoin: Alarm | undefined;

  constructor(group: Group, o: ClassicOptions, subscription: Subscription, owned: OwnedPartitions) {
    this.#group = group;
    this.#o = o;
    this.#subscription = subscription;
    this.#owned = owned;
    this.#joinLane = `join ${randomUuid(group.kafka.random)}`;
  }

  async run(): Promise<void> {
    const { kafka, instanceId, signal } = this.#group;
    const untilDone = <T>(attempt: () => Promise<T>): Promise<T> => new Retries(kafka, Infinity).run(attempt, signal);
    if (instanceId !== null && !(await untilDone(() => kafka.takes('joinGroup', STATIC_JOIN_VERSION))))
      throw new Refusal('conflict', 'group.instance.id needs Apache Kafka 2.3 or later; remove this config');
    for (let rejoins = new Retries(kafka, Infinity); !signal.aborted; ) {
      const partitions = await untilDone(() => this.#join());
      if (partitions === undefined) {
        await rejoins.pause(signal);
        continue;
      }
      rejoins = new Retries(kafka, Infinity);
      this.#owned.add(partitions, this.epoch === this.#previous.generationId + 1);
      this.#previous = { owned: partitions, generationId: this.epoch };
      await this.#stay();
    }
  }

  onMetadata(): void {
    const hasChanged = this.#subscription.topics.join() !== this.#joinedTopics.join() || this.#counts !== this.#assignedCounts;
    if (hasChanged) this.#rejoin?.ring();
  }

  /** A static member stays in the group until its session ends, so that its restart causes no rebalance. */
  async leave(signal: AbortSignal): Promise<void> {
    const { kafka, groupId, instanceId } = this.#group;
    const { memberId } = this;
    if (memberId === '' || instanceId !== null) return;
    const isBatched = await kafka.takes('leaveGroup', BATCHED_LEAVE_VERSION);
    const request = isBatched ? { groupId, members: [{ memberId }] } : { groupId, memberId };
    await kafka.coordinator(groupId, 'leaveGroup', request, { lane: HEARTBEAT_LANE, signal });
  }

  get #counts(): string {
    return [...this.#subscription.groupCounts].join();
  }

  /** The coordinator holds JoinGroup and SyncGroup until the other members are ready. */
  get #waiting(): RequestOptions {
    return { lane: this.#joinLane, waitsMs: this.#group.rebalanceTimeoutMs, signal: this.#group.signal };
  }

  /** Returns the member's partitions, or undefined if it has to join again. */
  async #join(): Promise<TopicPartition[] | undefined> {
    const { kafka, groupId, instanceId: groupInstanceId } = this.#group;
    let joined = await this.#requestJoin();
    if (joined.errorCode === ErrorCode.MEMBER_ID_REQUIRED) {
      this.memberId = joined.memberId;
      joined = await this.#requestJoin();
    }
    if (!this.#accepts(joined.errorCode)) return undefined;
    const { memberId, generationId, protocolName } = joined;
    this.memberId = memberId;
    this.epoch = generationId;
    const assignments = await this.#assignments(joined);
    const protocolType = CONSUMER_PROTOCOL_TYPE;
    const request = { groupId, generationId, memberId, groupInstanceId, protocolType, protocolName, assignments };
    const synced = await kafka.coordinator(groupId, 'syncGroup', request, this.#waiting);
    if (!this.#accepts(synced.errorCode)) return undefined;
    // The leaders of some clients assume that all members subscribe to the same topics.
    const topics = new Set(this.#joinedTopics);
    return partitionsIn(synced.assignment).filter(({ topic }) => topics.has(topic));
  }

  #requestJoin(): Promise<Answer<'joinGroup'>> {
    const { kafka, groupId, instanceId, rebalanceTimeoutMs } = this.#group;
    const { assignors = ASSIGNOR_NAMES, heartbeatIntervalMs = HEARTBEAT_INTERVAL_MS } = this.#o;
    this.#joinedTopics = this.#subscription.topics;
    const request = {
      groupId,
      sessionTimeoutMs: this.#o.sessionTimeoutMs ?? Math.max(SESSION_TIMEOUT_MS, 3 * heartbeatIntervalMs),
      rebalanceTimeoutMs,
      memberId: this.memberId,
      groupInstanceId: instanceId,
      protocolType: CONSUMER_PROTOCOL_TYPE,
      protocols: assignors.map((name) => ({ name, metadata: metadataFor(name, this.#joinedTopics, this.#previous) })),
    };
    return kafka.coordinator(groupId, 'joinGroup', request, this.#waiting);
  }

  /** Only the leader gets the list of members. */
  async #assignments({ members, protocolName, skipAssignment }: Answer<'joinGroup'>): Promise<Draft<'syncGroup'>['assignments']> {
    const assignor = protocolName as AssignorName;
    const subscribers = members.map((member) => subscriberOf(assignor, member));
    await this.#subscription.watchGroup(subscribers.flatMap(({ topics }) => [...topics]));
    this.#assignedCounts = this.#counts;
    if (skipAssignment || subscribers.length === 0) return [];
    const shares = assign(assignor, subscribers, this.#subscription.groupCounts);
    return [...shares].map(([{ memberId }, partitions]) => ({ memberId, assignment: assignmentOf(partitions) }));
  }

  /** Sends heartbeats until the next rebalance has begun and the partitions are given up. */
  async #stay(): Promise<void> {
    const { kafka, signal, spawn } = this.#group;
    const generation = new AbortController();
    const rejoin = new Alarm(kafka.clock);
    this.#rejoin = rejoin;
    this.onMetadata();
    spawn(this.#sendHeartbeats(rejoin, generation.signal));
    try {
      await rejoin.sleep(Infinity, signal);
      if (!signal.aborted) await this.#owned.revoke(this.#owned.all);
    } finally {
      generation.abort();
    }
  }

  async #sendHeartbeats(rejoin: Alarm, signal: AbortSignal): Promise<void> {
    const { kafka, groupId, instanceId: groupInstanceId } = this.#group;
    const request = { groupId, generationId: this.epoch, memberId: this.memberId, groupInstanceId };
    const interval = new Alarm(kafka.clock);
    const isOver = (): boolean => signal.aborted || this.#group.signal.aborted;
    const send = async (): Promise<void> => {
      const { errorCode } = await kafka.coordinator(groupId, 'heartbeat', request, { lane: HEARTBEAT_LANE, signal });
      if (!isOver() && !this.#accepts(errorCode)) rejoin.ring();
    };
    for (;;) {
      await interval.sleep(this.#o.heartbeatIntervalMs ?? HEARTBEAT_INTERVAL_MS, signal);
      if (isOver()) return;
      try {
        await new Retries(kafka, Infinity).run(send, signal);
      } catch (thrown) {
        if (!isOver()) throw thrown;
      }
    }
  }

  /** Returns false if the member has to join again. Throws a Refusal for other errors. */
  #accepts(errorCode: number): boolean {
    if (!REJOIN.has(errorCode)) {
      refuse(`group ${this.#group.groupId}`, 'does not accept this member', errorCode, REASONS.get(errorCode));
      return true;
    }
    if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID) this.memberId = '';
    if (errorCode !== ErrorCode.REBALANCE_IN_PROGRESS) this.#owned.lose();
    return false;
  }
}
