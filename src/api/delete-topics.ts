/**
 * DeleteTopics, versions 1 to 6: deletes topics by name, or by id from version 6 on (KIP-516).
 *
 * - The response is sent when the deletion is durable. The files are deleted later.
 * - If delete.topic.enable is false, every topic gets TOPIC_DELETION_DISABLED, or INVALID_REQUEST
 *   before version 3.
 * - If topics exceed the client's quota (KIP-599), they are refused from version 5 on. In earlier
 *   versions, they are deleted and the client is throttled.
 * - The response keeps the order of the request, while Apache Kafka shuffles it.
 * - If timeoutMs is 0 or less, the request expires (`shared/expired-requests.ts`).
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import { ZERO_UUID } from '../wire/uuid.ts';
import type { Handler, Request, Response } from './context.ts';
import { buildErrorResponse } from './refusals/table.ts';
import { hasDeletionExpired } from './shared/expired-requests.ts';

const STRICT_QUOTA_FROM_VERSION = 5;

export const deleteTopics: Handler<'deleteTopics'> = async (request, context) => {
  if (!context.configs.boolean('delete.topic.enable')) {
    return buildDeletionDisabledResponse(request, context.apiVersion);
  }

  if (hasDeletionExpired(request, context)) {
    return buildErrorResponse(
      'deleteTopics',
      request,
      ErrorCode.REQUEST_TIMED_OUT,
      context.apiVersion,
    );
  }

  const mutationQuota = context.quotaCharge?.createMutationQuota({
    isStrict: context.apiVersion >= STRICT_QUOTA_FROM_VERSION,
  });
  const responses = await context.controller.submit('deleteTopics', request, {
    requester: context.requester,
    mayChangePartitions: mutationQuota?.tryConsume,
  });
  return { throttleTimeMs: mutationQuota?.getThrottleTimeMs() ?? 0, responses };
};

function buildDeletionDisabledResponse(
  request: Request<'deleteTopics'>,
  apiVersion: number,
): Response<'deleteTopics'> {
  const errorCode = apiVersion < 3 ? ErrorCode.INVALID_REQUEST : ErrorCode.TOPIC_DELETION_DISABLED;
  const requestedTopics = [
    ...request.topicNames.map((name) => ({ name, topicId: ZERO_UUID })),
    ...request.topics,
  ];

  return {
    responses: requestedTopics.map(({ name, topicId }) => ({
      name,
      topicId,
      errorCode,
      errorMessage: null,
    })),
  };
}
