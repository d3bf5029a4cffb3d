/**
 * ShareGroupDescribe, version 1: returns the epochs, members and assignments of share groups
 * (KIP-932).
 */
import type { Handler } from './context.ts';
import { withGroupAuthorizedOperations } from './shared/authorized-operations.ts';

export const shareGroupDescribe: Handler<'shareGroupDescribe'> = async (request, context) => {
  const shareGroups = await context.groups.share();
  const groups = await shareGroups.describe(request.groupIds);
  return {
    throttleTimeMs: 0,
    groups: withGroupAuthorizedOperations(groups, request.includeAuthorizedOperations),
  };
};
