/**
 * SyncGroup, versions 0 to 5: the leader sends the assignment, and each member gets its part of the
 * assignment. The response is sent when the assignment is stored.
 *
 * Version 3 adds static members (KIP-345). From version 5 on, the protocol type and name are
 * required (KIP-559).
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler, Request } from './context.ts';
import { noteAssignment } from './shared/consumer-notes.ts';

const PROTOCOL_REQUIRED_FROM_VERSION = 5;

export const syncGroup: Handler<'syncGroup'> = (request, context) => {
  if (isRequiredProtocolMissing(request, context.apiVersion)) {
    return { errorCode: ErrorCode.INCONSISTENT_GROUP_PROTOCOL, assignment: Buffer.alloc(0) };
  }

  return context.groups.syncGroup(request).then((response) => {
    if (response.errorCode === ErrorCode.NONE) noteAssignment(request.memberId, context);
    return response;
  });
};

export function isRequiredProtocolMissing(
  { protocolType, protocolName }: Request<'syncGroup'>,
  apiVersion: number,
): boolean {
  return (
    apiVersion >= PROTOCOL_REQUIRED_FROM_VERSION && (protocolType === null || protocolName === null)
  );
}
