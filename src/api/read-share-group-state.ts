/**
 * ReadShareGroupState, version 0 (KIP-932): reads state that this broker coordinates. Only brokers
 * send it.
 */
import type { Handler } from './context.ts';

export const readShareGroupState: Handler<'readShareGroupState'> = async (request, context) => {
  const coordinator = await context.shareCoordinator();
  return coordinator.read(request);
};
