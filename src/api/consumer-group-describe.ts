/**
 * ConsumerGroupDescribe, versions 0 and 1 (KIP-848): describes consumer groups. Version 1 adds the
 * type of each member.
 */
import type { Handler } from './context.ts';
import { withGroupAuthorizedOperations } from './shared/authorized-operations.ts';

export const consumerGroupDescribe: Handler<'consumerGroupDescribe'> = async (request, context) => {
  const groups = await context.groups.describeConsumerGroups(request.groupIds);
  return {
    throttleTimeMs: 0,
    groups: withGroupAuthorizedOperations(groups, request.includeAuthorizedOperations),
  };
};
