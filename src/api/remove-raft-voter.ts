/**
 * RemoveRaftVoter, version 0 (KIP-853). Always refused: a Blumfeld leader does not change the
 * voters of its quorum.
 *
 * Source: Apache Kafka's KafkaRaftClient and RemoveVoterHandler.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { RequestContext, Handler, Request } from './context.ts';
import {
  buildUnsupportedVoterChangeError,
  validateVoterChange,
  formatVoters,
  formatVoter,
} from './shared/quorum-voters.ts';

export const removeRaftVoter: Handler<'removeRaftVoter'> = (request, context) => {
  const { error: errorCode, message: errorMessage } =
    validateVoterChange(request, 'removing', context) ?? buildRemoveVoterError(request, context);
  return { throttleTimeMs: 0, errorCode, errorMessage };
};

function buildRemoveVoterError(request: Request<'removeRaftVoter'>, context: RequestContext) {
  const voters = context.controller.voters();
  const isVoter = voters.some(
    ({ voterId, voterDirectoryId }) =>
      voterId === request.voterId && voterDirectoryId === request.voterDirectoryId,
  );

  if (isVoter && voters.length > 1) {
    return buildUnsupportedVoterChangeError(request, 'remove', context);
  }
  if (isVoter) {
    const message = `Cannot remove voter ${formatVoter(request)}: it is the only voter of the quorum`;
    return { error: ErrorCode.INVALID_REQUEST, message };
  }

  const message = `Cannot remove voter ${formatVoter(request)} from the set of voters ${formatVoters(context)}`;
  return { error: ErrorCode.VOTER_NOT_FOUND, message };
}
