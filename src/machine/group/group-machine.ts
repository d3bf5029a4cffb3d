/**
 * The group coordinator for one partition of `__consumer_offsets`, as a pure state machine. SPEC.md contains the numbered
 * invariants and the transition table.
 */
import type { ErrorCode } from '../../wire/generated/errors.ts';
import { Alarms } from '../alarms.ts';
import type { Instant, Machine, RecordPlace, Step } from '../machine.ts';
import type { Topics } from '../topics.ts';
import {
  deleteGroups,
  describe,
  describeConsumers,
  expire,
  list,
  removeOffsetsOfDeleted,
  topicsChanged,
} from './administration.ts';
import { type StoredClassicGroup, classicGroupOf } from './classic-group.ts';
import { ClassicKind } from './classic-kind.ts';
import type { ConsumerGroup } from './consumer/consumer-group.ts';
import { downgradeNotStored } from './consumer/downgrade.ts';
import { expressionsResolved } from './consumer/expressions.ts';
import { consumerHeartbeat } from './consumer/heartbeat.ts';
import { CONSUMER_PROTOCOL } from './consumer/protocol.ts';
import { lookAhead } from './seen-topics.ts';
import { assigned, assignedNotStored } from './consumer/target.ts';
import { undoOne } from './consumer/undo.ts';
import type { GroupAfter, GroupAlarm, GroupConfig, GroupEffect, GroupInput, GroupReply, MemberAlarm } from './input.ts';
import { join, newGroupNotStored, staticMemberNotStored, staticMemberStored } from './join.ts';
import {
  type DurableState,
  applyRecord,
  applyTransactionEnd,
  emptyDurableState,
  readGroups,
  unreadTypes,
} from './durable-state.ts';
import type { Group } from './group.ts';
import { assignmentNotStored, assignmentStored, heartbeat, leave, sync } from './membership.ts';
import { advanceOffsets, commit, deleteOffsets, fetch } from './offsets.ts';
import { type EpochProtocol, type GroupProtocols, protocolOf } from './protocol.ts';
import { onJoinAlarm, onSessionAlarm, onSyncAlarm, prepareRebalance } from './rebalance.ts';
import { type EpochType, type GroupRecord, type LaterType, epochTypeOf, removesGroup } from './record.ts';
import type { ShareGroup } from './share/share-group.ts';
import type { StreamsGroup } from './streams/streams-group.ts';
import { commitInTransaction } from './transactional-offsets.ts';
import { type VolatileState, type Turn, endDeadline, renewSession, reply } from './turn.ts';

export type GroupStep = Step<GroupRecord, GroupReply, GroupAfter, GroupEffect>;

/** A group as stored in the log, once the code of its type is loaded. */
export type LoadedGroup = StoredClassicGroup | ConsumerGroup | ShareGroup | StreamsGroup;

export class GroupMachine implements Machine<GroupInput, GroupRecord, GroupReply, GroupAfter, GroupEffect> {
  readonly config: GroupConfig;
  readonly durable = emptyDurableState() as DurableState<LoadedGroup>;
  readonly volatile: VolatileState = {
    groups: new Map(),
    alarms: new Alarms<GroupAlarm>(),
    topics: { seenAt: new Map(), hashes: new Map(), ofMany: undefined, resolving: new Set(), lastCreated: 0 },
    assigning: new Map(),
    statesChangedAtMs: new Map(),
    membersKeptUntilMs: 0,
  };
  readonly topics: Topics;
  /** The code of share and streams groups, which may be loaded later. */
  readonly protocols: GroupProtocols;

