/**
 * DescribeShareGroupOffsets, versions 0 and 1 (KIP-932): returns start offsets and, in version 1,
 * their lag (KIP-1226).
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler } from './context.ts';
import { isGroupProtocolEnabled } from './shared/group-protocols.ts';

export const describeShareGroupOffsets: Handler<'describeShareGroupOffsets'> = async (
  { groups },
  context,
) => {
  if (!isGroupProtocolEnabled('share', context)) {
    const errorCode = ErrorCode.UNSUPPORTED_VERSION;
    return {
      throttleTimeMs: 0,
      groups: groups.map(({ groupId }) => ({ groupId, topics: [], errorCode, errorMessage: null })),
    };
  }

  const shareGroups = await context.groups.share();
  return {
    throttleTimeMs: 0,
    groups: await Promise.all(groups.map((group) => shareGroups.describeOffsets(group))),
  };
};
