/**
 * DescribeGroups, versions 0 to 6: returns the state, protocol and members of classic groups.
 *
 * Version 3 adds authorized operations (KIP-430), and version 4 adds group instance ids (KIP-345).
 * From version 6 on, an unknown group is an error (KIP-1043).
 */
import type { Handler } from './context.ts';
import { toGroupClientInfo } from './shared/group-client.ts';
import { withGroupAuthorizedOperations } from './shared/authorized-operations.ts';

const OPERATIONS_FROM_VERSION = 3;

export const describeGroups: Handler<'describeGroups'> = async (request, context) => {
  const groups = await context.groups.describeGroups(request.groups, toGroupClientInfo(context));
  const shouldIncludeOperations =
    request.includeAuthorizedOperations && context.apiVersion >= OPERATIONS_FROM_VERSION;
  return { groups: withGroupAuthorizedOperations(groups, shouldIncludeOperations) };
};
