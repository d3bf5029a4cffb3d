/**
 * CreatePartitions, versions 0 to 3 (KIP-195): adds partitions to topics. The request or the
 * controller selects their brokers. The response is sent when the new partitions are durable and
 * have leaders.
 *
 * - If partitions exceed the client's quota (KIP-599), they are refused from version 3 on. In
 *   earlier versions, they are created and the client is throttled.
 * - timeoutMs has no effect.
 */
import type { Handler } from './context.ts';

const STRICT_QUOTA_FROM_VERSION = 3;

export const createPartitions: Handler<'createPartitions'> = async (request, context) => {
  const mutationQuota = context.quotaCharge?.createMutationQuota({
    isStrict: context.apiVersion >= STRICT_QUOTA_FROM_VERSION,
  });
  const results = await context.controller.submit('createPartitions', request, {
    requester: context.requester,
    mayChangePartitions: mutationQuota?.tryConsume,
  });
  return { throttleTimeMs: mutationQuota?.getThrottleTimeMs() ?? 0, results };
};
