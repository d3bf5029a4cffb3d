/**
 * The inputs and replies of the group machine, and its follow-ups: values that it gets back once
 * the records of a step are committed or have failed.
 */
import type { Behaviour } from '../../wire/generated/older/behaviour.ts';
import type { Request, Response } from '../../wire/message-types.ts';
import type { TopicsChange } from '../machine.ts';
import type { AssignmentJobResult, GroupToAssign } from './assignor/job.ts';
import type { ClassicGroup, JoinProtocol } from './classic-group.ts';
import type { EpochGroupSettings } from './epoch-group.ts';
import type { GroupClient } from './group-client.ts';
import type { InitializeShareStateEffect, ShareInput, ShareReply } from './share-input.ts';
import type { StreamsInput, StreamsReply } from './streams-input.ts';
import type { TopicNames } from './topic-names.ts';

export type GroupInput =
  /**
   * Both ids are random UUIDs for a new member id: `newMemberIdSuffix` in canonical text form for a
   * classic group, `newMemberUuid` in Kafka's form for a consumer group.
   */
  | {
      readonly kind: 'join';
      readonly request: Request<'joinGroup'>;
      readonly client: GroupClient;
      readonly newMemberIdSuffix: string;
      readonly newMemberUuid: string;
    }
  | { readonly kind: 'sync'; readonly request: Request<'syncGroup'> }
  | { readonly kind: 'heartbeat'; readonly request: Request<'heartbeat'> }
  | { readonly kind: 'leave'; readonly request: Request<'leaveGroup'> }
  | {
      readonly kind: 'consumerHeartbeat';
      readonly request: Request<'consumerGroupHeartbeat'>;
      readonly client: GroupClient;
      readonly newMemberUuid: string;
    }
  | { readonly kind: 'describeConsumers'; readonly groupIds: readonly string[] }
  /** The result of the effect `resolveExpressions`: the matching topics by regular expression. */
  | {
      readonly kind: 'expressionsResolved';
      readonly groupId: string;
      readonly resolvedRegexes: ReadonlyMap<string, ResolvedRegex>;
    }
  /**
   * Hashes a part of the many topics to which a member is about to subscribe, so that its heartbeat
   * takes less time. The last input of the series contains `allTopicNames`.
   */
  | {
      readonly kind: 'lookAhead';
      readonly topicNames: readonly string[];
      readonly allTopicNames?: TopicNames;
    }
  /**
   * The result of the effect `assign`. If `outcome` is undefined, the effect has failed and has to
   * be requested again.
   */
  | {
      readonly kind: 'assigned';
      readonly groupId: string;
      readonly group: GroupToAssign;
      readonly outcome: AssignmentJobResult | undefined;
    }
  /** OffsetCommit. The caller has filled in both the name and the id of each topic. */
  | {
      readonly kind: 'commit';
      readonly request: Request<'offsetCommit'>;
      readonly client: GroupClient;
    }
  /**
   * TxnOffsetCommit, with both the name and the id of each topic. The records become part of the
   * producer's transaction.
   */
  | {
      readonly kind: 'commitInTransaction';
      readonly request: Request<'txnOffsetCommit'>;
      readonly apiVersion: number;
    }
  | {
      readonly kind: 'fetch';
      readonly group: Request<'offsetFetch'>['groups'][number];
      readonly requireStable: boolean;
    }
  | { readonly kind: 'deleteOffsets'; readonly request: Request<'offsetDelete'> }
  | {
      readonly kind: 'describe';
      readonly groupIds: readonly string[];
      readonly client: GroupClient;
    }
  | { readonly kind: 'list'; readonly request: Request<'listGroups'> }
  | { readonly kind: 'deleteGroups'; readonly groupIds: readonly string[] }
  /**
   * Topics were created, changed or deleted. The reply is sent once the tombstones for the offsets
   * of deleted topics are committed.
   */
  | { readonly kind: 'topicsChanged'; readonly change: TopicsChange }
  /** Deletes expired offsets, and empty groups without offsets, before the next regular check. */
  | { readonly kind: 'expire'; readonly groupId?: string | undefined }
  /** Starts a rebalance although neither members nor topics have changed. Tests use it. */
  | { readonly kind: 'rebalance'; readonly groupId: string }
  /**
   * Commits the offsets that are above the committed ones, even while the group has members. Tests
   * use it.
   */
  | {
      readonly kind: 'advanceOffsets';
      readonly groupId: string;
      readonly offsets: readonly PartitionOffset[];
    }
  /**
   * Advances the committed offsets of these groups to `endsByTopic`, for the partitions that each
   * group has read. Skips the remaining groups once `maxOffsetCount` offsets are written. Tests use
   * it.
   */
  | {
      readonly kind: 'advanceEmptyGroups';
      readonly groupIds: readonly string[];
      readonly endsByTopic: ReadonlyMap<string, ReadonlyMap<number, PartitionOffset>>;
      readonly maxOffsetCount: number;
    }
  /**
   * Postpones the deadlines of all members by `durationMs`, except those of
   * `disconnectedMemberIds`. Tests use it when they advance the clock.
   */
  | {
      readonly kind: 'keepMembers';
      readonly durationMs: number;
      readonly disconnectedMemberIds: ReadonlySet<string>;
    }
  | { readonly kind: 'share'; readonly input: ShareInput }
  | { readonly kind: 'streams'; readonly input: StreamsInput };

