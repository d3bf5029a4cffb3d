/**
 * Inputs, replies, callbacks and effects of the group machine that only share groups (KIP-932)
 * have.
 */
import type { Request, RequestDraft, Response } from '../../wire/message-types.ts';
import type { EpochGroupSettings } from './epoch-group.ts';
import type { GroupClient } from './group-client.ts';
import type { GroupRequestError } from './refusal.ts';

/** Partition indexes by topic id. */
export type PartitionsByTopicId = ReadonlyMap<string, ReadonlySet<number>>;

export type ShareInput =
  | {
      readonly kind: 'heartbeat';
      readonly request: Request<'shareGroupHeartbeat'>;
      readonly client: GroupClient;
    }
  | { readonly kind: 'describe'; readonly groupIds: readonly string[] }
  /** The result of the effect `initialize`, or of a change of offsets. */
  | {
      readonly kind: 'initialized';
      readonly groupId: string;
      readonly partitions: PartitionsByTopicId;
      readonly hasSucceeded: boolean;
    }
  /** Asks which partitions have offsets. */
  | { readonly kind: 'findOffsets'; readonly groupId: string }
  | { readonly kind: 'alterOffsets'; readonly request: Request<'alterShareGroupOffsets'> }
  | {
      readonly kind: 'deleteOffsets';
      readonly groupId: string;
      readonly topicNames: readonly string[];
    }
  /** The state of these topics has been deleted. */
  | {
      readonly kind: 'offsetsDeleted';
      readonly groupId: string;
      readonly topicIds: readonly string[];
    }
  /** Groups that are about to be deleted. Other types of groups are ignored. */
  | { readonly kind: 'deleteStates'; readonly groupIds: readonly string[] };

export type DeleteOffsetsTopicResponse = Response<'deleteShareGroupOffsets'>['responses'][number];

/** `response` may be sent only after the share coordinator has also initialized the state. */
export interface AlterShareOffsetsResult {
  readonly response: Response<'alterShareGroupOffsets'>;
  readonly initializeRequest: RequestDraft<'initializeShareGroupState'>;
}

export interface DeleteShareOffsetsResult {
  readonly failedTopics: readonly DeleteOffsetsTopicResponse[];
  readonly deleteStateRequest: RequestDraft<'deleteShareGroupState'>;
}

export type ShareReply =
  | { readonly kind: 'shareHeartbeat'; readonly response: Response<'shareGroupHeartbeat'> }
  | { readonly kind: 'describeShares'; readonly groups: Response<'shareGroupDescribe'>['groups'] }
  | { readonly kind: 'shareInitialized' }
  | { readonly kind: 'shareOffsets'; readonly partitions: PartitionsByTopicId }
  | {
      readonly kind: 'alterShareOffsets';
      readonly outcome: GroupRequestError | AlterShareOffsetsResult;
    }
  | {
      readonly kind: 'deleteShareOffsets';
      readonly outcome: GroupRequestError | DeleteShareOffsetsResult;
    }
  | { readonly kind: 'shareOffsetsDeleted' }
  /** By group id: why the group cannot be deleted, or the state that has to be deleted first. */
  | {
      readonly kind: 'deleteShareStates';
      readonly groups: ReadonlyMap<
        string,
        GroupRequestError | RequestDraft<'deleteShareGroupState'>
      >;
    };

/**
 * Ask the share coordinator to initialize the state of these partitions, and pass the result as the
 * input `initialized`.
 */
export interface InitializeShareStateEffect {
  readonly kind: 'initialize';
  readonly request: RequestDraft<'initializeShareGroupState'>;
}

export interface ShareGroupConfig {
  readonly maxSize: number;
  /** An initialization without a result is tried again after this time. */
  readonly initializeRetryIntervalMs: number;
  getGroupSettings(groupId: string): EpochGroupSettings;
}
