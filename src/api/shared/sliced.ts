/**
 * Handlers that give way to other clients if a request has many partitions or topics.
 *
 * Decoding a request and encoding a response are one step each. So are the existing topics of a Metadata response, which have to
 * show one state of the cluster, and an OffsetCommit, which is one atomic batch.
 */
import type { Stepwise } from '../../basics/stepwise.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { inSlices, Slices } from '../../world/slices.ts';
import type { Context, Handler, Reply, Request } from '../context.ts';

/** Any state may change at a `yield`, so `steps` looks up each partition in the step that answers for it. */
export const sliced =
  <N extends ApiName>(steps: (request: Request<N>, context: Context) => Stepwise<Reply<N> | Promise<Reply<N>>>): Handler<N> =>
  (request, context) => {
    const done = inSlices(inArray(steps(request, context)), new Slices(context.clock));
    if (!(done instanceof Promise)) return done[0];
    // A controller listener has no partitions.
    const { partitions } = context as Partial<Context>;
    return (partitions?.track(done) ?? done).then(([reply]) => reply);
  };

/** The slices end before a reply that still waits, for example for followers. */
function* inArray<T>(work: Stepwise<T>): Stepwise<readonly [T]> {
  return [yield* work];
}
