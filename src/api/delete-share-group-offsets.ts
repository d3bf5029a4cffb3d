/**
 * DeleteShareGroupOffsets, version 0 (KIP-932): deletes offsets of a share group by topic. The
 * group must have no members.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler } from './context.ts';
import { buildErrorResponse } from './refusals/table.ts';

export const deleteShareGroupOffsets: Handler<'deleteShareGroupOffsets'> = async (
  request,
  context,
) => {
  const shareGroups = await context.groups.share();
  const response = await shareGroups.deleteOffsets(request);
  if (response.errorCode === ErrorCode.NONE) return response;

  const hasErrorMessage = (response.errorMessage ?? null) !== null;
  if (hasErrorMessage) return response;
  return buildErrorResponse(
    'deleteShareGroupOffsets',
    request,
    response.errorCode,
    context.apiVersion,
  );
};
