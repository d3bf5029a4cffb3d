/**
 * CreatePartitions, versions 0 to 3 (KIP-195): adds partitions to topics. The request or the
 * controller selects their brokers. The response is sent when the new partitions are durable and
 * have leaders.
 *
 * - If partitions exceed the client's quota (KIP-599), they are refused from version 3 on. In
 *   earlier versions, they are created and the client is throttled.
 * - If timeoutMs is 0 or less, the request expires (`shared/expired-requests.ts`).
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler } from './context.ts';
import { buildErrorResponse } from './refusals/table.ts';
import { hasExpiredOnArrival, hasUnrepeatedKey } from './shared/expired-requests.ts';

const STRICT_QUOTA_FROM_VERSION = 3;

export const createPartitions: Handler<'createPartitions'> = async (request, context) => {
  const names = request.topics.map(({ name }) => name);
  if (hasExpiredOnArrival(request, context) && hasUnrepeatedKey(names)) {
    return buildErrorResponse(
      'createPartitions',
      request,
      ErrorCode.REQUEST_TIMED_OUT,
      context.apiVersion,
    );
  }

  const mutationQuota = context.quotaCharge?.createMutationQuota({
    isStrict: context.apiVersion >= STRICT_QUOTA_FROM_VERSION,
  });
  const results = await context.controller.submit('createPartitions', request, {
    requester: context.requester,
    mayChangePartitions: mutationQuota?.tryConsume,
  });
  return { throttleTimeMs: mutationQuota?.getThrottleTimeMs() ?? 0, results };
};
