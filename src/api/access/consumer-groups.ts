/** Guards (ACL checks before the handler) of requests for consumer groups (KIP-848). */
import { AclOperation, ResourceType } from '../../wire/acl.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { AUTHORIZED_OPERATIONS_OMITTED } from '../shared/authorized-operations.ts';
import type { AuthorizationGuard, Response } from './access.ts';

const { GROUP, TOPIC } = ResourceType;

export const guardConsumerGroupHeartbeat: AuthorizationGuard<'consumerGroupHeartbeat'> = (
  request,
  access,
) => {
  if (!access.isAllowed(AclOperation.READ, GROUP, request.groupId)) {
    return access.buildErrorResponse(request, ErrorCode.GROUP_AUTHORIZATION_FAILED);
  }

  const { denied } = access.splitByPermission(
    AclOperation.DESCRIBE,
    TOPIC,
    request.subscribedTopicNames ?? [],
    (name) => name,
  );
  return denied.length > 0
    ? access.buildErrorResponse(request, ErrorCode.TOPIC_AUTHORIZATION_FAILED)
    : access.handle(request);
};

const listAssignedTopics = ({
  members,
}: Response<'consumerGroupDescribe'>['groups'][number]): string[] =>
  members.flatMap(({ assignment, targetAssignment }) =>
    [...assignment.topicPartitions, ...targetAssignment.topicPartitions].map(
      ({ topicName }) => topicName,
    ),
  );

/** The description of a group that has topics which the client may not describe. */
export function buildRedactedGroup(groupId: string) {
  return {
    groupId,
    errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
    errorMessage: 'The group has described topic(s) that the client is not authorized to describe.',
    groupState: '',
    groupEpoch: 0,
    assignmentEpoch: 0,
    assignorName: '',
    members: [],
  };
}

type GroupDescribeApiName = 'consumerGroupDescribe' | 'shareGroupDescribe' | 'streamsGroupDescribe';
type DescribedGroup<N extends GroupDescribeApiName> = Response<N>['groups'][number];

/**
 * Creates the guard of an API that describes groups. It requires DESCRIBE on each group, and on the
 * topics that `listTopics` finds in the group's description. If a topic is denied, the result of
 * `redactGroup` replaces that description.
 */
export function createGroupDescribeGuard<N extends GroupDescribeApiName>(
  listTopics: (group: DescribedGroup<N>) => readonly string[],
  redactGroup: (groupId: string) => DescribedGroup<N>,
): AuthorizationGuard<N> {
  return (request, access) => {
    const { allowed, denied } = access.splitByPermission(
      AclOperation.DESCRIBE,
      GROUP,
      request.groupIds,
      (groupId) => groupId,
    );
    const { groups: deniedGroups } = access.buildErrorResponse(
      { ...request, groupIds: denied },
      ErrorCode.GROUP_AUTHORIZATION_FAILED,
    );

    return access.handleAndTransform({ ...request, groupIds: allowed }, (response) => {
      const groups: readonly DescribedGroup<N>[] = response.groups;
      const topicNames = [...new Set(groups.flatMap(listTopics))];
      const deniedTopics = new Set(
        access.splitByPermission(AclOperation.DESCRIBE, TOPIC, topicNames, (name) => name).denied,
      );

      const visibleGroups = groups.map((group) => {
        const { groupId, authorizedOperations = AUTHORIZED_OPERATIONS_OMITTED } = group;
        if (listTopics(group).some((name) => deniedTopics.has(name))) return redactGroup(groupId);

        return authorizedOperations === AUTHORIZED_OPERATIONS_OMITTED
          ? group
          : { ...group, authorizedOperations: access.getAuthorizedOperations(GROUP, groupId) };
      });

      return { ...response, groups: [...deniedGroups, ...visibleGroups] };
    });
  };
}

export const guardConsumerGroupDescribe = createGroupDescribeGuard<'consumerGroupDescribe'>(
  listAssignedTopics,
  buildRedactedGroup,
);
