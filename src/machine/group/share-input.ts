/**
 * Inputs, replies, effects and configs of the group machine that only share groups (KIP-932) have.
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
  /**
   * The share coordinator's answer to a request to initialize these partitions: from the effect
   * `initialize`, or from `alterOffsets`.
   */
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
  /** The share coordinator has deleted the group's state for these topics. */
  | {
      readonly kind: 'offsetsDeleted';
      readonly groupId: string;
      readonly topicIds: readonly string[];
    }
  /**
   * Asks for the requests that delete the share coordinator's state of groups that are about to be
   * deleted. Other types of groups are ignored.
   */
  | { readonly kind: 'deleteStates'; readonly groupIds: readonly string[] };

export type DeleteOffsetsTopicResponse = Response<'deleteShareGroupOffsets'>['responses'][number];

/**
 * The caller must send `initializeRequest` to the share coordinator before it returns `response` to
 * the client.
 */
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
