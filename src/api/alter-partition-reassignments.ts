/**
 * AlterPartitionReassignments, versions 0 and 1 (KIP-455, KIP-860): moves partitions to other
 * brokers.
 *
 * - A single node accepts only itself as replica, which changes nothing, since no other broker is
 *   registered.
 * - If the replicas are null, the reassignment is cancelled. If there is no reassignment, the error
 *   is NO_REASSIGNMENT_IN_PROGRESS.
 * - If timeoutMs is 0 or less, the request expires (`shared/expired-requests.ts`).
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler } from './context.ts';
import { buildErrorResponse } from './refusals/table.ts';
import { hasExpiredOnArrival } from './shared/expired-requests.ts';

export const alterPartitionReassignments: Handler<'alterPartitionReassignments'> = async (
  request,
  context,
) => {
  if (hasExpiredOnArrival(request, context) && request.topics.length > 0) {
    return buildErrorResponse(
      'alterPartitionReassignments',
      request,
      ErrorCode.REQUEST_TIMED_OUT,
      context.apiVersion,
    );
  }

  return {
    throttleTimeMs: 0,
    ...(await context.controller.submit('alterPartitionReassignments', request, context)),
  };
};