  readonly #find = (groupId: string): Group | undefined => {
    const live = this.volatile.groups.get(groupId);
    if (live !== undefined) return new ClassicKind(live);
    const stored = this.durable.groups.get(groupId);
    if (stored?.type === 'classic') return new ClassicKind(classicGroupOf(groupId, stored));
    return stored && this.#protocolOf(stored.type).kindOf(stored);
  };

  constructor(config: GroupConfig, topics: Topics, protocols: GroupProtocols = {}) {
    this.config = config;
    this.topics = topics;
    this.protocols = protocols;
  }

  /** The protocol for this type of group; undefined while its code is not loaded. */
  readonly #loadedOf = (type: EpochType) => (type === 'consumer' ? CONSUMER_PROTOCOL : this.protocols[type]);

  #protocolOf(type: EpochType): EpochProtocol {
    return type === 'consumer' ? CONSUMER_PROTOCOL : protocolOf(this.protocols, type);
  }

  apply(record: GroupRecord, place: RecordPlace): void {
    applyRecord(this.durable, this.#loadedOf, record, place);
    if (record.value !== null) return;
    if (record.kind === 'GroupMetadata') this.#forget(record.key.group);
    if (!('groupId' in record.key) || !removesGroup(record)) return;
    const { groupId } = record.key;
    this.#loadedOf(epochTypeOf(record))?.forget(this.volatile, groupId);
    this.volatile.topics.seenAt.delete(groupId);
  }

  /** Types of groups in the log whose code has to be loaded before `loaded` is called. */
  get missingProtocols(): ReadonlySet<LaterType> {
    return unreadTypes(this.durable);
  }

  applyTransactionEnd(producerId: number, committed: boolean): void {
    applyTransactionEnd(this.durable, producerId, committed);
  }

  /** Called after the last `apply` of a replay. Every member gets a full session timeout to send its next heartbeat. */
  loaded(now: Instant): GroupStep {
    readGroups(this.durable, (type) => protocolOf(this.protocols, type));
    return this.#turn(now, false, (turn) => {
      expireLater(turn);
      removeOffsetsOfDeleted(turn);
      turn.volatile.topics.lastCreated = turn.topics.version;
      for (const [groupId, stored] of this.durable.groups) {
        this.#restoreDeadlines(turn, groupId);
        if (stored.type !== 'classic') this.#protocolOf(stored.type).loaded?.(turn, stored);
        if (stored.type !== 'classic' || stored.value === null || stored.value.members.length === 0) continue;
        const group = classicGroupOf(groupId, stored);
        turn.volatile.groups.set(groupId, group);
        for (const member of group.members.values()) renewSession(turn, groupId, member.memberId, member.sessionTimeoutMs);
        if (group.members.size > this.config.groupMaxSize) prepareRebalance(turn, group);
      }
    });
  }

  step(requestId: number, input: GroupInput, now: Instant): GroupStep {
    return this.#turn(now, input.kind !== 'topicsChanged' && input.kind !== 'expire', (turn) => {
      if (input.kind === 'share' || input.kind === 'streams')
        return protocolOf(this.protocols, input.kind).decide(turn, requestId, input.input);
      if (input.kind === 'rebalance') return this.#rebalance(turn, requestId, input.groupId);
      decide(turn, requestId, input);
      if (input.kind !== 'topicsChanged') return;
      for (const protocol of Object.values(this.protocols)) protocol.topicsChanged(turn, input.change);
    });
  }

  #rebalance(turn: Turn, requestId: number, groupId: string): void {
    const classic = this.volatile.groups.get(groupId);
    const stored = this.durable.groups.get(groupId);
    if (classic?.phase.state === 'Stable' || classic?.phase.state === 'CompletingRebalance') prepareRebalance(turn, classic);
    else if (stored !== undefined && stored.type !== 'classic')
      turn.records.push(this.#protocolOf(stored.type).epochRecord(stored, stored.epoch + 1));
    reply(turn, requestId, { kind: 'rebalance' });
  }

  /** Handles every deadline that has passed. */
  wake(now: Instant): GroupStep {
    let isExpiry = false;
    return this.#turn(
      now,
      () => !isExpiry,
      (turn) => {
        const overdue: Overdue = { consumer: [], share: [], streams: [] };
        const due: string[] = [];
        for (
          let alarm = turn.volatile.alarms.takeDue(now.monotonicMs);
          alarm !== undefined;
          alarm = turn.volatile.alarms.takeDue(now.monotonicMs)
        ) {
          if (alarm.kind === 'expiry') isExpiry = true;
          const type = 'memberId' in alarm ? this.durable.groups.get(alarm.groupId)?.type : undefined;
          if (alarm.kind === 'firstAssignment') due.push(alarm.groupId);
          else if (!('memberId' in alarm) || type === undefined || type === 'classic') onAlarm(turn, alarm);
          else overdue[type].push(alarm);
        }
        for (const type of ['consumer', 'share', 'streams'] as const) {
          const dueGroups = type === 'streams' ? due : [];
          if (overdue[type].length + dueGroups.length > 0) this.#protocolOf(type).onAlarms(turn, overdue[type], dueGroups);
        }
      },
    );
  }

  stored(after: GroupAfter, now: Instant): GroupStep {
    return this.#turn(now, true, (turn) => {
      if (after.kind === 'assignment') assignmentStored(turn, after);
      else if (after.kind === 'staticMember') staticMemberStored(turn, after);
    });
  }

  /** The append failed and left none of the records in the log, so the decision is rolled back. */
  notStored(after: GroupAfter, error: ErrorCode, now: Instant): GroupStep {
    return this.#turn(now, true, (turn) => {
      switch (after.kind) {
        case 'assignment':
          return assignmentNotStored(turn, after, error);
        case 'staticMember':
          return staticMemberNotStored(turn, after, error);
        case 'newGroup':
          return newGroupNotStored(turn, after.groupId, error);
        case 'downgrade':
          downgradeNotStored(turn, after.groupId);
          return this.#restoreDeadlines(turn, after.groupId);
        case 'deadlines':
          return this.#restoreDeadlines(turn, after.groupId);
        case 'assigned':
          return assignedNotStored(turn, after.groupId, after.epoch);
        default:
          return undoOne(turn, after);
      }
    });
  }

  #restoreDeadlines(turn: Turn, groupId: string): void {
    const group = this.durable.groups.get(groupId);
    if (group !== undefined && group.type !== 'classic') this.#protocolOf(group.type).restoreDeadlines(turn, group);
  }

  #turn(now: Instant, atomic: boolean | (() => boolean), run: (turn: Turn) => void): GroupStep {
    const { config, durable, volatile, topics } = this;
    const outcome = { records: [], replies: [], after: [], effects: [] };
    const turn: Turn = { config, durable, volatile, topics, now, find: this.#find, ...outcome };
    run(turn);
    const { records, replies, after, effects } = turn;
    const isAtomic = typeof atomic === 'boolean' ? atomic : atomic();
    return { records, atomic: isAtomic, replies, after, effects, wakeAtMs: volatile.alarms.nextMs };
  }

  #forget(groupId: string): void {
    const group = this.volatile.groups.get(groupId);
    if (group === undefined) return;
    this.volatile.groups.delete(groupId);
    for (const memberId of [...group.members.keys(), ...group.pendingMembers]) endDeadline(this, 'session', groupId, memberId);
    endDeadline(this, 'join', groupId);
    endDeadline(this, 'sync', groupId);
  }
}

