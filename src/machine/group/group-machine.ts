/**
 * The group coordinator for one partition of `__consumer_offsets`, as a pure state machine. SPEC.md
 * contains the numbered invariants and the transition table.
 */
import { ExpiryAges } from '../../basics/stored-time.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { Alarms } from '../alarms.ts';
import type { Instant, Machine, RecordLocation, MachineStep } from '../machine.ts';
import type { TopicLookup } from '../topics.ts';
import {
  handleDeleteGroups,
  handleDescribeGroups,
  handleConsumerGroupDescribe,
  expireGroupsAndOffsets,
  handleListGroups,
  removeOffsetsOfDeletedTopics,
  handleTopicsChanged,
} from './administration.ts';
import { advanceEmptyGroups, advanceOffsets } from './advanced-offsets.ts';
import { type StoredClassicGroup, restoreClassicGroup } from './classic-group.ts';
import { ClassicGroupAdapter } from './classic-group-adapter.ts';
import type { ConsumerGroup } from './consumer/consumer-group.ts';
import { revertDowngrade } from './consumer/downgrade.ts';
import { handleRegexesResolved } from './consumer/expressions.ts';
import { handleConsumerGroupHeartbeat } from './consumer/heartbeat.ts';
import { CONSUMER_PROTOCOL } from './consumer/protocol.ts';
import { precomputeTopicHashes } from './seen-topics.ts';
import { handleAssignmentComputed, onComputedAssignmentNotStored } from './consumer/target.ts';
import { rollBackFollowUp } from './consumer/undo.ts';
import type {
  EpochAlarm,
  GroupFollowUp,
  GroupAlarm,
  GroupConfig,
  GroupEffect,
  GroupInput,
  GroupReply,
} from './input.ts';
import {
  handleJoinGroup,
  onNewGroupNotStored,
  onStaticMemberNotStored,
  onStaticMemberStored,
} from './join.ts';
import {
  type GroupDurableState,
  applyRecord,
  applyTransactionEnd,
  createGroupDurableState,
  replayDeferredGroups,
  listGroupTypesToLazyLoad,
} from './durable-state.ts';
import type { Group } from './group.ts';
import {
  onAssignmentNotStored,
  onAssignmentStored,
  handleClassicHeartbeat,
  handleLeaveGroup,
  handleSyncGroup,
} from './membership.ts';
import { handleOffsetCommit, handleOffsetDelete, handleOffsetFetch } from './offsets.ts';
import { type EpochGroupProtocol, type GroupProtocols, requireGroupProtocol } from './protocol.ts';
import {
  onJoinDeadline,
  onSessionDeadline,
  onSyncDeadline,
  prepareRebalance,
} from './rebalance.ts';
import {
  type EpochGroupType,
  type GroupRecord,
  type LazyLoadedGroupType,
  getRecordGroupType,
  isGroupTombstone,
} from './record.ts';
import type { ShareGroup } from './share/share-group.ts';
import type { StreamsGroup } from './streams/streams-group.ts';
import { handleTxnOffsetCommit } from './transactional-offsets.ts';
import {
  type GroupVolatileState,
  type GroupStepContext,
  buildDeadlineKey,
  cancelDeadline,
  renewSession,
  queueReply,
} from './step-context.ts';

export type GroupStep = MachineStep<GroupRecord, GroupReply, GroupFollowUp, GroupEffect>;

/** A group as stored in the log, once the code of its type is loaded. */
export type LoadedGroup = StoredClassicGroup | ConsumerGroup | ShareGroup | StreamsGroup;

/**
 * The most deadlines of consumer, share and streams groups that one step handles. Other clients
 * wait during a step, and thousands of members may miss their deadlines together.
 */
const MAX_EPOCH_ALARMS_PER_STEP = 500;

/**
 * Inputs whose records may be split into several batches: the records are independent of each
 * other, and may be too many for one batch.
 */
const BULK_INPUT_KINDS: ReadonlySet<GroupInput['kind']> = new Set([
  'topicsChanged',
  'expire',
  'advanceOffsets',
  'advanceEmptyGroups',
]);

