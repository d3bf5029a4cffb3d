/**
 * ListGroups, versions 0 to 5: lists this coordinator's groups, by state (KIP-518, version 4) and
 * type (KIP-848, version 5).
 */
import type { Handler } from './context.ts';

const STATES_FROM_VERSION = 4;
const TYPES_FROM_VERSION = 5;

export const listGroups: Handler<'listGroups'> = async (request, context) => {
  const { errorCode, groups } = await context.groups.listGroups(request);
  return {
    errorCode,
    groups: groups.map(({ groupId, protocolType, groupState = '', groupType = '' }) => ({
      groupId,
      protocolType,
      ...(context.apiVersion >= STATES_FROM_VERSION && { groupState }),
      ...(context.apiVersion >= TYPES_FROM_VERSION && { groupType }),
    })),
  };
};
