/**
 * OffsetFetch, versions 1 to 10: returns the committed offsets of groups. From version 2 on, null
 * topics stand for all topics.
 *
 * Later versions add the leader epoch (5, KIP-320), stable offsets (7, KIP-447), several groups in
 * one request (8, KIP-709), member epochs (9, KIP-848) and topic ids (10).
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import { ZERO_UUID } from '../wire/uuid.ts';
import type { RequestContext, Handler, Request, Response } from './context.ts';

const GROUP_ERROR_FROM_VERSION = 2;
const SEVERAL_GROUPS_FROM_VERSION = 8;
const TOPIC_IDS_FROM_VERSION = 10;

type GroupRequest = Request<'offsetFetch'>['groups'][number];
type TopicRequest = (GroupRequest['topics'] & {})[number];
type GroupResponse = (Response<'offsetFetch'>['groups'] & {})[number];
type TopicResponse = (GroupResponse['topics'] & {})[number];

export const offsetFetch: Handler<'offsetFetch'> = async (request, context) => {
  const { requireStable } = request;
  if (context.apiVersion >= SEVERAL_GROUPS_FROM_VERSION) {
    const pendingGroups = request.groups.map((group) =>
      fetchGroupOffsets(group, requireStable, context),
    );
    return { groups: await Promise.all(pendingGroups) };
  }

  const topics =
    request.topics?.map(({ name, partitionIndexes }) => ({
      name,
      topicId: ZERO_UUID,
      partitionIndexes,
    })) ?? null;
  const group: GroupRequest = { groupId: request.groupId, memberId: null, memberEpoch: -1, topics };

  const groupResponse = await fetchGroupOffsets(group, requireStable, context);
  return buildSingleGroupResponse(group, groupResponse, context);
};

async function fetchGroupOffsets(
  group: GroupRequest,
  requireStable: boolean,
  context: RequestContext,
): Promise<GroupResponse> {
  if (group.topics === null) {
    return adaptAllTopicsResponse(await context.groups.fetchOffsets(group, requireStable), context);
  }
  if (!usesTopicIds(context)) return context.groups.fetchOffsets(group, requireStable);

  const knownTopics: TopicRequest[] = [];
  const unknownTopicResponses: TopicResponse[] = [];
  for (const topic of group.topics) {
    const name = context.image.topicsById.get(topic.topicId)?.name;
    if (name === undefined) unknownTopicResponses.push(buildUnknownTopicResponse(topic));
    else knownTopics.push({ ...topic, name });
  }

  const groupResponse = await context.groups.fetchOffsets(
    { ...group, topics: knownTopics },
    requireStable,
  );
  if (groupResponse.errorCode !== ErrorCode.NONE) return groupResponse;

  const knownTopicResponses = (groupResponse.topics ?? []).map(withoutName);
  return { ...groupResponse, topics: [...knownTopicResponses, ...unknownTopicResponses] };
}

function usesTopicIds(context: RequestContext): boolean {
  return context.apiVersion >= TOPIC_IDS_FROM_VERSION;
}

function buildUnknownTopicResponse({ topicId, partitionIndexes }: TopicRequest): TopicResponse {
  const errorCode = ErrorCode.UNKNOWN_TOPIC_ID;
  return {
    topicId,
    partitions: partitionIndexes.map((partitionIndex) => ({
      partitionIndex,
      committedOffset: -1,
      metadata: '',
      errorCode,
    })),
  };
}

function withoutName({ topicId = ZERO_UUID, partitions = [] }: TopicResponse): TopicResponse {
  return { topicId, partitions };
}

/**
 * Adapts the response to a request for all topics. From version 10 on, replaces names by ids and
 * omits deleted topics.
 */
function adaptAllTopicsResponse(
  groupResponse: GroupResponse,
  context: RequestContext,
): GroupResponse {
  if (!usesTopicIds(context)) return groupResponse;

  const topics: TopicResponse[] = [];
  for (const { name = '', partitions = [] } of groupResponse.topics ?? []) {
    const topicId = context.image.topicsByName.get(name)?.id;
    if (topicId !== undefined) topics.push({ topicId, partitions });
  }
  return { ...groupResponse, topics };
}

/**
 * Before version 8, a response contains a single group. Before version 2, the group's error is
 * repeated for each partition.
 */
function buildSingleGroupResponse(
  groupRequest: GroupRequest,
  groupResponse: GroupResponse,
  context: RequestContext,
): Response<'offsetFetch'> {
  const errorCode = groupResponse.errorCode ?? ErrorCode.NONE;
  if (errorCode !== ErrorCode.NONE && context.apiVersion < GROUP_ERROR_FROM_VERSION) {
    const topics = (groupRequest.topics ?? []).map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({
        partitionIndex,
        committedOffset: -1,
        metadata: '',
        errorCode,
      })),
    }));
    return { topics };
  }

  const topics = (groupResponse.topics ?? []).map(({ name = '', partitions = [] }) => ({
    name,
    partitions,
  }));
  return context.apiVersion < GROUP_ERROR_FROM_VERSION ? { topics } : { topics, errorCode };
}
