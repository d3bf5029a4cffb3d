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
 * - If timeoutMs is 0 or less, the request expires (`shared/expired-requests.ts`).
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import { CLUSTER_METADATA_TOPIC } from '../wire/topic-name.ts';
import type { Handler, Request } from './context.ts';
import { buildErrorResponse } from './refusals/table.ts';
import { hasExpiredOnArrival, hasUnrepeatedKey } from './shared/expired-requests.ts';

const STRICT_QUOTA_FROM_VERSION = 6;

export const createTopics: Handler<'createTopics'> = async (request, context) => {
  if (hasExpiredOnArrival(request, context) && hasTopicForController(request)) {
    return buildErrorResponse(
      'createTopics',
      request,
      ErrorCode.REQUEST_TIMED_OUT,
      context.apiVersion,
    );
  }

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

function hasTopicForController({ topics }: Request<'createTopics'>): boolean {
  const names = topics.map(({ name }) => name);
  return hasUnrepeatedKey(names.filter((name) => name !== CLUSTER_METADATA_TOPIC));
}
