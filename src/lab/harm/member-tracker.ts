/** Follows each new member of a consumer group to its assignment and its committed offsets. */
import { appendToMultiMap } from '../../basics/map-entries.ts';
import {
  CONSUMER_PROTOCOL_TYPE,
  decodeAssignment,
  decodeSubscribedTopics,
} from '../../wire/consumer-protocol.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { GROUP_KEY_TYPE } from '../../wire/special-values.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import { truncateToLimitMemory } from '../client-errors.ts';
import { getConnectionActivity } from '../client-notes.ts';
import type { RequestAnnotations } from '../requests/request-notes.ts';
import type { ClientWait, CoordinatorLookup, MemberStart, ObservedPeriod } from './observations.ts';
import {
  addWait,
  type ObservedRequest,
  type ResponseListener,
  type TrackerContext,
} from './observed-request.ts';

type Assignment = readonly { readonly topic: string; readonly partitions: readonly number[] }[];

interface PendingRequest {
  readonly monotonicMs: number;
  readonly annotations: RequestAnnotations;
  /** The broker setting that makes the request wait, as `name=value`. */
  readonly setting: string | undefined;
}

interface Rebalance {
  readonly joinedAtMs: number;
  readonly assignedAtMs: number;
  /**
   * The assigned partitions whose committed offsets the member has not fetched since this
   * rebalance.
   */
  readonly uncheckedPartitions: Set<string>;
}

const REBALANCE_DELAY_SETTING = 'group.initial.rebalance.delay.ms';
/**
 * The longest pause after a FindCoordinator request that still counts as part of the same attempt
 * to find and join a group.
 */
export const MAX_LOOKUP_PAUSE_MS = 3000;
const FREQUENT_REBALANCE_COUNT = 4;
const FREQUENT_REBALANCE_WINDOW_MS = 30_000;
const MAX_NAMES = 100;
const MAX_PARTITIONS_PER_MEMBER = 1000;

/** With these error codes, a member's attempt to join has not failed. */
const JOIN_PROGRESS_CODES: ReadonlySet<number> = new Set([
  ErrorCode.NONE,
  ErrorCode.MEMBER_ID_REQUIRED,
  ErrorCode.REBALANCE_IN_PROGRESS,
]);

export const hasFrequentRebalances = ({ rebalancesAtMs }: MemberStart): boolean =>
  rebalancesAtMs.length >= FREQUENT_REBALANCE_COUNT;

export class MemberTracker {
  observationCount = 0;
  readonly #context: TrackerContext;
  readonly #lookups: CoordinatorLookup[] = [];
  readonly #lookupByConnection = new WeakMap<object, CoordinatorLookup>();
  readonly #membersByGroup = new Map<string, MemberStart[]>();
  readonly #memberById = new Map<string, MemberStart>();
  readonly #memberByConnection = new WeakMap<object, MemberStart>();
  readonly #pendingRequestByMember = new Map<MemberStart, PendingRequest>();
  readonly #joinedAtMsByMember = new Map<MemberStart, number>();
  readonly #rebalanceByMember = new Map<MemberStart, Rebalance>();
  readonly #unfollowedGroupTypes = new Set<'share' | 'streams'>();

  constructor(context: TrackerContext) {
    this.#context = context;
  }

  observe(request: ObservedRequest): ResponseListener | undefined {
    const { api } = request;
    if (api === 'findCoordinator') return () => this.#recordCoordinatorLookup(request);
    if (api === 'joinGroup') return this.#observeJoin(request);
    if (api === 'syncGroup') return () => this.#recordSync(request);
    if (api === 'consumerGroupHeartbeat') return this.#observeHeartbeat(request);
    if (api === 'offsetFetch') return this.#observeOffsetFetch(request);
    if (api === 'leaveGroup') this.#recordLeave(request);
    if (api === 'shareGroupHeartbeat') this.#unfollowedGroupTypes.add('share');
    if (api === 'streamsGroupHeartbeat') this.#unfollowedGroupTypes.add('streams');
    return undefined;
  }

