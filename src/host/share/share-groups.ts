/** Share groups (KIP-932) at this broker's group coordinator, and their offsets at the share coordinator. */
import type { ConfigReader } from '../../config/reader.ts';
import type { PartitionsByTopicId, ShareEffect, ShareGroupConfig, ShareInput } from '../../machine/group/share-input.ts';
import { type ShareProtocol, createShareProtocol } from '../../machine/group/share/protocol.ts';
import { EMPTY_GROUP_DESCRIPTION } from '../../machine/group/epochs/members.ts';
import type { GroupClient } from '../../machine/group/group-client.ts';
import type { GroupInput } from '../../machine/group/input.ts';
import { isGroupRequestError } from '../../machine/group/refusal.ts';
import type { ApiTypes } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { GroupTimes, settingsByGroup } from '../groups/epoch-settings.ts';
import { type GroupServices, describeEach } from '../groups/group-services.ts';
import { type DescribedOffsets, type OffsetsToDescribe, describeShareOffsets } from './share-group-offsets.ts';

type Initialization = ApiTypes['initializeShareGroupState']['requestDraft'];
type Outcome = ApiTypes['initializeShareGroupState' | 'deleteShareGroupState']['response']['results'];

export class ShareGroups {
  readonly protocol: ShareProtocol;
  readonly #services: GroupServices;

  constructor(services: GroupServices) {
    this.#services = services;
    this.protocol = createShareProtocol(shareGroupSettingsOf(services.configs, services.image));
  }

  carryOut({ request }: ShareEffect, submit: (input: GroupInput) => Promise<unknown>): void {
    void this.#initialize(request, (input) => submit({ kind: 'share', input }));
  }

  async #initialize(request: Initialization, submit: (input: ShareInput) => Promise<unknown>): Promise<Outcome> {
    const { groupId } = request;
    const { results } = await (await this.#services.shareState()).initialize(request);
    await submit({
      kind: 'initialized',
      groupId,
      partitions: partitionsOf(request),
      isDone: firstErrorOf(results) === ErrorCode.NONE,
    });
    return results;
  }

  /** The request handler has already validated the request. */
  async heartbeat(
    request: ApiTypes['shareGroupHeartbeat']['request'],
    client: GroupClient,
  ): Promise<ApiTypes['shareGroupHeartbeat']['responseDraft']> {
    const input: GroupInput = { kind: 'share', input: { kind: 'heartbeat', request, client } };
    const answer = await this.#services.submit('shareHeartbeat', request.groupId, input);
    if (answer.reply !== undefined) return answer.reply.response;
    return { throttleTimeMs: 0, errorCode: answer.error, memberEpoch: 0, heartbeatIntervalMs: 0 };
  }

