/**
 * Answers the members of groups that a reset or a restore has removed. They learn that their member id is unknown, give up their
 * partitions, and join again. Their commits belong to the former topics, and are confirmed but not stored, as if they had arrived
 * just before the reset.
 */
import type { ResponseChunks, Dispatch, DispatchMiddleware } from '../../api/dispatching.ts';
import { buildErrorResponse } from '../../api/refusals/table.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { JoinGroupRequest, JoinGroupResponse } from '../../wire/generated/join-group.ts';
import type { OffsetCommitRequest } from '../../wire/generated/offset-commit.ts';
import { type ParsedRequestHeader, encodeResponseFrame } from '../../wire/header.ts';
import { requestOf, responseOf, withRequest } from '../decoding.ts';
import { type Membership, survivorAt, type Survivors } from './survivors.ts';
import { JOIN_GROUP_MEMBER_EPOCH } from '../../wire/special-values.ts';

/**
 * A member that has outlived one reset will outlive the next, and finds out with its next heartbeat. librdkafka also uses this
 * interval as the timeout of a heartbeat, so a shorter one keeps it from joining on a busy machine.
 */
const HEARTBEAT_INTERVAL_MS = 500;
/** Clients that send older versions of JoinGroup give up all partitions before they join. */
const COOPERATIVE_FROM_VERSION = 4;

interface OfMember {
  readonly groupId: string;
  readonly memberId: string;
  readonly memberEpoch: number;
  readonly members?: readonly { readonly memberId: string }[];
}

export function formerMembers(survivors: Survivors): DispatchMiddleware {
  const memberships = Array.from(survivors.byClient.values()).flatMap((survivor) => survivor.memberships);
  const formerIds = new Set(memberships.flatMap(({ memberIds }) => memberIds));
  /** Connections and groups on which a former member has not got a new assignment yet. */
  const unassigned = new Set<string>();
  /** The member id that the coordinator has assigned, by connection and group. */
  const assignedIds = new Map<string, string>();

  /**
   * kafkajs joins once for each broker that reports the deleted topics. If each join got its own member id, the group would wait
   * for the other ids until the rebalance times out. So a connection keeps its id as long as the coordinator knows it.
   */
  async function join(place: string, head: ParsedRequestHeader, request: OfMember, pass: () => ReturnType<Dispatch>) {
    const memberId = assignedIds.get(place);
    if (request.memberId === '' && memberId !== undefined) {
      const refusal = buildErrorResponse('joinGroup', request as never, ErrorCode.MEMBER_ID_REQUIRED, head.apiVersion);
      return answerWith(head, { ...refusal, memberId });
    }
    const answer = await pass();
    if (answer === undefined) return answer;
    const response = (await responseOf(head, answer)) as unknown as JoinGroupResponse;
    if (response.errorCode === ErrorCode.MEMBER_ID_REQUIRED) assignedIds.set(place, response.memberId);
    if (response.errorCode === ErrorCode.UNKNOWN_MEMBER_ID && request.memberId === memberId) assignedIds.delete(place);
    return answerWith(head, response);
  }

  /** In groups with member epochs, a member keeps its id when it joins again. */
  async function heartbeat(
    head: ParsedRequestHeader,
    request: OfMember,
    membership: Membership,
    pass: () => ReturnType<Dispatch>,
  ) {
    if (request.memberEpoch === JOIN_GROUP_MEMBER_EPOCH && formerIds.delete(request.memberId))
      membership.isBack ||= membership.type === 'share' && !membership.memberIds.some((id) => formerIds.has(id));
    if (formerIds.has(request.memberId)) {
      // A missing group is a fatal error for the Java client.
      const errorCode = request.memberEpoch > JOIN_GROUP_MEMBER_EPOCH ? ErrorCode.UNKNOWN_MEMBER_ID : ErrorCode.NONE;
      const { memberId, memberEpoch } = request;
      return answerWith(head, {
        ...buildErrorResponse(head.servedApi.name, request as never, errorCode, head.apiVersion),
        memberId,
        memberEpoch,
      });
    }
    const answer = await pass();
    if (answer === undefined) return answer;
    const response = await responseOf(head, answer);
    return answerWith(head, {
      ...response,
      heartbeatIntervalMs: Math.min(Number(response['heartbeatIntervalMs']), HEARTBEAT_INTERVAL_MS),
    });
  }

  return (next) => (head, connection, isLate) => {
    const pass = (): ReturnType<Dispatch> => next(head, connection, isLate);
    if (!OF_MEMBERS.has(head.servedApi.name)) return pass();
    const request = requestOf(head) as unknown as OfMember;
    const membership = survivorAt(survivors, head.clientId, connection)?.memberships.find(
      (one) => one.groupId === request.groupId,
    );
    if (membership === undefined) return pass();
    const place = `${connection.id} ${request.groupId}`;
    const isFormer = formerIds.has(request.memberId);
    if (isFormer && membership.type === 'classic') unassigned.add(place);
    const leaving = leavingIn(head, request);
    membership.memberIds = membership.memberIds.filter((id) => !leaving.includes(id));
    if (leaving.some((id) => id === assignedIds.get(place))) assignedIds.delete(place);
    switch (head.servedApi.name) {
      case 'heartbeat':
      case 'leaveGroup':
        return pass();
      case 'syncGroup':
        if (!isFormer) unassigned.delete(place);
        return pass();
      case 'joinGroup':
        // kafka-go would wait five seconds after an error.
        if (isFormer && head.apiVersion < COOPERATIVE_FROM_VERSION)
          return next(withRequest(head, { ...(request as unknown as JoinGroupRequest), memberId: '' }), connection, isLate);
        return isFormer ? pass() : join(place, head, request, pass);
      case 'offsetCommit':
        // aiokafka forgets its member id, and then commits its positions as a consumer without a group does.
        if (!isFormer && !unassigned.has(place)) return pass();
        return answerWith(
          head,
          buildErrorResponse('offsetCommit', request as unknown as OffsetCommitRequest, ErrorCode.NONE, head.apiVersion),
        );
      default:
        return heartbeat(head, request, membership, pass);
    }
  };
}

function leavingIn({ servedApi }: ParsedRequestHeader, { memberId, memberEpoch, members = [] }: OfMember): readonly string[] {
  if (servedApi.name === 'leaveGroup') return [memberId, ...members.map((member) => member.memberId)];
  return memberEpoch < JOIN_GROUP_MEMBER_EPOCH ? [memberId] : [];
}

const OF_MEMBERS: ReadonlySet<string> = new Set([
  'joinGroup',
  'syncGroup',
  'heartbeat',
  'leaveGroup',
  'offsetCommit',
  'consumerGroupHeartbeat',
  'shareGroupHeartbeat',
  'streamsGroupHeartbeat',
]);

export const answerWith = ({ servedApi, apiVersion, correlationId }: ParsedRequestHeader, response: object): ResponseChunks =>
  encodeResponseFrame(servedApi.api, apiVersion, correlationId, response as never);