export interface PartitionOffset {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly offset: number;
}

/** `refused`: an error for the whole request, which each API returns in its own form. */
export type GroupReply =
  | { readonly kind: 'join'; readonly response: Response<'joinGroup'> }
  | { readonly kind: 'sync'; readonly response: Response<'syncGroup'> }
  | { readonly kind: 'heartbeat'; readonly response: Response<'heartbeat'> }
  | { readonly kind: 'leave'; readonly response: Response<'leaveGroup'> }
  | { readonly kind: 'consumerHeartbeat'; readonly response: Response<'consumerGroupHeartbeat'> }
  | {
      readonly kind: 'describeConsumers';
      readonly groups: Response<'consumerGroupDescribe'>['groups'];
    }
  | { readonly kind: 'expressionsResolved' }
  | { readonly kind: 'assigned' }
  | { readonly kind: 'lookAhead' }
  | { readonly kind: 'commit'; readonly response: Response<'offsetCommit'> }
  | { readonly kind: 'commitInTransaction'; readonly response: Response<'txnOffsetCommit'> }
  | { readonly kind: 'fetch'; readonly response: (Response<'offsetFetch'>['groups'] & {})[number] }
  | { readonly kind: 'deleteOffsets'; readonly response: Response<'offsetDelete'> }
  | { readonly kind: 'describe'; readonly groups: Response<'describeGroups'>['groups'] }
  | { readonly kind: 'list'; readonly groups: Response<'listGroups'>['groups'] }
  | { readonly kind: 'deleteGroups'; readonly results: Response<'deleteGroups'>['results'] }
  | { readonly kind: 'topicsChanged' }
  | { readonly kind: 'expire' }
  | { readonly kind: 'rebalance' }
  | { readonly kind: 'advanceOffsets' }
  | { readonly kind: 'advanceEmptyGroups'; readonly advancedGroupCount: number }
  | { readonly kind: 'keepMembers' }
  | ShareReply
  | StreamsReply
  | { readonly kind: 'refused'; readonly error: number };

export type GroupFollowUp =
  /** The leader's assignment. The group becomes Stable once the assignment is committed. */
  | {
      readonly kind: 'assignment';
      readonly groupId: string;
      readonly generation: number;
      readonly assignments: ReadonlyMap<string, Buffer>;
    }
  /** A static member that rejoined with a new member id and needs no rebalance. */
  | {
      readonly kind: 'staticMember';
      readonly groupId: string;
      readonly requestId: number;
      readonly groupInstanceId: string;
      readonly oldMemberId: string;
      readonly memberId: string;
      readonly previousSettings: {
        readonly protocols: readonly JoinProtocol[];
        readonly rebalanceTimeoutMs: number;
        readonly sessionTimeoutMs: number;
      };
      readonly previousLeader: string | null;
      readonly supportsSkipAssignment: boolean;
    }
  /** The first record of a new group. */
  | { readonly kind: 'newGroup'; readonly groupId: string }
  | { readonly kind: 'upgrade'; readonly group: ClassicGroup }
  | { readonly kind: 'downgrade'; readonly groupId: string }
  /**
   * The step has cancelled deadlines of members. If its records cannot be stored, these deadlines
   * are set again.
   */
  | { readonly kind: 'deadlines'; readonly groupId: string }
  /**
   * The step has handled these deadlines together. If its records are too large for a batch, it is
   * repeated with fewer of them.
   */
  | { readonly kind: 'severalDeadlines'; readonly alarms: readonly EpochAlarm[] }
  /**
   * The step has requested the effect `resolveExpressions`. If its records cannot be stored, the
   * next heartbeat requests it again.
   */
  | { readonly kind: 'expressions'; readonly groupId: string }
  /**
   * The step has requested the effect `assign`. If its records cannot be stored, the next heartbeat
   * requests it again.
   */
  | { readonly kind: 'assigning'; readonly groupId: string }
  /**
   * The step stores the assignment that `assign` has computed for this group epoch. If it is too
   * large for a batch, the next attempt is delayed.
   */
  | { readonly kind: 'assigned'; readonly groupId: string; readonly epoch: number };