  describe(groupIds: readonly string[]): Promise<ApiTypes['shareGroupDescribe']['responseDraft']['groups'][number][]> {
    return describeEach(groupIds, EMPTY_GROUP_DESCRIPTION, (named) => {
      return this.#services.submitEach('describeShares', named, (ids) => {
        return { kind: 'share', input: { kind: 'describe', groupIds: ids } };
      });
    });
  }

  /** If `topics` is null, describes all partitions that have an offset. */
  async describeOffsets({ groupId, topics }: OffsetsToDescribe): Promise<DescribedOffsets> {
    const { image } = this.#services;
    if (topics !== null) return describeShareOffsets(this.#services, { groupId, topics });
    const answer = await this.#services.submit('shareOffsets', groupId, {
      kind: 'share',
      input: { kind: 'findOffsets', groupId },
    });
    if (answer.reply === undefined) return { groupId, topics: [], errorCode: answer.error };
    const found = [...answer.reply.partitions].flatMap(([topicId, partitions]) => {
      const topic = image.topicsById.get(topicId);
      return topic === undefined ? [] : [{ topicName: topic.name, partitions: [...partitions] }];
    });
    return describeShareOffsets(this.#services, { groupId, topics: found });
  }

  async alterOffsets(
    request: ApiTypes['alterShareGroupOffsets']['request'],
  ): Promise<ApiTypes['alterShareGroupOffsets']['responseDraft']> {
    const { groupId } = request;
    if (groupId === '') return noOffsets(ErrorCode.INVALID_GROUP_ID);
    const submit = (input: ShareInput) => this.#services.submit('shareInitialized', groupId, { kind: 'share', input });
    const input: GroupInput = { kind: 'share', input: { kind: 'alterOffsets', request } };
    const answer = await this.#services.submit('alterShareOffsets', groupId, input);
    if (answer.reply === undefined) return noOffsets(answer.error);
    const { outcome } = answer.reply;
    if (isGroupRequestError(outcome)) return noOffsets(outcome.error, outcome.message);
    const { response, initialize } = outcome;
    if (initialize.topics.length === 0) return response;
    const errors = errorsOf(await this.#initialize(initialize, submit));
    return {
      ...response,
      responses: response.responses.map((topic) => ({
        ...topic,
        partitions: topic.partitions.map((partition) => errors.get(`${topic.topicId}/${partition.partitionIndex}`) ?? partition),
      })),
    };
  }

  async deleteOffsets({
    groupId,
    topics,
  }: ApiTypes['deleteShareGroupOffsets']['request']): Promise<ApiTypes['deleteShareGroupOffsets']['responseDraft']> {
    if (groupId === '') return noOffsets(ErrorCode.INVALID_GROUP_ID);
    const topicNames = topics.map(({ topicName }) => topicName);
    const input: GroupInput = { kind: 'share', input: { kind: 'deleteOffsets', groupId, topicNames } };
    const answer = await this.#services.submit('deleteShareOffsets', groupId, input);
    if (answer.reply === undefined) return noOffsets(answer.error);
    const { outcome } = answer.reply;
    if (isGroupRequestError(outcome)) return noOffsets(outcome.error, outcome.message);
    const { refused, deletion } = outcome;
    if (deletion.topics.length === 0) return { ...noOffsets(ErrorCode.NONE), responses: refused };
    const { results } = await (await this.#services.shareState()).delete(deletion);
    const { image } = this.#services;
    const answered = results.map(({ topicId, partitions }) => {
      const failed = partitions.find(({ errorCode }) => errorCode !== ErrorCode.NONE);
      const topicName = image.topicsById.get(topicId)?.name ?? '';
      return { topicId, topicName, errorCode: failed?.errorCode ?? ErrorCode.NONE, errorMessage: failed?.errorMessage ?? null };
    });
    const deleted = answered.filter(({ errorCode }) => errorCode === ErrorCode.NONE);
    const failed = answered.filter(({ errorCode }) => errorCode !== ErrorCode.NONE);
    if (deleted.length > 0) {
      const topicIds = deleted.map(({ topicId }) => topicId);
      const stored = await this.#services.submit('shareOffsetsDeleted', groupId, {
        kind: 'share',
        input: { kind: 'offsetsDeleted', groupId, topicIds },
      });
      if (stored.reply === undefined) return noOffsets(stored.error);
    }
    return { ...noOffsets(ErrorCode.NONE), responses: [...deleted, ...refused, ...failed] };
  }

  /** Must be called before the groups themselves are deleted. Returns the errors of groups that cannot be deleted. */
  async deleteStates(groupIds: readonly string[]): Promise<ReadonlyMap<string, ErrorCode>> {
    const errors = new Map<string, ErrorCode>();
    const parts = await this.#services.submitEach('deleteShareStates', groupIds, (ids) => {
      return { kind: 'share', input: { kind: 'deleteStates', groupIds: ids } };
    });
    for (const { groupIds: ids, answer } of parts) {
      if (answer.reply === undefined) for (const groupId of ids) errors.set(groupId, answer.error);
      else {
        for (const [groupId, found] of answer.reply.groups) {
          const error = isGroupRequestError(found) ? found.error : await this.#delete(found);
          if (error !== ErrorCode.NONE) errors.set(groupId, error);
        }
      }
    }
    return errors;
  }

  async #delete(deletion: ApiTypes['deleteShareGroupState']['requestDraft']): Promise<ErrorCode> {
    return firstErrorOf((await (await this.#services.shareState()).delete(deletion)).results);
  }
}

function noOffsets(errorCode: number, errorMessage: string | null = null) {
  return { throttleTimeMs: 0, errorCode, errorMessage, responses: [] };
}

function partitionsOf({ topics }: Initialization): PartitionsByTopicId {
  return new Map(topics.map(({ topicId, partitions }) => [topicId, new Set(partitions.map(({ partition }) => partition))]));
}

function firstErrorOf(outcome: Outcome): ErrorCode {
  for (const { partitions } of outcome) {
    for (const { errorCode } of partitions) if (errorCode !== ErrorCode.NONE) return errorCode as ErrorCode;
  }
  return ErrorCode.NONE;
}

/** The failed partitions, by `topic id/index`. */
function errorsOf(outcome: Outcome) {
  const failed = outcome.flatMap(({ topicId, partitions }) => {
    return partitions
      .filter(({ errorCode }) => errorCode !== ErrorCode.NONE)
      .map(({ partition: partitionIndex, errorCode, errorMessage }) => {
        return [`${topicId}/${partitionIndex}`, { partitionIndex, errorCode, errorMessage }] as const;
      });
  });
  return new Map(failed);
}

/** The group's own configs if they are set, otherwise the broker's. */
function shareGroupSettingsOf(configs: Pick<ConfigReader, 'int'>, image: MetadataImage): ShareGroupConfig {
  return {
    maxSize: configs.int('group.share.max.size'),
    initializeRetryIntervalMs: configs.int('group.share.initialize.retry.interval.ms'),
    getGroupSettings: settingsByGroup(image, (own) => new GroupTimes('share', configs, own)),
  };
}