function decide(turn: Turn, requestId: number, input: Exclude<GroupInput, { kind: LaterType | 'rebalance' }>): void {
  switch (input.kind) {
    case 'join':
      return join(turn, requestId, input);
    case 'sync':
      return sync(turn, requestId, input.request);
    case 'heartbeat':
      return heartbeat(turn, requestId, input.request);
    case 'leave':
      return leave(turn, requestId, input.request);
    case 'consumerHeartbeat':
      return consumerHeartbeat(turn, requestId, input);
    case 'describeConsumers':
      return describeConsumers(turn, requestId, input.groupIds);
    case 'expressionsResolved':
      return expressionsResolved(turn, requestId, input);
    case 'lookAhead':
      return lookAhead(turn, requestId, input.topicNames, input.all);
    case 'assigned':
      return assigned(turn, requestId, input);
    case 'commit':
      return commit(turn, requestId, input);
    case 'advanceOffsets':
      return advanceOffsets(turn, requestId, input);
    case 'commitInTransaction':
      return commitInTransaction(turn, requestId, input.request, input.apiVersion);
    case 'fetch':
      return fetch(turn, requestId, input.group, input.requireStable);
    case 'deleteOffsets':
      return deleteOffsets(turn, requestId, input.request);
    case 'describe':
      return describe(turn, requestId, input.groupIds, input.client.apiVersion);
    case 'list':
      return list(turn, requestId, input.request);
    case 'deleteGroups':
      return deleteGroups(turn, requestId, input.groupIds);
    case 'topicsChanged':
      return topicsChanged(turn, requestId, input.change);
    case 'expire':
      expire(turn, input.groupId === undefined ? undefined : [input.groupId]);
      return reply(turn, requestId, { kind: 'expire' });
    case 'keepMembers':
      return keepMembers(turn, requestId, input);
  }
}

type KeepMembers = Extract<GroupInput, { kind: 'keepMembers' }>;

function keepMembers(turn: Turn, requestId: number, { byMs, goneMembers }: KeepMembers): void {
  const { volatile, now } = turn;
  volatile.membersKeptUntilMs = Math.max(now.monotonicMs, volatile.membersKeptUntilMs) + byMs;
  volatile.alarms.postpone(byMs, (alarm) => alarm.kind !== 'expiry' && !('memberId' in alarm && goneMembers.has(alarm.memberId)));
  reply(turn, requestId, { kind: 'keepMembers' });
}

function expireLater({ volatile, now, config }: Turn): void {
  volatile.alarms.set('expiry', now.monotonicMs + config.offsetsRetentionCheckIntervalMs, { kind: 'expiry' });
}

/** Member deadlines that have passed, by type of group. */
type Overdue = { readonly [type in EpochType]: MemberAlarm[] };

function onAlarm(turn: Turn, alarm: Exclude<GroupAlarm, { kind: 'firstAssignment' }>): void {
  switch (alarm.kind) {
    // The group has become a classic group since then.
    case 'revocation':
    case 'rejoin':
    case 'resync':
      return;
    case 'session':
      return onSessionAlarm(turn, alarm.groupId, alarm.memberId);
    case 'join':
      return onJoinAlarm(turn, alarm.groupId);
    case 'sync':
      return onSyncAlarm(turn, alarm.groupId, alarm.generation);
    case 'expiry':
      expireLater(turn);
      return expire(turn);
  }
}