export class GroupMachine
  implements Machine<GroupInput, GroupRecord, GroupReply, GroupFollowUp, GroupEffect>
{
  readonly config: GroupConfig;
  readonly durable = createGroupDurableState() as GroupDurableState<LoadedGroup>;
  readonly volatile: GroupVolatileState = {
    groups: new Map(),
    alarms: new Alarms<GroupAlarm>(),
    topics: {
      metadataRefreshEpochByGroupId: new Map(),
      hashByTopicName: new Map(),
      precomputedHash: undefined,
      groupsResolvingRegexes: new Set(),
      lastTopicCreationVersion: 0,
    },
    pendingAssignments: new Map(),
    shareStateWriteTimesMs: new Map(),
    offsetAges: new ExpiryAges(),
    deadlinesPausedUntilMs: 0,
    maxEpochAlarmsPerStep: MAX_EPOCH_ALARMS_PER_STEP,
  };
  readonly topics: TopicLookup;
  /** The code of share and streams groups, which may be loaded later. */
  readonly protocols: GroupProtocols;

  readonly #findGroup = (groupId: string): Group | undefined => {
    const liveGroup = this.volatile.groups.get(groupId);
    if (liveGroup !== undefined) return new ClassicGroupAdapter(liveGroup);

    const storedGroup = this.durable.groups.get(groupId);
    if (storedGroup?.type === 'classic') {
      return new ClassicGroupAdapter(restoreClassicGroup(groupId, storedGroup));
    }
    return storedGroup && this.#getProtocol(storedGroup.type).createAdapter(storedGroup);
  };

  constructor(config: GroupConfig, topics: TopicLookup, protocols: GroupProtocols = {}) {
    this.config = config;
    this.topics = topics;
    this.protocols = protocols;
  }

  /** The protocol for this type of group; undefined while its code is not loaded. */
  readonly #findLoadedProtocol = (type: EpochGroupType) =>
    type === 'consumer' ? CONSUMER_PROTOCOL : this.protocols[type];

  #getProtocol(type: EpochGroupType): EpochGroupProtocol {
    return type === 'consumer' ? CONSUMER_PROTOCOL : requireGroupProtocol(this.protocols, type);
  }

  apply(record: GroupRecord, recordLocation: RecordLocation): void {
    applyRecord(this.durable, this.#findLoadedProtocol, record, recordLocation);
    if (record.value !== null) return;

    if (record.kind === 'GroupMetadata') this.#evictClassicGroup(record.key.group);
    if (!('groupId' in record.key) || !isGroupTombstone(record)) return;

    const { groupId } = record.key;
    this.#findLoadedProtocol(getRecordGroupType(record))?.onGroupRemoved(this.volatile, groupId);
    this.volatile.topics.metadataRefreshEpochByGroupId.delete(groupId);
  }

  /** Types of groups in the log whose code has to be loaded before `onLoaded` is called. */
  get protocolsToLoad(): ReadonlySet<LazyLoadedGroupType> {
    return listGroupTypesToLazyLoad(this.durable);
  }

  applyTransactionEnd(producerId: number, isCommitted: boolean): void {
    applyTransactionEnd(this.durable, producerId, isCommitted);
  }

  /**
   * Called after the last `apply` of a replay. Every member gets a full session timeout to send its
   * next heartbeat.
   */
  onLoaded(now: Instant): GroupStep {
    replayDeferredGroups(this.durable, (type) => requireGroupProtocol(this.protocols, type));

    return this.#runStep(now, { isAtomic: false }, (context) => {
      scheduleExpiryCheck(context);
      removeOffsetsOfDeletedTopics(context);
      context.volatile.topics.lastTopicCreationVersion = context.topics.metadataRevision;

      for (const [groupId, storedGroup] of this.durable.groups) {
        this.#restoreDeadlines(context, groupId);
        if (storedGroup.type !== 'classic') {
          this.#getProtocol(storedGroup.type).onLoaded?.(context, storedGroup);
          continue;
        }
        if (storedGroup.value === null || storedGroup.value.members.length === 0) continue;

        const group = restoreClassicGroup(groupId, storedGroup);
        context.volatile.groups.set(groupId, group);
        for (const member of group.members.values()) {
          renewSession(context, groupId, member.memberId, member.sessionTimeoutMs);
        }
        // A group can be too large if group.max.size has been lowered since it was stored. A
        // rebalance turns away the members that do not fit.
        if (group.members.size > this.config.groupMaxSize) prepareRebalance(context, group);
      }
    });
  }

  step(requestId: number, input: GroupInput, now: Instant): GroupStep {
    return this.#runStep(now, { isAtomic: !BULK_INPUT_KINDS.has(input.kind) }, (context) => {
      if (input.kind === 'share' || input.kind === 'streams') {
        const protocol = requireGroupProtocol(this.protocols, input.kind);
        return protocol.handleInput(context, requestId, input.input);
      }
      if (input.kind === 'rebalance') {
        return this.#forceRebalance(context, requestId, input.groupId);
      }

      dispatchInput(context, requestId, input);
      if (input.kind !== 'topicsChanged') return;

      for (const protocol of Object.values(this.protocols)) {
        protocol.onTopicsChanged(context, input.change);
      }
    });
  }

  #forceRebalance(context: GroupStepContext, requestId: number, groupId: string): void {
    const classicGroup = this.volatile.groups.get(groupId);
    const storedGroup = this.durable.groups.get(groupId);

    if (
      classicGroup?.phase.state === 'Stable' ||
      classicGroup?.phase.state === 'CompletingRebalance'
    ) {
      prepareRebalance(context, classicGroup);
    } else if (storedGroup !== undefined && storedGroup.type !== 'classic') {
      const protocol = this.#getProtocol(storedGroup.type);
      context.records.push(protocol.buildEpochRecord(storedGroup, storedGroup.epoch + 1));
    }

    queueReply(context, requestId, { kind: 'rebalance' });
  }

  /**
   * Handles deadlines that have passed. If some are left for another step, the returned `wakeAtMs`
   * is already due, so this method is called again at once.
   */
  onDeadline(now: Instant): GroupStep {
    const batching = { isAtomic: true };

    return this.#runStep(now, batching, (context) => {
      const epochAlarms = handleClassicDeadlines(context);

      if (context.records.length === 0) return this.#handleEpochDeadlines(context, epochAlarms);

      // The records of classic deadlines and of the expiry are independent of each other, and may
      // be split into several batches. So leave `epochAlarms` to the next step: the removal of a
      // member must be in one batch with the group's next epoch, or nobody would get the member's
      // partitions.
      batching.isAtomic = context.records.length === 1;
      makeAlarmsDue(context, epochAlarms);
    });
  }

  #handleEpochDeadlines(context: GroupStepContext, alarms: readonly EpochAlarm[]): void {
    const memberAlarmsByType = Map.groupBy(
      alarms.filter((alarm) => alarm.kind !== 'firstAssignment'),
      ({ groupId }) => this.durable.groups.get(groupId)?.type,
    );
    const firstAssignmentGroupIds = alarms
      .filter(({ kind }) => kind === 'firstAssignment')
      .map(({ groupId }) => groupId);

    for (const type of ['consumer', 'share', 'streams'] as const) {
      const memberAlarms = memberAlarmsByType.get(type) ?? [];
      const dueGroups = type === 'streams' ? firstAssignmentGroupIds : [];
      if (memberAlarms.length + dueGroups.length > 0) {
        this.#getProtocol(type).onDeadlinesPassed(context, memberAlarms, dueGroups);
      }
    }

    // If the records cannot be stored, the follow-ups run in order. The earlier ones give the
    // members a whole new session, so `severalDeadlines` must come last: it makes their deadlines
    // due again if the batch was too large.
    if (alarms.length > 1) context.followUps.push({ kind: 'severalDeadlines', alarms });
  }

  onStored(followUp: GroupFollowUp, now: Instant): GroupStep {
    return this.#runStep(now, { isAtomic: true }, (context) => {
      if (followUp.kind === 'assignment') onAssignmentStored(context, followUp);
      else if (followUp.kind === 'staticMember') onStaticMemberStored(context, followUp);
    });
  }

  /** The append failed and left none of the records in the log, so the decision is rolled back. */
  onNotStored(followUp: GroupFollowUp, error: ErrorCode, now: Instant): GroupStep {
    return this.#runStep(now, { isAtomic: true }, (context) => {
      switch (followUp.kind) {
        case 'assignment':
          return onAssignmentNotStored(context, followUp, error);
        case 'staticMember':
          return onStaticMemberNotStored(context, followUp, error);
        case 'newGroup':
          return onNewGroupNotStored(context, followUp.groupId, error);
        case 'downgrade':
          revertDowngrade(context, followUp.groupId);
          return this.#restoreDeadlines(context, followUp.groupId);
        case 'deadlines':
          return this.#restoreDeadlines(context, followUp.groupId);
        case 'severalDeadlines':
          return retryWithFewerAlarms(context, followUp.alarms, error);
        case 'assigned':
          return onComputedAssignmentNotStored(context, followUp, error);
        default:
          return rollBackFollowUp(context, followUp);
      }
    });
  }

  #restoreDeadlines(context: GroupStepContext, groupId: string): void {
    const group = this.durable.groups.get(groupId);
    if (group !== undefined && group.type !== 'classic') {
      this.#getProtocol(group.type).restoreDeadlines(context, group);
    }
  }

  /**
   * Calls `run` with a new context, and returns the records, replies and effects that it has
   * queued. `batching.isAtomic` is read only afterwards, so `run` may change it.
   */
  #runStep(
    now: Instant,
    batching: Pick<GroupStep, 'isAtomic'>,
    run: (context: GroupStepContext) => void,
  ): GroupStep {
    const { config, durable, volatile, topics } = this;
    const emptyOutputs = { records: [], replies: [], followUps: [], effects: [] };
    const context: GroupStepContext = {
      config,
      durable,
      volatile,
      topics,
      now,
      findGroup: this.#findGroup,
      ...emptyOutputs,
    };

    run(context);

    const { records, replies, followUps, effects } = context;
    return {
      records,
      isAtomic: batching.isAtomic,
      replies,
      followUps,
      effects,
      wakeAtMs: volatile.alarms.nextDeadlineMs,
    };
  }

  #evictClassicGroup(groupId: string): void {
    const group = this.volatile.groups.get(groupId);
    if (group === undefined) return;

    this.volatile.groups.delete(groupId);
    for (const memberId of [...group.members.keys(), ...group.pendingMembers]) {
      cancelDeadline(this, 'session', groupId, memberId);
    }
    cancelDeadline(this, 'join', groupId);
    cancelDeadline(this, 'sync', groupId);
  }
}

