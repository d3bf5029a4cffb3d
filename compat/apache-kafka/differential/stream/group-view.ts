/** Finds the requests to groups that a stream leaves out, because the two brokers would go on with different groups. */
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { ACCEPTED } from '../../accepted.ts';
import { isServed } from '../versions.ts';
import type { Body, GroupView } from './conditions.ts';
import type { StreamRequest } from './request.ts';
import type { Side } from './side.ts';

/** `refreshedGroup` is the group in which the previous request was a successful ConsumerGroupHeartbeat, as a symbol. */
export async function isUnsent(side: Side, request: StreamRequest, refreshedGroup: unknown): Promise<boolean> {
  const conditions = ACCEPTED.flatMap(({ what, how }) =>
    what === request.api && typeof how === 'object' && 'unsent' in how ? how.unsent : [],
  );
  if (conditions.length === 0 || !isServed('consumerGroupDescribe')) return false;

  const body = side.resolve(request.body) as Body;
  const group = await viewGroup(side, String(body.groupId), refreshedGroup === request.body.groupId);
  return conditions.some((condition) => condition(body, group));
}

async function viewGroup(side: Side, groupId: string, isRefreshed: boolean): Promise<GroupView> {
  // The stream's own requests compare the errors for invalid group ids and missing permissions.
  const failureCount = side.failures.length;
  const [consumers] = (await side.quiet('consumerGroupDescribe', 1, { groupIds: [groupId], includeAuthorizedOperations: false }))
    .groups;
  const [classic] = (await side.quiet('describeGroups', 5, { groups: [groupId] })).groups;
  side.failures.length = failureCount;

  if (consumers?.errorCode !== ErrorCode.NONE)
    return { type: 'classic', members: classic?.members ?? [], isAssignmentCurrent: false };

  const isAssignmentCurrent = isRefreshed && consumers.groupEpoch === consumers.assignmentEpoch;
  return { type: 'consumer', members: consumers.members, isAssignmentCurrent };
}