  /**
   * Marks the members that were still joining as failed, because after a restart of the broker they
   * begin again, possibly without their member ids.
   */
  recordRestart(): void {
    for (const member of [...this.#membersByGroup.values()].flat()) {
      member.hasFailed ||= member.assignedTopics === undefined && member.leftAtMs === undefined;
    }
  }

  recordClosedConnection(connection: object): void {
    const member = this.#memberByConnection.get(connection);
    if (member !== undefined) member.disconnectedAtMs = this.#context.readMonotonicMs();
  }

  #recordCoordinatorLookup(request: ObservedRequest): void {
    const { clientId, connection, annotations, monotonicMs } = request;
    const { keyType, key, coordinatorKeys } = request.decodeRequest<'findCoordinator'>();
    if (keyType !== GROUP_KEY_TYPE) return;

    const groupId = truncateToLimitMemory(coordinatorKeys[0] ?? key);
    let lookup = this.#lookupByConnection.get(connection);
    if (lookup?.groupId !== groupId || monotonicMs - lookup.lastAtMs > MAX_LOOKUP_PAUSE_MS) {
      lookup = { clientId, groupId, beganAtMs: monotonicMs, lastAtMs: monotonicMs, waits: [] };
      this.#lookupByConnection.set(connection, lookup);
      this.#lookups.push(lookup);
      this.observationCount++;
    }

    lookup.lastAtMs = monotonicMs;
    addWait(lookup.waits, {
      startAtMs: monotonicMs,
      endAtMs: monotonicMs,
      worstCaseDelayName: annotations.race?.delay,
    });
  }

  #observeJoin(request: ObservedRequest): ResponseListener | undefined {
    const { groupId, memberId, protocolType, protocols } = request.decodeRequest<'joinGroup'>();
    if (protocolType !== CONSUMER_PROTOCOL_TYPE) return undefined;

    const topics = (protocols[0] && decodeSubscribedTopics(protocols[0].metadata)) ?? [];
    const member =
      memberId === '' ? this.#beginMember(request, groupId, topics) : this.#findMember(memberId);
    if (member === undefined) return undefined;
    this.#recordActivity(member, request);
    this.#joinedAtMsByMember.getOrInsertComputed(member, () => request.monotonicMs);
    if (member.assignedTopics !== undefined) return undefined;

