/**
 * AddRaftVoter, versions 0 and 1 (KIP-853). Always refused: a Blumfeld leader does not change the
 * voters of its quorum.
 *
 * Source: Apache Kafka's KafkaRaftClient and AddVoterHandler.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { RequestContext, Handler, Request } from './context.ts';
import {
  buildUnsupportedVoterChangeError,
  validateVoterChange,
  formatVoters,
  formatVoter,
} from './shared/quorum-voters.ts';

export const addRaftVoter: Handler<'addRaftVoter'> = (request, context) => {
  const { error: errorCode, message: errorMessage } =
    validateVoterChange(request, 'adding', context) ?? buildAddVoterError(request, context);
  return { throttleTimeMs: 0, errorCode, errorMessage };
};

function buildAddVoterError(request: Request<'addRaftVoter'>, context: RequestContext) {
  if (context.controller.voters().every(({ voterId }) => voterId !== request.voterId)) {
    return buildUnsupportedVoterChangeError(request, 'add', context);
  }

  const newVoter = formatVoter(request);
  const currentVoters = formatVoters(context);
  const message = `The voter id for ${newVoter} is already part of the set of voters ${currentVoters}.`;
  return { error: ErrorCode.DUPLICATE_VOTER, message };
}
