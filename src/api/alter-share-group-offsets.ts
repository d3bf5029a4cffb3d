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
  const response = await (await context.groups.share()).alterOffsets(request);
  return response.errorCode === ErrorCode.NONE || (response.errorMessage ?? null) !== null
    ? response
    : buildErrorResponse('alterShareGroupOffsets', request, response.errorCode, context.apiVersion);
};
