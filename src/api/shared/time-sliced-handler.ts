/**
 * Handlers that yield to other clients if a request has many partitions or topics.
 *
 * Some work cannot be split: decoding a request, encoding a response, describing the existing
 * topics for Metadata, which have to show one state of the cluster, and an OffsetCommit, which is
 * one atomic batch.
 */
import type { StepwiseTask } from '../../basics/stepwise.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { runInTimeSlices, ClockTimeSlicer } from '../../world/slices.ts';
import type { RequestContext, Handler, Reply, Request } from '../context.ts';

/**
 * Creates a handler that runs the generator `generateSteps`, and lets other requests run at a
 * `yield` when its time slice is used up. Any state may change there, so the generator must look up
 * a partition and use it without a `yield` in between.
 */
export const createTimeSlicedHandler =
  <N extends ApiName>(
    generateSteps: (
      request: Request<N>,
      context: RequestContext,
    ) => StepwiseTask<Reply<N> | Promise<Reply<N>>>,
  ): Handler<N> =>
  (request, context) => {
    const wrappedReply = runInTimeSlices(
      wrapResultInArray(generateSteps(request, context)),
      new ClockTimeSlicer(context.clock),
    );
    if (!(wrappedReply instanceof Promise)) return wrappedReply[0];

    // `partitions` is missing in the context of a controller listener.
    const { partitions } = context as Partial<RequestContext>;
    const trackedReply = partitions?.trackPendingWork(wrappedReply) ?? wrappedReply;
    return trackedReply.then(([reply]) => reply);
  };

/**
 * Wraps the result, so that `runInTimeSlices` does not await a reply that is a promise. The sliced
 * work then counts as finished even if the reply still waits, for example for followers.
 */
function* wrapResultInArray<T>(work: StepwiseTask<T>): StepwiseTask<readonly [T]> {
  return [yield* work];
}
