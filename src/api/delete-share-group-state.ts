/**
 * DeleteShareGroupState, version 0 (KIP-932): deletes state that this broker coordinates. Only
 * brokers send it.
 */
import type { Handler } from './context.ts';

export const deleteShareGroupState: Handler<'deleteShareGroupState'> = async (request, context) => {
  const coordinator = await context.shareCoordinator();
  return coordinator.delete(request);
};
