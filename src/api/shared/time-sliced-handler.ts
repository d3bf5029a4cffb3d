/**
 * Handlers that give way to other clients if a request has many partitions or topics.
 *
 * Decoding a request and encoding a response are one step each. So are the existing topics of a
 * Metadata response, which have to show one state of the cluster, and an OffsetCommit, which is one
 * atomic batch.
 */
import type { StepwiseTask } from '../../basics/stepwise.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { runInTimeSlices, ClockTimeSlicer } from '../../world/slices.ts';
import type { RequestContext, Handler, Reply, Request } from '../context.ts';

/**
 * Any state may change at a `yield`, so `generateSteps` looks up each partition in the step that
 * answers for it.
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

    // A controller listener has no partitions.
    const { partitions } = context as Partial<RequestContext>;
    const trackedReply = partitions?.trackPendingWork(wrappedReply) ?? wrappedReply;
    return trackedReply.then(([reply]) => reply);
  };

/**
 * The array keeps a promised reply from being awaited with the slices. They end even if the reply
 * still waits, for example for followers.
 */
function* wrapResultInArray<T>(work: StepwiseTask<T>): StepwiseTask<readonly [T]> {
  return [yield* work];
}