export type GroupEffect =
  | ResolveRegexesEffect
  | ComputeAssignmentEffect
  | MemberEvictedEffect
  | { readonly kind: 'share'; readonly effect: InitializeShareStateEffect };

/** Asks the coordinator to note that a member was removed because it missed a deadline. */
export interface MemberEvictedEffect {
  readonly kind: 'evicted';
  readonly groupId: string;
  readonly clientId: string;
  readonly timeMs: number;
  /**
   * The deadline that the member missed: for a heartbeat, for its part in a rebalance, or
   * max.poll.interval.ms, which the client reports when it leaves.
   */
  readonly missedDeadline: 'session' | 'rebalance' | 'poll';
  /**
   * The timeout that the member exceeded, as its client configured it. Undefined for a missed
   * session deadline in a consumer, share or streams group, where the broker usually sets that
   * timeout.
   */
  readonly timeoutMs: number | undefined;
}

/** The topics that an expression matched when it was resolved. */
export interface ResolvedRegex {
  readonly topics: ReadonlySet<string>;
  /** The revision of the cluster's metadata at that time: an offset in the metadata log. */
  readonly version: number;
  readonly timestampMs: number;
}

/**
 * Match the regular expressions with the topics that the client may describe, and pass the result
 * as the input `expressionsResolved`.
 */
export interface ResolveRegexesEffect {
  readonly kind: 'resolveExpressions';
  readonly groupId: string;
  readonly expressions: readonly string[];
  readonly client: GroupClient;
}

/**
 * Compute the assignment of a large group in another thread, and pass the result as the input
 * `assigned`.
 */
export interface ComputeAssignmentEffect {
  readonly kind: 'assign';
  readonly groupId: string;
  readonly group: GroupToAssign;
}

export type GroupAlarm =
  | { readonly kind: 'session'; readonly groupId: string; readonly memberId: string }
  | { readonly kind: 'join'; readonly groupId: string }
  | { readonly kind: 'sync'; readonly groupId: string; readonly generation: number }
  /** A member has not revoked its partitions or tasks in time. */
  | {
      readonly kind: 'revocation';
      readonly groupId: string;
      readonly memberId: string;
      readonly epoch: number;
    }
  /** A classic member of a consumer group has not sent JoinGroup or SyncGroup in time. */
  | { readonly kind: 'rejoin' | 'resync'; readonly groupId: string; readonly memberId: string }
  /**
   * The first assignment of a new streams group is due. It was delayed so that more members could
   * join.
   */
  | { readonly kind: 'firstAssignment'; readonly groupId: string }
  | { readonly kind: 'expiry' };

export type MemberAlarm = Extract<GroupAlarm, { readonly memberId: string }>;

/** A deadline in a consumer, share or streams group. */
export type EpochAlarm = MemberAlarm | Extract<GroupAlarm, { readonly kind: 'firstAssignment' }>;

/** Broker configs that the machine uses, under their names in camel case. */
export interface GroupConfig {
  readonly groupMaxSize: number;
  readonly groupInitialRebalanceDelayMs: number;
  /** Not a config: how an older Kafka release behaves differently, if the broker imitates one. */
  readonly olderReleaseBehaviour?: Behaviour | undefined;
  readonly offsetMetadataMaxBytes: number;
  readonly offsetsRetentionMs: number;
  readonly offsetsRetentionCheckIntervalMs: number;
  readonly consumer: ConsumerGroupConfig;
}

export interface ConsumerGroupConfig {
  readonly maxSize: number;
  /** Names of the enabled assignors. The first one is the default. */
  readonly assignors: readonly string[];
  /** Whether a classic group may become a consumer group, and a consumer group a classic group. */
  readonly canUpgrade: boolean;
  readonly canDowngrade: boolean;
  readonly regexRefreshIntervalMs: number;
  getGroupSettings(groupId: string): ConsumerGroupSettings;
}

export interface ConsumerGroupSettings extends EpochGroupSettings {
  /**
   * The size up to which a group's assignment is computed on the event loop, and not in another
   * thread. The size is the sum of members and partitions, plus the subscriptions to topics if the
   * members' subscriptions differ.
   */
  readonly maxInlineAssignmentSize: number;
}
