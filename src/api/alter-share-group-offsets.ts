/**
 * AlterShareGroupOffsets, version 0 (KIP-932): changes the start offsets of a share group. The
 * group must have no members.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler } from './context.ts';
import { buildErrorResponse } from './refusals/table.ts';

export const alterShareGroupOffsets: Handler<'alterShareGroupOffsets'> = async (
  request,
  context,
) => {
  const shareGroups = await context.groups.share();
  const response = await shareGroups.alterOffsets(request);
  if (response.errorCode === ErrorCode.NONE) return response;

  const hasErrorMessage = (response.errorMessage ?? null) !== null;
  if (hasErrorMessage) return response;
  return buildErrorResponse(
    'alterShareGroupOffsets',
    request,
    response.errorCode,
    context.apiVersion,
  );
};
