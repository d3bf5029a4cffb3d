/** Imitates what older releases do with a timeoutMs of 0 or less. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { type Handler, NO_REPLY } from '../context.ts';
import { buildErrorResponse } from '../refusals/table.ts';
import { hasExpiredOnArrival } from '../shared/expired-requests.ts';

/** The field of each response that contains the results. */
const RESULTS_FIELD_BY_API = {
  createPartitions: 'results',
  createTopics: 'topics',
  deleteTopics: 'responses',
} as const;

interface TopicResult {
  readonly errorCode: number;
}

/**
 * Brokers with ZooKeeper do not wait for the controller: they return REQUEST_TIMED_OUT, although
 * the change is made.
 */
export function withErrorIfTimeoutIsZero<N extends keyof typeof RESULTS_FIELD_BY_API>(
  name: N,
  handler: Handler<N> | null,
): Handler<N> | null {
  if (handler === null) return null;

  return async (request, context) => {
    const reply = await handler(request, context);
    const isValidateOnly = 'validateOnly' in request && request.validateOnly;
    if (reply === NO_REPLY || request.timeoutMs > 0 || isValidateOnly) return reply;

    const field = RESULTS_FIELD_BY_API[name];
    const resultsByField = reply as unknown as Readonly<Record<string, readonly TopicResult[]>>;
    const results = resultsByField[field] ?? [];
    const errorCode = ErrorCode.REQUEST_TIMED_OUT;
    return {
      ...reply,
      [field]: results.map((result) =>
        result.errorCode === ErrorCode.NONE ? { ...result, errorCode } : result,
      ),
    };
  };
}

export function withExpiringReassignmentList(
  handler: Handler<'listPartitionReassignments'>,
): Handler<'listPartitionReassignments'> {
  return (request, context) => {
    const isEmpty = request.topics?.length === 0;
    if (isEmpty || !hasExpiredOnArrival(request, context)) return handler(request, context);

    return buildErrorResponse(
      'listPartitionReassignments',
      request,
      ErrorCode.REQUEST_TIMED_OUT,
      context.apiVersion,
    );
  };
}
