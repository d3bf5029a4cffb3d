/**
 * ListTransactions, versions 0 to 2 (KIP-664): returns the transactional ids of this coordinator.
 *
 * The request can filter by state, by producer id, by minimum duration (KIP-994, version 1) and by
 * a pattern that has to match the whole id (KIP-1152, version 2).
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import { compileRe2Pattern } from '../wire/re2-pattern.ts';
import type { Handler, Response } from './context.ts';

const MATCH_ALL_PATTERN = { matches: (): boolean => true };

const KNOWN_TRANSACTION_STATES: ReadonlySet<string> = new Set([
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'CompleteCommit',
  'CompleteAbort',
  'Dead',
  'PrepareEpochFence',
]);

export const listTransactions: Handler<'listTransactions'> = async (request, { transactions }) => {
  const patternText = request.transactionalIdPattern ?? '';
  const pattern = patternText === '' ? MATCH_ALL_PATTERN : compileRe2Pattern(patternText);
  if (pattern === undefined) return buildListErrorResponse(ErrorCode.INVALID_REGULAR_EXPRESSION);

  const states = new Set(request.stateFilters);
  const { error, transactions: matchingTransactions } = await transactions.list({
    producerIds: new Set(request.producerIdFilters.map(Number)),
    states: states.size > 0 ? states : undefined,
    durationMs: Number(request.durationFilter),
    matches: (transactionalId) => pattern.matches(transactionalId),
  });
  if (error !== ErrorCode.NONE) return buildListErrorResponse(error);

  return {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    unknownStateFilters: [...states].filter((state) => !KNOWN_TRANSACTION_STATES.has(state)),
    transactionStates: matchingTransactions.map(({ transactionalId, producerId, state }) => ({
      transactionalId,
      producerId,
      transactionState: state,
    })),
  };
};

function buildListErrorResponse(errorCode: ErrorCode): Response<'listTransactions'> {
  return { throttleTimeMs: 0, errorCode, unknownStateFilters: [], transactionStates: [] };
}
