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
  const response = await (await context.groups.share()).deleteOffsets(request);
  return response.errorCode === ErrorCode.NONE || (response.errorMessage ?? null) !== null
    ? response
    : buildErrorResponse(
        'deleteShareGroupOffsets',
        request,
        response.errorCode,
        context.apiVersion,
      );
};
