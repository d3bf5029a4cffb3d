/**
 * ElectLeaders, versions 0 to 2 (KIP-460): elects preferred leaders, or any eligible replicas.
 *
 * - A partition that already has the requested leader gets ELECTION_NOT_NEEDED. If the request is
 *   for all partitions (null), the response omits such partitions.
 * - On a single node, a partition has no leader only if its log directory is offline. The error is
 *   then PREFERRED_LEADER_NOT_AVAILABLE or ELIGIBLE_LEADERS_NOT_AVAILABLE.
 * - If timeoutMs is 0 or less, the request expires (`shared/expired-requests.ts`).
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler } from './context.ts';
import { buildErrorResponse } from './refusals/table.ts';
import { hasExpiredOnArrival } from './shared/expired-requests.ts';

export const electLeaders: Handler<'electLeaders'> = async (request, context) => {
  const isEmpty = request.topicPartitions?.length === 0;
  if (hasExpiredOnArrival(request, context) && !isEmpty) {
    return buildErrorResponse(
      'electLeaders',
      request,
      ErrorCode.REQUEST_TIMED_OUT,
      context.apiVersion,
    );
  }

  return {
    throttleTimeMs: 0,
    ...(await context.controller.submit('electLeaders', request, context)),
  };
};
