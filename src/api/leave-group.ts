/**
 * LeaveGroup, versions 0 to 5: removes members from a group. Before version 3, a request removes a
 * single member.
 *
 * Version 3 adds static members, identified by their group instance id (KIP-345). Version 5 adds
 * the reason (KIP-800).
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler } from './context.ts';

const BATCHED_FROM_VERSION = 3;

export const leaveGroup: Handler<'leaveGroup'> = async (request, context) => {
  if (context.apiVersion >= BATCHED_FROM_VERSION) return context.groups.leaveGroup(request);

  const members = [{ memberId: request.memberId, groupInstanceId: null, reason: null }];
  const response = await context.groups.leaveGroup({ ...request, members });
  const memberError = response.members?.[0]?.errorCode ?? ErrorCode.NONE;
  return { errorCode: response.errorCode === ErrorCode.NONE ? memberError : response.errorCode };
};
