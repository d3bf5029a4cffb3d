/**
 * Answers the members of groups that a reset or a restore has removed. They learn that their member
 * id is unknown, give up their partitions, and join again. Their commits belong to the former
 * topics, and are confirmed but not stored, as if they had arrived just before the reset.
 */
import type { ResponseChunks, Dispatch, DispatchMiddleware } from '../../api/dispatching.ts';
import { buildErrorResponse } from '../../api/refusals/table.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { JoinGroupRequest, JoinGroupResponse } from '../../wire/generated/join-group.ts';
import type { OffsetCommitRequest } from '../../wire/generated/offset-commit.ts';
import { type ParsedRequestHeader, encodeResponseFrame } from '../../wire/header.ts';
import { decodeRequestBody, decodeResponseBody, withReplacedRequestBody } from '../decoding.ts';
import {
  type Membership,
  findClientSurvivingReset,
  type ClientsSurvivingReset,
} from './survivors.ts';
import { JOIN_GROUP_MEMBER_EPOCH } from '../../wire/special-values.ts';

/**
 * The longest heartbeat interval that a member gets after it has outlived a reset. It will probably
 * outlive the next reset too, and notices that only with its next heartbeat. librdkafka also uses
 * this interval as the timeout of a heartbeat, so a shorter one keeps it from joining on a busy
 * machine.
 */
const HEARTBEAT_INTERVAL_MS = 500;
/** Clients that send older versions of JoinGroup give up all partitions before they join. */
const MIN_COOPERATIVE_JOIN_GROUP_VERSION = 4;

interface GroupMemberRequest {
  readonly groupId: string;
  readonly memberId: string;
  readonly memberEpoch: number;
  readonly members?: readonly { readonly memberId: string }[];
}

