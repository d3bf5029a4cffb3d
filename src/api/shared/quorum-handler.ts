/** Passes the requests of the quorum's protocol to the quorum, which validates and answers them (KIP-595, KIP-630, KIP-853). */
import type { Context, Handler, QuorumApi, Request, Response } from '../context.ts';

type Answers = {
  readonly [N in QuorumApi]: (
    request: Request<N>,
    call: Parameters<NonNullable<Context['quorum']>[QuorumApi]>[1],
  ) => Promise<Response<N>>;
};

export function quorumHandler<N extends QuorumApi>(name: N): Handler<N> {
  return (request, { quorum, apiVersion, controllers, connection }) => {
    const [reachedAt] = controllers(connection);
    if (quorum === undefined || reachedAt === undefined) throw new Error(`only a controller listener serves ${name}`);
    const answers: Answers = quorum;
    return answers[name](request, { apiVersion, reachedAt });
  };
}
