/**
 * CreateTopics, versions 2 to 7: creates topics. The response is sent when the topics are durable
 * and their partitions have leaders.
 *
 * - A partition count or replication factor of -1 stands for the broker's default (KIP-464, version
 *   4).
 * - The response contains the effective configs (KIP-525, version 5) and the topic id (KIP-516,
 *   version 7).
 * - If topics exceed the client's quota (KIP-599), they are refused from version 6 on. In earlier
 *   versions, they are created and the client is throttled.
 * - timeoutMs has no effect.
 */
import type { Handler } from './context.ts';

const STRICT_QUOTA_FROM_VERSION = 6;

export const createTopics: Handler<'createTopics'> = async (request, context) => {
  const mutationQuota = context.quotaCharge?.createMutationQuota({
    isStrict: context.apiVersion >= STRICT_QUOTA_FROM_VERSION,
  });
  const topics = await context.controller.submit('createTopics', request, {
    requester: context.requester,
    mayChangePartitions: mutationQuota?.tryConsume,
  });
  const throttleTimeMs = mutationQuota?.getThrottleTimeMs() ?? 0;

  const rules = context.settings.imitatedBrokers?.topicCreation;
  if (rules === undefined) return { throttleTimeMs, topics };

  const { acceptFirstCreations } = await import('./shared/first-creation.ts');
  return { throttleTimeMs, topics: acceptFirstCreations(topics, request, rules, context) };
};
