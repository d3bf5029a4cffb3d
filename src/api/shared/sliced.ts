/** Handlers that give way to other clients if a request has many partitions or topics. */
import type { Stepwise } from '../../basics/stepwise.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { inSlices, Slices } from '../../world/slices.ts';
import type { Context, Handler, Reply, Request } from '../context.ts';

/** Any state may change at a `yield`, so `steps` looks up each partition in the step that answers for it. */
export const sliced =
  <N extends ApiName>(steps: (request: Request<N>, context: Context) => Stepwise<Reply<N> | Promise<Reply<N>>>): Handler<N> =>
  (request, context) =>
    inSlices(steps(request, context), new Slices(context.clock)) as Reply<N> | Promise<Reply<N>>;
