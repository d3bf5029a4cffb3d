/**
 * ConsumerGroupHeartbeat, versions 0 and 1: a member joins a consumer group, follows its assignment
 * and leaves (KIP-848).
 *
 * In version 1, the client generates the member id (KIP-1082), and members can subscribe by regular
 * expression.
 */
import { isBlank } from '../basics/blank.ts';
import { AclOperation, ResourceType } from '../wire/acl.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { RequestContext, Handler, Request, Response } from './context.ts';
import { noteAssignment } from './shared/consumer-notes.ts';
import { toGroupClientInfo } from './shared/group-client.ts';
import {
  JOIN_GROUP_MEMBER_EPOCH,
  LEAVE_GROUP_MEMBER_EPOCH,
  LEAVE_GROUP_STATIC_MEMBER_EPOCH,
} from '../wire/special-values.ts';

const MEMBER_ID_FROM_VERSION = 1;

export const consumerGroupHeartbeat: Handler<'consumerGroupHeartbeat'> = (request, context) => {
  const buildHeartbeatError = (
    errorCode: ErrorCode,
    errorMessage: string,
  ): Response<'consumerGroupHeartbeat'> => {
    return { throttleTimeMs: 0, errorCode, errorMessage, memberEpoch: 0, heartbeatIntervalMs: 0 };
  };

  const problem = findRequestProblem(request, context.apiVersion);
  if (problem !== undefined) return buildHeartbeatError(ErrorCode.INVALID_REQUEST, problem);

  const { serverAssignor } = request;
  const { assignors } = context.groups;
  if (serverAssignor !== null && !assignors.includes(serverAssignor)) {
    // Reverse alphabetical order gives the same message as Apache Kafka, which lists the assignors
    // in the order of a hash table.
    const supportedAssignors = assignors.toSorted().toReversed().join(', ');
    return buildHeartbeatError(
      ErrorCode.UNSUPPORTED_ASSIGNOR,
      `ServerAssignor ${serverAssignor} is not supported. Supported assignors: ${supportedAssignors}.`,
    );
  }

  const client = {
    ...toGroupClientInfo(context),
    filterDescribableTopics: createDescribableTopicsFilter(context),
  };
  return context.groups.consumerHeartbeat(request, client).then((response) => {
    if (response.assignment) noteAssignment(response.memberId ?? request.memberId, context);
    return response;
  });
};

function findRequestProblem(
  request: Request<'consumerGroupHeartbeat'>,
  apiVersion: number,
): string | undefined {
  const { memberEpoch, instanceId, topicPartitions } = request;
  const needsMemberId =
    apiVersion >= MEMBER_ID_FROM_VERSION ||
    memberEpoch > JOIN_GROUP_MEMBER_EPOCH ||
    memberEpoch === LEAVE_GROUP_MEMBER_EPOCH;

  if (needsMemberId && isBlank(request.memberId)) return "MemberId can't be empty.";
  if (isBlank(request.groupId)) return "GroupId can't be empty.";
  if (isBlank(instanceId)) return "InstanceId can't be empty.";
  if (isBlank(request.rackId)) return "RackId can't be empty.";

  if (memberEpoch === JOIN_GROUP_MEMBER_EPOCH) {
    if (request.rebalanceTimeoutMs === -1) {
      return 'RebalanceTimeoutMs must be provided in first request.';
    }
    if (topicPartitions === null || topicPartitions.length > 0) {
      return 'TopicPartitions must be empty when (re-)joining.';
    }
    if (request.subscribedTopicNames === null && request.subscribedTopicRegex === null) {
      return 'Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.';
    }
  }

  if (memberEpoch === LEAVE_GROUP_STATIC_MEMBER_EPOCH && instanceId === null) {
    return "InstanceId can't be null.";
  }
  return memberEpoch < LEAVE_GROUP_STATIC_MEMBER_EPOCH ? 'MemberEpoch is invalid.' : undefined;
}

/**
 * Returns a function that selects the topics which the member may describe; a subscription by
 * regular expression matches only those. Undefined if the broker checks no ACLs.
 */
function createDescribableTopicsFilter({
  authorizer,
  requester,
}: RequestContext): ((topics: readonly string[]) => ReadonlySet<string>) | undefined {
  if (authorizer === undefined || authorizer.allowsAll) return undefined;

  const logContext = { apiName: 'ConsumerGroupHeartbeat', kind: 'optionalPermission' } as const;
  return (topics) =>
    authorizer.allowed(requester, AclOperation.DESCRIBE, ResourceType.TOPIC, topics, logContext);
}
