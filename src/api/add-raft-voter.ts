/**
 * AddRaftVoter, versions 0 and 1 (KIP-853). Always refused: a Blumfeld leader does not change the
 * voters of its quorum.
 *
 * Source: Apache Kafka's KafkaRaftClient and AddVoterHandler.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { RequestContext, Handler } from './context.ts';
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

function buildAddVoterError(
  request: Parameters<Handler<'addRaftVoter'>>[0],
  context: RequestContext,
) {
  if (context.controller.voters().every(({ voterId }) => voterId !== request.voterId)) {
    return buildUnsupportedVoterChangeError(request, 'add', context);
  }
  const message = `The voter id for ${formatVoter(request)} is already part of the set of voters ${formatVoters(context)}.`;
  return { error: ErrorCode.DUPLICATE_VOTER, message };
}