function dispatchInput(
  context: GroupStepContext,
  requestId: number,
  input: Exclude<GroupInput, { kind: LazyLoadedGroupType | 'rebalance' }>,
): void {
  switch (input.kind) {
    case 'join':
      return handleJoinGroup(context, requestId, input);
    case 'sync':
      return handleSyncGroup(context, requestId, input.request);
    case 'heartbeat':
      return handleClassicHeartbeat(context, requestId, input.request);
    case 'leave':
      return handleLeaveGroup(context, requestId, input.request);
    case 'consumerHeartbeat':
      return handleConsumerGroupHeartbeat(context, requestId, input);
    case 'describeConsumers':
      return handleConsumerGroupDescribe(context, requestId, input.groupIds);
    case 'expressionsResolved':
      return handleRegexesResolved(context, requestId, input);
    case 'lookAhead':
      return precomputeTopicHashes(context, requestId, input.topicNames, input.allTopicNames);
    case 'assigned':
      return handleAssignmentComputed(context, requestId, input);
    case 'commit':
      return handleOffsetCommit(context, requestId, input);
    case 'advanceOffsets':
      return advanceOffsets(context, requestId, input);
    case 'advanceEmptyGroups':
      return advanceEmptyGroups(context, requestId, input);
    case 'commitInTransaction':
      return handleTxnOffsetCommit(context, requestId, input.request, input.apiVersion);
    case 'fetch':
      return handleOffsetFetch(context, requestId, input.group, input.requireStable);
    case 'deleteOffsets':
      return handleOffsetDelete(context, requestId, input.request);
    case 'describe':
      return handleDescribeGroups(context, requestId, input.groupIds, input.client.apiVersion);
    case 'list':
      return handleListGroups(context, requestId, input.request);
    case 'deleteGroups':
      return handleDeleteGroups(context, requestId, input.groupIds);
    case 'topicsChanged':
      return handleTopicsChanged(context, requestId, input.change);
    case 'expire':
      expireGroupsAndOffsets(context, input.groupId === undefined ? undefined : [input.groupId]);
      return queueReply(context, requestId, { kind: 'expire' });
    case 'keepMembers':
      return postponeMemberDeadlines(context, requestId, input);
  }
}

