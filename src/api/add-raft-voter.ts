/**
 * AddRaftVoter, versions 0 and 1 (KIP-853). Always refused: a Blumfeld leader does not change the voters of its quorum.
 *
 * Source: Apache Kafka's KafkaRaftClient and AddVoterHandler.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Context, Handler } from './context.ts';
import { unsupportedChange, voterChangeError, votersText, voterText } from './shared/quorum-voters.ts';

export const addRaftVoter: Handler<'addRaftVoter'> = (request, context) => {
  const { error: errorCode, message: errorMessage } = voterChangeError(request, 'adding', context) ?? refusal(request, context);
  return { throttleTimeMs: 0, errorCode, errorMessage };
};

function refusal(request: Parameters<Handler<'addRaftVoter'>>[0], context: Context) {
  if (context.controller.voters().every(({ voterId }) => voterId !== request.voterId))
    return unsupportedChange(request, 'add', context);
  const message = `The voter id for ${voterText(request)} is already part of the set of voters ${votersText(context)}.`;
  return { error: ErrorCode.DUPLICATE_VOTER, message };
}
