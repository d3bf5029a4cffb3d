/** Guards (ACL checks before the handler) of requests for share groups (KIP-932). */
import { AclOperation, ResourceType } from '../../wire/acl.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { getDefaultErrorMessage } from '../shared/error-text.ts';
import { isValidShareMemberId } from '../share-group-heartbeat.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import type {
  RequestAccess,
  HandlerResult,
  AuthorizationGuard,
  Request,
  Response,
} from './access.ts';
import { createGroupDescribeGuard, buildRedactedGroup } from './consumer-groups.ts';

const { GROUP_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED } = ErrorCode;
const { GROUP, TOPIC } = ResourceType;

export const guardShareGroupHeartbeat: AuthorizationGuard<'shareGroupHeartbeat'> = (
  request,
  access,
) => {
  if (!access.isAllowed(AclOperation.READ, GROUP, request.groupId)) {
    return access.buildErrorResponse(request, GROUP_AUTHORIZATION_FAILED);
  }
  if (!isValidShareMemberId(request.memberId)) return access.handle(request);

  const { denied } = access.splitByPermission(
    AclOperation.DESCRIBE,
    TOPIC,
    request.subscribedTopicNames ?? [],
    (name) => name,
  );
  return denied.length > 0
    ? access.buildErrorResponse(request, TOPIC_AUTHORIZATION_FAILED)
    : access.handle(request);
};

/** Checks the permission for the group. The handlers check the permissions for the topics. */
export function guardShareMemberRequest<N extends 'shareFetch' | 'shareAcknowledge'>(
  request: Request<N>,
  access: RequestAccess<N>,
): HandlerResult<N> {
  const { groupId } = request;
  if (groupId === null) return access.handle(request);

  return access.isAllowed(AclOperation.READ, GROUP, groupId)
    ? access.handle(request)
    : access.buildErrorResponse(request, GROUP_AUTHORIZATION_FAILED);
}

const listAssignedTopics = ({
  members,
}: Response<'shareGroupDescribe'>['groups'][number]): string[] =>
  members.flatMap(({ assignment }) => assignment.topicPartitions.map(({ topicName }) => topicName));

export const guardShareGroupDescribe = createGroupDescribeGuard<'shareGroupDescribe'>(
  listAssignedTopics,
  buildRedactedGroup,
);

export const guardDescribeShareGroupOffsets: AuthorizationGuard<'describeShareGroupOffsets'> = (
  request,
  access,
) => {
  const { denied } = access.splitByPermission(
    AclOperation.DESCRIBE,
    GROUP,
    request.groups,
    ({ groupId }) => groupId,
  );

  const deniedTopicsByGroupId = new Map<
    string,
    readonly { readonly topicName: string; readonly partitions: readonly number[] }[]
  >();
  const groups = request.groups.flatMap((group) => {
    if (denied.includes(group)) return [];
    if (group.topics === null) return [group];

    const topicSplit = access.splitByPermission(
      AclOperation.DESCRIBE,
      TOPIC,
      group.topics,
      ({ topicName }) => topicName,
    );
    deniedTopicsByGroupId.set(group.groupId, topicSplit.denied);
    return [{ ...group, topics: topicSplit.allowed }];
  });

  return access.handleAndTransform({ ...request, groups }, (response) => {
    const handlerResults = response.groups.values();
    const groupResults = request.groups.flatMap((group) => {
      const { groupId } = group;
      if (denied.includes(group)) {
        return { groupId, topics: [], errorCode: GROUP_AUTHORIZATION_FAILED, errorMessage: null };
      }

      const groupResult = handlerResults.next().value;
      if (groupResult === undefined) return [];
      if (groupResult.errorCode !== ErrorCode.NONE) return groupResult;

      if (group.topics === null) {
        // Denied topics are left out without an error. The client named no topics, so an error
        // would reveal a topic's name.
        const { allowed } = access.splitByPermission(
          AclOperation.DESCRIBE,
          TOPIC,
          groupResult.topics,
          ({ topicName }) => topicName,
        );
        return { ...groupResult, topics: allowed };
      }

      const deniedResults = (deniedTopicsByGroupId.get(groupId) ?? []).map(buildDeniedTopicOffsets);
      return { ...groupResult, topics: [...groupResult.topics, ...deniedResults] };
    });

    return { ...response, groups: groupResults };
  });
};

