/**
 * Share groups (KIP-932) at this broker's group coordinator, and their offsets at the share
 * coordinator.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import type { ConfigReader } from '../../config/reader.ts';
import type {
  PartitionsByTopicId,
  InitializeShareStateEffect,
  ShareGroupConfig,
  ShareInput,
} from '../../machine/group/share-input.ts';
import { type ShareProtocol, createShareProtocol } from '../../machine/group/share/protocol.ts';
import { EMPTY_GROUP_DESCRIPTION } from '../../machine/group/epochs/members.ts';
import type { GroupClient } from '../../machine/group/group-client.ts';
import type { GroupInput } from '../../machine/group/input.ts';
import { isGroupRequestError } from '../../machine/group/refusal.ts';
import type { ApiTypes } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { GroupTimingSettings, createGroupSettingsLookup } from '../groups/epoch-settings.ts';
import { type GroupServices, describeGroupsOfType } from '../groups/group-services.ts';
import {
  type DescribedOffsets,
  type OffsetsToDescribe,
  describeShareOffsets,
} from './share-group-offsets.ts';

type InitializeStateRequest = ApiTypes['initializeShareGroupState']['requestDraft'];

type ShareStateResults = ApiTypes[
  | 'initializeShareGroupState'
  | 'deleteShareGroupState']['response']['results'];

export class ShareGroups {
  readonly protocol: ShareProtocol;
  readonly #services: GroupServices;

  constructor(services: GroupServices) {
    this.#services = services;
    this.protocol = createShareProtocol(readShareGroupConfig(services.configs, services.image));
  }

  // Runs an effect that the group machine has requested: it initializes share state.
  carryOut(
    { request }: InitializeShareStateEffect,
    submit: (input: GroupInput) => Promise<unknown>,
  ): void {
    assertNeverRejects(this.#initialize(request, (input) => submit({ kind: 'share', input })));
  }

  async #initialize(
    request: InitializeStateRequest,
    submit: (input: ShareInput) => Promise<unknown>,
  ): Promise<ShareStateResults> {
    const { groupId } = request;
    const persister = await this.#services.shareState();
    const { results } = await persister.initialize(request);

    await submit({
      kind: 'initialized',
      groupId,
      partitions: toPartitionsByTopic(request),
      hasSucceeded: findFirstError(results) === ErrorCode.NONE,
    });
    return results;
  }

  /** The caller must have validated the request. */
  async heartbeat(
    request: ApiTypes['shareGroupHeartbeat']['request'],
    client: GroupClient,
  ): Promise<ApiTypes['shareGroupHeartbeat']['responseDraft']> {
    const input: GroupInput = { kind: 'share', input: { kind: 'heartbeat', request, client } };
    const result = await this.#services.submit('shareHeartbeat', request.groupId, input);
    if (result.reply !== undefined) return result.reply.response;
    return { throttleTimeMs: 0, errorCode: result.error, memberEpoch: 0, heartbeatIntervalMs: 0 };
  }

  describe(
    groupIds: readonly string[],
  ): Promise<ApiTypes['shareGroupDescribe']['responseDraft']['groups'][number][]> {
    return describeGroupsOfType(groupIds, EMPTY_GROUP_DESCRIPTION, (validGroupIds) => {
      return this.#services.submitPerPartition('describeShares', validGroupIds, (ids) => {
        return { kind: 'share', input: { kind: 'describe', groupIds: ids } };
      });
    });
  }

  findPartitionsWithState(groupId: string) {
    return this.#services.submit('shareOffsets', groupId, {
      kind: 'share',
      input: { kind: 'findOffsets', groupId },
    });
  }

  /** If `topics` is null, describes all partitions that have an offset. */
  async describeOffsets({ groupId, topics }: OffsetsToDescribe): Promise<DescribedOffsets> {
    const { image } = this.#services;
    if (topics !== null) return describeShareOffsets(this.#services, { groupId, topics });

    const result = await this.findPartitionsWithState(groupId);
    if (result.reply === undefined) return { groupId, topics: [], errorCode: result.error };

    const topicsWithOffsets = [...result.reply.partitions].flatMap(([topicId, partitions]) => {
      const topic = image.topicsById.get(topicId);
      return topic === undefined ? [] : [{ topicName: topic.name, partitions: [...partitions] }];
    });
    return describeShareOffsets(this.#services, { groupId, topics: topicsWithOffsets });
  }

  async alterOffsets(
    request: ApiTypes['alterShareGroupOffsets']['request'],
  ): Promise<ApiTypes['alterShareGroupOffsets']['responseDraft']> {
    const { groupId } = request;
    if (groupId === '') return buildEmptyOffsetsResponse(ErrorCode.INVALID_GROUP_ID);

    const submit = (input: ShareInput) =>
      this.#services.submit('shareInitialized', groupId, { kind: 'share', input });
    const input: GroupInput = { kind: 'share', input: { kind: 'alterOffsets', request } };
    const result = await this.#services.submit('alterShareOffsets', groupId, input);
    if (result.reply === undefined) return buildEmptyOffsetsResponse(result.error);

    const { outcome } = result.reply;
    if (isGroupRequestError(outcome)) {
      return buildEmptyOffsetsResponse(outcome.error, outcome.message);
    }

    const { response, initializeRequest } = outcome;
    if (initializeRequest.topics.length === 0) return response;

    const errors = collectPartitionErrors(await this.#initialize(initializeRequest, submit));
    return {
      ...response,
      responses: response.responses.map((topic) => ({
        ...topic,
        partitions: topic.partitions.map(
          (partition) => errors.get(`${topic.topicId}/${partition.partitionIndex}`) ?? partition,
        ),
      })),
    };
  }

  async deleteOffsets({
    groupId,
    topics,
  }: ApiTypes['deleteShareGroupOffsets']['request']): Promise<
    ApiTypes['deleteShareGroupOffsets']['responseDraft']
  > {
    if (groupId === '') return buildEmptyOffsetsResponse(ErrorCode.INVALID_GROUP_ID);

    const topicNames = topics.map(({ topicName }) => topicName);
    const input: GroupInput = {
      kind: 'share',
      input: { kind: 'deleteOffsets', groupId, topicNames },
    };
    const result = await this.#services.submit('deleteShareOffsets', groupId, input);
    if (result.reply === undefined) return buildEmptyOffsetsResponse(result.error);

    const { outcome } = result.reply;
    if (isGroupRequestError(outcome)) {
      return buildEmptyOffsetsResponse(outcome.error, outcome.message);
    }

    const { failedTopics: rejectedTopics, deleteStateRequest } = outcome;
    if (deleteStateRequest.topics.length === 0) {
      return { ...buildEmptyOffsetsResponse(ErrorCode.NONE), responses: rejectedTopics };
    }

    const persister = await this.#services.shareState();
    const { results } = await persister.delete(deleteStateRequest);

    const { image } = this.#services;
    const topicResults = results.map(({ topicId, partitions }) => {
      const failedPartition = partitions.find(({ errorCode }) => errorCode !== ErrorCode.NONE);
      const topicName = image.topicsById.get(topicId)?.name ?? '';
      return {
        topicId,
        topicName,
        errorCode: failedPartition?.errorCode ?? ErrorCode.NONE,
        errorMessage: failedPartition?.errorMessage ?? null,
      };
    });

    const deletedTopics = topicResults.filter(({ errorCode }) => errorCode === ErrorCode.NONE);
    const failedTopics = topicResults.filter(({ errorCode }) => errorCode !== ErrorCode.NONE);
    if (deletedTopics.length > 0) {
      // Tell the group only about the topics whose state was deleted. It keeps the others marked as
      // being deleted, so that their deletion can be repeated.
      const topicIds = deletedTopics.map(({ topicId }) => topicId);
      const storeResult = await this.#services.submit('shareOffsetsDeleted', groupId, {
        kind: 'share',
        input: { kind: 'offsetsDeleted', groupId, topicIds },
      });
      if (storeResult.reply === undefined) return buildEmptyOffsetsResponse(storeResult.error);
    }

    return {
      ...buildEmptyOffsetsResponse(ErrorCode.NONE),
      responses: [...deletedTopics, ...rejectedTopics, ...failedTopics],
    };
  }

  /**
   * Deletes the state of these share groups at the share coordinators. Must be called before the
   * groups themselves are deleted. Returns the errors of groups that cannot be deleted.
   */
  async deleteStates(groupIds: readonly string[]): Promise<ReadonlyMap<string, ErrorCode>> {
    const errors = new Map<string, ErrorCode>();
    const partitionResults = await this.#services.submitPerPartition(
      'deleteShareStates',
      groupIds,
      (ids) => {
        return { kind: 'share', input: { kind: 'deleteStates', groupIds: ids } };
      },
    );

    for (const { groupIds: ids, result } of partitionResults) {
      if (result.reply === undefined) {
        for (const groupId of ids) errors.set(groupId, result.error);
        continue;
      }

      for (const [groupId, deletionOrError] of result.reply.groups) {
        const error = isGroupRequestError(deletionOrError)
          ? deletionOrError.error
          : await this.#delete(deletionOrError);
        if (error !== ErrorCode.NONE) errors.set(groupId, error);
      }
    }

    return errors;
  }

  async #delete(deletion: ApiTypes['deleteShareGroupState']['requestDraft']): Promise<ErrorCode> {
    const persister = await this.#services.shareState();
    const { results } = await persister.delete(deletion);
    return findFirstError(results);
  }
}