    const delayMs = this.#context.services.settings.int(REBALANCE_DELAY_SETTING);
    const waitsForMoreMembers = delayMs > 0 && !member.hasOtherMembers;
    this.#beginWait(
      member,
      request,
      waitsForMoreMembers ? `${REBALANCE_DELAY_SETTING}=${delayMs}` : undefined,
    );

    return () => {
      const response = request.decodeResponse<'joinGroup'>();
      this.#endWait(member, request);
      this.#recordJoinResult(member, request, response.errorCode, response.memberId);
    };
  }

  #recordSync(request: ObservedRequest): void {
    const member = this.#findMember(request.decodeRequest<'syncGroup'>().memberId);
    if (member === undefined) return;

    if (!hasFrequentRebalances(member)) {
      const windowStartAtMs = request.monotonicMs - FREQUENT_REBALANCE_WINDOW_MS;
      member.rebalancesAtMs = [
        ...member.rebalancesAtMs.filter((monotonicMs) => monotonicMs > windowStartAtMs),
        request.monotonicMs,
      ];
    }

    const { errorCode, assignment } = request.decodeResponse<'syncGroup'>();
    this.#recordJoinResult(member, request, errorCode, '');
    if (errorCode === ErrorCode.NONE) {
      this.#recordAssignment(member, decodeAssignment(assignment)?.assignedPartitions ?? []);
    }
  }

  #observeHeartbeat(request: ObservedRequest): ResponseListener | undefined {
    const { groupId, memberId, memberEpoch, subscribedTopicNames } =
      request.decodeRequest<'consumerGroupHeartbeat'>();
    let knownMember = this.#findMember(memberId);
    if (memberEpoch === 0 && (knownMember === undefined || knownMember.leftAtMs !== undefined)) {
      knownMember = this.#beginMember(request, groupId, subscribedTopicNames ?? []);
    }

    const member = knownMember;
    if (member === undefined) return undefined;
    if (memberEpoch < 0) {
      member.leftAtMs ??= request.monotonicMs;
      return undefined;
    }

    this.#recordActivity(member, request);
    return () => {
      const { monotonicMs, annotations } = request;
      const response = request.decodeResponse<'consumerGroupHeartbeat'>();
      addWait(member.waits, {
        startAtMs: monotonicMs,
        endAtMs: monotonicMs,
        worstCaseDelayName: annotations.race?.delay,
      });
      this.#recordJoinResult(member, request, response.errorCode, response.memberId ?? memberId);

      const { topicsById } = this.#context.services.image;
      const assignment = response.assignment?.topicPartitions.map(({ topicId, partitions }) => ({
        topic: topicsById.get(topicId)?.name ?? '',
        partitions,
      }));
      if (assignment !== undefined) this.#recordAssignment(member, assignment);
    };
  }

  #observeOffsetFetch(request: ObservedRequest): ResponseListener | undefined {
    const member = this.#memberByConnection.get(request.connection);
    if (member === undefined) return undefined;
    const rebalance = this.#rebalanceByMember.get(member);
    if (rebalance === undefined || rebalance.uncheckedPartitions.size === 0) return undefined;

    const { groupId, groups } = request.decodeRequest<'offsetFetch'>();
    if (truncateToLimitMemory(groups[0]?.groupId ?? groupId) !== member.groupId) return undefined;

    const isStarting = Object.values(member.partitions).some(
      ({ hasCommit }) => hasCommit === undefined,
    );
    if (isStarting) this.#beginWait(member, request, undefined);
    return () => {
      this.#endWait(member, request);
      this.#recordCommittedOffsets(member, request, rebalance);
    };
  }

  #recordCommittedOffsets(
    member: MemberStart,
    request: ObservedRequest,
    { uncheckedPartitions, ...rebalanceTimes }: Rebalance,
  ): void {
    const partitionNames: string[] = [];
    const response = request.decodeResponse<'offsetFetch'>();
    for (const { name, partitions, ...ids } of response.groups[0]?.topics ?? response.topics) {
      const topicId = 'topicId' in ids ? String(ids.topicId) : '';
      const topic = name || (this.#context.services.image.topicsById.get(topicId)?.name ?? '');

      for (const { partitionIndex, committedOffset, errorCode } of partitions) {
        const partitionName = formatPartitionName(topic, partitionIndex);
        const partition = member.partitions[partitionName];
        if (partition === undefined || errorCode !== ErrorCode.NONE) continue;

        partition.hasCommit ??= committedOffset >= 0;
        const isFirstCheck = uncheckedPartitions.delete(partitionName);
        const isReassigned =
          member.isRejoin || partition.assignedAtMs < rebalanceTimes.assignedAtMs;
        if (isFirstCheck && isReassigned && committedOffset < 0) partitionNames.push(partitionName);
      }
    }
    if (partitionNames.length === 0) return;

    const { monotonicMs, annotations } = request;
    const waits = [this.#toWait({ monotonicMs, annotations, setting: undefined })];
    member.offsetResets.push({ ...rebalanceTimes, monotonicMs, partitionNames, waits });
    this.observationCount += partitionNames.length;
  }

  #recordLeave(request: ObservedRequest): void {
    const leave = request.decodeRequest<'leaveGroup'>();
    for (const { memberId } of [leave, ...leave.members]) {
      const member = this.#findMember(memberId);
      if (member !== undefined) member.leftAtMs ??= request.monotonicMs;
    }
  }

  #findMember(memberId: string): MemberStart | undefined {
    return this.#memberById.get(truncateToLimitMemory(memberId));
  }

  /**
   * Returns a new member for a join without a member id, or the same client's member whose join has
   * not succeeded. A refused client comes back without a member id, and often on a new connection.
   */
  #beginMember(
    request: ObservedRequest,
    fullGroupId: string,
    topics: readonly string[],
  ): MemberStart {
    const { clientId, connection, monotonicMs } = request;
    const groupId = truncateToLimitMemory(fullGroupId);
    const members = (this.#membersByGroup.get(groupId) ?? []).filter(
      ({ leftAtMs }) => leftAtMs === undefined,
    );
    const refusedMember = members.findLast(
      (member) =>
        member.clientId === clientId &&
        member.assignedTopics === undefined &&
        (member === this.#memberByConnection.get(connection) || this.#hasFailed(member)),
    );
    if (refusedMember !== undefined) return refusedMember;

    const member: MemberStart = {
      clientId,
      groupId,
      timeMs: this.#context.services.clock.now(),
      beganAtMs: monotonicMs,
      subscribedTopics: topics.slice(0, MAX_NAMES).map(truncateToLimitMemory),
      isRejoin: getConnectionActivity(connection).memberIds !== undefined,
      hasOtherMembers: members.some(({ assignedTopics }) => assignedTopics !== undefined),
      waits: [],
      hasFailed: false,
      partitions: {},
      offsetResets: [],
      rebalancesAtMs: [],
    };
    appendToMultiMap(this.#membersByGroup, groupId, member);
    this.observationCount += 1 + member.subscribedTopics.length;
    return member;
  }

  #hasFailed(member: MemberStart): boolean {
    return (
      member.hasFailed || this.#pendingRequestByMember.get(member)?.annotations.faults !== undefined
    );
  }

  #recordActivity(member: MemberStart, { connection }: ObservedRequest): void {
    this.#memberByConnection.set(connection, member);
    member.disconnectedAtMs = undefined;
    member.hasFailed = false;
  }

  #recordJoinResult(
    member: MemberStart,
    { annotations }: ObservedRequest,
    errorCode: number,
    memberId: string,
  ): void {
    member.hasFailed = !JOIN_PROGRESS_CODES.has(errorCode);
    member.isRefusedByDelay = annotations.errorSource === 'race';
    if (memberId === '' || this.#findMember(memberId) === member) return;

    this.#memberById.set(truncateToLimitMemory(memberId), member);
    this.observationCount++;
  }

  #recordAssignment(member: MemberStart, assignment: Assignment): void {
    const assignedAtMs = this.#context.readMonotonicMs();
    const topics = assignment.filter(({ partitions }) => partitions.length > 0).slice(0, MAX_NAMES);
    member.assignedTopics = topics.map(({ topic }) => truncateToLimitMemory(topic));

    const partitionNames = topics.flatMap(({ topic, partitions }) =>
      partitions
        .slice(0, MAX_PARTITIONS_PER_MEMBER)
        .map((index) => formatPartitionName(truncateToLimitMemory(topic), index)),
    );
    const uncheckedPartitions = new Set(partitionNames.slice(0, MAX_PARTITIONS_PER_MEMBER));
    const joinedAtMs = this.#joinedAtMsByMember.get(member) ?? assignedAtMs;
    this.#joinedAtMsByMember.delete(member);
    this.#rebalanceByMember.set(member, { joinedAtMs, assignedAtMs, uncheckedPartitions });

    for (const name of uncheckedPartitions) {
      if (member.partitions[name] !== undefined) continue;
      member.partitions[name] = { assignedAtMs };
      this.observationCount++;
    }
  }

  #beginWait(
    member: MemberStart,
    { monotonicMs, annotations }: ObservedRequest,
    setting: string | undefined,
  ): void {
    this.#pendingRequestByMember.set(member, { monotonicMs, annotations, setting });
  }

  #endWait(member: MemberStart, { failedResponse }: ObservedRequest): void {
    const pendingRequest = this.#pendingRequestByMember.get(member);
    if (pendingRequest === undefined) return;

    this.#pendingRequestByMember.delete(member);
    const wait = this.#toWait(pendingRequest);
    addWait(member.waits, failedResponse === undefined ? wait : { ...wait, setting: undefined });
  }

  #toWait({ monotonicMs, annotations, setting }: PendingRequest): ClientWait {
    return {
      startAtMs: monotonicMs,
      endAtMs: this.#context.readMonotonicMs(),
      worstCaseDelayName: annotations.race?.delay,
      setting,
    };
  }

  collect(): Pick<ObservedPeriod, 'coordinatorLookups' | 'members' | 'gaps'> {
    const members = [...this.#membersByGroup.values()].flat().map((member) => {
      const waits = [...member.waits];
      const pendingRequest = this.#pendingRequestByMember.get(member);
      if (pendingRequest !== undefined) addWait(waits, this.#toWait(pendingRequest));
      return { ...member, waits, hasFailed: this.#hasFailed(member) };
    });
    const gaps = Array.from(
      this.#unfollowedGroupTypes,
      (groupType) => `members of ${groupType} groups were not checked for a late start`,
    );
    return { coordinatorLookups: this.#lookups, members, gaps };
  }
}
