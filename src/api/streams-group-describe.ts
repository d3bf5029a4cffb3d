/**
 * StreamsGroupDescribe, versions 0 and 1 (KIP-1071): describes streams groups. Version 1 adds the
 * assignor's name.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler } from './context.ts';
import { ALL_GROUP_OPERATIONS } from './shared/authorized-operations.ts';

/**
 * The status for every requested topology description, because this broker stores none. Apache
 * Kafka needs a plug-in to store them.
 */
const TOPOLOGY_DESCRIPTION_NOT_STORED = 1;

export const streamsGroupDescribe: Handler<'streamsGroupDescribe'> = async (request, context) => {
  const streamsGroups = await context.groups.streams();
  const describedGroups = await streamsGroups.describe(request.groupIds);

  const optionalFields = {
    ...(request.includeAuthorizedOperations ? { authorizedOperations: ALL_GROUP_OPERATIONS } : {}),
    ...(request.includeTopologyDescription
      ? { topologyDescriptionStatus: TOPOLOGY_DESCRIPTION_NOT_STORED }
      : {}),
  };
  const groups = describedGroups.map((group) =>
    group.errorCode === ErrorCode.NONE ? { ...group, ...optionalFields } : group,
  );
  return { throttleTimeMs: 0, groups };
};
