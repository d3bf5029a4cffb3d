/**
 * InitializeShareGroupState, version 0 (KIP-932): initializes state that this broker coordinates.
 * Only brokers send it.
 */
import type { Handler } from './context.ts';

export const initializeShareGroupState: Handler<'initializeShareGroupState'> = async (
  request,
  context,
) => {
  const coordinator = await context.shareCoordinator();
  return coordinator.initialize(request);
};
