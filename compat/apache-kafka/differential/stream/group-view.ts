/** Finds the requests to groups that a stream leaves out, because the two brokers would go on with different groups. */
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { ACCEPTED } from '../../accepted.ts';
import { isServed } from '../versions.ts';
import type { Body, GroupView } from './conditions.ts';
import type { StreamRequest } from './request.ts';
import type { Side } from './side.ts';

const NO_CONSUMER_GROUP_ERRORS = [ErrorCode.GROUP_ID_NOT_FOUND, ErrorCode.INVALID_GROUP_ID];
const STATES_WITH_MEMBERS = ['PreparingRebalance', 'CompletingRebalance', 'Stable'];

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
  const request = { groupIds: [groupId], includeAuthorizedOperations: false };
  const [consumers] = (await side.quiet('consumerGroupDescribe', 1, request, NO_CONSUMER_GROUP_ERRORS)).groups;

  if (consumers?.errorCode !== ErrorCode.NONE) {
    const { groups } = await side.quiet('listGroups', 5, { statesFilter: STATES_WITH_MEMBERS, typesFilter: ['classic'] });
    const isClassic = groups.some((group) => group.groupId === groupId);
    return { type: isClassic ? 'classic' : 'none', members: [], isAssignmentCurrent: false };
  }

  const isAssignmentCurrent = isRefreshed && consumers.groupEpoch === consumers.assignmentEpoch;
  return { type: 'consumer', members: consumers.members, isAssignmentCurrent };
}
