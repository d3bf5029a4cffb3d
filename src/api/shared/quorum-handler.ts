/**
 * Passes the requests of the quorum's protocol to the quorum, which validates and answers them
 * (KIP-595, KIP-630, KIP-853).
 */
import type { RequestContext, Handler, QuorumApi, Request, Response } from '../context.ts';

type QuorumHandlers = {
  readonly [N in QuorumApi]: (
    request: Request<N>,
    callInfo: Parameters<NonNullable<RequestContext['quorum']>[QuorumApi]>[1],
  ) => Promise<Response<N>>;
};

export function createQuorumHandler<N extends QuorumApi>(name: N): Handler<N> {
  return (request, { quorum, apiVersion, controllers, connection }) => {
    const [localEndpoint] = controllers(connection);
    if (quorum === undefined || localEndpoint === undefined) {
      throw new Error(`only a controller listener serves ${name}`);
    }

    const handlers: QuorumHandlers = quorum;
    return handlers[name](request, { apiVersion, localAddress: localEndpoint });
  };
}