export function createPreResetMembersMiddleware(
  survivors: ClientsSurvivingReset,
): DispatchMiddleware {
  const memberships = Array.from(survivors.clientsByKey.values()).flatMap(
    (survivor) => survivor.memberships,
  );
  const formerMemberIds = new Set(memberships.flatMap(({ memberIds }) => memberIds));
  /** Connections and groups on which a former member has not got a new assignment yet. */
  const unassignedKeys = new Set<string>();
  /** The member id that the coordinator has assigned, by connection and group. */
  const assignedMemberIds = new Map<string, string>();

  /**
   * kafkajs joins once for each broker that reports the deleted topics. If each join got its own
   * member id, the group would wait for the other ids until the rebalance times out. So a
   * connection keeps its id as long as the coordinator knows it.
   */
  async function handleJoinGroup(
    connectionGroupKey: string,
    header: ParsedRequestHeader,
    request: GroupMemberRequest,
    forward: () => ReturnType<Dispatch>,
  ) {
    const memberId = assignedMemberIds.get(connectionGroupKey);
    if (request.memberId === '' && memberId !== undefined) {
      const errorResponse = buildErrorResponse(
        'joinGroup',
        request as never,
        ErrorCode.MEMBER_ID_REQUIRED,
        header.apiVersion,
      );
      return encodeResponseToRequest(header, { ...errorResponse, memberId });
    }

    const encodedResponse = await forward();
    if (encodedResponse === undefined) return encodedResponse;

    const response = (await decodeResponseBody(
      header,
      encodedResponse,
    )) as unknown as JoinGroupResponse;
    if (response.errorCode === ErrorCode.MEMBER_ID_REQUIRED) {
      assignedMemberIds.set(connectionGroupKey, response.memberId);
    }
    if (response.errorCode === ErrorCode.UNKNOWN_MEMBER_ID && request.memberId === memberId) {
      assignedMemberIds.delete(connectionGroupKey);
    }
    return encodeResponseToRequest(header, response);
  }

  /**
   * Handles a heartbeat in a group with member epochs. There, a member keeps its id when it joins
   * again, so the joining epoch shows that it is not a former member any more.
   */
  async function handleHeartbeat(
    header: ParsedRequestHeader,
    request: GroupMemberRequest,
    membership: Membership,
    forward: () => ReturnType<Dispatch>,
  ) {
    const isJoining = request.memberEpoch === JOIN_GROUP_MEMBER_EPOCH;
    if (isJoining && formerMemberIds.has(request.memberId)) {
      formerMemberIds.delete(request.memberId);
      membership.hasRejoined ||=
        membership.type === 'share' && !membership.memberIds.some((id) => formerMemberIds.has(id));
    }

    if (formerMemberIds.has(request.memberId)) {
      // Answers UNKNOWN_MEMBER_ID here, because the coordinator would report a missing group, which
      // is a fatal error for the Java client.
      const errorCode =
        request.memberEpoch > JOIN_GROUP_MEMBER_EPOCH
          ? ErrorCode.UNKNOWN_MEMBER_ID
          : ErrorCode.NONE;
      const { memberId, memberEpoch } = request;
      return encodeResponseToRequest(header, {
        ...buildErrorResponse(
          header.servedApi.name,
          request as never,
          errorCode,
          header.apiVersion,
        ),
        memberId,
        memberEpoch,
      });
    }

    const encodedResponse = await forward();
    if (encodedResponse === undefined) return encodedResponse;

    const response = await decodeResponseBody(header, encodedResponse);
    return encodeResponseToRequest(header, {
      ...response,
      heartbeatIntervalMs: Math.min(Number(response['heartbeatIntervalMs']), HEARTBEAT_INTERVAL_MS),
    });
  }

  return (next) => (header, connection, isDuringShutdown) => {
    const forward = (): ReturnType<Dispatch> => next(header, connection, isDuringShutdown);
    if (!GROUP_MEMBER_APIS.has(header.servedApi.name)) return forward();

    const request = decodeRequestBody(header) as unknown as GroupMemberRequest;
    const survivor = findClientSurvivingReset(survivors, header.clientId, connection);
    const membership = survivor?.memberships.find(({ groupId }) => groupId === request.groupId);
    if (membership === undefined) return forward();

    const connectionGroupKey = `${connection.id} ${request.groupId}`;
    const isFormerMember = formerMemberIds.has(request.memberId);
    if (isFormerMember && membership.type === 'classic') unassignedKeys.add(connectionGroupKey);

    const leavingMemberIds = getLeavingMemberIds(header, request);
    membership.memberIds = membership.memberIds.filter((id) => !leavingMemberIds.includes(id));
    if (leavingMemberIds.some((id) => id === assignedMemberIds.get(connectionGroupKey))) {
      assignedMemberIds.delete(connectionGroupKey);
    }

    switch (header.servedApi.name) {
      case 'heartbeat':
      case 'leaveGroup':
        return forward();
      case 'syncGroup':
        if (!isFormerMember) unassignedKeys.delete(connectionGroupKey);
        return forward();
      case 'joinGroup':
        // Lets the former member join as a new one instead of refusing its id, because kafka-go
        // would wait five seconds after an error.
        if (isFormerMember && header.apiVersion < MIN_COOPERATIVE_JOIN_GROUP_VERSION) {
          const newMemberRequest = { ...(request as unknown as JoinGroupRequest), memberId: '' };
          return next(
            withReplacedRequestBody(header, newMemberRequest),
            connection,
            isDuringShutdown,
          );
        }
        return isFormerMember
          ? forward()
          : handleJoinGroup(connectionGroupKey, header, request, forward);
      case 'offsetCommit':
        // Also drops commits without the former member id until the connection has a new
        // assignment. aiokafka forgets its member id, and then commits its old positions like a
        // consumer without a group.
        if (!isFormerMember && !unassignedKeys.has(connectionGroupKey)) return forward();
        return acknowledgeWithoutStoring(header, request as unknown as OffsetCommitRequest);
      default:
        return handleHeartbeat(header, request, membership, forward);
    }
  };
}

/**
 * Confirms a commit without storing it. Its offsets belong to the former topics, and would make the
 * group skip new records.
 */
function acknowledgeWithoutStoring(
  header: ParsedRequestHeader,
  request: OffsetCommitRequest,
): ResponseChunks {
  const response = buildErrorResponse('offsetCommit', request, ErrorCode.NONE, header.apiVersion);
  return encodeResponseToRequest(header, response);
}

function getLeavingMemberIds(
  { servedApi }: ParsedRequestHeader,
  { memberId, memberEpoch, members = [] }: GroupMemberRequest,
): readonly string[] {
  if (servedApi.name === 'leaveGroup') {
    return [memberId, ...members.map((member) => member.memberId)];
  }
  return memberEpoch < JOIN_GROUP_MEMBER_EPOCH ? [memberId] : [];
}

const GROUP_MEMBER_APIS: ReadonlySet<string> = new Set([
  'joinGroup',
  'syncGroup',
  'heartbeat',
  'leaveGroup',
  'offsetCommit',
  'consumerGroupHeartbeat',
  'shareGroupHeartbeat',
  'streamsGroupHeartbeat',
]);

export const encodeResponseToRequest = (
  { servedApi, apiVersion, correlationId }: ParsedRequestHeader,
  response: object,
): ResponseChunks =>
  encodeResponseFrame(servedApi.api, apiVersion, correlationId, response as never);
