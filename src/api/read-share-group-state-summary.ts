/**
 * ReadShareGroupStateSummary, versions 0 and 1 (KIP-932): returns start offsets, without the state
 * of records.
 */
import type { Handler } from './context.ts';

export const readShareGroupStateSummary: Handler<'readShareGroupStateSummary'> = async (
  request,
  context,
) => {
  const coordinator = await context.shareCoordinator();
  return coordinator.readSummary(request);
};
