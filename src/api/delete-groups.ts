/** DeleteGroups, versions 0 to 3 (KIP-229): deletes empty groups and their offsets. */
import type { Handler } from './context.ts';

export const deleteGroups: Handler<'deleteGroups'> = async (request, context) => {
  const groupIds = [...new Set(request.groupsNames)];
  return { throttleTimeMs: 0, results: await context.groups.deleteGroups(groupIds) };
};