type KeepMembersInput = Extract<GroupInput, { kind: 'keepMembers' }>;

function postponeMemberDeadlines(
  context: GroupStepContext,
  requestId: number,
  { durationMs, disconnectedMemberIds }: KeepMembersInput,
): void {
  const { volatile, now } = context;
  volatile.deadlinesPausedUntilMs =
    Math.max(now.monotonicMs, volatile.deadlinesPausedUntilMs) + durationMs;

  volatile.alarms.postpone(durationMs, (alarm) => {
    if (alarm.kind === 'expiry') return false;
    const isDisconnectedMember = 'memberId' in alarm && disconnectedMemberIds.has(alarm.memberId);
    return !isDisconnectedMember;
  });

  queueReply(context, requestId, { kind: 'keepMembers' });
}

function scheduleExpiryCheck({ volatile, now, config }: GroupStepContext): void {
  volatile.alarms.set('expiry', now.monotonicMs + config.offsetsRetentionCheckIntervalMs, {
    kind: 'expiry',
  });
}

/**
 * Handles the passed deadlines of classic groups, and the check for expired offsets. Returns the
 * passed deadlines of consumer, share and streams groups, at most `maxEpochAlarmsPerStep` of them.
 */
function handleClassicDeadlines(context: GroupStepContext): readonly EpochAlarm[] {
  const { durable, volatile, now } = context;
  const epochAlarms: EpochAlarm[] = [];

  while (epochAlarms.length < volatile.maxEpochAlarmsPerStep) {
    const alarm = volatile.alarms.takeDue(now.monotonicMs);
    if (alarm === undefined) break;

    const type = 'memberId' in alarm ? durable.groups.get(alarm.groupId)?.type : undefined;
    if (alarm.kind === 'firstAssignment') {
      epochAlarms.push(alarm);
    } else if (!('memberId' in alarm) || type === undefined || type === 'classic') {
      onAlarm(context, alarm);
    } else {
      epochAlarms.push(alarm);
    }
  }

  if (volatile.alarms.nextDeadlineMs > now.monotonicMs) {
    volatile.maxEpochAlarmsPerStep = MAX_EPOCH_ALARMS_PER_STEP;
  }
  return epochAlarms;
}