function buildEmptyOffsetsResponse(errorCode: number, errorMessage: string | null = null) {
  return { throttleTimeMs: 0, errorCode, errorMessage, responses: [] };
}

function toPartitionsByTopic({ topics }: InitializeStateRequest): PartitionsByTopicId {
  return new Map(
    topics.map(({ topicId, partitions }) => [
      topicId,
      new Set(partitions.map(({ partition }) => partition)),
    ]),
  );
}

function findFirstError(results: ShareStateResults): ErrorCode {
  for (const { partitions } of results) {
    for (const { errorCode } of partitions) {
      if (errorCode !== ErrorCode.NONE) return errorCode as ErrorCode;
    }
  }
  return ErrorCode.NONE;
}

/** The failed partitions, by `topic id/index`. */
function collectPartitionErrors(results: ShareStateResults) {
  const failedEntries = results.flatMap(({ topicId, partitions }) => {
    return partitions
      .filter(({ errorCode }) => errorCode !== ErrorCode.NONE)
      .map(({ partition: partitionIndex, errorCode, errorMessage }) => {
        return [
          `${topicId}/${partitionIndex}`,
          { partitionIndex, errorCode, errorMessage },
        ] as const;
      });
  });
  return new Map(failedEntries);
}

/** The group's own configs if they are set, otherwise the broker's. */
function readShareGroupConfig(
  configs: Pick<ConfigReader, 'int'>,
  image: MetadataImage,
): ShareGroupConfig {
  return {
    maxSize: configs.int('group.share.max.size'),
    initializeRetryIntervalMs: configs.int('group.share.initialize.retry.interval.ms'),
    getGroupSettings: createGroupSettingsLookup(
      image,
      (groupConfigs) => new GroupTimingSettings('share', configs, groupConfigs),
    ),
  };
}
