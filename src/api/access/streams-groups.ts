/** Guards (ACL checks before the handler) of requests for streams groups (KIP-1071). */
import { AclOperation, ResourceType } from '../../wire/acl.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { findTopologyTopicsProblem, listTopologyTopics } from '../streams-group-heartbeat.ts';
import type { AuthorizationGuard, Response } from './access.ts';
import { createGroupDescribeGuard } from './consumer-groups.ts';

const { GROUP, TOPIC } = ResourceType;

export const guardStreamsGroupHeartbeat: AuthorizationGuard<'streamsGroupHeartbeat'> = (
  request,
  access,
) => {
  if (!access.isAllowed(AclOperation.READ, GROUP, request.groupId)) {
    return access.buildErrorResponse(request, ErrorCode.GROUP_AUTHORIZATION_FAILED);
  }
  if (findTopologyTopicsProblem(request) !== undefined) return access.handle(request);

  const { denied } = access.splitByPermission(
    AclOperation.DESCRIBE,
    TOPIC,
    listTopologyTopics(request),
    (name) => name,
  );
  return denied.length > 0
    ? access.buildErrorResponse(request, ErrorCode.TOPIC_AUTHORIZATION_FAILED)
    : access.handle(request);
};

type DescribedStreamsGroup = Response<'streamsGroupDescribe'>['groups'][number];

function listDescribedTopics({ topology }: DescribedStreamsGroup): string[] {
  return (topology?.subtopologies ?? []).flatMap((subtopology) => [
    ...subtopology.sourceTopics,
    ...subtopology.repartitionSinkTopics,
    ...subtopology.repartitionSourceTopics.map(({ name }) => name),
    ...subtopology.stateChangelogTopics.map(({ name }) => name),
  ]);
}

function buildRedactedStreamsGroup(groupId: string): DescribedStreamsGroup {
  return {
    groupId,
    errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
    errorMessage: 'The described group uses topics that the client is not authorized to describe.',
    groupState: '',
    groupEpoch: 0,
    assignmentEpoch: 0,
    members: [],
  };
}

export const guardStreamsGroupDescribe = createGroupDescribeGuard<'streamsGroupDescribe'>(
  listDescribedTopics,
  buildRedactedStreamsGroup,
);

export const guardStreamsGroupTopologyDescriptionUpdate: AuthorizationGuard<
  'streamsGroupTopologyDescriptionUpdate'
> = (request, access) => {
  const canReadGroup = access.isAllowed(AclOperation.READ, GROUP, request.groupId);
  return canReadGroup
    ? access.handle(request)
    : access.buildErrorResponse(request, ErrorCode.GROUP_AUTHORIZATION_FAILED);
};