function makeAlarmsDue({ volatile, now }: GroupStepContext, alarms: readonly EpochAlarm[]): void {
  for (const alarm of alarms) {
    const memberId = 'memberId' in alarm ? alarm.memberId : undefined;
    const key = buildDeadlineKey(alarm.kind, alarm.groupId, memberId);
    volatile.alarms.set(key, now.monotonicMs, alarm);
  }
}

/**
 * Handles the deadlines again, half as many in a step, if the removal of their members was too
 * large for a batch. Members that were loaded together miss their deadlines together, so the same
 * attempt would otherwise fail after every session timeout.
 */
function retryWithFewerAlarms(
  context: GroupStepContext,
  alarms: readonly EpochAlarm[],
  error: ErrorCode,
): void {
  // UNKNOWN_SERVER_ERROR is what a batch that is too large is reported as. Smaller steps do not
  // help with other errors.
  if (error !== ErrorCode.UNKNOWN_SERVER_ERROR) return;

  context.volatile.maxEpochAlarmsPerStep = Math.ceil(alarms.length / 2);
  makeAlarmsDue(context, alarms);
}

function onAlarm(
  context: GroupStepContext,
  alarm: Exclude<GroupAlarm, { kind: 'firstAssignment' }>,
): void {
  switch (alarm.kind) {
    // Ignore these deadlines of consumer groups: the group has become a classic group since they
    // were set.
    case 'revocation':
    case 'rejoin':
    case 'resync':
      return;
    case 'session':
      return onSessionDeadline(context, alarm.groupId, alarm.memberId);
    case 'join':
      return onJoinDeadline(context, alarm.groupId);
    case 'sync':
      return onSyncDeadline(context, alarm.groupId, alarm.generation);
    case 'expiry':
      scheduleExpiryCheck(context);
      return expireGroupsAndOffsets(context);
  }
}