/**
 * Builds the result for a topic that the client may not describe: an error for each partition, and
 * the zero id in place of the topic's id.
 */
function buildDeniedTopicOffsets({
  topicName,
  partitions,
}: {
  readonly topicName: string;
  readonly partitions: readonly number[];
}) {
  const errorCode = TOPIC_AUTHORIZATION_FAILED;
  return {
    topicName,
    topicId: ZERO_UUID,
    partitions: partitions.map((partitionIndex) => ({
      partitionIndex,
      startOffset: -1,
      leaderEpoch: 0,
      errorCode,
      errorMessage: getDefaultErrorMessage(errorCode),
    })),
  };
}

export const guardAlterShareGroupOffsets: AuthorizationGuard<'alterShareGroupOffsets'> = (
  request,
  access,
) => {
  if (!access.isAllowed(AclOperation.READ, GROUP, request.groupId)) {
    return access.buildErrorResponse(request, GROUP_AUTHORIZATION_FAILED);
  }

  const { allowed, denied } = access.splitByPermission(
    AclOperation.READ,
    TOPIC,
    request.topics,
    ({ topicName }) => topicName,
  );

  const errorCode = TOPIC_AUTHORIZATION_FAILED;
  const deniedTopicsWithPartitions = denied.filter(({ partitions }) => partitions.length > 0);
  const deniedResults = deniedTopicsWithPartitions.map(({ topicName, partitions }) => ({
    topicName,
    topicId: access.context.image.topicsByName.get(topicName)?.id ?? ZERO_UUID,
    partitions: partitions.map(({ partitionIndex }) => ({
      partitionIndex,
      errorCode,
      errorMessage: getDefaultErrorMessage(errorCode),
    })),
  }));

  return access.handleAndTransform({ ...request, topics: allowed }, (response) =>
    response.errorCode === ErrorCode.NONE
      ? { ...response, responses: [...deniedResults, ...response.responses] }
      : response,
  );
};

export const guardDeleteShareGroupOffsets: AuthorizationGuard<'deleteShareGroupOffsets'> = (
  request,
  access,
) => {
  if (!access.isAllowed(AclOperation.DELETE, GROUP, request.groupId)) {
    return access.buildErrorResponse(request, GROUP_AUTHORIZATION_FAILED);
  }

  const { allowed, denied } = access.splitByPermission(
    AclOperation.READ,
    TOPIC,
    request.topics,
    ({ topicName }) => topicName,
  );

  const errorCode = TOPIC_AUTHORIZATION_FAILED;
  const deniedResults = denied.map(({ topicName }) => {
    return {
      topicName,
      topicId: ZERO_UUID,
      errorCode,
      errorMessage: getDefaultErrorMessage(errorCode),
    };
  });

  return access.handleAndTransform({ ...request, topics: allowed }, (response) =>
    response.errorCode === ErrorCode.NONE
      ? { ...response, responses: [...deniedResults, ...response.responses] }
      : response,
  );
};

/**
 * Requires CLUSTER_ACTION. A denial gets an error message in each partition, unlike other errors
 * that fail these requests as a whole.
 */
export function guardShareStateChange<
  N extends 'initializeShareGroupState' | 'deleteShareGroupState',
>(request: Request<N>, access: RequestAccess<N>): HandlerResult<N> {
  if (access.isAllowedOnCluster(AclOperation.CLUSTER_ACTION)) return access.handle(request);

  const errorCode = ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
  const errorMessage = getDefaultErrorMessage(errorCode);
  const response = access.buildErrorResponse(request, errorCode);
  const results = response.results.map(({ topicId, partitions }) => ({
    topicId,
    partitions: partitions.map((partition) => ({ ...partition, errorMessage })),
  }));
  return { ...response, results };
}
